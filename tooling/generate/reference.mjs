// Generates the options pages and the errors page of docs/reference from the source. `npm run generate` writes them;
// with `--check` it fails if they are out of date.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { formatted } from './format.mjs'
import { publicApi } from './public-api.mjs'
import { errorsPage } from './reference/errors.mjs'
import { optionPages } from './reference/option-pages.mjs'
import { collectOptions } from './reference/options.mjs'

const api = publicApi()
const problems = []
const folder = join(root, 'docs', 'reference')
const pages = new Map([...optionPages(collectOptions(api, problems)), ['errors.md', errorsPage(api, problems)]])
for (const name of readdirSync(join(folder, 'options')))
  if (!pages.has(`options/${name}`)) problems.push(`docs/reference/options/${name} belongs to no package: delete it`)
for (const [name, lines] of pages) {
  const page = join(folder, name)
  const text = formatted(lines.join('\n'))
  if (!process.argv.includes('--check')) writeFileSync(page, text)
  else if (!existsSync(page) || readFileSync(page, 'utf8') !== text)
    problems.push(`docs/reference/${name} is not what the source says: run npm run generate`)
}
for (const problem of new Set(problems)) console.error(problem)
console.log(`options and errors: ${problems.length === 0 ? 'the pages are complete' : `${problems.length} problems`}`)
process.exitCode = problems.length > 0 ? 1 : 0
