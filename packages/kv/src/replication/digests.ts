/**
 * Hashes of what is stored, so that two stores find out where they differ without sending it: one number for each value type, one for each of
 * its buckets, one for each key. Only what readers see counts. Tombstones and deleted keys are forgotten at different times by different members.
 */
import { hash } from 'node:crypto'
import { addDigests } from '../values/common.ts'
import { type Entry, hasVisible } from './entries.ts'

/** Keys are spread over so many buckets. */
export const BUCKETS = 256

/** Of a hash, 48 bits. */
const HEX_DIGITS = 12

/** The hash of some bytes, or of a text. */
export const digestOf = (content: Uint8Array | string): number =>
  Number.parseInt(hash('sha256', content, 'hex').slice(0, HEX_DIGITS), 16)

/** Where a key belongs: 32 bits of FNV-1a. Two keys may have the same place. */
export function placeOf(key: string): number {
  let place = 0x811c9dc5
  for (let index = 0; index < key.length; index++) place = Math.imul(place ^ key.charCodeAt(index), 0x01000193)
  return (place ^ (place >>> 15)) >>> 0
}

/** The bucket of a place. */
export const bucketOf = (place: number): number => place % BUCKETS

/** By entry, which never changes. */
const digests = new WeakMap<Entry, number>()

/** The digest of an entry, in steps; 0 if readers see nothing, or its type cannot encode it. */
export function* entryDigest(entry: Entry): Generator<void, number> {
  let digest = digests.get(entry)
  if (digest === undefined) {
    digest = yield* computeDigest(entry)
    digests.set(entry, digest)
  }
  return digest
}

function* computeDigest(entry: Entry): Generator<void, number> {
  const { type } = entry
  // A deleted value of a dskit type can be read until the purge.
  const key = `${entry.deleted ? 'deleted' : 'stored'} ${entry.key}`
  try {
    if (entry.isGone || !hasVisible(type, entry.state)) return 0
    const steps = type.digestInSteps?.(entry.visible, digestOf)
    if (steps === undefined) {
      const isAllVisible = entry.visible === entry.state
      return digestOf(`${digestOf(isAllVisible ? entry.value : type.encode(entry.visible))} ${key}`)
    }
    let step = steps.next()
    for (; !step.done; step = steps.next()) yield
    return digestOf(`${step.value} ${key}`)
  } catch {
    return 0
  }
}

/** The sums of all buckets of one value type. */
export type BucketSums = Float64Array

/** Number of entries digested per step, which takes about 1 ms if they are new. */
const ENTRIES_PER_STEP = 256

/** Adds up the digests of all entries in steps. `codecIds`: those that count, also if there is no value of them. */
export function* sumBuckets(
  entries: Iterable<Entry>,
  codecIds: readonly string[],
): Generator<void, ReadonlyMap<string, BucketSums>> {
  const sums = new Map(codecIds.map((codecId) => [codecId, new Float64Array(BUCKETS)]))
  let count = 0
  for (const entry of entries) {
    if (++count % ENTRIES_PER_STEP === 0) yield
    const buckets = sums.get(entry.type.codecId)
    if (buckets === undefined) continue
    const bucket = bucketOf(placeOf(entry.key))
    buckets[bucket] = addDigests(buckets[bucket]!, yield* entryDigest(entry))
  }
  return sums
}

/** One number for all buckets. */
export const totalOf = (buckets: BucketSums): number => buckets.reduce(addDigests, 0)

/** Looks at the entries of some places or buckets in steps. */
export function* selectEntries(
  entries: Iterable<Entry>,
  isWanted: (codecId: string, place: number) => boolean,
): Generator<void, readonly PlacedEntry[]> {
  const selected: PlacedEntry[] = []
  let count = 0
  for (const entry of entries) {
    if (++count % ENTRIES_PER_STEP === 0) yield
    const place = placeOf(entry.key)
    if (isWanted(entry.type.codecId, place)) selected.push({ entry, place, digest: yield* entryDigest(entry) })
  }
  return selected
}

/** An entry with its place and its digest. */
export interface PlacedEntry {
  readonly entry: Entry
  readonly place: number
  readonly digest: number
}
