// Moves between processes that keep their items in memory: their cost beside a TLS socket, and the latency of calls.

import { setTimeout as sleep } from 'node:timers/promises'
import { median, medianInterval } from '../statistics.mjs'

const MIB = 2 ** 20
const REST_MS = 1500
/** The socket sends as much as the move, but at least this, so that its transfer is long enough to be timed. */
const MIN_SOCKET_BYTES = 128 * MIB
const TOGETHER_COUNT = 2
/** The aims are for the CPU time of all sides, relative to the socket's. */
const SMALL = { label: '100 B', value: 'text 74', count: 300_000, aim: { most: 6, guard: 30 } }
const LARGE = { label: '100 kB', value: 'bytes 100000', count: 2500, aim: { most: 2.5, guard: 9 } }
/** Items to which the code has not been tuned. */
const OTHERS = [
  { label: '2 kB, nested', value: 'record 2000', count: 15_000 },
  { label: '20 kB, text', value: 'text 20000', count: 6000 },
  { label: '4 MB', value: 'bytes 4000000', count: 40 },
]

export const throughput = (context) => forEachSize([SMALL, LARGE], context, copy)
export const otherItems = (context) => forEachSize(OTHERS, context, copy)
export const together = (context) => forEachSize([SMALL, LARGE], context, joinTogether)
export const latency = (context) => forEachSize([SMALL, LARGE], context, callDuring)

async function forEachSize(sizes, { withProcesses, quick, rounds }, measure) {
  const rows = []
  for (const size of sizes) {
    const count = quick ? size.count / 5 : size.count
    rows.push(...(await withProcesses((start) => measure(start, { ...size, count }, rounds))))
  }
  return rows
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

const sum = (numbers) => numbers.reduce((total, each) => total + Number(each), 0)

/** Asks the receivers for a transfer. Resolves with its MiB/s, and the CPU time of all sides per MiB in nanoseconds. */
async function transfer(sender, receivers, line) {
  const cpuMs = async () => sum(await Promise.all([...new Set([sender, ...receivers])].map((side) => side.ask('cpu'))))
  const beforeMs = await cpuMs()
  const results = await Promise.all(receivers.map(async (receiver) => JSON.parse(await receiver.ask(line))))
  const mebibytes = sum(results.map(({ bytes }) => bytes)) / MIB
  const elapsedMs = Math.max(...results.map((result) => result.elapsedMs))
  return { rate: (mebibytes * 1000) / elapsedMs, cpuNs: (((await cpuMs()) - beforeMs) * 1e6) / mebibytes }
}

/** Instances join one that has the items, and each copies all of them. Resolves with a row for the rate and one for the CPU time. */
async function joinBesideSocket(start, { label, value, count, aim }, rounds, receiverCount) {
  const [server, client] = [start('handoverSocket'), start('handoverSocket')]
  const [sender, ...receivers] = await startMembers(start, 1 + receiverCount, String(1 + receiverCount))
  await sender.ask('join')
  const port = await server.ask(
    `listen ${Math.max(Number(await sender.ask(`fill ${count} ${value}`)), MIN_SOCKET_BYTES)}`,
  )
  const pairs = await repeat(rounds, async () => {
    const theirs = await transfer(server, [client], `receive ${port}`)
    const ours = await transfer(sender, receivers, 'join discard')
    await Promise.all(receivers.map((receiver) => receiver.ask('leave')))
    return { theirs, ours, floor: await transfer(sender, [sender], 'transcode') }
  })
  const of = (figure, side = 'ours') => pairs.map((pair) => ({ theirs: pair.theirs[figure], ours: pair[side][figure] }))
  const [move, other] = [receiverCount === 1 ? 'move' : `move to ${receiverCount} instances`, 'TLS socket']
  return [
    rowOf({ what: `${move}, items of ${label}`, other, unit: 'MiB/s' }, of('rate')),
    rowOf({ what: `CPU per MiB of a ${move}, items of ${label}`, other, unit: 'ns', aim }, of('cpuNs')),
    rowOf(
      { what: `CPU per MiB to read, encode and decode items of ${label}`, other, unit: 'ns' },
      of('cpuNs', 'floor'),
    ),
  ]
}

const copy = (start, size, rounds) => joinBesideSocket(start, size, rounds, 1)
const joinTogether = (start, size, rounds) =>
  joinBesideSocket(start, { ...size, count: size.count / TOGETHER_COUNT, aim: undefined }, rounds, TOGETHER_COUNT)

/**
 * A member calls three instances: at rest, while a TLS socket of two other processes keeps the machine as busy as a move
 * does, and while a fourth instance joins.
 */
async function callDuring(start, { label, value, count }, rounds) {
  const [server, client] = [start('handoverSocket'), start('handoverSocket')]
  const port = await server.ask(`listen ${4 * MIN_SOCKET_BYTES}`)
  const [caller, joiner, ...instances] = await startMembers(start, 5, '3')
  for (const instance of instances) await instance.ask('join')
  for (const instance of instances) await instance.ask(`fill ${count} ${value}`)
  async function p99Ns(action) {
    await caller.ask('startCalls')
    await action()
    return Number(await caller.ask('stopCalls')) * 1e6
  }
  const results = await repeat(rounds, async () => {
    const rest = await p99Ns(() => sleep(REST_MS))
    const busy = await p99Ns(() => client.ask(`receive ${port}`))
    const move = await p99Ns(() => joiner.ask('join'))
    await joiner.ask('leave')
    return { rest, busy, move }
  })
  const row = (during, ours, aim) =>
    rowOf(
      { what: `p99 of calls during ${during}`, other: 'at rest', unit: 'ns', aim },
      results.map((result) => ({ theirs: result.rest, ours: result[ours] })),
    )
  return [
    row(`a move, items of ${label}`, 'move', { most: 2, guard: null }),
    row('a TLS transfer between other processes', 'busy', undefined),
  ]
}

function rowOf(row, pairs) {
  const ratios = pairs.map(({ ours, theirs }) => ours / theirs)
  const [ours, theirs] = ['ours', 'theirs'].map((side) => median(pairs.map((pair) => pair[side])))
  return { ...row, ours, theirs, ratio: median(ratios), interval: medianInterval(ratios) }
}
