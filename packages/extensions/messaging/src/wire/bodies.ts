/** Converts between the values of an application and the bodies of messages. */
import { isUint8Array } from 'node:util/types'
import {
  decodeData,
  decodeDataRange,
  encodeData,
  encodePooledData,
  type InvalidData,
  type SizeLimit,
} from '@hearsay/encoding/plain-data'
import { dispose, MIN_DISPOSABLE_BYTES, markDisposable } from '@hearsay/runtime/internal'
import { MessagingError } from '../errors.ts'
import { Format, MAX_BODY_BYTES } from './frames.ts'

const nothing: Body = { format: Format.nothing, bytes: new Uint8Array(0) }
/**
 * Creates the error for a body that cannot be encoded. Its cause has the code with which the store rejects the same
 * value, which distinguishes an invalid body from other invalid arguments.
 */
const invalidArgument: InvalidData = (message) =>
  new MessagingError('INVALID_ARGUMENT', message, {
    cause: Object.assign(new Error(message), { code: 'VALUE_INVALID' }),
  })

/** The message for a body whose encoding was stopped at the limit, so that its size is unknown. */
export const BODY_TOO_LARGE: string = `the body is too large: the limit is ${MAX_BODY_BYTES} bytes (20 MiB, MAX_BODY_BYTES). Split it into smaller messages.`
const bodyLimit: SizeLimit = {
  maxBytes: MAX_BODY_BYTES,
  tooLarge: () => new MessagingError('TOO_LARGE', BODY_TOO_LARGE),
}
const unreadable: InvalidData = (message) => new MessagingError('ANSWER_INVALID', message)

/**
 * Whether a body is sent as raw bytes. Accepts a `Uint8Array` from any realm, since Jest runs each test file in its
 * own.
 */
export const isBytes = (body: unknown): body is Uint8Array => isUint8Array(body)

/**
 * Encodes a message body: bytes are passed through, and plain data is encoded as MessagePack. Throws INVALID_ARGUMENT
 * for any other value except `undefined`.
 *
 * @param what The name of the value in that error.
 */
export function encodeBody(value: unknown, what = 'body'): Body {
  if (value instanceof Uint8Array) return { format: Format.bytes, bytes: value }
  if (isBytes(value)) return encodeBody(new Uint8Array(value.buffer, value.byteOffset, value.length))
  return value === undefined ? nothing : { format: Format.data, bytes: encodeData(value, what, invalidArgument) }
}

/**
 * Like {@link encodeBody}, but about twice as fast. Small bodies share an 8 KiB buffer, which each of them retains and
 * exposes, so use it only for a body that is soon copied into a batch. Throws TOO_LARGE as soon as plain data
 * is known to exceed {@link MAX_BODY_BYTES}.
 */
export function encodePooledBody(value: unknown, what = 'body', limit: SizeLimit = bodyLimit): Body {
  if (value === undefined || ArrayBuffer.isView(value)) return encodeBody(value, what)
  return { format: Format.data, bytes: encodePooledData(value, what, invalidArgument, limit) }
}

/** Like {@link encodePooledBody}, for a body that is queued once, after which it may be freed. */
export function encodeDisposableBody(value: unknown, what?: string, limit?: SizeLimit): Body {
  const body = encodePooledBody(value, what, limit)
  if (body.format === Format.data) markDisposable(body.bytes)
  return body
}

/** A body that was encoded when its call was made, so that retries do not see later changes to the value. */
export class CapturedBody {
  readonly encoded: Body

  constructor(value: unknown) {
    this.encoded = encodePooledBody(isBytes(value) ? Uint8Array.from(value) : value)
  }

  get sizeBytes(): number {
    return this.encoded.bytes.length
  }

  /** Returns the value as its receiver would see it. */
  decode(): unknown {
    return decodeBody(this.encoded)
  }
}

/** Decodes a body produced by {@link encodeBody}. Bytes are not copied. Throws ANSWER_INVALID for a malformed body. */
export function decodeBody({ format, bytes }: Body): unknown {
  if (format === Format.nothing) return undefined
  if (format === Format.bytes) return bytes
  if (format === Format.data) return decodeData(bytes, unreadable)
  throw unreadable(`the body has an unknown format (${format}). The sender runs a newer release; upgrade this member.`)
}

/**
 * Received bodies that are alone in their buffers. They are not marked as disposable yet, because a handler may get the
 * bytes themselves, and both keep them and respond with them.
 */
export const unsharedBodies: WeakSet<Uint8Array> = new WeakSet()

/** Like {@link decodeBody}, for the last reader of a body. */
export function consumeBody(body: Body): unknown {
  const value = decodeBody(body)
  const { format, bytes } = body
  if (format === Format.data && bytes.length >= MIN_DISPOSABLE_BYTES && unsharedBodies.has(bytes))
    dispose(markDisposable(bytes))
  return value
}

/** As {@link decodeBody}, for a body between two offsets. */
export const decodeBodyAt = (format: number, bytes: Uint8Array, start: number, end: number): unknown =>
  format === Format.data
    ? decodeDataRange(bytes, start, end, unreadable)
    : decodeBody({ format, bytes: bytes.subarray(start, end) })

/** An encoded body: its bytes and their `Format`. */
export interface Body {
  readonly format: number
  readonly bytes: Uint8Array
}
