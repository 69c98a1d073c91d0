/** Runs work under leases, so that one member does it at a time. */
import {
  EventStream,
  type Logger,
  loggerOf,
  OptionProblems,
  type ProblemLogger,
  shown,
  ThrottledLogger,
  whenAborted,
} from '@hearsay/runtime'
import {
  abortSignal,
  assertOptions,
  type Checks,
  callable,
  checkedLater,
  hasMethods,
  loggerWith,
  must,
  mustWithoutValue,
  pause,
  required,
  text,
} from '@hearsay/runtime/internal'
import { RELIABLE_PART } from './contender.ts'
import { invalidOptions, LeaseError } from './errors.ts'
import { type HeldLease, Hold } from './hold.ts'
import { Leadership } from './leadership.ts'
import type { LeaseState, LeaseStore } from './lease-store.ts'
import { type LeaseSystem, nodeSystem, processName, uniqueText } from './system.ts'
import { watchLease } from './watch.ts'

/** A hash ring, as `node.ring(key)` of `@hearsay/node` is one. */
export interface PreferenceRing {
  owner(key: string): { readonly isLocal: boolean } | undefined
}

/** Options of {@link createLeases}. */
export interface LeasesOptions {
  /** Where the leases are kept: `postgresLeases(pool)`, `etcdLeases(client)`, `kubernetesLeases(kubeConfig)` or `redisLeases(client)`. */
  readonly store: LeaseStore
  /** The owner of a lease's name in this ring tries first, so that leases are spread over its members. Default: everybody tries at once. */
  readonly ring?: PreferenceRing | undefined
  /** How this process is called in the store. Default: its host and process id. */
  readonly holder?: string | undefined
  /** When a holder dies, its leases are free after this time. From 1,000 to 3,600,000. Default 10,000. */
  readonly durationMs?: number | undefined
  /** Default: warnings of the process. `false`: silence. */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
  /** Clock, timers and random numbers. A test may give others. */
  readonly system?: LeaseSystem | undefined
}

/** How to wait for a lease. */
export interface WaitOptions {
  /**
   * How long to wait while another member has the lease. 0: not at all. Default: for ever. It takes up to `durationMs` longer when the holder seems to
   * have died: until that is sure.
   */
  readonly waitMs?: number | undefined
  /** Stops waiting. In `run` it aborts the `signal` of the work, too. */
  readonly signal?: AbortSignal | undefined
}

/** Who has a lease. */
export type LeaseHolder = Pick<LeaseState, 'holder' | 'fence'>

/** Bytes of a lease's name. */
export const MAX_LEASE_NAME_BYTES = 200
/** Bytes of the name that a process has in the store. */
export const MAX_HOLDER_BYTES = 200
/** Default of `durationMs`. */
const DEFAULT_DURATION_MS = 10_000

const checks: Checks<LeasesOptions> = {
  store: required(
    mustWithoutValue(
      'a store, as `postgresLeases(pool)` returns one, with the methods acquire, renew, release and read',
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
  waitMs: must('a number from 0 on', (value) => typeof value === 'number' && value >= 0),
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
  /** Work under leases. */
  readonly #running = new Set<Promise<unknown>>()

  constructor(options: LeasesOptions) {
    assertOptions(options, checks, invalidOptions('leases'))
    this.#options = options
    this.#system = options.system ?? nodeSystem
    this.#durationMs = options.durationMs ?? DEFAULT_DURATION_MS
    this.#logger = loggerOf(options.logger)
    this.#warnings = new ThrottledLogger(this.#system, this.#logger)
  }

  /**
   * Waits for the lease, does the work, and gives the lease back. Resolves to what the work returns. Rejects with `LOST` if the lease ended before the
   * work did: its `signal` has aborted then, and another member may have begun.
   */
  async run<Result>(
    name: string,
    work: (lease: HeldLease) => Promise<Result> | Result,
    options: WaitOptions = {},
  ): Promise<Result> {
    if (typeof work !== 'function')
      throw new LeaseError('CONFIG_INVALID', `the work under a lease must be a function, not ${shown(work)}`)
    const hold = await this.#acquire(name, options)
    const ended = this.#work(hold, work, options.signal)
    this.#running.add(ended)
    return ended.finally(() => this.#running.delete(ended))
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
      const result = await work(hold)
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

  /** Waits for the lease. It is renewed until `release()`. */
  hold(name: string, options: WaitOptions = {}): Promise<HeldLease & Pick<Hold, 'release'> & AsyncDisposable> {
    return this.#acquire(name, options)
  }

  /** Leads as long as this process lives, whenever no other member does. */
  leader(name: string): Leadership {
    this.#check(name)
    return new Leadership(name, async (signal) => {
      while (!signal.aborted && !this.#closing.signal.aborted) {
        try {
          return await this.#acquire(name, { signal })
        } catch (error) {
          if (signal.aborted || this.#closing.signal.aborted) break
          this.#warnings.warn('leader', 'nobody can lead, because the store cannot keep leases', {
            lease: name,
            error: String(error),
            code: 'HEARSAY_LEASE_STORE_UNUSABLE',
          })
          await pause(this.#system, this.#durationMs, signal)
        }
      }
      return undefined
    })
  }

  /** Who has the lease now, and then each new holder. */
  watch(
    name: string,
    { signal }: { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncIterableIterator<LeaseHolder> {
    this.#check(name)
    const over = new AbortController()
    const stream = new EventStream<LeaseHolder>({ signals: [signal, this.#closing.signal], onEnd: () => over.abort() })
    let last: LeaseHolder | undefined
    const onChange = ({ holder, fence }: LeaseState): void => {
      if (last !== undefined && last.holder === holder && last.fence === fence) return
      last = { holder, fence }
      stream.push(last)
    }
    void watchLease(this.#options.store, name, { onChange }, { signal: over.signal, system: this.#system, reads: true })
    return stream
  }

  /**
   * Gives all leases back. It aborts the `signal` of each one, and waits until the work of `run` has ended. What still waits for a lease rejects with
   * `CLOSED`.
   */
  async close(): Promise<void> {
    this.#closing.abort()
    for (const hold of this.#holds) hold.interrupt(new LeaseError('CLOSED', 'the leases were closed'))
    await Promise.allSettled(this.#running)
    await Promise.all([...this.#holds].map((hold) => hold.release()))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #acquire(name: string, options: WaitOptions): Promise<Hold> {
    this.#check(name)
    assertOptions(options, waitChecks, invalidOptions())
    const { waitMs = Number.POSITIVE_INFINITY, signal } = options
    const { store, ring, holder = processName() } = this.#options
    const closed = (): LeaseError =>
      new LeaseError(
        'CLOSED',
        `the leases were closed while ${name} was waited for: await it before \`close()\` if it has to be done`,
      )
    const aborted = (): LeaseError =>
      new LeaseError('ABORTED', `nobody waits for the lease ${name} any more`, { cause: signal?.reason })
    if (this.#closing.signal.aborted) throw closed()
    if (signal?.aborted) throw aborted()
    const hold = new Hold({
      name,
      store,
      // Each attempt has a name of its own, so that a late request of a former one changes nothing.
      holder: `${holder}_${uniqueText()}`,
      durationMs: this.#durationMs,
      waitMs,
      isPreferred: () => ring?.owner(name)?.isLocal,
      warnings: this.#warnings,
      system: this.#system,
    })
    this.#holds.add(hold)
    void hold.ended.then(() => this.#holds.delete(hold))
    const stopListening = [
      whenAborted(this.#closing.signal, () => hold.giveUp(closed())),
      signal && whenAborted(signal, () => hold.giveUp(aborted())),
    ]
    try {
      await hold.acquired
      // It may have been given up in the moment in which we got it.
      if (this.#closing.signal.aborted) throw closed()
      if (signal?.aborted) throw aborted()
      return hold
    } finally {
      for (const stop of stopListening) stop?.()
    }
  }

  /** Says so if work goes on after its lease is over. Returns a function for when it has ended. */
  #warnOfOverrun(hold: Hold): () => void {
    let disarm = (): void => {}
    const stopListening = whenAborted(hold.signal, () => {
      if (!hold.loss) return
      disarm = this.#system.arm(this.#durationMs * (1 - RELIABLE_PART), () =>
        this.#logger.warn(
          'the work under a lease goes on though the lease has ended, and another member may do the same: stop when `signal` aborts',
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

/** Leases in a store that decides who has them. */
export const createLeases = (options: LeasesOptions): Leases => new Leases(options)
