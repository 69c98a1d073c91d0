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
import { ReceiveWindow, SendWindow } from './windows.ts'

/** The bytes after which a writer yields to the event loop, so that a transfer does not delay requests. */
const TURN_BYTES = 128 * 1024
/**
 * The least that a record counts toward {@link TURN_BYTES}, because each costs a cipher and a system call. The rest of a
 * burst of small writes then waits in the stream's buffer, and leaves as one record.
 */
const MIN_TURN_BYTES_PER_RECORD = 16 * 1024
/** How long a write to a peer that is gone waits for the reader, which may itself be waiting for that write. */
const LAST_READ_MS = 1000
/** How long a handler without a pending promise may take to begin its reply, after it has read everything. */
const REPLY_TIMEOUT_MS = 60_000
const noBytes = new Uint8Array(0)

type Callback = (error?: Error | null) => void

export class MemberStream extends SocketDuplex {
  readonly #channel: Channel
  readonly #system: MessagingSystem
  readonly #name: () => string
  readonly #sendWindow = new SendWindow()
  readonly #receiveWindow = new ReceiveWindow()
  /** The rest of the write in progress. */
  #writing: { bytes: Uint8Array; readonly done: Callback } | undefined
  #finished: Callback | undefined
  #turnBytes = 0
  // Invariant: the peer has `#confirmedBytes` of `#sentBytes`.
  #sentBytes = 0
  #confirmedBytes = 0
  #receivedBytes = 0
  #isWanted = false
  #hasPeerEnded = false
  #isEndConfirmed = false
  #isPipedTo = false
  /** Why the peer takes no more data. It is clean if the peer has destroyed its end without an error. */
  #loss: { readonly error: Error; readonly isClean: boolean } | undefined
  /** Called once, unless both directions complete. */
  onCut: (error: Error | undefined) => void = () => {}

  /** `name` returns the name of the definition, for error messages. */
  constructor(channel: Channel, system: MessagingSystem, name: () => string) {
    super(system)
    this.#channel = channel
    this.#system = system
    this.#name = name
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

  /**
   * Closes the direction that a handler does not use, once it has finished the other. Only a promise that has resolved
   * shows that no reply will follow, so any other handler gets time for one.
   */
  handlerFinished(hasResolved: boolean): void {
    if (hasResolved && this.readableEnded && !this.#hasWritten) return void this.end()
    const closeUnread = (): void => {
      if (this.readableFlowing !== null) return
      this.onCut = () => {}
      this.destroy()
    }
    const giveUp = (): void => {
      if (!this.#hasWritten) this.destroy(new Error(`the handler sent no reply within ${REPLY_TIMEOUT_MS / 1000} s`))
    }
    if (this.writableFinished) closeUnread()
    else this.once('finish', closeUnread)
    this.once('end', () => this.#hasWritten || this.#after(REPLY_TIMEOUT_MS, giveUp))
  }

  get #hasWritten(): boolean {
    return this.writableEnded || this.#isPipedTo || this.#sentBytes + this.writableLength > 0
  }

  #after(delayMs: number, run: () => void): void {
    if (!this.destroyed) this.once('close', this.#system.arm(delayMs, run))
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
    if (this.#loss) this.#settleLoss()
    else this.#channel.send(RecordType.end, noBytes)
  }

  override _destroy(error: Error | null, done: Callback): void {
    this.stopIdleTimer()
    const { isOpen } = this.#channel
    if (isOpen) this.#channel.sendCount(RecordType.close, this.#receivedBytes, error ? closeReason(error) : '')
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
      if (this.#turnBytes >= TURN_BYTES) this.#system.afterIo(this.#nextTurn)
      this.#channel.send(RecordType.data, body)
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
      if (this.push(window.shift())) this.#isWanted = true
    }
    if (this.#hasPeerEnded) return void (window.isEmpty && this.push(null))
    const credit = window.takeCredit()
    if (credit > 0) this.#channel.sendCount(RecordType.credit, credit)
  }

  #record(type: number, pieces: Uint8Array[], length: number): boolean {
    if (type === RecordType.data || type === RecordType.end) {
      if (this.#hasPeerEnded || (type === RecordType.data && !this.#receiveWindow.add(pieces, length))) return false
      this.#receivedBytes += length
      this.markActive()
      this.#hasPeerEnded = type === RecordType.end
      if (this.#hasPeerEnded) this.#channel.sendCount(RecordType.received, this.#receivedBytes)
      this.#closeIfComplete()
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
    if (this.#hasPeerEnded && this.#isEndConfirmed) this.#channel.close()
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
    // Ending would let an unfinished upload look complete. A `pipeline` from an iterator shows only by its listener.
    const hasWriter = this.#isPipedTo || this.#sentBytes > 0 || this.listenerCount('drain') > 0
    if (this.readableEnded && !hasFailed && !hasWriter) this.end()
    else if (this.readableEnded || (isBlocked && this.readableFlowing === null))
      this.destroy(hasFailed ? error : undefined)
    else if (isBlocked) this.#after(LAST_READ_MS, () => this.destroy(error))
  }

  #reportCut(error: Error | undefined): void {
    const { onCut } = this
    this.onCut = () => {}
    detached(onCut, error)
  }
}
