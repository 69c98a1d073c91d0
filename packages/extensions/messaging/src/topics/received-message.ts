/**
 * A received message, stored once for all subscriptions that queue it. Each listener still gets its own mutable body.
 */
import { decodeBodyAt } from '../wire/bodies.ts'
import { Format } from '../wire/frames.ts'
import type { TopicContext } from './definition.ts'
import type { TopicReader } from './wire.ts'

/** Estimated memory overhead of a queued message, excluding its body and headers. */
const MESSAGE_BYTES = 256
/** Minimum size at which plain data is decoded once for all listeners, so that they share its strings. */
const DECODE_ONCE_BYTES = 4096

export interface Decodable {
  readonly context: TopicContext
  /** Returns a new copy of the body on each call. Throws if the body is malformed. */
  decode(): unknown
}

/**
 * The message at a reader's current position. Its bytes are borrowed, and one instance is reused for all messages of a
 * frame.
 */
export class BorrowedMessage implements Decodable {
  context!: TopicContext
  readonly #reader: TopicReader
  #decodesOnce = false
  #kept: KeptMessage | undefined

  constructor(reader: TopicReader) {
    this.#reader = reader
  }

  /** Resets this instance after the reader has advanced to the next message. */
  moved(context: TopicContext, subscriberCount: number): void {
    const { format, start, end } = this.#reader
    this.context = context
    this.#decodesOnce = subscriberCount > 1 && format === Format.data && end - start >= DECODE_ONCE_BYTES
    this.#kept = undefined
  }

  decode(): unknown {
    const { format, bytes, start, end } = this.#reader
    return this.#decodesOnce ? this.keep().decode() : decode(format, bytes, start, end)
  }

  /** Returns the copy that all subscriptions share. */
  keep(): KeptMessage {
    this.#kept ??= new KeptMessage(this.#reader, this.context, this.#decodesOnce)
    return this.#kept
  }
}

export class KeptMessage implements Decodable {
  readonly context: TopicContext
  readonly sizeBytes: number
  /** The number of queues that hold the message. */
  holders = 0
  readonly #format: number
  readonly #bytes: Uint8Array
  readonly #decodesOnce: boolean
  /** The decoded body, held weakly because queue limits count only the encoded size. */
  #decoded: WeakRef<{ readonly body: unknown }> | undefined

  constructor({ format, bytes, headersStart, start, end }: TopicReader, context: TopicContext, decodesOnce: boolean) {
    this.context = context
    this.sizeBytes = MESSAGE_BYTES + end - headersStart
    this.#format = format
    // A view would keep the whole buffer of the socket in memory.
    this.#bytes = bytes.slice(start, end)
    this.#decodesOnce = decodesOnce
  }

  decode(): unknown {
    let decoded = this.#decoded?.deref()
    if (decoded === undefined) {
      const body = decode(this.#format, this.#bytes, 0, this.#bytes.length)
      if (!this.#decodesOnce) return body
      decoded = { body }
      this.#decoded = new WeakRef(decoded)
    }
    return copyOf(decoded.body)
  }
}

const decode = (format: number, bytes: Uint8Array, start: number, end: number): unknown =>
  format === Format.bytes ? bytes.slice(start, end) : decodeBodyAt(format, bytes, start, end)

/** Copies the mutable parts of plain data. `structuredClone` would copy the strings, too. */
function copyOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(copyOf)
  if (value instanceof Uint8Array) return new Uint8Array(value)
  if (value instanceof Date) return new Date(value)
  const copy: Record<string, unknown> = { ...value }
  for (const key of Object.keys(copy)) copy[key] = copyOf(copy[key])
  return copy
}
