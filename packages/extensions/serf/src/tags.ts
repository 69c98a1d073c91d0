/** Tags of members, which are sent as memberlist's metadata. */
import { decodeText } from '@hearsay/encoding'
import { SerfError } from './errors.ts'
import { MAX_TAGS_BYTES } from './limits.ts'
import { decodeTyped, encodeTyped, mapOf, text } from './messages.ts'

export type Tags = Readonly<Record<string, string>>

const TAGS = 0xff
const tagMap = mapOf(text)

/** Encodes tags, sorted by name. Throws `TAGS_INVALID` if a value is not a string or the result exceeds 512 bytes. */
export function encodeTags(tags: Tags): Uint8Array {
  const invalid = Object.entries(tags).find(([name, value]) => name === '' || typeof value !== 'string')
  if (invalid)
    throw new SerfError(
      'TAGS_INVALID',
      `a tag needs a name and a string value, not ${JSON.stringify(invalid.join('='))}`,
    )
  const meta = encodeTyped(TAGS, tagMap, new Map(Object.entries(tags).sort(([a], [b]) => (a < b ? -1 : 1))))
  if (meta.length > MAX_TAGS_BYTES)
    throw new SerfError(
      'TAGS_INVALID',
      `the tags are too large: ${meta.length} bytes, and the limit is ${MAX_TAGS_BYTES}`,
    )
  return meta
}

/**
 * Decodes tags from member metadata. As in Serf, metadata in any other format becomes the `role` tag. A malformed map
 * yields no tags. Never throws.
 */
export function decodeTags(meta: Uint8Array): Tags {
  if (meta[0] !== TAGS) return { role: decodeText(meta) }
  return Object.fromEntries(decodeTyped(tagMap, meta) ?? [])
}
