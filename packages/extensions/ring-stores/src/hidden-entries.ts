/**
 * Entries of a stored ring that hearsay's readers never see: tombstones, and entries with timestamp 0, which decoding
 * drops as gossip does. dskit keeps both in etcd and Consul, so a write must preserve them.
 */
import { compressSnappy, FieldReader, uncompressSnappy } from '@hearsay/encoding'
import { concatBytes, WireType } from '@hearsay/encoding/internal'
import { MAX_RING_BYTES } from '@hearsay/ring/internal'

/** Encoded protobuf fields by the name of their entry. */
export type HiddenEntries = ReadonlyMap<string, Uint8Array>

/** Field numbers of a protobuf map entry. */
const KEY_FIELD = 1
const VALUE_FIELD = 2

/**
 * Returns copies of the entries in a ring's message that are not in `visible`. `mapCount` is the number of leading map
 * fields.
 */
export function hiddenEntries(message: Uint8Array, mapCount: number, visible: readonly string[]): HiddenEntries {
  const hidden = new Map<string, Uint8Array>()
  const fields = new FieldReader(message)
  const entries: { start: number; contentStart: number; end: number }[] = []
  for (let start = 0; fields.next(); start = fields.offset) {
    if (fields.number > mapCount) fields.skip()
    else entries.push({ start, contentStart: fields.content(), end: fields.offset })
  }
  if (entries.length === visible.length) return hidden
  const names = new Set(visible)
  for (const { start, contentStart, end } of entries) {
    const name = nameOf(message.subarray(contentStart, end))
    if (name !== undefined && !names.has(name)) hidden.set(name, Uint8Array.from(message.subarray(start, end)))
  }
  return hidden
}

/** Returns the key of a map entry, or `undefined` for an entry without a value, which dskit never writes. */
function nameOf(entry: Uint8Array): string | undefined {
  const fields = new FieldReader(entry)
  let name = ''
  let hasValue = false
  while (fields.next()) {
    hasValue ||= fields.number === VALUE_FIELD
    if (fields.number !== KEY_FIELD) fields.skip()
    else if (fields.wireType === WireType.varint) name = String(fields.int32())
    else name = fields.text()
  }
  return hasValue ? name : undefined
}

/** Appends entries to an encoded ring. */
export const withHiddenEntries = (bytes: Uint8Array, hidden: HiddenEntries): Uint8Array =>
  hidden.size === 0 ? bytes : compressSnappy(concatBytes([uncompressSnappy(bytes, MAX_RING_BYTES), ...hidden.values()]))
