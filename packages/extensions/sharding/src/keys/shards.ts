/** The shards of this member, and their keys. */
import type { HearsayNode } from '@hearsay/node'
import { OrderedMap } from '@hearsay/runtime/internal'
import type { Settings } from '../options.ts'
import { PartitionWatch } from '../placement/partition-watch.ts'
import type { Placement } from '../placement/placement.ts'
import { type Refusal, SHARD_COUNT, shardOf } from '../protocol.ts'
import { Reports } from '../reports.ts'
import { Entry, type EntryHost, type EntryShard } from './entry.ts'

export class Shard implements EntryShard {
  readonly index: number
  readonly entries = new Map<string, Entry>()
  readonly #table: Shards
  /**
   * Whether this member holds the shard. Only the holder runs methods, and there is at most one unless a member crashes
   * or is wrongly declared dead.
   */
  isHeld = false
  /** Whether the shard is being offered to another member. No method starts while it is frozen. */
  isFrozen = false
  isClaiming = false
  /** Number of outgoing handovers that still have keys of this shard to deliver. */
  outgoingCount = 0
  /** The table's version when the shard was last acquired or released. */
  version = 0
  /** The member to which the shard was last handed over. */
  givenTo: string | undefined
  /** The key that prevented the last attempt to hand the shard over. */
  obstacle: { readonly key: string; readonly reason: string; readonly atMs: number } | undefined
  /** The member that keeps serving the shard, which this member owns. */
  keptBy: string | undefined

  constructor(index: number, table: Shards) {
    this.index = index
    this.#table = table
  }

  /** Whether this member keeps serving the shard for its owner. */
  get isKept(): boolean {
    return this.obstacle !== undefined && !this.#table.placement.isOwner(this.index)
  }

  get isServing(): boolean {
    return this.isHeld && !this.isFrozen && this.#table.placement.hasQuorum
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
      entry = new Entry(key, this, this.#table)
      this.entries.set(key, entry)
      this.#table.byLastUse.set(entry, this)
    }
    return entry
  }

  remove(entry: Entry): void {
    if (this.entries.get(entry.key) !== entry) return
    this.entries.delete(entry.key)
    this.#table.byLastUse.delete(entry)
  }

  used(entry: Entry): void {
    const { byLastUse } = this.#table
    if (byLastUse.has(entry)) byLastUse.set(entry, this)
  }

  setHeld(isHeld: boolean): void {
    this.isHeld = isHeld
    this.givenTo = this.keptBy = this.obstacle = undefined
    this.version = ++this.#table.version
  }

  /** Starts the calls that have been waiting. */
  resume(): void {
    for (const entry of this.entries.values()) entry.advance()
  }

  refuseWaiting(refusal: Refusal): void {
    if (this.entries.size > 0) for (const entry of this.entries.values()) entry.refuseWaiting(refusal)
  }
}

export class Shards implements EntryHost {
  readonly settings: Settings
  readonly placement: Placement
  readonly closed: AbortSignal
  readonly reports: Reports
  readonly partitions: PartitionWatch
  readonly all: readonly Shard[]
  /** Every key with its shard, least recently used first. */
  readonly byLastUse: OrderedMap<Entry, Shard> = new OrderedMap()
  /** Methods started, and shards received and handed over. */
  readonly counters = { calls: 0, shardsIn: 0, shardsOut: 0 }
  version = 0
  nestedCallCount = 0
  failure: EntryHost['failure']
  unsettledUntilMs = Number.NEGATIVE_INFINITY
  readonly reading: ReadonlySet<unknown>
  savingCount = 0
  readonly #name: string
  /** Whether this member has joined the ring. Until then it takes no shards, as `leave()` would not hand them over. */
  isHosting = false
  isLeaving = false
  /** Whether a leaving host has given up on handovers. */
  isHandoverStalled = false
  /** Which calls are admitted. A host that is finishing its last calls admits only those that callbacks make. */
  admits: 'all' | 'nested' | 'none' = 'all'

  /** `released` is called when all shards have to be acquired again. */
  constructor(node: HearsayNode, settings: Settings, placement: Placement, closed: AbortSignal, released: () => void) {
    this.#name = node.name
    this.settings = settings
    this.reading = new Set(settings.reads?.map((name) => settings.methods.get(name)))
    this.placement = placement
    this.closed = closed
    this.reports = new Reports(settings)
    this.all = Array.from({ length: SHARD_COUNT }, (_, index) => new Shard(index, this))
    this.partitions = new PartitionWatch(settings, placement, (wasDead) => {
      if (this.isDraining) return
      // Releases the shards but keeps their copies, which serve calls again once any other holder has handed over its
      // own.
      for (const shard of this.all) if (shard.isHeld && (wasDead || !shard.isKept)) shard.setHeld(false)
      released()
    })
  }

  get keyCount(): number {
    return this.byLastUse.size
  }

  get isDraining(): boolean {
    return this.admits !== 'all'
  }

  of(key: string): Shard {
    return this.all[shardOf(key)]!
  }

  /**
   * Returns why a call can neither run nor wait on this member. A shard's owner queues calls until the shard arrives.
   */
  refusalFor(shard: Shard): Refusal | undefined {
    // Callers retry here until the copies have been offered, or their calls would overtake them.
    if (!shard.isHeld && !this.placement.isOwner(shard.index))
      return { refused: 'moved', to: shard.isPresent ? this.#name : shard.givenTo }
    if (!shard.isHeld && shard.keptBy !== undefined) return { refused: 'moved', to: shard.keptBy }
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
