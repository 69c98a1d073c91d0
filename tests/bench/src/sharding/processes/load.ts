/** The state and the workloads that every system gets. */
import { setTimeout as sleep } from 'node:timers/promises'
import { quantiles } from '../../messaging/processes/quantiles.ts'

export interface State {
  count: number
  readonly text: string
}

/** Increments the counter of a key. `worker` is the number of the loop that calls, and has no other call in flight. */
export type Increment = (key: string, worker: number) => Promise<unknown>

/** Latencies are in nanoseconds. */
export interface Figures {
  readonly calls: number
  readonly rate: number
  readonly median: number
  readonly p99: number
  readonly max: number
}

export const IN_FLIGHT = 64

export const keyOf = (index: number): string => `key-${index}`
export const newState = (key: string, bytes: number): State => ({ count: 0, text: key.padEnd(bytes, key) })
const randomKey = (keys: number): string => keyOf(Math.floor(Math.random() * keys))

/** Runs `step` in `IN_FLIGHT` loops, each until it returns `false`. */
async function inLoops(step: (worker: number) => Promise<boolean>): Promise<void> {
  const loop = async (_: unknown, worker: number): Promise<void> => {
    while (await step(worker));
  }
  await Promise.all(Array.from({ length: IN_FLIGHT }, loop))
}

/** Calls once for each key with an index from `first` up to, but not including, `end`. */
export function forEachKey(first: number, end: number, call: Increment): Promise<void> {
  let next = first
  return inLoops(async (worker) => {
    if (next >= end) return false
    await call(keyOf(next++), worker)
    return true
  })
}

/** Keeps `IN_FLIGHT` calls to random keys in flight. */
export async function saturate(increment: Increment, keys: number, ms: number): Promise<Figures> {
  const latencies: number[] = []
  const startMs = performance.now()
  await inLoops(async (worker) => {
    const calledMs = performance.now()
    await increment(randomKey(keys), worker)
    const nowMs = performance.now()
    latencies.push(nowMs - calledMs)
    return nowMs - startMs < ms
  })
  return figuresOf(latencies, startMs)
}

/**
 * Calls random keys on a fixed schedule. Latency counts from the scheduled time, so a stall affects every call that was
 * due in it.
 */
export async function atRate(increment: Increment, keys: number, rate: number, signal: AbortSignal): Promise<Figures> {
  const latencies: number[] = []
  const calls: Promise<unknown>[] = []
  const startMs = performance.now()
  for (let dueMs = startMs; !signal.aborted; await sleep(1))
    // The time is read once, so that a caller that has fallen behind still returns to the event loop.
    for (const nowMs = performance.now(); dueMs <= nowMs; dueMs += 1000 / rate) {
      const scheduledMs = dueMs
      calls.push(increment(randomKey(keys), 0).then(() => latencies.push(performance.now() - scheduledMs)))
    }
  await Promise.all(calls)
  return figuresOf(latencies, startMs)
}

/** Like {@link forEachKey}, one call at a time. */
export async function inSequence(first: number, end: number, increment: Increment): Promise<Figures> {
  const latencies: number[] = []
  const startMs = performance.now()
  for (let index = first; index < end; index++) {
    const calledMs = performance.now()
    await increment(keyOf(index), 0)
    latencies.push(performance.now() - calledMs)
  }
  return figuresOf(latencies, startMs)
}

function figuresOf(latenciesMs: readonly number[], startMs: number): Figures {
  const calls = latenciesMs.length
  const rate = (1000 * calls) / (performance.now() - startMs)
  const [median, p99] = quantiles(latenciesMs)
  return { calls, rate, median: median * 1e6, p99: p99 * 1e6, max: latenciesMs.reduce((a, b) => Math.max(a, b)) * 1e6 }
}
