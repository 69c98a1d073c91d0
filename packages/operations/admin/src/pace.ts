/** Spreads work that grows with the store over turns of the event loop, so that the member keeps answering probes. */
import { TurnBudget } from '@hearsay/runtime/internal'
import { eventLoop } from './system.ts'

/** Maximum number of keys or changes that all requests and pages together handle in one turn of the event loop. */
export const MAX_STEPS_PER_TURN = 500
/** Time after which a turn ends early, because its values are large. */
const TURN_MS = 10

/** All handlers of a process share one budget, as they share the event loop. */
const budget = new TurnBudget(eventLoop, { maxMs: TURN_MS, maxSteps: MAX_STEPS_PER_TURN })

/** Counts one step of work. Await the result, which is a promise if the step must wait for the next turn. */
export const pace = (): Promise<void> | undefined => budget.step()

/** Steps of a job that never wait, so that a small request is not delayed by large ones. */
const FREE_STEPS = 32

/** Runs a job that yields after each step, and resolves with its result. */
export async function inSteps<T>(job: Iterator<unknown, T>): Promise<T> {
  for (let count = 1; ; count++) {
    const { done, value } = job.next()
    if (done) return value
    const nextTurn = count > FREE_STEPS ? pace() : undefined
    if (nextTurn) await nextTurn
  }
}

/** Number of items that a sort handles in one step. */
const SORTED_PER_STEP = 256

/** Sorts by a distinct name, as a merge sort that yields an empty string after each step. */
export function* sortInSteps<T>(items: readonly T[], nameOf: (item: T) => string): Generator<'', T[]> {
  if (items.length <= SORTED_PER_STEP) {
    yield ''
    return items.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
  }
  const left = yield* sortInSteps(items.slice(0, items.length >>> 1), nameOf)
  const right = yield* sortInSteps(items.slice(items.length >>> 1), nameOf)
  const merged: T[] = []
  let [inLeft, inRight] = [0, 0]
  while (inLeft < left.length && inRight < right.length) {
    merged.push(nameOf(left[inLeft]!) < nameOf(right[inRight]!) ? left[inLeft++]! : right[inRight++]!)
    if (merged.length % SORTED_PER_STEP === 0) yield ''
  }
  return merged.concat(left.slice(inLeft), right.slice(inRight))
}
