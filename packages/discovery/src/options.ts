/** The options of joining, their defaults and their checks. */
import { shown } from '@hearsay/runtime'
import { type Check, type Checks, count, flag, group, must, number } from '@hearsay/runtime/internal'
import { isSeedSource, type SeedSource } from './seed-list.ts'

/** Further rounds after a first one that joined no seed. The pauses are random, and twice as long each time. */
export interface JoinRetry {
  /** Lower bound of the first pause, above 0. Default 1000. */
  readonly minBackoffMs?: number | undefined
  /** Upper bound of all pauses. Default: `rejoinIntervalMs`. */
  readonly maxBackoffMs?: number | undefined
  /** Rounds after which joining has failed; 0: never. Default 10. */
  readonly maxRetries?: number | undefined
}

/** Which seeds are joined, and how often. */
export interface SeedOptions {
  /**
   * Members to join; one is enough: `host:port`, `dns+host:port`, `dnssrv+name`, `seedFile(path)`, a function, or a provider of your own.
   * Names are looked up, and providers asked, before every round. Default: none, a cluster of one.
   */
  readonly join?: readonly SeedSource[] | undefined
  /** How long `createNode` waits for the first round over the seeds. Default 10 000. */
  readonly joinTimeoutMs?: number | undefined
  /** Reject when fewer than `joinMinNodes` could be joined, instead of going on in the background. Default false. */
  readonly requireJoin?: boolean | undefined
  /**
   * Members that the first round has to reach under `requireJoin`; at least 1. The node itself counts if it is among the seeds, as in
   * dskit. Default 1.
   */
  readonly joinMinNodes?: number | undefined
  /** Further rounds after a first one that joined no seed. */
  readonly joinRetry?: JoinRetry | undefined
  /**
   * Pause between rounds over the seeds while no other member is known; 0: no rounds after the first one, and no retries. Default 10 000.
   * `tuning.rejoin` looks for lost members besides.
   */
  readonly rejoinIntervalMs?: number | undefined
  /**
   * How often states are exchanged with the seeds, whichever members are known. The first time comes after a random part of it. This joins
   * two halves of a cluster that have forgotten each other. 0: never. Default 0. In dskit it is `rejoin-interval`.
   */
  readonly rejoinEveryMs?: number | undefined
  /** The seeds for `rejoinEveryMs`. Default: `join`. */
  readonly rejoinSeeds?: readonly SeedSource[] | undefined
}

const seedList: Check = (problems, value, path) => {
  const wanted = 'must be a list of seeds, such as ["10.0.0.1:7946"]'
  if (!problems.require(Array.isArray(value), path, `${wanted}, not ${shown(value)}`)) return
  const wrong = (value as unknown[]).find((source) => !isSeedSource(source))
  const kinds = 'a string such as "10.0.0.1:7946", a function, or a provider with name and seeds()'
  problems.require((value as unknown[]).every(isSeedSource), path, `a seed must be ${kinds}, not ${shown(wrong)}`)
}
const aboveZero = must('a number of milliseconds above 0', (value) => Number.isFinite(value) && (value as number) > 0)
const retryChecks: Checks<JoinRetry> = { minBackoffMs: aboveZero, maxBackoffMs: aboveZero, maxRetries: count(0) }

export const seedChecks: Checks<SeedOptions> = {
  join: seedList,
  joinTimeoutMs: number(0),
  requireJoin: flag,
  joinMinNodes: count(1),
  joinRetry: group(retryChecks, (problems, { minBackoffMs = 0, maxBackoffMs = Number.POSITIVE_INFINITY }, path) => {
    const wanted = `must not be above maxBackoffMs, ${maxBackoffMs}`
    problems.require(minBackoffMs <= maxBackoffMs, `${path}.minBackoffMs`, wanted)
  }),
  rejoinIntervalMs: number(0),
  rejoinEveryMs: number(0),
  rejoinSeeds: seedList,
}

export const seedOptionNames = Object.keys(seedChecks) as (keyof SeedOptions)[]

export const seedDefaults = {
  join: [],
  joinTimeoutMs: 10_000,
  joinMinNodes: 1,
  rejoinIntervalMs: 10_000,
  rejoinEveryMs: 0,
} satisfies SeedOptions
