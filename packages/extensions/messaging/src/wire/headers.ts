/**
 * Headers of requests and topic messages. On the wire they are a count byte, then for each header a length byte and the
 * name, and a 16-bit big-endian length and the value in UTF-8.
 */
import { shown } from '@hearsay/runtime/internal'
import { invalidArgument, MessagingError } from '../errors.ts'

/** Maximum number of headers on one request or topic message. @limit */
export const MAX_HEADERS = 32
/** The longest header name, in bytes. @limit */
export const MAX_HEADER_NAME_BYTES = 128
/** The largest total size of the names and values of the headers on one request or topic message. @limit */
export const MAX_HEADERS_BYTES = 16 * 1024

/**
 * Metadata that travels beside a body, such as a tenant id or a trace context. Names are HTTP tokens, and are
 * case-sensitive.
 */
export type MessageHeaders = Readonly<Record<string, string>>

export const noHeaders: MessageHeaders = Object.freeze(Object.create(null))

const headerName = /^[\w!#$%&'*+.^`|~-]+$/

/**
 * Encodes headers. Throws a `MessagingError`: INVALID_ARGUMENT for a malformed name or value, and TOO_LARGE if a limit
 * is exceeded.
 */
export function encodeHeaders(headers: MessageHeaders): Uint8Array {
  if (Object.prototype.toString.call(headers) !== '[object Object]')
    throw invalidArgument(`headers must be a plain object with string values, not ${shown(headers)}`)
  const entries = Object.entries(headers)
  if (entries.length > MAX_HEADERS)
    throw new MessagingError(
      'TOO_LARGE',
      `too many headers: ${entries.length}, and the limit is ${MAX_HEADERS}. Move data into the body.`,
    )
  let size = 0
  for (const [name, value] of entries) {
    if (name.length > MAX_HEADER_NAME_BYTES || !headerName.test(name))
      throw invalidArgument(
        `a header name must be an HTTP token of 1 to ${MAX_HEADER_NAME_BYTES} characters, such as "x-tenant", not ${shown(name)}`,
      )
    if (typeof value !== 'string' || /\p{Cs}/u.test(value))
      throw invalidArgument(`the header ${shown(name)} must be a well-formed string, not ${shown(value)}`)
    size += name.length + Buffer.byteLength(value)
  }
  if (size > MAX_HEADERS_BYTES)
    throw new MessagingError(
      'TOO_LARGE',
      `the headers are too large: ${size} bytes, and the limit is ${MAX_HEADERS_BYTES}. Move data into the body.`,
    )
  const bytes = Buffer.allocUnsafe(1 + 3 * entries.length + size)
  let offset = bytes.writeUInt8(entries.length)
  for (const [name, value] of entries) {
    offset = bytes.writeUInt8(name.length, offset)
    offset += bytes.write(name, offset, 'latin1')
    const length = bytes.write(value, offset + 2)
    offset = bytes.writeUInt16BE(length, offset) + length
  }
  return bytes
}

/**
 * Reads the headers that begin at `start`, and returns them with the offset that follows. Returns `undefined` if they
 * are malformed or beyond a limit.
 */
export function decodeHeaders(
  bytes: Uint8Array,
  start: number = 0,
): { readonly headers: MessageHeaders; readonly end: number } | undefined {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const count = view[start]
  if (count === undefined || count > MAX_HEADERS) return undefined
  const limit = Math.min(view.length, start + 1 + 3 * count + MAX_HEADERS_BYTES)
  // Without a prototype, `__proto__` is a name like any other.
  const headers: Record<string, string> = Object.create(null)
  let offset = start + 1
  for (let index = 0; index < count; index++) {
    const nameLength = view[offset] ?? 0
    const nameEnd = offset + 1 + nameLength
    if (nameLength > MAX_HEADER_NAME_BYTES || nameEnd + 2 > limit) return undefined
    const name = view.toString('latin1', offset + 1, nameEnd)
    offset = nameEnd + 2 + view.readUInt16BE(nameEnd)
    if (offset > limit || !headerName.test(name)) return undefined
    headers[name] = view.toString('utf8', nameEnd + 2, offset)
  }
  return { headers, end: offset }
}
