/** A sorted index of some of a store's keys. It is built on demand, so that other stores do not pay to maintain it. */
import type { Entry } from './entry.ts'
import { PrefixIndex } from './prefix-index.ts'

/** Number of keys that a search adds to an incomplete index, which takes about 20 ms. */
const KEYS_PER_SEARCH = 16_384
/** Maximum number of matches that a search sorts without the index. */
const MAX_SCANNED_MATCHES = 2048

export class KeyIndex {
  // Invariant: `#sorted` has only included keys, and all of them unless `#unvisited` is set.
  readonly #byKey: ReadonlyMap<string, Entry>
  readonly #includes: (entry: Entry) => boolean
  #sorted: PrefixIndex | undefined
  /** The entries that the build has yet to visit. The iterator also reaches keys that are created later. */
  #unvisited: Iterator<Entry, undefined> | undefined

  constructor(byKey: ReadonlyMap<string, Entry>, includes: (entry: Entry) => boolean) {
    this.#byKey = byKey
    this.#includes = includes
  }

  /** Follows a change of the table. `undefined` stands for a key that is not stored. */
  changed(before: Entry | undefined, after: Entry | undefined): void {
    if (this.#sorted === undefined) return
    const wasIncluded = before !== undefined && this.#includes(before)
    const isIncluded = after !== undefined && this.#includes(after)
    if (isIncluded && !wasIncluded) this.#sorted.add(after.key)
    else if (wasIncluded && !isIncluded) this.#sorted.delete(before.key)
  }

  /** Visits up to `limit` entries, and returns whether the index is complete. */
  build(limit: number): boolean {
    if (this.#sorted === undefined) {
      this.#sorted = new PrefixIndex()
      this.#unvisited = this.#byKey.values()
    }
    for (let count = 0; this.#unvisited && count < limit; count++) {
      const { done, value } = this.#unvisited.next()
      if (done) this.#unvisited = undefined
      else if (this.#includes(value)) this.#sorted.add(value.key)
    }
    return this.#unvisited === undefined
  }

  /** See {@link PrefixIndex.find}. A search with few matches does not wait for the whole index. */
  find(prefix: string, after?: string, limit?: number): string[] {
    const few = this.build(KEYS_PER_SEARCH) ? undefined : this.#scan(prefix)
    if (few === undefined) this.build(Number.POSITIVE_INFINITY)
    return (few ?? this.#sorted!).find(prefix, after, limit)
  }

  /** Returns `undefined` if there are too many matches. */
  #scan(prefix: string): PrefixIndex | undefined {
    const matches = new PrefixIndex()
    let count = 0
    for (const entry of this.#byKey.values()) {
      if (!entry.key.startsWith(prefix) || !this.#includes(entry)) continue
      if (++count > MAX_SCANNED_MATCHES) return undefined
      matches.add(entry.key)
    }
    return matches
  }
}
