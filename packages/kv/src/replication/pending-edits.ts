/**
 * Tracks edits of other programs' entries until a dskit member has shown that it has them. Gossip is dropped in a break
 * in contact, and push/pull requests omit such entries, so nothing else would deliver an edit before its writer leaves.
 */
import type { Entry } from './entry.ts'

export class PendingEdits {
  /** The number of edits so far, including delivered ones. */
  addedCount = 0
  readonly #byKey = new Map<string, Set<string>>()
  readonly #entryOf: (key: string) => Entry | undefined

  constructor(entryOf: (key: string) => Entry | undefined) {
    this.#entryOf = entryOf
  }

  add(key: string, name: string): void {
    this.addedCount++
    this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<string>()).add(name))
  }

  delete(key: string, name: string): void {
    const names = this.#byKey.get(key)
    if (names?.delete(name) && names.size === 0) this.#byKey.delete(key)
  }

  names(key: string): string[] {
    return [...(this.#byKey.get(key) ?? [])]
  }

  /** Returns the keys with pending edits, after dropping the edits that have expired or been purged. */
  keys(): string[] {
    for (const [key, names] of this.#byKey) {
      const entry = this.#entryOf(key)
      const stored = new Set(entry?.type.names(entry.state))
      for (const name of names) if (!stored.has(name)) this.delete(key, name)
    }
    return [...this.#byKey.keys()]
  }
}
