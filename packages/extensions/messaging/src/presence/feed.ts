/**
 * The updates for one receiver: a snapshot in chunks, then the log of changes. Only one update is unacknowledged at a
 * time.
 */
import { entryBytes, MAX_PRESENCE_UPDATE_CHANGES } from './limits.ts'
import type { OwnEntries } from './own-entries.ts'
import type { Change, EntryState, Update } from './updates.ts'

/** An update is full once its entries have this size. */
const UPDATE_BYTES = 48 * 1024

interface Snapshot {
  readonly states: Iterator<EntryState, undefined>
  /**
   * The highest entry id in the snapshot. Later entries are sent from the log; otherwise a snapshot under constant
   * writes would never end.
   */
  readonly lastId: number
}

export class Feed {
  readonly #own: OwnEntries
  readonly #run: string
  /** Generates sequence numbers. All feeds share it, so that the numbers keep increasing when a feed is replaced. */
  readonly #nextSequence: () => number
  #acknowledged = 0
  #unacknowledged: Update | undefined
  #snapshot: Snapshot | undefined
  #position: number | undefined

  constructor(own: OwnEntries, run: string, nextSequence: () => number) {
    this.#own = own
    this.#run = run
    this.#nextSequence = nextSequence
  }

  /** The log position of the next change to send, or `undefined` until the receiver has accepted a snapshot. */
  get position(): number | undefined {
    return this.#position
  }

  /** Whether the receiver has acknowledged everything. */
  get isCurrent(): boolean {
    return this.#unacknowledged === undefined && this.#snapshot === undefined && this.#position === this.#own.logEnd
  }

  /**
   * Returns the update to send, and repeats it until it is acknowledged. The update is empty if the receiver is up to
   * date.
   */
  next(): Update {
    this.#unacknowledged ??= this.#create()
    return this.#unacknowledged
  }

  acknowledge(): void {
    const { sequence, after } = this.#unacknowledged!
    this.#acknowledged = sequence
    this.#unacknowledged = undefined
    if (after !== 0) return
    this.#snapshot = { states: this.#own.states(), lastId: this.#own.lastId }
    this.#position = this.#own.logEnd
  }

  /** Restarts replication with a new snapshot. */
  reset(): void {
    this.#acknowledged = 0
    this.#unacknowledged = undefined
    this.#snapshot = undefined
    this.#position = undefined
  }

  #create(): Update {
    if (this.#position !== undefined && this.#position < this.#own.logStart) this.reset()
    const header = { run: this.#run, sequence: this.#nextSequence(), after: this.#acknowledged }
    const changes = new Set<Change>()
    // The first update is empty, since the receiver may not support presence.
    if (this.#position === undefined) return { ...header, changes: [] }
    const hadSnapshot = this.#snapshot !== undefined
    let sizeBytes = 0
    while (changes.size < MAX_PRESENCE_UPDATE_CHANGES && sizeBytes < UPDATE_BYTES) {
      const change = hadSnapshot ? this.#nextOfSnapshot() : this.#nextOfLog()
      if (change === undefined) break
      if (typeof change !== 'number' && !changes.has(change)) sizeBytes += entryBytes(change[2], change[3], change[4])
      changes.add(change)
    }
    const ends = hadSnapshot && this.#snapshot === undefined
    return { ...header, changes: Array.from(changes), ...(ends && { ends }) }
  }

  #nextOfSnapshot(): EntryState | undefined {
    const { states, lastId } = this.#snapshot!
    const state = states.next().value
    if (state !== undefined && state[0] <= lastId) return state
    this.#snapshot = undefined
    return undefined
  }

  #nextOfLog(): Change | undefined {
    return this.#position! < this.#own.logEnd ? this.#own.changeAt(this.#position!++) : undefined
  }
}
