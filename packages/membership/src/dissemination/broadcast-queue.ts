/**
 * The broadcast queue, which holds membership messages and application payloads waiting to be gossiped. Items are
 * ordered by fewest transmissions, then longest, then newest. Each item leaves the queue for exactly one reason, which
 * is reported to its owner.
 */

import { invariant, sumOf } from '@hearsay/runtime/internal'
import { Part } from '@hearsay/wire'
import { MAX_STREAM_USER_BYTES } from '@hearsay/wire/internal'
import { PagedMap } from '../table/paged-map.ts'
import type { Broadcast, BroadcastClass, BroadcastEnd } from '../types/broadcast.ts'
import { NO_PEER, type PeerIndex } from '../types/members.ts'
import { MAX_QUEUED_BYTES, MAX_QUEUED_ITEMS } from '../types/tuning.ts'
import { TransmitTier } from './broadcast-order.ts'

/**
 * A queued item. Only the queue modifies it, and only while it is not in a lane. Membership messages have an empty key
 * and no names.
 */
export interface QueuedItem {
  readonly class: BroadcastClass
  /** The member that a membership message is about; {@link NO_PEER} for a payload. */
  readonly peer: PeerIndex
  readonly key: string
  readonly names: readonly string[]
  readonly version: number
  part: Part
  id: number
  sizeBytes: number
  onFinished: ((end: BroadcastEnd) => void) | undefined
  transmits: number
  tier: object | undefined
  newer: QueuedItem | undefined
  older: QueuedItem | undefined
}

/** Items queued in the `control` class. There is at most one per member. */
export const MAX_QUEUED_CONTROL_ITEMS = 65_536
/** Bytes queued in the `control` class: 2 KiB per item, twice the size of the largest one. */
export const MAX_QUEUED_CONTROL_BYTES = 128 * 1024 * 1024

/** Classes in order of priority. */
const classes = ['control', 'local', 'relayed', 'user'] as const

const noNames: readonly string[] = []

/** The transmit limit for each broadcast class. */
export type TransmitLimits = Readonly<Record<BroadcastClass, number>>

/** For each class, the transmit count from which an item is left out of a packet. 0 leaves out the whole class. */
export type Cutoffs = TransmitLimits

/** Cutoffs that leave out nothing. */
export const NO_CUTOFFS: Cutoffs = { control: Infinity, local: Infinity, relayed: Infinity, user: Infinity }

/** Returns the transmit limit for `n` members: `multiplier × ⌈log10(n + 1)⌉`. */
export const transmitLimit = (multiplier: number, n: number): number =>
  multiplier * (n <= 0 ? 0 : String(Math.floor(n)).length)

/** The gossip queue for all broadcast classes. */
export class BroadcastQueue {
  readonly #lanes: Readonly<Record<BroadcastClass, BroadcastLane>> = {
    control: new BroadcastLane(),
    local: new BroadcastLane(),
    relayed: new BroadcastLane(),
    user: new BroadcastLane(),
  }
  // Invariant: `#byPeer` holds exactly the items of the control lane.
  /** Membership messages, by the member that they are about. */
  readonly #byPeer = new PagedMap<QueuedItem>()
  // Never reset, because IDs determine the order of items and must be unique.
  #nextId = 1
  #itemCount = 0
  /** Upper bound on the size of any queued item. */
  #largestBytes = 0
  /** Unused packet space carried over for non-control classes, in bytes. Capped at one packet. */
  #owedBytes = 0
  /** The local member's queued message about itself. */
  #own: QueuedItem | undefined
  /** The items that can become obsolete, oldest first. */
  readonly #perishable = new Map<QueuedItem, () => boolean>()

  /** @internal */
  assertInvariants(): void {
    const lanes = Object.values(this.#lanes)
    invariant(this.#itemCount === sumOf(lanes, (lane) => lane.all().length), '#itemCount matches the lanes')
    for (const lane of lanes) {
      invariant(lane.items === lane.all().length, "a lane's count matches its items")
      invariant(lane.bytes === sumOf(lane.all(), ({ sizeBytes }) => sizeBytes), "a lane's bytes match its items")
    }
    for (const item of this.#lanes.control.all())
      invariant(this.#byPeer.get(item.peer) === item, '#byPeer has every control item')
  }

  /** Queues a membership message, in place of an earlier one about the same member. */
  control(peer: PeerIndex, part: Part, onFinished?: (end: BroadcastEnd) => void): QueuedItem {
    const lane = this.#lanes.control
    const there = this.#byPeer.get(peer)
    if (there === undefined) {
      const item = this.#item('control', peer, '', noNames, 0, part, onFinished)
      lane.put(item)
      this.#byPeer.set(peer, item)
      this.#prune('control')
      return item
    }
    // Updating the existing item in place is faster than replacing it.
    if (there === this.#own) this.#own = undefined
    const finished = there.onFinished
    lane.take(there)
    there.part = part
    there.id = this.#nextId++
    there.sizeBytes = part.sizeBytes
    this.#largestBytes = Math.max(this.#largestBytes, part.sizeBytes)
    there.onFinished = onFinished
    there.transmits = 0
    lane.put(there)
    finished?.('superseded')
    this.#prune('control')
    return there
  }

  /**
   * Like {@link control}, but for the local member: the message goes first in every packet until it reaches its
   * transmit limit.
   */
  own(self: PeerIndex, part: Part, onFinished?: (end: BroadcastEnd) => void): void {
    this.#own = this.control(self, part, onFinished)
  }

  /** Queues an application payload. A payload too large for any member to accept is pruned immediately. */
  payload(broadcast: Broadcast): void {
    const { key, names, version, onFinished } = broadcast
    if (broadcast.payload.length > MAX_STREAM_USER_BYTES) return onFinished?.('pruned')
    const part = new Part({ type: 'user', payload: broadcast.payload })
    const item = this.#item(broadcast.class, NO_PEER, key, names, version, part, onFinished)
    const others = this.#lanes[broadcast.class].payloads
    const superseded = others.supersededBy(item)
    this.#lanes[item.class].put(item)
    others.add(item)
    if (broadcast.isObsolete) this.#perishable.set(item, broadcast.isObsolete)
    for (const old of superseded) this.#finish(old, 'superseded')
    this.#prune(item.class)
  }

  /**
   * Selects at most `maxParts` items that fit in `budgetBytes`, each with `overheadBytes` of framing. While both
   * control and other items are queued, the others get `userShare` of the budget. If none of them fits, their share
   * carries over to later packets. Items that have reached their `cutoffs` stay queued.
   */
  fill(
    budgetBytes: number,
    overheadBytes: number,
    maxParts: number,
    userShare: number,
    limits: TransmitLimits,
    cutoffs: Cutoffs = NO_CUTOFFS,
  ): Part[] {
    return this.fillSeveral(0, budgetBytes, overheadBytes, maxParts, userShare, limits, cutoffs)[0] ?? []
  }

  /**
   * Like {@link fill}, but fills several packets for one member without repeating an item. Packets are added while
   * their total size is below `burstBytes`. `maxParts` applies to all packets together.
   */
  fillSeveral(
    burstBytes: number,
    budgetBytes: number,
    overheadBytes: number,
    maxParts: number,
    userShare: number,
    limits: TransmitLimits,
    cutoffs: Cutoffs = NO_CUTOFFS,
  ): readonly Part[][] {
    this.#dropObsolete()
    const taken: QueuedItem[] = []
    const packets: Part[][] = []
    let sizeBytes = 0
    do {
      const parts = this.#take(taken, budgetBytes, overheadBytes, maxParts, userShare, cutoffs)
      if (parts.length === 0) break
      packets.push(parts)
      for (const part of parts) sizeBytes += part.sizeBytes + overheadBytes
    } while (sizeBytes < burstBytes && taken.length < maxParts && taken.length < this.#itemCount)
    this.#transmitted(taken, limits)
    return packets
  }

  /** Removes the items for one packet from their lanes and appends them to `taken`. */
  #take(
    taken: QueuedItem[],
    budgetBytes: number,
    overheadBytes: number,
    maxParts: number,
    userShare: number,
    cutoffs: Cutoffs,
  ): Part[] {
    // Collect the parts separately, because one item's `onFinished` callback may replace another item's part.
    const parts: Part[] = []
    let left = budgetBytes
    const take = (name: BroadcastClass, allowance: number): void => {
      const lane = this.#lanes[name]
      let room = Math.min(allowance, left)
      // Items return to the lane only after all packets are filled, so that no member receives an item twice.
      for (let transmits = 0, tiers = Math.min(lane.tierCount, cutoffs[name]); transmits < tiers; transmits++)
        while (taken.length < maxParts && room > overheadBytes) {
          const item = lane.takeFitting(transmits, room - overheadBytes)
          if (!item) break
          taken.push(item)
          parts.push(item.part)
          room -= item.sizeBytes + overheadBytes // mutant: part-overhead
          left -= item.sizeBytes + overheadBytes
        }
    }
    const { control, local, relayed, user } = this.#lanes
    const othersWait = local.items + relayed.items + user.items > 0
    this.#owedBytes = othersWait ? Math.min(budgetBytes, this.#owedBytes + Math.ceil(budgetBytes * userShare)) : 0
    // The local member's own message goes first, so that messages about other members cannot delay a refutation.
    if (this.#own && taken[0] !== this.#own && this.#own.sizeBytes + overheadBytes <= left) {
      if (control.take(this.#own)) {
        taken.push(this.#own)
        parts.push(this.#own.part)
        left -= this.#own.sizeBytes + overheadBytes
      } else this.#own = undefined
    }
    if (control.items > 0) take('control', budgetBytes - this.#owedBytes)
    if (othersWait) {
      const beforeOthers = left
      take('local', left)
      take('relayed', left)
      take('user', left)
      this.#owedBytes = Math.max(0, this.#owedBytes - (beforeOthers - left))
      if (control.items > 0) take('control', left)
    }
    return parts
  }

  /** Returns whether an item may exceed `budgetBytes`. It is usually false, which lets callers skip the search. */
  mayHoldOversize(budgetBytes: number): boolean {
    return this.#largestBytes > budgetBytes
  }

  /** Selects one item that is too large for a packet, to be sent on a stream. */
  takeOversize(budgetBytes: number, limits: TransmitLimits, exclude: ReadonlySet<number>): QueuedItem | undefined {
    this.#dropObsolete()
    for (const lane of classes) {
      const item = this.#lanes[lane].longer(budgetBytes, exclude)
      if (!item) continue
      this.#lanes[lane].take(item)
      this.#transmitted([item], limits)
      return item
    }
    return undefined
  }

  /** The membership message that is queued about a member. */
  about(peer: PeerIndex): Part | undefined {
    return this.#byPeer.get(peer)?.part
  }

  /**
   * Removes the queued message about a member. Must be called before its record is removed, because the index is
   * reused.
   */
  dropControl(peer: PeerIndex): void {
    const item = this.#byPeer.get(peer)
    if (item) this.#finish(item, 'pruned')
  }

  /** Removes every item and reports it as `stopped`. */
  stop(): void {
    for (const lane of classes) for (const item of this.#lanes[lane].all()) this.#finish(item, 'stopped')
  }

  get isEmpty(): boolean {
    return this.#itemCount === 0
  }

  /** Whether a membership message is queued. */
  get hasControl(): boolean {
    return this.#lanes.control.items > 0
  }

  depths(): Readonly<Record<BroadcastClass, QueueDepth>> {
    const depthOf = ({ items, bytes }: BroadcastLane): QueueDepth => ({ items, bytes })
    const { control, local, relayed, user } = this.#lanes
    return { control: depthOf(control), local: depthOf(local), relayed: depthOf(relayed), user: depthOf(user) }
  }

  #item(
    ofClass: BroadcastClass,
    peer: PeerIndex,
    key: string,
    names: readonly string[],
    version: number,
    part: Part,
    onFinished: QueuedItem['onFinished'],
  ): QueuedItem {
    this.#itemCount++
    this.#largestBytes = Math.max(this.#largestBytes, part.sizeBytes)
    // The fields read during list traversal come first, so that they share a cache line.
    return {
      newer: undefined,
      older: undefined,
      id: this.#nextId++,
      sizeBytes: part.sizeBytes,
      transmits: 0,
      tier: undefined,
      part,
      onFinished,
      class: ofClass,
      peer,
      key,
      names,
      version,
    }
  }

  /** Requeues the items that are below their transmit limit, then reports the rest as finished. */
  #transmitted(items: readonly QueuedItem[], limits: TransmitLimits): void {
    for (const item of items) {
      item.transmits++
      // mutant: transmit-limit
      if (item.transmits < limits[item.class]) this.#lanes[item.class].put(item)
      else this.#forget(item)
    }
    for (const item of items) if (item.transmits >= limits[item.class]) item.onFinished?.('transmitted')
  }

  /** Items become obsolete in the order in which they were queued, so the first current one ends the search. */
  #dropObsolete(): void {
    if (this.#perishable.size === 0) return
    for (const [item, isObsolete] of this.#perishable) {
      if (!isObsolete()) return
      this.#finish(item, 'superseded')
    }
  }

  #prune(name: BroadcastClass): void {
    const lane = this.#lanes[name]
    const maxItems = name === 'control' ? MAX_QUEUED_CONTROL_ITEMS : MAX_QUEUED_ITEMS
    const maxBytes = name === 'control' ? MAX_QUEUED_CONTROL_BYTES : MAX_QUEUED_BYTES
    while (lane.items > maxItems || (lane.bytes > maxBytes && lane.items > 1)) {
      const last = lane.last!
      if (last === this.#own) return
      this.#finish(last, 'pruned')
    }
  }

  #finish(item: QueuedItem, end: BroadcastEnd): void {
    if (!this.#lanes[item.class].take(item)) return
    this.#forget(item)
    item.onFinished?.(end)
  }

  #forget(item: QueuedItem): void {
    if (--this.#itemCount === 0) this.#largestBytes = 0
    if (item.peer !== NO_PEER) this.#byPeer.take(item.peer)
    else {
      this.#lanes[item.class].payloads.forget(item)
      this.#perishable.delete(item)
    }
  }
}

/** Empty tiers that are kept for reuse. */
const SPARE_TIERS = 8

/** The number and total size of the items queued in one class. */
export interface QueueDepth {
  readonly items: number
  readonly bytes: number
}

/** The items of one class, in the order in which they are sent. */
export class BroadcastLane {
  /** Tiers indexed by transmit count. */
  readonly #tiers: (TransmitTier<QueuedItem> | undefined)[] = []
  readonly #spares: TransmitTier<QueuedItem>[] = []
  /** Index of the payloads in this lane, including those currently being added to a packet. */
  readonly payloads = new Supersession()
  // Invariant: `items` and `bytes` are the totals of the tiers, and no tier is empty.
  /** Number of items. Read-only outside this class. */
  items = 0
  bytes = 0

  get tierCount(): number {
    return this.#tiers.length
  }

  /** The last item in sending order. */
  get last(): QueuedItem | undefined {
    for (let transmits = this.#tiers.length - 1; transmits >= 0; transmits--) {
      const last = this.#tiers[transmits]?.last
      if (last) return last
    }
    return undefined
  }

  /** A copy of all items, in order. */
  all(): readonly QueuedItem[] {
    return this.#tiers.flatMap((tier) => (tier ? [...tier] : []))
  }

  /** Removes an item. Returns false if it is not in this lane. */
  take(item: QueuedItem): boolean {
    const { transmits } = item
    const tier = this.#tiers[transmits]
    if (!tier?.remove(item)) return false
    if (tier.size === 0) this.#dropTier(transmits, tier)
    this.items--
    this.bytes -= item.sizeBytes
    return true
  }

  /** Adds an item, which must not already be queued in any lane. */
  put(item: QueuedItem): void {
    const { transmits } = item
    let tier = this.#tiers[transmits]
    if (!tier) {
      while (this.#tiers.length < transmits) this.#tiers.push(undefined)
      tier = this.#spares.pop() ?? new TransmitTier()
      this.#tiers[transmits] = tier
    }
    tier.insert(item)
    this.items++
    this.bytes += item.sizeBytes
  }

  /** Removes and returns the first item of a tier that is not longer than `maxSizeBytes`. */
  takeFitting(transmits: number, maxSizeBytes: number): QueuedItem | undefined {
    const item = this.#tiers[transmits]?.fitting(maxSizeBytes)
    if (item) this.take(item)
    return item
  }

  /** The first item that is longer than `sizeBytes` and not excluded. */
  longer(sizeBytes: number, exclude: ReadonlySet<number>): QueuedItem | undefined {
    for (const tier of this.#tiers) {
      if (!tier) continue
      for (const item of tier.longer(sizeBytes)) if (!exclude.has(item.id)) return item
    }
    return undefined
  }

  #dropTier(transmits: number, tier: TransmitTier<QueuedItem>): void {
    if (this.#spares.length < SPARE_TIERS) this.#spares.push(tier)
    this.#tiers[transmits] = undefined
    while (this.#tiers.length > 0 && !this.#tiers[this.#tiers.length - 1]) this.#tiers.pop()
  }
}

const none: readonly QueuedItem[] = []

/** An index entry: a single item, or a set of items whose `names` start with the same name. */
type OneOrMore = QueuedItem | Set<QueuedItem>

/** Finds the queued payloads of one class that a newer one replaces. */
export class Supersession {
  // Invariant: no key has an empty map.
  /** Payloads by key, then by first name: an item can be replaced only by one that contains its first name. */
  readonly #byKey = new Map<string, Map<string | undefined, OneOrMore>>()

  add(item: QueuedItem): void {
    const [first] = item.names
    const ofKey = this.#byKey.getOrInsertComputed(item.key, () => new Map())
    const there = ofKey.get(first)
    if (there === undefined) ofKey.set(first, item)
    else if (there instanceof Set) there.add(item)
    else ofKey.set(first, new Set([there, item]))
  }

  forget(item: QueuedItem): void {
    const [first] = item.names
    const ofKey = this.#byKey.get(item.key)
    const there = ofKey?.get(first)
    if (there instanceof Set) there.delete(item)
    if (there === item || (there instanceof Set && there.size === 0)) ofKey?.delete(first)
    if (ofKey?.size === 0) this.#byKey.delete(item.key)
  }

  /**
   * Returns the items that `newer` supersedes, in sending order: those with the same key, no higher version and a
   * subset of its names.
   */
  supersededBy(newer: Pick<QueuedItem, 'key' | 'names' | 'version'>): readonly QueuedItem[] {
    const ofKey = this.#byKey.get(newer.key)
    if (ofKey === undefined) return none
    const found: QueuedItem[] = []
    collect(ofKey.get(undefined), newer, undefined, found)
    // Avoid allocating a Set for single-entry payloads such as heartbeats.
    const names = newer.names.length > 1 ? new Set(newer.names) : undefined
    for (const name of names ?? newer.names) collect(ofKey.get(name), newer, names, found)
    return found.length > 1 ? found.sort((a, b) => (before(a, b) ? -1 : 1)) : found
  }
}

/** Appends the items that `newer` supersedes to `found`. `names` is the set of its names, if it has several. */
function collect(
  there: OneOrMore | undefined,
  newer: Pick<QueuedItem, 'names' | 'version'>,
  names: ReadonlySet<string> | undefined,
  found: QueuedItem[],
): void {
  if (there === undefined) return
  for (const older of there instanceof Set ? there : [there]) {
    const isCovered = older.names.every((name) => (names ? names.has(name) : name === newer.names[0]))
    if (older.version <= newer.version && isCovered) found.push(older)
  }
}

function before(a: QueuedItem, b: QueuedItem): boolean {
  if (a.transmits !== b.transmits) return a.transmits < b.transmits
  return a.sizeBytes !== b.sizeBytes ? a.sizeBytes > b.sizeBytes : a.id > b.id
}
