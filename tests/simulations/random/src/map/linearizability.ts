/**
 * Decides whether the calls of one key have an order that agrees with real time and with the model. It follows the
 * history once, keeps every state that is still possible, and places a call only when some call ends, as in Lowe's
 * just-in-time linearization.
 */
import { apply, type Call, type State } from './model.ts'

export interface Operation extends Call {
  /** Places in one sequence of all starts and ends. A write that has not resolved has no end, and may never happen. */
  readonly start: number
  readonly end: number | undefined
}

/** Sets of operations are bit masks. */
interface Possibility {
  readonly state: State
  /** The running operations that have taken effect. */
  readonly placed: bigint
  /** The operations without an end that have. */
  readonly spent: bigint
}

/** Possibilities, without those that differ from another only by having spent more. */
class Possibilities {
  readonly #groups = new Map<string, Possibility[]>()

  get all(): Possibility[] {
    return [...this.#groups.values()].flat()
  }

  /** Returns whether it is new. */
  add(each: Possibility): boolean {
    const { state, placed, spent } = each
    const key = `${placed.toString(32)} ${state?.value} ${state?.earliestMs} ${state?.latestMs}`
    const group = this.#groups.get(key) ?? []
    if (group.some((other) => (other.spent & spent) === other.spent)) return false
    this.#groups.set(key, [...group.filter((other) => (other.spent & spent) !== spent), each])
    return true
  }
}

/** Returns the first operation whose result no order explains, if there is one. The key begins without a value. */
export function firstUnexplained<Each extends Operation>(operations: readonly Each[]): Each | undefined {
  const events = operations
    .flatMap((each) => [each.start, each.end].flatMap((at) => (at === undefined ? [] : [{ at, each }])))
    .sort((a, b) => a.at - b.at)
  const running = new Map<Operation, bigint>()
  let possible: readonly Possibility[] = [{ state: null, placed: 0n, spent: 0n }]
  for (const { each } of events) {
    if (running.has(each)) {
      possible = placing(running.get(each)!, possible, running)
      if (possible.length === 0) return each
      running.delete(each)
    } else {
      const used = running.values().reduce((all, bit) => all | bit, 0n)
      running.set(each, ~used & (used + 1n))
    }
  }
  return undefined
}

/** Returns what is possible once an operation has taken effect, after any of the others that are running. */
function placing(ending: bigint, before: readonly Possibility[], running: Map<Operation, bigint>): Possibility[] {
  const [seen, after] = [new Possibilities(), new Possibilities()]
  const queue = [...before]
  for (const each of queue) {
    const { state, placed, spent } = each
    if (placed & ending) after.add({ state, placed: placed ^ ending, spent })
    else
      for (const [operation, bit] of running) {
        const next = (placed | spent) & bit ? undefined : apply(state, operation)
        if (next === undefined) continue
        const isOptional = operation.end === undefined
        const step = {
          state: next,
          placed: isOptional ? placed : placed | bit,
          spent: isOptional ? spent | bit : spent,
        }
        if (seen.add(step)) queue.push(step)
      }
  }
  return after.all
}
