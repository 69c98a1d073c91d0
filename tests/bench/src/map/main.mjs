// A replicated map in three processes: its slowest calls and its memory.

import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { ourSide } from '../our-side.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'
import { capacity, churn, latency } from './measurements.mjs'

const page = join(root, 'tests', 'measurements', 'map.md')

/** Prints or writes the tables, and resolves with the rows. */
export async function map({ only, quick, json, write, profile }) {
  const all = Object.entries({ latency, capacity, churn })
  const chosen = all.filter(([name]) => !only || only.includes(name))
  if (chosen.length === 0) throw new Error(`nothing is called ${only[0]}`)
  const machine = `${cpus().length} × ${cpus()[0]?.model}, with a load of ${loadavg()[0].toFixed(1)} before`
  const about = `Node ${process.versions.node}; ${machine}.`
  await ourSide()
  const flags = profile ? ['--cpu-prof', `--cpu-prof-dir=${profile}`] : []
  const rows = []
  for (const [, measure] of chosen) rows.push(...(await measure({ quick, flags })))
  const samples = rows.find((row) => row.samples)?.samples
  if (json) for (const row of rows) console.log(JSON.stringify(row))
  else {
    console.log([`${about}\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
    if (samples) console.log(['', ...aligned(sampleLines(samples), () => true)].join('\n'))
  }
  if (write) writePage(rows, samples, about)
  return rows
}

const sampleLines = (samples) => [
  ['after', 'entries', 'markers', 'bytes', 'RSS'],
  ...samples.map(({ seconds, entries, markers, bytes, rssBytes }) => [
    `${seconds} s`,
    ...[entries, markers].map((count) => count.toLocaleString('en')),
    ...[bytes, rssBytes].map((size) => `${(size / 2 ** 20).toFixed(1)} MiB`),
  ]),
]

function writePage(rows, samples, about) {
  const withoutIntervals = withoutTargets(linesOf(rows)).map((cells) => cells.slice(0, -1))
  const parts = [
    '# Delays and memory of a replicated map',
    '',
    'Three processes in an encrypted cluster hold a map of sessions with the default options, and call it. A key has 32',
    'characters, and a value 300. The command is `npm run bench -- --map --write`, and the [method](../bench/README.md#map)',
    'describes each row.',
    '',
    about,
    '',
    ...markdown(withoutIntervals, isNumber),
    '',
    '## Memory while keys expire',
    '',
    'Each new key is stored twice, with a TTL of 10 s. A figure is the highest of the three members, and all but the RSS are',
    'from `metrics()`.',
    '',
    ...markdown(sampleLines(samples), () => true),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
