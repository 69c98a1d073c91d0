// What the store and the ring cost per change, each beside its peer or baseline in one run.

import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'
import { ringJoin, ringLookups } from './ring.mjs'
import { besideYjs, encryptedRegisters, joinAfterDeletion, registers, writeRate } from './store.mjs'

const page = join(import.meta.dirname, '..', '..', '..', 'measurements', 'cost.md')

/**
 * The measurements in table order. Each is `async (size) => rows`, and `size` also has `quick` and the `profile`
 * directory.
 */
const measurements = {
  registers,
  encrypted: encryptedRegisters,
  maps: besideYjs('map'),
  counters: besideYjs('counter'),
  ttls: besideYjs('ttl'),
  deletion: joinAfterDeletion,
  'write-rate': writeRate,
  'ring-join': ringJoin,
  'ring-lookups': ringLookups,
}

const fullSize = {
  keys: 100_000,
  members: 50,
}
const quickSize = {
  keys: 400,
  members: 5,
}

/** Runs all measurements, or those named in `only`, and prints or writes a table. */
export async function cost({ only, quick, json, write, keys, profile }) {
  const wanted = Object.entries(measurements).filter(([name]) => !only || only.includes(name))
  if (wanted.length === 0)
    throw new Error(`nothing is called ${only[0]}; there are ${Object.keys(measurements).join(', ')}`)
  const size = { ...(quick ? quickSize : fullSize), ...(keys && { keys }), quick, profile }
  const environment = {
    node: process.versions.node,
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load: loadavg()[0],
  }
  const rows = []
  for (const [name, measure] of wanted) {
    console.error(`measuring ${name} …`)
    // The targets apply to the full sizes. A smoke test is dominated by start-up.
    for (const row of await measure(size)) rows.push(quick ? { ...row, aim: undefined } : row)
  }
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else console.log([`${about(environment)} Ratio: hearsay ÷ theirs.\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, environment)
  return rows
}

const about = ({ node, cpu, load }) => `Node ${node}; ${cpu}, with a load of ${load.toFixed(1)} before.`

function writePage(rows, environment) {
  const parts = [
    '# Cost of the store and the ring',
    '',
    'This page compares the cost of a write, a key, a join and a ring lookup with a peer or a baseline in one run. The ratio is hearsay divided by the peer.',
    'Compare ratios only within one run; absolute figures depend on the machine. The command is `npm run bench -- --cost --write`. The',
    '[method](../bench/README.md#cost) also lists the differences between the two sides.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
