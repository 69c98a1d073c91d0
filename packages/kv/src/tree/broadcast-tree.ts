/**
 * Broadcast over the overlay (El-Ansary et al., 2003). The sender of a batch splits a range of member names among its
 * peers in that range, and each of them does the same with its subrange. Each member therefore receives the batch once,
 * and every name has a responsible relay even if membership views differ. A relay reports when it has covered its
 * range; otherwise the sender reassigns the range.
 */
import { encodeBatch, FIRST_SYNC_ID, type ReceiptMessage } from '../connections/messages.ts'
import { hopsFor, type NameRange, type Overlay, type Span } from '../connections/overlay.ts'
import type { PeerLinks } from '../connections/peer-links.ts'

/** Maximum number of members sent a batch individually in a range without a relay. Gossip covers the rest. */
export const MAX_LEAVES = 64
/** Maximum number of times a member reassigns a range to another relay. After that, gossip covers the range. */
export const MAX_REROUTES = 3
/** A batch of this size stays in flight until it is merged, which applies backpressure to the sender. */
const LARGE_BATCH_BYTES = 16 * 1024

/** Key-value pairs to broadcast, with callbacks for the outcome. */
export interface Batch {
  /** The pairs, encoded in the full-state layout. */
  readonly pairs: Uint8Array
  /**
   * Whether the broadcast tree covers every member. If false, recipients forward the pairs as if they had arrived by
   * gossip.
   */
  readonly isRouted: boolean
  /** See `PairsMessage.isCatchUp`. */
  readonly isCatchUp?: boolean | undefined
  /**
   * Whether a member that did not acknowledge may be reached indirectly, through a peer outside the batch's name range.
   */
  readonly mayDetour?: boolean | undefined
  /** The member that the batch came from, which is never chosen as an intermediate hop. */
  readonly sender?: string | undefined
  /** If set, each direct recipient is asked for a receipt. Called with the receipt, or `undefined` if none arrived. */
  readonly onReceipt?: ((member: string, receipt: ReceiptMessage | undefined) => void) | undefined
  /**
   * Called when a member may not receive the batch in time. Without a name, it applies to several unspecified members.
   */
  readonly onUnreached?: ((member?: string) => void) | undefined
  /** Called once every target member has received the batch or has been reported to `onUnreached`. */
  readonly onRouted?: (() => void) | undefined
  /** Called for each delivery that ends after a member with a store has acknowledged it. */
  readonly onDelivered?: ((member: string) => void) | undefined
  /** Called when no delivery of the batch is in flight any more. */
  readonly onEnd?: (() => void) | undefined
  /** Asks each direct recipient that is known to have a store for a receipt, so that its delivery ends after its merge. */
  readonly awaitsMerge?: boolean | undefined
  /** The tree keeps the batch's open deliveries in this set, and calls `onChange` when one is overdue or has ended. */
  readonly open?: { readonly deliveries: Set<OpenDelivery>; readonly onChange: () => void } | undefined
}

/** A delivery whose reply is still expected. */
export interface OpenDelivery {
  readonly member: string
  /** Whether other members depend on it. That ends when it is overdue, because its range is then reassigned. */
  isRelayed: boolean
}

/** The progress of one batch at this member. */
interface Broadcast {
  readonly batch: Batch
  readonly recipients: Set<string>
  /** Number of deliveries that have neither finished nor timed out. */
  awaitedCount: number
  inFlightCount: number
}

/** Retry state for a range of member names whose relay did not confirm forwarding in time. */
interface Reroute {
  readonly failed: string
  readonly count: number
}

export class BroadcastTree {
  // Invariant: `#lastReceipt` is below FIRST_SYNC_ID, so that no sync has the same number.
  readonly #links: PeerLinks
  readonly #hasName: boolean
  #lastReceipt: number

  /**
   * `hasName` is true if the store knows the local member's name. Without it the store cannot build a tree, and sends
   * to each member directly.
   */
  constructor(links: PeerLinks, hasName: boolean, lastReceipt: number) {
    this.#links = links
    this.#hasName = hasName
    this.#lastReceipt = lastReceipt
  }

  /**
   * Sends a batch to all members in the given name ranges, through relays where possible. Returns the direct
   * recipients.
   */
  broadcast(batch: Batch, spans: readonly Span[]): ReadonlySet<string> {
    const { overlay } = this.#links
    return this.#run(batch, (broadcast) => {
      for (const span of spans) this.#route(broadcast, overlay, span)
    })
  }

  /** Sends a batch to the named members only. Returns the members that it was queued for. */
  sendTo(batch: Batch, members: readonly string[]): ReadonlySet<string> {
    return this.#run(batch, (broadcast) => this.#sendToLeaves(broadcast, members))
  }

  #run(batch: Batch, send: (broadcast: Broadcast) => void): ReadonlySet<string> {
    // The counts start at 1, so that no callback fires before all deliveries have started.
    const broadcast: Broadcast = { batch, recipients: new Set(), awaitedCount: 1, inFlightCount: 1 }
    send(broadcast)
    stopAwaiting(broadcast)
    endDelivery(broadcast)
    return broadcast.recipients
  }

  #route(broadcast: Broadcast, overlay: Overlay, span: Span, reroute?: Reroute): void {
    const relays = this.#relaysIn(overlay, span, reroute)
    if (relays.length === 0) return this.#sendToLeaves(broadcast, overlay.members.slice(span.start, span.end), reroute)
    for (const [index, position] of relays.entries()) {
      const member = overlay.members[position]!
      const next = relays[index + 1]
      // Each relay covers the members up to the next relay. The first one also covers those before it.
      const from = index === 0 ? span.from : member
      const to = next === undefined ? span.to : overlay.members[next]!
      const size = (next ?? span.end) - (index === 0 ? span.start : position)
      const range: NameRange = { from, to }
      const onOverdue = (isAcknowledged: boolean): void => {
        if (!isAcknowledged) this.#unacknowledged(broadcast, member)
        const current = this.#links.overlay
        const again = { failed: member, count: (reroute?.count ?? 0) + 1 }
        for (const rest of current.spans(range)) this.#route(broadcast, current, rest, again)
      }
      const relayHops = size > 1 ? hopsFor(size - 1) : 0
      if (!this.#deliver(broadcast, member, { range, relayHops, onOverdue })) onOverdue(false)
    }
  }

  /**
   * Selects the relays for a name range, as positions in `members`: its healthy peers or, if there are none, its first
   * eligible member.
   */
  #relaysIn({ members, peers }: Overlay, { start, end }: Span, reroute: Reroute | undefined): number[] {
    if (!this.#hasName || (reroute?.count ?? 0) > MAX_REROUTES) return []
    const mayRelay = (position: number): boolean => {
      const member = members[position]!
      const link = this.#links.find(member)
      const isHealthy = link === undefined || (link.isHealthy && link.canRelay !== false)
      return isHealthy && member !== reroute?.failed
    }
    const relays = peers.filter((position) => position >= start && position < end && mayRelay(position))
    for (let position = start; relays.length === 0 && position < end; position++)
      if (mayRelay(position)) relays.push(position)
    return relays
  }

  #sendToLeaves(broadcast: Broadcast, members: readonly string[], reroute?: Reroute): void {
    const { onUnreached } = broadcast.batch
    if (members.length > MAX_LEAVES) onUnreached?.()
    for (const member of members.slice(0, MAX_LEAVES)) {
      if (member === reroute?.failed) continue
      // Send to a stalled member anyway: it may only be paused, and gossip has much lower throughput.
      const isStalled = this.#links.find(member)?.isStalled
      const onOverdue = isStalled
        ? undefined
        : (isAcknowledged: boolean) => isAcknowledged || this.#unacknowledged(broadcast, member)
      const isSent = this.#deliver(broadcast, member, { relayHops: 0, onOverdue })
      if (isStalled || !isSent) onUnreached?.(member)
    }
  }

  /**
   * Reports a member as unreached and retries through another peer, in case only the direct link is broken. Unlike
   * gossip, this also works for large batches.
   */
  #unacknowledged(broadcast: Broadcast, member: string): void {
    const links = this.#links
    broadcast.batch.onUnreached?.(member)
    const link = links.find(member)
    // A healthy link means that the member's queue is full, and routing through another peer would not help.
    if (!broadcast.batch.mayDetour || !link || link.status === 'unsupported' || link.isHealthy) return
    const mayHelp = (name: string): boolean =>
      name !== broadcast.batch.sender && links.find(name)?.canRelay === true && links.find(name)!.isHealthy
    const helper = links.overlay.peerNames().find(mayHelp)
    // mutant: detour
    if (helper !== undefined)
      this.#deliver(broadcast, helper, { range: { from: member, to: `${member}\0` }, relayHops: 0 })
  }

  #deliver(broadcast: Broadcast, member: string, options: DeliveryOptions): boolean {
    const { range, relayHops, onOverdue } = options
    const { pairs, isRouted, isCatchUp, onReceipt, awaitsMerge, open } = broadcast.batch
    const link = this.#links.find(member)
    const wantsReceipt =
      relayHops > 0 || onReceipt !== undefined || pairs.length >= LARGE_BATCH_BYTES || (awaitsMerge && link?.hasStore)
    if (wantsReceipt) this.#lastReceipt = (this.#lastReceipt % (FIRST_SYNC_ID - 1)) + 1
    const receipt = wantsReceipt ? this.#lastReceipt : 0
    // Do not wait for a member that is known to be slow, because that would delay this relay's receipt to the upstream
    // sender.
    let isAwaited = !link?.isStalled && !link?.isWindowFull
    const finishWaiting = (): void => {
      if (isAwaited) stopAwaiting(broadcast)
      isAwaited = false
    }
    const delivery: OpenDelivery = { member, isRelayed: relayHops > 0 }
    const isSent = this.#links.send(member, {
      payload: encodeBatch(pairs, { isWhole: false, isRouted, isCatchUp, receipt, range }),
      receipt,
      relayHops,
      onOverdue: (isAcknowledged) => {
        onOverdue?.(isAcknowledged)
        finishWaiting()
        delivery.isRelayed = false
        // A member without a store never sends the receipt of a relay.
        if (isAcknowledged) open?.deliveries.delete(delivery)
        open?.onChange()
      },
      onEnd: (answer, isAcknowledged) => {
        if (isAcknowledged && link?.hasStore) broadcast.batch.onDelivered?.(member)
        onReceipt?.(member, answer)
        finishWaiting()
        endDelivery(broadcast)
        open?.deliveries.delete(delivery)
        open?.onChange()
      },
    })
    if (!isSent) return false
    open?.deliveries.add(delivery)
    broadcast.recipients.add(member)
    broadcast.inFlightCount++
    if (isAwaited) broadcast.awaitedCount++
    return true
  }
}

interface DeliveryOptions {
  readonly range?: NameRange
  readonly relayHops: number
  readonly onOverdue?: ((isAcknowledged: boolean) => void) | undefined
}

function stopAwaiting(broadcast: Broadcast): void {
  if (--broadcast.awaitedCount === 0) broadcast.batch.onRouted?.()
}

function endDelivery(broadcast: Broadcast): void {
  if (--broadcast.inFlightCount === 0) broadcast.batch.onEnd?.()
}
