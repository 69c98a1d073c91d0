/** The hooks of an instance. A move sees its progress only between calls, so it also counts a call that is running. */
import { detached, TimeLimit, type Timers } from '@hearsay/runtime/internal'
import type { KeyRanges } from '../lookup/range-set.ts'
import type { Handover } from '../options/handover.ts'
import { MAX_BATCH_ITEMS, Scans } from './scans.ts'

/** How long one call of `write` or `drop` counts as the progress of a move. */
export const MAX_HOOK_MS = 120_000
/** How long one call of `write` or `drop` may run before a move does without its instance, if it can. */
export const STALLED_HOOK_MS = 10_000
/** The batches of `write` grow from this size, for as long as a call takes under {@link WRITE_MS}, or hardly longer. */
const FIRST_BATCH_ITEMS = 16
const WRITE_MS = 1000

interface Call {
  readonly hook: 'write' | 'drop'
  readonly startMs: number
  readonly done: Promise<unknown>
}

export class TimedHooks {
  readonly scans: Scans
  /** The most items that `write` is given at once. */
  batchLimit: number = FIRST_BATCH_ITEMS
  readonly #hooks: Handover
  readonly #timers: Timers
  readonly #calls = new Set<Call>()
  /** The duration of a call with the previous limit. */
  #smallerBatchMs = Number.POSITIVE_INFINITY

  constructor(hooks: Handover, timers: Timers) {
    this.scans = new Scans(hooks, timers)
    this.#hooks = hooks
    this.#timers = timers
  }

  /** How long `drop` has been running, or `undefined` if it is not. */
  get runningDropMs(): number | undefined {
    const call = this.#calls.values().find(({ hook }) => hook === 'drop')
    return call && this.#timers.now() - call.startMs
  }

  /** Waits for the calls of `write` that are running now, unless they count as hung. */
  async awaitWrites(): Promise<void> {
    for (const { hook, startMs, done } of [...this.#calls])
      if (hook === 'write') await new TimeLimit(this.#timers, startMs + MAX_HOOK_MS - this.#timers.now()).allows(done)
  }

  async write(items: unknown[]): Promise<void> {
    const [startMs, { length }] = [this.#timers.now(), items]
    await this.#time('write', () => this.#hooks.write(items))
    const elapsedMs = this.#timers.now() - startMs
    if (length < this.batchLimit || elapsedMs >= Math.max(WRITE_MS, 1.5 * this.#smallerBatchMs)) return
    this.#smallerBatchMs = elapsedMs
    this.batchLimit = Math.min(2 * this.batchLimit, MAX_BATCH_ITEMS)
  }

  drop(ranges: KeyRanges): Promise<void> {
    return this.#time('drop', () => this.#hooks.drop(ranges))
  }

  async #time(hook: Call['hook'], run: () => unknown): Promise<void> {
    const { promise: done, resolve } = Promise.withResolvers<void>()
    const call = { hook, startMs: this.#timers.now(), done }
    this.#calls.add(call)
    try {
      await detached(run)
    } finally {
      this.#calls.delete(call)
      resolve()
    }
  }
}
