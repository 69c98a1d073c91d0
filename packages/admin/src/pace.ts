/** Spreads work that grows with the store over turns of the event loop, so that the member keeps answering probes. */
import { nodeClock, TurnBudget } from '@hearsay/runtime/internal'

/** Maximum number of keys or changes that all requests and pages together handle in one turn of the event loop. */
export const MAX_STEPS_PER_TURN = 500
/** Time after which a turn ends early, because its values are large. */
const TURN_MS = 10

/** All handlers of a process share one budget, as they share the event loop. */
const budget = new TurnBudget(
  { now: nodeClock.now, afterIo: (callback) => void setImmediate(callback) },
  { maxMs: TURN_MS, maxSteps: MAX_STEPS_PER_TURN },
)

/** Counts one step of work. Await the result, which is a promise if the step must wait for the next turn. */
export const pace = (): Promise<void> | undefined => budget.step()
