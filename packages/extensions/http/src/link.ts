/** A stream between two members that carries one HTTP exchange after another, as frames: a type, a length and a body. */
import type { Duplex } from 'node:stream'
import { nodeClock } from '@hearsay/runtime/internal'

/** The entry is the member that the client has reached. */
export const Frame = {
  /** Bytes of HTTP, in either direction. */
  data: 0,
  /** The end of the sender's direction of the client's connection. */
  end: 1,
  /** From the entry: begins an exchange. The body is an `Opening` as JSON. */
  open: 2,
  /** From the entry: the request is complete. */
  requestEnd: 3,
  /** From the owner, first on a link. The body is a `Greeting` as JSON. */
  greeting: 4,
  /** From the owner: the application gets the request. It is omitted for a request without a body. */
  accepted: 5,
  /** From the owner, last on a link: it has not started the exchange, if there is one, and never will. */
  refused: 6,
  /** From the owner: the application has taken over the connection in its `upgrade` or `connect` listener. */
  tunnel: 7,
  /** From the owner: the response is complete, and the connection is kept alive. */
  responseEnd: 8,
  /** From the owner: the application has destroyed the connection. */
  closed: 9,
  /** From the owner: the link is free for the next exchange. */
  released: 10,
} as const

const HEADER_BYTES = 5
/** The longest frame other than data, which is passed on as it arrives. */
const MAX_FRAME_BYTES = 1024 * 1024
const noBytes = Buffer.alloc(0)

export interface LinkListener {
  frame(type: number, body: Buffer): void
  drained(): void
  /** Called at most once, and never after {@link Link.destroy} or {@link Link.end}. */
  lost(): void
}

const nobody: LinkListener = { frame() {}, drained() {}, lost() {} }

export class Link {
  listener: LinkListener = nobody
  readonly #stream: Duplex
  /** The start of a frame that is incomplete. */
  #partial: Buffer = noBytes
  /** The bytes that the current data frame still lacks. */
  #dataLeft = 0

  constructor(stream: Duplex) {
    this.#stream = stream
    stream.on('data', (chunk: Buffer) => {
      try {
        this.#read(chunk)
      } catch (error) {
        this.fail()
        // The application's listeners run in this call. What they throw is uncaught, as on a direct connection.
        process.nextTick(() => {
          throw error
        })
      }
    })
    stream.on('drain', () => this.listener.drained())
    for (const event of ['end', 'error', 'close']) stream.on(event, () => this.fail())
  }

  get isOpen(): boolean {
    return this.#stream.writable
  }

  /** Copies the pieces into one frame. Returns false if the sender should wait for `drained`. */
  send(type: number, ...pieces: readonly Uint8Array[]): boolean {
    const stream = this.#stream
    if (!stream.writable) return true
    const frame = Buffer.allocUnsafe(pieces.reduce((sum, piece) => sum + piece.length, HEADER_BYTES))
    let at = frame.writeUInt32BE(frame.length - HEADER_BYTES, frame.writeUInt8(type))
    for (const piece of pieces) {
      frame.set(piece, at)
      at += piece.length
    }
    // The frames of one turn share a cipher and a system call.
    if (stream.writableCorked === 0) {
      stream.cork()
      nodeClock.afterIo(this.#flush)
    }
    if (stream.write(frame)) return true
    stream.uncork()
    return false
  }

  sendJson(type: number, value: object): void {
    this.send(type, Buffer.from(JSON.stringify(value)))
  }

  pause(): void {
    this.#stream.pause()
  }

  resume(): void {
    this.#stream.resume()
  }

  /** Closes the link once the peer has every frame, and discards what arrives. */
  end(): void {
    this.listener = nobody
    this.#stream.resume().end(() => this.destroy())
  }

  destroy(): void {
    this.listener = nobody
    this.#stream.destroy()
  }

  /** Destroys the link, and tells the listener. */
  fail(): void {
    const { listener } = this
    this.destroy()
    listener.lost()
  }

  readonly #flush = (): void => this.#stream.uncork()

  #read(chunk: Buffer): void {
    const bytes = this.#partial.length > 0 ? Buffer.concat([this.#partial, chunk]) : chunk
    let at = 0
    while (at < bytes.length) {
      if (this.#dataLeft > 0) {
        const data = bytes.subarray(at, at + this.#dataLeft)
        at += data.length
        this.#dataLeft -= data.length
        this.listener.frame(Frame.data, data)
        continue
      }
      if (bytes.length - at < HEADER_BYTES) break
      const type = bytes[at]!
      const length = bytes.readUInt32BE(at + 1)
      if (type === Frame.data) {
        this.#dataLeft = length
        at += HEADER_BYTES
        continue
      }
      if (length > MAX_FRAME_BYTES) return this.fail()
      const end = at + HEADER_BYTES + length
      if (end > bytes.length) break
      this.listener.frame(type, length === 0 ? noBytes : bytes.subarray(end - length, end))
      at = end
    }
    this.#partial = at < bytes.length ? bytes.subarray(at) : noBytes
  }
}
