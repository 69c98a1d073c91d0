/** A map with integer keys, stored in pages. */

/** Each page holds 32 keys. */
const PAGE_SHIFT = 5
const PAGE_KEYS = 1 << PAGE_SHIFT
const PAGE_MASK = PAGE_KEYS - 1

/**
 * A paged sparse array for small integer keys, such as record indices. It needs no hashing, stays fast when keys are
 * frequently deleted and reinserted, and allocates memory only for non-empty pages.
 */
export class PagedMap<Value extends object> {
  readonly #pages: ((Value | undefined)[] | undefined)[] = []
  // Invariant: each count is the number of values in its page, and no page is empty.
  /** Number of values on each page. */
  readonly #counts: number[] = []

  get(key: number): Value | undefined {
    const page = this.#pages[key >>> PAGE_SHIFT]
    return page === undefined ? undefined : page[key & PAGE_MASK]
  }

  set(key: number, value: Value): void {
    const number = key >>> PAGE_SHIFT
    const page = this.#pages[number] ?? this.#newPage(number)
    const at = key & PAGE_MASK
    if (page[at] === undefined) this.#counts[number]!++
    page[at] = value
  }

  /** Deletes a key and returns its value. */
  take(key: number): Value | undefined {
    const number = key >>> PAGE_SHIFT
    const page = this.#pages[number]
    if (page === undefined) return undefined
    const value = page[key & PAGE_MASK]
    if (value === undefined) return undefined
    page[key & PAGE_MASK] = undefined
    if (--this.#counts[number]! === 0) this.#pages[number] = undefined
    return value
  }

  clear(): void {
    this.#pages.length = this.#counts.length = 0
  }

  #newPage(number: number): (Value | undefined)[] {
    while (this.#pages.length <= number) {
      this.#pages.push(undefined)
      this.#counts.push(0)
    }
    const page = new Array<Value | undefined>(PAGE_KEYS).fill(undefined)
    this.#pages[number] = page
    return page
  }
}
