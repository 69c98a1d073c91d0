// Module hooks that compile TypeScript for Node's own loader.
//
// Node's type stripping is no substitute: Node.js 20 lacks it, and it initializes class fields that the build only declares.

import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { transformSync } from 'esbuild'

const tsconfigRaw = readFileSync(new URL('../../tsconfig.base.json', import.meta.url), 'utf8')

/** @type {import('node:module').LoadHook} */
export function load(url, context, nextLoad) {
  if (!url.startsWith('file:') || !url.endsWith('.ts')) return nextLoad(url, context)
  const sourcefile = fileURLToPath(url)
  const options = { loader: 'ts', tsconfigRaw, sourcefile, sourcemap: 'inline', sourcesContent: false }
  return { format: 'module', source: transformSync(readFileSync(sourcefile, 'utf8'), options).code, shortCircuit: true }
}
