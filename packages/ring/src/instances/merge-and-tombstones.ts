/**
 * How two copies of a ring become one, and why a removed instance stays removed: it leaves a tombstone, which wins against older
 * entries. Each entry is a last-writer register. Tokens that two entries claim stay in both: readers work out who holds them
 * (`lookup/topology.ts`). So the merge is idempotent, commutative and associative for any input.
 */

import { compareBytes, equalBytes } from '@hearsay/encoding'
import type { ImplausibleEntry, Merged, Trimmed, UnixMs, ValueType } from '@hearsay/kv/contract'
import { MAX_CLOCK_DIFFERENCE_MS } from '@hearsay/runtime'
import { decodeRing, decodeRingInSteps } from './decode.ts'
import { encodeInstance, encodeRing } from './encode.ts'
import { type InstanceDesc, InstanceState, type Int64 } from './instance-desc.ts'
import { type RingDescJson, ringFromJson, ringToJson } from './json.ts'
import { RingDesc } from './ring-desc.ts'

/**
 * The value type for hash rings, with codec id `ringDesc`. Mimir, Loki and Tempo store such a value under
 * `collectors/ring`.
 */
export const ringDesc: ValueType<RingDesc, RingDescJson> = {
  codecId: 'ringDesc',
  empty: () => RingDesc.empty,
  encode: encodeRing,
  decode: decodeRing,
  decodeInSteps: decodeRingInSteps,
  merge: mergeRings,
  replace: replaceRing,
  names: (state) => state.names(),
  dropTombstones,
  implausible: implausibleEntries,
  withoutImplausible: (ring, wallNow) =>
    ring.with(implausibleEntries(ring, wallNow).map(({ name }) => [name, undefined] as const)),
  toJson: ringToJson,
  fromJson: ringFromJson,
}

/** Merges two rings: of each name the entry that wins by {@link compareEntries}. */
export function mergeRings(state: RingDesc, incoming: RingDesc, wallNow: UnixMs): Merged<RingDesc> {
  const changes = winners(state, incoming, wallNow)
  // When all of it is news it is passed on as it came, unless it came with entries that every store rejects.
  const isAllNews = changes.length > 0 && changes.length === incoming.size && !incoming.isAbridged
  if (isAllNews) return { state: state.with(changes), change: incoming }
  return applied(state, changes)
}

/**
 * A local edit that makes the ring `next`, like a compare-and-swap in dskit. A changed entry has to win as in a merge, so an edit must
 * raise its timestamp. An entry that is missing from `next` becomes a tombstone.
 */
export function replaceRing(state: RingDesc, next: RingDesc, wallNow: UnixMs): Merged<RingDesc> {
  const changes = winners(state, next, wallNow)
  state.forEachUnlike(next, (name, entry, wanted) => {
    if (!entry.isTombstone && wanted === undefined) changes.push([name, tombstone(entry, wallNow)])
  })
  return applied(state, changes)
}

/** Drops tombstones dated strictly before `olderThan`, all of them when it is `undefined`. */
export function dropTombstones(ring: RingDesc, olderThan: UnixMs | undefined): Trimmed<RingDesc> {
  const state = ring.withoutTombstones(olderThan ?? Number.POSITIVE_INFINITY)
  return { state, removedCount: ring.size - state.size, remainingCount: state.tombstoneCount }
}

/** The tombstone that removes an entry: without tokens, the other fields as before. */
export const tombstone = (entry: InstanceDesc, wallNow: UnixMs): InstanceDesc =>
  entry.with({ state: InstanceState.LEFT, timestamp: removalSecond(entry.timestamp, wallNow) })

/**
 * The date of a tombstone, in Unix seconds: now, or the date of the removed entry if that is ahead of our clock. With an earlier date
 * peers would reject the tombstone and keep the entry.
 */
export function removalSecond(former: Int64, wallNow: UnixMs): Int64 {
  const now = Math.floor(wallNow / 1000)
  return former > now && isPlausible(former, wallNow) ? former : now
}

/**
 * The date of a new version of an entry, in Unix seconds: now, or a second after the former date, so that a second change within one
 * second, or after the clock was set back, still wins. Never further ahead than peers accept.
 */
export function nextSecond(former: Int64, wallNow: UnixMs): number {
  const now = Math.floor(wallNow / 1000)
  const latest = Math.floor((wallNow + MAX_SKEW_MS) / 1000)
  return former > latest ? now : Math.max(now, Math.min(Number(former) + 1, latest))
}

function winners(state: RingDesc, incoming: RingDesc, wallNow: UnixMs): [string, InstanceDesc][] {
  const won: [string, InstanceDesc][] = []
  incoming.forEachUnlike(state, (name, theirs, ours) => {
    if (ours !== undefined && compareEntries(theirs, ours, wallNow) <= 0) return
    if (ours !== undefined) theirs.shareTokens(ours)
    won.push([name, theirs])
  })
  return won
}

function applied(state: RingDesc, changes: readonly (readonly [string, InstanceDesc])[]): Merged<RingDesc> {
  if (changes.length === 0) return { state, change: undefined }
  return { state: state.with(changes), change: RingDesc.of(changes) }
}

/**
 * Maximum accepted clock skew. An entry with a timestamp further ahead of the local clock is not accepted from peers
 * and serves no operation.
 */
export const MAX_SKEW_MS = MAX_CLOCK_DIFFERENCE_MS

/** Whether a timestamp, in Unix seconds, is at most {@link MAX_SKEW_MS} ahead of our clock. */
export const isPlausible = (timestamp: Int64, wallNow: UnixMs): boolean =>
  Number(timestamp) * 1000 <= wallNow + MAX_SKEW_MS

function implausibleEntries(ring: RingDesc, wallNow: UnixMs): ImplausibleEntry[] {
  const found: ImplausibleEntry[] = []
  ring.forEach((name, { timestamp }) => {
    if (!isPlausible(timestamp, wallNow)) found.push({ name, writer: name, timestampMs: Number(timestamp) * 1000 })
  })
  return found
}

/** Compares the dates of two versions: a plausible one wins against one from the far future, then the later one. */
export function compareTimestamps(a: Int64, b: Int64, wallNow: UnixMs): number {
  const plausible = Number(isPlausible(a, wallNow)) - Number(isPlausible(b, wallNow))
  if (plausible !== 0) return plausible
  return a === b ? 0 : a > b ? 1 : -1
}

/**
 * Which of two entries of one name wins: positive when `a` does, 0 only when both say the same. A total order, so that all members keep
 * the same entry:
 *
 * 1. the better date by {@link compareTimestamps};
 * 2. LEFT wins against every other state;
 * 3. the larger canonical encoding, byte by byte. dskit keeps its own entry in this case.
 */
export function compareEntries(a: InstanceDesc, b: InstanceDesc, wallNow: UnixMs): number {
  if (a === b) return 0
  const order = compareTimestamps(a.timestamp, b.timestamp, wallNow) || Number(a.isTombstone) - Number(b.isTombstone)
  if (order !== 0) return order
  return haveSameBytes(a, b) ? 0 : compareBytes(encodeInstance(a), encodeInstance(b))
}

/** Whether two entries of one date came in the same bytes. That saves finding out whether those are canonical. */
function haveSameBytes(a: InstanceDesc, b: InstanceDesc): boolean {
  if (a.received === undefined || b.received === undefined) return false
  return a.received === b.received || equalBytes(a.received.dated(a.timestamp), b.received.dated(b.timestamp))
}
