/** Remembers the entries that were recently rejected for their timestamps, which no value shows. */
import type { KvImplausible } from '../replica/inputs-effects.ts'
import type { ImplausibleEntry } from '../types/value-type.ts'

/** A peer that still has such an entry sends it again with each push/pull, by default every 30 s. */
const REMEMBER_MS = 90_000
/** Maximum number of remembered entries of all keys. The oldest go first. */
const MAX_ENTRIES = 256

interface Rejected {
  readonly key: string
  readonly entry: ImplausibleEntry
  readonly atMs: number
}

export class FutureEntries {
  readonly #rejected = new Map<string, Rejected>()

  note({ key, entries }: KvImplausible, nowMs: number): void {
    for (const entry of entries.slice(0, MAX_ENTRIES)) {
      const id = JSON.stringify([key, entry.name])
      this.#rejected.delete(id)
      this.#rejected.set(id, { key, entry, atMs: nowMs })
      if (this.#rejected.size > MAX_ENTRIES) this.#rejected.delete(this.#rejected.keys().next().value!)
    }
  }

  of(key: string, nowMs: number): ImplausibleEntry[] {
    const recent = this.#rejected.values().filter((each) => each.key === key && nowMs - each.atMs < REMEMBER_MS)
    return recent.map(({ entry }) => entry).toArray()
  }
}
