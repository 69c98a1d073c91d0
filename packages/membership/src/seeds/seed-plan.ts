/** What a member is told about its seeds: which they are, and when to run a join round over them. */
import type { ProblemLogger } from '@hearsay/runtime'
import type { SeedStatus } from '../types/parts.ts'

/** Seeds that may change. */
export interface SeedList {
  /** Whether there is neither a seed nor a provider of seeds. */
  readonly isEmpty: boolean
  /** The seeds as of the latest `refresh`. */
  readonly seeds: ReadonlySet<string>
  /** Queries the providers. Never rejects. */
  refresh(signal: AbortSignal): Promise<void>
  /** Calls `changed` when the seeds may have changed, until `signal` aborts. */
  watch(changed: () => void, signal: AbortSignal): void
  /** Returns the status of each provider that has no seeds. */
  emptyProviders(): readonly SeedStatus[]
}

export const constantSeeds = (seeds: readonly string[]): SeedList => ({
  isEmpty: seeds.length === 0,
  seeds: new Set(seeds),
  refresh: async () => {},
  watch: () => {},
  emptyProviders: () => [],
})

export interface JoinFailure {
  readonly code: 'JOIN_FAILED' | 'NAME_IN_USE'
  readonly message: string
  readonly seeds: readonly SeedStatus[]
}

/** The options of a `SeedJoiner`, which documents them. */
export interface SeedPlan {
  readonly join: SeedList
  readonly rejoinSeeds: SeedList
  readonly joinTimeoutMs: number
  readonly requireJoin?: boolean | undefined
  readonly joinMinNodes: number
  readonly joinRetry?: Partial<Record<'minBackoffMs' | 'maxBackoffMs' | 'maxRetries', number | undefined>> | undefined
  readonly rejoinIntervalMs: number
  readonly rejoinEveryMs: number
  readonly logger: ProblemLogger | undefined
  readonly onOutcome?: ((status: SeedStatus) => void) | undefined
  readonly onFailure?: ((failure: JoinFailure) => void) | undefined
}

/** The plan of a member without a `SeedJoiner`: one round without a timeout, after which only addresses are retried. */
export const planWithoutRounds = (seeds: readonly string[], logger: ProblemLogger | undefined): SeedPlan => ({
  join: constantSeeds(seeds),
  rejoinSeeds: constantSeeds([]),
  joinTimeoutMs: Number.POSITIVE_INFINITY,
  joinMinNodes: 1,
  rejoinIntervalMs: 0,
  rejoinEveryMs: 0,
  logger,
})
