/**
 * Manages a store's links: tracks membership, sends handshakes to the selected peers, retries with backoff, and runs
 * the timeouts.
 */

import type { Disarm } from '@hearsay/runtime'
import { invariant } from '@hearsay/runtime/internal'
import type { Counters } from '../telemetry/metrics.ts'
import type { KvHost, KvPeers } from '../types/delegate.ts'
import { type KvSystem, randomBelow } from '../types/system.ts'
import { AckTimeout, MAX_ACK_TIMEOUT_MS } from './ack-timeout.ts'
import { GREETING, type ReceiptMessage } from './messages.ts'
import { Overlay } from './overlay.ts'
import { type Delivery, PeerLink, type Pending } from './peer-link.ts'

/** Delay before peers are selected again, so that a burst of membership changes causes one selection. */
const SELECTION_DELAY_MS = 10
/**
 * Handshake delay for the member with the greater name, so that two members do not dial each other at the same time.
 */
const SECOND_GREETER_DELAY_MS = 500
/**
 * Maximum number of new peers that a store connects to concurrently in the background, except in a small cluster. If
 * members that start together dialled all their peers at once, the handshakes would time out in the accept queues, and
 * their retries would keep the cluster overloaded.
 */
export const MAX_OPENING_LINKS = 2
/** Up to this many peers cannot fill an accept queue, and are all greeted at once. */
const FEW_PEERS = 8
/** Time after which an unanswered handshake no longer counts towards {@link MAX_OPENING_LINKS}. */
const OPENING_MS = 2000
/** Backoff for a peer that cannot be reached or has stopped relaying. It doubles with each attempt. */
const FIRST_RETRY_MS = 1000
const MAX_RETRY_MS = 30_000
/**
 * Interval between handshakes with a peer that only gossips or does not relay, since it may have been upgraded in
 * place.
 */
const UPGRADE_CHECK_MS = 300_000
/** Event loop turns per round trip, used to extend acknowledgement timeouts when the event loop is slow. */
const TURNS_PER_ROUND_TRIP = 4
/** Time after which an unreachable live member is reported. A crashed member is declared dead sooner. */
const REPORT_AFTER_MS = 30_000

export interface PeerLinksOptions {
  readonly host: KvHost
  readonly peers: KvPeers
  readonly system: KvSystem
  readonly counters: Counters
  /** Sends a message, and resolves when it is acknowledged. */
  readonly transmit: (member: string, payload: Uint8Array) => Promise<void>
  /** Called when the result of {@link PeerLinks.connected} changes. `added` is the newly connected member, if any. */
  readonly onConnected: (added?: string) => void
  /** Called when a batch is dropped because a member's queue is full. */
  readonly onOverflow: (member: string) => void
}

export class PeerLinks {
  readonly #options: PeerLinksOptions
  readonly #system: KvSystem
  readonly #links = new Map<string, PeerLink>()
  /** Links with deliveries in flight. */
  readonly #busy = new Set<PeerLink>()
  /** The start time of each first handshake that counts towards {@link MAX_OPENING_LINKS}, oldest first. */
  readonly #opening = new Map<PeerLink, number>()
  #overlay: Overlay
  #isStale = true
  /** Number of live members at the last refresh. `#otherCount` excludes the local member. */
  #memberCount = 0
  #otherCount = 0
  #unsupportedCount = 0
  readonly #greetings: Alarm
  readonly #timeouts: Alarm
  readonly #ackTimeout = new AckTimeout()
  /** Timeouts are suspended until this time, because the local event loop was delayed. */
  #graceUntil = 0
  #isClosed = false

  constructor(options: PeerLinksOptions) {
    const { system, host } = options
    this.#options = options
    this.#system = system
    this.#overlay = new Overlay(host.name ?? '', [])
    this.#greetings = new Alarm(system, () => this.#greetPeers())
    // Node runs timers before it reads sockets, and an acknowledgement may be waiting there.
    this.#timeouts = new Alarm(system, (dueAt) => system.afterIo(() => this.#checkTimeouts(dueAt)))
    this.membersChanged()
  }

  /** @internal */
  assertInvariants(): void {
    if (this.#isClosed) return
    for (const link of this.#links.values()) {
      link.assertInvariants()
      invariant(this.#overlay.has(link.member), 'every link is to a member')
      invariant(this.#busy.has(link) === link.isBusy, 'exactly the busy links are watched for timeouts')
    }
  }

  membersChanged(): void {
    this.#isStale = true
    if (!this.#isClosed) this.#greetings.setBy(this.#system.now() + SELECTION_DELAY_MS)
  }

  /** The overlay for the current membership. */
  get overlay(): Overlay {
    // Compare the member count, because membership events arrive late, and the host need not emit them for gossip-only
    // members.
    if (this.#options.host.memberCount() !== this.#memberCount) this.membersChanged()
    if (this.#isStale) this.#refresh()
    return this.#overlay
  }

  /** Whether some member is known to get changes only by gossip. */
  get hasGossipOnlyMember(): boolean {
    return this.overlay.members.length < this.#otherCount || this.#unsupportedCount > 0
  }

  /** Returns the members whose links are up. */
  connected(): string[] {
    return [...this.#links.values()].filter(({ status }) => status === 'up').map(({ member }) => member)
  }

  /**
   * Returns the link to a member. Links exist for selected peers, and for members that messages were exchanged with.
   */
  find(member: string): PeerLink | undefined {
    return this.#links.get(member)
  }

  /**
   * Queues a delivery, connecting if necessary. Returns false, without calling any of its callbacks, if the member is
   * unreachable or its queue is full.
   */
  send(member: string, delivery: Delivery): boolean {
    const link = this.#links.get(member) ?? (this.#overlay.has(member) ? this.#add(member) : undefined)
    if (link === undefined || this.#isClosed) return false
    if (link.isUsable) return this.#enqueue(link, delivery)
    // Only selected peers are retried on a timer. Other members are retried on demand.
    if (link.status === 'down' && link.retryAt <= this.#system.now()) this.#greet(link)
    return false
  }

  /** Handles a member's handshake, which implies that a connection to it is open. */
  greetedBy(member: string): void {
    if (!this.overlay.has(member)) return
    const link = this.#links.get(member) ?? this.#add(member)
    link.canRelay = true
    link.hasStore = true
    if (link.status !== 'up' && !link.isBusy) this.#greet(link)
  }

  receiptArrived(member: string, receipt: ReceiptMessage): void {
    const link = this.find(member)
    link?.receiptArrived(receipt, this.#system.now())
    if (link) this.#watch(link)
  }

  close(): void {
    this.#isClosed = true
    this.#greetings.cancel()
    this.#timeouts.cancel()
  }

  #refresh(): void {
    const { host, peers, onConnected } = this.#options
    this.#isStale = false
    this.#memberCount = host.memberCount()
    this.#otherCount = host.memberNames?.().length ?? this.#memberCount - 1
    const overlay = new Overlay(host.name ?? '', host.isGossipOnly ? [] : peers.names(), this.#overlay)
    this.#overlay = overlay
    const gone = [...this.#links.values()].filter(({ member }) => !overlay.has(member))
    for (const { member } of gone) this.#links.delete(member)
    for (const member of overlay.peerNames()) if (!this.#links.has(member)) this.#add(member)
    for (const link of gone) {
      this.#busy.delete(link)
      link.fail('down')
    }
    if (gone.length === 0) return
    this.#countUnsupported()
    onConnected()
  }

  #add(member: string): PeerLink {
    const link: PeerLink = new PeerLink(member, this.#ackTimeout, (pending) => this.#transmit(link, pending))
    const delayMs = member < (this.#options.host.name ?? '') ? SECOND_GREETER_DELAY_MS : 0
    link.retryAt = this.#system.now() + delayMs
    this.#links.set(member, link)
    return link
  }

  #greetPeers(): void {
    const now = this.#system.now()
    for (const [link, since] of this.#opening) if (since + OPENING_MS <= now) this.#opening.delete(link)
    for (const member of this.overlay.peerNames()) {
      const link = this.#links.get(member)!
      const mustWait = link.status === 'new' && !link.isBusy && this.#opening.size >= MAX_OPENING_LINKS
      if (link.retryAt > now) this.#greetings.setBy(link.retryAt)
      else if (mustWait) this.#greetings.setBy(this.#opening.values().next().value! + OPENING_MS)
      else this.#greet(link)
    }
  }

  /** Sends the handshake message, which opens the connection and detects whether the member can relay. */
  #greet(link: PeerLink): void {
    link.retryAt = Number.POSITIVE_INFINITY
    if (this.#isClosed || (!link.isUsable && link.isBusy)) return
    if (link.status === 'new' && this.#overlay.peers.length > FEW_PEERS) this.#opening.set(link, this.#system.now())
    const onEnd = (): void => {
      const freesSlot = this.#opening.delete(link) && this.#opening.size === MAX_OPENING_LINKS - 1
      if (freesSlot && !this.#isClosed) this.#greetings.setBy(this.#system.now())
      if (link.status !== 'up') return
      // Assume that the member cannot relay until its `relayed` receipt arrives, which may be after the
      // acknowledgement.
      link.canRelay ??= false
      if (!link.canRelay) link.retryAt = Math.min(link.retryAt, this.#system.now() + UPGRADE_CHECK_MS)
      this.#greetings.setBy(link.retryAt)
    }
    this.#enqueue(link, { payload: GREETING, receipt: 0, relayHops: 0, onEnd })
  }

  #enqueue(link: PeerLink, delivery: Delivery): boolean {
    if (!link.send(delivery, this.#system.now())) {
      this.#options.onOverflow(link.member)
      return false
    }
    this.#watch(link)
    return true
  }

  #transmit(link: PeerLink, pending: Pending): void {
    const isCurrent = (): boolean => !this.#isClosed && this.find(link.member) === link
    const { peers, transmit } = this.#options
    const connectionId = peers.connectionId?.(link.member)
    transmit(link.member, pending.delivery.payload).then(
      () => {
        if (!isCurrent()) return
        // As in Karn's algorithm, skip the RTT sample if the delivery waited for a new connection. It would inflate the
        // timeout of all links.
        // mutant: same-connection
        if (peers.connectionId?.(link.member) === connectionId)
          this.#ackTimeout.sample(this.#system.now() - pending.sentAt, this.#overlay.peers.length)
        this.#acknowledged(link, pending)
      },
      (error: unknown) => {
        if (isCurrent() && link.isInFlight(pending)) this.#failed(link, error)
      },
    )
  }

  #acknowledged(link: PeerLink, pending: Pending): void {
    const { status, member } = link
    const now = this.#system.now()
    link.acknowledged(pending, now)
    this.#watch(link)
    if (status === 'up') return
    link.failureCount = 0
    link.failingSince = undefined
    if (status === 'unsupported') this.#countUnsupported()
    this.#options.onConnected(member)
  }

  #failed(link: PeerLink, error: unknown): void {
    const { status, member } = link
    const { code, message = String(error) } = Object(error) as { readonly code?: unknown; readonly message?: string }
    const now = this.#system.now()
    if (code === 'NOT_SUPPORTED') link.retryAt = now + UPGRADE_CHECK_MS
    else {
      link.retryAt = now + this.#backoffMs(link.failureCount++)
      link.failingSince ??= now
      if (now - link.failingSince >= REPORT_AFTER_MS) this.#options.peers.onUnreachable?.(member, message)
    }
    this.#greetings.setBy(link.retryAt)
    link.fail(code === 'NOT_SUPPORTED' ? 'unsupported' : 'down')
    this.#watch(link)
    if (status === 'unsupported' || link.status === 'unsupported') this.#countUnsupported()
    if (status === 'up') this.#options.onConnected()
  }

  /** Returns an exponential backoff with jitter, so that members do not retry in step after an outage. */
  #backoffMs(attempts: number): number {
    const delayMs = Math.min(FIRST_RETRY_MS * 2 ** attempts, MAX_RETRY_MS)
    return delayMs / 2 + randomBelow(delayMs / 2, this.#system.random)
  }

  #countUnsupported(): void {
    this.#unsupportedCount = [...this.#links.values()].filter(({ status }) => status === 'unsupported').length
  }

  #watch(link: PeerLink): void {
    if (link.isBusy) {
      this.#busy.add(link)
      if (!this.#isClosed) this.#timeouts.setBy(Math.max(link.deadline, this.#graceUntil))
    } else if (this.#busy.delete(link) && this.#busy.size === 0) this.#timeouts.cancel()
  }

  #checkTimeouts(dueAt: number): void {
    if (this.#isClosed) return
    const now = this.#system.now()
    // If this timer fired late, the local process was paused or overloaded, so extend the timeouts instead of marking
    // peers as stalled.
    const graceMs = Math.min(TURNS_PER_ROUND_TRIP * Math.max(0, now - dueAt), MAX_ACK_TIMEOUT_MS)
    this.#graceUntil = now + graceMs
    for (const link of [...this.#busy]) {
      const outcome = link.expire(now - graceMs, now)
      if (!this.#links.has(link.member)) continue
      if (outcome === 'lost') this.#failed(link, new Error('a batch of changes was not acknowledged in time'))
      else if (outcome === 'overdue') {
        this.#options.counters.peerTimeouts++
        // Schedule a handshake with a relay that has stopped sending receipts. It is used again once it responds.
        if (link.canRelay === false) link.retryAt = Math.min(link.retryAt, now + FIRST_RETRY_MS)
        this.#greetings.setBy(link.retryAt)
      }
      this.#watch(link)
    }
  }
}

/** One timer for the earliest of several deadlines. */
class Alarm {
  // Invariant: `#disarm` is set while `#at` is finite.
  readonly #system: KvSystem
  readonly #ring: (dueAt: number) => void
  #at = Number.POSITIVE_INFINITY
  #disarm: Disarm | undefined

  constructor(system: KvSystem, ring: (dueAt: number) => void) {
    this.#system = system
    this.#ring = ring
  }

  /** Sets the alarm to `at`, unless it is already set to an earlier time. */
  setBy(at: number): void {
    if (at >= this.#at) return
    this.cancel()
    this.#at = at
    const now = this.#system.now()
    this.#disarm = this.#system.arm(Math.max(0, at - now), () => {
      this.#at = Number.POSITIVE_INFINITY
      this.#ring(Math.max(at, now))
    })
  }

  cancel(): void {
    this.#disarm?.()
    this.#at = Number.POSITIVE_INFINITY
  }
}
