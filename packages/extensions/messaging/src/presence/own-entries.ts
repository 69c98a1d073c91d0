/** The entries that this member tracks, and a log of their changes that the feeds to all receivers share. */
import { entryBytes, limitError, MAX_PRESENCE_BYTES, MAX_PRESENCE_ENTRIES } from './limits.ts'
import { type Change, type EntryState, metaLimit } from './updates.ts'

/** Maximum number of presence changes kept for lagging members. A member that is further behind receives a snapshot. */
export const MAX_PRESENCE_LOG_LENGTH = 131_072

export class OwnEntries {
  /** The tracked entries, in ascending order of id. */
  readonly #states = new Map<number, EntryState>()
  /** The ids of changed entries. The state is looked up when it is sent. */
  #log: number[] = []
  #logStart = 0
  #lastId = 0
  #sizeBytes = 0

  get size(): number {
    return this.#states.size
  }

  /** The most recently assigned id, or 0 if nothing was ever tracked. */
  get lastId(): number {
    return this.#lastId
  }

  /** The position of the oldest change in the log. */
  get logStart(): number {
    return this.#logStart
  }

  /** The position that the next change will have. */
  get logEnd(): number {
    return this.#logStart + this.#log.length
  }

  /** Adds an entry and returns its id. Throws PRESENCE_LIMIT if a limit would be exceeded. */
  add(name: string, key: string, meta: Uint8Array): number {
    if (this.#states.size >= MAX_PRESENCE_ENTRIES)
      throw limitError(
        `this member tracks too many presence entries: the limit is ${MAX_PRESENCE_ENTRIES}. Untrack entries that are no longer needed, or add members.`,
      )
    this.#reserve(meta, entryBytes(name, key, meta))
    const id = ++this.#lastId
    this.#states.set(id, [id, 0, name, key, meta])
    this.#append(id)
    return id
  }

  /**
   * Replaces an entry's `meta`, and returns false if it is unchanged. Throws PRESENCE_LIMIT if a limit would be
   * exceeded.
   */
  update(id: number, meta: Uint8Array): boolean {
    const [, version, name, key, previous] = this.#states.get(id)!
    if (Buffer.compare(meta, previous) === 0) return false
    this.#reserve(meta, meta.length - previous.length)
    this.#states.set(id, [id, version + 1, name, key, meta])
    this.#append(id)
    return true
  }

  remove(id: number): void {
    const [, , name, key, meta] = this.#states.get(id)!
    this.#sizeBytes -= entryBytes(name, key, meta)
    this.#states.delete(id)
    this.#append(id)
  }

  /** A live iterator: it skips entries that are removed before it reaches them. */
  states(): Iterator<EntryState, undefined> {
    return this.#states.values()
  }

  /** The current state of the entry that changed at a position of the log. */
  changeAt(position: number): Change {
    const id = this.#log[position - this.#logStart]!
    return this.#states.get(id) ?? id
  }

  /** Discards the changes before a position. */
  trimLog(position: number): void {
    if (position <= this.#logStart) return
    this.#log = this.#log.slice(position - this.#logStart)
    this.#logStart = position
  }

  #append(id: number): void {
    if (this.#log.length >= MAX_PRESENCE_LOG_LENGTH) this.trimLog(this.#logStart + MAX_PRESENCE_LOG_LENGTH / 4)
    this.#log.push(id)
  }

  #reserve(meta: Uint8Array, addedBytes: number): void {
    if (meta.length > metaLimit.maxBytes) throw metaLimit.tooLarge()
    if (this.#sizeBytes + addedBytes > MAX_PRESENCE_BYTES)
      throw limitError(
        `the presence entries of this member are too large: the limit is ${MAX_PRESENCE_BYTES} bytes in total. Use smaller meta, or add members.`,
      )
    this.#sizeBytes += addedBytes
  }
}
