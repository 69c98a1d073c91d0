interface Entry<Key, Value> {
  readonly key: Key
  value: Value
  older: Entry<Key, Value> | undefined
  newer: Entry<Key, Value> | undefined
}

/**
 * An insertion-ordered map with constant-time access to its oldest entry. A `Map` must skip deleted entries to find its
 * first one, which makes it slow when the oldest entry is evicted repeatedly.
 */
export class OrderedMap<Key, Value> {
  readonly #entries = new Map<Key, Entry<Key, Value>>()
  #oldest: Entry<Key, Value> | undefined
  #newest: Entry<Key, Value> | undefined

  get size(): number {
    return this.#entries.size
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key)?.value
  }

  has(key: Key): boolean {
    return this.#entries.has(key)
  }

  /** Sets an entry and makes it the newest, even if the key already exists. */
  set(key: Key, value: Value): this {
    let entry = this.#entries.get(key)
    if (entry) this.#unlink(entry)
    else {
      entry = { key, value, older: undefined, newer: undefined }
      this.#entries.set(key, entry)
    }
    entry.value = value
    entry.older = this.#newest
    entry.newer = undefined
    if (this.#newest) this.#newest.newer = entry
    else this.#oldest = entry
    this.#newest = entry
    return this
  }

  delete(key: Key): boolean {
    const entry = this.#entries.get(key)
    if (!entry) return false
    this.#unlink(entry)
    return this.#entries.delete(key)
  }

  clear(): void {
    this.#entries.clear()
    this.#oldest = this.#newest = undefined
  }

  /** Iterates from oldest to newest. The current entry may be deleted during iteration. */
  *[Symbol.iterator](): IterableIterator<[Key, Value]> {
    for (let entry = this.#oldest; entry; entry = entry.newer) yield [entry.key, entry.value]
  }

  get oldest(): readonly [Key, Value] | undefined {
    return this.#oldest && [this.#oldest.key, this.#oldest.value]
  }

  get newest(): readonly [Key, Value] | undefined {
    return this.#newest && [this.#newest.key, this.#newest.value]
  }

  #unlink({ older, newer }: Entry<Key, Value>): void {
    if (older) older.newer = newer
    else this.#oldest = newer
    if (newer) newer.older = older
    else this.#newest = older
  }
}
