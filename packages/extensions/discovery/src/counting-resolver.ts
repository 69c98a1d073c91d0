/** Metrics of the name lookups for seeds. */
import type { Resolver } from '@hearsay/membership'
import { textProperty } from '@hearsay/runtime/internal'

/** Counters of DNS lookups for seeds. */
export interface NameLookupMetrics {
  readonly lookups: number
  readonly failures: number
  /** The number of addresses or SRV records in the latest response, for each seed that contains a DNS name. */
  readonly results: ReadonlyMap<string, number>
}

/** DNS error codes for a name without records. dskit counts these as empty responses, not as failures. */
const notFound: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ENODATA'])

/** Wraps a resolver and counts its lookups. As in dskit, only seeds with a lookup prefix such as `dns+` are counted. */
export class CountingResolver implements Resolver {
  readonly #resolver: Resolver
  readonly #seedOf: (name: string) => string | undefined
  readonly #results = new Map<string, number>()
  #lookups = 0
  #failures = 0

  /** `seedOf` returns the seed that contains a name, or `undefined` for the target of an SRV record. */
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
      if (notFound.has(textProperty(error, 'code'))) {
        if (seed !== undefined) this.#results.set(seed, 0)
      } else if (isCounted) this.#failures++
      throw error
    }
  }
}
