// The store's rows: writes, memory and joins beside Yjs, and the write rate of a large cluster.

import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { compare } from '../messaging/contest.mjs'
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
const JOIN_ROUNDS = 3
/** Number of runs with registers. */
const RUNS = 5
/** The share of the keys that is used with `encryptionKeys`. All of them would exceed such a store's 19 MiB. */
const ENCRYPTED_SHARE = 0.8
const registerAims = { write: { most: 1.25, guard: 2.5 }, join: { most: 1.25, guard: 5 } }
const otherAims = { write: { most: 2.5 }, join: { most: 5 } }
/** V8 compacts an idle heap seconds after a burst, which would be charged to whatever is measured next. */
const REPLICA_FLAGS = ['--no-memory-reducer']
/** `deferredMs` is the wait after a write or a join for work that the store postpones. */
const fullTimes = { deferredMs: 1500 }
const quickTimes = { deferredMs: 50 }

/** Returns the measurement for one kind of value: write plus remote merge, first read, memory and join, in one run. */
export const besideYjs = (kind) => async (size) => rowsOf(kind, size.keys, [await runOnce('hearsay', kind, size)])

/** Like {@link besideYjs}, but as medians of several runs, and with further rows. */
export async function registers(size) {
  const { keys, profile } = size
  const runs = await runRegisters('hearsay', size)
  const ours = median(runs.map(({ memory }) => largest(memory[0]))) / keys
  const theirs = (await withProcesses(profile, (start) => plainMapGrowth(start, keys))) / keys
  return [
    ...rowsOf('register', keys, runs),
    { what: 'register: memory per key', other: 'Map', unit: 'B', ours, theirs, ratio: ours / theirs },
    rowOf({ what: `register: RSS with ${countOf(keys)}`, unit: 'MB' }, runs, 'rss', (byRole) => largest(byRole) / 1e6),
    ...turnRows('register', runs),
  ]
}

/** Writes and joins with `encryptionKeys`, beside Yjs without encryption. */
export async function encryptedRegisters(size) {
  const keys = Math.round(size.keys * ENCRYPTED_SHARE)
  const runs = await runRegisters('encrypted', { ...size, keys })
  const title = 'register with encryptionKeys'
  const other = `${yjs}, unencrypted`
  return [
    writeRow(title, keys, runs, { other, aim: registerAims.write }),
    joinRow(title, keys, runs, { other, aim: registerAims.join }),
    ...turnRows(title, runs),
  ]
}

function rowsOf(kind, keys, runs) {
  const title = titles[kind]
  const aims = kind === 'register' ? registerAims : otherAims
  const memory = { what: `${title}: memory per key`, unit: 'B', aim: { most: 1.4 } }
  return [
    writeRow(title, keys, runs, { aim: aims.write }),
    rowOf({ what: `${title}: CPU of the first remote read` }, runs, 'reads', ({ receiver }) => receiver / keys),
    joinRow(title, keys, runs, { aim: aims.join }),
    rowOf(memory, runs, 'memory', (byRole) => largest(byRole) / keys),
  ]
}

function writeRow(title, keys, runs, fields) {
  const what = `${title}: CPU of a write and its remote merge`
  return rowOf({ what, ...fields }, runs, 'writes', (byRole) => total(byRole) / keys)
}

function joinRow(title, keys, runs, fields) {
  const what = `${title}: CPU of a join with ${countOf(keys)}`
  return rowOf({ what, ...fields }, runs, 'joins', ({ writer, joiner }) => writer + joiner)
}

const turnRows = (title, runs) =>
  ['seed', 'joiner'].map((role) => ({
    what: `${title}: longest turn of the ${role}`,
    unit: 'ns',
    ours: median(runs.map(({ turns }) => turns[role])),
    // One collection of the old generation can take as long as the aim allows.
    aim: { most: 50e6, guard: 100e6 },
  }))

async function runRegisters(system, size) {
  const runs = []
  // A further run would overwrite the profiles.
  const count = size.quick || size.profile ? 1 : RUNS
  while (runs.length < count) runs.push(await runOnce(system, 'register', size, { timesTurns: true }))
  return runs
}

/** Runs a system beside Yjs in new processes. Resolves to each figure of both sides, by role. */
const runOnce = (system, kind, { keys, quick, profile }, { timesTurns = false } = {}) =>
  withProcesses(profile, async (start) => {
    const { deferredMs } = quick ? quickTimes : fullTimes
    const groups = await Promise.all([system, 'yjs'].map((each) => startPair(start, each, kind, keys)))
    const askEach = (line) => Promise.all(groups.map((group) => askAll(group, line)))
    const cpuOf = async (work) => {
      await askEach('lap')
      await work()
      await sleep(deferredMs)
      return askEach('lap')
    }

    const writes = await cpuOf(async () => {
      for (let slice = 0; slice < SLICES; slice++) {
        const [from, to] = [slice, slice + 1].map((part) => Math.round((part * keys) / SLICES))
        for (const group of groups) await writeAndWait(group, from, to)
      }
    })

    await Promise.all(groups.map((group) => group.add('joiner')))
    const joins = await cpuOf(async () => {
      for (const { processes, address } of groups) await joinAndWait(processes.joiner, address, keys)
    })

    // Reading comes first, so that memory includes whatever a replica caches on a read.
    const reads = await askEach(`verify ${keys}`)
    const rss = await askEach('rss')
    const memory = await askEach('growth')
    const turns = timesTurns ? await turnsOfJoin(groups[0], keys, deferredMs) : undefined
    return { writes, joins, reads, rss, memory, turns }
  })

/** The longest event-loop turns in one more join, which is separate because timing them costs CPU time. */
async function turnsOfJoin({ processes, address, add }, keys, deferredMs) {
  await add('timed')
  const both = { processes: { seed: processes.writer, joiner: processes.timed } }
  await askAll(both, 'time-turns')
  await joinAndWait(processes.timed, address, keys)
  await sleep(deferredMs)
  return askAll(both, 'longest-turn')
}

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
      await joinAndWait(joiner, address, keys)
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

/** A row from one figure of all runs, beside Yjs. `--json` also prints each run's figures by role, as `byRole`. */
function rowOf(row, runs, figure, summarize) {
  const byRole = runs.map((run) => run[figure])
  const [ours, theirs] = [0, 1].map((side) => byRole.map((sides) => summarize(sides[side])))
  const { interval, ...compared } = compare({ other: yjs, unit: 'ns', ...row }, ours, theirs)
  return { ...compared, ...(runs.length > 1 && { interval }), byRole }
}

const countOf = (keys) => `${keys.toLocaleString('en')} keys`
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

async function joinAndWait(joiner, address, keys) {
  await joiner.ask(`open ${address}`)
  await joiner.ask(`wait ${keys}`)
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
