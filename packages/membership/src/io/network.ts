/** The network layer of a member: turns inbound traffic into inputs, and effects into packets and streams. */

import { type ProblemFields, ThrottledLogger } from '@hearsay/runtime'
import { MAX_CLOCK_DIFFERENCE_MS, OwnClock } from '@hearsay/runtime/internal'
import type { Address, TransportDropReason, TransportHandler, TransportStream } from '@hearsay/transport'
import type { Admit } from '@hearsay/transport/internal'
import {
  type Ack,
  type DecodedPacket,
  type Drop,
  decodePacket,
  type ErrorReply,
  encodePacket,
  encodeStreamMessage,
  openPacket,
  type PacketLimits,
  type PacketMessage,
  type Ping,
  type PushPull,
  type StreamMessage,
  sealPacket,
} from '@hearsay/wire'
import {
  encodeStreamMessageInSteps,
  encryptionOverheadBytes,
  isFrameTooLarge,
  labelOverheadBytes,
  MAX_FRAME_BYTES,
} from '@hearsay/wire/internal'
import { Admission } from '../options/admission.ts'
import { MemberlistConfigError } from '../options/options.ts'
import { hashBytes } from '../table/endpoint-index.ts'
import type { Input } from '../types/inputs-effects.ts'
import { hostOf } from '../types/members.ts'
import type { CarriedPackets } from './carried-packets.ts'
import { LargePackets, PROMPT_LIMITS, type ReadPacket, type Refusal } from './large-packets.ts'
import type { LinkHints } from './link-hints.ts'
import type { Counters } from './metrics.ts'
import { mismatches, packetRefusal } from './mismatches.ts'
import { isNotice, noticePart } from './packet-notices.ts'
import { ReadingTurns } from './reading-turns.ts'
import { PROGRESS_NOTICE } from './state-transfers.ts'
import { type EffectOf, type EncodingOptions, type NetworkSettings, type StreamNetwork, Streams } from './streams.ts'

/** Sends and receives packets and streams over a transport. */
export class Network implements TransportHandler, StreamNetwork {
  readonly settings: NetworkSettings
  readonly counters: Counters
  /** Submits an input to the state machine. */
  readonly input: (input: Input) => void
  readonly turns: ReadingTurns
  readonly streams: Streams
  /** Read-only outside this class. It is final once the transport listens. */
  admission: Admission
  /** If set, each outbound packet is offered to this carrier before the transport. */
  carried: CarriedPackets | undefined
  /** Copies an outbound packet to the members that no longer receive at their address. */
  copyPacket: ((to: Address, packet: Uint8Array) => void) | undefined
  links: LinkHints | undefined
  /** Returns the status of the rings' moves, which observers receive. */
  moves: (() => string) | undefined
  /** Called for each notice in a packet. The bytes are borrowed: valid only during the call. */
  onNotice: ((from: string, to: string, notice: Uint8Array) => void) | undefined
  /** Returns whether a live member has this address. */
  isMemberAt: ((address: Address) => boolean) | undefined
  /** Returns what a push/pull says of this member's join. See `PushPull.unjoined`. */
  unjoined: () => number = () => 0
  /** Total bytes received since the start. Read-only outside this class. */
  receivedBytes = 0
  readonly #promptLimits: PacketLimits
  readonly #largePackets: LargePackets
  readonly #warnings: ThrottledLogger
  readonly #ownClock: OwnClock
  /** Whether a push/pull has come from a member whose clock is more than 30 minutes from the local one. */
  hasMetFarClock = false
  #processId = 0
  #activity = 0

  constructor(settings: NetworkSettings, counters: Counters, input: (input: Input) => void) {
    this.settings = settings
    this.counters = counters
    this.input = input
    this.admission = new Admission(settings.admission)
    this.#warnings = new ThrottledLogger(settings.system, settings.logger)
    const { maxDecompressedBytes } = settings
    this.#promptLimits = {
      ...PROMPT_LIMITS,
      maxDecompressedBytes: Math.min(maxDecompressedBytes, PROMPT_LIMITS.maxDecompressedBytes),
    }
    this.#ownClock = new OwnClock(settings.system, settings.logger)
    this.turns = new ReadingTurns(settings.system)
    this.#largePackets = new LargePackets(settings.system, this.turns, maxDecompressedBytes, (from, packet) => {
      this.received(0)
      this.#dispatch(from, packet)
    })
    this.streams = new Streams(this)
  }

  readonly admit: Admit = (exposure) => {
    this.admission = new Admission(this.settings.admission, exposure)
    const problems = this.admission.addressProblems()
    if (problems.length > 0) throw new MemberlistConfigError(problems)
    const { isLoopbackOnly, allowed } = this.admission
    return { isLoopbackOnly, allows: allowed.isEmpty ? undefined : (ip) => allowed.containsText(ip) }
  }

  /** @internal */
  assertInvariants(): void {
    this.streams.assertInvariants()
    this.#largePackets.assertInvariants()
  }

  /** Applies the allowed networks for a transport that does not, and counts what it refuses. */
  #admits(from: Address): boolean {
    if (this.admission.isOnSockets || this.admission.allows(from)) return true
    this.onDrop('not-allowed', from, 'traffic from this address is not allowed')
    return false
  }

  /** A counter that increases with all inbound activity. */
  get activity(): number {
    // Only the transport knows about accepted connections and handshakes in flight.
    return this.#activity + (this.settings.transport.activity?.() ?? 0)
  }

  /** Bytes that the label and encryption add to a packet. */
  get overheadBytes(): number {
    return labelOverheadBytes(this.settings.label) + encryptionOverheadBytes(this.settings.encryption)
  }

  send({ to, parts, checksum, lane }: EffectOf<'send-packet'>): void {
    const { compression, label, encryption, transport } = this.settings
    const packet = sealPacket(encodePacket(parts, { compression, checksum }), { label, encryption })
    this.counters.packetsOut++
    this.counters.packetBytesOut += packet.length
    for (const part of parts) this.counters.messagesOut.add(part.message.type)
    if (parts[0]?.message.type === 'indirect-ping') this.links?.sent(parts[0].message)
    // An indirect ping counts as a ping, because its ack would mark the relay's address as verified.
    const asksForAck = parts[0] !== undefined && isPing(parts[0].message)
    // An application's message to one member must not reach two.
    if (parts.length > 1 || parts[0]?.message.type !== 'user') this.copyPacket?.(to, packet)
    if (!this.carried?.trySend(to, packet, lane, asksForAck)) transport.send(to, packet, lane)
  }

  /** Sends a notice in one packet. The names may be empty. */
  sendNotice(to: Address, notice: Uint8Array, fromName = '', toName = ''): void {
    const parts = [noticePart(fromName, toName, notice)]
    this.send({ kind: 'send-packet', to, parts, checksum: false, lane: 'probe' })
  }

  #receiveNotice(from: Address, { sourceNode, node }: Ping, notice: Uint8Array): void {
    if (notice[0] === PROGRESS_NOTICE[0]) this.streams.transfers.progressed(from, this.settings.system.now())
    else this.onNotice?.(sourceNode, node, notice)
  }

  onPacket(from: Address, bytes: Uint8Array): void {
    if (!this.#admits(from)) return
    const { label, labelMode, encryption } = this.settings
    this.counters.packetsIn++
    this.counters.packetBytesIn += bytes.length
    this.received(bytes.length)
    const opened = openPacket(bytes, { label, labelMode, encryption })
    if (!opened.ok) return this.#refusePacket(opened.drop, bytes, from)
    const packet = decodePacket(opened.payload, this.#promptLimits)
    if (isLarge(packet)) this.#largePackets.add(from, opened.payload)
    else this.#dispatch(from, packet)
  }

  #refusePacket(drop: Drop, bytes: Uint8Array, from: Address): void {
    // dskit's transport has verified the packet's frame and digest, so the sender is a member of some cluster.
    const isFromMember = () => this.settings.transport.carriedPackets !== undefined || this.isMemberAt?.(from) === true
    this.refused(packetRefusal(drop, bytes, isFromMember), from)
  }

  #dispatch(from: Address, { messages, drops }: ReadPacket): void {
    for (const drop of drops) this.refused(drop, from)
    const taken = this.#limitPings(from, messages)
    for (const message of taken) {
      this.counters.messagesIn.add(message.type)
      if (isNotice(message)) this.#receiveNotice(from, message, message.connection)
      if (message.type !== 'ack') continue
      this.carried?.answered(from)
      this.links?.acked(message.seqNo, from)
    }
    if (taken.length > 0) this.input({ kind: 'packet', from, messages: taken })
  }

  /**
   * Limits the pings per packet. Every ping is acknowledged, so a packet full of them would send thousands of acks to a
   * possibly forged address.
   */
  #limitPings(from: Address, messages: readonly PacketMessage[]): readonly PacketMessage[] {
    let count = 0
    for (const message of messages) if (isPing(message)) count++
    if (count <= MAX_PINGS_PER_PACKET) return messages
    this.refused({ reason: 'too-many-pings', offset: 0, detail: `${count} pings in one packet` }, from)
    count = 0
    return messages.filter((message) => !isPing(message) || ++count <= MAX_PINGS_PER_PACKET)
  }

  onStream(stream: TransportStream): void {
    if (!this.#admits(stream.remote)) return stream.destroy()
    this.received(0)
    this.streams.accept(stream)
  }

  onDrop(reason: TransportDropReason, peer: Address | undefined, detail: string, isUnrecognized = false): void {
    this.counters.drops.add(isUnrecognized ? 'unrecognized' : `transport-${reason}`)
    this.settings.logger?.debug('the transport dropped a packet or stream', { reason, peer, detail })
    if (reason === 'not-allowed' && peer && !this.admission.allows(peer)) this.warnOfNetwork(peer)
  }

  /** Reports refused traffic from `peer`, or a `member` at that address that is left out of the member list. */
  warnOfNetwork(peer: Address, member?: string): void {
    const message = this.admission.refusal(member ? "a member's address was ignored" : "a peer's address was refused")
    const fields = { peer, ...(member && { member }), code: 'HEARSAY_ADDRESS_NOT_ALLOWED' } as const
    this.#warnings.warn(`${member ? 'omitted' : 'not-allowed'} ${hostOf(peer)}`, message, fields)
  }

  onWarning(message: string, fields: ProblemFields): void {
    this.settings.logger?.warn(message, fields)
  }

  /** Records inbound activity. `sizeBytes` is 0 for a new connection or the end of a stream. */
  received(sizeBytes: number): void {
    this.#activity++
    this.receivedBytes += sizeBytes
  }

  /** Counts and logs data from a peer that was rejected. */
  refused({ reason, offset, detail }: Refusal, peer: Address): void {
    // Peers dial from a new ephemeral port each time, so drops and warnings are grouped by host.
    const host = hostOf(peer)
    this.counters.drops.add(reason)
    this.counters.dropsByPeer.add(host, reason)
    // A configuration mismatch is logged as a warning, because only an operator can fix it.
    const mismatch = mismatches[reason]
    if (mismatch) {
      const [what, code] = mismatch
      this.#warnings.warn(`${reason} ${host}`, what, { peer, detail, code })
    } else this.settings.logger?.debug('rejected data from a peer', { peer, reason, offset, detail })
  }

  /** Encodes a small stream message. For a reply, pass the label of the request as `label`. */
  encodeStreamMessage(message: Ping | Ack | ErrorReply, label: string = this.settings.label): Uint8Array {
    const { compression, streamCompression, encryption } = this.settings
    return encodeStreamMessage(message, { compression, when: streamCompression, label, encryption })
  }

  /** Encodes a stream message of any size. */
  *encodeInSteps(message: StreamMessage, peer: Address, options: EncodingOptions): Generator<void, Uint8Array> {
    const { compression, streamCompression, encryption, system } = this.settings
    const { label = this.settings.label } = options
    const clock = Math.min(MAX_CLOCK_SECONDS, Math.max(0, Math.floor(system.wallNow() / 1000)))
    const stamped =
      message.type === 'push-pull'
        ? { ...message, clock, processId: this.#idFor(message), unjoined: this.unjoined() }
        : message
    let bytes = yield* encodeStreamMessageInSteps(stamped, {
      ...options,
      when: streamCompression,
      label,
      encryption,
    })
    // Compression may have been skipped to save time, which must not make the message unusable.
    if (isFrameTooLarge(bytes) && streamCompression !== 'always' && compression !== 'none') {
      const forced = yield* encodeStreamMessageInSteps(stamped, { compression, when: 'always', label, encryption })
      if (forced.length < bytes.length) bytes = forced
    }
    if (isFrameTooLarge(bytes)) {
      this.counters.drops.add('own-state-too-large')
      this.#warnings.warn(
        'own-state-too-large',
        'the local state exceeds the size that peers accept in an encrypted message',
        {
          peer,
          sizeBytes: bytes.length,
          limitBytes: MAX_FRAME_BYTES,
          code: 'HEARSAY_STATE_TOO_LARGE',
        },
      )
    }
    return bytes
  }

  /**
   * Derives the ID of this process. The name alone is not sufficient, since a second process with the same name must be
   * reported as a conflict.
   */
  identify(name: string, advertised: Address): void {
    const { system } = this.settings
    const identity = new TextEncoder().encode(`${name} ${advertised} ${system.wallNow()} ${system.now()}`)
    this.#processId = hashBytes(identity, 0, identity.length, 0) || 1
  }

  /** Returns whether this process sent the message, and a load balancer or an address translation returned it. */
  isOwn(message: StreamMessage): boolean {
    return message.type === 'push-pull' && message.processId === this.#processId
  }

  /** Only joins and inquiries carry the process ID. Other push/pulls go to the address of a known member. */
  #idFor({ join, nodes }: PushPull): number {
    return join || nodes.length === 0 ? this.#processId : 0
  }

  /** Checks for clock skew, using the timestamp that hearsay members include in a push/pull. */
  compareClocks(message: StreamMessage, peer: Address): void {
    if (message.type !== 'push-pull' || message.clock === undefined) return
    const aheadMs = this.settings.system.wallNow() - message.clock * 1000
    this.hasMetFarClock ||= Math.abs(aheadMs) > MAX_CLOCK_DIFFERENCE_MS / 2
    this.#ownClock.isWrong(hostOf(peer), aheadMs)
  }
}

/** Pings answered per packet, including indirect pings. Members normally send one. */
export const MAX_PINGS_PER_PACKET = 8

/** Returns whether a packet exceeded {@link PROMPT_LIMITS} when decoded, and so must be queued as a large packet. */
const isLarge = ({ drops }: DecodedPacket): boolean =>
  drops.some(({ reason }) => reason === 'too-large' || reason === 'too-many-messages')

const isPing = ({ type }: PacketMessage): boolean => type === 'ping' || type === 'indirect-ping'

/** The largest timestamp that a push/pull can carry, in the year 2106. */
const MAX_CLOCK_SECONDS = 0xffff_ffff
