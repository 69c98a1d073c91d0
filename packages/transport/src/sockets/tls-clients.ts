/** Tells members from the other programs that connect to a TLS port, by the first bytes that they send. */
import { packetConnection, streamConnection } from './dskit-packets.ts'

/** The bytes of a connection that are kept for recognizing its client: one TLS record with its header. */
export const CLIENT_START_BYTES = 5 + 16_384

/**
 * Returns whether a connection starts like dskit's transport without TLS. OpenSSL gives up after five bytes, so the
 * result depends on no more than those.
 */
export function isPlaintextMember(start: Buffer): boolean {
  const text = start.toString('latin1')
  // A packet starts with the sender's address.
  if (start[0] === packetConnection) return /^(\d[\d.]{2}|\[[\da-f:]{2})/.test(text.slice(2))
  if (start[0] !== streamConnection) return false
  const [, type, first = 0, second = 0, third = 0] = start
  // A stream starts with a label, the size of an encrypted message, or a MessagePack map with a capitalized key.
  if (type === LABEL_TYPE) return first > 0 && second >= 0x20
  if (type === ENCRYPTED_TYPE) return first <= 1
  return first >> 4 === 0x8 && second >> 5 === 0b101 && third >= 0x41 && third <= 0x5a
}

const LABEL_TYPE = 244
const ENCRYPTED_TYPE = 10
const ALPN_EXTENSION = 16
/** The record header, the handshake header, the version and the random bytes of a ClientHello. */
const FIXED_HELLO_BYTES = 5 + 4 + 2 + 32

/**
 * Returns whether a ClientHello names an application protocol (ALPN), as HTTP and gRPC clients do. Members name none.
 */
export function namesApplicationProtocol(hello: Buffer): boolean {
  const read = (at: number, sizeBytes: number): number =>
    at + sizeBytes <= hello.length ? hello.readUIntBE(at, sizeBytes) : 0
  let at = FIXED_HELLO_BYTES
  // Skip the session ID, the cipher suites and the compression methods.
  for (const lengthBytes of [1, 2, 1]) at += lengthBytes + read(at, lengthBytes)
  const end = at + 2 + read(at, 2)
  for (at += 2; at < end; at += 4 + read(at + 2, 2)) if (read(at, 2) === ALPN_EXTENSION) return true
  return false
}
