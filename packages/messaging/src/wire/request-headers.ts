/**
 * Headers on requests and notifications. They travel in a frame of their own, directly before the request. A frame may
 * be queued before the version of its recipient is known, so trace headers are removed when it is written to a member
 * without support.
 */
import { decodeHeaders, encodeHeaders, type MessageHeaders } from './headers.ts'

/** The headers of one request. */
export interface RequestHeaders {
  readonly values: MessageHeaders
  readonly bytes: Uint8Array
  /**
   * Whether the application set any of the headers. If so, a call to a member without header support fails; otherwise
   * they are omitted.
   */
  readonly isRequired: boolean
}

/** Validates and copies headers. Returns `undefined` if there are none. Throws as {@link encodeHeaders} does. */
export function requestHeaders(headers: MessageHeaders, isRequired: boolean): RequestHeaders | undefined {
  const bytes = encodeHeaders(headers)
  return bytes[0] === 0 ? undefined : { values: Object.assign(Object.create(null), headers), bytes, isRequired }
}

/** Decodes the content of a headers frame. Returns `undefined` if it is malformed. */
export function readRequestHeaders(bytes: Uint8Array): RequestHeaders | undefined {
  const decoded = decodeHeaders(bytes)
  return decoded?.end === bytes.length ? { values: decoded.headers, bytes, isRequired: false } : undefined
}
