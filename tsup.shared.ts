import type { Options } from 'tsup'
import { writeDeclarations } from './tsup.declarations.ts'

/** A published library: ESM with one file per entry point, and declarations. Dependencies are not bundled. */
export const library = (entry: string[] = ['src/index.ts']): Options => ({
  entry,
  format: ['esm'],
  target: 'node20',
  sourcemap: true,
  clean: true,
  onSuccess: async () => writeDeclarations(entry),
})

/** CommonJS inside an ES module still asks for a require of Node's own modules. */
export const REQUIRE_BANNER =
  "import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url);"

/** A program run from a checkout: everything bundled, ours from sources, so that it starts without a build of the libraries. */
export const program = (entry: Record<string, string>): Options => ({
  entry,
  outDir: 'bundle',
  format: ['esm'],
  target: 'node20',
  dts: false,
  sourcemap: true,
  clean: true,
  noExternal: [/./],
  banner: { js: REQUIRE_BANNER },
  esbuildOptions(options) {
    options.conditions = ['@hearsay/source']
  },
})
