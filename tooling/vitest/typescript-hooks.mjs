// Module hooks that compile TypeScript for Node's own loader.
//
// Node's type stripping is no substitute: it initializes class fields that the build only declares.

import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { transformSync, version } from 'esbuild'
import { root } from '../bootstrap/checkout.mjs'

const tsconfigRaw = readFileSync(join(root, 'tsconfig.base.json'), 'utf8')
/** Shared by all workers and runs. */
const cache = join(root, 'node_modules', '.cache', 'compiled-sources')
mkdirSync(cache, { recursive: true })
/** The files to load in place of sources, by path. `npm run simulate -- mutants` injects its bugs this way. */
const replacedSources = JSON.parse(process.env.HEARSAY_REPLACED_SOURCES ?? '{}')

/** @type {import('node:module').LoadHook} */
export function load(url, context, nextLoad) {
  if (!url.startsWith('file:') || !url.endsWith('.ts')) return nextLoad(url, context)
  return { format: 'module', source: compile(fileURLToPath(url)), shortCircuit: true }
}

function compile(sourcefile) {
  const source = readFileSync(replacedSources[sourcefile] ?? sourcefile, 'utf8')
  const options = { loader: 'ts', tsconfigRaw, sourcefile, sourcemap: 'inline', sourcesContent: false }
  const cached = join(cache, hash('sha256', JSON.stringify([version, options, source])))
  if (existsSync(cached)) return readFileSync(cached, 'utf8')
  const { code } = transformSync(source, options)
  // Renamed into place, so that no other worker reads a partial file.
  const draft = `${cached}.${process.pid}`
  writeFileSync(draft, code)
  try {
    renameSync(draft, cached)
  } catch (error) {
    // Another worker has cached the same code, and Windows cannot replace a file that is being read.
    if (!existsSync(cached)) throw error
    rmSync(draft)
  }
  return code
}
