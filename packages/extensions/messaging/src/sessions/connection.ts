/** One open connection: it writes the batches of a session, and counts the acknowledgements in both directions. */
import { Fifo, markDisposable } from '@hearsay/runtime/internal'
import type { PacketFallback } from '../telemetry/metrics.ts'
import { BatchWriter, Flow } from '../wire/frames.ts'
import type { ConnectionsEffect, InputOf, SendProblem } from './inputs-effects.ts'
import { MAX_GATHERED_BYTES } from './outbox.ts'
import type { Batch, Session } from './session.ts'

/**
 * Unacknowledged bytes in flight per connection. More would queue in the sockets and delay the receiver's replies to
 * probes.
 */
export const MAX_UNCONFIRMED_BYTES = 512 * 1024
/** A membership packet uses a connection only if at most this many queued or unacknowledged bytes are ahead of it. */
export const MAX_BYTES_AHEAD_OF_PACKET = 64 * 1024
/** Membership packets are not sent on a connection whose acknowledgement is overdue by this long. */
export const PACKET_STALL_MS = 1000
/** Gossip requests an acknowledgement only when the connection has had none for this long. */
export const PACKET_ACK_INTERVAL_MS = 1000
/** Gossip also requests an acknowledgement after this many bytes, so that a fast stream cannot pile up unnoticed. */
const PACKET_ACK_INTERVAL_BYTES = 16 * 1024
/** Space reserved for the control frames that accompany the content of a batch. */
const BATCH_OVERHEAD_BYTES = 48

/** A batch that was written and awaits its acknowledgement. */
interface Unconfirmed<Call> {
  readonly sizeBytes: number
  readonly writtenAtMs: number
  /** The batch's sequence number in the session, or 0 for a packet. */
  readonly sequence: number
  /** The call that awaits the acknowledgement of a packet. */
  readonly call: Call | undefined
}

/** An open connection. `Call` is the type of the object that awaits a frame's acknowledgement. */
export class Connection<Call> {
  readonly id: number
  readonly session: Session<Call>
  /** The address of the member, if both sides have agreed to carry packets. */
  readonly packetAddress: string | undefined
  /** Whether both sides have agreed to exchange clock frames. */
  readonly hasClocks: boolean
  /** Whether the connection is relayed through a third member. */
  readonly isRelayed: boolean
  readonly #unconfirmed = new Fifo<Unconfirmed<Call>>()
  #unconfirmedBytes = 0
  /** Packet bytes written since the last packet that requested an acknowledgement. */
  #untrackedPacketBytes = 0
  /** The number of batches that the peer has acknowledged. */
  #acknowledgedCount = 0
  /** The number of batches received from the peer. */
  #receivedCount = 0
  #isAckSent = true
  #isCloseSent = true
  #isFlowSent = true
  #isReplacement = false
  #flow: Flow = Flow.open
  /** The highest sequence number written on this connection. */
  #written = 0
  #mustRetransmit = false
  /** Whether the other side accepts messages. */
  peerFlow: Flow = Flow.open
  /** The time of the last acknowledgement, or the start of the current wait for one. */
  waitsSinceMs: number
  /** The estimated round-trip time of recent acknowledgements. */
  roundTripMs: number | undefined
  usedAtMs: number
  /** Whether the connection is scheduled for the next flush. */
  isFlushDue = false
  /** Whether this side is closing, and starts no new calls on the connection. */
  isClosing = false
  /** Whether the peer is closing, and starts no new calls on the connection. */
  isPeerClosing = false
  /** Whether the session writes to this connection. It may have further connections, from which it only reads. */
  isWriting = false

  constructor(opened: InputOf<Call, 'opened'>, session: Session<Call>, now: number) {
    this.id = opened.connection
    this.session = session
    this.packetAddress = opened.packetAddress
    this.hasClocks = opened.hasClocks ?? false
    this.isRelayed = opened.isRelayed ?? false
    this.waitsSinceMs = now
    this.usedAtMs = now
  }

  /** Whether the connection may have frames to write at the next flush. */
  get hasWork(): boolean {
    if (!this.#isAckSent || !this.#isFlowSent || this.isPeerClosing) return true
    return this.isWriting && (!this.session.outbox.isEmpty || this.session.writes?.hasMessages === true)
  }

  get isUnconfirmed(): boolean {
    return this.#unconfirmed.length > 0
  }

  get unconfirmedBytes(): number {
    return this.#unconfirmedBytes
  }

  /** The size of the batch whose acknowledgement is due next. */
  get oldestUnconfirmedBytes(): number {
    return this.#unconfirmed.first?.sizeBytes ?? 0
  }

  /** Whether nothing is in flight on this connection in either direction. */
  get isQuiet(): boolean {
    return !this.isUnconfirmed && (!this.isWriting || this.session.isQuiet)
  }

  /**
   * Returns the batches that may be written now. Called at the end of each turn, and when enough data is queued.
   *
   * @param sequences Numbers the batches of all sessions, so that a session that was forgotten never reuses a number.
   */
  flush(now: number, sequences: { last: number }): readonly Uint8Array[] {
    const { session } = this
    const written: Uint8Array[] = []
    if (this.#mustRetransmit && this.isWriting)
      for (const batch of session.inFlight()) if (batch.sequence > this.#written) written.push(this.#encode(batch, now))
    this.#mustRetransmit = false
    while (this.isWriting && this.#unconfirmedBytes + MAX_GATHERED_BYTES <= MAX_UNCONFIRMED_BYTES) {
      const batch = session.nextBatch(sequences.last + 1, this.peerFlow !== Flow.open)
      if (batch === undefined) break
      sequences.last++
      written.push(this.#encode(batch, now))
    }
    if (this.#isAckSent && this.#isCloseSent && this.#isFlowSent) return written
    const writer = new BatchWriter(BATCH_OVERHEAD_BYTES)
    this.#writeStatus(writer)
    if (!this.#isCloseSent) writer.write({ kind: 'close' })
    this.#isCloseSent = true
    written.push(writer.finish())
    return written
  }

  /** Returns the reason why a packet written now might be delayed or lost, if any. */
  packetObstacle(now: number): PacketFallback | undefined {
    const queuedBytes = this.peerFlow === Flow.open ? this.session.outbox.sizeBytes : 0
    if (queuedBytes + this.#unconfirmedBytes > MAX_BYTES_AHEAD_OF_PACKET) return 'backlogged'
    return this.isUnconfirmed && now - this.waitsSinceMs >= PACKET_STALL_MS ? 'stalled' : undefined
  }

  /**
   * Builds a batch with one packet, to be written immediately, ahead of queued frames. It does not reset the idle
   * timer.
   */
  packetBatch(body: Uint8Array, call: Call | undefined, now: number): Uint8Array {
    this.#untrackedPacketBytes += body.length
    const wantsAck =
      call !== undefined ||
      this.#untrackedPacketBytes >= PACKET_ACK_INTERVAL_BYTES ||
      (!this.isUnconfirmed && now - this.waitsSinceMs >= PACKET_ACK_INTERVAL_MS)
    const writer = new BatchWriter(body.length + BATCH_OVERHEAD_BYTES)
    writer.write({ kind: 'packet', wantsAck, body })
    this.#writeStatus(writer)
    if (wantsAck) {
      this.#await({ sizeBytes: this.#untrackedPacketBytes, writtenAtMs: now, sequence: 0, call })
      this.#untrackedPacketBytes = 0
    }
    return writer.finish()
  }

  /** Makes this the session's writing connection. `isReplacement` is true if the previous one has stopped working. */
  begin(isReplacement: boolean): void {
    this.isWriting = true
    this.#mustRetransmit = true
    this.#isReplacement = isReplacement
    if (isReplacement) this.#isFlowSent = false
  }

  /** Starts a graceful close. The next flush notifies the peer. */
  beginClose(now: number): void {
    this.isClosing = true
    this.#isCloseSent = false
    this.usedAtMs = now
  }

  /** Sets whether this side accepts messages. The next flush notifies the peer. */
  setFlow(flow: Flow): void {
    if (flow !== this.#flow) this.#isFlowSent = false
    this.#flow = flow
  }

  /** Records a received data batch, which the next flush acknowledges. */
  took(now: number): void {
    this.tookPackets()
    this.usedAtMs = now
  }

  /** Records a received packet batch that requested an acknowledgement. It does not reset the idle timer. */
  tookPackets(): void {
    this.#receivedCount++
    this.#isAckSent = false
  }

  /** Records that a batch is arriving slowly. The next flush tells the peer, by repeating the last acknowledgement. */
  progressed(now: number): void {
    this.session.congestedAtMs = now
    this.#isAckSent = false
  }

  /** Whether an acknowledgement repeats the previous one, which reports that a batch is arriving slowly. */
  isProgressReport(count: number | undefined): boolean {
    return count === this.#acknowledgedCount
  }

  /**
   * Applies a cumulative acknowledgement. Returns the calls that it completes, or `undefined` if it covers batches that
   * were never sent.
   */
  confirmed(count: number, now: number): readonly Call[] | undefined {
    let newly = (count - this.#acknowledgedCount) >>> 0
    if (newly > this.#unconfirmed.length) return undefined
    this.#acknowledgedCount = count
    if (this.isUnconfirmed) {
      // The estimate rises slowly, so that a single pause of the peer is not mistaken for a slow network.
      const sampleMs = now - this.#unconfirmed.first!.writtenAtMs
      this.roundTripMs = Math.min(sampleMs, 2 * (this.roundTripMs ?? sampleMs) + 100)
    }
    this.waitsSinceMs = now
    let ofPackets: Call[] | undefined
    let last = 0
    for (; newly > 0; newly--) {
      const { sizeBytes, sequence, call } = this.#unconfirmed.shift()!
      this.#unconfirmedBytes -= sizeBytes
      last = Math.max(last, sequence)
      if (call === undefined) continue
      ofPackets ??= []
      ofPackets.push(call)
    }
    const calls = this.session.acknowledged(last)
    return ofPackets ? ofPackets.concat(calls) : calls
  }

  /** Marks the connection as lost, and fails the calls that were awaiting packet acknowledgements. */
  lost(problem: SendProblem): ConnectionsEffect<Call>[] {
    this.isWriting = false
    const { member } = this.session
    const effects: ConnectionsEffect<Call>[] = []
    for (let batch = this.#unconfirmed.shift(); batch; batch = this.#unconfirmed.shift())
      if (batch.call !== undefined)
        effects.push({ kind: 'not-taken', calls: [batch.call], member, problem, detail: '' })
    return effects
  }

  #encode({ sequence, parts, sizeBytes }: Batch<Call>, now: number): Uint8Array {
    const writer = new BatchWriter(sizeBytes + BATCH_OVERHEAD_BYTES)
    writer.write({ kind: 'sequence', count: sequence })
    for (const { bytes, chunk } of parts)
      if (chunk) writer.write({ kind: 'chunk', ...chunk, body: bytes })
      else writer.append(bytes)
    this.#writeStatus(writer)
    this.#written = sequence
    this.usedAtMs = now
    this.#await({ sizeBytes: writer.length, writtenAtMs: now, sequence, call: undefined })
    return markDisposable(writer.finish())
  }

  #await(batch: Unconfirmed<Call>): void {
    if (!this.isUnconfirmed) this.waitsSinceMs = batch.writtenAtMs
    this.#unconfirmed.push(batch)
    this.#unconfirmedBytes += batch.sizeBytes
  }

  #writeStatus(writer: BatchWriter): void {
    if (!this.#isFlowSent) writer.write({ kind: 'flow', flow: this.#flow, isReplacement: this.#isReplacement })
    this.#isFlowSent = true
    this.#isReplacement = false
    if (this.#isAckSent) return
    writer.write({ kind: 'taken', count: this.#receivedCount >>> 0 })
    this.#isAckSent = true
  }
}
