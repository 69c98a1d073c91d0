/**
 * Recognizes memberlist traffic without the sender's label or key. An open port also receives health checks, scrapes
 * and scans, which fail the same checks as a misconfigured member does.
 */
import { ENCRYPTION_OVERHEAD_BYTES, FRAME_HEADER_BYTES, frameBodyBytes } from './encryption.ts'
import { readLabel } from './label.ts'
import { MAX_FRAME_BYTES } from './limits.ts'
import { MessageType } from './messages.ts'
import { CHECKSUM_BYTES, COMPOUND_HEADER_BYTES, COMPOUND_PART_BYTES, isIntact } from './packet.ts'

/**
 * What the structure of a datagram shows. `plaintext` and `encrypted` are memberlist packets. `opaque` has the version
 * byte and the size of an encrypted packet without a label, as some packets of any protocol do.
 */
export type PacketForm = 'plaintext' | 'encrypted' | 'opaque' | 'other'

/** Classifies a datagram by its structure, whatever its label and key. Never throws. */
export function packetForm(datagram: Uint8Array): PacketForm {
  const read = readLabel(datagram)
  if (read.kind !== 'label') return 'other'
  const body = datagram.subarray(read.sizeBytes)
  if (isPlainPacket(body)) return 'plaintext'
  if (!hasEncryptedSize(body[0], body.length)) return 'other'
  return isText(read.label) ? 'encrypted' : 'opaque'
}

/**
 * Returns whether `bytes` start like a memberlist stream, whatever its label and key, or `undefined` if that depends on
 * bytes that have not arrived.
 */
export function startsLikeStream(bytes: Uint8Array): boolean | undefined {
  const read = readLabel(bytes)
  if (read.kind !== 'label') return read.kind === 'need-more' ? undefined : false
  const message = bytes.subarray(read.sizeBytes)
  if (message[0] !== MessageType.encrypt) return startsLikeMessage(message)
  if (message.length <= FRAME_HEADER_BYTES) return undefined
  const sizeBytes = frameBodyBytes(message)
  // A member still sends a push/pull that exceeds the limit, but none comes near ten times the limit.
  return sizeBytes <= 10 * MAX_FRAME_BYTES && hasEncryptedSize(message[FRAME_HEADER_BYTES], sizeBytes)
}

function isPlainPacket(body: Uint8Array): boolean {
  if (body[0] === MessageType.hasCrc && body.length > CHECKSUM_BYTES) return isIntact(body)
  const firstPart = body[0] === MessageType.compound ? COMPOUND_HEADER_BYTES + COMPOUND_PART_BYTES * (body[1] ?? 0) : 0
  return startsLikeMessage(body.subarray(firstPart)) === true
}

/** A message starts with its type byte and a small MessagePack map, whose keys are the field names of a Go struct. */
function startsLikeMessage(bytes: Uint8Array): boolean | undefined {
  const [type = 0, map = 0x80, key] = bytes
  if (type > MessageType.error || map >> 4 !== 0x8) return false
  if (key === undefined) return undefined
  if (key >> 5 !== 0b101) return false
  const end = 3 + (key & 31)
  return bytes.length < end ? undefined : /^[A-Z][A-Za-z]{2,}$/.test(String.fromCharCode(...bytes.subarray(3, end)))
}

const hasEncryptedSize = (version: number | undefined, sizeBytes: number): boolean =>
  (version === 0 || version === 1) && sizeBytes >= ENCRYPTION_OVERHEAD_BYTES[1]

const isText = (label: Uint8Array): boolean => /^[^\p{Cc}\uFFFD]+$/u.test(new TextDecoder().decode(label))
