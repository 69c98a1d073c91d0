// Measures how fast store changes reach all members, and the traffic of an idle cluster.

import { setTimeout as sleep } from 'node:timers/promises'
import { startProcess } from './build.mjs'

/** Fraction of the changes that must reach every member in time. */
const SHARE = 0.99
const LEAST_CHANGES = 100
const LOWEST_RATE = 10
const HIGHEST_RATE = 100_000
/** Number of warm-up trials. */
const WARM_UPS = 4
/** The highest rate is found within this factor. */
const PRECISION = 1.1
const JOIN_MS = 60_000
const PROCESSES = 3
export const largeCluster = { members: 50, limitMs: 500, least: 800 }
const smallCluster = { members: 3, limitMs: 100, least: 5000 }
const IDLE = { members: 3, keys: 10_000, mostBytes: 1000 }
/** Duration of the idle measurement: two push/pull rounds at the default interval. */
const IDLE_MS = 60_000

/**
 * Measures the highest rate of small writes by one member at which 99% reach every member of a small cluster in time.
 */
export async function changes({ quick, start = () => startProcess('members') }) {
  const { members, limitMs, least } = smallCluster
  const ours = await changeRate({ ...smallCluster, quick, start })
  return [
    { what: `changes of the store, at all ${members} members within ${limitMs} ms`, unit: '/s', ours, aim: { least } },
  ]
}

/**
 * The highest rate, searched up to `highestRate`. The writer has a process of its own. Fails if a member lacks a value
 * at the end.
 */
export async function changeRate({ members, limitMs, least, quick, start, highestRate = HIGHEST_RATE }) {
  const cluster = await startCluster(members, PROCESSES, start)
  const askAll = (line) => Promise.all(cluster.map((process) => process.ask(line)))
  const trialS = quick ? 0.5 : 2
  // The search starts low, so that no overloaded trial precedes the measured ones.
  const firstRate = least / 8
  let written = 0
  const write = async (rate) => {
    const count = Math.max(LEAST_CHANGES, Math.round(rate * trialS))
    await askAll(`watch ${written} ${count} ${limitMs}`)
    await cluster[0].ask(`write ${written} ${count} ${rate}`)
    await sleep(limitMs)
    const noted = await askAll('noted')
    written += count
    // Drains any backlog, so that it does not affect the next trial.
    await askAll(`settle ${written - 1}`)
    return inAll(noted) / count >= SHARE
  }
  try {
    for (let time = 0; time < (quick ? 1 : WARM_UPS); time++) await write(firstRate)
    // A failed trial is repeated once, because the machine may have been busy.
    const found = await highest(async (rate) => (await write(rate)) || write(rate), firstRate, highestRate)
    await askAll(`verify ${written}`)
    return found
  } finally {
    await Promise.all(cluster.map((process) => process.stop()))
  }
}

/**
 * Finds the highest rate for which `holds` is true. Doubles or halves the rate from `first` until the result flips,
 * then bisects.
 */
async function highest(holds, first, limit) {
  const isGrowing = await holds(first)
  const factor = isGrowing ? 2 : 0.5
  let last = first
  for (let rate = first * factor; rate >= LOWEST_RATE && rate <= limit; rate *= factor) {
    if ((await holds(rate)) !== isGrowing) return between(holds, ...(isGrowing ? [last, rate] : [rate, last]))
    last = rate
  }
  return isGrowing ? last : 0
}

async function between(holds, holding, failing) {
  let [low, high] = [holding, failing]
  while (high / low > PRECISION) {
    const middle = Math.sqrt(low * high)
    if (await holds(middle)) low = middle
    else high = middle
  }
  return low
}

/** Counts the bits that are set in all of the base64-encoded bitmaps. */
function inAll(fields) {
  const [first, ...others] = fields.map((field) => Buffer.from(field, 'base64'))
  let count = 0
  for (const [at, byte] of first.entries())
    for (let bits = others.reduce((all, other) => all & other[at], byte); bits > 0; bits &= bits - 1) count++
  return count
}

async function startCluster(members, count, start) {
  const cluster = Array.from({ length: count }, start)
  try {
    let address = 'none'
    for (const [index, process] of cluster.entries()) {
      // The writer has the first process to itself.
      const [from, to] =
        index === 0 ? [0, 1] : [index - 1, index].map((part) => 1 + Math.round((part * (members - 1)) / (count - 1)))
      const own = await process.ask(`start ${from} ${to - from} ${address}`)
      if (index === 0) address = own
    }
    for (const until = performance.now() + JOIN_MS; ; await sleep(200)) {
      const known = await Promise.all(cluster.map((process) => process.ask('members')))
      if (known.every((each) => Number(each) === members)) return cluster
      if (performance.now() > until) throw new Error(`after ${JOIN_MS} ms, members know ${known.join(', ')} others`)
    }
  } catch (error) {
    for (const process of cluster) process.stop()
    throw error
  }
}

/**
 * Measures the bytes per second that an idle member sends, including IP headers. The members run in their own network
 * namespace, so all traffic in it is theirs.
 */
export async function idleTraffic({ quick }) {
  const { members, keys, mostBytes } = IDLE
  const process = startProcess('members', { ownNetwork: true })
  try {
    await process.ask(`start 0 ${members} none`)
    await process.ask(`write 0 ${keys} ${keys / 5}`)
    const agreed = Number(await process.ask('agree'))
    if (agreed !== keys) throw new Error(`${agreed} keys instead of ${keys}`)
    // Waits for the gossip queues to drain, because queued changes are not idle traffic.
    await sleep(quick ? 1000 : 30_000)
    const before = Number(await process.ask('traffic'))
    const started = performance.now()
    await sleep(quick ? 2000 : IDLE_MS)
    const bytes = Number(await process.ask('traffic')) - before
    const ours = bytes / ((performance.now() - started) / 1000) / members
    const what = `sent by one of ${members} members that agree on ${keys.toLocaleString('en')} keys`
    return [{ what, unit: 'B/s', ours, aim: { most: mostBytes } }]
  } finally {
    process.stop()
  }
}
