/** The shards of this member, and their keys. */
import { Entry, type EntryShard } from './entry.ts'
import type { Settings } from './options.ts'
import type { Placement } from './placement.ts'
import { type Refusal, SHARD_COUNT, shardOf } from './protocol.ts'

export class Shard implements EntryShard {
  readonly index: number
  readonly settings: Settings
  readonly entries = new Map<string, Entry>()
  readonly #table: Shards
  /**
   * Whether this member holds the shard. Only the holder runs methods, and there is at most one unless a member crashes
   * or is wrongly declared dead.
   */
  isHeld = false
  /**
   * Whether the shard is being offered to another member or saved by the last host. No method starts while it is
   * frozen.
   */
  isFrozen = false
  isClaiming = false
  /** Number of outgoing handovers that still have keys of this shard to deliver. */
  outgoingCount = 0
  /** The table's version when the shard was last acquired or released. */
  version = 0
  /** The member to which the shard was last handed over. */
  givenTo: string | undefined

  constructor(index: number, table: Shards, settings: Settings) {
    this.index = index
    this.#table = table
    this.settings = settings
  }

  get isClosed(): boolean {
    return this.#table.closed.aborted
  }

  get isServing(): boolean {
    return this.isHeld && !this.isFrozen && this.#table.placement.hasQuorum // mutant: freeze
  }

  /** Whether the shard is held, or has copies left from a failed handover. */
  get isPresent(): boolean {
    return this.isHeld || (this.entries.size > 0 && this.liveEntries().length > 0)
  }

  liveEntries(): Entry[] {
    return Array.from(this.entries.values()).filter(({ isLive }) => isLive)
  }

  entry(key: string): Entry {
    let entry = this.entries.get(key)
    if (entry === undefined) {
      entry = new Entry(key, this)
      this.entries.set(key, entry)
      this.#table.keyCount++
    }
    return entry
  }

  remove(entry: Entry): void {
    if (this.entries.get(entry.key) !== entry) return
    this.entries.delete(entry.key)
    this.#table.keyCount--
  }

  setHeld(isHeld: boolean): void {
    this.isHeld = isHeld
    this.givenTo = undefined
    this.version = ++this.#table.version
  }

  /** Starts the calls that have been waiting. */
  resume(): void {
    for (const entry of this.entries.values()) entry.advance()
  }

  refuseWaiting(refusal: Refusal): void {
    for (const entry of this.entries.values()) entry.refuseWaiting(refusal)
  }
}

export class Shards {
  readonly placement: Placement
  readonly closed: AbortSignal
  readonly all: readonly Shard[]
  keyCount = 0
  version = 0

  constructor(settings: Settings, placement: Placement, closed: AbortSignal) {
    this.placement = placement
    this.closed = closed
    this.all = Array.from({ length: SHARD_COUNT }, (_, index) => new Shard(index, this, settings))
  }

  of(key: string): Shard {
    return this.all[shardOf(key)]!
  }

  /**
   * Returns why a call can neither run nor wait on this member. A shard's owner queues calls until the shard arrives.
   */
  refusalFor(shard: Shard): Refusal | undefined {
    if (!shard.isHeld && !this.placement.isOwner(shard.index)) return { refused: 'moved', to: shard.givenTo }
    if (this.placement.hasQuorum) return undefined
    return { refused: this.placement.hasJoined ? 'minority' : 'unjoined' }
  }

  /** Refuses or starts the waiting calls after the placement has changed. */
  review(): void {
    for (const shard of this.all) {
      if (shard.entries.size === 0) continue
      const refusal = this.refusalFor(shard)
      if (refusal) shard.refuseWaiting(refusal)
    }
  }
}
