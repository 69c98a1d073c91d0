/** The stored form of one version of a key. */
import { equalBytes } from '@hearsay/encoding/internal'
import { rulesOf } from '../rules/resolve.ts'
import { hasOnlyTombstones } from '../rules/states.ts'
import { CLEARED, type TypeRules } from '../rules/type-rules.ts'
import { asUnixMs, type UnixMs } from '../types/system.ts'
import type { AnyValueType } from '../types/value-type.ts'
import {
  borrowValue,
  type EncodedPair,
  encodePair,
  encodePooledPair,
  type KvPair,
  packBytes,
  unpackBytes,
  valueIn,
} from './codec.ts'
import { LARGE_VALUE_BYTES } from './reading.ts'

interface EntryFields {
  readonly key: string
  readonly type: AnyValueType
  /** The merged value, tombstones included. */
  readonly state: unknown
  /** A local counter that starts at 1 and increases with each merge that changes the entry. It is never sent. */
  readonly version: number
  /** Whether the key is marked as deleted. The purge removes the entry later. */
  readonly deleted: boolean
  /** When the key was last deleted, or {@link NEVER}. The time is kept if the key is written again. */
  readonly deletedAt: UnixMs
  /** The local wall clock at the last merge that changed something. */
  readonly updatedAt: UnixMs
  /**
   * Whether a state without visible parts counts as expired. Otherwise an edit has emptied it, and readers get the
   * empty value.
   */
  readonly isExpired?: boolean | undefined
}

/**
 * One version of one key. Its content is immutable, so its bytes and its visible value are computed once.
 *
 * It has a state and an encoding, and derives either from the other on demand. A {@link pack}ed entry drops its state
 * while nobody uses it, because the encoding takes a fraction of the memory.
 */
export class Entry implements EntryFields {
  // Invariants: a packed entry has a `#pair` and no `#visible`, and is not deleted. Only a packed entry may lack its
  // `#state`. With a `#pair`, `#sizeBytes` is the size of its value and there is no `#fallback`.
  readonly key: string
  readonly type: AnyValueType
  readonly version: number
  readonly deleted: boolean
  // Without the initializer, V8 types the field as a small integer. The first deletion then changes the layout of every
  // entry, which makes the next pass over 100,000 keys take 150 ms longer.
  readonly deletedAt: UnixMs = undefined as never
  readonly updatedAt: UnixMs
  /**
   * Whether the last part of the value has expired, or only tombstones were ever received. Never true for a dskit type.
   */
  readonly isExpired: boolean
  /** Whether the entry has expired, or has only tombstones without being deleted. Never true for a dskit type. */
  readonly isEmpty: boolean
  /** When the first part of the value expires, or `undefined` if nothing expires. */
  readonly expiresAt: UnixMs | undefined
  readonly rules: TypeRules
  /** Upper bound of the entry's size in a full state, or 0 if it is not replicated. Maintained by `EntryTable`. */
  sentBytes = 0
  /** Cached digest for anti-entropy. */
  digest: number | undefined
  /** The entry's position among those whose digests are not counted yet, or -1. Maintained by `BucketDigests`. */
  pendingIndex = -1
  #state: unknown
  #visible: unknown
  /** The encoded pair; see `packBytes`. */
  #pair: string | undefined
  /** The version that snapshots keep if this one cannot be encoded, and the time until which it was current. */
  #fallback: { readonly entry: Entry; readonly untilMs: UnixMs } | undefined
  /** Whether the state can be dropped. Such an entry has no tombstones, so its state is its visible value. */
  isPacked = false
  /** Set once the application has the state: `true` while it is retained, and a weak reference after its release. */
  #held: true | WeakRef<object> | undefined
  #onDecoded: ((entry: Entry) => void) | undefined
  /** Size of the value in `#pair`. */
  #sizeBytes = 0

  /** Propagates errors from the value type. */
  constructor(fields: EntryFields) {
    this.key = fields.key
    this.type = fields.type
    this.rules = rulesOf(fields.type)
    this.#state = fields.state
    this.version = fields.version
    this.deleted = fields.deleted
    this.deletedAt = fields.deletedAt
    this.updatedAt = fields.updatedAt
    const isBlank = this.rules.isSwept && hasOnlyTombstones(fields.type, fields.state)
    this.isExpired = isBlank && fields.isExpired === true
    this.isEmpty = this.isExpired || (isBlank && !fields.deleted)
    this.expiresAt = fields.type.nextExpiry?.(fields.state)
  }

  get state(): unknown {
    if (this.#state !== undefined || !this.isPacked) return this.#state
    const held = typeof this.#held === 'object' && this.#held.deref()
    if (held) return held
    this.#onDecoded?.(this)
    this.#state = this.type.decode(this.borrowedValue)
    return this.#state
  }

  /** The highest version that a reader may have seen of this entry, since {@link at} numbers its results too. */
  get highestVersion(): number {
    return this.expiresAt === undefined ? this.version : (expiredVersions.get(this) ?? this).version
  }

  /** The value that readers get: the state without tombstones. */
  get visible(): unknown {
    if (this.isPacked) return this.state
    this.#visible ??= this.type.dropTombstones(this.#state, undefined).state
    return this.#visible
  }

  /**
   * Whether the key appears absent to readers and writers. A deleted value of a dskit type stays readable until the
   * purge.
   */
  get isGone(): boolean {
    return this.isExpired || (this.deleted && !this.rules.isDeletionSticky)
  }

  /** Whether `keys()` lists the key. */
  get isListed(): boolean {
    return !this.isEmpty && !this.deleted
  }

  /**
   * Returns the entry with expiry applied as of `wallNow`, because the expiry timer may be late or the wall clock may
   * have jumped.
   */
  at(wallNow: UnixMs): Entry {
    if (this.expiresAt === undefined || this.expiresAt > wallNow) return this
    try {
      const last = expiredVersions.get(this) ?? this
      const merged = (last.expiresAt ?? NONE) > wallNow ? undefined : this.type.expire?.(last.state, wallNow)
      if (merged?.change === undefined) return last
      const expired = afterExpiry(this, merged.state, wallNow)
      expiredVersions.set(this, expired)
      return expired
    } catch {
      // The next sweep reports the error.
      return this
    }
  }

  get isEncoded(): boolean {
    return this.#pair !== undefined
  }

  /** The encoded pair in its stored form. Throws if the type cannot encode the state. */
  get encoded(): string {
    if (this.#pair === undefined) {
      const value = this.rules.encodeBorrowed(this.#state)
      this.cache(encodePooledPair(pairOf(this, value)), value.length)
    }
    return this.#pair!
  }

  /** Keeps the previous version for snapshots, in case a custom type fails to encode this one. */
  succeed(before: Entry): void {
    const { isPackable, isSoftState } = this.rules
    if (this.isEncoded || isPackable || isSoftState || this.deleted || before.type !== this.type) return
    this.#fallback = before.#fallback ?? { entry: before, untilMs: this.updatedAt }
  }

  /** Returns the pair for a snapshot. After an encoding error, that is the last encoded version, with its age. */
  savedPair(onError: (cause: unknown) => void): EncodedPair | undefined {
    try {
      return this.encoded
    } catch (cause) {
      onError(cause)
      if (this.#fallback?.entry.savedPair(() => {}) === undefined) return undefined
      const { entry, untilMs } = this.#fallback
      return encodePair({ ...pairOf(entry, entry.value), savedAtMs: asUnixMs(Math.floor(untilMs)) })
    }
  }

  /** A copy of the encoded pair. Throws as {@link encoded} does. */
  get pair(): Uint8Array {
    return unpackBytes(this.encoded)
  }

  /** The encoded value, as a view of {@link pair}. Throws if the type cannot encode the state. */
  get value(): Uint8Array {
    return valueIn(this.pair, this.key, this.#sizeBytes)
  }

  /** Like {@link value}, but valid only until another entry is read. */
  get borrowedValue(): Uint8Array {
    return this.sizeBytes < LARGE_VALUE_BYTES ? borrowValue(this.encoded, this.key, this.#sizeBytes) : this.value
  }

  /** Size of the encoded value. Throws as {@link pair} does. */
  get sizeBytes(): number {
    return this.encoded.length > 0 ? this.#sizeBytes : 0
  }

  /** Encodes the pair in steps, if its type can do that. */
  *encodeInSteps(): Generator<unknown, void> {
    if (this.#pair) return
    try {
      const steps = this.type.encodeInSteps?.(this.#state)
      while (steps && !steps.next().done) yield
      if (this.sizeBytes <= SMALL_VALUE_BYTES) this.pack()
    } catch {
      // The error is reported where the pair is needed.
    }
    yield
  }

  /**
   * Saves memory by replacing the decoded state with its encoding, if decoding is fast and lossless. `pair`, if given,
   * must encode this entry with a value of `sizeBytes`. Without it, throws if the type cannot encode the state. Returns
   * whether it packed the entry.
   */
  pack(pair?: Uint8Array, sizeBytes: number = this.sizeBytes): boolean {
    const { type } = this
    if (this.isPacked || this.deleted || sizeBytes >= LARGE_VALUE_BYTES || !this.rules.isPackable) return false
    // Do not pack a state with tombstones, because a counter's encoding does not record which counts have expired.
    if (type.dropTombstones(this.#state, undefined).state !== this.#state) return false
    if (!this.isEncoded) this.cache(pair ?? this.pair, sizeBytes)
    this.isPacked = true
    this.#visible = undefined
    this.#onDecoded?.(this)
    return true
  }

  /** Stores the entry's encoded pair, which has a value of `sizeBytes`, unless it is encoded already. */
  cache(pair: Uint8Array, sizeBytes: number): void {
    if (this.#pair !== undefined) return
    this.#pair = packBytes(pair)
    this.#fallback = undefined
    this.#sizeBytes = sizeBytes
  }

  /** Sets the function that is called whenever a packed entry has a state, which it should {@link trim} later. */
  trackDecoding(onDecoded: (entry: Entry) => void): void {
    this.#onDecoded = onDecoded
    if (this.isPacked) onDecoded(this)
  }

  /** Keeps the identity of the state for the application. Returns true if that requires a later {@link release}. */
  retain(): boolean {
    if (this.#held === true || !this.rules.isPackable || this.#held?.deref()) return false
    this.#state = this.state
    this.#held = true
    return true
  }

  /** Lets a small state be freed once the application no longer references it. */
  release(): void {
    if (this.#held === true && this.#sizeBytes <= SMALL_VALUE_BYTES) {
      this.rules.traits.anchor?.(this.#state)
      this.#held = new WeakRef(this.#state as object)
    }
    this.trim()
  }

  /** Drops the state of a packed entry, unless it is retained. */
  trim(): void {
    if (this.isPacked && this.#held !== true) this.#state = undefined
  }

  /** Whether `value` equals the cached encoding. Returns false, without encoding, if there is none. */
  isEncodedAs(value: Uint8Array): boolean {
    if (this.#pair === undefined || this.#sizeBytes !== value.length || value.length === 0) return false
    return equalBytes(this.borrowedValue, value)
  }
}

/**
 * Maximum size of a value that may be decoded repeatedly. A larger one stays decoded once it is read or partly changed.
 */
export const SMALL_VALUE_BYTES = 2048

/** The results of {@link Entry.at}, so that repeated reads do not repeat the work. */
const expiredVersions = new WeakMap<Entry, Entry>()

const NONE = Number.POSITIVE_INFINITY

/** Returns a pair with the key and flags of `entry`. `value` may be a delta. */
export const pairOf = ({ key, type, deleted, deletedAt }: Entry, value: Uint8Array): KvPair => ({
  key,
  value,
  codecId: type.codecId,
  deleted,
  updateTimeMs: deletedAt,
})

/** A key's metadata, without its value. Times are Unix milliseconds. */
export interface KvEntryInfo {
  readonly key: string
  readonly codecId: string
  /**
   * Identifies this value of the key in this store. It starts anywhere and only increases, even if the key is purged
   * and created again.
   */
  readonly version: number
  /** Size of the encoded value in bytes; 0 if its type cannot encode it. */
  readonly sizeBytes: number
  readonly deleted: boolean
  /** When the key was deleted, or `undefined` if it is not deleted. */
  readonly deletedAt: UnixMs | undefined
  /** When the key last changed in this store. */
  readonly updatedAt: UnixMs
}

/** A key's metadata and state. Unlike the result of `get`, `state` includes tombstones. */
export interface KvEntry extends KvEntryInfo {
  readonly type: AnyValueType
  readonly state: unknown
}

/** Returns {@link KvEntryInfo.deletedAt}. A counter carries no deletion time, so its last change stands in. */
export const shownDeletionTime = ({ deleted, deletedAt, updatedAt }: Entry): UnixMs | undefined =>
  deleted ? (deletedAt === CLEARED ? updatedAt : deletedAt) : undefined

export function entryInfo(entry: Entry): KvEntryInfo {
  const { key, version, deleted, updatedAt } = entry
  const facts = { key, codecId: entry.type.codecId, version, deleted, updatedAt }
  let sizeBytes = 0
  try {
    sizeBytes = entry.sizeBytes
  } catch {
    // A value that cannot be encoded must not make a listing of all keys fail.
  }
  return { ...facts, sizeBytes, deletedAt: shownDeletionTime(entry) }
}

/**
 * Returns the next version of an entry after an expiry. A previously deleted key that is left empty is marked as
 * deleted again.
 */
export function afterExpiry(entry: Entry, state: unknown, wallNow: UnixMs): Entry {
  const { key, type, deletedAt } = entry
  const deleted = entry.rules.isDeletedAfterExpiry(entry, state)
  const isExpired = entry.isExpired || !entry.deleted
  // A reader may already have seen this very expiry, whose version must stay valid.
  const seen = expiredVersions.get(entry)
  const isSeen = seen !== undefined && seen.updatedAt <= wallNow && wallNow < (seen.expiresAt ?? NONE)
  const version = entry.highestVersion + (isSeen ? 0 : 1)
  return new Entry({ key, type, state, version, deleted, deletedAt, updatedAt: wallNow, isExpired })
}
