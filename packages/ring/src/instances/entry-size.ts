/** Keeps a member from writing a ring entry that the other members would refuse to decode. */
import { MAX_ENTRY_BYTES } from './decode.ts'
import { encodeInstance } from './encode.ts'
import type { InstanceDesc } from './instance-desc.ts'

/**
 * Maximum size of an instance's id, address or zone. With all three and the most tokens, an entry stays within
 * {@link MAX_ENTRY_BYTES}.
 * @limit
 */
export const MAX_INSTANCE_TEXT_BYTES: number = 32 * 1024

/** Returns why an entry is too large, if it is. */
export function whyTooLarge(entry: InstanceDesc): string | undefined {
  const { id, addr, zone, tokens, versions } = entry
  // An upper bound, which spares ordinary entries the encoding.
  const mostBytes = 128 + 3 * (id.length + addr.length + zone.length) + 5 * tokens.length + 24 * versions.size
  if (mostBytes <= MAX_ENTRY_BYTES || encodeInstance(entry).length <= MAX_ENTRY_BYTES) return undefined
  return `is too large: the limit is ${MAX_ENTRY_BYTES} bytes (MAX_ENTRY_BYTES). Use a shorter id, or fewer tokens`
}
