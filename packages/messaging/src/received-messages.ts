/** Messages of another member that came one after the other. They are read when their turn has come, so that many can wait in little memory. */
import { FRAME_HEADER_BYTES, type MessagesFrame, uint32 } from './frames.ts'

export class ReceivedMessages {
  /** Who sent them. */
  readonly member: string
  /** The address of the other side. */
  readonly from: string
  readonly count: number
  readonly #bytes: Uint8Array
  #at = 0
  /** How the body that was read last is to be read (`Format`). */
  format = 0

  constructor(member: string, from: string, { count, body }: Pick<MessagesFrame, 'count' | 'body'>) {
    this.member = member
    this.from = from
    this.count = count
    this.#bytes = body
  }

  /** What all of them hold. */
  get sizeBytes(): number {
    return this.#bytes.length
  }

  /** The body of the next message; `undefined` after the last one. It is a part of what was read from the socket. */
  next(): Uint8Array | undefined {
    return this.read(viewOf)
  }

  /** The same without creating a view: `use` gets the place of the body among the bytes of all messages. */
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
