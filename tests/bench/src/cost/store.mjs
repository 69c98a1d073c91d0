// The store's rows: writes, memory and joins beside Yjs, and the write rate of a large cluster.

import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { changeRate, largeCluster } from '../messaging/store.mjs'
import { startChild } from '../processes/child.mjs'
import { median } from '../statistics.mjs'

const folder = join(import.meta.dirname, '..', '..', '.build', 'cost-store')
const yjs = `Yjs ${createRequire(import.meta.url)('yjs/package.json').version}`

const titles = { register: 'register', map: 'map with one entry', counter: 'counter', ttl: 'register with a TTL' }
/**
 * Number of slices in which the systems alternately write the keys, so that a temporary slowdown of the machine affects
 * both.
 */
const SLICES = 10
/** Number of joins with a deleted key, and of joins without one. */
const JOIN_ROUNDS = 5
/** V8 compacts an idle heap seconds after a burst, which would be charged to whatever is measured next. */
const REPLICA_FLAGS = ['--no-memory-reducer']
/** `deferredMs` is the wait after a write or a join for work that the store postpones. */
const fullTimes = { deferredMs: 1500 }
const quickTimes = { deferredMs: 50 }

/**
 * Returns the measurement for one kind of value: write plus remote merge, first read, memory and join, each beside Yjs.
 */
export const besideYjs =
  (kind) =>
  ({ keys, quick, profile }) =>
    withProcesses(profile, async (start) => {
      const { deferredMs } = quick ? quickTimes : fullTimes
      const [ours, theirs] = await Promise.all(['hearsay', 'yjs'].map((system) => startPair(start, system, kind, keys)))

      const writes = await cpuOfBoth(ours, theirs, deferredMs, async () => {
        for (let slice = 0; slice < SLICES; slice++) {
          const [from, to] = [slice, slice + 1].map((part) => Math.round((part * keys) / SLICES))
          for (const replicas of [ours, theirs]) await writeAndWait(replicas, from, to)
        }
      })

      for (const replicas of [ours, theirs]) await replicas.add('joiner')
      const joins = await cpuOfBoth(ours, theirs, deferredMs, async () => {
        for (const { processes, address } of [ours, theirs]) {
          await processes.joiner.ask(`open ${address}`)
          await processes.joiner.ask(`wait ${keys}`)
        }
      })

      // Reading comes first, so that memory includes whatever a replica caches on a read.
      const reads = await Promise.all([ours, theirs].map((replicas) => askAll(replicas, `verify ${keys}`)))
      const rss = await Promise.all([ours, theirs].map((replicas) => askAll(replicas, 'rss')))
      const memory = await Promise.all([ours, theirs].map((replicas) => askAll(replicas, 'growth')))

      const title = titles[kind]
      const count = `${keys.toLocaleString('en')} keys`
      const totalPerKey = (byRole) => total(byRole) / keys
      const largestPerKey = (byRole) => largest(byRole) / keys
      const seedAndJoiner = ({ writer, joiner }) => writer + joiner
      const memoryRow = { what: `${title}: memory per key`, unit: 'B' }
      const rows = [
        rowOf({ what: `${title}: CPU of a write and its remote merge`, aim: { most: 2.5 } }, writes, totalPerKey),
        rowOf({ what: `${title}: CPU of the first remote read` }, reads, ({ receiver }) => receiver / keys),
        rowOf({ what: `${title}: CPU of a join with ${count}`, aim: { most: 5 } }, joins, seedAndJoiner),
        rowOf({ ...memoryRow, aim: { most: 1.4 } }, memory, largestPerKey),
      ]
      if (kind !== 'register') return rows
      const plain = { writer: await plainMapGrowth(start, keys) }
      return [
        ...rows,
        rowOf({ ...memoryRow, other: 'Map' }, [memory[0], plain], largestPerKey),
        rowOf({ what: `${title}: RSS with ${count}`, unit: 'MB' }, rss, (byRole) => largest(byRole) / 1e6),
      ]
    })

/** The CPU time of a join with a store that has deleted one key, beside one that has deleted none. */
export async function joinAfterDeletion({ keys, quick, profile }) {
  const { deferredMs } = quick ? quickTimes : fullTimes
  const joinNs = (deletes) =>
    withProcesses(profile, async (start) => {
      const [writer, joiner] = ['writer', 'joiner'].map((role) => start(`deletions-${Number(deletes)}-${role}`))
      const both = { processes: { writer, joiner } }
      await askAll(both, `load hearsay register ${keys}`)
      const address = await writer.ask('open')
      if (deletes) await writer.ask('delete')
      await writer.ask(`write 0 ${keys}`)
      await sleep(deferredMs)
      await askAll(both, 'lap')
      await joiner.ask(`open ${address}`)
      await joiner.ask(`wait ${keys}`)
      await sleep(deferredMs)
      const spent = total(await askAll(both, 'lap'))
      await joiner.ask(`verify ${keys}`)
      return spent
    })
  const rounds = []
  while (rounds.length < (quick ? 1 : JOIN_ROUNDS)) rounds.push([await joinNs(true), await joinNs(false)])
  const [ours, theirs] = [0, 1].map((side) => median(rounds.map((round) => round[side])))
  const what = `CPU of a join with ${keys.toLocaleString('en')} registers and one deleted key`
  return [{ what, other: 'no deleted key', unit: 'ns', ours, theirs, ratio: ours / theirs, aim: { most: 1.15 } }]
}

/** The highest rate of writes that reach all members of a large cluster in time. */
export async function writeRate({ members, quick, profile }) {
  await build()
  const { limitMs, least } = largeCluster
  const start = (_, index) => startProcess('members', profile && join(profile, `members-${index}`))
  // A smoke test does not search for the limit.
  const ours = await changeRate({ members, limitMs, least, quick, start, highestRate: quick ? least / 8 : undefined })
  const what = `writes that all ${members} members have within ${limitMs} ms`
  return [{ what, unit: '/s', ours, aim: { least } }]
}

/** A row from the figures of both sides by role. `--json` prints those too, as `byRole`. */
function rowOf(row, byRole, summarize) {
  const [ours, theirs] = byRole.map(summarize)
  return { other: yjs, unit: 'ns', ...row, ours, theirs, ratio: ours / theirs, byRole }
}

const total = (byRole) => Object.values(byRole).reduce((sum, value) => sum + value, 0)
const largest = (byRole) => Math.max(...Object.values(byRole))

/**
 * Starts a writer and a receiver that is connected to it. `add(role)` starts another process, which is not connected
 * yet.
 */
async function startPair(start, system, kind, keys) {
  const processes = {}
  const add = (role) => {
    processes[role] = start(`${system}-${kind}-${keys}-${role}`)
    return processes[role].ask(`load ${system} ${kind} ${keys}`)
  }
  await Promise.all([add('writer'), add('receiver')])
  const address = await processes.writer.ask('open')
  await processes.receiver.ask(`open ${address}`)
  // Most stores in use have deleted something, and every merge then consults the deletion log.
  await processes.writer.ask('delete')
  return { processes, address, add }
}

async function writeAndWait({ processes }, from, to) {
  await processes.writer.ask(`write ${from} ${to}`)
  await processes.receiver.ask(`wait ${to}`)
}

async function plainMapGrowth(start, keys) {
  const writer = start('plain')
  for (const line of [`load plain register ${keys}`, 'open', `write 0 ${keys}`, `verify ${keys}`])
    await writer.ask(line)
  return Number(await writer.ask('growth'))
}

/** Resolves to the numeric answer of each process, by role. */
async function askAll({ processes }, line) {
  const ask = async ([role, child]) => [role, Number(await child.ask(line))]
  return Object.fromEntries(await Promise.all(Object.entries(processes).map(ask)))
}

/** Nanoseconds of CPU time of two groups of processes, by role, during `work` and for `deferredMs` after it. */
async function cpuOfBoth(first, second, deferredMs, work) {
  const lap = () => Promise.all([first, second].map((replicas) => askAll(replicas, 'lap')))
  await lap()
  await work()
  await sleep(deferredMs)
  return lap()
}

/** Calls `use` with a function that starts a replica process, and stops all of them afterwards. */
async function withProcesses(profile, use) {
  await build()
  const children = []
  try {
    return await use((name) => {
      children.push(startProcess('replica', profile && join(profile, name), REPLICA_FLAGS))
      return children.at(-1)
    })
  } finally {
    await Promise.all(children.map((child) => child.stop()))
  }
}

const startProcess = (name, profile, flags = []) =>
  startChild(process.execPath, [...flags, ...profileFlags(profile), join(folder, `${name}.mjs`)])

let built
function build() {
  const entryPoints = {
    replica: join(import.meta.dirname, 'processes', 'replica.ts'),
    members: join(import.meta.dirname, '..', 'messaging', 'processes', 'members.ts'),
  }
  // With splitting, a process loads only the system that it runs.
  built ??= bundle({ entryPoints, outdir: folder, splitting: true })
  return built
}
