/** The public handle on a member's seeds. It validates the options, and membership's `Seeds` carries them out. */
import type { Memberlist, NodeSystem } from '@hearsay/membership'
import { memberlistChecks, resolveSeed, type SeedPlan, type Seeds } from '@hearsay/membership/internal'
import type { Logger } from '@hearsay/runtime'
import {
  assertOptions,
  type Checks,
  callable,
  checkedLater,
  configError,
  given,
  loggerOf,
  unlessAborted,
  withTimeout,
} from '@hearsay/runtime/internal'
import { defaultPort, parseAddress } from '@hearsay/transport/internal'
import { type SeedOptions, seedChecks, seedDefaults } from './options.ts'
import { ProvidedSeeds, type SeedStatus } from './seed-list.ts'

/** Describes a failure to join the cluster. */
export interface JoinFailure {
  readonly code: 'JOIN_FAILED' | 'NAME_IN_USE'
  readonly message: string
  /** The latest status of each seed. */
  readonly seeds: readonly SeedStatus[]
}

/** Options of {@link SeedJoiner}. */
export interface SeedJoinerOptions extends SeedOptions {
  /** Called after each attempt to join a seed. Default: none. */
  readonly onOutcome?: ((status: SeedStatus) => void) | undefined
  /**
   * Called once if no seed has been joined after `joinRetry.maxRetries` rounds. Retries continue afterwards. Default:
   * none.
   */
  readonly onFailure?: ((failure: JoinFailure) => void) | undefined
  /** Receives log messages. `false` disables logging. Default: warnings are emitted as process warnings. */
  readonly logger?: Logger | false | undefined
  /** Timers and name resolution for `ips()`. Default: those of the memberlist, which the join rounds always use. */
  readonly system?: NodeSystem | undefined
}

const checks: Checks<SeedJoinerOptions> = {
  ...seedChecks,
  onOutcome: callable,
  onFailure: callable,
  logger: memberlistChecks.logger,
  system: checkedLater,
}

/** How long startup waits for seed addresses to resolve before it chooses the advertised address. */
const SEED_IPS_TIMEOUT_MS = 2000
/** Maximum number of seeds resolved to choose the advertised address. */
const MAX_SEEDS_FOR_IPS = 16

/**
 * Joins the configured seeds, retries as needed, and tracks the status of each. A memberlist follows one at a time: the
 * last that was created, or whose `joinFirst` or `start` was called.
 */
export class SeedJoiner {
  readonly #seeds: Seeds
  readonly #plan: SeedPlan
  readonly #system: NodeSystem

  /** Throws a `TypeError` with the code `CONFIG_INVALID` that lists every invalid option. */
  constructor(memberlist: Memberlist, options: SeedJoinerOptions = {}) {
    assertOptions(options, checks, configError('SeedJoiner'))
    const settings = { ...seedDefaults, ...given(options) }
    const logger = loggerOf(options.logger)
    const join = new ProvidedSeeds(settings.join, logger)
    const rejoinSeeds = options.rejoinSeeds ? new ProvidedSeeds(options.rejoinSeeds, logger) : join
    this.#plan = { ...settings, join, rejoinSeeds, logger }
    this.#system = options.system ?? memberlist.settings.system
    this.#seeds = memberlist.seeds
    this.#seeds.use(this.#plan)
    memberlist.parts.seeds = this.#seeds
  }

  /**
   * True once the node has joined a seed, or a member that started before it, and the state has arrived, or from the
   * start if there are no seeds. A node that is its own only seed counts as joined too. So does one that has reached
   * only itself through a load balancer for `joinTimeoutMs`, as the only replica of its service. Until a joined member
   * has supplied the state, it is false while a seed has accepted a connection and not replied.
   */
  get joined(): boolean {
    return this.#seeds.joined
  }

  /** Whether the node could not join because another live member has its name. */
  get isNameInUse(): boolean {
    return this.#seeds.isNameInUse
  }

  /**
   * Returns the latest status of each seed. A seed that failed but has since become a live member of the cluster counts
   * as joined.
   */
  status(): readonly SeedStatus[] {
    if (this.#seeds.uses(this.#plan)) return this.#seeds.status()
    return Array.from(this.#plan.join.seeds, (seed) => ({ seed, outcome: 'pending' }))
  }

  /** Returns the IP addresses of the seeds that resolve within {@link SEED_IPS_TIMEOUT_MS}. */
  async ips(): Promise<readonly string[]> {
    const { join, joinTimeoutMs } = this.#plan
    if (join.isEmpty) return []
    const found = new Set<string>()
    const { resolver } = this.#system
    const timeoutMs = Math.min(SEED_IPS_TIMEOUT_MS, joinTimeoutMs)
    await withTimeout(this.#system, timeoutMs, this.#seeds.stopped, async (signal) => {
      await join.refresh(signal)
      const seeds = [...join.seeds].slice(0, MAX_SEEDS_FOR_IPS)
      const lookUp = async (seed: string): Promise<void> => {
        const { addresses } = await resolveSeed(seed, defaultPort, resolver)
        for (const address of addresses) found.add(parseAddress(address)!.ip)
      }
      await unlessAborted(Promise.all(seeds.map(lookUp)), signal)
    }).catch(() => {})
    return [...found]
  }

  /**
   * Tries every seed once, within `joinTimeoutMs`, and awaits the transfer of the state for as long as it makes
   * progress. Resolves with a failure if the name is in use, if most seeds have another encryption key, or if
   * `requireJoin` is set and too few members were reached. In the last case, a seed that has answered is retried for the
   * whole of `joinTimeoutMs`. Rejects with `CONFIG_INVALID` as `Memberlist.join` does.
   */
  joinFirst(): Promise<JoinFailure | undefined> {
    this.#seeds.use(this.#plan)
    return this.#seeds.joinFirst()
  }

  /** Starts the background join rounds, which continue until {@link stop}. */
  start(): void {
    this.#seeds.use(this.#plan)
    this.#seeds.start()
  }

  /** Stops the background rounds and aborts any round in progress. */
  stop(): void {
    if (this.#seeds.uses(this.#plan)) this.#seeds.stop()
  }
}
