/** The sorted order of an append-only list of names. It is computed on demand, so that writes do not pay for it. */

/** What a name is sorted by. Numbers come before strings. */
export type SortKey = number | string

export const isBefore = (a: SortKey, b: SortKey): boolean => (typeof a === typeof b ? a < b : typeof a === 'number')

export class SortedSlots {
  // Invariant: `#slots` has each position of `#keys` once, in the order of the keys.
  readonly #keys: SortKey[] = []
  /** Replaced instead of modified, because an iterator may still use it. */
  #slots: readonly number[] = []

  /** Returns the positions of `names` in sorted order. Only the names added since the last call are sorted. */
  of(names: readonly string[], keyOf?: (name: string) => SortKey): readonly number[] {
    const keys = this.#keys
    if (keys.length === names.length) return this.#slots
    const added = names.slice(keys.length).map((name) => keys.push(keyOf ? keyOf(name) : name) - 1)
    added.sort((a, b) => (isBefore(keys[a]!, keys[b]!) ? -1 : 1))
    const merged: number[] = []
    let next = 0
    for (const slot of this.#slots) {
      while (next < added.length && isBefore(keys[added[next]!]!, keys[slot]!)) merged.push(added[next++]!)
      merged.push(slot)
    }
    this.#slots = merged.concat(added.slice(next))
    return this.#slots
  }
}
