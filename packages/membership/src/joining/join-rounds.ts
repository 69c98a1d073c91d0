/** The part of the retries that schedules join rounds, which query seed providers and contact every seed. */
import { backoff } from '@hearsay/runtime/internal'
import type { Input, RoundPlan } from '../contract/inputs-effects.ts'
import type { Context } from '../status/context.ts'
import { DeadlineHeap, deadlineOrder, type Timed } from '../table/deadlines.ts'

const DEFAULT_MIN_BACKOFF_MS = 1000
const DEFAULT_MAX_RETRIES = 10

/** The rounds of one plan. */
interface Series extends Timed {
  readonly id: number
  readonly plan: RoundPlan
  readonly nextBackoffMs: () => number
  retries: number
  isBackingOff: boolean
}

export class JoinRounds {
  readonly #context: Context
  // Invariant: a series is in `#waiting` unless its round is in flight, so the rounds of one plan never overlap.
  readonly #series = new Map<number, Series>()
  readonly #waiting: DeadlineHeap<Series>
  /** When the latest round over the seeds began, whatever caused it. */
  #lastRoundAt = Number.NEGATIVE_INFINITY

  constructor(context: Context) {
    this.#context = context
    this.#waiting = new DeadlineHeap(context.deadlines, deadlineOrder['join-round'])
  }

  /** Schedules the first round of a plan. */
  plan({ id, plan, isJoined }: Extract<Input, { kind: 'plan-rounds' }>, now: number): void {
    const { random } = this.#context
    const { minBackoffMs, maxBackoffMs = Math.max(plan.intervalMs, minBackoffMs ?? 0) } = plan
    const nextBackoffMs = backoff(minBackoffMs ?? Math.min(DEFAULT_MIN_BACKOFF_MS, maxBackoffMs), maxBackoffMs, random)
    const series: Series = { at: now, heapNode: undefined, id, plan, nextBackoffMs, retries: 0, isBackingOff: false }
    this.#series.set(id, series)
    // Members that start together spread their periodic rounds over the interval.
    if (plan.isPeriodic) this.#wait(series, now + plan.intervalMs * (1 - random()))
    else this.#scheduleRetry(series, isJoined, now)
  }

  began(now: number): void {
    this.#lastRoundAt = now
  }

  /** Requests the round that is due. */
  expire(now: number): void {
    const { id, plan, isBackingOff } = this.#waiting.shift()!
    const mayRepeat = now >= this.#lastRoundAt + (plan.minBackoffMs ?? 0)
    const round = plan.isPeriodic ? 'periodic' : isBackingOff ? 'backoff' : mayRepeat ? 'check' : 'new-seeds'
    this.#context.out.push({ kind: 'join-round', id, round })
  }

  /** Schedules the next round of a plan. */
  ended({ id, isJoined, isPostponed }: Extract<Input, { kind: 'round-ended' }>, now: number): void {
    const series = this.#series.get(id)
    if (!series || series.heapNode) return
    if (series.plan.isPeriodic) return this.#wait(series, now + series.plan.intervalMs)
    if (!isPostponed) series.retries++
    this.#scheduleRetry(series, isJoined, now)
  }

  /** Backs off until the first join or `maxRetries`, and then uses the plan's interval. */
  #scheduleRetry(series: Series, isJoined: boolean, now: number): void {
    const { id, plan, retries } = series
    const { maxRetries = DEFAULT_MAX_RETRIES } = plan
    const limit = maxRetries === 0 ? Number.POSITIVE_INFINITY : maxRetries
    if (!isJoined && retries === limit) this.#context.out.push({ kind: 'join-failed', id, retries })
    series.isBackingOff = !isJoined && retries < limit
    this.#wait(series, now + (series.isBackingOff ? series.nextBackoffMs() : plan.intervalMs))
  }

  #wait(series: Series, at: number): void {
    series.at = at
    this.#waiting.add(series)
  }
}
