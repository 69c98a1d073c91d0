/** Distinguishes store messages from application messages on a shared gossip channel. */
import { decodePair } from '../replica/codec.ts'

/**
 * The protobuf tag of a pair's codec field. A non-minimal varint of the tag starts with the same byte plus the high
 * bit.
 */
const CODEC_TAG = 0x1a

/**
 * Whether a message is a complete, well-formed pair of the store. It then belongs to the store and not to the
 * application.
 */
export function isStorePair(payload: Uint8Array): boolean {
  // This check rules out nearly all application messages without decoding them.
  if (!payload.includes(CODEC_TAG) && !payload.includes(CODEC_TAG | 0x80)) return false
  const pair = decodePair(payload)
  return pair !== undefined && pair.key !== '' && pair.codecId !== ''
}
