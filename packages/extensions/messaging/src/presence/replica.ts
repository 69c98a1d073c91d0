/** The local replica of the entries of one remote process. */
import { entryBytes, MAX_PRESENCE_BYTES, MAX_PRESENCE_ENTRIES } from './limits.ts'
import type { Entry } from './room.ts'
import { decodeMeta, type EntryState, type Update, type UpdateStatus } from './updates.ts'

/**
 * Factor by which a replica may exceed the per-member limits, because it holds both old and new entries while it
 * catches up.
 */
const CATCH_UP_FACTOR = 2

interface ReplicatedEntry extends Entry {
  readonly version: number
  readonly sizeBytes: number
  /** The sequence number of the last update that included the entry. */
  sequence: number
}

/** The destination to which a replica applies added and removed entries. */
export interface ReplicaSink {
  add(entry: Entry): void
  remove(entry: Entry): void
  /** Removes any number of entries, possibly over several turns of the event loop. */
  removeAll(entries: Iterable<Entry>): void
}

export class Replica {
  readonly run: string
  /** Whether a snapshot has arrived in full. */
  isComplete = false
  readonly #member: string
  readonly #sink: ReplicaSink
  readonly #entries = new Map<number, ReplicatedEntry>()
  #sequence = 0
  /** The sequence number with which the last snapshot began. */
  #snapshotSequence = 0
  #sizeBytes = 0

  constructor(member: string, run: string, sink: ReplicaSink) {
    this.#member = member
    this.run = run
    this.#sink = sink
  }

  get size(): number {
    return this.#entries.size
  }

  /** Applies an update. After a result of `rejected`, the replica is incomplete and must be discarded. */
  apply({ sequence, after, changes, ends }: Update): UpdateStatus {
    // Acknowledges a duplicate, because the sender retransmits an update if the response was lost.
    if (sequence === this.#sequence) return 'ok'
    if (after === 0 ? sequence < this.#sequence : after !== this.#sequence) return 'resync'
    this.#sequence = sequence
    if (after === 0) this.#snapshotSequence = sequence
    for (const change of changes)
      if (typeof change === 'number') this.#remove(change)
      else if (!this.#set(change)) return 'rejected'
    if (ends === true) this.#removeStale()
    this.isComplete ||= ends === true
    return 'ok'
  }

  /** Removes all entries from the sink. The replica must not be used afterwards. */
  discard(): void {
    this.#sink.removeAll(this.#entries.values())
  }

  /** Adds or replaces an entry. Returns false if the entry is malformed or exceeds a limit. */
  #set([id, version, name, key, bytes]: EntryState): boolean {
    const sequence = this.#sequence
    const previous = this.#entries.get(id)
    if (previous?.version === version) {
      previous.sequence = sequence
      return true
    }
    this.#remove(id)
    const sizeBytes = entryBytes(name, key, bytes)
    if (this.#entries.size >= CATCH_UP_FACTOR * MAX_PRESENCE_ENTRIES) return false
    if (this.#sizeBytes + sizeBytes > CATCH_UP_FACTOR * MAX_PRESENCE_BYTES) return false
    let meta: unknown
    try {
      meta = decodeMeta(bytes)
    } catch {
      return false
    }
    const entry: ReplicatedEntry = { name, key, member: this.#member, meta, version, sizeBytes, sequence }
    this.#entries.set(id, entry)
    this.#sizeBytes += sizeBytes
    this.#sink.add(entry)
    return true
  }

  #remove(id: number): void {
    const entry = this.#entries.get(id)
    if (entry === undefined) return
    this.#entries.delete(id)
    this.#sizeBytes -= entry.sizeBytes
    this.#sink.remove(entry)
  }

  /**
   * Removes the entries that a completed snapshot omitted. They stay visible until then, so that watchers see only real
   * changes.
   */
  #removeStale(): void {
    const stale: Entry[] = []
    for (const [id, entry] of this.#entries) {
      if (entry.sequence >= this.#snapshotSequence) continue
      this.#entries.delete(id)
      this.#sizeBytes -= entry.sizeBytes
      stale.push(entry)
    }
    this.#sink.removeAll(stale)
  }
}
