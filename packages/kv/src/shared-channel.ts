/** Tells the messages of the store from those of an application on the same gossip channel. */
import { decodePair } from './replication/codec.ts'

/** Where the codec begins in a pair. A longer form of the same number begins with the highest bit set, too. */
const CODEC_TAG = 0x1a

/** Whether a message is a complete, well-formed pair of the store. It then belongs to the store and not to the application. */
export function isStorePair(payload: Uint8Array): boolean {
  // Nearly all messages of applications are found out here, and need not be decoded.
  if (!payload.includes(CODEC_TAG) && !payload.includes(CODEC_TAG | 0x80)) return false
  const pair = decodePair(payload)
  return pair !== undefined && pair.key !== '' && pair.codecId !== ''
}
