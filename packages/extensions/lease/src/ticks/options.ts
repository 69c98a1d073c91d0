/** The options and results of `runOnce`. */
import { abortSignal, type Checks, must, oneOf } from '@hearsay/runtime/internal'
import type { HeldLease } from '../hold.ts'
import { scheduleChecks, type TickSchedule } from './schedule.ts'

/** Options of `runOnce`. Every replica should pass the same ones. */
export interface RunOnceOptions extends TickSchedule {
  /**
   * What happens to a tick whose runner crashes, loses the lease or is interrupted. `'skip'`: it is not started again.
   * `'retry'`: the calls of the other replicas wait until the run has ended, and one of them takes over if necessary,
   * up to three attempts in all. Default `'skip'`.
   */
  readonly onCrash?: 'skip' | 'retry' | undefined
  /**
   * What happens to a tick while an earlier one is still running. `'skip'`: it is not run. `'wait'`: it runs
   * afterwards, and of several waiting ticks only the latest does. Default `'skip'`.
   */
  readonly onOverlap?: 'skip' | 'wait' | undefined
  /** How long the store may fail before the call rejects with `STORE_UNREACHABLE`. Default 60,000. */
  readonly storeTimeoutMs?: number | undefined
  /** Stops waiting, and aborts the `signal` of the job. */
  readonly signal?: AbortSignal | undefined
}

/** The lease under which a tick runs. */
export interface TickLease extends HeldLease {
  /** The scheduled time. It is the same in every attempt, so it can serve as an idempotency key. */
  readonly tick: Date
  /** The attempt number: 1, or more if `onCrash: 'retry'` repeats the tick. */
  readonly attempt: number
}

/** Why a call of `runOnce` did not run the job. */
export type SkipReason =
  /** Another call has run this tick, or is running it. */
  | 'taken'
  /** An earlier tick is still running. */
  | 'overlap'
  /** A later tick has taken the place of this one. */
  | 'superseded'
  /** `close()` was called first. */
  | 'closed'

/** Whether this call ran the job. */
export type RunOnceResult<Value> =
  | { readonly ran: true; readonly tick: Date; readonly value: Value; readonly reason?: undefined }
  | { readonly ran: false; readonly tick: Date; readonly value?: undefined; readonly reason: SkipReason }

export const runOnceChecks: Checks<RunOnceOptions> = {
  ...scheduleChecks,
  onCrash: oneOf('skip', 'retry'),
  onOverlap: oneOf('skip', 'wait'),
  storeTimeoutMs: must('a number of at least 0', (value) => typeof value === 'number' && value >= 0),
  signal: abortSignal,
}
