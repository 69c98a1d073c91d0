/** Join options, with their defaults and validation. */
import { invalidSeeds } from '@hearsay/membership/internal'
import { type Check, type Checks, count, flag, group, must, number, shown } from '@hearsay/runtime/internal'
import { isSeedSource, type SeedSource } from './seed-list.ts'

/** Retries after a first round in which no seed was joined, with exponential backoff and jitter. */
export interface JoinRetry {
  /**
   * Lower bound of the first backoff delay. If set, no later retry of a seed comes sooner either. Must be above 0.
   * Default 1000.
   */
  readonly minBackoffMs?: number | undefined
  /** Upper bound of the backoff delay. Default: `rejoinIntervalMs`. */
  readonly maxBackoffMs?: number | undefined
  /** Number of rounds after which joining is reported as failed; 0 means never. Default 10. */
  readonly maxRetries?: number | undefined
}

/** Which seeds to join, and how often to retry. */
export interface SeedOptions {
  /**
   * The seeds to join; one reachable seed is enough. Each is `host:port`, `dns+host:port`, `dnssrv+name`,
   * `seedFile(path)`, a function or a custom provider. Names are resolved and providers are queried before every round.
   * Default: none, which starts a cluster of one.
   */
  readonly join?: readonly SeedSource[] | undefined
  /**
   * How long `createNode` waits for the first round of join attempts. A transfer of the state that is making progress
   * is awaited beyond it. Default 10 000.
   */
  readonly joinTimeoutMs?: number | undefined
  /**
   * Rejects if fewer than `joinMinNodes` members could be joined, instead of retrying in the background. Needs `join`
   * or a port range. Default false.
   */
  readonly requireJoin?: boolean | undefined
  /**
   * Number of members that the first round must reach when `requireJoin` is set; at least 1. As in dskit, the node
   * itself counts if its own address is among the seeds, but not if a load balancer leads back to it. Default 1.
   */
  readonly joinMinNodes?: number | undefined
  /** Retries after a first round in which no seed was joined. */
  readonly joinRetry?: JoinRetry | undefined
  /**
   * Interval between join rounds while no other member is known. 0 disables these rounds and those of `joinRetry`, so
   * no failure is reported. It leaves on `tuning.rejoin`, which retries known seeds and lost members, `rejoinEveryMs`,
   * and the round after a provider reports a change. Default 10 000.
   */
  readonly rejoinIntervalMs?: number | undefined
  /**
   * Interval between push/pulls with the seeds, regardless of which members are known; the first happens after a random
   * fraction of it. This reunites two halves of a cluster that have forgotten each other. It corresponds to dskit's
   * `rejoin-interval`, and 0 disables it. Default 0.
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
  const texts = (value as unknown[]).filter(isSeedSource).filter((source) => typeof source === 'string')
  for (const { message } of invalidSeeds(path, texts)) problems.require(false, path, message)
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
