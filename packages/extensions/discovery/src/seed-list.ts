/** The list of seeds to join, collected from strings, functions, files and custom providers. */
import type { SeedList } from '@hearsay/membership/internal'
import type { ProblemLogger } from '@hearsay/runtime'
import { detached, guarded, messageOf, unlessAborted } from '@hearsay/runtime/internal'

/** The result of the latest attempt to join a seed. */
export interface SeedStatus {
  readonly seed: string
  /** `pending` until the first attempt has finished. */
  readonly outcome: 'pending' | 'joined' | 'failed'
  /** One sentence that explains the failure. */
  readonly reason?: string
  /** `NAME_IN_USE`: another live member has this node's name. */
  readonly code?: 'NAME_IN_USE'
}

/** A dynamic source of seeds. It is queried before every join round, so its result may change while the node runs. */
export interface SeedProvider {
  /** The name shown in `node.seeds()` and in the log while the provider returns no seeds. */
  readonly name: string
  /**
   * Returns the current seeds, in the string formats of `join`. If it throws or rejects, the previous seeds are used.
   * `signal` aborts when the round times out.
   */
  seeds(options: { readonly signal: AbortSignal }): readonly string[] | Promise<readonly string[]>
  /**
   * Calls `changed` whenever the seeds may have changed, until `signal` aborts. The new seeds are tried immediately.
   */
  watch?(changed: () => void, options: { readonly signal: AbortSignal }): void
}

/**
 * One entry of `join`: a seed string, a provider, or a function, which acts as an unnamed provider. Strings are
 * resolved before every round:
 *
 * - `host` (with the node's own port), `host:port` or `ip:port`
 * - `dns+host:port`: every address of the host
 * - `dnssrv+_gossip._tcp.name`: every SRV target, with its port
 * - `dnssrvnoa+…`: the same, in the notation of Thanos and Mimir
 */
export type SeedSource = string | SeedProvider | SeedProvider['seeds']

/** Returns whether a value is a valid entry of `join`. */
export const isSeedSource = (source: unknown): source is SeedSource => {
  if (typeof source === 'string') return source !== ''
  const { name, seeds } = Object(source) as Partial<SeedProvider>
  return typeof source === 'function' || (typeof name === 'string' && typeof seeds === 'function')
}

/** Maximum number of seeds used from one provider. Further ones are ignored. @limit */
export const MAX_PROVIDED_SEEDS = 10_000

/** A provider and the seeds that it last returned. */
interface Source {
  readonly provider: SeedProvider
  seeds: ReadonlySet<string>
  /** Why the provider's latest query failed or returned no seeds. */
  problem: string | undefined
}

/** Queries the seed providers. */
export class ProvidedSeeds implements SeedList {
  seeds: ReadonlySet<string>
  readonly #sources: readonly Source[]
  readonly #logger: ProblemLogger | undefined

  constructor(sources: readonly SeedSource[], logger: ProblemLogger | undefined) {
    this.#logger = logger
    this.#sources = sources.map((source) => {
      if (typeof source === 'string')
        return { provider: { name: source, seeds: () => [source] }, seeds: new Set([source]), problem: undefined }
      const provider = typeof source === 'function' ? { name: source.name || 'a function', seeds: source } : source
      return { provider, seeds: new Set(), problem: undefined }
    })
    this.seeds = this.#union()
  }

  get isEmpty(): boolean {
    return this.#sources.length === 0
  }

  /** If a provider fails or is still pending when `signal` aborts, its previous seeds are used. */
  async refresh(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#sources.map((source) => this.#queryProvider(source, signal)))
    this.seeds = this.#union()
  }

  watch(changed: () => void, signal: AbortSignal): void {
    for (const { provider } of this.#sources)
      guarded(
        () => provider.watch?.(changed, { signal }),
        (error) =>
          this.#logger?.warn('a seed provider failed to watch for changes; it is still asked in each round', {
            provider: provider.name,
            error: messageOf(error),
            code: 'HEARSAY_SEED_PROVIDER_FAILED',
          }),
      )
  }

  emptyProviders(): readonly SeedStatus[] {
    return this.#sources
      .filter((source) => source.seeds.size === 0)
      .map(
        ({ provider: { name: seed }, problem: reason }): SeedStatus =>
          reason === undefined ? { seed, outcome: 'pending' } : { seed, outcome: 'failed', reason },
      )
  }

  async #queryProvider(source: Source, signal: AbortSignal): Promise<void> {
    const { provider } = source
    try {
      signal.throwIfAborted()
      const seeds = await unlessAborted(
        detached(async () => provider.seeds({ signal })),
        signal,
      )
      if (!(Array.isArray(seeds) && seeds.every((seed) => typeof seed === 'string' && seed !== '')))
        throw new TypeError('it must return an array of strings')
      source.seeds = new Set(seeds.slice(0, MAX_PROVIDED_SEEDS))
      source.problem = seeds.length === 0 ? `${provider.name} returned no seeds` : undefined
    } catch (error) {
      const why = signal.aborted ? 'timed out' : messageOf(error)
      const problem = `${provider.name} failed to provide seeds: ${why}`
      if (source.problem === problem) return
      source.problem = problem
      this.#logger?.warn('a seed provider failed; using its previous seeds', {
        provider: provider.name,
        error: why,
        code: 'HEARSAY_SEED_PROVIDER_FAILED',
      })
    }
  }

  #union(): ReadonlySet<string> {
    return new Set(this.#sources.flatMap(({ seeds }) => [...seeds]))
  }
}
