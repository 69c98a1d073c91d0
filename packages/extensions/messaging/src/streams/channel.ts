/** The connection of one stream: its records, and the signs of life that show when its path has broken. */
import { detached } from '@hearsay/runtime/internal'
import type { TransportStream } from '@hearsay/transport'
import { MessagingError } from '../errors.ts'
import type { StreamKeys } from '../wire/stream-hello.ts'
import { RecordReader, RecordType, RecordWriter } from '../wire/stream-records.ts'

/** The interval of {@link Channel.tick}. */
export const TICK_MS = 15_000
/** Ticks are counted instead of time, so that a pause of this process does not count as the peer's silence. */
const SILENT_TICKS = 4
const COUNT_BYTES = 6

export interface ChannelOptions {
  readonly member: string
  readonly connection: TransportStream
  readonly keys: StreamKeys | undefined
  readonly isOpener: boolean
  /** Whether this member has a key by now, and so must not send plain text. */
  encrypts(): boolean
  /** Called once, when the connection is closed. */
  onClosed(): void
}

export interface ChannelListener {
  /** Returns false if the record breaks the protocol. */
  record(type: number, pieces: Uint8Array[], length: number): boolean
  /** Called at most once, and never after {@link Channel.close}. */
  lost(error: MessagingError): void
}

export class Channel {
  readonly member: string
  readonly #options: ChannelOptions
  readonly #writer: RecordWriter
  #listener: ChannelListener | undefined
  #silentTicks = 0
  #isClosed = false

  constructor(options: ChannelOptions) {
    this.member = options.member
    this.#options = options
    this.#writer = new RecordWriter(options.keys?.sending)
  }

  get isOpen(): boolean {
    return this.#listener !== undefined
  }

  listen(listener: ChannelListener): void {
    const reader = new RecordReader(this.#options.keys?.receiving)
    const take = (type: number, pieces: Uint8Array[], length: number): void => {
      if (this.#listener?.record(type, pieces, length) === false) this.#break('the member broke the protocol')
    }
    this.#listener = listener
    const read = (chunk: Uint8Array): void => {
      this.#silentTicks = 0
      if (this.isOpen && !reader.read(chunk, take)) this.#break('its data was damaged on the way')
    }
    // A socket's events have a context in which tracing is suppressed, which the application must not inherit.
    const lose = (error?: Error): void => detached(() => this.#break(error?.message ?? 'its connection was closed'))
    this.#options.connection.receive({ onData: (chunk) => detached(read, chunk), onEnd: lose, onClose: lose })
  }

  send(type: number, body: Uint8Array): void {
    const { connection, keys, encrypts } = this.#options
    if (!keys && encrypts()) this.#break('it was opened before this member had a key') // mutant: cut-plain-stream
    if (!this.isOpen) return
    const pieces = this.#writer.encode(type, body)
    if (connection.writeAll) connection.writeAll(pieces)
    else connection.write(Buffer.concat(pieces))
  }

  /** Sends a record whose body is a count, and then `text`. */
  sendCount(type: number, count: number, text = ''): void {
    const body = Buffer.allocUnsafe(COUNT_BYTES + Buffer.byteLength(text))
    body.write(text, body.writeUIntBE(count, 0, COUNT_BYTES))
    this.send(type, body)
  }

  tick(): void {
    if (++this.#silentTicks > SILENT_TICKS) this.#break(`nothing has arrived for ${(SILENT_TICKS * TICK_MS) / 1000} s`)
    else this.sendCount(RecordType.credit, 0)
  }

  /**
   * Closes the connection after the records that were sent. The opener leaves that to its peer: the side that closes
   * first keeps its port in TIME_WAIT, and an opener would run out of ports at a few hundred streams per second.
   */
  close(): void {
    if (!this.isOpen) return
    this.#listener = undefined
    if (!this.#options.isOpener) this.#options.connection.end()
  }

  /** Closes the connection at once. */
  cut(error: MessagingError | undefined): void {
    const listener = this.#listener
    this.#listener = undefined
    if (this.#isClosed) return
    this.#isClosed = true
    this.#options.connection.destroy()
    this.#options.onClosed()
    if (error) listener?.lost(error)
  }

  #break(reason: string): void {
    const message = `the stream with ${this.member} was cut: ${reason}`
    this.cut(this.isOpen ? new MessagingError('CONNECTION_LOST', message) : undefined)
  }
}

/** Reads the body of {@link Channel.sendCount}. Returns `undefined` if it is too short. */
export function readCount(pieces: Uint8Array[]): { readonly count: number; readonly text: string } | undefined {
  const body = Buffer.concat(pieces)
  if (body.length < COUNT_BYTES) return undefined
  return { count: body.readUIntBE(0, COUNT_BYTES), text: body.toString('utf8', COUNT_BYTES) }
}
