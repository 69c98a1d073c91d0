/** Encodes stream headers like the codec of memberlist v0.5.0, which writes positive numbers as unsigned. */
import { ByteReader, ByteWriter } from '@hearsay/encoding'
import { compressMessage } from '../../src/compression.ts'
import { sealFrame, sealing } from '../../src/encryption.ts'
import type { StreamMessage } from '../../src/messages.ts'
import { pushPullHeader, userHeader } from '../../src/messages.ts'
import { encodeStreamMessage, type StreamOptions } from '../../src/stream.ts'

/**
 * Like `encodeStreamMessage`, but uses the older codec's integer encoding, and compresses even if the message grows.
 */
export function encodeOlder(
  message: StreamMessage,
  { compression = 'none', encryption, label = '' }: StreamOptions,
): Uint8Array {
  const newer = encodeStreamMessage(message, { compression: 'none' })
  const older = message.type === 'user' || message.type === 'push-pull' ? withOlderHeader(newer, message.type) : newer
  const compact = compression === 'none' ? older : compressMessage(older, compression)
  const seal = sealing(encryption)
  return seal ? sealFrame(compact, label, seal) : compact
}

function withOlderHeader(message: Uint8Array, type: 'user' | 'push-pull'): Uint8Array {
  const reader = new ByteReader(message, 1)
  const writer = new ByteWriter(message.length)
  writer.u8(message[0]!)
  if (type === 'user') {
    const { payloadBytes } = userHeader.read(reader)
    writer.u8(0x81)
    field(writer, 'UserMsgLen', payloadBytes)
  } else {
    const { join, nodeCount, userStateBytes } = pushPullHeader.read(reader)
    writer.u8(0x83)
    key(writer, 'Join')
    writer.u8(join ? 0xc3 : 0xc2)
    field(writer, 'Nodes', nodeCount)
    field(writer, 'UserStateLen', userStateBytes)
  }
  writer.bytes(message.subarray(reader.offset))
  return writer.finish()
}

function field(writer: ByteWriter, name: string, value: number): void {
  key(writer, name)
  if (value < 0x80) writer.u8(value)
  else if (value <= 0xff) writer.bytes(Uint8Array.of(0xcc, value))
  else if (value <= 0xffff) writer.bytes(Uint8Array.of(0xcd, value >> 8, value & 0xff))
  else writer.bytes(Uint8Array.of(0xce, value >>> 24, (value >> 16) & 0xff, (value >> 8) & 0xff, value & 0xff))
}

function key(writer: ByteWriter, name: string): void {
  writer.bytes(Uint8Array.of(0xa0 | name.length, ...new TextEncoder().encode(name)))
}
