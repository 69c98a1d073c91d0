/** Finds the watchers of a key without visiting those of other keys. */
export class WatcherIndex<Watcher> {
  // Invariant: each watcher of `all` is in one set of `#byLength`, which has no empty map or set.
  readonly all = new Set<Watcher>()
  /** Watchers by prefix length and then by name. Watchers of a single key have the length `Infinity`. */
  readonly #byLength = new Map<number, Map<string, Set<Watcher>>>()

  /** Returns a function that removes the watcher. */
  add(name: string, isPrefix: boolean, watcher: Watcher): () => void {
    const length = isPrefix ? name.length : Number.POSITIVE_INFINITY
    const byName = this.#byLength.getOrInsertComputed(length, () => new Map())
    const watchers = byName.getOrInsertComputed(name, () => new Set()).add(watcher)
    this.all.add(watcher)
    return () => {
      if (!this.all.delete(watcher)) return
      watchers.delete(watcher)
      if (watchers.size === 0) byName.delete(name)
      if (byName.size === 0) this.#byLength.delete(length)
    }
  }

  of(key: string): Watcher[] {
    const found: Watcher[] = []
    for (const [length, byName] of this.#byLength)
      for (const watcher of byName.get(key.slice(0, length)) ?? []) found.push(watcher)
    return found
  }
}
