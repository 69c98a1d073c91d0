// How fast changes of the store reach all members, and what members say to each other when nothing changes.

import { setTimeout as sleep } from 'node:timers/promises'
import { startProcess } from './build.mjs'

/** Of the changes, so many have to be at every member in time. */
const SHARE = 0.99
const LEAST_CHANGES = 100
const LOWEST_RATE = 10
const HIGHEST_RATE = 100_000
/** Trials before the first that counts. */
const WARM_UPS = 4
/** The highest rate is found within this factor. */
const PRECISION = 1.1
const JOIN_MS = 60_000
const PROCESSES = 3
export const largeCluster = { members: 50, limitMs: 500, least: 2000 }
const clusters = [{ members: 3, limitMs: 100, least: 5000 }, largeCluster]
const IDLE = { members: 3, keys: 10_000, mostBytes: 1000 }
/** Two rounds of full states, at the default interval. */
const IDLE_MS = 60_000

/** Small changes a second that one member can write so that 99 of 100 are at every member in time, in a small and in a large cluster. */
export async function changes({ quick, start = () => startProcess('members') }) {
  const rows = []
  for (const { members, limitMs, least } of clusters) {
    const ours = await changeRate({ members, limitMs, least, quick, start })
    const what = `changes of the store, at all ${members} members within ${limitMs} ms`
    rows.push({ what, unit: '/s', ours, aim: { least } })
  }
  return rows
}

/** The highest rate, searched up to `highestRate`. The writer has a process of its own. Fails if a member lacks a value at the end. */
export async function changeRate({ members, limitMs, least, quick, start, highestRate = HIGHEST_RATE }) {
  const cluster = await startCluster(members, PROCESSES, start)
  const askAll = (line) => Promise.all(cluster.map((process) => process.ask(line)))
  const trialS = quick ? 0.5 : 2
  // From below, so that an overloaded trial does not precede those that count.
  const firstRate = least / 8
  let written = 0
  const write = async (rate) => {
    const count = Math.max(LEAST_CHANGES, Math.round(rate * trialS))
    await askAll(`watch ${written} ${count} ${limitMs}`)
    await cluster[0].ask(`write ${written} ${count} ${rate}`)
    await sleep(limitMs)
    const noted = await askAll('noted')
    written += count
    // What was too much must not weigh on the next trial.
    await askAll(`settle ${written - 1}`)
    return inAll(noted) / count >= SHARE
  }
  try {
    for (let time = 0; time < (quick ? 1 : WARM_UPS); time++) await write(firstRate)
    // Once more where it does not hold: the machine may have been busy.
    const found = await highest(async (rate) => (await write(rate)) || write(rate), firstRate, highestRate)
    await askAll(`verify ${written}`)
    return found
  } finally {
    await Promise.all(cluster.map((process) => process.stop()))
  }
}

/** The highest rate that holds: from `first` it goes up while it does, or down while it does not, and then between the last two. */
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

/** Bits that are set in all of some fields of bits, which are in base64. */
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
      // The writer is alone.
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
 * Bytes a second that a member sends while nothing changes, headers of IP included. The members have a network of their own, in which all that is
 * said is theirs.
 */
export async function idleTraffic({ quick }) {
  const { members, keys, mostBytes } = IDLE
  const process = startProcess('members', { ownNetwork: true })
  try {
    await process.ask(`start 0 ${members} none`)
    await process.ask(`write 0 ${keys} ${keys / 5}`)
    const agreed = Number(await process.ask('agree'))
    if (agreed !== keys) throw new Error(`${agreed} keys instead of ${keys}`)
    // What waits to be gossiped is news still.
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
