/** One version of one key. */
import { compareBytes } from '@hearsay/encoding'
import type { AnyValueType } from '../contract.ts'
import { asUnixMs, type UnixMs } from '../system.ts'
import { hasBuiltInStates } from '../values/built-in-types.ts'
import { type EncodedPair, encodePair, packBytes, unpackBytes, valueIn } from './codec.ts'
import { LARGE_VALUE_BYTES } from './reading.ts'

/** The deletion time of an entry that was never deleted. */
export const NEVER: UnixMs = asUnixMs(0)

interface EntryFields {
  readonly key: string
  readonly type: AnyValueType
  /** The merged value, tombstones included. */
  readonly state: unknown
  /** 1 when first stored, one more with each merge that changes something. It is local and never sent. */
  readonly version: number
  /** Marked for deletion, until the purge removes the entry. */
  readonly deleted: boolean
  /** When it was deleted last; {@link NEVER} if it never was. A key that was written again keeps the time. */
  readonly deletedAt: UnixMs
  /** The local wall clock at the last merge that changed something. */
  readonly updatedAt: UnixMs
  /** If nothing is visible in `state`, the key counts as expired. Otherwise an edit has emptied it, and readers get the empty value. */
  readonly isExpired?: boolean | undefined
}

/**
 * One version of one key. Its content is immutable, so its bytes and its visible value are computed once.
 *
 * A {@link pack}ed entry keeps only its encoded pair, which takes a fraction of the memory of the objects. It is decoded on demand, and
 * stays decoded only while it is {@link retain}ed.
 */
export class Entry implements EntryFields {
  /** The packed entry that was used last. It stays decoded, so that one merge or sweep decodes its key only once. */
  static #lastUsed: Entry | undefined
  /** An own property, so that a spread copy has it. */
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
  /** The last part of the value has expired, or nothing but tombstones of it ever arrived. Never true for a dskit type. */
  readonly isExpired: boolean
  /** It has expired, or only tombstones are left although it is not deleted. Never true for a dskit type. */
  readonly isEmpty: boolean
  /** When the first part of the value expires; `undefined`: none does. */
  readonly expiresAt: UnixMs | undefined
  #state: unknown
  /** For a packed entry, set while it is retained. */
  #visible: unknown
  #pair: EncodedPair | undefined
  /** Size of the value in `#pair`. */
  #sizeBytes = 0
  #sentBytes = 0
  #digest: number | undefined

  /** Throws what the type throws. */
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

  /** Whether readers and writers see no such key. A deleted value of a dskit type stays readable until the purge. */
  get isGone(): boolean {
    return this.isExpired || (this.deleted && this.type.writtenAfter !== undefined)
  }

  /** The entry as readers see it at a time. The timer that expires it may be late, or the wall clock may have jumped. */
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
      // The sweep reports it.
      return this
    }
  }

  /** Upper bound of the bytes that it takes in a full state; 0 if it is not sent. Maintained by its table. */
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

  get isEncoded(): boolean {
    return this.#pair !== undefined
  }

  /** A packed entry has no tombstones, so its state is its visible value. */
  get isPacked(): boolean {
    return typeof this.#pair === 'string'
  }

  /** The pair in the form in which it is kept. Throws if the type cannot encode its state. */
  get encoded(): EncodedPair {
    if (this.#pair === undefined) {
      const value = this.type.encode(this.#state)
      this.#pair = encodeEntryPair(this, value)
      this.#sizeBytes = value.length
    }
    return this.#pair
  }

  /** The encoded pair. Throws as {@link encoded} does. */
  get pair(): Uint8Array {
    const { encoded } = this
    return typeof encoded === 'string' ? unpackBytes(encoded) : encoded
  }

  /** The encoded value, a view of {@link pair}. Throws as that does. */
  get value(): Uint8Array {
    return valueIn(this.pair, this.key, this.#sizeBytes)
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
   * Replaces the state with the encoded pair, if decoding that is fast and gives the same state. A `pair` that is given is borrowed, and
   * must encode this entry with a value of `sizeBytes`. Otherwise throws as {@link encoded} does.
   */
  pack(pair?: Uint8Array, sizeBytes: number = this.sizeBytes): void {
    const { type } = this
    if (this.isPacked || this.deleted || sizeBytes >= LARGE_VALUE_BYTES || !hasBuiltInStates(type)) return
    // The encoding of a counter does not say which counts have expired.
    if (type.dropTombstones(this.#state, undefined).state !== this.#state) return
    this.#pair = packBytes(pair ?? this.pair)
    this.#sizeBytes = sizeBytes
    this.#visible = undefined
    this.#markUsed()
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

  /** Whether these bytes are known to be the encoded value. It is never encoded for that. */
  isEncodedAs(value: Uint8Array): boolean {
    if (this.#pair === undefined || this.#sizeBytes !== value.length || value.length === 0) return false
    return compareBytes(this.value, value) === 0
  }

  #decoded(): unknown {
    if (this.#state === undefined && this.isPacked) {
      this.#state = this.type.decode(this.value)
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

/** Maximum size of a value that may be decoded repeatedly. A larger one stays decoded once it is read or partly changed. */
export const SMALL_VALUE_BYTES = 2048

/** The results of {@link Entry.at}, so that repeated reads do not repeat the work. */
const previews = new WeakMap<Entry, Entry>()

const NONE = Number.POSITIVE_INFINITY

/** A pair with the flags of `entry` and a value that may be only a change. */
export const encodeEntryPair = ({ key, type, deleted, deletedAt }: Entry, value: Uint8Array): Uint8Array =>
  encodePair({ key, value, codecId: type.codecId, deleted, updateTimeMs: deletedAt })

/** Whether there is anything but tombstones in a state. */
export const hasVisible = (type: AnyValueType, state: unknown): boolean =>
  state !== undefined && !isEmpty(type, type.dropTombstones(state, undefined).state)

function hasOnlyTombstones(type: AnyValueType, state: unknown): boolean {
  try {
    return !hasVisible(type, state)
  } catch {
    // Whoever reads the value is told.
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
    // One value that cannot be encoded must not make a list fail.
  }
  return { ...facts, sizeBytes, deletedAt: deleted ? deletedAt : undefined }
}

/** The next version of an entry in which something expired. A deleted key in which nothing is left is deleted again. */
export function afterExpiry(entry: Entry, state: unknown, wallNow: UnixMs): Entry {
  const { type, deletedAt, version } = entry
  const deleted = type.writtenAfter ? deletedAt > NEVER && !hasVisible(type, state) : entry.deleted
  return new Entry({
    ...entry,
    state,
    version: version + 1,
    deleted,
    updatedAt: wallNow,
    isExpired: entry.isExpired || !entry.deleted,
  })
}
