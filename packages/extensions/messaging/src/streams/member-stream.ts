/**
 * One end of a stream. `end` is emitted only after the peer's authenticated end, and `finish` only when the peer has
 * received every byte, so a stream that is cut never looks complete.
 */
import { detached } from '@hearsay/runtime/internal'
import { MessagingError } from '../errors.ts'
import type { MessagingSystem } from '../system.ts'
import { RecordType } from '../wire/stream-records.ts'
import { type Channel, readCount } from './channel.ts'
import { closeError, closeReason } from './close-reason.ts'
import { SocketDuplex } from './socket-duplex.ts'
import { ReceiveWindow, SendWindow, type WindowBudget } from './windows.ts'

/** The bytes after which a writer yields to the event loop, so that a transfer does not delay requests. */
const TURN_BYTES = 128 * 1024
/**
 * The least that a record counts toward {@link TURN_BYTES}, because each costs a cipher and a system call. The rest of a
 * burst of small writes then waits in the stream's buffer, and leaves as one record.
 */
const MIN_TURN_BYTES_PER_RECORD = 16 * 1024
/** How long a write to a peer that is gone waits for the reader, which may itself be waiting for that write. */
const LAST_READ_MS = 1000
/** How long one end may leave a direction unused after the other direction is complete. */
export const UNUSED_DIRECTION_MS = 60_000
const noBytes = new Uint8Array(0)

type Callback = (error?: Error | null) => void

/** What was discarded: data that had arrived, or a write to a direction that was closed as unused. */
export type Discard = 'unread' | 'late-write'

export interface MemberStreamOptions {
  readonly channel: Channel
  readonly system: MessagingSystem
  readonly budget: WindowBudget
  /** Returns the name of the definition, for error messages. */
  name(): string
}

export abstract class MemberStream extends SocketDuplex {
  readonly #channel: Channel
  readonly #name: () => string
  readonly #sendWindow = new SendWindow()
  readonly #receiveWindow: ReceiveWindow
  /** The rest of the write in progress. */
  #writing: { bytes: Uint8Array; readonly done: Callback } | undefined
  #finished: Callback | undefined
  #turnBytes = 0
  // Invariant: the peer has `#confirmedBytes` of `#sentBytes`.
  #sentBytes = 0
  #confirmedBytes = 0
  #receivedBytes = 0
  #deliveredBytes = 0
  #isWanted = false
  #hasSentEnd = false
  #hasConfirmed = false
  #areWritesClosed = false
  #hasPeerEnded = false
  #isEndConfirmed = false
  #isPipedTo = false
  /** Why the peer takes no more data. It is clean if the peer has destroyed its end without an error. */
  #loss: { readonly error: Error; readonly isClean: boolean } | undefined
  /** Called once, unless both directions complete. */
  onCut: (error: Error | undefined) => void = () => {}
  /** Called at most once. */
  onDiscard: (discard: Discard) => void = () => {}

  constructor({ channel, system, budget, name }: MemberStreamOptions) {
    super(system)
    this.#channel = channel
    this.#name = name
    this.#receiveWindow = new ReceiveWindow(budget)
    // A peer's failure must not end a process that has no listener. `pipeline` and iteration still report it.
    this.on('error', () => {})
    this.once('pipe', () => (this.#isPipedTo = true))
    channel.listen({
      record: (type, pieces, length) => this.#record(type, pieces, length),
      lost: (error) => this.#lost(error, false),
    })
  }

  /** Node.js destroys a duplex that was iterated to its end, which would keep a handler from replying. */
  override async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, undefined> {
    try {
      yield* this.iterator({ destroyOnReturn: false })
    } finally {
      if (!this.readableEnded) this.destroy()
    }
  }

  /** Whether the peer has sent its end, so that its upload looks complete to it. */
  get hasPeerEnded(): boolean {
    return this.#hasPeerEnded
  }

  /** Whether the peer has gone after its end, without waiting for this side's. */
  get hasLostPeer(): boolean {
    return this.#loss !== undefined
  }

  /** Whether data has arrived that the application has not read. */
  get hasUnread(): boolean {
    return this.#deliveredBytes < this.#receivedBytes || this.readableLength > 0
  }

  /** Destroys the stream although the application has not asked for that. */
  abandon(error: Error): void {
    this.destroy(error)
  }

  override write(chunk: unknown, ...rest: unknown[]): boolean {
    if (this.#areWritesClosed) this.#writtenLate(chunk)
    return super.write(chunk, rest[0] as never, rest[1] as never)
  }

  override end(chunk?: unknown, ...rest: unknown[]): this {
    if (this.#areWritesClosed) this.#writtenLate(chunk)
    return super.end(chunk, rest[0] as never, rest[1] as never)
  }

  /** Called when the peer's end has arrived. It must lead to {@link confirm}, unless the stream is cut. */
  protected abstract peerEnded(): void

  /** Called after data or the end has been sent. */
  protected sent(): void {}

  /** Tells the peer that all of its data has arrived, if it has. The peer then emits `finish`. */
  protected confirm(): void {
    if (!this.#hasPeerEnded || this.#hasConfirmed || !this.#channel.isOpen) return
    this.#hasConfirmed = true
    this.#channel.sendCount(RecordType.received, this.#receivedBytes)
    this.#closeIfComplete()
  }

  protected get hasConfirmed(): boolean {
    return this.#hasConfirmed
  }

  protected get hasSent(): boolean {
    return this.#sentBytes > 0 || this.#hasSentEnd
  }

  /** A `pipeline` from an iterator shows only by its listener, until its first chunk. */
  protected get hasWriter(): boolean {
    return this.#isPipedTo || this.#sentBytes + this.writableLength > 0 || this.listenerCount('drain') > 0
  }

  /** Ends a direction that the application has not used. */
  protected endUnused(): void {
    if (this.writableEnded) return
    this.end()
    this.closeWrites()
  }

  /** Makes a later write a reported loss. Node.js tells only the write's callback, and the peer cannot know of it. */
  protected closeWrites(): void {
    this.#areWritesClosed = true
  }

  protected reportDiscard(discard: Discard): void {
    const { onDiscard } = this
    this.onDiscard = () => {}
    onDiscard(discard)
  }

  protected after(delayMs: number, run: () => void): void {
    if (!this.destroyed) this.once('close', this.system.arm(delayMs, run))
  }

  #writtenLate(chunk: unknown): void {
    if (typeof chunk === 'string' ? chunk !== '' : Object(chunk).byteLength > 0) this.reportDiscard('late-write')
  }

  override _read(): void {
    this.#isWanted = true
    this.#deliver()
  }

  override _write(bytes: Uint8Array, _encoding: string, done: Callback): void {
    this.#writing = { bytes, done }
    this.#send()
  }

  override _writev(writes: { readonly chunk: Uint8Array }[], done: Callback): void {
    this._write(Buffer.concat(writes.map(({ chunk }) => chunk)), 'buffer', done)
  }

  override _final(done: Callback): void {
    this.#finished = done // mutant: await-received
    if (this.#loss) return this.#settleLoss()
    this.#channel.send(RecordType.end, noBytes)
    this.#hasSentEnd = true
    this.sent()
  }

  override _destroy(error: Error | null, done: Callback): void {
    this.stopIdleTimer()
    this.#receiveWindow.close()
    // Unread data is discarded, so its writer must not finish.
    const readBytes = Math.max(0, this.#deliveredBytes - this.readableLength)
    if (this.#channel.isOpen) this.#channel.sendCount(RecordType.close, readBytes, error ? closeReason(error) : '')
    this.#channel.close()
    const pending = this.#writing?.done ?? this.#finished
    this.#writing = this.#finished = undefined
    if (!this.readableEnded || !this.writableFinished) this.#reportCut(error ?? undefined)
    pending?.(error ?? new MessagingError('ABORTED', 'the stream was destroyed before its data was sent'))
    done(error)
  }

  #send(): void {
    const writing = this.#writing
    while (writing && writing.bytes.length > 0) {
      if (this.#loss) return this.#settleLoss()
      const length = this.#turnBytes < TURN_BYTES ? this.#sendWindow.take(writing.bytes.length) : 0
      if (length === 0 || this.destroyed) return
      const body = writing.bytes.subarray(0, length)
      writing.bytes = writing.bytes.subarray(length)
      this.#sentBytes += length
      this.markActive()
      this.#turnBytes += Math.max(length, MIN_TURN_BYTES_PER_RECORD)
      if (this.#turnBytes >= TURN_BYTES) this.system.afterIo(this.#nextTurn)
      this.#channel.send(RecordType.data, body)
      this.sent()
    }
    if (writing !== this.#writing) return
    this.#writing = undefined
    writing?.done()
  }

  readonly #nextTurn = (): void => {
    this.#turnBytes = 0
    this.#send()
  }

  #deliver(): void {
    const window = this.#receiveWindow
    while (this.#isWanted && !window.isEmpty) {
      this.#isWanted = false
      this.markActive()
      const bytes = window.shift()
      this.#deliveredBytes += bytes.length
      if (this.push(bytes)) this.#isWanted = true
    }
    if (this.#hasPeerEnded) {
      if (!window.isEmpty) return
      window.close()
      return void this.push(null)
    }
    const credit = window.takeCredit()
    if (credit > 0) this.#channel.sendCount(RecordType.credit, credit)
  }

  #record(type: number, pieces: Uint8Array[], length: number): boolean {
    if (type === RecordType.data || type === RecordType.end) {
      if (this.#hasPeerEnded || (type === RecordType.data && !this.#receiveWindow.add(pieces, length))) return false
      this.#receivedBytes += length
      this.markActive()
      this.#hasPeerEnded = type === RecordType.end
      if (this.#hasPeerEnded) this.peerEnded()
      this.#deliver()
      return true
    }
    const { count, text } = readCount(pieces) ?? {}
    if (count === undefined || text === undefined) return false
    if (type === RecordType.credit) {
      this.#sendWindow.grant(count)
      this.#send()
    } else if (type === RecordType.received) {
      this.#confirmedBytes = count
      this.#finish()
      this.#closeIfComplete()
    } else if (type === RecordType.close) {
      this.#confirmedBytes = count
      this.#channel.close()
      this.#lost(closeError(this.#channel.member, this.#name(), text), text === '')
    }
    return true
  }

  get #isConfirmed(): boolean {
    return this.#confirmedBytes === this.#sentBytes && this.writableLength === 0
  }

  #finish(): void {
    const finished = this.#finished
    if (!finished || !this.#isConfirmed) return
    this.#finished = undefined
    this.#isEndConfirmed = true
    finished()
  }

  /** Frees the connection without waiting for the application, which may never read an empty reply. */
  #closeIfComplete(): void {
    if (this.#hasConfirmed && this.#isEndConfirmed) this.#channel.close()
  }

  #lost(error: Error, isClean: boolean): void {
    if (!this.#hasPeerEnded) return void this.destroy(error) // mutant: fail-cut-stream
    this.#loss = { error, isClean }
    this.once('end', () => this.#settleLoss())
    this.#settleLoss()
    if (!this.#isEndConfirmed) this.#reportCut(error)
  }

  /** The peer has sent everything, and is gone. A reader gets that first, because it may say why. */
  #settleLoss(): void {
    const { error, isClean } = this.#loss!
    if (isClean) this.#finish()
    if (this.#isEndConfirmed) return
    const hasFailed = !isClean || !this.#isConfirmed
    const isBlocked = this.#writing !== undefined || this.#finished !== undefined
    // Ending would let an unfinished upload look complete.
    if (this.readableEnded && !hasFailed && !this.hasWriter) this.endUnused()
    else if (this.readableEnded || (isBlocked && this.readableFlowing === null))
      this.destroy(hasFailed ? error : undefined)
    else if (isBlocked) this.after(LAST_READ_MS, () => this.destroy(error))
  }

  #reportCut(error: Error | undefined): void {
    const { onCut } = this
    this.onCut = () => {}
    detached(onCut, error)
  }
}
