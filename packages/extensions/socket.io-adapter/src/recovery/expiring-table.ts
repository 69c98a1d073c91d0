/** A table whose entries expire, with a bound on its total size. */

interface Entry<Value> {
  readonly value: Value
  readonly size: number
  readonly expiresAt: number
}

export class ExpiringTable<Value> {
  /** The entries, least recently written first. */
  readonly #entries = new Map<string, Entry<Value>>()
  readonly #clock: { now(): number }
  readonly #maxSize: number
  #size = 0

  constructor(clock: { now(): number }, maxSize: number) {
    this.#clock = clock
    this.#maxSize = maxSize
  }

  get(key: string): Value | undefined {
    const entry = this.#entries.get(key)
    return entry && entry.expiresAt > this.#clock.now() ? entry.value : undefined
  }

  /**
   * Stores an entry, evicting the oldest ones to free space. Returns the number of unexpired entries that were evicted.
   */
  set(key: string, value: Value, size: number, lifetimeMs: number): number {
    const now = this.#clock.now()
    this.#delete(key)
    this.#entries.set(key, { value, size, expiresAt: now + lifetimeMs })
    this.#size += size
    let evicted = 0
    for (const [oldest, { expiresAt }] of this.#entries) {
      if (expiresAt > now && this.#size <= this.#maxSize) break
      if (expiresAt > now) evicted++
      this.#delete(oldest)
    }
    return evicted
  }

  /** The entries that have not expired, with their remaining lifetimes. */
  entries(): (readonly [key: string, value: Value, lifetimeMs: number])[] {
    const now = this.#clock.now()
    return [...this.#entries]
      .filter(([, { expiresAt }]) => expiresAt > now)
      .map(([key, { value, expiresAt }]) => [key, value, expiresAt - now])
  }

  #delete(key: string): void {
    this.#size -= this.#entries.get(key)?.size ?? 0
    this.#entries.delete(key)
  }
}
