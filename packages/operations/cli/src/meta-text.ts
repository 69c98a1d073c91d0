/** Formats the metadata of a member. Its decoders load most of a member's code. */
import type { PlainValue } from '@hearsay/kv'
import { toJsonValue } from '@hearsay/kv/internal'
import { tagsInMeta } from '@hearsay/membership/internal'
import { decodeTags } from '@hearsay/node/internal'

/** The magic first byte of Serf agent metadata that contains tags. */
const SERF_TAGS = 0xff

/** Returns a member's tags as `name=value` pairs. Metadata in another format stays in base64. */
export function metaText(base64: string): string {
  const meta = Buffer.from(base64, 'base64')
  const isSerf = meta[0] === SERF_TAGS
  const tags = Object.entries(isSerf ? decodeTags(meta) : tagsInMeta(meta))
  if (tags.length === 0 && !isSerf) return base64
  return tags.map(([name, value]) => `${name}=${tagText(value)}`).join(' ')
}

function tagText(tag: unknown): string {
  const json = toJsonValue(tag as PlainValue)
  return typeof json === 'string' ? json : JSON.stringify(json)
}
