/**
 * Codecs that pass messages either by reference or in the production wire format. The receiver sees the same messages.
 */

import {
  type Compression,
  decodePacket,
  type Encryption,
  encodePacket,
  encodeStreamMessage,
  labelHeader,
  openPacket,
  type PacketMessage,
  type Part,
  type StreamMessage,
  StreamReader,
  type StreamRole,
  sealPacket,
} from '@hearsay/wire'
import {
  CHECKSUM_BYTES,
  COMPOUND_HEADER_BYTES,
  COMPOUND_PART_BYTES,
  encryptionOverheadBytes,
  labelOverheadBytes,
} from '@hearsay/wire/internal'

/**
 * The label, encryption and compression of packets and streams. Their overhead counts towards the packet size even when
 * messages are passed by reference.
 */
export interface Envelope {
  /** The cluster label. Default: none. */
  readonly label?: string
  /** Encryption settings. Default: nothing is encrypted. */
  readonly encryption?: Encryption
  /** Applies only with the `bytes` option. Default `lzw`, as in memberlist. */
  readonly compression?: Compression
}

export interface Codec {
  /** Bytes that label and encryption add to a packet. */
  readonly overheadBytes: number
  /** Total bytes encoded. */
  readonly madeBytes: number
  /** Encodes a packet at the sender. Returns `undefined` if the parts are passed by reference. */
  pack(parts: readonly Part[], checksum: boolean): Uint8Array | undefined
  /** Decodes a packet's messages at the receiver. */
  unpack(parts: readonly Part[], bytes: Uint8Array | undefined): readonly PacketMessage[]
  /**
   * Encodes a stream message at the sender. The returned function decodes it at the receiver, which has the given role.
   */
  stream(message: StreamMessage, role: StreamRole): () => StreamMessage
}

/** Bytes of a packet before compression, the same for both codecs. */
export function packetBytes(parts: readonly Part[], checksum: boolean, overheadBytes: number): number {
  let bytes = overheadBytes + (checksum ? CHECKSUM_BYTES : 0)
  if (parts.length > 1) bytes += COMPOUND_HEADER_BYTES + COMPOUND_PART_BYTES * parts.length
  for (let at = 0; at < parts.length; at++) bytes += parts[at]!.sizeBytes
  return bytes
}

/** Passes messages by reference, without encoding them. */
export class ReferenceCodec implements Codec {
  readonly overheadBytes: number
  readonly madeBytes = 0

  constructor(envelope: Envelope) {
    this.overheadBytes = overheadBytes(envelope)
  }

  pack(): undefined {
    return undefined
  }

  unpack(parts: readonly Part[]): readonly PacketMessage[] {
    // Start with a literal: most packets have one message, and pushing to an empty array allocates spare capacity.
    const messages = [parts[0]!.message]
    for (let at = 1; at < parts.length; at++) messages.push(parts[at]!.message)
    return messages
  }

  stream(message: StreamMessage): () => StreamMessage {
    return () => message
  }
}

/**
 * Encodes, encrypts, decrypts and decodes as in production. Throws if decoding fails, which indicates a bug in hearsay.
 */
export class ByteCodec implements Codec {
  readonly overheadBytes: number
  madeBytes = 0
  readonly #seal: { readonly label: string; readonly encryption?: Encryption }
  readonly #compression: Compression

  constructor(envelope: Envelope) {
    this.overheadBytes = overheadBytes(envelope)
    const { label = '', encryption, compression = 'lzw' } = envelope
    this.#seal = { label, ...(encryption && { encryption }) }
    this.#compression = compression
  }

  pack(parts: readonly Part[], checksum: boolean): Uint8Array {
    const bytes = sealPacket(encodePacket(parts, { compression: this.#compression, checksum }), this.#seal)
    this.madeBytes += bytes.length
    return bytes
  }

  unpack(_parts: readonly Part[], bytes: Uint8Array | undefined): readonly PacketMessage[] {
    const opened = openPacket(bytes!, { ...this.#seal, labelMode: 'strict' })
    if (!opened.ok) throw new Error(`a simulated packet cannot be opened: ${opened.drop.detail}`)
    const { messages, drops } = decodePacket(opened.payload)
    if (drops.length > 0) throw new Error(`a simulated packet cannot be decoded: ${drops[0]!.detail}`)
    return messages
  }

  stream(message: StreamMessage, role: StreamRole): () => StreamMessage {
    const bytes = encodeStreamMessage(message, { ...this.#seal, compression: this.#compression })
    // Only the initiator's side of a stream starts with the label header.
    const header = role === 'acceptor' ? labelHeader(this.#seal.label) : new Uint8Array(0)
    this.madeBytes += header.length + bytes.length
    return () => {
      const reader = new StreamReader({ ...this.#seal, role, labelMode: 'strict' })
      reader.push(header)
      // Push the bytes in two chunks, as TCP may deliver them.
      const half = bytes.length >> 1
      reader.push(bytes.subarray(0, half))
      reader.push(bytes.subarray(half))
      const result = reader.next()
      if (result.kind !== 'message') throw new Error(`a simulated stream cannot be decoded: ${result.kind}`)
      return result.message
    }
  }
}

const overheadBytes = ({ label, encryption }: Envelope): number =>
  labelOverheadBytes(label ?? '') + (encryption ? encryptionOverheadBytes(encryption) : 0)
