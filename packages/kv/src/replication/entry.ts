/** The stored form of one version of a key. */
import { equalBytes } from '@hearsay/encoding'
import { asUnixMs, type UnixMs } from '../contract/system.ts'
import type { AnyValueType } from '../contract/value-type.ts'
import { encodeBorrowed, hasBuiltInStates } from '../values/built-in-types.ts'
import { borrowValue, type EncodedPair, encodePair, type KvPair, packBytes, unpackBytes, valueIn } from './codec.ts'
import { LARGE_VALUE_BYTES } from './reading.ts'

/** The deletion time of an entry that was never deleted. */
export const NEVER: UnixMs = asUnixMs(0)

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
 * A {@link pack}ed entry keeps only its encoded pair, which takes a fraction of the memory of the objects. It is
 * decoded on demand, and stays decoded only while it is {@link retain}ed.
 */
export class Entry implements EntryFields {
  /** The most recently used packed entry. It stays decoded, so that one merge or sweep decodes its key only once. */
  static #lastUsed: Entry | undefined
  /** Defines `state` as an own enumerable getter, so that a spread copy of the entry includes it. */
  static readonly #stateProperty: PropertyDescriptor = {
    enumerable: true,
    get(this: Entry): unknown {
      return this.#decoded()
    },
  }

  readonly key: string
  readonly type: AnyValueType
  declare readonly state: unknown
  readonly version: number
  readonly deleted: boolean
  readonly deletedAt: UnixMs
  readonly updatedAt: UnixMs
  /**
   * Whether the last part of the value has expired, or only tombstones were ever received. Never true for a dskit type.
   */
  readonly isExpired: boolean
  /** Whether the entry has expired, or has only tombstones without being deleted. Never true for a dskit type. */
  readonly isEmpty: boolean
  /** When the first part of the value expires, or `undefined` if nothing expires. */
  readonly expiresAt: UnixMs | undefined
  #state: unknown
  /** The cached visible value. For a packed entry, it is set only while the entry is retained. */
  #visible: unknown
  #pair: EncodedPair | undefined
  /** Size of the value in `#pair`. */
  #sizeBytes = 0
  #sentBytes = 0
  #digest: number | undefined
  #pendingIndex = -1

  /** Propagates errors from the value type. */
  constructor(fields: EntryFields) {
    this.key = fields.key
    this.type = fields.type
    this.#state = fields.state
    Object.defineProperty(this, 'state', Entry.#stateProperty)
    this.version = fields.version
    this.deleted = fields.deleted
    this.deletedAt = fields.deletedAt
    this.updatedAt = fields.updatedAt
    const isBlank = fields.type.writtenAfter !== undefined && hasOnlyTombstones(fields.type, fields.state)
    this.isExpired = isBlank && fields.isExpired === true
    this.isEmpty = this.isExpired || (isBlank && !fields.deleted)
    this.expiresAt = fields.type.nextExpiry?.(fields.state)
  }

  /** The value that readers get: the state without tombstones. */
  get visible(): unknown {
    if (this.isPacked) return this.#decoded()
    this.#visible ??= this.type.dropTombstones(this.#state, undefined).state
    return this.#visible
  }

  /**
   * Whether the key appears absent to readers and writers. A deleted value of a dskit type stays readable until the
   * purge.
   */
  get isGone(): boolean {
    return this.isExpired || (this.deleted && this.type.writtenAfter !== undefined)
  }

  /**
   * Returns the entry with expiry applied as of `wallNow`, because the expiry timer may be late or the wall clock may
   * have jumped.
   */
  at(wallNow: UnixMs): Entry {
    if (this.expiresAt === undefined || this.expiresAt > wallNow) return this
    try {
      const last = previews.get(this) ?? this
      const merged = (last.expiresAt ?? NONE) > wallNow ? undefined : this.type.expire?.(last.state, wallNow)
      if (merged?.change === undefined) return last
      const preview = afterExpiry(this, merged.state, wallNow)
      previews.set(this, preview)
      return preview
    } catch {
      // The next sweep reports the error.
      return this
    }
  }

  /** Upper bound of the entry's size in a full state, or 0 if it is not replicated. Maintained by `EntryTable`. */
  get sentBytes(): number {
    return this.#sentBytes
  }

  set sentBytes(bytes: number) {
    this.#sentBytes = bytes
  }

  /** Cached digest for anti-entropy. */
  get digest(): number | undefined {
    return this.#digest
  }

  set digest(digest: number) {
    this.#digest = digest
  }

  /** The entry's position among those whose digests are not counted yet, or -1. Maintained by `BucketDigests`. */
  get pendingIndex(): number {
    return this.#pendingIndex
  }

  set pendingIndex(index: number) {
    this.#pendingIndex = index
  }

  get isEncoded(): boolean {
    return this.#pair !== undefined
  }

  /**
   * Whether the entry is stored only as encoded bytes. Such an entry has no tombstones, so its state is its visible
   * value.
   */
  get isPacked(): boolean {
    return typeof this.#pair === 'string'
  }

  /** The encoded pair in its stored form, packed or not. Throws if the type cannot encode the state. */
  get encoded(): EncodedPair {
    if (this.#pair === undefined) {
      const value = encodeBorrowed(this.type, this.#state)
      this.#pair = encodePair(pairOf(this, value))
      this.#sizeBytes = value.length
    }
    return this.#pair
  }

  /** The encoded pair. Throws as {@link encoded} does. */
  get pair(): Uint8Array {
    const { encoded } = this
    return typeof encoded === 'string' ? unpackBytes(encoded) : encoded
  }

  /** The encoded value, as a view of {@link pair}. Throws if the type cannot encode the state. */
  get value(): Uint8Array {
    return valueIn(this.pair, this.key, this.#sizeBytes)
  }

  /** Like {@link value}, but valid only until another entry is read. */
  get borrowedValue(): Uint8Array {
    return typeof this.#pair === 'string' ? borrowValue(this.#pair, this.key, this.#sizeBytes) : this.value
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
    if (this.isPacked || this.deleted || sizeBytes >= LARGE_VALUE_BYTES || !hasBuiltInStates(type)) return false
    // Do not pack a state with tombstones, because a counter's encoding does not record which counts have expired.
    if (type.dropTombstones(this.#state, undefined).state !== this.#state) return false
    this.#pair = packBytes(pair ?? this.pair)
    this.#sizeBytes = sizeBytes
    this.#visible = undefined
    this.#markUsed()
    return true
  }

  /** Stores the entry's encoded pair, which has a value of `sizeBytes`, unless it is encoded already. */
  cache(pair: Uint8Array, sizeBytes: number): void {
    if (this.#pair !== undefined) return
    this.#pair = pair.length === pair.buffer.byteLength ? pair : pair.slice()
    this.#sizeBytes = sizeBytes
  }

  /** Keeps the state of a packed entry decoded. Returns false if it is already retained, or is not packed. */
  retain(): boolean {
    if (this.#visible !== undefined || !this.isPacked) return false
    this.#visible = this.#decoded()
    return true
  }

  /** Frees the decoded state of a packed entry. */
  release(): void {
    if (this.isPacked) this.#state = this.#visible = undefined
  }

  /** Whether `value` equals the cached encoding. Returns false, without encoding, if there is none. */
  isEncodedAs(value: Uint8Array): boolean {
    if (this.#pair === undefined || this.#sizeBytes !== value.length || value.length === 0) return false
    return equalBytes(this.borrowedValue, value)
  }

  #decoded(): unknown {
    if (this.#state === undefined && this.isPacked) {
      this.#state = this.type.decode(this.borrowedValue)
      this.#markUsed()
    }
    return this.#state
  }

  #markUsed(): void {
    const previous = Entry.#lastUsed
    if (previous !== undefined && previous.#visible === undefined) previous.#state = undefined
    Entry.#lastUsed = this
  }
}

/**
 * Maximum size of a value that may be decoded repeatedly. A larger one stays decoded once it is read or partly changed.
 */
export const SMALL_VALUE_BYTES = 2048

/** The results of {@link Entry.at}, so that repeated reads do not repeat the work. */
const previews = new WeakMap<Entry, Entry>()

const NONE = Number.POSITIVE_INFINITY

/** Returns a pair with the key and flags of `entry`. `value` may be a delta. */
export const pairOf = ({ key, type, deleted, deletedAt }: Entry, value: Uint8Array): KvPair => ({
  key,
  value,
  codecId: type.codecId,
  deleted,
  updateTimeMs: deletedAt,
})

/** Whether a state contains anything other than tombstones. */
export const hasVisible = (type: AnyValueType, state: unknown): boolean =>
  state !== undefined && !isEmpty(type, type.dropTombstones(state, undefined).state)

function hasOnlyTombstones(type: AnyValueType, state: unknown): boolean {
  try {
    return !hasVisible(type, state)
  } catch {
    // The error is reported when the value is read.
    return false
  }
}

export const isEmpty = (type: AnyValueType, state: unknown): boolean =>
  type.isEmpty ? type.isEmpty(state) : type.names(state).length === 0

/** A key's metadata, without its value. Times are Unix milliseconds. */
export interface KvEntryInfo {
  readonly key: string
  readonly codecId: string
  /** A local version number. It is not comparable with versions from other stores. */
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

export function entryInfo(entry: Entry): KvEntryInfo {
  const { key, version, deleted, deletedAt, updatedAt } = entry
  const facts = { key, codecId: entry.type.codecId, version, deleted, updatedAt }
  let sizeBytes = 0
  try {
    sizeBytes = entry.sizeBytes
  } catch {
    // A value that cannot be encoded must not make a listing of all keys fail.
  }
  return { ...facts, sizeBytes, deletedAt: deleted ? deletedAt : undefined }
}

/**
 * Returns the next version of an entry after an expiry. A previously deleted key that is left empty is marked as
 * deleted again.
 */
export function afterExpiry(entry: Entry, state: unknown, wallNow: UnixMs): Entry {
  const { key, type, deletedAt } = entry
  const deleted = type.writtenAfter ? deletedAt > NEVER && !hasVisible(type, state) : entry.deleted
  const isExpired = entry.isExpired || !entry.deleted
  return new Entry({ key, type, state, version: entry.version + 1, deleted, deletedAt, updatedAt: wallNow, isExpired })
}
