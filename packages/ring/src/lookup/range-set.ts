/** A set of key ranges, against which a program can test its keys. */
import { printAs } from '../printing.ts'
import { type KeyRange, RING_SIZE, rangesInclude, type TokenRanges } from './key-ranges.ts'
import { type RingKey, tokenOf } from './ring-view.ts'

/** Maximum number of ranges that `console.log` shows. */
const PRINTED_RANGES = 10

/** An immutable set of key hashes. Iterating it yields its ranges in ascending order. */
export class KeyRanges implements Iterable<KeyRange> {
  static {
    printAs(KeyRanges, 'KeyRanges', (set) => ({ share: set.share, ranges: [...set] }), PRINTED_RANGES)
  }

  /** @internal */
  static readonly none: KeyRanges = new KeyRanges([])
  /** @internal */
  static readonly all: KeyRanges = new KeyRanges([{ start: 0, end: RING_SIZE - 1 }])

  /** @internal */
  readonly bounds: TokenRanges

  /** The ranges may be in any order, and may overlap. */
  constructor(ranges: Iterable<KeyRange>) {
    const bounds: number[] = []
    for (const { start, end } of [...ranges].sort((a, b) => a.start - b.start))
      if (bounds.length > 0 && start <= bounds.at(-1)! + 1) bounds[bounds.length - 1] = Math.max(bounds.at(-1)!, end)
      else bounds.push(start, end)
    this.bounds = Uint32Array.from(bounds)
  }

  /** @internal Takes pairs of inclusive bounds. */
  static ofBounds(bounds: ArrayLike<number>): KeyRanges {
    const rangeAt = (_: unknown, at: number): KeyRange => ({ start: bounds[2 * at]!, end: bounds[2 * at + 1]! })
    return new KeyRanges(Array.from({ length: bounds.length >> 1 }, rangeAt))
  }

  /** Whether the hash of a key lies in one of the ranges. */
  includes(key: RingKey): boolean {
    return rangesInclude(this.bounds, tokenOf(key))
  }

  get isEmpty(): boolean {
    return this.bounds.length === 0
  }

  /** The fraction of all hashes that the set has, from 0 to 1. */
  get share(): number {
    return [...this].reduce((sum, { start, end }) => sum + end - start + 1, 0) / RING_SIZE
  }

  *[Symbol.iterator](): Iterator<KeyRange> {
    for (let at = 0; at < this.bounds.length; at += 2) yield { start: this.bounds[at]!, end: this.bounds[at + 1]! }
  }

  /** @internal */
  union(other: KeyRanges): KeyRanges {
    return new KeyRanges([...this, ...other])
  }

  /** @internal */
  without(other: KeyRanges): KeyRanges {
    return this.#complement().union(other).#complement()
  }

  /** @internal */
  within(other: KeyRanges): KeyRanges {
    return this.without(other.#complement())
  }

  /** @internal */
  overlaps(other: KeyRanges): boolean {
    return !this.within(other).isEmpty
  }

  /** @internal Returns the lowest hashes of the set: this fraction of it, and at least one. */
  first(fraction: number): KeyRanges {
    let leftCount = Math.ceil(this.share * RING_SIZE * fraction)
    for (const { start, end } of this) {
      if (leftCount <= end - start + 1) return this.within(new KeyRanges([{ start: 0, end: start + leftCount - 1 }]))
      leftCount -= end - start + 1
    }
    return this
  }

  #complement(): KeyRanges {
    const gaps: KeyRange[] = []
    let start = 0
    for (const range of [...this, { start: RING_SIZE, end: RING_SIZE }]) {
      if (range.start > start) gaps.push({ start, end: range.start - 1 })
      start = range.end + 1
    }
    return new KeyRanges(gaps)
  }
}
