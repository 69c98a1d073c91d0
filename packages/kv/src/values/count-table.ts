/** The counts of a counter as a persistent table, so that a change costs the same however many writers there are. */
import { ChunkedMap } from './chunked-map.ts'
import { type Count, type Counts, isLive } from './counts.ts'

type Named = readonly [name: string, count: Count]

/** A count with the times by which a {@link ChunkedMap} indexes it. */
interface Row {
  readonly count: Count
  readonly earliestExpiryMs: number
  readonly oldestTombstoneMs: number
}

const NONE = Number.POSITIVE_INFINITY
const noRows = ChunkedMap.empty<Row>()

function rowOf(count: Count): Row {
  const { resetAtMs, expiresAtMs, epochMs } = count
  if (isLive(count)) return { count, earliestExpiryMs: expiresAtMs || NONE, oldestTombstoneMs: NONE }
  // The retention starts no earlier than the epoch, so that a count created after the purge has a later epoch.
  return { count, earliestExpiryMs: NONE, oldestTombstoneMs: Math.max(resetAtMs || expiresAtMs, epochMs) }
}

function named(...lists: Iterable<readonly [string, Row]>[]): Named[] {
  const counts: Named[] = []
  for (const rows of lists) for (const [name, { count }] of rows) counts.push([name, count])
  return counts
}

const amountOf = ({ added, subtracted }: Count): bigint => BigInt(added - subtracted)

/** Immutable. Live counts and tombstones are kept apart, so that the version for readers needs no filtering. */
export class CountTable {
  // Invariant: no name is in both `#live` and `#tombstones`, and `#sum` is the total of `#live`.
  static readonly empty: CountTable = new CountTable(noRows, noRows, 0n)

  readonly #live: ChunkedMap<Row>
  readonly #tombstones: ChunkedMap<Row>
  /** A `bigint`, because rounding beyond 2^53 would make a running total depend on the order of changes. */
  readonly #sum: bigint
  #map: Counts | undefined

  private constructor(live: ChunkedMap<Row>, tombstones: ChunkedMap<Row>, sum: bigint) {
    this.#live = live
    this.#tombstones = tombstones
    this.#sum = sum
  }

  /** The total of the live counts. */
  get sum(): number {
    return Number(this.#sum)
  }

  get size(): number {
    return this.#live.size + this.#tombstones.size
  }

  get tombstoneCount(): number {
    return this.#tombstones.size
  }

  /** The earliest expiry of a live count, or `Infinity` if none expires. */
  get earliestExpiryMs(): number {
    return this.#live.earliestExpiryMs
  }

  get(name: string): Count | undefined {
    return (this.#live.get(name) ?? this.#tombstones.get(name))?.count
  }

  entries(): Named[] {
    return named(this.#live.entries(), this.#tombstones.entries())
  }

  /** Returns all counts as a `Map`. Always the same object. */
  toMap(): Counts {
    this.#map ??= new Map(this.entries())
    return this.#map
  }

  /** Returns the counts that this table does not share with `other`. */
  entriesUnlike(other: CountTable): Named[] {
    return named(this.#live.entriesUnlike(other.#live), this.#tombstones.entriesUnlike(other.#tombstones))
  }

  /** Returns the live counts that have an expiry at or before `wallNow`. */
  expiredBy(wallNow: number): Named[] {
    return named(this.#live.expiredBy(wallNow))
  }

  /** Returns the tombstones whose retention started before `time`. */
  tombstonesBefore(time: number): Named[] {
    return this.#tombstones.oldestTombstoneMs < time ? named(this.#tombstones.withTombstonesBefore(time)) : []
  }

  withoutTombstones(): CountTable {
    return this.#tombstones.size === 0 ? this : new CountTable(this.#live, noRows, this.#sum)
  }

  /** Returns a table with these counts set, or removed where `undefined`. Each name may occur once. */
  with(changes: Iterable<readonly [string, Count | undefined]>): CountTable {
    const live: [string, Row | undefined][] = []
    const tombstones: [string, Row | undefined][] = []
    let sum = this.#sum
    for (const [name, count] of changes) {
      const before = this.#live.get(name)
      if (before) sum -= amountOf(before.count)
      if (count && isLive(count)) {
        sum += amountOf(count)
        live.push([name, rowOf(count)])
        if (this.#tombstones.get(name)) tombstones.push([name, undefined])
      } else {
        if (before) live.push([name, undefined])
        tombstones.push([name, count && rowOf(count)])
      }
    }
    if (live.length + tombstones.length === 0) return this
    return new CountTable(this.#live.with(live), this.#tombstones.with(tombstones), sum)
  }
}
