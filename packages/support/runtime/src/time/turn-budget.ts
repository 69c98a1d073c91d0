import type { System } from './system.ts'

/** The work that fits into one turn of the event loop. */
export interface TurnLimits {
  /** Time from the first step of a turn. */
  readonly maxMs: number
  /** Steps after the first one. Default: no limit. */
  readonly maxSteps?: number
  /** For steps that cost little more than reading the clock. Default 1. */
  readonly stepsPerClockRead?: number
}

/**
 * Tells a run of work that needs no I/O when to yield to the event loop. Promises resolve as microtasks, so without
 * yielding, a loop of awaited calls would keep the member from answering probes, and it would be declared dead.
 */
export class TurnBudget {
  readonly #system: Pick<System, 'now' | 'afterIo'>
  readonly #maxMs: number
  readonly #maxSteps: number
  readonly #stepsPerClockRead: number
  /** Resolves when the current turn ends. `undefined` if no work has begun in this turn. */
  #turnEnd: Promise<void> | undefined
  #endsAtMs = 0
  #steps = 0
  #isSpent = false

  constructor(system: Pick<System, 'now' | 'afterIo'>, limits: TurnLimits) {
    this.#system = system
    this.#maxMs = limits.maxMs
    this.#maxSteps = limits.maxSteps ?? Number.POSITIVE_INFINITY
    this.#stepsPerClockRead = limits.stepsPerClockRead ?? 1
  }

  /** Counts a step. If the budget is spent, returns a promise for the end of the turn, which the caller awaits. */
  step(): Promise<void> | undefined {
    if (this.#turnEnd === undefined) void this.begin(this.#system.now())
    else if (++this.#steps > this.#maxSteps) this.#isSpent = true
    else if (this.#steps % this.#stepsPerClockRead === 0) this.#isSpent = this.isOutOfTime(this.#system.now())
    return this.#isSpent ? this.#turnEnd : undefined
  }

  /** Resolves when the current turn ends, or at once if no work has begun in it. */
  whenRenewed(): Promise<void> {
    return this.#turnEnd ?? Promise.resolve()
  }

  /**
   * Starts the budget at `nowMs`, unless work has already begun in this turn. Resolves when the turn ends. With
   * {@link isOutOfTime}, it replaces {@link step} for a caller that reads the clock anyway.
   */
  begin(nowMs: number): Promise<void> {
    if (this.#turnEnd !== undefined) return this.#turnEnd
    this.#endsAtMs = nowMs + this.#maxMs
    this.#steps = 0
    this.#isSpent = false
    this.#turnEnd = new Promise((resolve) =>
      this.#system.afterIo(() => {
        this.#turnEnd = undefined
        resolve()
      }),
    )
    return this.#turnEnd
  }

  isOutOfTime(nowMs: number): boolean {
    return nowMs >= this.#endsAtMs
  }
}
