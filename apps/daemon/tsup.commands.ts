// Bundles both commands with their dependencies, because loading hundreds of modules takes half of their start-up time.

import { fileURLToPath } from 'node:url'
import { COMPACT, REQUIRE_BANNER, TARGET } from '@hearsay/tsup-config'
import { builtinsByCall } from '@hearsay/tsup-config/builtins'
import type { BuildOptions } from 'esbuild'

export const commands = {
  absWorkingDir: fileURLToPath(new URL('.', import.meta.url)),
  entryPoints: ['src/hearsayd.ts', 'src/hearsay.ts'],
  outdir: 'dist',
  chunkNames: 'commands-[hash]',
  bundle: true,
  splitting: true,
  platform: 'node',
  format: 'esm',
  target: TARGET,
  ...COMPACT,
  // Bundle from source, because a fresh clone builds this package before its dependencies.
  conditions: ['@hearsay/source'],
  plugins: [builtinsByCall],
  banner: { js: REQUIRE_BANNER },
  metafile: true,
} satisfies BuildOptions
