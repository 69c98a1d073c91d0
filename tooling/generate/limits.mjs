// Generates docs/reference/limits.md from the constants in the source: every named limit, its meaning and its location.
// `npm run generate` writes the page; with `--check` it fails if the page is out of date.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { formatted } from './format.mjs'
import { aligned } from './table.mjs'

const page = join(root, 'docs', 'reference', 'limits.md')
const bound = /\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\n(?:export )?const ([A-Z][A-Z0-9_]+)(?:: number)? = ([\d_*+\-. ]+)\n/g
const isBound = (name) => /MAX_|LIMIT|CEILING|CONCURRENCY|_PER_/.test(name)

const table = formatted(render())
if (!process.argv.includes('--check')) writeFileSync(page, table)
else if (readFileSync(page, 'utf8') !== table) {
  console.error('docs/reference/limits.md is not what the source says: run npm run generate')
  process.exit(1)
} else console.log('docs/reference/limits.md is what the source says')

function render() {
  const sections = ['packages', 'apps'].flatMap((parent) =>
    readdirSync(join(root, parent)).map((name) => ({ name, bounds: boundsOf(join(root, parent, name, 'src')) })),
  )
  const parts = [
    '# Limits',
    '',
    'Every length, table and queue that a peer can fill has a named limit. Input beyond it is rejected or dropped, and',
    'counted by reason. This page is generated from the source by `npm run generate`.',
  ]
  for (const { name, bounds } of sections.filter(({ bounds }) => bounds.length > 0)) {
    const rows = bounds.map((each) => [`\`${each.name}\``, each.value, each.meaning, `\`${each.file}\``])
    parts.push('', `## ${name}`, '', ...aligned([['name', 'value', 'bounds', 'in'], ...rows]))
  }
  return `${parts.join('\n')}\n`
}

function boundsOf(folder) {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter(
    (entry) => entry.isFile() && entry.name.endsWith('.ts'),
  )
  return files
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()
    .flatMap((file) =>
      [...readFileSync(file, 'utf8').matchAll(bound)]
        .filter(([, , name]) => isBound(name))
        .map(([, comment, name, sum]) => ({
          name,
          value: readable(name, evaluate(sum)),
          meaning: comment
            .replace(/\s*\n\s*\*\s*/g, ' ')
            .trim()
            .replaceAll('|', '\\|'),
          file: relative(root, file),
        })),
    )
}

/** Evaluates sums, products and powers of number literals, the only expressions that the pattern accepts. */
function evaluate(sum) {
  return Number(Function(`return ${sum}`)())
}

function readable(name, value) {
  const plain = value.toLocaleString('en-US')
  if (!name.endsWith('_BYTES')) return plain
  for (const [unit, size] of [
    ['MiB', 2 ** 20],
    ['KiB', 2 ** 10],
  ])
    if (value >= size && value % size === 0) return `${value / size} ${unit}`
  return `${plain} B`
}
