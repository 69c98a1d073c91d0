/**
 * Digests that let two stores find their differences without sending values: one per value type, one per bucket, and
 * one per key. Only visible data counts, because members purge tombstones and deleted keys at different times.
 */

import { hash } from 'node:crypto'
import { invariant, sumOf } from '@hearsay/runtime/internal'
import { hasVisible } from '../rules/states.ts'
import { addDigests, subtractDigests } from '../values/common.ts'
import type { Entry } from './entry.ts'

/** Number of buckets that keys are hashed into. */
export const BUCKETS = 256

const DIGEST_BYTES = 6

/** Returns the 48-bit digest of a byte array or a string. */
export function digestOf(content: Uint8Array | string): number {
  // A string is allocated on the heap, which is much faster than a `Buffer`.
  const bytes = hash('sha256', content, 'binary')
  let digest = 0
  for (let index = 0; index < DIGEST_BYTES; index++) digest = digest * 256 + bytes.charCodeAt(index)
  return digest
}

/** Returns the hash of a key: 32-bit FNV-1a with a final mixing step. Two keys may collide. */
export function placeOf(key: string): number {
  let place = 0x811c9dc5
  for (let index = 0; index < key.length; index++) place = Math.imul(place ^ key.charCodeAt(index), 0x01000193)
  return (place ^ (place >>> 15)) >>> 0
}

/** Returns the bucket for a key hash from {@link placeOf}. */
export const bucketOf = (place: number): number => place % BUCKETS

/**
 * Sets the digest of an entry, which is 0 if it has no visible data or its type cannot encode it. If the type computes
 * digests in steps, returns the steps that remain to be run.
 */
function startDigest(entry: Entry): Generator<void, void> | undefined {
  if (entry.digest !== undefined) return undefined
  const { type, isPacked } = entry
  try {
    if (entry.isGone || !(isPacked || hasVisible(type, entry.state))) entry.digest = 0
    else if (type.digestInSteps) return finishDigest(entry, type.digestInSteps(entry.visible, digestOf))
    else {
      const isAllVisible = isPacked || entry.visible === entry.state
      const valueDigest = digestOf(isAllVisible ? entry.borrowedValue : type.encode(entry.visible))
      // V8 formats a `bigint` several times as fast as a number beyond 32 bits.
      entry.digest = withKey(entry, BigInt(valueDigest))
    }
  } catch {
    entry.digest = 0
  }
  return undefined
}

function* finishDigest(entry: Entry, steps: Iterator<unknown, number>): Generator<void, void> {
  try {
    let step = steps.next()
    for (; !step.done; step = steps.next()) yield
    entry.digest = withKey(entry, step.value)
  } catch {
    entry.digest = 0
  }
}

/** Includes the deletion flag, because a deleted value of a dskit type stays readable until the purge. */
const withKey = ({ key, deleted }: Entry, valueDigest: number | bigint): number =>
  digestOf(`${valueDigest}${deleted ? ' deleted ' : ' stored '}${key}`)

/** The digest of each hash bucket of one value type, computed as the sum of its entry digests. */
export type BucketSums = Float64Array

/** Number of entries digested per step, which takes about 1 ms if they are new. */
const ENTRIES_PER_STEP = 256

/** The per-bucket digests of a store. They are updated lazily, and only for the keys that have changed. */
export class BucketDigests {
  readonly #sums = new Map<string, BucketSums>()
  /**
   * The stored entries that are not counted in the sums. Each knows its index, so that it is replaced without a lookup
   * by key.
   */
  #pending: Entry[] = []

  /** @internal */
  assertInvariants(stored: readonly Entry[]): void {
    const recount = new BucketDigests()
    for (const entry of stored) {
      if (entry.pendingIndex < 0) recount.#apply(entry, addDigests)
      else invariant(this.#pending[entry.pendingIndex] === entry, 'a pending entry knows its index')
    }
    invariant(
      this.#pending.length === sumOf(stored, (entry) => Number(entry.pendingIndex >= 0)),
      'only stored entries are pending',
    )
    for (const [codecId, sums] of this.#sums)
      invariant(sums.join() === recount.of(codecId).join(), 'the sums cover exactly the entries that are not pending')
  }

  /** Must be called when an entry is stored. `before` is the version that it replaces. */
  changed(entry: Entry, before: Entry | undefined): void {
    if (before) this.removed(before)
    entry.pendingIndex = this.#pending.push(entry) - 1
  }

  /** Must be called when an entry is removed. */
  removed(entry: Entry): void {
    if (entry.pendingIndex < 0) this.#apply(entry, subtractDigests)
    else this.#dequeue(entry)
  }

  /** Updates the sums in steps. If many keys change meanwhile, some are left out until the next call. */
  *update(): Generator<void, void> {
    for (let leftCount = 2 * this.#pending.length; leftCount > 0 && this.#pending.length > 0; leftCount--) {
      const entry = this.#pending.at(-1)!
      const steps = startDigest(entry)
      if (steps) yield* steps
      if (entry.pendingIndex < 0) continue
      this.#dequeue(entry)
      this.#apply(entry, addDigests)
      if (leftCount % ENTRIES_PER_STEP === 0) yield
    }
    // Releases the array's capacity.
    if (this.#pending.length === 0) this.#pending = []
  }

  /** The sums of a value type, right after an {@link update}. The array is borrowed. */
  of(codecId: string): BucketSums {
    return this.#sums.getOrInsertComputed(codecId, () => new Float64Array(BUCKETS))
  }

  #dequeue(entry: Entry): void {
    const last = this.#pending.pop()!
    if (last !== entry) {
      this.#pending[entry.pendingIndex] = last
      last.pendingIndex = entry.pendingIndex
    }
    entry.pendingIndex = -1
  }

  #apply({ key, type, digest }: Entry, operation: (sum: number, digest: number) => number): void {
    const sums = this.of(type.codecId)
    const bucket = bucketOf(placeOf(key))
    sums[bucket] = operation(sums[bucket]!, digest!)
  }
}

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
    if (!isWanted(entry.type.codecId, place)) continue
    const steps = startDigest(entry)
    if (steps) yield* steps
    selected.push({ entry, place, digest: entry.digest! })
  }
  return selected
}

/** An entry with its key hash and its digest. */
export interface PlacedEntry {
  readonly entry: Entry
  readonly place: number
  readonly digest: number
}
