/**
 * Makes a loop of calls that need no I/O yield to the event loop. Otherwise the member would miss probes and be
 * declared dead.
 */
import type { MessagingSystem } from '../system.ts'

/** Time that consecutive local calls may run before yielding to the event loop. */
export const MAX_LOCAL_TURN_MS = 2
/** Maximum number of consecutive local calls before yielding to the event loop. */
export const MAX_LOCAL_CALLS_PER_TURN = 1024

const now = Promise.resolve()

export class LocalTurns {
  readonly #system: Pick<MessagingSystem, 'now' | 'afterIo'>
  #turnEnd: Promise<void> | undefined
  #startedAtMs = 0
  #count = 0

  constructor(system: Pick<MessagingSystem, 'now' | 'afterIo'>) {
    this.#system = system
  }

  /** Resolves when the next local call may finish. */
  next(): Promise<void> {
    if (this.#turnEnd !== undefined) {
      const isOver =
        ++this.#count > MAX_LOCAL_CALLS_PER_TURN || this.#system.now() - this.#startedAtMs > MAX_LOCAL_TURN_MS
      return isOver ? this.#turnEnd : now
    }
    this.#startedAtMs = this.#system.now()
    this.#count = 0
    this.#turnEnd = new Promise((resolve) =>
      this.#system.afterIo(() => {
        this.#turnEnd = undefined
        resolve()
      }),
    )
    return now
  }
}
