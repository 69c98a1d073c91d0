/** The members to join, and where their addresses come from: a string, a function, a file, or a provider of the application. */
import { type ProblemLogger, unlessAborted } from '@hearsay/runtime'
import { messageOf } from '@hearsay/runtime/internal'

/** The last outcome of joining a seed. */
export interface SeedStatus {
  readonly seed: string
  /** `pending` until it was tried once. */
  readonly outcome: 'pending' | 'joined' | 'failed'
  /** Why it failed, in one sentence. */
  readonly reason?: string
  /** `NAME_IN_USE`: another living member has this node's name. */
  readonly code?: 'NAME_IN_USE'
}

/** Names seeds. It is asked before every round over the seeds, so that its answer may change while the node runs. */
export interface SeedProvider {
  /** Its name in `node.seeds()` and in the log, as long as it names no seed. */
  readonly name: string
  /**
   * The current seeds, each a string as in `join`. When this throws or rejects, the last ones are tried again. `signal` aborts when the time of
   * the round is over.
   */
  seeds(options: { readonly signal: AbortSignal }): readonly string[] | Promise<readonly string[]>
  /** Optional: calls `changed` when the seeds may be others than before, until `signal` aborts. They are tried at once. */
  watch?(changed: () => void, options: { readonly signal: AbortSignal }): void
}

/**
 * One entry of `join`. A string is a seed itself, and is looked up before every round: `host` (the port that the node itself listens on), `host:port`, `ip:port`,
 * `dns+host:port` (each of its addresses), `dnssrv+_gossip._tcp.name` (each target, and its port), `dnssrvnoa+…` (the same, as Thanos and
 * Mimir write it). A function is a provider without a name.
 */
export type SeedSource = string | SeedProvider | SeedProvider['seeds']

/** Whether something can be an entry of `join`. */
export const isSeedSource = (source: unknown): source is SeedSource => {
  if (typeof source === 'string') return source !== ''
  const { name, seeds } = Object(source) as Partial<SeedProvider>
  return typeof source === 'function' || (typeof name === 'string' && typeof seeds === 'function')
}

/** Seeds beyond this number from one provider are not tried. */
export const MAX_PROVIDED_SEEDS = 10_000

/** A provider and its last answer. */
interface Source {
  readonly provider: SeedProvider
  seeds: readonly string[]
  /** Why it names no seed. */
  problem: string | undefined
}

/** Asks every provider, and remembers the outcome of each seed. */
export class SeedList {
  readonly #sources: readonly Source[]
  readonly #logger: ProblemLogger | undefined
  readonly #outcomes = new Map<string, SeedStatus>()

  constructor(sources: readonly SeedSource[], logger: ProblemLogger | undefined) {
    this.#logger = logger
    this.#sources = sources.map((source) => {
      if (typeof source === 'string')
        return { provider: { name: source, seeds: () => [source] }, seeds: [source], problem: undefined }
      const provider = typeof source === 'function' ? { name: source.name || 'a function', seeds: source } : source
      return { provider, seeds: [], problem: undefined }
    })
  }

  get isEmpty(): boolean {
    return this.#sources.length === 0
  }

  /** The current seeds, each once. Never rejects: a provider that fails, or is not done when `signal` aborts, keeps its last answer. */
  async ask(signal: AbortSignal): Promise<readonly string[]> {
    await Promise.all(this.#sources.map((source) => this.#askOne(source, signal)))
    return this.#seeds()
  }

  /** Calls back when a provider has other seeds. */
  watch(changed: () => void, signal: AbortSignal): void {
    for (const { provider } of this.#sources) provider.watch?.(changed, { signal })
  }

  /** Keeps the outcome of a seed. */
  note(status: SeedStatus): void {
    this.#outcomes.set(status.seed, status)
  }

  /** The last outcome of each seed, and the problems of providers that name none. */
  status(): readonly SeedStatus[] {
    const seeds = this.#seeds().map((seed): SeedStatus => this.#outcomes.get(seed) ?? { seed, outcome: 'pending' })
    const withoutSeeds = this.#sources
      .filter((source) => source.seeds.length === 0)
      .map(
        ({ provider: { name: seed }, problem: reason }): SeedStatus =>
          reason === undefined ? { seed, outcome: 'pending' } : { seed, outcome: 'failed', reason },
      )
    return [...seeds, ...withoutSeeds]
  }

  async #askOne(source: Source, signal: AbortSignal): Promise<void> {
    const { provider } = source
    try {
      signal.throwIfAborted()
      const seeds = await unlessAborted(Promise.resolve(provider.seeds({ signal })), signal)
      if (!(Array.isArray(seeds) && seeds.every((seed) => typeof seed === 'string' && seed !== '')))
        throw new TypeError('it must give a list of strings')
      source.seeds = seeds.slice(0, MAX_PROVIDED_SEEDS)
      source.problem = seeds.length === 0 ? `${provider.name} names no seed` : undefined
    } catch (error) {
      const why = signal.aborted ? 'no answer in time' : messageOf(error)
      const problem = `${provider.name} cannot name seeds: ${why}`
      if (source.problem === problem) return
      source.problem = problem
      this.#logger?.warn('a provider of seeds has failed; its last seeds are tried', {
        provider: provider.name,
        error: why,
        code: 'HEARSAY_SEED_PROVIDER_FAILED',
      })
    }
  }

  #seeds(): readonly string[] {
    return [...new Set(this.#sources.flatMap(({ seeds }) => seeds))]
  }
}
