/** Times the writes of a store, and makes long runs of them yield to the event loop. */
import { cancellable, TurnBudget } from '@hearsay/runtime/internal'
import type { KvRequest, RequestTimes } from '../telemetry/metrics.ts'
import type { KvSystem } from '../types/system.ts'
import type { Awaitable } from './edits.ts'

/** Maximum time that consecutive writes may run before they yield to pending I/O. */
export const WRITE_TURN_MS = 10

export class WriteTurns {
  readonly #system: Pick<KvSystem, 'now'>
  readonly #requests: RequestTimes
  readonly #budget: TurnBudget

  constructor(system: Pick<KvSystem, 'now' | 'afterIo'>, requests: RequestTimes) {
    this.#system = system
    this.#requests = requests
    this.#budget = new TurnBudget(system, { maxMs: WRITE_TURN_MS })
  }

  /**
   * Performs one write. If writes have used up this turn's time budget, the result is delayed until the next turn. An
   * abort of `signal` causes no unhandled rejection.
   */
  write<Result>(operation: KvRequest, work: () => Awaitable<Result>, signal?: AbortSignal): Promise<Result> {
    const startedAt = this.#system.now()
    const end = this.#budget.begin(startedAt)
    let result: Awaitable<Result>
    try {
      result = work()
    } catch (error) {
      result = Promise.reject(error)
    }
    if (result instanceof Promise) return cancellable(signal, () => this.#await(operation, result, startedAt, end))
    return this.#finished(operation, 200, startedAt) ? end.then(() => result) : Promise.resolve(result)
  }

  async #await<Result>(
    operation: KvRequest,
    pending: Promise<Result>,
    startedAt: number,
    end: Promise<void>,
  ): Promise<Result> {
    let statusCode: 200 | 500 = 500
    try {
      const result = await pending
      statusCode = 200
      return result
    } finally {
      if (this.#finished(operation, statusCode, startedAt)) await end
    }
  }

  /** Records the duration of a write. Returns true if the turn's time budget is used up. */
  #finished(operation: KvRequest, statusCode: 200 | 500, startedAt: number): boolean {
    const now = this.#system.now()
    this.#requests.observe(operation, statusCode, now - startedAt)
    return this.#budget.isOutOfTime(now)
  }
}
