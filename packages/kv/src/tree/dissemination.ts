/**
 * Chooses the route of each change. A local change is broadcast over connections, with gossip as the fallback. Gossip
 * starts as soon as any member finds that another may not be reached, and then retransmits as often as it would without
 * connections.
 */

import type { Disarm } from '@hearsay/runtime'
import { invariant, whenAborted } from '@hearsay/runtime/internal'
import { type Packable, packBatches } from '../connections/batches.ts'
import { EMPTY_BATCH, MAX_PAIR_BYTES, type PairsMessage, type ReceiptMessage } from '../connections/messages.ts'
import type { PeerLinks } from '../connections/peer-links.ts'
import { FullStateReader, MAX_STATE_PAIRS } from '../replica/codec.ts'
import type { ChangeSource } from '../replica/inputs-effects.ts'
import type { ChangedPart, KvBroadcast, KvHost } from '../types/delegate.ts'
import type { KvSystem } from '../types/system.ts'
import { type Batch, BroadcastTree, MAX_LEAVES, type OpenDelivery } from './broadcast-tree.ts'
import { RecentChanges } from './recent-changes.ts'

/** Delay between batches, per receiving peer. Under load, many small messages cost more than a short wait. */
const PACE_MS_PER_PEER = 1
/**
 * Maximum number of pairs in a hedged batch, which after a timeout is gossiped immediately and sent to the late member
 * as packets. Larger batches indicate heavy load, where most timeouts are spurious and gossiping each batch would cause
 * more.
 */
export const MAX_HEDGED_PAIRS = 8
/**
 * Delay before a batch of more than {@link MAX_HEDGED_PAIRS} pairs falls back to gossip, if its link is still stalled.
 */
const STALL_CONFIRMATION_MS = 2000
/** Time without a repaired key after which a large repair is considered finished. */
const REPAIR_GAP_MS = 500
/**
 * Maximum size of the recent changes sent to a newly connected successor. It gets most of them in the join's push/pull
 * too, so a burst would cross its link twice.
 */
const MAX_CATCH_UP_BYTES = 32 * 1024

/** A request for a member to confirm that it has merged a pair. */
interface ConfirmationRequest extends Packable {
  readonly member: string
  /** Called with whether the member has accepted the pair, or with `undefined` if that is unknown. */
  readonly onSettled: (isAccepted: boolean | undefined) => void
}

/** A local change waiting for the next batch. */
interface Outgoing extends Packable {
  readonly change: KvBroadcast
  readonly requests: ConfirmationRequest[]
  /** The count of the write log after this change. */
  readonly writeCount: number
}

export interface DisseminationOptions {
  readonly host: KvHost
  readonly system: KvSystem
  readonly links: PeerLinks
  readonly log: {
    readonly count: number
    lastUnbatched: number
    delivered(member: string, from: number, to: number): void
  }
  readonly receiptOffset: number
  /** Whether this member may send pairs of a codec. */
  readonly maySend: (codecId: string) => boolean
  /** Queues a change for gossip. */
  readonly gossip: (change: KvBroadcast) => void
  /** Sends a member what it lacks of a value that is too large for a batch. */
  readonly syncKey: (member: string, key: string) => void
  /** Whether the gossip queue is full. */
  readonly isGossipSaturated: () => boolean
  /** Schedules an anti-entropy comparison soon. */
  readonly scheduleAntiEntropy: () => void
}

export class Dissemination {
  // Invariant: the keys of `#inFlight` ascend and stay below `#batchedCount`.
  readonly #options: DisseminationOptions
  readonly #links: PeerLinks
  readonly #tree: BroadcastTree
  readonly #recent = new RecentChanges()
  #outgoing: Outgoing[] = []
  /** The last change of each key among the first `#indexedCount` of `#outgoing`. Only confirmations need it. */
  readonly #lastOutgoing = new Map<string, Outgoing>()
  #indexedCount = 0
  #unrouted: KvBroadcast[] = []
  /** Changes that arrived only with a catch-up. */
  readonly #missed: KvBroadcast[] = []
  #requests: ConfirmationRequest[] = []
  /** Number of local changes that have been put into batches. */
  #batchedCount = 0
  /** The open deliveries of each batch in flight, by the number of local changes before it. In ascending order. */
  readonly #inFlight = new Map<number, ReadonlySet<OpenDelivery>>()
  /** The count of the write log after the latest batch. */
  #batchedWrites: number
  /** The pending waits for local changes. While there are any, local batches stay in flight until they are merged. */
  readonly #waits = new Set<() => void>()
  /** How many of them are calls of {@link sent}, which asks even a member of unknown kind for a receipt. */
  #sentWaitCount = 0
  #flushedAt = Number.NEGATIVE_INFINITY
  #largeRepairEndsAt = Number.NEGATIVE_INFINITY
  #cancelFlush: Disarm | undefined
  #isClosed = false
  /** Whether a value is too large for a direct message, and the host has no channels to carry it in fragments. */
  needsFullStates = false

  constructor(options: DisseminationOptions) {
    this.#options = options
    this.#links = options.links
    this.#batchedWrites = options.log.count
    this.#tree = new BroadcastTree(options.links, options.host.name !== undefined, options.receiptOffset)
  }

  /** @internal */
  assertInvariants(): void {
    invariant(this.#outgoing.length === 0 || this.#cancelFlush !== undefined, 'outgoing changes have a flush scheduled')
    this.#recent.assertInvariants()
  }

  /** Sends or forwards a change that was new to this store, by the route that suits its source. */
  disseminate(
    { key, names, version, class: broadcastClass, payload, part }: KvBroadcast,
    source: ChangeSource,
    now: number,
    isDisseminated = false,
  ): void {
    // Only the next batch needs the decoded change. Retaining its objects for gossip would dominate the cost of garbage
    // collection.
    const change = { key, names, version, class: broadcastClass, payload }
    const { gossip, scheduleAntiEntropy } = this.#options
    if (change.payload.length > MAX_PAIR_BYTES) this.#sendOversized(change, source)
    else if (source === 'repair') {
      // Our peers may have missed the change too. Anti-entropy detects that without sending the whole value to each of
      // them.
      scheduleAntiEntropy()
      // Anti-entropy does not cover Go members, so gossip remains their safeguard.
      if (isDisseminated && !this.#links.hasGossipOnlyMember) return
      if (!(this.#isLeftToAntiEntropy() || this.#isConnectedToAll)) gossip(change)
    } else if (source === 'unrouted') {
      // No broadcast tree covers this change. Gossip it, and also forward it to the successor, which reaches members
      // that gossip misses.
      gossip(change)
      this.#unrouted.push(change) // mutant: forward-to-successor
      this.#flushSoon()
    } else {
      if (source === 'local') this.#broadcast(change, part) // mutant: broadcast-local
      if (isDisseminated) {
        // The successor may be new too, and have had its own catch-up already.
        this.#missed.push(change)
        this.#flushSoon()
      }
      // mutant: also-gossip
      if (this.#links.hasGossipOnlyMember) gossip(change)
      else this.#recent.add(change, now)
    }
  }

  /** No batch can carry this change. Its writer syncs it with each peer, and anti-entropy takes it further. */
  #sendOversized(change: KvBroadcast, source: ChangeSource): void {
    const { gossip, scheduleAntiEntropy, syncKey, log } = this.#options
    if (source === 'local') {
      log.lastUnbatched = log.count
      for (const member of this.#links.overlay.peerNames()) syncKey(member, change.key)
    } else scheduleAntiEntropy()
    if (this.needsFullStates || this.#links.hasGossipOnlyMember) gossip(change)
  }

  /**
   * Handles a pair received by gossip. If it arrived over a connection earlier, it is gossiped now as if it were new.
   * Otherwise the members that already have the change would stop the epidemic before it reaches the rest.
   */
  receivedByGossip(payload: Uint8Array): void {
    // Skip this if the queue is full: a backlog of changes that most members have would keep gossip busy long after the
    // fault.
    if (!this.#options.isGossipSaturated()) this.#gossipRecent(payload)
  }

  /**
   * Forwards a received batch to the range of member names that its sender assigned. `whenMerged` defers work until the
   * batch is merged locally. `onRouted` is called once every member in the range has the batch or the gossip fallback
   * has started. Returns false if this member cannot act as the relay.
   */
  relay(
    { pairs, range }: PairsMessage,
    sender: string,
    whenMerged: (run: () => void) => void,
    onRouted: () => void,
  ): boolean {
    const { name, isGossipOnly } = this.#options.host
    if (range === undefined || name === undefined || isGossipOnly) return false
    const spans = this.#links.overlay.spans(range)
    if (spans.length === 0) {
      onRouted()
      return true
    }
    if (!this.#maySendAll(pairs)) return false
    const fallback = this.#fallback(pairs, () => {
      for (const payload of payloadsOf(pairs, MAX_STATE_PAIRS)) this.#gossipRecent(payload)
    })
    // The merge fills the buffer that `#gossipRecent` reads, and a packet confirms that its sender has the change.
    const onUnreached = (member?: string): void => whenMerged(() => fallback(member))
    // A range that excludes this member is an indirect delivery around a broken link. It is not rerouted again, and is
    // confirmed at once.
    const isDetour = !this.#links.overlay.includesSelf(range)
    if (isDetour) onRouted()
    const batch = {
      pairs,
      isRouted: true,
      mayDetour: !isDetour,
      sender,
      onUnreached,
      onRouted: isDetour ? undefined : onRouted,
    }
    this.#tree.broadcast(batch, spans)
    return true
  }

  /** Sends the latest changes to a newly connected successor, which may have joined after they were broadcast. */
  connected(member: string): void {
    if (!this.#successors().includes(member)) return
    const recent = this.#recent.all(this.#options.system.now())
    let sizeBytes = 0
    const lastOmitted = recent.findLastIndex(({ payload }) => {
      sizeBytes += payload.length
      return sizeBytes > MAX_CATCH_UP_BYTES
    })
    if (lastOmitted >= 0) this.#options.scheduleAntiEntropy()
    // Sent as routed, because the other members have these changes, and the successor would gossip them again.
    this.#forward(recent.slice(lastOmitted + 1), [member], true) // mutant: catch-up
  }

  /** Asks a member for a receipt of a pair, which is sent separately unless the next batch contains it. */
  requestConfirmation(request: ConfirmationRequest): void {
    ;(this.isInNextBatch(request) ? this.#lastOutgoing.get(request.key)!.requests : this.#requests).push(request)
    this.#flushSoon()
  }

  isInNextBatch({ key, payload }: Packable): boolean {
    for (const each of this.#outgoing.slice(this.#indexedCount)) this.#lastOutgoing.set(each.key, each)
    this.#indexedCount = this.#outgoing.length
    const outgoing = this.#lastOutgoing.get(key)
    return outgoing !== undefined && Buffer.compare(outgoing.payload, payload) === 0
  }

  /** Whether no local change is queued or in flight. */
  get isIdle(): boolean {
    return this.#outgoing.length + this.#inFlight.size === 0
  }

  /** Resolves when the local changes so far have entered the connection to a member, or have been dropped. */
  async drain(member: string): Promise<void> {
    if (this.#outgoing.length > 0) this.#flush()
    if (!this.#links.find(member)?.isWindowFull) return
    await new Promise((onEnd) => {
      if (!this.#links.send(member, { payload: EMPTY_BATCH, receipt: 0, relayHops: 0, onEnd })) onEnd(undefined)
    })
  }

  /**
   * Waits until none of the local changes so far is queued or in flight. Resolves to false if the wait is cut short.
   */
  async sent(signal?: AbortSignal): Promise<boolean> {
    this.#sentWaitCount++
    const hasSent = await this.#waitForBatches(() => true, signal)
    this.#sentWaitCount--
    return hasSent
  }

  /**
   * Like {@link sent}, but waits only for the members that `isAwaited` selects, and for relays to report on their
   * ranges. Call {@link checkWaits} when the selection may have changed.
   */
  delivered(isAwaited: (member: string) => boolean, signal: AbortSignal): Promise<boolean> {
    return this.#waitForBatches(
      (open) => open.values().some(({ member, isRelayed }) => isRelayed || isAwaited(member)),
      signal,
    )
  }

  /** Ends the waits that are over. */
  readonly checkWaits = (): void => {
    for (const check of this.#waits) check()
  }

  close(): void {
    this.#isClosed = true
    this.#cancelFlush?.()
    this.checkWaits()
  }

  /** Waits until the local changes so far are in batches, none of which `isPending`. */
  async #waitForBatches(
    isPending: (open: ReadonlySet<OpenDelivery>) => boolean,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const count = this.#batchedCount + this.#outgoing.length
    const hasSent = (): boolean => {
      for (const [before, open] of this.#inFlight) {
        if (before >= count) break
        if (isPending(open)) return false
      }
      return this.#batchedCount >= count
    }
    if (!hasSent() && !signal?.aborted && !this.#isClosed)
      await new Promise<void>((resolve) => {
        const check = (): void => {
          if (!hasSent() && !signal?.aborted && !this.#isClosed) return
          this.#waits.delete(check)
          stopListening?.()
          resolve()
        }
        const stopListening = signal && whenAborted(signal, check)
        this.#waits.add(check)
      })
    return hasSent()
  }

  /**
   * Whether a repair is too large to gossip and is left to anti-entropy. Without this check, a new member would spend
   * minutes gossiping data that all others already have.
   */
  #isLeftToAntiEntropy(): boolean {
    if (this.#links.hasGossipOnlyMember) return false
    const now = this.#options.system.now()
    const isLarge = now < this.#largeRepairEndsAt || this.#options.isGossipSaturated()
    if (isLarge) this.#largeRepairEndsAt = now + REPAIR_GAP_MS
    return isLarge
  }

  get #isConnectedToAll(): boolean {
    const links = this.#links
    const isUp = (member: string): boolean => links.find(member)?.status === 'up'
    return !this.needsFullStates && !links.hasGossipOnlyMember && links.overlay.members.every(isUp)
  }

  #broadcast(change: KvBroadcast, part: ChangedPart | undefined): void {
    const { key, payload } = change
    this.#outgoing.push({ key, payload, part, change, requests: [], writeCount: this.#options.log.count })
    this.#flushSoon()
  }

  #flushSoon(): void {
    if (this.#cancelFlush || this.#isClosed) return
    const { system } = this.#options
    const delayMs = this.#flushedAt + PACE_MS_PER_PEER * this.#links.overlay.peers.length - system.now()
    if (delayMs > 0) {
      this.#cancelFlush = system.arm(delayMs, () => this.#flush())
      return
    }
    // Avoid a timer, because the process would go to sleep, and on a busy machine would have to wait to be scheduled
    // again.
    this.#cancelFlush = () => {}
    system.afterIo(() => this.#isClosed || this.#flush())
  }

  #flush(): void {
    const [outgoing, unrouted, requests] = [this.#outgoing, this.#unrouted, this.#requests]
    this.#outgoing = []
    this.#unrouted = []
    this.#requests = []
    this.#lastOutgoing.clear()
    this.#indexedCount = 0
    this.#cancelFlush?.()
    this.#cancelFlush = undefined
    this.#flushedAt = this.#options.system.now()
    this.#sendLocal(outgoing, requests)
    if (unrouted.length > 0) this.#forward(unrouted, this.#successors(), false)
    if (this.#missed.length > 0) this.#forward(this.#missed.splice(0), this.#successors(), true)
    this.#sendRequests(requests)
  }

  /**
   * Broadcasts local changes. Confirmation requests for members that are reached through a relay are appended to
   * `unsent`.
   */
  #sendLocal(outgoing: readonly Outgoing[], unsent: ConfirmationRequest[]): void {
    const { system, gossip, log } = this.#options
    for (const { changes, pairs, positions } of packBatches(outgoing, system.wallNow())) {
      const before = this.#batchedCount
      const deliveries = new Set<OpenDelivery>()
      this.#inFlight.set(before, deliveries)
      const [from, to] = [Math.max(this.#batchedWrites, log.lastUnbatched), changes.at(-1)!.writeCount]
      this.#batchedWrites = to
      this.#batchedCount += changes.length
      const requests = changes.map((each) => each.requests)
      const gossipable = changes.map(({ change }) => change)
      const isAwaited = this.#sentWaitCount > 0 || requests.some(({ length }) => length > 0)
      const isGossiped = this.#links.hasGossipOnlyMember
      const batch: Batch = {
        pairs,
        isRouted: true,
        mayDetour: true,
        onReceipt: isAwaited ? settling(requests, positions) : undefined,
        awaitsMerge: this.#waits.size > 0,
        open: { deliveries, onChange: this.checkWaits },
        onUnreached: this.#fallback(pairs, () => {
          for (const change of gossipable)
            if (this.#recent.take(change.payload, system.now()) || !isGossiped) gossip(change)
        }),
        onDelivered: (member) => log.delivered(member, from, to),
        onEnd: () => this.#inFlight.delete(before),
      }
      const recipients = this.#tree.broadcast(batch, [this.#links.overlay.everyone])
      for (const own of requests) for (const request of own) if (!recipients.has(request.member)) unsent.push(request)
    }
    this.checkWaits()
  }

  #forward(changes: readonly KvBroadcast[], members: readonly string[], isCatchUp: boolean): void {
    if (members.length === 0) return
    // Do not coalesce by key: the receiver may gossip these changes, and other members recognise a change by its bytes.
    const separate = changes.map(({ key, payload }) => ({ key, payload }))
    for (const { pairs } of packBatches(separate, this.#options.system.wallNow()))
      this.#tree.sendTo({ pairs, isRouted: isCatchUp, isCatchUp, onUnreached: this.#fallback(pairs) }, members)
  }

  #sendRequests(requests: readonly ConfirmationRequest[]): void {
    const byMember = new Map<string, ConfirmationRequest[]>()
    for (const request of requests) byMember.getOrInsert(request.member, []).push(request)
    for (const [member, own] of byMember)
      for (const { changes, pairs, positions } of packBatches(own, this.#options.system.wallNow())) {
        const onReceipt = settling(
          changes.map((request) => [request]),
          positions,
        )
        if (this.#tree.sendTo({ pairs, isRouted: true, onReceipt }, [member]).size === 0) onReceipt(member, undefined)
      }
  }

  /**
   * Returns the next members in name order, up to the first healthy one that forwards changes.
   */
  #successors(): string[] {
    const links = this.#links
    const successors: string[] = []
    for (const member of links.overlay.members.slice(0, MAX_LEAVES)) {
      const link = links.find(member)
      // If some members support only gossip, skip those without a link, because dialling them would mostly fail.
      if (link ? link.status === 'unsupported' : links.hasGossipOnlyMember) continue
      successors.push(member)
      if (link?.canRelay && link.isHealthy) break
    }
    return successors
  }

  /**
   * Returns the handler for a member that may miss a batch: it starts gossip once, and sends the member the pairs as
   * packets.
   */
  #fallback(pairs: Uint8Array, gossip?: () => void): NonNullable<Batch['onUnreached']> {
    const { host, system } = this.#options
    let isGossiped = false
    const gossipOnce = (): void => {
      if (!isGossiped && !this.#isClosed) gossip?.()
      isGossiped = true
    }
    return (member) => {
      const link = member === undefined ? undefined : this.#links.find(member)
      // Gossip-only members get no direct packets, because among Go members zone-aware routing decides which members
      // communicate.
      if (link === undefined || link.status === 'unsupported') return gossipOnce()
      const payloads = payloadsOf(pairs, MAX_HEDGED_PAIRS + 1)
      const isHedged = payloads.length <= MAX_HEDGED_PAIRS
      if (isHedged || !link.isUsable) gossipOnce()
      else system.arm(STALL_CONFIRMATION_MS, () => link.isHealthy || gossipOnce())
      for (const payload of isHedged ? payloads : []) host.sendPacket?.(link.member, payload) // mutant: fallback-packet
    }
  }

  #gossipRecent(payload: Uint8Array): void {
    const change = this.#recent.take(payload, this.#options.system.now())
    if (change) this.#options.gossip(change)
  }

  #maySendAll(pairs: Uint8Array): boolean {
    const reader = new FullStateReader(pairs, MAX_STATE_PAIRS)
    for (let pair = reader.next(); pair; pair = reader.next()) if (!this.#options.maySend(pair.codecId)) return false
    return reader.fault === undefined
  }
}

/** Returns the first `maxCount` encoded pairs of a batch, as views. */
function payloadsOf(pairs: Uint8Array, maxCount: number): Uint8Array[] {
  const reader = new FullStateReader(pairs, maxCount)
  const payloads: Uint8Array[] = []
  while (reader.next()) payloads.push(reader.message)
  return payloads
}

/**
 * Returns a function that resolves a batch's confirmation requests from its receipt. `positions` maps each change to
 * its index in the batch.
 */
const settling =
  (requests: readonly (readonly ConfirmationRequest[])[], positions: readonly number[]) =>
  (member: string, receipt: ReceiptMessage | undefined): void => {
    const refused = new Set(receipt?.refused)
    for (const [index, own] of requests.entries())
      for (const request of own)
        if (request.member === member) request.onSettled(receipt && !refused.has(positions[index]!))
  }
