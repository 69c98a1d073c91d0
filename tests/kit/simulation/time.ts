/** Advances virtual time for whole nodes, faster than `World.advance`. */
import { setImmediate } from 'node:timers/promises'
import type { World } from '@hearsay/simulator'

/**
 * A `nextTick` scheduled from a microtask runs after the microtask queue drains, without a turn of the real event loop.
 */
const afterMicrotasks = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve))

/** Runs one event at a time until `isDone`, or for `limitMs`. Returns whether it is done. */
export async function runUntil(world: World, isDone: () => boolean, limitMs: number): Promise<boolean> {
  let isOver = false
  const cancel = world.schedule(limitMs, () => {
    isOver = true
  })
  await setImmediate()
  while (!isOver && !isDone()) {
    let looks = 0
    world.runUntil(() => looks++ > 0, Number.POSITIVE_INFINITY)
    await afterMicrotasks()
  }
  cancel()
  return isDone()
}

export async function advance(world: World, durationMs: number): Promise<void> {
  await runUntil(world, () => false, durationMs)
}

/** Resolves after a virtual delay. The caller must advance time meanwhile. */
export const sleep = (world: World, durationMs: number): Promise<void> =>
  new Promise((resolve) => world.schedule(durationMs, resolve))

/** Advances time until a promise settles. Rejects if that takes longer than `limitMs`. */
export async function finish<T>(world: World, what: string, promise: Promise<T>, limitMs = 60_000): Promise<T> {
  let isSettled = false
  const settle = (): void => {
    isSettled = true
  }
  promise.then(settle, settle)
  if (await runUntil(world, () => isSettled, limitMs)) return promise
  throw new Error(`${what} did not end within ${limitMs} ms`)
}
