/**
 * Gossip: what goes into packets, when a change is sent, and to which members. `Outbox` fills packets with queued
 * broadcasts, `Gossip` sends them in rounds, `pickPeers` chooses random targets, and `ZoneRouting` restricts them by
 * zones.
 */
import { MAX_COMPOUND_PARTS, MAX_PART_BYTES, type PacketMessage, Part } from '@hearsay/wire'
import type { Effect } from '../contract/inputs-effects.ts'
import {
  type Evidence,
  isLive,
  type MemberEvent,
  NO_PEER,
  type PeerIndex,
  type PeerTable,
} from '../contract/members.ts'
import type { Policy } from '../contract/policy.ts'
import type { Tuning } from '../contract/tuning.ts'
import type { Context } from '../status/context.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import { snapshot } from '../table/member-table.ts'
import { type BroadcastQueue, type TransmitLimits, transmitLimit } from './broadcast-queue.ts'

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
 * Largest cluster in which gossip targets are chosen round-robin and every broadcast is sent to all members. With
 * memberlist's four random targets, one change in twenty misses one of eight members, which must then wait for a
 * push/pull. From ten members on, the transmit limit doubles.
 */
const SMALL_CLUSTER = 9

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
  #effects = nothing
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

  /** The current transmit limits, which depend on the cluster size. */
  get limits(): TransmitLimits {
    const { retransmitMultiplier } = this.#gossip
    const relayed = transmitLimit(retransmitMultiplier, this.#table.liveCount)
    // Slightly more than the number of peers, since broadcasts piggybacked on probes may go to members that already
    // have them.
    const all = this.#policy.promptGossip && this.#table.size <= SMALL_CLUSTER ? this.#table.liveCount + 2 : 0
    const own = Math.max(relayed, all)
    const control = Math.max(transmitLimit(retransmitMultiplier, this.#table.size), all)
    return { control, local: own, relayed, user: own }
  }

  /** Size of the largest message that fits a packet to any member. */
  get maxPartBytes(): number {
    return this.#freeBytes(true, this.#space.budgetBytes) - PART_BYTES
  }

  /** Size of the largest broadcast that is gossiped together with others. */
  get maxGossipedPartBytes(): number {
    return this.#freeBytes(true) - PART_BYTES
  }

  /** Sends exactly these messages, in several packets if they do not fit one. */
  send(to: string, messages: readonly PacketMessage[], lane: 'probe' | 'gossip'): void {
    const parts = messages.map((message) => new Part(message))
    const checksum = this.#supportsChecksum(this.#table.findEndpoint(to))
    const sizeBytes = parts.reduce((sum, part) => sum + part.sizeBytes + PART_BYTES, 0)
    if (parts.length === 1 || sizeBytes <= this.#freeBytes(checksum)) this.#packet(to, checksum, parts, lane)
    else for (const part of parts) this.#packet(to, checksum, [part], lane)
  }

  /** Sends a message, with as many broadcasts as fit. A `companion` is always sent, if necessary in its own packet. */
  sendWithBroadcasts(to: string, message: PacketMessage, lane: 'probe' | 'gossip', companion?: PacketMessage): void {
    const supportsChecksum = this.#supportsChecksum(this.#table.findEndpoint(to))
    // memberlist looks up the recipient by using its IP address as the name, which rarely matches.
    const checksum = this.#policy.checkedProbes ? supportsChecksum : this.#supportsChecksum(this.#table.find(ipOf(to)))
    const base = new Part(message)
    const parts = [base]
    if (!companion && this.#queue.isEmpty) return this.#packet(to, checksum, parts, lane)
    let room = this.#freeBytes(supportsChecksum || checksum) - base.sizeBytes - PART_BYTES
    if (companion) {
      const beside = new Part(companion)
      if (beside.sizeBytes + PART_BYTES > room) this.#packet(to, checksum, [beside], lane)
      else {
        parts.push(beside)
        room -= beside.sizeBytes + PART_BYTES
      }
    }
    if (!this.#queue.isEmpty) parts.push(...this.#broadcasts(room, MAX_COMPOUND_PARTS - parts.length))
    this.#packet(to, checksum, parts, lane)
  }

  /**
   * Sends the queued broadcasts that fit: one packet, or several if `gossipBursts` is enabled and the queue is long.
   */
  gossip(to: string, peer: PeerIndex): void {
    const checksum = this.#supportsChecksum(peer)
    for (const parts of this.#takeRound(checksum)) this.#packet(to, checksum, parts, 'gossip')
  }

  /**
   * Sends a dead member its own dead message instead of broadcasts. The broadcasts still count as transmitted:
   * otherwise a partitioned member would retain its dead messages about all peers, and spread them when the partition
   * heals.
   */
  accuse(to: string, peer: PeerIndex): void {
    const table = this.#table
    if ([...this.#takeRound(this.#supportsChecksum(peer))].length === 0) return
    const from = table.name(table.selfIndex)
    this.send(to, [{ type: 'dead', incarnation: table.evidence(peer), node: table.name(peer), from }], 'gossip')
  }

  /** Takes the broadcasts for one target from the queue, packet by packet. */
  #takeRound(checksum: boolean): Iterable<readonly Part[]> {
    const burstBytes = this.#policy.gossipBursts ? MAX_BURST_BYTES : 0
    const { userShare } = this.#gossip
    const room = this.#freeBytes(checksum)
    return this.#queue.fillSeveral(burstBytes, room, PART_BYTES, MAX_COMPOUND_PARTS, userShare, this.limits)
  }

  #broadcasts(room: number, maxParts: number): readonly Part[] {
    return this.#queue.fill(room, PART_BYTES, maxParts, this.#gossip.userShare, this.limits, this.#policy.pacedGossip)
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

/** Delay before the first gossip round after an idle period, so that changes that arrive together are batched. */
export const PROMPT_GOSSIP_MS = 5

/**
 * Sends broadcasts in rounds at multiples of the interval, skipping rounds with nothing to send. With `promptGossip`,
 * the first round after an idle period runs almost immediately, and the next is skipped if it would follow within half
 * an interval. The number of rounds does not increase, but a change takes only milliseconds per hop.
 */
export class Gossip {
  readonly #context: Context
  /** The time of one regular round. All others are offset from it by multiples of the interval. */
  #phaseMs = NEVER
  #tickAt = NEVER
  /** Earliest time for the next round: half an interval after the latest one. */
  #notBeforeMs = 0
  #rounds = 0
  /** The latest round in which each member was a target, in a small cluster. */
  readonly #latestRounds = new Map<PeerIndex, number>()

  constructor(context: Context) {
    this.#context = context
  }

  /** With `trueStagger` the phase is random. In memberlist the first round comes one interval after the start. */
  start(now: number): void {
    const { tuning, policy, random } = this.#context
    const { intervalMs, nodes } = tuning.gossip
    if (intervalMs > 0 && nodes > 0) this.#phaseMs = now + (policy.trueStagger ? intervalMs * random() : intervalMs)
  }

  stop(): void {
    this.#phaseMs = NEVER
    this.#tickNext(NEVER)
  }

  /** Schedules a round unless one is already scheduled. Call it whenever the queue is not empty. */
  wake(now: number): void {
    if (this.#tickAt !== NEVER || this.#phaseMs === NEVER) return
    const { promptGossip, pacedGossip } = this.#context.policy
    const isPrompt = promptGossip && !pacedGossip && now >= this.#notBeforeMs
    this.#tickNext(isPrompt ? now + PROMPT_GOSSIP_MS : this.#roundAfter(now))
  }

  /** Runs one gossip round. Packets are filled from the queue separately for each target. */
  tick(now: number): void {
    const { tuning, policy, queue, table, out } = this.#context
    for (const target of this.#targets(now)) {
      const to = table.endpoint(target)
      const isWithheld = policy.guardedGossip === true && !isLive(table, target)
      // mutant: guard-gossip
      if (isWithheld) out.accuse(to, target)
      else out.gossip(to, target)
      this.#sendOversize(to, isWithheld)
    }
    if (policy.promptGossip) this.#notBeforeMs = now + tuning.gossip.intervalMs / 2
    this.#tickNext(queue.isEmpty ? NEVER : this.#roundAfter(now))
  }

  #targets(now: number): readonly PeerIndex[] {
    const { tuning, policy, table, random, routing } = this.#context
    const { nodes } = tuning.gossip
    const isTarget = (peer: PeerIndex): boolean => this.#isTarget(peer, now)
    if (!policy.promptGossip || routing || table.size > SMALL_CLUSTER)
      return pickForRound(table, nodes, isTarget, random, routing)
    const latest = (peer: PeerIndex): number => this.#latestRounds.get(peer) ?? 0
    const targets = pickPeers(table, table.size, isTarget, random)
      .sort((a, b) => latest(a) - latest(b))
      .slice(0, nodes)
    this.#rounds++
    for (const target of targets) this.#latestRounds.set(target, this.#rounds)
    return targets
  }

  /**
   * Returns whether a member is a gossip target. Recently dead members are included, so that they can refute a false
   * declaration.
   */
  #isTarget(peer: PeerIndex, now: number): boolean {
    const { table, tuning } = this.#context
    if (peer === table.selfIndex) return false
    return (
      isLive(table, peer) ||
      // mutant: gossip-to-the-dead
      (table.status(peer) === 'dead' && now - table.statusSinceMs(peer) <= tuning.gossip.toTheDeadMs)
    )
  }

  /**
   * Sends each broadcast that exceeds the packet size on its own stream. Streams cannot carry membership messages, so
   * an oversized one is sent alone in a packet.
   */
  #sendOversize(to: string, isWithheld: boolean): void {
    const { queue, out, tuning } = this.#context
    if (!queue.mayHoldOversize(out.maxGossipedPartBytes)) return
    const sent = new Set<number>()
    for (;;) {
      const item = queue.takeOversize(out.maxGossipedPartBytes, out.limits, sent)
      if (!item) return
      sent.add(item.id)
      if (isWithheld) continue
      if (item.part.message.type !== 'user') {
        if (item.sizeBytes <= out.maxPartBytes) out.send(to, [item.part.message], 'gossip')
        continue
      }
      out.push({
        kind: 'open-stream',
        exchange: this.#context.nextExchange(),
        to,
        message: item.part.message,
        expectReply: false,
        timeoutMs: tuning.streamTimeoutMs,
      })
    }
  }

  #tickNext(at: number): void {
    this.#tickAt = at
    this.#context.deadlines.set(deadlineOrder.gossip, at)
  }

  /** Returns the time of the next regular round. Missed rounds are skipped. */
  #roundAfter(now: number): number {
    const { intervalMs } = this.#context.tuning.gossip
    const phaseMs = this.#phaseMs
    const after = Math.max(now, this.#notBeforeMs)
    return after < phaseMs ? phaseMs : phaseMs + (Math.floor((after - phaseMs) / intervalMs) + 1) * intervalMs
  }
}

/** Restricts the targets of one gossip or push/pull round. */
export interface RoundChoice {
  /** Returns whether a member is eligible for random selection. Its status is checked separately. */
  isCandidate(peer: PeerIndex): boolean
  /** A member to select first if its status allows, or `NO_PEER` for none. */
  readonly preferred: PeerIndex
}

/**
 * Restricts the targets of gossip and periodic push/pulls. Does not apply to probes, indirect pings, joins or
 * explicitly requested push/pulls.
 */
export interface Routing {
  choose(table: PeerTable, random: () => number): RoundChoice
}

/** Selects the targets of a round like {@link pickPeers}, subject to the routing restrictions. */
export function pickForRound(
  table: PeerTable,
  count: number,
  eligible: (index: PeerIndex) => boolean,
  random: () => number,
  routing: Routing | undefined,
): PeerIndex[] {
  if (routing === undefined) return pickPeers(table, count, eligible, random)
  const choice = routing.choose(table, random)
  const { preferred } = choice
  const first = preferred !== NO_PEER && eligible(preferred) ? [preferred] : []
  const rest = (peer: PeerIndex): boolean => peer !== first[0] && eligible(peer) && choice.isCandidate(peer)
  return [...first, ...pickPeers(table, count - first.length, rest, random)]
}

/** Tables up to this size are always scanned in full instead of sampled. */
const SMALL_TABLE = 16
/** Random draws per requested member before falling back to a full scan. */
const DRAWS_EACH = 8

/**
 * Chooses `count` distinct members at random, or all if fewer are eligible. Each ordered choice is equally likely. When
 * eligible members are rare it reads the whole table, so that it never misses one.
 */
export function pickPeers(
  table: PeerTable,
  count: number,
  eligible: (index: PeerIndex) => boolean,
  random: () => number,
): PeerIndex[] {
  const chosen: PeerIndex[] = []
  const { capacity } = table
  // Rejection sampling is uniform over the remaining members, so a full scan can complete the selection without bias.
  if (capacity > SMALL_TABLE)
    for (let draws = count * DRAWS_EACH; draws > 0 && chosen.length < count; draws--) {
      const index = Math.floor(random() * capacity)
      if (table.has(index) && eligible(index) && !chosen.includes(index)) chosen.push(index)
    }
  if (chosen.length < count) pickFromAll(table, count, eligible, random, chosen)
  return chosen
}

/** Reservoir sampling, then a shuffle, since the reservoir keeps early members in early positions. */
function pickFromAll(
  table: PeerTable,
  count: number,
  eligible: (index: PeerIndex) => boolean,
  random: () => number,
  chosen: PeerIndex[],
): void {
  const first = chosen.length
  const before = chosen.slice()
  let seen = 0
  for (let index = 0; index < table.capacity; index++) {
    if (!table.has(index) || !eligible(index) || before.includes(index)) continue
    seen++
    if (chosen.length < count) chosen.push(index)
    else {
      const slot = first + Math.floor(random() * seen)
      if (slot < count) chosen[slot] = index
    }
  }
  for (let at = chosen.length - 1; at > first; at--) {
    const other = first + Math.floor(random() * (at - first + 1))
    const kept = chosen[at]!
    chosen[at] = chosen[other]!
    chosen[other] = kept
  }
}

/** Role numbers, as dskit encodes them in metadata. Unknown numbers are preserved and treated as `member`. */
export const ZoneRole = { member: 1, bridge: 2 } as const
/** Maximum length of a zone name, in UTF-8 bytes. */
export const MAX_ZONE_BYTES = 16

const VERSION = 1
const HEADER_BYTES = 3

/** The zone of a member, and whether it gossips to other zones. */
export interface ZonePlace {
  /** The zone name, or an empty string if it is unknown. */
  readonly zone: string
  /** A {@link ZoneRole} value. */
  readonly role: number
}

const unknownPlace: ZonePlace = { zone: '', role: ZoneRole.member }
const utf8 = new TextEncoder()
const text = new TextDecoder()

/**
 * Encodes a zone and role as member metadata. `tail` holds application data, which dskit ignores. The zone must satisfy
 * {@link isZone}.
 */
export function encodeZoneMeta({ zone, role }: ZonePlace, tail: Uint8Array = new Uint8Array(0)): Uint8Array {
  const name = utf8.encode(zone)
  const meta = new Uint8Array(HEADER_BYTES + name.length + tail.length)
  meta.set([VERSION, role, name.length])
  meta.set(name, HEADER_BYTES)
  meta.set(tail, HEADER_BYTES + name.length)
  return meta
}

/** Decodes the zone and role from member metadata. Metadata in any other format yields an unknown zone. */
export function decodeZoneMeta(meta: Uint8Array): ZonePlace {
  if (meta.length < HEADER_BYTES || meta[0] !== VERSION) return unknownPlace
  const [role, length] = [meta[1]!, meta[2]!]
  const isComplete = length > 0 && meta.length >= HEADER_BYTES + length
  return { role, zone: isComplete ? text.decode(meta.subarray(HEADER_BYTES, HEADER_BYTES + length)) : '' }
}

/** Returns the part of the metadata that belongs to the application: all of it, unless it starts with a zone. */
export const afterZoneMeta = (meta: Uint8Array): Uint8Array =>
  meta.length >= HEADER_BYTES && meta[0] === VERSION ? meta.subarray(HEADER_BYTES + meta[2]!) : meta

/** Returns whether `zone` is a valid zone name: 1 to 16 bytes. */
export const isZone = (zone: string): boolean => zone !== '' && utf8.encode(zone).length <= MAX_ZONE_BYTES

/** Counters of a {@link ZoneRouting}. */
export interface ZoneRoutingMetrics {
  /** Rounds for which targets were selected. */
  readonly choices: number
  /** Rounds that were unrestricted because a zone had no live bridge. Counted only after the member has joined. */
  readonly skipped: number
}

const noRestriction: RoundChoice = { isCandidate: () => true, preferred: NO_PEER }

/**
 * Zone-aware gossip: members gossip within their zone, and only bridges gossip to the bridges of other zones. When a
 * zone has no live bridge, there is no restriction.
 */
export class ZoneRouting implements Routing {
  readonly #own: ZonePlace
  /** Whether the member has tried its seeds. Until then, a missing bridge is expected. */
  hasJoined = false
  #choices = 0
  #skipped = 0

  /** `own` is the zone and role that the local member announces. */
  constructor(own: ZonePlace) {
    this.#own = own
  }

  get metrics(): ZoneRoutingMetrics {
    return { choices: this.#choices, skipped: this.#skipped }
  }

  choose(table: PeerTable, random: () => number): RoundChoice {
    this.#choices++
    const places = new Map<PeerIndex, ZonePlace>()
    const bridged = new Set<string>()
    const inhabited = new Set<string>()
    for (let peer = 0; peer < table.capacity; peer++) {
      // In dskit, dead and left members also count until they are forgotten, and turn the restriction off.
      if (!table.has(peer) || !isLive(table, peer)) continue
      const place = peer === table.selfIndex ? this.#own : decodeZoneMeta(table.meta(peer))
      places.set(peer, place)
      if (place.zone === '') continue
      if (place.role !== ZoneRole.bridge) inhabited.add(place.zone)
      else if (table.status(peer) === 'alive') bridged.add(place.zone)
    }
    if ([...inhabited].some((zone) => !bridged.has(zone))) {
      if (this.hasJoined) this.#skipped++
      return noRestriction
    }
    return {
      // Recently dead members also receive gossip. Their zone comes from their last known metadata.
      isCandidate: (peer) => this.#isReachable(places.get(peer) ?? decodeZoneMeta(table.meta(peer))),
      preferred: this.#preferred(table, places, random),
    }
  }

  #isReachable({ zone, role }: ZonePlace): boolean {
    if (zone === '' || zone === this.#own.zone) return true
    return this.#own.role === ZoneRole.bridge && role === ZoneRole.bridge
  }

  /** If the local member is a bridge, returns a random alive bridge of another zone. Otherwise returns `NO_PEER`. */
  #preferred(table: PeerTable, places: ReadonlyMap<PeerIndex, ZonePlace>, random: () => number): PeerIndex {
    if (this.#own.role !== ZoneRole.bridge) return NO_PEER
    const bridges = [...places].filter(
      ([peer, { zone, role }]) =>
        zone !== '' && zone !== this.#own.zone && role === ZoneRole.bridge && table.status(peer) === 'alive',
    )
    return bridges[Math.floor(random() * bridges.length)]?.[0] ?? NO_PEER
  }
}
