/** The output of the state machine: its effects, and packets filled with messages and queued broadcasts. */

import { type PacketMessage, Part, type StreamMessage } from '@hearsay/wire'
import { MAX_COMPOUND_PARTS, MAX_PART_BYTES } from '@hearsay/wire/internal'
import { snapshot } from '../table/member-table.ts'
import type { Effect, ExchangeId } from '../types/inputs-effects.ts'
import { type Evidence, type MemberEvent, NO_PEER, type PeerIndex, type PeerTable } from '../types/members.ts'
import type { Policy } from '../types/policy.ts'
import type { Tuning } from '../types/tuning.ts'
import { type BroadcastQueue, type Cutoffs, NO_CUTOFFS, type TransmitLimits, transmitLimit } from './broadcast-queue.ts'

/** Bytes for the header of a compound message, for the length of each part, and for a checksum. */
const COMPOUND_BYTES = 2
const PART_BYTES = 2
const CHECKSUM_BYTES = 5
/** Members with this protocol version or a later one understand checksums. */
const CHECKSUM_PROTOCOL = 5

/**
 * Bytes sent to one member in a gossip round, after which it gets no further packet. A Go member on Linux has a 200 KiB
 * receive buffer by default, and receives gossip from about three members per round.
 */
export const MAX_BURST_BYTES = 20 * 1024

/**
 * Most live members among which gossip targets are chosen round-robin and every broadcast is sent to all. With
 * memberlist's four random targets, one change in twenty misses one of eight members, which must then wait for a
 * push/pull. From ten members on, the transmit limit doubles.
 */
export const SMALL_CLUSTER = 9

/** Transmissions of a broadcast in a small cluster, beyond one for each peer. */
const SPARE_TRANSMITS = 3

const CONTROL_ONLY: Cutoffs = { ...NO_CUTOFFS, local: 0, relayed: 0, user: 0 }

/** The size limits of a packet. */
export interface PacketSpace {
  /** The transport's packet budget, in bytes. */
  readonly budgetBytes: number
  /**
   * Size up to which messages are combined in a packet, at most `budgetBytes`. Only a single message exceeds it.
   * Default `budgetBytes`.
   */
  readonly fillBytes?: number | undefined
  /** Returns the label and encryption overhead in bytes. Called for each packet, since keys can change. */
  readonly overheadBytes: () => number
}

/** Shared empty effect list. It must never be modified. */
const nothing: Effect[] = []

/** Collects the effects of one input in order, and puts messages into packets. */
export class Outbox {
  // Invariant: empty between inputs.
  #effects = nothing
  #lastExchange = 0
  readonly #space: PacketSpace
  readonly #table: PeerTable
  readonly #queue: BroadcastQueue
  readonly #gossip: Tuning['gossip']
  readonly #policy: Policy

  /** With `promptGossip`, the transmit limit in small clusters is raised so that a broadcast reaches every member. */
  constructor(space: PacketSpace, table: PeerTable, queue: BroadcastQueue, gossip: Tuning['gossip'], policy: Policy) {
    this.#space = space
    this.#table = table
    this.#queue = queue
    this.#gossip = gossip
    this.#policy = policy
  }

  /** Returns the effects and empties the outbox. */
  drain(): readonly Effect[] {
    const effects = this.#effects
    this.#effects = nothing
    return effects
  }

  push(effect: Effect): void {
    // Most inputs have one effect, and pushing to an empty array would allocate excess capacity.
    if (this.#effects === nothing) this.#effects = [effect]
    else this.#effects.push(effect)
  }

  ignored(reason: string, from?: string, times = 1): void {
    this.push(times === 1 ? { kind: 'ignored', reason, from } : { kind: 'ignored', reason, from, times })
  }

  event(type: MemberEvent['type'], peer: PeerIndex, evidence: Evidence, claimedBy?: string): void {
    const member = snapshot(this.#table, peer)
    const event: MemberEvent =
      claimedBy === undefined ? { type, member, evidence } : { type, member, evidence, claimedBy }
    this.push({ kind: 'event', event })
  }

  /** Sends a message on a new stream, and returns the stream's ID. Only a user message gets no reply. */
  openStream(to: string, message: StreamMessage, timeoutMs: number): ExchangeId {
    const exchange = ++this.#lastExchange
    this.push({ kind: 'open-stream', exchange, to, message, expectReply: message.type !== 'user', timeoutMs })
    return exchange
  }

  /** The current transmit limits, which depend on the cluster size. */
  get limits(): TransmitLimits {
    const { retransmitMultiplier } = this.#gossip
    const relayed = transmitLimit(retransmitMultiplier, this.#table.liveCount)
    // Slightly more than the number of peers, since broadcasts piggybacked on probes may go to members that already
    // have them.
    const all = this.#reachesAll ? this.#table.liveCount - 1 + SPARE_TRANSMITS : 0
    const own = Math.max(relayed, all)
    const control = Math.max(transmitLimit(retransmitMultiplier, this.#table.size), all)
    return { control, local: own, relayed, user: own }
  }

  /** Whether each broadcast is meant to be sent to every live member. */
  get #reachesAll(): boolean {
    return this.#policy.promptGossip && this.#table.liveCount <= SMALL_CLUSTER
  }

  /** Size of the largest message that fits a packet to any member. */
  get maxPartBytes(): number {
    return this.#freeBytes(true, this.#space.budgetBytes) - PART_BYTES
  }

  /** Size of the largest broadcast that is gossiped together with others. */
  get maxGossipedPartBytes(): number {
    return this.#freeBytes(true) - PART_BYTES
  }

  /** Sends exactly these messages, in order and in as few packets as possible. */
  send(to: string, messages: readonly PacketMessage[], lane: 'probe' | 'gossip'): void {
    const checksum = this.#supportsChecksum(this.#table.findEndpoint(to))
    let parts: Part[] = []
    let sizeBytes = 0
    for (const message of messages) {
      const part = new Part(message)
      if (parts.length > 0 && sizeBytes + part.sizeBytes + PART_BYTES > this.#freeBytes(checksum)) {
        this.#packet(to, checksum, parts, lane)
        parts = []
        sizeBytes = 0
      }
      parts.push(part)
      sizeBytes += part.sizeBytes + PART_BYTES
    }
    this.#packet(to, checksum, parts, lane)
  }

  /** Sends a probe message with the broadcasts that fit. A `companion` is always sent, if necessary by itself. */
  sendWithBroadcasts(to: string, message: PacketMessage, companion?: PacketMessage): void {
    const supportsChecksum = this.#supportsChecksum(this.#table.findEndpoint(to))
    // memberlist looks up the recipient by using its IP address as the name, which rarely matches.
    const checksum = this.#policy.checkedProbes ? supportsChecksum : this.#supportsChecksum(this.#table.find(ipOf(to)))
    const base = new Part(message)
    const parts = [base]
    if (!companion && this.#queue.isEmpty) return this.#packet(to, checksum, parts, 'probe')
    let room = this.#freeBytes(supportsChecksum || checksum) - base.sizeBytes - PART_BYTES
    if (companion) {
      const beside = new Part(companion)
      if (beside.sizeBytes + PART_BYTES > room) this.#packet(to, checksum, [beside], 'probe')
      else {
        parts.push(beside)
        room -= beside.sizeBytes + PART_BYTES
      }
    }
    if (!this.#queue.isEmpty) parts.push(...this.#broadcasts(room, MAX_COMPOUND_PARTS - parts.length))
    this.#packet(to, checksum, parts, 'probe')
  }

  /**
   * Sends the queued broadcasts that fit: one packet, or several if `gossipBursts` is enabled and the queue is long.
   */
  gossip(to: string, peer: PeerIndex): void {
    const checksum = this.#supportsChecksum(peer)
    for (const parts of this.#takeRound(checksum, NO_CUTOFFS)) this.#packet(to, checksum, parts, 'gossip')
  }

  /**
   * Sends a dead member its own dead message instead of broadcasts. Membership messages still count as transmitted:
   * otherwise a partitioned member would retain its dead messages about all peers, and spread them when the partition
   * heals. So do payloads, unless `keepsPayloads` is set.
   */
  accuse(to: string, peer: PeerIndex, keepsPayloads: boolean): void {
    const table = this.#table
    const cutoffs = keepsPayloads ? CONTROL_ONLY : NO_CUTOFFS
    if ([...this.#takeRound(this.#supportsChecksum(peer), cutoffs)].length === 0) return
    const from = table.name(table.selfIndex)
    this.send(to, [{ type: 'dead', incarnation: table.evidence(peer), node: table.name(peer), from }], 'gossip')
  }

  /** Takes the broadcasts for one target from the queue, packet by packet. */
  #takeRound(checksum: boolean, cutoffs: Cutoffs): Iterable<readonly Part[]> {
    const burstBytes = this.#policy.gossipBursts ? MAX_BURST_BYTES : 0
    const { userShare } = this.#gossip
    const room = this.#freeBytes(checksum)
    return this.#queue.fillSeveral(burstBytes, room, PART_BYTES, MAX_COMPOUND_PARTS, userShare, this.limits, cutoffs)
  }

  #broadcasts(room: number, maxParts: number): readonly Part[] {
    const { userShare, intervalMs, nodes } = this.#gossip
    const store = this.#policy.pacedGossip ? 0 : Infinity
    // No recipient forwards an application's broadcast, so probes must leave the rounds one transmission for each peer.
    const user = this.#reachesAll && intervalMs > 0 && nodes > 0 ? SPARE_TRANSMITS : Infinity
    const cutoffs = { control: Infinity, local: store, relayed: store, user }
    return this.#queue.fill(room, PART_BYTES, maxParts, userShare, this.limits, cutoffs)
  }

  /** Returns the bytes available in a packet for parts and their length prefixes. */
  #freeBytes(checksum: boolean, packetBytes = this.#space.fillBytes ?? this.#space.budgetBytes): number {
    return packetBytes - this.#space.overheadBytes() - COMPOUND_BYTES - (checksum ? CHECKSUM_BYTES : 0)
  }

  #packet(to: string, checksum: boolean, parts: readonly Part[], lane: 'probe' | 'gossip'): void {
    // A compound message has 16 bits for the length of a part. Longer ones are sent alone.
    const rest = parts.some(isLarge) ? parts.filter((part) => !isLarge(part)) : parts
    if (rest.length > 0) this.push({ kind: 'send-packet', to, parts: rest, checksum, lane })
    if (rest !== parts)
      for (const part of parts) if (isLarge(part)) this.push({ kind: 'send-packet', to, parts: [part], checksum, lane })
  }

  /** Returns whether a member supports checksums. Unknown members are assumed not to. */
  #supportsChecksum(peer: PeerIndex): boolean {
    return peer !== NO_PEER && (this.#table.versions(peer)?.protocolMax ?? 0) >= CHECKSUM_PROTOCOL
  }
}

/** The IP address of an endpoint, an IPv6 address without brackets. */
const ipOf = (endpoint: string): string => endpoint.slice(0, endpoint.lastIndexOf(':')).replace(/^\[|\]$/g, '')

const isLarge = (part: Part): boolean => part.sizeBytes > MAX_PART_BYTES
