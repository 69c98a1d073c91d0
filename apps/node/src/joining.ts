/** Joining a cluster: the options, a first round over the seeds, and further rounds in the background. */
import { type JoinResult, type Memberlist, nodeSystem, resolveSeed } from '@hearsay/membership'
import { nameInUse, noAnswer } from '@hearsay/membership/internal'
import { nodeClock, shown, unlessAborted } from '@hearsay/runtime'
import {
  type Check,
  type Checks,
  checkOptions,
  count,
  flag,
  must,
  number,
  pause,
  withTimeout,
} from '@hearsay/runtime/internal'
import { defaultPort, parseAddress } from '@hearsay/transport'
import { messageOf, NodeError } from './errors.ts'
import type { SeedStatus } from './node.ts'
import type { Settings } from './options.ts'
import { isSeedSource, SeedList, type SeedSource } from './seeds.ts'

/** Further rounds after a first one that joined no seed. The pauses are random, and twice as long each time. */
export interface JoinRetry {
  /** Lower bound of the first pause, above 0. Default 1000. */
  readonly minBackoffMs?: number | undefined
  /** Upper bound of all pauses. Default: `rejoinIntervalMs`. */
  readonly maxBackoffMs?: number | undefined
  /** Rounds after which joining has failed; 0: never. Default 10. */
  readonly maxRetries?: number | undefined
}

/** Options of `createNode` about joining. */
export interface JoinOptions {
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
   * Called once when `joinRetry.maxRetries` rounds have joined no seed, with a `NodeError` `JOIN_FAILED`. The node keeps running and keeps
   * trying every `rejoinIntervalMs`. Default: only the log has it.
   */
  readonly onJoinFailed?: ((error: NodeError) => void) | undefined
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

export const joinChecks: Checks<JoinOptions> = {
  join: seedList,
  joinTimeoutMs: number(0),
  requireJoin: flag,
  joinMinNodes: count(1),
  joinRetry: (problems, value, path) => {
    checkOptions(problems, value, retryChecks, path)
    const { minBackoffMs = 0, maxBackoffMs = Number.POSITIVE_INFINITY } = (value ?? {}) as JoinRetry
    problems.require(
      !(minBackoffMs > maxBackoffMs && maxBackoffMs > 0),
      `${path}.minBackoffMs`,
      `must not be above maxBackoffMs, ${maxBackoffMs}`,
    )
  },
  onJoinFailed: (problems, value, path) => problems.callable(value, path, 'a function'),
  rejoinIntervalMs: number(0),
  rejoinEveryMs: number(0),
  rejoinSeeds: seedList,
}

/** How long a start waits for the addresses of the seeds before it chooses its own address. */
const SEED_IPS_TIMEOUT_MS = 2000
/** Seeds whose addresses are looked up for that. */
const MAX_SEEDS_FOR_IPS = 16

/** Within this time after a join, gossip usually tells two members that started together that they have one name. */
const NAMESAKE_MS = 250

/** Joins the configured seeds, again and again, and remembers the outcome of each. */
export class SeedJoiner {
  readonly #settings: Settings
  readonly #memberlist: Memberlist
  readonly #onOutcome: (status: SeedStatus) => void
  readonly #seeds: SeedList
  /** For `rejoinEveryMs`. */
  readonly #rejoinSeeds: SeedList
  readonly #stopped = new AbortController()
  #joined: boolean
  /** The node itself is one of the seeds, or an address of one. */
  #isSeed = false

  /** `onOutcome` is called each time that a seed was tried. */
  constructor(settings: Settings, memberlist: Memberlist, onOutcome: (status: SeedStatus) => void) {
    const { join, rejoinSeeds, logger } = settings
    this.#settings = settings
    this.#memberlist = memberlist
    this.#onOutcome = onOutcome
    this.#seeds = new SeedList(join, logger)
    this.#rejoinSeeds = rejoinSeeds ? new SeedList(rejoinSeeds, logger) : this.#seeds
    this.#joined = this.#seeds.isEmpty
  }

  /**
   * True once a seed was joined, or from the start when there are none. A node that is a seed itself is also joined when another member
   * has joined it, and when there is no other seed.
   */
  get joined(): boolean {
    if (!this.#joined && this.#isSeed) {
      const seeds = this.#seeds.status()
      const isInUse = seeds.some(({ code }) => code === 'NAME_IN_USE')
      this.#joined = !isInUse && (!isAlone(this.#memberlist) || seeds.every(({ outcome }) => outcome === 'joined'))
    }
    return this.#joined
  }

  /** Whether the node is not joined since another living member has its name. */
  get isNameInUse(): boolean {
    return !this.#joined && this.#seeds.status().some(({ code }) => code === 'NAME_IN_USE')
  }

  /** The last outcome of each seed. One that has failed and is a living member of the same cluster by now counts as joined. */
  status(): readonly SeedStatus[] {
    const last = this.#seeds.status()
    if (!this.joined) return last
    return last.map((status) =>
      status.outcome === 'failed' && !status.code && this.#memberlist.isSeedAlive(status.seed)
        ? { seed: status.seed, outcome: 'joined' }
        : status,
    )
  }

  /** IP addresses of the seeds, as far as they are found within {@link SEED_IPS_TIMEOUT_MS}. */
  async ips(): Promise<readonly string[]> {
    if (this.#seeds.isEmpty) return []
    const found = new Set<string>()
    const { resolver } = nodeSystem()
    const timeoutMs = Math.min(SEED_IPS_TIMEOUT_MS, this.#settings.joinTimeoutMs)
    await withTimeout(nodeClock, timeoutMs, this.#stopped.signal, async (signal) => {
      const seeds = (await this.#seeds.ask(signal)).slice(0, MAX_SEEDS_FOR_IPS)
      const lookUp = async (seed: string): Promise<void> => {
        const { addresses } = await resolveSeed(seed, defaultPort, resolver)
        for (const address of addresses) found.add(parseAddress(address)!.ip)
      }
      await unlessAborted(Promise.all(seeds.map(lookUp)), signal)
    }).catch(() => {})
    return [...found]
  }

  /** Tries every seed once, within `joinTimeoutMs`. Throws `JOIN_FAILED` or `NAME_IN_USE` when `requireJoin` asks for more members than were reached. */
  async joinFirst(): Promise<void> {
    if (this.#seeds.isEmpty) return
    const reachedCount = await this.#round()
    const isInUse = this.status().some(({ code }) => code === 'NAME_IN_USE')
    if (!this.#settings.requireJoin) return
    if (isInUse || reachedCount < this.#settings.joinMinNodes) throw this.#failure()
    if (isAlone(this.#memberlist)) return
    await pause(nodeClock, NAMESAKE_MS, this.#stopped.signal)
    const problem = this.#memberlist.problems().find(({ code }) => code === nameInUse.code)
    if (problem) throw new NodeError('NAME_IN_USE', problem.message, { seeds: this.status() })
  }

  /** Starts the rounds in the background, which go on until {@link stop}. */
  start(): void {
    const { rejoinIntervalMs, rejoinEveryMs } = this.#settings
    this.#seeds.watch(() => void this.#round(), this.#stopped.signal)
    if (!this.#seeds.isEmpty && rejoinIntervalMs > 0) void this.#untilJoined().then(() => this.#whileAlone())
    if (!this.#rejoinSeeds.isEmpty && rejoinEveryMs > 0) void this.#regularly()
  }

  /** Ends the rounds, also one that is under way. */
  stop(): void {
    this.#stopped.abort()
  }

  #failure(): NodeError {
    const seeds = this.status()
    const inUse = seeds.find(({ code }) => code === 'NAME_IN_USE')
    if (inUse) return new NodeError('NAME_IN_USE', inUse.reason!, { seeds })
    const reasons = seeds.map(({ seed, reason }) => reason ?? `${seed} was joined`).join('; ')
    const what = this.joined
      ? `fewer than ${this.#settings.joinMinNodes} members could be joined`
      : 'no seed could be joined'
    return new NodeError('JOIN_FAILED', `${what}: ${reasons}`, { seeds })
  }

  async #untilJoined(): Promise<void> {
    const { rejoinIntervalMs, joinRetry = {}, logger, onJoinFailed } = this.#settings
    const { maxBackoffMs = Math.max(rejoinIntervalMs, joinRetry.minBackoffMs ?? 0), maxRetries = 10 } = joinRetry
    const nextPause = backoff(joinRetry.minBackoffMs ?? Math.min(1000, maxBackoffMs), maxBackoffMs, Math.random)
    for (let retry = 0; !this.joined; retry++) {
      if (maxRetries > 0 && retry === maxRetries) {
        // The others may start later, and join this node.
        if (this.#isSeed) return
        const error = this.#failure()
        logger?.error('joining has failed; the node runs alone and keeps trying', {
          retries: retry,
          error: error.message,
          code: 'HEARSAY_JOIN_FAILED',
        })
        onJoinFailed?.(error)
        return
      }
      if (await this.#isStoppedAfter(nextPause())) return
      await this.#round()
    }
  }

  async #whileAlone(): Promise<void> {
    while (!(await this.#isStoppedAfter(this.#settings.rejoinIntervalMs)))
      if (isAlone(this.#memberlist) || !this.joined || (await this.#hasNewSeeds())) await this.#round()
  }

  /** Whether a provider names seeds that were never tried. The membership itself looks after all others. */
  async #hasNewSeeds(): Promise<boolean> {
    await withTimeout(nodeClock, this.#settings.joinTimeoutMs, this.#stopped.signal, (signal) =>
      this.#seeds.ask(signal),
    )
    return this.status().some(({ outcome }) => outcome === 'pending')
  }

  async #regularly(): Promise<void> {
    const { rejoinEveryMs } = this.#settings
    let pauseMs = rejoinEveryMs * (1 - Math.random())
    for (; !(await this.#isStoppedAfter(pauseMs)); pauseMs = rejoinEveryMs) await this.#round(this.#rejoinSeeds)
  }

  async #isStoppedAfter(pauseMs: number): Promise<boolean> {
    await pause(nodeClock, pauseMs, this.#stopped.signal, false)
    return this.#stopped.signal.aborted
  }

  /** Returns how many addresses were reached. */
  async #round(list = this.#seeds): Promise<number> {
    const { logger, joinTimeoutMs } = this.#settings
    let seeds: readonly string[] = []
    const result = await withTimeout(nodeClock, joinTimeoutMs, this.#stopped.signal, async (signal) => {
      seeds = await list.ask(signal)
      return seeds.length > 0 ? await this.#memberlist.join(seeds, { signal }) : undefined
    }).catch((error: unknown) => {
      // When the time is over, each seed has a reason of its own.
      if (!this.#stopped.signal.aborted && (error as { code?: unknown }).code !== 'ABORTED')
        logger?.warn('joining failed', { error: messageOf(error), code: 'HEARSAY_JOIN_ROUND_FAILED' })
      return undefined
    })
    if (list === this.#seeds) this.#isSeed = result?.includesSelf ?? this.#isSeed
    for (const seed of seeds) this.#note(list, seed, result)
    return (result?.reachedCount ?? 0) + Number(result?.includesSelf ?? false)
  }

  #note(list: SeedList, seed: string, result: JoinResult | undefined): void {
    const outcome = result?.seeds.find((candidate) => candidate.seed === seed)
    const isSelf = outcome?.ok === false && outcome.isSelf === true
    const status: SeedStatus =
      outcome?.ok || isSelf
        ? { seed, outcome: 'joined' }
        : {
            seed,
            outcome: 'failed',
            reason: outcome?.reason ?? noAnswer(seed),
            ...(outcome?.nameHolder !== undefined && { code: 'NAME_IN_USE' }),
          }
    const before = list.status().find((each) => each.seed === seed)
    if (outcome?.ok) this.#joined = true
    // The log has each reason once, however often the seed is tried.
    else if (!isSelf && !this.#stopped.signal.aborted && status.reason !== before?.reason)
      this.#settings.logger?.warn('a seed could not be joined', {
        seed,
        reason: status.reason,
        code: 'HEARSAY_SEED_UNREACHABLE',
      })
    if (isSelf && thisMachine.test(seed))
      this.#settings.logger?.warn('a seed without a port is this member itself: write HOST:PORT of another member', {
        seed,
        address: this.#memberlist.address,
        code: 'HEARSAY_SEED_PORT_MISSING',
      })
    list.note(status)
    this.#onOutcome(status)
  }
}

/**
 * A seed without a port, which stands for that of the member. Members on one machine have different ones, or different addresses from
 * 127.0.0.2 on.
 */
const thisMachine = /^(localhost|127\.0\.0\.1|\[?::1\]?)$/i

/** Whether no other member is alive. */
export const isAlone = (memberlist: Memberlist): boolean =>
  memberlist.members().every(({ isSelf, status }) => isSelf || status === 'dead' || status === 'left')

/** Returns the next pause at each call: random between a bound and its double. Both double until the upper one is `maxMs`. */
export function backoff(minMs: number, maxMs: number, random: () => number): () => number {
  let low = minMs
  let high = Math.min(2 * minMs, maxMs)
  return () => {
    const pauseMs = low + (high - low) * random()
    if (high < maxMs) {
      low = Math.min(2 * low, maxMs)
      high = Math.min(2 * high, maxMs)
    }
    return pauseMs
  }
}
