/**
 * A batch of consecutive messages from one member. Messages are decoded on demand, so queued batches use little memory.
 */
import { FRAME_HEADER_BYTES, type MessagesFrame, uint32 } from './frames.ts'

export class ReceivedMessages {
  /** The sender's name. */
  readonly member: string
  /** The sender's address. */
  readonly from: string
  readonly count: number
  readonly #bytes: Uint8Array
  #at = 0
  /** The `Format` of the most recently read body. */
  format = 0

  constructor(member: string, from: string, { count, body }: Pick<MessagesFrame, 'count' | 'body'>) {
    this.member = member
    this.from = from
    this.count = count
    this.#bytes = body
  }

  /** The total size of the batch. */
  get sizeBytes(): number {
    return this.#bytes.length
  }

  /**
   * Returns the next message body, or `undefined` after the last one. The body is a view into the socket's read buffer.
   */
  next(): Uint8Array | undefined {
    return this.read(viewOf)
  }

  /** Like {@link next}, but passes the buffer and the body's offsets to `use` instead of allocating a view. */
  read<T>(use: (messages: ReceivedMessages, bytes: Uint8Array, start: number, end: number) => T): T | undefined {
    const bytes = this.#bytes
    const at = this.#at
    if (at === bytes.length) return undefined
    const start = at + FRAME_HEADER_BYTES
    this.#at = start + uint32(bytes, at + 1)
    this.format = bytes[start]!
    return use(this, bytes, start + 1, this.#at)
  }
}

const viewOf = (_: ReceivedMessages, bytes: Uint8Array, start: number, end: number): Uint8Array =>
  bytes.subarray(start, end)
