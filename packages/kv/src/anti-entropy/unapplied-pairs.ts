/**
 * Remembers the received values that were rejected or had expired. A sender stops repairing a key that keeps differing,
 * so the receiver must request the value again once it can accept it.
 */
import { invariant } from '@hearsay/runtime/internal'
import { placeOf } from '../replica/digests.ts'

/** Maximum number of keys remembered as rejected, and as expired. Anti-entropy retries the others once an hour. */
export const MAX_UNAPPLIED_KEYS = 65_536

/** A value that this store has rejected, in whole or in part. */
export interface Rejection {
  readonly member: string
  readonly codecId: string
  /** When to fetch the value again: once the store has capacity, or the function returns true. Unset means never. */
  readonly awaits?: 'capacity' | (() => boolean) | undefined
}

export class UnappliedPairs {
  // Invariants: `#wanted` and `#unanswered` are disjoint subsets of `#rejections`. It and `#expired` each have at most
  // MAX_UNAPPLIED_KEYS.
  /** The latest rejection of each key, by key hash, oldest first. */
  readonly #rejections = new Map<number, Rejection>()
  /** The rejections whose cause has ended, until the value arrives or its member has been asked for it. */
  readonly #wanted = new Map<number, Rejection>()
  /** The hashes of the keys that a member still has, although they have expired or were purged here. */
  readonly #expired = new Set<number>()
  /** The keys that were requested since the last {@link review}, and have not arrived. */
  readonly #unanswered = new Set<number>()

  get hasRejections(): boolean {
    return this.#rejections.size > 0
  }

  get wanted(): ReadonlyMap<number, Rejection> {
    return this.#wanted
  }

  rejected(key: string, rejection: Rejection): void {
    const place = placeOf(key)
    this.#forget(place)
    if (this.#rejections.size < MAX_UNAPPLIED_KEYS) this.#rejections.set(place, rejection)
  }

  /** Records that a key has changed, or that `member` has sent its whole value, which was accepted. */
  accepted(key: string, member?: string): void {
    if (this.#rejections.size + this.#expired.size === 0) return
    const place = placeOf(key)
    if (member === undefined) this.#expired.delete(place)
    if (member === undefined || this.#rejections.get(place)?.member === member) this.#forget(place)
  }

  expired(key: string): void {
    if (this.#expired.size >= MAX_UNAPPLIED_KEYS) this.#expired.clear()
    this.#expired.add(placeOf(key))
  }

  /**
   * Whether a key differs only because one member has expired or purged it before the other. `isEnding` is true if the
   * local value has an expiry or is deleted.
   */
  differsByTime(place: number, isEnding: boolean): boolean {
    return !this.#rejections.has(place) && (isEnding || this.#expired.has(place))
  }

  /**
   * Selects the {@link wanted} values, with only as many new keys as the store has capacity for. Each unanswered
   * request allows two more, to get quickly past keys that the sender no longer has.
   */
  review(freeKeys: number): void {
    let allowedCount = freeKeys > 0 ? freeKeys + 2 * this.#unanswered.size : 0
    for (const place of this.#unanswered) this.#forget(place)
    this.#wanted.clear()
    for (const [place, rejection] of [...this.#rejections].reverse()) {
      const { awaits } = rejection
      if (awaits === 'capacity' ? allowedCount-- > 0 : awaits?.()) this.#wanted.set(place, rejection)
    }
  }

  /** Records that the wanted values of these members have been requested. */
  requested(isAsked: (member: string) => boolean): void {
    for (const [place, { member }] of this.#wanted)
      if (isAsked(member) && this.#wanted.delete(place)) this.#unanswered.add(place)
  }

  /** @internal */
  assertInvariants(): void {
    for (const place of [...this.#wanted.keys(), ...this.#unanswered])
      invariant(this.#rejections.has(place), 'only rejected pairs are wanted or unanswered')
    invariant(this.#unanswered.isDisjointFrom(this.#wanted), 'no pair is both wanted and unanswered')
    invariant(
      Math.max(this.#rejections.size, this.#expired.size) <= MAX_UNAPPLIED_KEYS,
      'the tables are within their limit',
    )
  }

  #forget(place: number): void {
    this.#rejections.delete(place)
    this.#wanted.delete(place)
    this.#unanswered.delete(place)
  }
}
