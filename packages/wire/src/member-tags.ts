/** Encodes member tags as memberlist metadata: a marker followed by a MessagePack map. */
import { decodeData, encodeData, type InvalidData, type PlainValue, type SizeLimit } from '@hearsay/encoding/plain-data'

/** Plain data that a member announces about itself, such as its role or its HTTP port. */
export type MemberTags = { readonly [name: string]: PlainValue | undefined }

/**
 * 0xc1 occurs neither in UTF-8 nor at the start of MessagePack, so an application's own metadata is unlikely to look
 * like tags. dskit reads a zone only after the byte 0x01, and Serf reads its tags only after 0xff.
 */
const MARKER = [0xc1, 0x68, 0x73, 0x74]

const noTags: MemberTags = Object.freeze({})
const malformed: InvalidData = (message) => new Error(message)

/** Encodes tags as metadata. Throws the result of `invalid` for a value that is not plain data. */
export function encodeMemberTags(tags: MemberTags, invalid: InvalidData, limit?: SizeLimit): Uint8Array {
  const map = encodeData(tags, 'tags', invalid, limit)
  const meta = new Uint8Array(MARKER.length + map.length)
  meta.set(MARKER)
  meta.set(map, MARKER.length)
  return meta
}

/** Returns the tags in metadata. Never throws: metadata in any other format has no tags. */
export function decodeMemberTags(meta: Uint8Array): MemberTags {
  if (!MARKER.every((byte, index) => meta[index] === byte)) return noTags
  try {
    const tags = decodeData(meta.subarray(MARKER.length), malformed)
    const isMap =
      typeof tags === 'object' &&
      tags !== null &&
      !Array.isArray(tags) &&
      !(tags instanceof Uint8Array || tags instanceof Date)
    return isMap ? (tags as MemberTags) : noTags
  } catch {
    return noTags
  }
}
