/** The members to join, and where their addresses come from: a string, a function, a file, or a provider of the application. */
import { unwatchFile, watchFile } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { Resolver } from '@hearsay/membership'
import { OptionProblems, type ProblemLogger, shown, unlessAborted, whenAborted } from '@hearsay/runtime'
import { checkOptions, number } from '@hearsay/runtime/internal'
import { messageOf, throwIfInvalid } from './errors.ts'
import type { SeedStatus } from './node.ts'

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

/** Options of {@link seedFile}. */
export interface SeedFileOptions {
  /** How often the file is checked for changes, in milliseconds. Default 2000. */
  readonly pollMs?: number | undefined
}

/**
 * Seeds from a file, separated by line ends, spaces or commas; a `#` begins a comment. The file may be replaced at any time, also through a
 * symbolic link, as Kubernetes does with mounted files. New seeds are tried at once. Throws CONFIG_INVALID.
 */
export function seedFile(path: string, options: SeedFileOptions = {}): SeedProvider {
  const problems = new OptionProblems()
  problems.require(typeof path === 'string' && path !== '', 'path', `must be that of a file, not ${shown(path)}`)
  checkOptions<SeedFileOptions>(problems, options, { pollMs: number(1) }, 'options')
  throwIfInvalid(problems.all)
  const { pollMs = 2000 } = options
  const file = resolve(path)
  return {
    name: `file ${path}`,
    seeds: async ({ signal }) => seedsIn(await readFile(file, { encoding: 'utf8', signal })),
    // Polling works on every file system and through symbolic links.
    watch: (changed, { signal }) => {
      if (signal.aborted) return
      const listener = (): void => changed()
      watchFile(file, { interval: pollMs, persistent: false }, listener)
      whenAborted(signal, () => unwatchFile(file, listener))
    },
  }
}

const seedsIn = (text: string): string[] =>
  text
    .replace(/#.*/g, '')
    .split(/[\s,]+/)
    .filter(Boolean)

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

/** Lookups of names so far. */
export interface NameLookupMetrics {
  readonly lookups: number
  readonly failures: number
  /** How many addresses, or services, the last answer had, for each seed with a name in it. */
  readonly results: ReadonlyMap<string, number>
}

/** Answers of name servers that know nothing of a name. For dskit that is an answer without addresses. */
const notFound: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ENODATA'])

/** A resolver that counts the lookups of another one, as dskit does: those of seeds that begin with a kind of record, such as `dns+`. */
export class CountingResolver implements Resolver {
  readonly #resolver: Resolver
  readonly #seedOf: (name: string) => string | undefined
  readonly #results = new Map<string, number>()
  #lookups = 0
  #failures = 0

  /** `seedOf` returns the seed that contains a name. There is none for the targets of a service. */
  constructor(resolver: Resolver, seedOf: (name: string) => string | undefined) {
    this.#resolver = resolver
    this.#seedOf = seedOf
  }

  get metrics(): NameLookupMetrics {
    return { lookups: this.#lookups, failures: this.#failures, results: new Map(this.#results) }
  }

  addresses(host: string): Promise<readonly string[]> {
    return this.#counted(host, this.#resolver.addresses(host))
  }

  services(name: string): ReturnType<Resolver['services']> {
    return this.#counted(name, this.#resolver.services(name))
  }

  cancel(): void {
    this.#resolver.cancel?.()
  }

  async #counted<Found extends readonly unknown[]>(name: string, lookup: Promise<Found>): Promise<Found> {
    const seed = this.#seedOf(name)
    const isCounted = seed?.includes('+') === true
    if (isCounted) this.#lookups++
    try {
      const found = await lookup
      if (seed !== undefined) this.#results.set(seed, found.length)
      return found
    } catch (error) {
      if (notFound.has((error as { readonly code?: unknown } | undefined)?.code)) {
        if (seed !== undefined) this.#results.set(seed, 0)
      } else if (isCounted) this.#failures++
      throw error
    }
  }
}
