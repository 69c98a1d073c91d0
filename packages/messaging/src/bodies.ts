/** Converts between the values of an application and the bodies of messages. */
import { decodeData, encodeData, type InvalidData } from '@hearsay/encoding/plain-data'
import { MessagingError } from './errors.ts'
import { Format } from './frames.ts'
import type { Body } from './requests.ts'

const nothing: Body = { format: Format.nothing, bytes: new Uint8Array(0) }
const invalidArgument: InvalidData = (message) => new MessagingError('INVALID_ARGUMENT', message)
const unreadable: InvalidData = (message) => new MessagingError('ANSWER_INVALID', message)

/**
 * Bytes are sent as they are, and plain data as MessagePack. Throws INVALID_ARGUMENT for anything else except `undefined`.
 *
 * @param what The name of the value in that error.
 */
export function encodeBody(value: unknown, what = 'body'): Body {
  if (value instanceof Uint8Array) return { format: Format.bytes, bytes: value }
  return value === undefined ? nothing : { format: Format.data, bytes: encodeData(value, what, invalidArgument) }
}

/** The value that {@link encodeBody} was given. Bytes are not copied. Throws ANSWER_INVALID for a malformed body. */
export function decodeBody({ format, bytes }: Body): unknown {
  if (format === Format.nothing) return undefined
  if (format === Format.bytes) return bytes
  if (format === Format.data) return decodeData(bytes, unreadable)
  throw unreadable(`a body of the unknown format ${format}; the other member is newer`)
}
