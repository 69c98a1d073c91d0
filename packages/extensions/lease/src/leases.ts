/** Runs work under leases, so that one member does it at a time. */

import { EventStream, type Logger, type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import {
  abortSignal,
  assertOptions,
  type Checks,
  callable,
  checkedLater,
  detached,
  droppable,
  droppableIf,
  hasMethods,
  isInstance,
  loggerOf,
  loggerWith,
  must,
  mustWithoutValue,
  nodeClock,
  OptionProblems,
  pause,
  required,
  shown,
  stringOf,
  text,
  textProperty,
  whenAborted,
} from '@hearsay/runtime/internal'
import { cleanUp } from './cleanup.ts'
import { RELIABLE_PART } from './contender.ts'
import { deadlock, invalidOptions, LeaseError } from './errors.ts'
import { type HeldLease, Hold } from './hold.ts'
import { HolderWatch, type LeaseHolder } from './holder-watch.ts'
import { Leadership } from './leadership.ts'
import type { LeaseStore } from './lease-store.ts'
import { enclosingHolds, runAsHolder, runOutsideWork, Wait } from './nesting.ts'
import { type LeaseSystem, processName, uniqueText, wallNowOf } from './system.ts'
import { type RunOnceOptions, type RunOnceResult, runOnceChecks, type TickLease } from './ticks/options.ts'
import { tickOf } from './ticks/schedule.ts'
import { TickRun } from './ticks/tick-run.ts'
import { Turns } from './turns.ts'

/** A hash ring, such as the one that `node.ring(key)` returns in `@hearsay/node`. */
export interface PreferenceRing {
  owner(key: string): { readonly isLocal: boolean } | undefined
}

/** Options of {@link createLeases}. */
export interface LeasesOptions {
  /**
   * The store for the leases: `postgresLeases(pool)`, `etcdLeases(client)`, `kubernetesLeases(kubeConfig)` or
   * `redisLeases(client)`.
   */
  readonly store: LeaseStore
  /**
   * Gives the ring owner of a lease's name a head start, which spreads leases across the members. Default: no process
   * is preferred.
   */
  readonly ring?: PreferenceRing | undefined
  /** The name of this process in the store. Default: its host name and process ID. */
  readonly holder?: string | undefined
  /** Time after which the leases of a dead holder expire. From 1,000 to 3,600,000. Default 10,000. */
  readonly durationMs?: number | undefined
  /** Receives warnings; `false` disables them. Default: `process.emitWarning`. */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
  /** Replaces the clock, timers and random source, for tests. */
  readonly system?: LeaseSystem | undefined
}

/** How to wait for a lease. */
export interface WaitOptions {
  /**
   * How long to wait while another process holds the lease; 0 does not wait. If the holder appears to be dead, the call
   * may take up to `durationMs` longer to confirm that. Default: no limit.
   */
  readonly waitMs?: number | undefined
  /** Aborts the wait. In `run`, it also aborts the `signal` passed to the work. */
  readonly signal?: AbortSignal | undefined
}

/** Observes an acquisition. */
interface AcquireListener {
  readonly onObstacle?: (obstacle: LeaseError) => void
  /** Receives a deadlock, which then does not end the acquisition. */
  readonly onDeadlock?: (error: LeaseError) => void
}

/** Maximum length of a lease name, in bytes. @limit */
export const MAX_LEASE_NAME_BYTES = 200
/** Maximum length of the `holder` option, in bytes. @limit */
export const MAX_HOLDER_BYTES = 200
/** Default of `durationMs`. */
const DEFAULT_DURATION_MS = 10_000
/** Default of `storeTimeoutMs`. */
const DEFAULT_STORE_TIMEOUT_MS = 60_000
const CANCELLATION_CODES: readonly string[] = ['ABORTED', 'CLOSED']
/**
 * Operational failures of `runOnce`, as opposed to programming errors. They cause no unhandled rejection in an
 * unawaited call.
 */
const OPERATIONAL_CODES: readonly string[] = ['STORE_UNREACHABLE', 'LOST', ...CANCELLATION_CODES]

const checks: Checks<LeasesOptions> = {
  store: required(
    mustWithoutValue(
      'a store with the methods acquire, renew, release and read, such as `postgresLeases(pool)`',
      (value) => hasMethods(value, 'acquire', 'renew', 'release', 'read'),
    ),
  ),
  ring: (problems, ring, path) => callable(problems, Object(ring).owner, `${path}.owner`),
  holder: text(1, MAX_HOLDER_BYTES),
  durationMs: must(
    'a whole number of milliseconds from 1000 to 3600000',
    (value) => Number.isSafeInteger(value) && Number(value) >= 1000 && Number(value) <= 3_600_000,
  ),
  logger: loggerWith('warn'),
  system: checkedLater,
}

const waitChecks: Checks<WaitOptions> = {
  waitMs: must('a number of at least 0', (value) => typeof value === 'number' && value >= 0),
  signal: abortSignal,
}

/** See {@link createLeases}. */
export class Leases implements AsyncDisposable {
  readonly #options: LeasesOptions
  readonly #system: LeaseSystem
  readonly #durationMs: number
  readonly #logger: Pick<ProblemLogger, 'warn'>
  readonly #warnings: ThrottledLogger
  readonly #closing = new AbortController()
  readonly #holds = new Set<Hold>()
  /** The callbacks that are currently running under a lease. */
  readonly #running = new Map<Hold, Promise<unknown>>()
  readonly #turns = new Turns()
  /** For each job with calls of `runOnce` in flight: their number, and the tick of the latest call. */
  readonly #jobs = new Map<string, { calls: number; tick: number }>()
  #isCleaningUp = false

  constructor(options: LeasesOptions) {
    assertOptions(options, checks, invalidOptions('leases'))
    this.#options = options
    this.#system = options.system ?? nodeClock
    this.#durationMs = options.durationMs ?? DEFAULT_DURATION_MS
    this.#logger = loggerOf(options.logger)
    this.#warnings = new ThrottledLogger(this.#system, this.#logger)
  }

  /**
   * Waits for the lease, runs `work`, releases the lease, and resolves with the result of `work`. Rejects with `LOST`
   * if the lease was lost before `work` finished; in that case its `signal` has aborted and another process may have
   * started. Rejects with `DEADLOCK` if the calling work holds the lease, unless the call is made in `detach`.
   */
  run<Result>(
    name: string,
    work: (lease: HeldLease) => Promise<Result> | Result,
    options: WaitOptions = {},
  ): Promise<Result> {
    return droppableIfCancelled(options?.signal, async () => {
      assertWork(work)
      return this.#runUnder(await this.#acquire(name, options), work, options.signal)
    })
  }

  /**
   * Calls `start` at once, and returns its result. The calls that it makes do not belong to the calling work, so they
   * wait for a lease that this work holds instead of rejecting with `DEADLOCK`. The work must not await them.
   *
   * @example
   * events.on('changed', () => leases.detach(() => leases.run('index', rebuild)).catch(console.error))
   */
  detach<Result>(start: () => Result): Result {
    if (typeof start !== 'function')
      throw new LeaseError(
        'CONFIG_INVALID',
        `detach takes a function, as in leases.detach(() => leases.run(name, work)), not ${shown(start)}`,
      )
    return runOutsideWork(start)
  }

  /**
   * Runs a scheduled job once per tick across all replicas. Call it from the scheduler of every replica. Resolves with
   * whether this call ran the job: losing to another replica is not an error. Rejects with the error of the job, with
   * `LOST` if the lease ended before the run was recorded, and with `STORE_UNREACHABLE`.
   *
   * @example
   * cron.schedule('0 3 * * *', () => leases.runOnce('nightly-report', sendReport, { cron: '0 3 * * *' }))
   */
  runOnce<Value>(
    name: string,
    job: (lease: TickLease) => Promise<Value> | Value,
    options: RunOnceOptions,
  ): Promise<RunOnceResult<Value>> {
    return droppableIf(
      (error) => isCausedBy(error, OPERATIONAL_CODES, options?.signal),
      async () => {
        this.#check(name)
        assertWork(job)
        assertOptions(options ?? {}, runOnceChecks, invalidOptions('runOnce'))
        const tick = tickOf(options ?? {}, wallNowOf(this.#system))
        const inFlight = this.#jobs.get(name) ?? { calls: 0, tick }
        this.#jobs.set(name, Object.assign(inFlight, { calls: inFlight.calls + 1, tick }))
        try {
          return await new TickRun({
            name,
            tick,
            job,
            options,
            store: this.#options.store,
            durationMs: this.#durationMs,
            storeTimeoutMs: options.storeTimeoutMs ?? DEFAULT_STORE_TIMEOUT_MS,
            warnings: this.#warnings,
            system: this.#system,
            closing: this.#closing.signal,
            hasLaterCall: () => inFlight.tick > tick,
            acquire: (signal, onObstacle) => this.#acquire(name, { signal }, { onObstacle }),
            runUnder: (hold, work) => this.#runUnder(hold, work, options.signal),
          }).run()
        } finally {
          if (--inFlight.calls === 0) this.#jobs.delete(name)
        }
      },
    )
  }

  #runUnder<Result>(
    hold: Hold,
    work: (lease: HeldLease) => Promise<Result> | Result,
    signal: AbortSignal | undefined,
  ): Promise<Result> {
    const ended = this.#work(hold, work, signal)
    this.#running.set(hold, ended)
    return ended.finally(() => this.#running.delete(hold))
  }

  async #work<Result>(
    hold: Hold,
    work: (lease: HeldLease) => Promise<Result> | Result,
    signal: AbortSignal | undefined,
  ): Promise<Result> {
    const stopListening = signal && whenAborted(signal, () => hold.interrupt(signal.reason))
    if (signal?.aborted) hold.interrupt(signal.reason)
    const stopWatching = this.#warnOfOverrun(hold)
    try {
      const result = await runAsHolder(hold, () => work(hold))
      if (hold.loss) throw hold.loss
      return result
    } catch (error) {
      const { loss } = hold
      if (loss === undefined || error === loss) throw error
      throw new LeaseError('LOST', loss.message, { cause: error })
    } finally {
      stopWatching()
      stopListening?.()
      await hold.release()
    }
  }

  /** Waits for the lease and keeps renewing it until `release()` is called. */
  hold(name: string, options: WaitOptions = {}): Promise<HeldLease & Pick<Hold, 'release'> & AsyncDisposable> {
    return droppableIfCancelled(options?.signal, () => this.#acquire(name, options))
  }

  /**
   * Joins a leader election. It lasts until `close()` or the end of its last `for await` loop. With `await using`, it
   * lasts until the end of the scope.
   */
  leader(name: string): Leadership {
    this.#check(name)
    return new Leadership(name, async (signal, onDeadlock) => {
      while (!signal.aborted && !this.#closing.signal.aborted) {
        try {
          return await this.#acquire(name, { signal }, { onDeadlock })
        } catch (error) {
          if (signal.aborted || this.#closing.signal.aborted) break
          this.#warnings.warn('leader', 'no leader can be elected, because the store cannot hold leases', {
            lease: name,
            error: stringOf(error),
            code: 'HEARSAY_LEASE_STORE_UNUSABLE',
          })
          await pause(this.#system, this.#durationMs, signal)
        }
      }
      return undefined
    })
  }

  /**
   * Yields the current holder of the lease, then each new holder. `holder` is `undefined` while no holder is known, for
   * example after a crash.
   */
  watch(
    name: string,
    { signal }: { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncIterableIterator<LeaseHolder> {
    this.#check(name)
    const over = new AbortController()
    const stream = new EventStream<LeaseHolder>({ signals: [signal, this.#closing.signal], onEnd: () => over.abort() })
    new HolderWatch(this.#options.store, name, (holder) => stream.push(holder), {
      signal: over.signal,
      system: this.#system,
    })
    return stream
  }

  /**
   * Releases all leases. Aborts the `signal` of each one and waits for work started by `run` to finish. Calls that are
   * still waiting for a lease reject with `CLOSED`. Called from such work, it does not wait, and each lease is released
   * when its work ends.
   */
  async close(): Promise<void> {
    this.#closing.abort()
    for (const hold of this.#holds) hold.interrupt(new LeaseError('CLOSED', 'the leases were closed'))
    // Work that waited here could wait for itself, or for other work that does the same.
    const isCalledByWork = enclosingHolds().some((hold) => this.#running.has(hold))
    if (!isCalledByWork) await Promise.allSettled(this.#running.values())
    await Promise.all([...this.#holds].filter((hold) => !this.#running.has(hold)).map((hold) => hold.release()))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #acquire(name: string, options: WaitOptions, listener: AcquireListener = {}): Promise<Hold> {
    this.#check(name)
    assertOptions(options, waitChecks, invalidOptions())
    const { waitMs = Number.POSITIVE_INFINITY, signal } = options
    const { store, ring, holder = processName() } = this.#options
    const closed = (): LeaseError =>
      new LeaseError(
        'CLOSED',
        `the leases were closed while waiting for ${name}: await the call before \`close()\` if it must complete`,
      )
    const aborted = (): LeaseError =>
      new LeaseError('ABORTED', `the wait for the lease ${name} was aborted`, { cause: signal?.reason })
    let { pauseMs, startedAt: turnStartedAt } = this.#turns.next(name, this.#system.now())
    if (pauseMs > 0) await pause(this.#system, pauseMs, signal)
    if (this.#closing.signal.aborted) throw closed()
    if (signal?.aborted) throw aborted()
    const wait = new Wait()
    const hold: Hold = new Hold({
      name,
      store,
      // Each attempt has a unique holder name, so that a delayed request from an earlier attempt has no effect.
      holder: `${holder}_${uniqueText()}`,
      durationMs: this.#durationMs,
      waitMs,
      isPreferred: () => ring && detached(() => ring.owner(name)?.isLocal),
      warnings: this.#warnings,
      system: this.#system,
      onObstacle: (obstacle, other) => {
        listener.onObstacle?.(obstacle)
        const cycle = other !== undefined && waitMs > 0 ? wait.blockedBy(other) : undefined
        if (!cycle) return
        if (listener.onDeadlock) listener.onDeadlock(deadlock(cycle))
        else hold.giveUp(deadlock(cycle))
      },
      onReleased: (roundTripMs) => this.#released(name, turnStartedAt ?? this.#system.now(), roundTripMs),
    })
    this.#holds.add(hold)
    void hold.ended.then(() => this.#holds.delete(hold))
    const stopListening = [
      whenAborted(this.#closing.signal, () => hold.giveUp(closed())),
      signal && whenAborted(signal, () => hold.giveUp(aborted())),
    ]
    try {
      await hold.acquired
      turnStartedAt ??= this.#system.now()
      // A close or abort may have coincided with the acquisition.
      if (this.#closing.signal.aborted) throw closed()
      if (signal?.aborted) throw aborted()
      return hold
    } finally {
      wait.end()
      for (const stop of stopListening) stop?.()
    }
  }

  #released(name: string, turnStartedAt: number, roundTripMs: number): void {
    this.#turns.released(name, turnStartedAt, roundTripMs, this.#system.now())
    if (this.#isCleaningUp) return
    this.#isCleaningUp = true
    void cleanUp(this.#options.store, this.#closing.signal, this.#warnings)
  }

  /** Warns if work keeps running after its lease was lost. Returns a function to call when the work has finished. */
  #warnOfOverrun(hold: Hold): () => void {
    let disarm = (): void => {}
    const stopListening = whenAborted(hold.signal, () => {
      if (!hold.loss) return
      disarm = this.#system.arm(this.#durationMs * (1 - RELIABLE_PART), () =>
        this.#logger.warn(
          'work is still running after its lease was lost, and another process may be doing the same work: stop when `signal` aborts',
          { lease: hold.name, fence: hold.fence, code: 'HEARSAY_LEASE_OVERRUN' },
        ),
      )
    })
    return () => {
      stopListening()
      disarm()
    }
  }

  #check(name: string): void {
    const problems = new OptionProblems()
    problems.text(name, 'the name of a lease', 1, MAX_LEASE_NAME_BYTES)
    const inStore = problems.all.length === 0 ? this.#options.store.problemOf?.(name) : undefined
    const problem = problems.all[0] ? `${problems.all[0].path} ${problems.all[0].message}` : inStore
    if (problem !== undefined) throw new LeaseError('NAME_INVALID', problem)
  }
}

function assertWork(work: unknown): void {
  if (typeof work !== 'function')
    throw new LeaseError('CONFIG_INVALID', `the work under a lease must be a function, not ${shown(work)}`)
}

/**
 * Whether an error, or the cause of an `AbortError`, is the abort reason of `signal` or a `LeaseError` with one of
 * `codes`.
 */
const isCausedBy = (error: unknown, codes: readonly string[], signal: AbortSignal | undefined): boolean =>
  [error, textProperty(error, 'name') === 'AbortError' && (error as Error).cause].some(
    (each) =>
      (signal?.aborted && each === signal.reason) || (isInstance(each, LeaseError) && codes.includes(each.code)),
  )

/**
 * Suppresses the unhandled rejection of a call that was aborted or closed. Unlike `droppableIf`, it preserves the
 * error's stack.
 */
function droppableIfCancelled<T>(signal: AbortSignal | undefined, run: () => Promise<T>): Promise<T> {
  const result: Promise<T> = run().catch((error: unknown) => {
    if (isCausedBy(error, CANCELLATION_CODES, signal)) droppable(result)
    throw error
  })
  return result
}

/** Creates a {@link Leases} instance for locks, leader election and scheduled jobs, backed by the given store. */
export const createLeases = (options: LeasesOptions): Leases => new Leases(options)
