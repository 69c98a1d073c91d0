// Counts the functions and files that one update, its remote merge and its notification run through.

import { execFileSync } from 'node:child_process'
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { aligned } from '../table.mjs'

const root = join(import.meta.dirname, '..', '..', '..', '..')
const TIMEOUT_MS = 120_000

/** Prints the counts by package, or with `json` the names of the functions by file. */
export function changePath({ checkout = root, json }) {
  const args = ['--conditions=@hearsay/source', join(import.meta.dirname, 'trace.mjs'), realpathSync(checkout)]
  const files = Object.entries(JSON.parse(execFileSync(process.execPath, args, { timeout: TIMEOUT_MS }))).sort()
  if (json) for (const [file, functions] of files) console.log(JSON.stringify({ file, functions }))
  else console.log(aligned(linesOf(files), (column) => column > 0).join('\n'))
}

function linesOf(files) {
  const packageOf = ([file]) => file.split('/src/')[0]
  const line = (title, own) => [title, `${own.flatMap(([, functions]) => functions).length}`, `${own.length}`]
  const filesOf = (name) => files.filter((file) => packageOf(file) === name)
  const packages = [...new Set(files.map(packageOf))]
  return [['package', 'functions', 'files'], ...packages.map((name) => line(name, filesOf(name))), line('total', files)]
}
