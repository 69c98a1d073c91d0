// Copies figures from tests/measurements into the tables that quote them. `--check` fails if one is out of date.
// turbo does not cache this step, because it would restore the hand-written text around those tables too.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { quotes } from './figures/quotes.mjs'
import { rewriteRows } from './figures/tables.mjs'

for (const [file, figures] of Object.entries(quotes)) {
  const before = readFileSync(join(root, file), 'utf8')
  const unused = new Set(Object.keys(figures))
  const text = rewriteRows(before, 'Method', ([title, ...cells]) => {
    if (!unused.delete(title))
      throw new Error(`${file}: add the source of "${title}" to tooling/generate/figures/quotes.mjs`)
    return [title, ...cells.slice(0, -1).map((_, index) => figures[title][index] ?? ''), cells.at(-1)]
  })
  if (unused.size > 0)
    throw new Error(`${file} lacks rows of tooling/generate/figures/quotes.mjs: ${[...unused].join('; ')}`)
  if (!process.argv.includes('--check')) writeFileSync(join(root, file), text)
  else if (text !== before) {
    console.error(`${file} does not quote the figures of tests/measurements: run npm run generate`)
    process.exitCode = 1
  }
}
