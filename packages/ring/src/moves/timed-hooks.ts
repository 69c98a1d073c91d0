/** The hooks of an instance. A move sees its progress only between calls, so it also counts a call that is running. */
import type { Timers } from '@hearsay/runtime/internal'
import type { KeyRanges } from '../lookup/range-set.ts'
import type { Handover } from '../options/handover.ts'

/** How long one call of `write` or `drop` counts as the progress of a move. */
export const MAX_HOOK_MS = 120_000

export class TimedHooks implements Handover {
  readonly read: Handover['read']
  readonly #hooks: Handover
  readonly #clock: Pick<Timers, 'now'>
  readonly #calls = new Set<{ readonly startMs: number }>()

  constructor(hooks: Handover, clock: Pick<Timers, 'now'>) {
    this.read = (ranges) => hooks.read(ranges)
    this.#hooks = hooks
    this.#clock = clock
  }

  /** Whether a call is running, and does not count as hung. */
  get isWorking(): boolean {
    return [...this.#calls].some(({ startMs }) => this.#clock.now() - startMs < MAX_HOOK_MS)
  }

  write(items: unknown[]): Promise<void> {
    return this.#time(() => this.#hooks.write(items))
  }

  drop(ranges: KeyRanges): Promise<void> {
    return this.#time(() => this.#hooks.drop(ranges))
  }

  async #time(hook: () => unknown): Promise<void> {
    const call = { startMs: this.#clock.now() }
    this.#calls.add(call)
    try {
      await hook()
    } finally {
      this.#calls.delete(call)
    }
  }
}
