/** Applies `methodTimeoutMs` to the application's callbacks. */
import { isThenable } from '@hearsay/runtime/internal'
import type { Settings } from './options.ts'

export class TimeoutError extends Error {
  /** Resolves if the timed-out callback eventually settles. */
  readonly finished: Promise<void>

  constructor(timeoutMs: number, pending: Promise<unknown>) {
    super(`it took longer than methodTimeoutMs (${timeoutMs} ms)`)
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
    const disarm = system.arm(methodTimeoutMs, () => reject(new TimeoutError(methodTimeoutMs, pending)), false)
    pending.then(resolve, reject).finally(disarm)
  })
}

const ignore = (): void => {}
