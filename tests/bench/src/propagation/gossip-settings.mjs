// How the gossip interval and the fan-out govern a ring change: dskit beside both kinds of replication.

import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { goVersion, libraries } from '../go-side.mjs'
import { ourSide } from '../our-side.mjs'
import { aligned, markdown } from '../table.mjs'
import { buildBundles } from './build.mjs'
import { runCluster } from './cluster.mjs'
import { workloads } from './workloads.mjs'

const pages = join(import.meta.dirname, '..', '..', '..', 'measurements')

const FAN_OUTS = [3, 6]
const settings = [
  ...[200, 1000].flatMap((intervalMs) => FAN_OUTS.map((nodes) => ({ intervalMs, nodes, pushPullMs: 30_000 }))),
  { intervalMs: 0, nodes: 3, pushPullMs: 1000 },
]
const SYSTEMS = ['dskit', 'gossip', 'direct']
const WRITES = 48
/** Gossip rounds until a change has reached every member, and each has sent it as often as it will. */
const DRAIN_ROUNDS = 5
/** The aim for the ratio of the median of `gossip` to dskit's. */
const MAX_RATIO = 1.25

/** Measures every setting with every system, and prints or writes the figures. */
export async function gossipSettings({ quick, json, write }) {
  const about = `Node ${process.versions.node}, ${goVersion()}, dskit ${libraries.dskit.version}; ${cpus().length} × ${cpus()[0]?.model}, with a load of ${loadavg()[0].toFixed(1)} before.`
  await buildBundles()
  const rows = []
  for (const setting of quick ? settings.slice(0, 1) : settings) {
    let dskit
    // Without gossip, direct replication would repeat its other rows.
    for (const system of setting.intervalMs > 0 ? SYSTEMS : SYSTEMS.slice(0, 2)) {
      const { medianMs, maxMs, sentBytes } = await measure(system, setting, quick)
      dskit ??= medianMs
      const ratio = medianMs / dskit
      const what = `${setting.intervalMs} ms × ${setting.nodes}`
      const aim = system === 'gossip' ? { most: MAX_RATIO } : undefined
      rows.push({ ...setting, system, what, medianMs, maxMs, sentBytes, ratio, aim })
    }
  }
  console.log((json ? rows.map((row) => JSON.stringify(row)) : [about, ...aligned(linesOf(rows), isNumber)]).join('\n'))
  if (write) await writePage(rows, about)
  return rows
}

function measure(system, { intervalMs, nodes, pushPullMs }, quick) {
  const [members] = workloads.registrations.sizes(quick)
  const workload = workloads.registrations.create({ members, quick, writes: quick ? undefined : WRITES })
  const tuning = { gossip: { intervalMs, nodes }, pushPull: { intervalMs: pushPullMs } }
  return runCluster(
    { measurement: `gossip ${intervalMs} ms × ${nodes}`, members, system },
    {
      ...workload,
      readsRing: false,
      drainMs: Math.max(workload.drainMs, DRAIN_ROUNDS * intervalMs),
      options: system === 'dskit' ? { tuning } : { tuning, profile: 'mimir', replication: system },
    },
  )
}

const isNumber = (column) => column !== 3

const linesOf = (rows) => [
  ['gossip interval', 'fan-out', 'push/pull', 'system', 'median', '÷ dskit', 'p99', 'sent'],
  ...rows.map(({ intervalMs, nodes, pushPullMs, system, medianMs, ratio, maxMs, sentBytes }) => [
    intervalMs > 0 ? `${intervalMs} ms` : 'off',
    intervalMs > 0 ? `${nodes}` : '–',
    `${pushPullMs / 1000} s`,
    system,
    `${medianMs.toFixed(0)} ms`,
    ratio.toFixed(2),
    `${maxMs.toFixed(0)} ms`,
    `${(sentBytes / 1e6).toFixed(2)} MB`,
  ]),
]

async function writePage(rows, about) {
  const { plot } = await ourSide()
  const series = FAN_OUTS.flatMap((nodes) =>
    SYSTEMS.map((system) => ({
      name: `${system}, fan-out ${nodes}`,
      style: system === 'dskit' ? 'model' : 'line',
      points: rows
        .filter((row) => row.system === system && row.nodes === nodes && row.intervalMs > 0)
        .map(({ intervalMs, medianMs }) => [intervalMs, medianMs]),
    })),
  )
  const title = 'Time until a ring change reaches the last of 24 processes'
  const axes = { x: { label: 'gossip interval, ms' }, y: { label: 'median, ms' } }
  writeFileSync(join(pages, 'plots', 'gossip-settings.svg'), plot({ title, ...axes, series }))
  const parts = [
    '# Gossip settings beside dskit',
    '',
    `24 processes take turns to register ${WRITES} ring instances, one every 300 ms. The times are until the last member has a change, and the p99 is the slowest change.`,
    "`gossip` and `direct` are hearsay's two kinds of [replication](../../docs/how-changes-spread.md), under the `mimir` profile. The bytes are all traffic of the cluster, with IP headers.",
    'The command is `npm run bench -- --gossip --write`, and the [method](../bench/README.md#propagation) is that of the propagation benchmark.',
    '',
    about,
    '',
    ...markdown(linesOf(rows), isNumber),
  ]
  writeFileSync(join(pages, 'gossip-settings.md'), `${parts.join('\n')}\n`)
}
