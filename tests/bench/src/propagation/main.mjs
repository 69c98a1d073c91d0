// How long a ring change takes to reach the last member, and what that costs, beside real dskit processes.

import { cpus, loadavg, totalmem } from 'node:os'
import { goVersion, libraries } from '../go-side.mjs'
import { changes } from '../messaging/store.mjs'
import { startChild } from '../processes/child.mjs'
import { buildBundles, buildReleasedMember, resolveCommit } from './build.mjs'
import { nodeArguments, runCluster, systems } from './cluster.mjs'
import { print, writePage } from './page.mjs'
import { comparisonRows, composedRow, releaseRows, rotatingWritersRows, summarize, throughputRows } from './rows.mjs'
import { workloads } from './workloads.mjs'

const measurements = [...Object.keys(workloads), 'changes']

/** Runs the selected measurements, and prints or writes the figures. */
export async function propagation(options) {
  const { quick, json, write, profile } = options
  const selected = selection(options)
  if (write && selected.systems)
    throw new Error('--write needs the usual systems, so --only may name only measurements')
  const commit = options.commit === undefined ? undefined : resolveCommit(options.commit)
  const environment = {
    node: process.versions.node,
    go: goVersion(),
    dskit: libraries.dskit.version,
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    load: loadavg()[0],
    commit,
  }
  await buildBundles(commit)

  const rows = []
  try {
    for (const name of selected.measurements)
      for await (const row of measure(name, { ...selected, quick, profile })) rows.push(row)
  } finally {
    // A failure still ends the run, but the figures measured before it are not lost.
    if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
    else if (rows.length > 0) print(rows, environment)
  }
  if (write) writePage(rows, environment)
  return rows
}

/** Yields the rows of one measurement. */
async function* measure(measurement, { systems: wanted, sizes, writes, runs, quick, profile }) {
  if (measurement === 'changes') {
    console.error('measuring changes …')
    const args = nodeArguments('throughput', profile, measurement)
    yield* throughputRows(await changes({ quick, start: () => startChild(process.execPath, args) }))
    return
  }
  for (const members of sizes ?? workloads[measurement].sizes(quick)) {
    const workload = workloads[measurement].create({ members, quick, writes })
    const run = { measurement, members, writes: workload.plan.length }
    if (workload.inOneProcess) {
      const own = { ...run, system: 'default' }
      yield* rotatingWritersRows(own, await runCluster(own, workload, profile))
      continue
    }
    const compared = wanted ?? workloads[measurement].systems
    if (compared.includes('release')) await buildReleasedMember()
    const count = runs ?? (quick || profile ? 1 : workloads[measurement].runs)
    const results = Object.fromEntries(compared.map((system) => [system, []]))
    // The systems take turns, so that a drift of the machine's speed affects them alike.
    for (let round = 0; round < count; round++)
      for (const system of compared) results[system].push(await runCluster({ ...run, system }, workload, profile))
    const measured = Object.fromEntries(compared.map((system) => [system, summarize(results[system])]))
    for (const system of compared)
      yield* comparisonRows(
        { ...run, system, runs: count },
        measured[system],
        system === 'dskit' ? undefined : measured.dskit,
      )
    if (measured.composed && measured.default)
      yield composedRow({ ...run, system: 'composed' }, measured.composed, measured.default)
    if (measured.encrypted && measured.release)
      yield* releaseRows({ ...run, system: 'encrypted' }, measured.encrypted, measured.release)
  }
}

/** `--only` names measurements and systems. Where it names none of a kind, the usual ones run. */
function selection({ only, members, writes, runs, quick, commit }) {
  // The first item is the whole argument, and the others are its parts.
  const names = only?.slice(1) ?? []
  const known = [...measurements, ...Object.keys(systems)]
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new Error(`--only: unknown name "${unknown}"; there are ${known.join(', ')}`)
  const named = (all, otherwise) =>
    all.some((name) => names.includes(name)) ? all.filter((name) => names.includes(name)) : otherwise
  // Naming only a system selects the measurements that compare systems. The search for the highest rate is too slow for
  // a smoke test.
  const usual = names.length > 0 ? ['registrations', 'heartbeats'] : quick ? Object.keys(workloads) : measurements
  return {
    measurements: named(measurements, usual),
    // A smoke test runs every system. Composed members are always built from the working tree.
    systems: named(Object.keys(systems), quick ? Object.keys(systems) : undefined)?.filter(
      (name) => !commit || name !== 'composed',
    ),
    sizes: members?.split(',').map((size) => integer('--members', size, 2)),
    writes: writes === undefined ? undefined : integer('--writes', writes, 1),
    runs: runs === undefined ? undefined : integer('--runs', runs, 1),
  }
}

function integer(option, text, least) {
  if (!/^\d+$/.test(text) || Number(text) < least)
    throw new Error(`${option} must be an integer of at least ${least}, not "${text}"`)
  return Number(text)
}
