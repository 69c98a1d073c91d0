// Goal: a partition without stored tokens receives the same keys as with them. Method: entries encoded by hand from
// the field numbers of dskit 89b1f36e, compared with a ring that stores its tokens. The expected merges are worked out
// from the rules of that version, which no test runs.
import { compressSnappy, uncompressSnappy } from '@hearsay/encoding'
import type { UnixMs } from '@hearsay/kv/contract'
import { expect, it } from 'vitest'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import { addPartition } from '../src/partitions/partition-ring-desc.ts'
import { PartitionRingView } from '../src/partitions/partition-ring-view.ts'
import { MAX_DERIVED_PARTITIONS } from '../src/partitions/token-schemes.ts'
import { partitionTokens } from '../src/tokens/tokens.ts'

const NOW = 1_000_000 as UnixMs
const active = { state: 'PartitionActive', stateTimestamp: 1 }
const stored = (id: number) => ({ ...active, tokens: [...partitionTokens(id)] })
const ringOf = (partitions: object) => partitionRingDesc.fromJson({ partitions })
const merged = (...rings: ReturnType<typeof ringOf>[]) =>
  rings.reduce((state, each) => partitionRingDesc.merge(state, each, NOW).state)
const keys = Array.from({ length: 1000 }, (_, index) => `series-${index}`)

/** Partition 1 with state (field 2) Active, state timestamp (3) 1, id (4) 1, and token scheme (7) 1. */
const wire = Uint8Array.of(0x0a, 12, 0x08, 1, 0x12, 8, 0x10, 2, 0x18, 1, 0x20, 1, 0x38, 1)
const received = partitionRingDesc.decode(compressSnappy(wire))

it('lookups and shards are the same with derived tokens as with stored ones', () => {
  const expected = new PartitionRingView(ringOf({ 0: stored(0), 1: stored(1) }))
  const view = new PartitionRingView(merged(ringOf({ 0: stored(0) }), received))
  const answers = (of: PartitionRingView) =>
    keys.map((key) => [of.activePartition(key), of.shard(key, 1).activePartition(key)])
  expect(answers(view)).toEqual(answers(expected))
  expect(view.tokenRanges(1)).toEqual(expected.tokenRanges(1))
})

it('an entry with derived tokens is forwarded as it came, also through JSON', () => {
  const json = partitionRingDesc.toJson(received)
  expect(json.partitions[1]).toMatchObject({ tokens: [], tokenScheme: 1 })
  for (const ring of [received, partitionRingDesc.fromJson(json)])
    expect([...uncompressSnappy(partitionRingDesc.encode(ring), 100)]).toEqual([...wire])
})

it('the scheme survives a merge with the copy of a member that has dropped it', () => {
  const stripped = ringOf({ 1: { ...active, stateTimestamp: 2 } })
  for (const ring of [merged(received, stripped), merged(stripped, received)])
    expect(ring.partitions.get(1)).toMatchObject({ tokenScheme: 1, stateTimestamp: 2 })
})

it("field 8 is the scheme's timestamp, also in JSON", () => {
  // As above, with 300 as the varint ac 02.
  const bytes = Uint8Array.of(0x0a, 15, 0x08, 1, 0x12, 11, 0x10, 2, 0x18, 1, 0x20, 1, 0x38, 1, 0x40, 0xac, 0x02)
  const json = partitionRingDesc.toJson(partitionRingDesc.decode(compressSnappy(bytes)))
  expect(json.partitions[1]).toMatchObject({ tokenScheme: 1, tokenSchemeTimestamp: 300 })
  expect([...uncompressSnappy(partitionRingDesc.encode(partitionRingDesc.fromJson(json)), 100)]).toEqual([...bytes])
})

const storedAt = (tokenSchemeTimestamp: number) => ringOf({ 1: { ...stored(1), tokenSchemeTimestamp } })
const derivedAt = (tokenSchemeTimestamp: number) => ringOf({ 1: { ...active, tokenScheme: 1, tokenSchemeTimestamp } })
const FAR = 1e6

it.each([
  ['a switch to derived tokens', derivedAt(20), storedAt(10)],
  ['a switch back to stored tokens', storedAt(30), derivedAt(20)],
  ['a switch back from a scheme without a date', storedAt(30), derivedAt(0)],
  ['the derived scheme in the same second', derivedAt(20), storedAt(20)],
  ['a dated scheme against the copy of an older member', derivedAt(20), ringOf({ 1: active })],
  ['any scheme against one from the far future', storedAt(0), derivedAt(FAR)],
])('%s wins in either order of arrival', (_, winner, loser) => {
  for (const ring of [merged(winner, loser), merged(loser, winner)]) expect(ring).toEqual(winner)
})

it('a switch back and a concurrent change of state are both kept', () => {
  const inactive = { state: 'PartitionInactive', stateTimestamp: 40, tokenScheme: 1, tokenSchemeTimestamp: 20 }
  const { tokens, ...fields } = merged(ringOf({ 1: inactive }), storedAt(30)).partitions.get(1)!
  expect([tokens.length, fields]).toMatchObject([512, { state: 3, tokenScheme: 0, tokenSchemeTimestamp: 30 }])
})

it('a partition that is created again does not take the scheme of its tombstone', () => {
  const removed = ringOf({ 1: { state: 'Deleted', stateTimestamp: 1000, tokenScheme: 1, tokenSchemeTimestamp: 1000 } })
  expect(merged(removed, addPartition(removed, 1, NOW)).partitions.get(1)).toMatchObject({ state: 1, tokenScheme: 0 })
})

it('a scheme or a lock from the far future does not hide its partition', () => {
  const far = { tokenScheme: 1, tokenSchemeTimestamp: FAR, stateChangeLocked: true, stateChangeLockedTimestamp: FAR }
  const ring = ringOf({ 1: { ...active, ...far } })
  expect(partitionRingDesc.implausible!(ring, NOW)).toHaveLength(2)
  expect(partitionRingDesc.withoutImplausible!(ring, NOW)).toEqual(derivedAt(0))
})

it.each([
  ['an unknown scheme', 1, 2],
  ['a negative id', -1, 1],
  ['an id above the limit', MAX_DERIVED_PARTITIONS, 1],
])('lookups are refused while a partition has %s', (_, id, tokenScheme) => {
  const view = new PartitionRingView(ringOf({ 0: stored(0), [id]: { ...active, tokenScheme } }))
  expect(view.partitions).toHaveLength(2)
  const lookups = [
    () => view.activePartition('key'),
    () => view.groupByActivePartition(keys),
    () => view.shard('tenant', 1),
    () => view.tokenRanges(0),
  ]
  for (const lookUp of lookups) expect(lookUp).toThrow(expect.objectContaining({ code: 'PARTITION_TOKENS_UNKNOWN' }))
  const removed = ringOf({ 0: stored(0), [id]: { ...active, tokenScheme, state: 'PartitionDeleted' } })
  expect(new PartitionRingView(removed).activePartition('key')).toBe(0)
})
