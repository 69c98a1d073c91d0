/** Decides when a seed that could not be joined is reported. */
import type { ProblemFields } from '@hearsay/runtime'
import { NEVER } from '../table/deadlines.ts'
import type { JoinedSeed } from './join-seeds.ts'

/** How long a seed may give no reply before it is reported. Until then, it may be a member that has yet to start. */
const SEED_START_MS = 60_000
const CHECK_EVERY_MS = 1000
/** Failed seeds that are tracked for warnings. Those that have been reported are forgotten first. */
export const MAX_FAILED_SEEDS = 10_000

/** What {@link SeedWarnings} depends on. */
interface SeedWarningHost {
  /** Whether a seed no longer needs a warning, for example because it has joined this member. */
  isSettled(seed: string): boolean
  info(message: string, fields: { readonly seed: string; readonly reason: string }): void
  warn(message: string, fields: ProblemFields & { readonly seed: string }): void
}

type FailedSeed = Pick<Extract<JoinedSeed, { ok: false }>, 'seed' | 'reason'> & { readonly isRejected?: true }

/**
 * Reports a seed at once if it is invalid or its reply rules out a join, and otherwise after {@link SEED_START_MS}.
 * Later failures are reported only if their reason is new.
 */
export class SeedWarnings {
  readonly #host: SeedWarningHost
  /** The latest reason of each seed that is yet to be reported. Invariant: no seed is also in `#reported`. */
  readonly #pending = new Map<string, { reason: string; readonly dueAtMs: number }>()
  /** The reason that was last reported for each seed. */
  readonly #reported = new Map<string, string>()

  constructor(host: SeedWarningHost) {
    this.#host = host
  }

  failed({ seed, reason, isRejected }: FailedSeed, now: number): void {
    const pending = this.#pending.get(seed)
    if (!pending && !this.#reported.has(seed) && !this.#hasCapacity()) return
    if (isRejected || this.#reported.has(seed)) return this.#report(seed, reason)
    if (pending) {
      pending.reason = reason
      return
    }
    this.#pending.set(seed, { reason, dueAtMs: now + SEED_START_MS })
    this.#host.info('waiting for a seed', { seed, reason })
  }

  joined(seed: string): void {
    this.#pending.delete(seed)
    this.#reported.delete(seed)
  }

  /** A member that has never joined, and is not a seed itself, has missed its cluster, and reports its seeds now. */
  stop(hasMissedCluster: boolean): void {
    if (hasMissedCluster) this.reportDue(NEVER)
    this.#pending.clear()
  }

  /** Reports the seeds that are due, and returns when to call it again. */
  reportDue(now: number): number {
    for (const [seed, { reason, dueAtMs }] of this.#pending)
      if (this.#host.isSettled(seed)) this.#pending.delete(seed)
      else if (now >= dueAtMs) this.#report(seed, reason)
    return this.#pending.size > 0 ? now + CHECK_EVERY_MS : NEVER
  }

  #report(seed: string, reason: string): void {
    this.#pending.delete(seed)
    if (this.#reported.get(seed) === reason) return
    this.#reported.set(seed, reason)
    this.#host.warn('a seed could not be joined', { seed, reason, code: 'HEARSAY_SEED_UNREACHABLE' })
  }

  #hasCapacity(): boolean {
    const isFull = (): boolean => this.#pending.size + this.#reported.size >= MAX_FAILED_SEEDS
    const [oldest] = this.#reported.keys()
    if (isFull() && oldest !== undefined) this.#reported.delete(oldest)
    return !isFull()
  }
}
