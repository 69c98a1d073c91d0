/** One open connection: what waits to be written, what the other side has not confirmed, and which requests are under way. */
import { Fifo } from '@hearsay/runtime'
import { awaitsAnswer, BatchWriter, type Frame, frameRoom, type ReceivedFrame } from './frames.ts'

/** Frames are gathered into batches of about this size. A larger frame has a batch of its own. */
export const MAX_GATHERED_BYTES = 64 * 1024
/** The first buffer of a batch. Most are small. */
const FIRST_BATCH_BYTES = 2048
/** Written and not confirmed yet. More would wait in the sockets, and delay the reader's answers to probes. */
export const MAX_UNCONFIRMED_BYTES = 512 * 1024
/** What may wait for a slow member. Further frames are refused. */
export const MAX_WAITING_BYTES = 64 * 1024 * 1024
/** A packet of membership is not written behind more than this many queued or unacknowledged bytes. */
export const MAX_BYTES_AHEAD_OF_PACKET = 64 * 1024
/** Packets avoid a connection whose acknowledgement is overdue by this long. */
export const PACKET_STALL_MS = 1000
/** Gossip asks for an acknowledgement only when the connection has had none for this long. */
export const PACKET_ACK_INTERVAL_MS = 1000
/** It also asks after this many bytes, so that a fast stream of gossip cannot pile up unnoticed. */
const PACKET_ACK_INTERVAL_BYTES = 16 * 1024
/** Room for the header of a packet frame and a `taken` frame. */
const PACKET_BATCH_OVERHEAD_BYTES = 16

/** A batch that was written and awaits its acknowledgement. */
interface Unconfirmed<Call> {
  readonly sizeBytes: number
  readonly calls: readonly Call[]
  readonly isPacket: boolean
}

interface Batch<Call> {
  readonly writer: BatchWriter
  /** To be told when the other side has taken the batch. */
  readonly calls: Call[]
  /** Those of the calls that are requests awaiting an answer. */
  readonly requests: Call[]
}

/** What is handed on, and how much is not. */
interface Expected {
  readonly frames: readonly ReceivedFrame[]
  readonly strayAnswers: number
  readonly repeatedRequests: number
}

/** `Call` stands for whoever waits until a frame was taken. */
export class Connection<Call> {
  readonly id: number
  readonly member: string
  /** The address of the member, if both sides have agreed to carry packets. */
  readonly packetAddress: string | undefined
  /** Filled until it is written or full. */
  #open: Batch<Call> | undefined
  readonly #full = new Fifo<Batch<Call>>()
  #waitingBytes = 0
  readonly #unconfirmed = new Fifo<Unconfirmed<Call>>()
  #unconfirmedBytes = 0
  #unconfirmedPackets = 0
  /** Bytes of the packets that were written since the last one that asked for an acknowledgement. */
  #untrackedPacketBytes = 0
  /** Batches that the other side has confirmed. */
  #confirmed = 0
  /** Batches of the other side that were taken here. */
  #taken = 0
  #isTakenTold = true
  #isCloseTold = true
  /** To be told before the next frame. */
  #epoch: number | undefined
  /** The last that the other side named. */
  peerEpoch = 0
  /** Requests that were sent here and have no answer yet. */
  readonly asked = new Set<number>()
  /** Requests of the other side that are being answered. */
  readonly answering = new Set<number>()
  /** Since when the other side has confirmed nothing although it should. */
  waitsSinceMs: number
  usedAtMs: number
  /** This side begins nothing new. */
  isClosing = false
  /** The other side begins nothing new. */
  isPeerClosing = false

  constructor(id: number, member: string, now: number, packetAddress?: string) {
    this.id = id
    this.packetAddress = packetAddress
    this.member = member
    this.waitsSinceMs = now
    this.usedAtMs = now
  }

  /** Whether a flush may have something to do. */
  get hasWork(): boolean {
    return !this.#isTakenTold || this.#waitingBytes > 0 || this.isPeerClosing
  }

  get waitingBytes(): number {
    return this.#waitingBytes
  }

  get unconfirmedBytes(): number {
    return this.#unconfirmedBytes
  }

  get isUnconfirmed(): boolean {
    return this.#unconfirmed.length > 0
  }

  /** Whether anything but packets of membership is queued or unacknowledged. */
  get hasPendingData(): boolean {
    return this.#waitingBytes > 0 || this.#unconfirmed.length > this.#unconfirmedPackets
  }

  /** Whether nothing is under way in either direction. */
  get isQuiet(): boolean {
    return (
      !this.isUnconfirmed &&
      this.#open === undefined &&
      this.#full.length === 0 &&
      this.asked.size === 0 &&
      this.answering.size === 0
    )
  }

  add(frame: Frame, call: Call | undefined, now: number): void {
    const room = frameRoom(frame)
    if (this.#open && this.#open.writer.length + room > MAX_GATHERED_BYTES) this.#fill(this.#open)
    this.#open ??= { writer: new BatchWriter(Math.max(room, FIRST_BATCH_BYTES)), calls: [], requests: [] }
    const { writer, calls, requests } = this.#open
    const before = writer.length
    if (this.#epoch !== undefined) writer.write({ kind: 'epoch', count: this.#epoch }) // mutant: tell-epoch
    this.#epoch = undefined
    writer.write(frame)
    this.#waitingBytes += writer.length - before
    if (call !== undefined) calls.push(call)
    if (call !== undefined && awaitsAnswer(frame)) requests.push(call)
    this.usedAtMs = now
  }

  /** What may be written now. Called at the end of each turn, and when much waits. */
  flush(now: number): readonly Uint8Array[] {
    const written: Uint8Array[] = []
    for (let batch = this.#next(); batch !== undefined; batch = this.#next()) {
      if (!this.#isTakenTold) this.#tellTaken(batch.writer)
      if (!this.isUnconfirmed) this.waitsSinceMs = now
      const bytes = batch.writer.finish()
      written.push(bytes)
      this.#unconfirmed.push({ sizeBytes: bytes.length, calls: batch.calls, isPacket: false })
      this.#unconfirmedBytes += bytes.length
    }
    if (this.#isTakenTold && this.#isCloseTold) return written
    const writer = new BatchWriter(16)
    if (!this.#isTakenTold) this.#tellTaken(writer)
    if (!this.#isCloseTold) writer.write({ kind: 'close' })
    this.#isCloseTold = true
    written.push(writer.finish())
    return written
  }

  /** Why a packet that is written now might arrive late or never. */
  packetObstacle(now: number): 'backlogged' | 'stalled' | undefined {
    if (this.#waitingBytes + this.#unconfirmedBytes > MAX_BYTES_AHEAD_OF_PACKET) return 'backlogged'
    return this.isUnconfirmed && now - this.waitsSinceMs >= PACKET_STALL_MS ? 'stalled' : undefined
  }

  /** A batch with one packet, to be written now, ahead of whatever is queued. It does not keep the connection from being idle. */
  packetBatch(body: Uint8Array, call: Call | undefined, now: number): Uint8Array {
    this.#untrackedPacketBytes += body.length
    const wantsAck =
      call !== undefined ||
      this.#untrackedPacketBytes >= PACKET_ACK_INTERVAL_BYTES ||
      (!this.isUnconfirmed && now - this.waitsSinceMs >= PACKET_ACK_INTERVAL_MS)
    const writer = new BatchWriter(body.length + PACKET_BATCH_OVERHEAD_BYTES)
    writer.write({ kind: 'packet', wantsAck, body })
    if (!this.#isTakenTold) this.#tellTaken(writer)
    if (wantsAck) {
      if (!this.isUnconfirmed) this.waitsSinceMs = now
      const sizeBytes = this.#untrackedPacketBytes
      this.#unconfirmed.push({ sizeBytes, calls: call === undefined ? [] : [call], isPacket: true })
      this.#unconfirmedBytes += sizeBytes
      this.#unconfirmedPackets++
      this.#untrackedPacketBytes = 0
    }
    return writer.finish()
  }

  /** What is new is sent here from now on. */
  begin(epoch: number): void {
    this.#epoch = epoch
  }

  /** This side begins nothing new. The other side is told with the next flush. */
  beginClose(now: number): void {
    this.isClosing = true
    this.#isCloseTold = false
    this.usedAtMs = now
  }

  /** The oldest batch, if the other side has confirmed enough. */
  #next(): Batch<Call> | undefined {
    const next = this.#full.first ?? this.#open
    if (next === undefined) return undefined
    const sizeBytes = next.writer.length
    if (this.isUnconfirmed && this.#unconfirmedBytes + sizeBytes > MAX_UNCONFIRMED_BYTES) return undefined // mutant: wait-for-slow
    if (this.#full.length > 0) this.#full.shift()
    else this.#open = undefined
    this.#waitingBytes -= sizeBytes
    return next
  }

  #fill(batch: Batch<Call>): void {
    this.#full.push(batch)
    this.#open = undefined
  }

  #tellTaken(writer: BatchWriter): void {
    writer.write({ kind: 'taken', count: this.#taken >>> 0 })
    this.#isTakenTold = true
  }

  /** A batch with more than confirmations was taken. It is confirmed with the next flush. */
  took(now: number): void {
    this.tookPackets()
    this.usedAtMs = now
  }

  /** The same for a batch of packets that asked for an acknowledgement. It does not keep the connection from being idle. */
  tookPackets(): void {
    this.#taken++
    this.#isTakenTold = false
  }

  /** The other side has taken so many batches. Returns who waited for them; `undefined`: it cannot have. */
  confirmed(count: number, now: number): readonly Call[] | undefined {
    let newly = (count - this.#confirmed) >>> 0
    if (newly > this.#unconfirmed.length) return undefined
    const calls: Call[] = []
    this.#confirmed = count
    if (newly > 0) this.waitsSinceMs = now
    for (; newly > 0; newly--) {
      const batch = this.#unconfirmed.shift()!
      this.#unconfirmedBytes -= batch.sizeBytes
      if (batch.isPacket) this.#unconfirmedPackets--
      for (const call of batch.calls) calls.push(call)
    }
    return calls
  }

  /** Notes which requests begin and end. Leaves out answers that nobody waits for, and requests that are being answered already. */
  expected(frames: readonly ReceivedFrame[]): Expected {
    let strayAnswers = 0
    let repeatedRequests = 0
    const strays = new Set<Frame>()
    for (const frame of frames)
      if (frame.kind === 'answer' || frame.kind === 'failure') {
        if (this.asked.delete(frame.id)) continue
        strayAnswers++
        strays.add(frame)
      } else if (frame.kind === 'request' && frame.id !== 0) {
        if (!this.answering.has(frame.id)) this.answering.add(frame.id)
        else {
          repeatedRequests++
          strays.add(frame)
        }
      }
    return {
      frames: strays.size > 0 ? frames.filter((frame) => !strays.has(frame)) : frames,
      strayAnswers,
      repeatedRequests,
    }
  }

  /** The connection is lost. Returns the requests that were never written, and everybody else who waits for a frame. */
  lost(): { readonly unsentRequests: readonly Call[]; readonly calls: readonly Call[] } {
    const calls: Call[] = []
    const unsent = new Set<Call>()
    if (this.#open) this.#fill(this.#open)
    for (let batch = this.#unconfirmed.shift(); batch; batch = this.#unconfirmed.shift()) calls.push(...batch.calls)
    for (let batch = this.#full.shift(); batch; batch = this.#full.shift()) {
      for (const call of batch.requests) unsent.add(call)
      calls.push(...batch.calls.filter((call) => !unsent.has(call)))
    }
    return { unsentRequests: [...unsent], calls }
  }
}
