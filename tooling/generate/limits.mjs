// Generates docs/reference/limits.md from the constants whose comment has the tag `@limit`. Tag a constant if a user
// can meet it: exceeding it causes an error, a warning or a drop that they see.
// `npm run generate` writes the page; with `--check` it fails if the page is out of date.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { packageFolders } from '../bootstrap/package-folders.mjs'
import { formatted } from './format.mjs'
import { sentencesOf } from './sentences.mjs'
import { aligned } from './table.mjs'

const page = join(root, 'docs', 'reference', 'limits.md')
const TAG = '@limit'
const constant = /\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\n(?:export )?const ([A-Z][A-Z0-9_]+)(?:: number)? = ([\d_*+\-. ]+)\n/g

const table = formatted(render())
if (!process.argv.includes('--check')) writeFileSync(page, table)
else if (readFileSync(page, 'utf8') !== table) {
  console.error('docs/reference/limits.md is not what the source says: run npm run generate')
  process.exit(1)
} else console.log('docs/reference/limits.md is what the source says')

function render() {
  const sections = packageFolders(root).map((folder) => ({
    name: basename(folder),
    limits: limitsOf(join(root, folder, 'src')),
  }))
  const parts = [
    '# Limits',
    '',
    'Exceeding one of these limits causes an error, a warning or a [counted drop](refusals.md). Every other buffer and',
    'table that a peer can fill is bounded too. This page is generated from the source by `npm run generate`.',
  ]
  for (const { name, limits } of sections.filter(({ limits }) => limits.length > 0))
    parts.push('', `## ${name}`, '', ...aligned([['limit', 'value'], ...limits]))
  return `${parts.join('\n')}\n`
}

/** Returns a row for each tagged constant: the first sentence of its comment, and its value. */
function limitsOf(folder) {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'))
  return files.sort().flatMap((file) => {
    const text = readFileSync(join(folder, file), 'utf8')
    const limits = [...text.matchAll(constant)].filter(([, comment]) => comment.includes(TAG))
    if (limits.length !== text.split(TAG).length - 1)
      throw new Error(
        `${relative(root, join(folder, file))}: ${TAG} must mark a constant that has only number literals`,
      )
    return limits.map(([, comment, name, sum]) => {
      const [meaning] = sentencesOf(
        comment
          .replace(TAG, '')
          .replace(/\s*\n\s*\*\s*/g, ' ')
          .trim(),
      )
      return [subjectOf(meaning).replaceAll('|', '\\|'), readable(name, evaluate(sum))]
    })
  })
}

/** Removes the reason for a limit, and what the table already says: that it is a maximum, and the unit of a size. */
function subjectOf(sentence) {
  const subject = sentence
    .replace(/(: |, (so that|which|as in|where|reached) ).*/, '')
    .replace(/^Maximum (number of )?|, in (UTF-8 )?bytes(?=\.$)|\.$/g, '')
  return subject.charAt(0).toUpperCase() + subject.slice(1)
}

/** Evaluates sums, products and powers of number literals, the only expressions that the pattern accepts. */
function evaluate(sum) {
  return Number(Function(`return ${sum}`)())
}

function readable(name, value) {
  const plain = value.toLocaleString('en-US')
  if (name.endsWith('_MS')) return `${plain} ms`
  if (!name.endsWith('_BYTES')) return plain
  for (const [unit, size] of [
    ['MiB', 2 ** 20],
    ['KiB', 2 ** 10],
  ])
    if (value >= size && value % size === 0) return `${(value / size).toLocaleString('en-US')} ${unit}`
  return `${plain} B`
}
