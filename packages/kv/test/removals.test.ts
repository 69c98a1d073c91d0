// A record of the deletion log removes exactly the writes that it covers, and no sooner than their replacement expires.
import { expect, it } from 'vitest'
import { asUnixMs } from '../src/types/system.ts'
import type { Removal } from '../src/types/value-type.ts'
import { coveringRemoval, deletion, replacement } from '../src/values/removals.ts'
import { START } from './machine-peer.ts'

/** Times are relative to START. */
function covers(record: Removal, writtenAtMs: number, nowMs: number): boolean {
  const find = (part: string) => (part === record.part ? record : undefined)
  return coveringRemoval('a', START + writtenAtMs, find, asUnixMs(START + nowMs)) !== undefined
}

it('a deletion covers the writes up to its timestamp', () => {
  expect([0, 1].map((atMs) => covers(deletion('a', START, START), atMs, 0))).toEqual([true, false])
})

it.each([1000, 3_600_000, 365 * 86_400_000])('a replacement covers earlier writes after its TTL of %i ms', (ttlMs) => {
  const ofEarlierRelease = { part: 'replaced a', upTo: START + ttlMs, atMs: START - 1 }
  for (const record of [replacement('a', START, START + ttlMs), ofEarlierRelease])
    expect([covers(record, -1, 0.985 * ttlMs), covers(record, -1, ttlMs), covers(record, 0, ttlMs)]).toEqual([
      false,
      true,
      false,
    ])
})
