/**
 * esbuild options that bundle a documented program from the sources, so that Node.js can run it without building the
 * packages.
 */
import type { BuildOptions } from 'esbuild'

export const bundling = {
  bundle: true,
  platform: 'node',
  format: 'esm',
  conditions: ['@hearsay/source'],
  // CommonJS dependencies need a `require`, which an ES module lacks.
  banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  logLevel: 'silent',
} satisfies BuildOptions
