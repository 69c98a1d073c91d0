/**
 * Digests that let two stores find their differences without sending values: one per value type, one per bucket, and one per key.
 * Only visible data counts, because members purge tombstones and deleted keys at different times.
 */
import { hash } from 'node:crypto'
import { addDigests, subtractDigests } from '../values/common.ts'
import { type Entry, hasVisible } from './entry.ts'

/** Number of buckets that keys are hashed into. */
export const BUCKETS = 256

/** Length of a digest in hexadecimal digits: 48 bits. */
const HEX_DIGITS = 12

/** Returns the 48-bit digest of a byte array or a string. */
export const digestOf = (content: Uint8Array | string): number =>
  Number.parseInt(hash('sha256', content, 'hex').slice(0, HEX_DIGITS), 16)

/** Returns the hash of a key: 32-bit FNV-1a with a final mixing step. Two keys may collide. */
export function placeOf(key: string): number {
  let place = 0x811c9dc5
  for (let index = 0; index < key.length; index++) place = Math.imul(place ^ key.charCodeAt(index), 0x01000193)
  return (place ^ (place >>> 15)) >>> 0
}

/** Returns the bucket for a key hash from {@link placeOf}. */
export const bucketOf = (place: number): number => place % BUCKETS

/** Computes the digest of an entry in steps. It is 0 if the entry has no visible data, or its type cannot encode it. */
function* entryDigest(entry: Entry): Generator<void, number> {
  entry.digest ??= yield* computeDigest(entry)
  return entry.digest
}

function* computeDigest(entry: Entry): Generator<void, number> {
  const { type } = entry
  // Include the deletion flag in the digest, because a deleted value of a dskit type stays readable until the purge.
  const key = `${entry.deleted ? 'deleted' : 'stored'} ${entry.key}`
  try {
    const { isPacked } = entry
    if (entry.isGone || !(isPacked || hasVisible(type, entry.state))) return 0
    const steps = type.digestInSteps?.(entry.visible, digestOf)
    if (steps === undefined) {
      const isAllVisible = isPacked || entry.visible === entry.state
      return digestOf(`${digestOf(isAllVisible ? entry.value : type.encode(entry.visible))} ${key}`)
    }
    let step = steps.next()
    for (; !step.done; step = steps.next()) yield
    return digestOf(`${step.value} ${key}`)
  } catch {
    return 0
  }
}

/** The digest of each hash bucket of one value type, computed as the sum of its entry digests. */
export type BucketSums = Float64Array

/** Number of entries digested per step, which takes about 1 ms if they are new. */
const ENTRIES_PER_STEP = 256

/** The per-bucket digests of a store. They are updated lazily, and only for the keys that have changed. */
export class BucketDigests {
  readonly #entries: ReadonlyMap<string, Entry>
  readonly #sums = new Map<string, BucketSums>()
  /** Keys changed since the last update, each with the old digest that must be subtracted from its bucket. */
  readonly #changed = new Map<string, Counted | undefined>()

  constructor(entries: ReadonlyMap<string, Entry>) {
    this.#entries = entries
  }

  /** Must be called when a key is stored. `before` is the version that it replaces. */
  changed(key: string, before: Entry | undefined): void {
    if (!this.#changed.has(key)) this.#changed.set(key, before && counted(before))
  }

  /** Must be called when a key is removed. */
  removed(entry: Entry): void {
    const { key } = entry
    this.#apply(key, this.#changed.has(key) ? this.#changed.get(key) : counted(entry), subtractDigests)
    this.#changed.delete(key)
  }

  /** Updates the sums in steps. A key that changes meanwhile may be deferred to the next call. */
  *update(): Generator<void, void> {
    let leftCount = this.#changed.size
    for (const key of this.#changed.keys()) {
      if (leftCount-- === 0) return
      const entry = this.#entries.get(key)!
      yield* entryDigest(entry)
      const current = this.#entries.get(key)
      if (current === undefined) continue
      const version = counted(entry)
      this.#apply(key, this.#changed.get(key), subtractDigests)
      this.#apply(key, version, addDigests)
      if (current === entry) this.#changed.delete(key)
      else this.#changed.set(key, version)
      if (leftCount % ENTRIES_PER_STEP === 0 && leftCount > 0) yield
    }
  }

  /** The sums of a value type as of the last {@link update}. The array is borrowed. */
  of(codecId: string): BucketSums {
    const sums = this.#sums.get(codecId) ?? new Float64Array(BUCKETS)
    this.#sums.set(codecId, sums)
    return sums
  }

  #apply(key: string, version: Counted | undefined, operation: (sum: number, digest: number) => number): void {
    if (version === undefined) return
    const sums = this.of(version.codecId)
    const bucket = bucketOf(placeOf(key))
    sums[bucket] = operation(sums[bucket]!, version.digest)
  }
}

/** The contribution of one version of a key to its bucket's digest. */
interface Counted {
  readonly codecId: string
  readonly digest: number
}

const counted = ({ type, digest }: Entry): Counted => ({ codecId: type.codecId, digest: digest! })

/** Returns the combined digest of all buckets. */
export const totalOf = (buckets: BucketSums): number => buckets.reduce(addDigests, 0)

/** Collects, in steps, the entries that `isWanted` selects by codec id and key hash. */
export function* selectEntries(
  entries: Iterable<Entry>,
  isWanted: (codecId: string, place: number) => boolean,
): Generator<void, readonly PlacedEntry[]> {
  const selected: PlacedEntry[] = []
  let count = 0
  for (const entry of entries) {
    if (++count % ENTRIES_PER_STEP === 0) yield
    const place = placeOf(entry.key)
    if (isWanted(entry.type.codecId, place))
      selected.push({ entry, place, digest: entry.digest ?? (yield* entryDigest(entry)) })
  }
  return selected
}

/** An entry with its key hash and its digest. */
export interface PlacedEntry {
  readonly entry: Entry
  readonly place: number
  readonly digest: number
}
