// A ring with `handover`: the throughput of a move beside a bare TLS socket, the latency of calls meanwhile, a repair,
// and the cost of many instances.

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { isNumber, linesOf } from '../messaging/page.mjs'
import { ourSide, startOurs } from '../our-side.mjs'
import { median, medianInterval } from '../statistics.mjs'
import { aligned, markdown, withoutTargets } from '../table.mjs'
import { largeRings } from './large-rings.mjs'
import { repair } from './repair.mjs'

const page = join(root, 'tests', 'measurements', 'handover.md')
const MIB = 2 ** 20
const ROUNDS = 7
const REST_MS = 1500
/** The socket sends as much as the move, but at least this, so that its transfer is long enough to be timed. */
const MIN_SOCKET_BYTES = 64 * MIB
/** The guards are for the CPU time of both sides, relative to the socket's. */
const SIZES = [
  { label: '100 B', valueBytes: 74, count: 300_000, guard: 35 },
  { label: '100 kB', valueBytes: 100_000, count: 2500, guard: 20 },
]

/** Prints or writes a table, and resolves with its rows. */
export async function handover({ only, quick, json, write, profile }) {
  const chosen = (all) => Object.entries(all).filter(([name]) => !only || only.includes(name))
  const [measures, singleRuns] = [chosen({ throughput, latency }), chosen({ repair, 'large-rings': largeRings })]
  if (measures.length + singleRuns.length === 0) throw new Error(`nothing is called ${only[0]}`)
  const rounds = quick ? 1 : ROUNDS
  const sizes = SIZES.map((size) => ({ ...size, count: quick ? size.count / 5 : size.count }))
  const machine = `${cpus().length} × ${cpus()[0]?.model}, with a load of ${loadavg()[0].toFixed(1)} before`
  const about = `Node ${process.versions.node}; ${machine}; ${rounds} rounds.`
  await ourSide()
  const flags = profile ? ['--cpu-prof', `--cpu-prof-dir=${profile}`] : []
  const rows = []
  for (const [, measure] of measures)
    for (const size of sizes) rows.push(...(await withProcesses(flags, (start) => measure(start, size, rounds))))
  for (const [, measure] of singleRuns) {
    const measured = await withProcesses(flags, (start) => measure(start, { quick, flags }))
    rows.push(...measured.map((row) => ({ ...row, isSingleRun: true })))
  }
  if (json) for (const row of rows) console.log(JSON.stringify(row))
  else console.log([`${about}\n`, ...aligned(linesOf(rows), isNumber)].join('\n'))
  if (write) writePage(rows, about)
  return rows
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

async function startMembers(start, count, REPLICAS) {
  const first = start('handoverMember', { REPLICAS })
  const SEED = await first.ask('address')
  const others = Array.from({ length: count - 1 }, () => start('handoverMember', { REPLICAS, SEED }))
  await Promise.all(others.map((member) => member.ask('address')))
  return [first, ...others]
}

/** Resolves with the results of the rounds, after one more that warms up. */
async function repeat(rounds, round) {
  const results = []
  while (results.length <= rounds) results.push(await round())
  return results.slice(1)
}

/** Asks the receiver for a transfer. Resolves with its MiB/s, and the CPU time of both sides per MiB in nanoseconds. */
async function transfer(sender, receiver, line) {
  const cpuMs = () => Promise.all([sender, receiver].map(async (side) => Number(await side.ask('cpu'))))
  const beforeMs = await cpuMs()
  const { bytes, elapsedMs } = JSON.parse(await receiver.ask(line))
  const mebibytes = bytes / MIB
  const [senderNs, receiverNs] = (await cpuMs()).map((afterMs, side) => ((afterMs - beforeMs[side]) * 1e6) / mebibytes)
  return { rate: (mebibytes * 1000) / elapsedMs, cpuNs: senderNs + receiverNs }
}

/** With two replicas, a second instance copies every item of the first, over one connection. */
async function throughput(start, { label, valueBytes, count, guard }, rounds) {
  const [server, client] = [start('handoverSocket'), start('handoverSocket')]
  const port = await server.ask(`listen ${Math.max(count * valueBytes, MIN_SOCKET_BYTES)}`)
  const [sender, receiver] = await startMembers(start, 2, '2')
  await sender.ask('join')
  await sender.ask(`fill ${count} ${valueBytes}`)
  const pairs = await repeat(rounds, async () => {
    const theirs = await transfer(server, client, `receive ${port}`)
    const ours = await transfer(sender, receiver, 'join discard')
    await receiver.ask('leave')
    return { theirs, ours }
  })
  const of = (figure) => pairs.map(({ theirs, ours }) => ({ theirs: theirs[figure], ours: ours[figure] }))
  const other = 'TLS socket'
  return [
    rowOf({ what: `move, items of ${label}`, other, unit: 'MiB/s', aim: { least: 0.5, guard: null } }, of('rate')),
    rowOf(
      { what: `CPU of both sides per MiB, items of ${label}`, other, unit: 'ns', aim: { most: 2, guard } },
      of('cpuNs'),
    ),
  ]
}

/** A fourth instance joins three, while another member calls them. */
async function latency(start, { label, valueBytes, count }, rounds) {
  const [caller, joiner, ...instances] = await startMembers(start, 5, '3')
  for (const instance of instances) await instance.ask('join')
  for (const instance of instances) await instance.ask(`fill ${count} ${valueBytes}`)
  async function p99Ns(action) {
    await caller.ask('startCalls')
    await action()
    return Number(await caller.ask('stopCalls')) * 1e6
  }
  const pairs = await repeat(rounds, async () => {
    const pair = { theirs: await p99Ns(() => sleep(REST_MS)), ours: await p99Ns(() => joiner.ask('join')) }
    await joiner.ask('leave')
    return pair
  })
  return [
    rowOf(
      { what: `p99 of calls, items of ${label}`, other: 'at rest', unit: 'ns', aim: { most: 2, guard: null } },
      pairs,
    ),
  ]
}

function rowOf(row, pairs) {
  const ratios = pairs.map(({ ours, theirs }) => ours / theirs)
  const [ours, theirs] = ['ours', 'theirs'].map((side) => median(pairs.map((pair) => pair[side])))
  return { ...row, ours, theirs, ratio: median(ratios), interval: medianInterval(ratios) }
}

function writePage(rows, about) {
  const table = (some, columns) =>
    markdown(
      withoutTargets(linesOf(some)).map((cells) => cells.slice(0, columns)),
      isNumber,
    )
  const parts = [
    '# Speed of a move',
    '',
    'This page compares the throughput of a move in a [ring with `handover`](../../docs/replicated-store.md) with that of a bare TLS',
    'socket, and the latency of quorum calls during a move with that at rest. The cluster is encrypted. The ratio is the median',
    'of alternating runs. The command is `npm run bench -- --handover --write`, and the',
    '[method](../bench/README.md#handover) describes both sides.',
    '',
    about,
    '',
    ...table(rows.filter(({ isSingleRun }) => !isSingleRun)),
    '',
    '## Repair and large rings',
    '',
    'Each figure is from one run. In the repair, three processes keep a million rows in `node:sqlite`, and one of them',
    'restarts after it has missed 1,000 writes. The large rings run on virtual time, with 128 tokens for each instance.',
    '',
    ...table(
      rows.filter(({ isSingleRun }) => isSingleRun),
      -1,
    ),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
