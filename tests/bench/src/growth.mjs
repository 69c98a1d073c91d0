// Measures how ring operations scale compared with dskit, and writes a plot and a table for each operation.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { contest } from './contest.mjs'
import { startGoSide } from './go-side.mjs'
import { amount, markdown } from './table.mjs'

const pages = join(import.meta.dirname, '..', '..', 'measurements')
const plots = join(pages, 'plots')

/** The largest ring of a quick run. */
const QUICK = 100

/**
 * Measures rings of all sizes and writes the page. With `only`, measures and rewrites just the operations with those
 * ids. A quick run skips the large rings and only prints its results.
 */
export async function growth({ ours, environment, quick, only }) {
  const { growthSizes, growthTokens, plot } = ours
  const growths = ours.growths.filter(({ id }) => !only || only.includes(id))
  const { pairs } = environment
  const found = new Map(growths.map(({ id }) => [id, []]))
  for (const tokens of growthTokens)
    for (const instances of growthSizes.filter((size) => !quick || size <= QUICK)) {
      // Each ring gets a new process, so that the heap left by one does not slow down the next.
      const goSide = startGoSide('dskit')
      try {
        const items = growths.map(({ itemOf }) => itemOf(instances, tokens))
        const rows = await contest({ items, ours, goSides: { dskit: goSide }, pairs, roundMs: 20 })
        for (const [at, row] of rows.entries()) found.get(growths[at].id).push({ instances, tokens, ...row })
      } finally {
        goSide.stop()
        ours.forgetMembers()
      }
      console.error(`${instances} × ${tokens} tokens: measured`)
    }
  const sections = growths.map(({ id, title }) => section(id, title, found.get(id)))
  const path = join(pages, 'ring-growth.md')
  const text = only ? renewed(readFileSync(path, 'utf8'), sections) : page(sections, environment)
  if (quick) return console.log(text)
  for (const { id, title } of growths) writeFileSync(join(plots, `ring-${id}.svg`), plot(curves(title, found.get(id))))
  writeFileSync(path, text)
}

function curves(title, rows) {
  const tokens = [...new Set(rows.map((row) => row.tokens))]
  const sides = { Go: 'goNs', hearsay: 'hearsayNs' }
  return {
    title,
    x: { label: 'instances in the ring', logarithmic: true },
    y: { label: 'µs of processor time', logarithmic: true },
    series: tokens.flatMap((each) =>
      Object.entries(sides).map(([side, column]) => ({
        name: `${side}, ${each} tokens each`,
        points: rows.filter((row) => row.tokens === each).map((row) => [row.instances, row[column] / 1000]),
      })),
    ),
  }
}

function page(sections, { node, go, cpu, libraries, pairs }) {
  const parts = [
    '# What a ring costs as it grows',
    '',
    'This page compares the rings of hearsay and dskit, from 10 to 10,000 instances with 128 or 512 tokens each, in three zones. The figures are',
    "processor times, medians of pairs in one run. The ratio is hearsay’s time divided by Go's. The command is `npm run bench -- --growth`, and",
    '[bench](../bench/README.md) has the method.',
    '',
    `Node ${node}, ${go}, ${libraries.find((each) => each.includes('dskit'))}; ${cpu}; ${pairs} pairs.`,
    '',
    ...sections,
  ]
  return parts.join('\n')
}

/** The plots have all sizes, and the tables only these. */
const TABLE_SIZES = [100, 10_000]

/** Formats the section of one operation: a plot and a table. */
const section = (id, title, rows) =>
  [
    `## ${title}`,
    '',
    `![Time against the size of the ring](plots/ring-${id}.svg)`,
    '',
    ...markdown([['instances', ...headings(rows)], ...lines(rows)], () => true),
    '',
  ].join('\n')

/** Returns the page with `sections` replacing the sections that have the same headings. */
function renewed(text, sections) {
  const headingOf = (part) => part.split('\n', 1)[0]
  return text
    .split(/^(?=## )/m)
    .map((part) => sections.find((each) => headingOf(each) === headingOf(part)) ?? part)
    .map((part) => `${part.trimEnd()}\n`)
    .join('\n')
}

const tokensOf = (rows) => [...new Set(rows.map(({ tokens }) => tokens))]

const headings = (rows) => tokensOf(rows).flatMap((tokens) => [`Go, ${tokens} tokens`, 'hearsay', 'ratio'])

const lines = (rows) =>
  TABLE_SIZES.filter((size) => rows.some(({ instances }) => instances === size)).map((instances) => [
    instances.toLocaleString('en'),
    ...tokensOf(rows).flatMap((tokens) => {
      const row = rows.find((each) => each.instances === instances && each.tokens === tokens)
      return [amount(row.goNs, 'ns'), amount(row.hearsayNs, 'ns'), row.ratio.toFixed(row.ratio < 0.01 ? 4 : 2)]
    }),
  ])
