/** Headers on requests and notifications. They travel in a frame of their own, directly before the request. */
import { decodeHeaders, encodeHeaders, type MessageHeaders } from './headers.ts'

/** The headers of one request. */
export interface RequestHeaders {
  readonly values: MessageHeaders
  readonly bytes: Uint8Array
}

/** Validates and copies headers. Returns `undefined` if there are none. Throws as {@link encodeHeaders} does. */
export function requestHeaders(headers: MessageHeaders | undefined): RequestHeaders | undefined {
  if (headers === undefined) return undefined
  const bytes = encodeHeaders(headers)
  return bytes[0] === 0 ? undefined : { values: Object.assign(Object.create(null), headers), bytes }
}

/** Decodes the content of a headers frame. Returns `undefined` if it is malformed. */
export function readRequestHeaders(bytes: Uint8Array): RequestHeaders | undefined {
  const decoded = decodeHeaders(bytes)
  return decoded?.end === bytes.length ? { values: decoded.headers, bytes } : undefined
}
