/**
 * One call of `runOnce`. The lease prevents overlapping runs and shows whether the running process is alive. The job's
 * durable record decides which replica runs a tick. It is updated by compare-and-swap at the start and the end of a
 * run, so a replaced process cannot change it.
 */
import { backoff, droppable, pause, whenAborted } from '@hearsay/runtime/internal'
import { LeaseError } from '../errors.ts'
import type { Hold } from '../hold.ts'
import { wallNowOf } from '../system.ts'
import type { RunOnceOptions, RunOnceResult, SkipReason, TickLease } from './options.ts'
import {
  type Claim,
  decodeRecord,
  encodeRecord,
  isClaimed,
  isSuperseded,
  MAX_CLOCK_SKEW_MS,
  type TickRecord,
  withClaim,
} from './tick-record.ts'
import { TickStore, type TickStoreSettings } from './tick-store.ts'

export interface TickRunSettings<Value> extends TickStoreSettings {
  readonly tick: number
  readonly job: (lease: TickLease) => Promise<Value> | Value
  readonly options: RunOnceOptions
  /** Aborts when the leases are closed. */
  readonly closing: AbortSignal
  /** Whether this process has made a call for a later tick of the job since this one. */
  hasLaterCall(): boolean
  /** Waits for the lease until `signal` aborts. `onObstacle` is called with the reason for each failed attempt. */
  acquire(signal: AbortSignal, onObstacle: (obstacle: LeaseError) => void): Promise<Hold>
  /** Runs `work`, then releases the lease. */
  runUnder<Result>(hold: Hold, work: () => Promise<Result>): Promise<Result>
}

/**
 * Maximum number of attempts to run one tick, so that a job that crashes its process does not take down every replica
 * in turn.
 * @limit
 */
const MAX_TICK_ATTEMPTS = 3
/**
 * First pause between reads of the record while another process has the lease. It doubles up to a third of the lease's
 * duration.
 */
const MIN_POLL_MS = 25

/**
 * Length of the UUID that ends a holder name. Only the UUID is stored, because a job record must be small and ASCII.
 */
const RUNNER_ID_LENGTH = 36

export class TickRun<Value> {
  readonly #settings: TickRunSettings<Value>
  readonly #store: TickStore
  /** Ends the wait for the lease. */
  readonly #waiting = new AbortController()
  /** Why the lease has not been acquired yet, and when that kind of failure first occurred. */
  #obstacle: { readonly error: LeaseError; readonly since: number } | undefined

  constructor(settings: TickRunSettings<Value>) {
    this.#settings = settings
    this.#store = new TickStore(settings)
  }

  async run(): Promise<RunOnceResult<Value>> {
    const { name, options, closing, runUnder } = this.#settings
    const signals = [closing, options.signal].filter((signal) => signal !== undefined)
    const stopListening = signals.map((signal) => whenAborted(signal, () => this.#waiting.abort()))
    if (signals.some(({ aborted }) => aborted)) this.#waiting.abort()
    let outcome: Hold | SkipReason
    try {
      outcome = await this.#waitForLease()
    } catch (error) {
      if (closing.aborted) return this.#skipped('closed')
      if (!options.signal?.aborted) throw error
      throw new LeaseError('ABORTED', `the job ${name} was aborted before it started`, { cause: options.signal.reason })
    } finally {
      for (const stop of stopListening) stop()
    }
    if (typeof outcome === 'string') return this.#skipped(outcome)
    const hold = outcome
    return runUnder(hold, () => this.#claimAndRun(hold))
  }

  /** Resolves with the lease, or with the reason why it is no longer needed. */
  async #waitForLease(): Promise<Hold | SkipReason> {
    const { durationMs, system, acquire } = this.#settings
    const first = await this.#checkStore(this.#waiting.signal)
    if (first) return first
    // Aborts when the lease is acquired or cannot be, which ends the loop below.
    const settled = new AbortController()
    const acquiring = acquire(this.#waiting.signal, (error) => this.#noteObstacle(error))
    droppable(acquiring.finally(() => settled.abort()))
    const nextPauseMs = backoff(MIN_POLL_MS, durationMs / 3, () => system.random())
    let isKept = false
    try {
      for (;;) {
        await pause(system, nextPauseMs(), settled.signal)
        const reason = await this.#checkStore(settled.signal)
        if (reason) return reason
        this.#assertLeaseRequestsSucceed()
      }
    } catch (error) {
      if (!settled.signal.aborted) throw error
      isKept = true
      return await acquiring
    } finally {
      if (!isKept) {
        this.#waiting.abort()
        await acquiring.then(
          (hold) => hold.release(),
          () => {},
        )
      }
    }
  }

  #noteObstacle(error: LeaseError): void {
    const last = this.#obstacle
    this.#obstacle = { error, since: last?.error.code === error.code ? last.since : this.#settings.system.now() }
  }

  /**
   * Throws if lease requests have failed for `storeTimeoutMs`. A store can serve reads and still fail every write, as a
   * read-only replica does.
   */
  #assertLeaseRequestsSucceed(): void {
    const { storeTimeoutMs, system } = this.#settings
    const obstacle = this.#obstacle
    if (obstacle?.error.code === 'STORE_UNREACHABLE' && system.now() - obstacle.since >= storeTimeoutMs)
      throw this.#store.unreachable(obstacle.error.cause)
  }

  /** Returns the reason to skip this tick, or `undefined` if the call should keep waiting for the lease. */
  async #checkStore(signal: AbortSignal): Promise<SkipReason | undefined> {
    const { name, tick, options } = this.#settings
    const record = decodeRecord(await this.#store.readRecord(signal), name)
    this.#warnOfClockSkew(record)
    const reason = this.#reasonToSkip(record)
    const { latest } = record
    if (reason || options.onOverlap === 'wait' || latest?.status !== 'running' || latest.tick === tick) return reason
    // The status also stays `running` after a crash, so skip this tick only if the previous run still holds the lease.
    const { holder, isOverdue } = await this.#store.readLease(signal)
    return holder?.endsWith(latest.runner) && !isOverdue ? 'overlap' : undefined
  }

  #reasonToSkip(record: TickRecord): SkipReason | undefined {
    const { tick, options, system, hasLaterCall } = this.#settings
    const { latest } = record
    if (latest?.tick === tick && latest.status === 'running')
      return options.onCrash === 'retry' && latest.attempt < MAX_TICK_ATTEMPTS ? undefined : 'taken' // mutant: may-retry
    if (isClaimed(record, tick)) return 'taken' // mutant: is-claimed
    if (isSuperseded(record, tick, wallNowOf(system))) return 'superseded'
    // Skip a blocked call if a later one exists, so that calls do not pile up. Unblocked calls continue, or a slow
    // store would starve them all.
    return this.#obstacle && hasLaterCall() ? 'superseded' : undefined
  }

  async #claimAndRun(hold: Hold): Promise<RunOnceResult<Value>> {
    const { name, tick, system, closing } = this.#settings
    try {
      let stored = await this.#store.readRecord(hold.signal)
      for (;;) {
        const record = decodeRecord(stored, name)
        const reason = this.#reasonToSkip(record)
        if (reason) return this.#skipped(reason)
        const attempt = record.latest?.tick === tick ? record.latest.attempt + 1 : 1
        const claim: Claim = { tick, attempt, runner: hold.holder.slice(-RUNNER_ID_LENGTH), status: 'running' }
        const claimed = withClaim(record, claim, wallNowOf(system))
        const value = encodeRecord(claimed)
        hold.signal.throwIfAborted()
        // Abort this request only if the lease is lost. Otherwise the tick could be recorded as started and never run.
        stored = await this.#store.swapRecord(stored, value, hold.lost)
        if (stored !== value) continue
        this.#warnOfInterruptedRun(record.latest)
        // Return without awaiting, so that the `catch` below does not mistake an error of the job for a store error.
        return this.#runJob(hold, claimed, claim)
      }
    } catch (error) {
      if (closing.aborted && error === hold.signal.reason) return this.#skipped('closed')
      throw error
    }
  }

  async #runJob(hold: Hold, record: TickRecord, claim: Claim): Promise<RunOnceResult<Value>> {
    const tick = new Date(claim.tick)
    const lease: TickLease = {
      name: hold.name,
      fence: hold.fence,
      signal: hold.signal,
      get isHeld(): boolean {
        return hold.isHeld
      },
      tick,
      attempt: claim.attempt,
    }
    if (hold.loss) throw hold.loss
    let value: Value
    try {
      value = await this.#settings.job(lease)
    } catch (error) {
      // Do not record a failure if the job was interrupted, so that the tick can be retried. Always rethrow the job's
      // own error.
      if (!hold.loss && !hold.signal.aborted)
        await this.#finish(hold, record, { ...claim, status: 'failed' }).catch(() => {})
      throw error
    }
    await this.#finish(hold, record, { ...claim, status: 'completed' })
    return { ran: true, tick, value }
  }

  async #finish(hold: Hold, record: TickRecord, latest: Claim): Promise<void> {
    if (hold.loss) throw hold.loss
    const value = encodeRecord({ ...record, latest })
    if ((await this.#store.swapRecord(encodeRecord(record), value, hold.lost)) !== value)
      throw new LeaseError(
        'LOST',
        `the job ${hold.name} has ended, but its record changed meanwhile, so the tick may run again. Check whether ${this.#settings.store.name} lost data.`,
      )
  }

  #skipped(reason: SkipReason): RunOnceResult<Value> {
    return { ran: false, tick: new Date(this.#settings.tick), reason }
  }

  #warnOfInterruptedRun(former: Claim | undefined): void {
    if (former?.status !== 'running') return
    const { name, tick, warnings } = this.#settings
    const outcome = former.tick === tick ? 'This replica runs it again.' : 'It is not repeated: see `onCrash`.'
    warnings.warn(
      `interrupted ${name}`,
      `a tick of the job ${name} did not finish, because its runner crashed, was stopped or lost the lease. ${outcome}`,
      { lease: name, tick: new Date(former.tick).toISOString(), code: 'HEARSAY_LEASE_TICK_INTERRUPTED' },
    )
  }

  #warnOfClockSkew({ claimed }: TickRecord): void {
    const { name, warnings, system } = this.#settings
    const newest = claimed.at(-1)?.[1]
    if (newest === undefined || newest <= wallNowOf(system) + MAX_CLOCK_SKEW_MS) return
    warnings.warn(
      `skew ${name}`,
      `the job ${name} has run for a tick in the future, and may run more often than scheduled while clocks differ. Synchronize the clocks of all replicas, then rename the job to discard such ticks.`,
      { lease: name, tick: new Date(newest).toISOString(), code: 'HEARSAY_LEASE_CLOCK_SKEW' },
    )
  }
}
