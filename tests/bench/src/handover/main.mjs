// A ring with `handover`: the cost of a move beside a bare TLS socket, the latency of calls meanwhile, a repair, and the
// cost of many instances.

import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { ourSide, startOurs } from '../our-side.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'
import { largeRings } from './large-rings.mjs'
import { latency, otherItems, throughput, together } from './moves.mjs'
import { repair } from './repair.mjs'

const page = join(root, 'tests', 'measurements', 'handover.md')
const ROUNDS = 7

/** The sections that `--only` selects. Each has a heading in the page, below which `--write` replaces everything. */
const sections = {
  throughput: { heading: 'Throughput', measure: throughput },
  'other-items': { heading: 'Other items', measure: otherItems },
  together: { heading: 'Instances that join together', measure: together },
  latency: { heading: 'Latency of calls', measure: latency },
  repair: { heading: 'Repair', measure: repair, isSingleRun: true },
  'large-rings': { heading: 'Large rings', measure: largeRings, isSingleRun: true },
}

/** Prints or writes a table for each section, and resolves with the rows. */
export async function handover({ only, quick, json, write, profile }) {
  const chosen = Object.entries(sections).filter(([name]) => !only || only.includes(name))
  if (chosen.length === 0)
    throw new Error(`nothing is called ${only[0]}; there are ${Object.keys(sections).join(', ')}`)
  const rounds = quick ? 1 : ROUNDS
  await ourSide()
  const flags = profile ? ['--cpu-prof', `--cpu-prof-dir=${profile}`] : []
  const allRows = []
  for (const [name, section] of chosen) {
    const machine = `${cpus().length} × ${cpus()[0]?.model}, with a load of ${loadavg()[0].toFixed(1)} before`
    const about = `Node ${process.versions.node}; ${machine}; ${section.isSingleRun ? 'one run' : `${rounds} rounds`}.`
    const rows = await section.measure({ withProcesses: (use) => withProcesses(flags, use), quick, flags, rounds })
    if (json) for (const row of rows) console.log(JSON.stringify(row))
    else console.log([`${about}\n`, ...aligned(linesOf(rows), isNumber), ''].join('\n'))
    if (write) writeSection(section, rows, `\`--only ${name}\`. ${about}`)
    allRows.push(...rows)
  }
  return allRows
}

/** Passes `use` a function that starts a process, and stops all of those afterwards. */
async function withProcesses(flags, use) {
  const CLUSTER_KEY = randomBytes(32).toString('base64')
  const children = []
  function start(name, env) {
    const child = startOurs(name, { flags, env: { CLUSTER_KEY, ...env } })
    children.push(child)
    return child
  }
  return use(start).finally(() => Promise.all(children.map((child) => child.stop())))
}

function writeSection({ heading, isSingleRun }, rows, about) {
  // A single run has no interval.
  const lines = withoutTargets(linesOf(rows)).map((cells) => (isSingleRun ? cells.slice(0, -1) : cells))
  const [introduction, ...parts] = readFileSync(page, 'utf8').trimEnd().split('\n\n## ')
  const byHeading = new Map(parts.map((part) => [part.split('\n')[0], part]))
  byHeading.set(heading, [heading, '', about, '', ...markdown(lines, isNumber)].join('\n'))
  const ordered = Object.values(sections).flatMap((section) => byHeading.get(section.heading) ?? [])
  writeFileSync(page, `${[introduction, ...ordered].join('\n\n## ')}\n`)
}
