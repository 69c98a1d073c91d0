/** Lets virtual time pass for whole nodes, faster than `World.advance`. */
import { setImmediate } from 'node:timers/promises'
import type { World } from '@hearsay/simulator'

/** A tick that a microtask asks for runs when no microtask is left. It needs no turn of the real event loop. */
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

/** Lets time pass until a promise settles. Rejects when that takes longer than `limitMs`. */
export async function finish<T>(world: World, what: string, promise: Promise<T>, limitMs = 60_000): Promise<T> {
  let isSettled = false
  const settle = (): void => {
    isSettled = true
  }
  promise.then(settle, settle)
  if (await runUntil(world, () => isSettled, limitMs)) return promise
  throw new Error(`${what} did not end within ${limitMs} ms`)
}
