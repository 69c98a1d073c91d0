/** Applies `methodTimeoutMs` to the application's callbacks, and limits the time that they take in one turn. */
import { isThenable, TurnBudget } from '@hearsay/runtime/internal'
import type { Settings } from './options.ts'
import type { ShardingSystem } from './system.ts'

export class TimeoutError extends Error {
  /** Resolves if the timed-out callback eventually settles. */
  readonly finished: Promise<void>
  /** The result of the timed-out callback. */
  readonly pending: Promise<unknown>
  readonly atMs: number

  constructor(timeoutMs: number, pending: Promise<unknown>, atMs: number) {
    super(`it took longer than methodTimeoutMs (${timeoutMs} ms)`)
    this.pending = pending
    this.atMs = atMs
    this.finished = pending.then(ignore, ignore)
  }
}

/** The name by which an async stack trace shows that a callback awaits a call. Minifiers keep the names of methods. */
export const AWAITING_FUNCTION = 'awaitShardedCallback'
const marker = {
  async awaitShardedCallback<T>(value: T | PromiseLike<T>): Promise<T> {
    return await value
  },
}

export function inTime<T>(value: T | PromiseLike<T>, { system, methodTimeoutMs }: Settings): Promise<T> {
  if (!isThenable(value)) return Promise.resolve(value)
  const pending = marker.awaitShardedCallback<T>(value)
  return new Promise((resolve, reject) => {
    const disarm = system.arm(
      methodTimeoutMs,
      () => reject(new TimeoutError(methodTimeoutMs, pending, system.now())),
      false,
    )
    pending.then(resolve, reject).finally(disarm)
  })
}

const SLICE_MS = 5

/** Returns a function to await in loops over many keys, whose callbacks may never yield to the event loop. */
export function timeSlices(system: ShardingSystem): () => Promise<void> | undefined {
  // Sharding's system has no `afterIo`. A timer also lets the event loop poll for I/O.
  const afterIo = (run: () => void): void => void system.arm(0, run, true)
  const budget = new TurnBudget({ now: () => system.now(), afterIo }, { maxMs: SLICE_MS })
  return () => budget.step()
}

const ignore = (): void => {}
