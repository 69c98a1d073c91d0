/**
 * The state of replication to one member: a send window, the deliveries that are overdue, and what is known about the
 * member's ability to relay. The owner supplies the time and does the I/O.
 */
import { Fifo, invariant, sumOf } from '@hearsay/runtime/internal'
import type { AckTimeout } from './ack-timeout.ts'
import type { ReceiptMessage } from './messages.ts'

/**
 * Maximum bytes in flight to one member. A batch is in flight until it is acknowledged and, if it asks for a receipt,
 * merged.
 */
export const MAX_IN_FLIGHT_BYTES = 512 * 1024
/**
 * Maximum bytes of batches queued for one member. Additional batches are dropped, and anti-entropy repairs the member.
 */
export const MAX_QUEUED_BYTES = 4 * 1024 * 1024
/** Memory overhead of a queued batch, in addition to its payload. */
const DELIVERY_OVERHEAD_BYTES = 256
/** A batch that is still in flight after this time counts as lost. */
const DELIVERY_TIMEOUT_MS = 15_000

/** One message for one member. */
export interface Delivery {
  readonly payload: Uint8Array
  /** The id of the receipt to wait for, or 0 if the acknowledgement is enough. */
  readonly receipt: number
  /** Number of hops that the member needs to relay the message to its name range, or 0 if it does not have to relay. */
  readonly relayHops: number
  /** Called at most once, before {@link onEnd}, if the acknowledgement or the relay's receipt times out. */
  readonly onOverdue?: ((isAcknowledged: boolean) => void) | undefined
  /** Called once when the delivery ends, with the receipt if one arrived. */
  readonly onEnd?: ((receipt: ReceiptMessage | undefined, isAcknowledged: boolean) => void) | undefined
}

/** A delivery in the queue of a link, or in flight. */
export interface Pending {
  readonly delivery: Delivery
  sentAt: number
  isAcknowledged: boolean
  isOverdue: boolean
}

/**
 * A link is `new` until its first acknowledgement, and `unsupported` if the member speaks only the memberlist protocol.
 */
export type LinkStatus = 'new' | 'up' | 'down' | 'unsupported'

export class PeerLink {
  readonly member: string
  status: LinkStatus = 'new'
  /** The time of the first acknowledgement. A Go member never sends one. */
  firstUpAt: number | undefined
  /** Whether the member has sent a handshake or a receipt. One without a store only acknowledges. */
  hasStore = false
  /** Whether an acknowledgement is overdue. */
  isStalled = false
  /** Whether the member can relay broadcasts, or `undefined` if that is not known yet. */
  canRelay: boolean | undefined
  /** Time of the next handshake, or `Infinity` if none is scheduled. */
  retryAt = 0
  /** The number of failures since the link was last up, and the time of the first. */
  failureCount = 0
  failingSince: number | undefined
  readonly #timeout: AckTimeout
  readonly #transmit: (pending: Pending) => void
  #queue = new Fifo<Pending>()
  #queuedBytes = 0
  readonly #inFlight = new Set<Pending>()
  #inFlightBytes = 0
  /**
   * When the oldest pending delivery was last acknowledged. Timeouts count from here, so that a backlog is not mistaken
   * for a stall.
   */
  #progressAt = 0

  /** `transmit` sends a payload, and must eventually result in a call of {@link acknowledged} or {@link fail}. */
  constructor(member: string, timeout: AckTimeout, transmit: (pending: Pending) => void) {
    this.member = member
    this.#timeout = timeout
    this.#transmit = transmit
  }

  /** @internal */
  assertInvariants(): void {
    const bytesOf = (all: Iterable<Pending>): number => sumOf(all, ({ delivery }) => sizeOf(delivery))
    invariant(this.#queuedBytes === bytesOf(this.#queue.toArray()), '#queuedBytes is the size of the queue')
    invariant(this.#inFlightBytes === bytesOf(this.#inFlight), '#inFlightBytes is the size of the window')
    invariant(this.#queue.length === 0 || this.isWindowFull, 'deliveries wait only while the window is full')
  }

  /** Whether the link accepts deliveries. */
  get isUsable(): boolean {
    return this.status === 'up' || this.status === 'new'
  }

  /** Whether deliveries are expected to arrive in time. */
  get isHealthy(): boolean {
    return this.isUsable && !this.isStalled
  }

  /** Whether the send window is full, so that further deliveries are queued. */
  get isWindowFull(): boolean {
    return this.#inFlightBytes >= MAX_IN_FLIGHT_BYTES
  }

  get isBusy(): boolean {
    return this.#inFlight.size > 0
  }

  /** Queues a delivery. Returns false, without calling any of its callbacks, if the queue is full. */
  send(delivery: Delivery, now: number): boolean {
    if (this.#queuedBytes > 0 && this.#queuedBytes + sizeOf(delivery) > MAX_QUEUED_BYTES) return false
    this.#queue.push({ delivery, sentAt: now, isAcknowledged: false, isOverdue: false })
    this.#queuedBytes += sizeOf(delivery)
    this.#fillWindow(now)
    return true
  }

  isInFlight(pending: Pending): boolean {
    return this.#inFlight.has(pending)
  }

  acknowledged(pending: Pending, now: number): void {
    this.status = 'up'
    this.firstUpAt ??= now
    this.isStalled = false
    if (!this.#inFlight.has(pending)) return
    if (pending === this.#watched() && pending.delivery.relayHops === 0) this.#progressAt = now
    pending.isAcknowledged = true
    if (pending.delivery.receipt === 0) this.#end(pending, undefined, now)
  }

  receiptArrived(receipt: ReceiptMessage, now: number): void {
    this.hasStore = true
    if (receipt.kind === 'relayed') this.canRelay = true
    for (const pending of this.#inFlight) {
      if (pending.delivery.receipt !== receipt.receipt || receipt.receipt === 0) continue
      if (pending === this.#watched()) this.#progressAt = now
      pending.isAcknowledged = true
      if (pending.delivery.relayHops > 0 && receipt.kind !== 'relayed') {
        this.canRelay = false
        overdue(pending)
      }
      return this.#end(pending, receipt, now)
    }
  }

  /** The time of the next timeout for {@link expire}, or `Infinity` if nothing is in flight. */
  get deadline(): number {
    const [oldest] = this.#inFlight
    return Math.min(
      this.#overdueAt(this.#watched()),
      (oldest?.sentAt ?? Number.POSITIVE_INFINITY) + DELIVERY_TIMEOUT_MS,
    )
  }

  /** Handles the timeouts that are due by `dueBy`. If it returns `lost`, the caller must {@link fail} the link. */
  expire(dueBy: number, now: number): 'overdue' | 'lost' | undefined {
    for (const pending of this.#inFlight) {
      if (pending.sentAt + DELIVERY_TIMEOUT_MS > dueBy) break
      if (!pending.isAcknowledged) return 'lost'
      if (pending.delivery.relayHops > 0) overdue(pending)
      this.#end(pending, undefined, now)
    }
    const watched = this.#watched()
    if (watched === undefined || this.#overdueAt(watched) > dueBy) return undefined
    if (watched.isAcknowledged) this.canRelay = false
    else this.isStalled = true
    for (const pending of [...this.#inFlight, ...this.#queue.toArray()])
      if (pending.delivery.relayHops > 0 || (this.isStalled && !pending.isAcknowledged)) overdue(pending)
    return 'overdue'
  }

  /** Fails every delivery that is queued or in flight. */
  fail(status: 'down' | 'unsupported'): void {
    const lost = [...this.#inFlight, ...this.#queue.toArray()]
    this.status = status
    this.isStalled = false
    this.canRelay = undefined
    this.#inFlight.clear()
    this.#queue = new Fifo()
    this.#inFlightBytes = this.#queuedBytes = 0
    for (const pending of lost) {
      overdue(pending)
      pending.delivery.onEnd?.(undefined, pending.isAcknowledged)
    }
  }

  /** Returns the oldest delivery that is awaiting an acknowledgement or a relay's report, and is not overdue yet. */
  #watched(): Pending | undefined {
    for (const pending of this.#inFlight)
      if (!pending.isOverdue && (!pending.isAcknowledged || pending.delivery.relayHops > 0)) return pending
    return undefined
  }

  #overdueAt(pending: Pending | undefined): number {
    if (pending === undefined) return Number.POSITIVE_INFINITY
    const { payload, relayHops } = pending.delivery
    // A relay reports only after its own timeouts, so allow one more timeout for each hop below it.
    const hops = pending.isAcknowledged ? 1 + relayHops : 1
    return Math.max(pending.sentAt, this.#progressAt) + hops * this.#timeout.of(payload.length) // mutant: ack-timeout
  }

  #end(pending: Pending, receipt: ReceiptMessage | undefined, now: number): void {
    // A callback may have failed the link meanwhile.
    if (!this.#inFlight.delete(pending)) return
    this.#inFlightBytes -= sizeOf(pending.delivery)
    pending.delivery.onEnd?.(receipt, pending.isAcknowledged)
    this.#fillWindow(now)
  }

  #fillWindow(now: number): void {
    while (!this.isWindowFull && this.#queue.length > 0) {
      const pending = this.#queue.shift()!
      this.#queuedBytes -= sizeOf(pending.delivery)
      this.#inFlightBytes += sizeOf(pending.delivery)
      pending.sentAt = now
      this.#inFlight.add(pending)
      this.#transmit(pending)
    }
  }
}

const sizeOf = ({ payload }: Delivery): number => payload.length + DELIVERY_OVERHEAD_BYTES

function overdue(pending: Pending): void {
  if (pending.isOverdue) return
  pending.isOverdue = true
  pending.delivery.onOverdue?.(pending.isAcknowledged)
}
