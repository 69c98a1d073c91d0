/** The entries under one name. */
import type { PresenceEntry } from './types.ts'

/** One version of an entry. An update replaces the object, so object identity distinguishes versions. */
export interface Entry extends PresenceEntry {
  readonly name: string
  readonly key: string
}

export class Room {
  /**
   * The entries by key. A single entry is stored directly, because most keys have one and a set for each would double
   * the memory.
   */
  readonly #byKey = new Map<string, Entry | Set<Entry>>()
  #list: ReadonlyMap<string, readonly PresenceEntry[]> | undefined

  /** The number of keys. */
  get size(): number {
    return this.#byKey.size
  }

  count(key: string): number {
    const held = this.#byKey.get(key)
    if (held === undefined) return 0
    return held instanceof Set ? held.size : 1
  }

  add(entry: Entry): void {
    const held = this.#byKey.get(entry.key)
    if (held instanceof Set) held.add(entry)
    else this.#byKey.set(entry.key, held === undefined ? entry : new Set([held, entry]))
    this.#list = undefined
  }

  remove(entry: Entry): void {
    const held = this.#byKey.get(entry.key)
    if (held === entry) this.#byKey.delete(entry.key)
    else if (held instanceof Set && held.delete(entry) && held.size === 1)
      this.#byKey.set(entry.key, held.values().next().value!)
    this.#list = undefined
  }

  get(key: string): readonly PresenceEntry[] | undefined {
    const held = this.#byKey.get(key)
    return held && publicEntries(held)
  }

  list(): ReadonlyMap<string, readonly PresenceEntry[]> {
    if (this.#list !== undefined) return this.#list
    const list = new Map<string, readonly PresenceEntry[]>()
    for (const [key, held] of this.#byKey) list.set(key, publicEntries(held))
    this.#list = list
    return list
  }

  *entries(): Iterable<Entry> {
    for (const held of this.#byKey.values())
      if (held instanceof Set) yield* held
      else yield held
  }
}

const publicEntry = ({ member, meta }: Entry): PresenceEntry => ({ member, meta })

const publicEntries = (held: Entry | Set<Entry>): PresenceEntry[] =>
  held instanceof Set ? Array.from(held, publicEntry) : [publicEntry(held)]
