/** Makes a loop of calls that need no I/O yield to the event loop. */
import { TurnBudget } from '@hearsay/runtime/internal'
import type { MessagingSystem } from '../system.ts'

/** Time that consecutive local calls may run before yielding to the event loop. */
export const MAX_LOCAL_TURN_MS = 2
/** Maximum number of consecutive local calls before yielding to the event loop. */
export const MAX_LOCAL_CALLS_PER_TURN = 1024

const now = Promise.resolve()

export class LocalTurns {
  readonly #budget: TurnBudget

  constructor(system: Pick<MessagingSystem, 'now' | 'afterIo'>) {
    this.#budget = new TurnBudget(system, { maxMs: MAX_LOCAL_TURN_MS, maxSteps: MAX_LOCAL_CALLS_PER_TURN })
  }

  /** Resolves when the next local call may finish. */
  next(): Promise<void> {
    return this.#budget.step() ?? now
  }
}
