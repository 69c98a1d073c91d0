/** The protocol versions of the members, with each distinct combination stored once. */
import { invariant, sumOf } from '@hearsay/runtime/internal'
import type { Versions } from '@hearsay/wire'

/** Distinct protocol version combinations stored. They are indexed by a 16-bit number. */
export const MAX_VERSION_KINDS = 65_535

/**
 * Interns protocol version combinations. A cluster has only a few, so each is stored once under a number and
 * reference-counted. Number 0 means that no versions were received.
 */
export class VersionPool {
  readonly #kinds: (Versions | null)[] = [null]
  /** Reference counts, by number. */
  readonly #counts: number[] = [0]
  // Invariant: every number but 0 is either in `#numbers` with a count above 0, or in `#free`.
  readonly #free: number[] = []
  readonly #numbers = new Map<number, number>()
  #latest = 0

  /**
   * Adds a reference to these versions and returns their number. Returns 0 beyond {@link MAX_VERSION_KINDS} distinct
   * combinations.
   */
  put(versions: Versions | null): number {
    if (versions === null) return 0
    const latest = this.#kinds[this.#latest]
    if (!latest || !sameVersions(latest, versions)) {
      const key = keyOf(versions)
      const number = this.#numbers.get(key) ?? this.#make(key, versions)
      if (number === 0) return 0
      this.#latest = number
    }
    this.#counts[this.#latest]!++
    return this.#latest
  }

  /** Releases one reference, and frees the number after the last one. */
  drop(number: number): void {
    if (number === 0 || --this.#counts[number]! > 0) return
    this.#numbers.delete(keyOf(this.#kinds[number]!))
    this.#kinds[number] = null
    this.#free.push(number)
  }

  get(number: number): Versions | null {
    return this.#kinds[number]!
  }

  /** @internal */
  assertInvariants(useCount: number): void {
    invariant(sumOf(this.#counts, (count) => count) === useCount, 'the counts match the records that have versions')
    invariant(this.#numbers.size + this.#free.length === this.#kinds.length - 1, 'each number is in use or free')
  }

  #make(key: number, versions: Versions): number {
    const number = this.#free.pop() ?? this.#kinds.length
    if (number > MAX_VERSION_KINDS) return 0
    this.#kinds[number] = { ...versions }
    this.#counts[number] = 0
    this.#numbers.set(key, number)
    return number
  }
}

/** Packs the six version bytes into one integer. */
const keyOf = (versions: Versions): number =>
  ((versions.protocolMin * 256 + versions.protocolMax) * 256 + versions.protocolCurrent) * 2 ** 24 +
  (versions.delegateMin * 256 + versions.delegateMax) * 256 +
  versions.delegateCurrent

export const sameVersions = (a: Versions | null, b: Versions | null): boolean =>
  a === b || (a !== null && b !== null && keyOf(a) === keyOf(b))
