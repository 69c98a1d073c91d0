import { BytePages } from '@hearsay/encoding'
import { decodeData } from '@hearsay/encoding/plain-data'
import { brandValue } from '@hearsay/runtime/internal'
import { KvError } from '../types/errors.ts'
import { assertOptionsObject, invalidCall } from '../types/options.ts'
import { isPlausible, type UnixMs } from '../types/system.ts'
import type { MergeContext, Merged, Trimmed, ValueType } from '../types/value-type.ts'
import { callable, type WriteOptions } from './common.ts'
import { editable, editResult, rejectAssignment } from './drafts.ts'
import { entryEdit, readEntry } from './entry-edits.ts'
import { isInvisibleOver, Written, type WrittenJson } from './lww-value.ts'
import { encodePooled, encodeStored, invalidValue, type PlainValue, toJsonValue } from './msgpack.ts'
import { printAs } from './printing.ts'
import { removalOf, tombstoneFor } from './removals.ts'
import type { BuiltIn } from './traits.ts'

/** The name of the only part of a register. */
export const NAME = 'value'
const NAMES: readonly string[] = [NAME]

/**
 * Holds the bytes of registers, because a buffer for each costs more than encoding or decoding it. Most are dropped
 * right after their merge. The pages are small, since a register that stays decoded retains its whole page.
 */
const pages = new BytePages(2048)

/** A last-writer-wins register. Immutable: `set` and `clear` return a new register. */
export class Register<T> {
  static {
    brandValue(Register, 'Register')
    printAs(Register, {
      inspected: ({ value }, show) => `Register ${show({ value })}`,
      json: ({ value }) => toJsonValue(value ?? null),
      primitive: (state) => (typeof state.value === 'object' ? JSON.stringify(state) : state.value),
    })
  }

  /**
   * The value with its timestamp and writer. A tombstone if the register was cleared, or `undefined` if it was never
   * set.
   */
  readonly written: Written<T> | undefined

  /** Use `register.empty()` and {@link set}. */
  constructor(written?: Written<T>) {
    this.written = written
  }

  /**
   * The value, or `undefined` if there is none. It is frozen, except in an update function, which gets its own copy.
   */
  get value(): T | undefined {
    return readEntry(this, NAME, this.written)
  }

  /** @internal */
  set value(_: never) {
    rejectAssignment()
  }

  /** @internal */
  shallowCopy(): this {
    return new Register(this.written) as this
  }

  /**
   * Returns a register set to `value`, which must be plain data. This is a write even if the register has that value.
   * Without `ttlMs`, the value does not expire, unless the update function has read `value`: it then keeps its
   * deadline. Throws VALUE_INVALID, also for a register that was read from the store.
   */
  set(value: T, options: WriteOptions = {}): Register<T> {
    assertOptionsObject('set()', options, 'set(value, { ttlMs })')
    const { written } = editable(this)
    return editResult<Register<T>>(this, new Register(entryEdit(this, NAME, written, value, options, pages)))
  }

  /** Returns a register without a value. Throws VALUE_INVALID for one that was read from the store. */
  clear(): Register<T> {
    // biome-ignore lint/complexity/noArguments: a further parameter would be part of the public signature
    if (arguments.length > 0) throw invalidCall('clear()', 'removes the whole value, and takes no argument')
    return editResult<Register<T>>(
      this,
      new Register<T>(editable(this).written?.isStamped ? undefined : Written.removal()),
    )
  }
}

/** The JSON form of a register: empty, or one value. */
export type RegisterJson = WrittenJson | Record<string, never>

/** The type of {@link register}. */
export type RegisterType<T> = ValueType<Register<T>, RegisterJson>

type Any = Register<PlainValue>

const empty: Any = new Register()

/**
 * Throws VALUE_INVALID unless `state` is a register. A plain value would look like an empty register, and remove the
 * stored value.
 */
function assertRegister(state: unknown): void {
  const written = Object(state) === state && 'written' in (state as object) ? (state as Any).written : null
  if (written !== undefined && Object(written).timestampMs === undefined)
    throw new KvError('VALUE_INVALID', 'expected a register, such as the result of register.set(value)')
}

const changed = (state: Any, written: Written<PlainValue> | undefined, incoming = state): Merged<Any> => {
  if (written === undefined) return { state, change: undefined }
  const next = written === incoming.written ? incoming : new Register(written)
  return { state: next, change: next }
}

function merge(state: Any, incoming: Any, wallNow: UnixMs, writer = '', context?: MergeContext): Merged<Any> {
  assertRegister(incoming)
  return changed(state, incoming.written?.newsFor(state.written, wallNow, writer, context, NAME), incoming)
}

function replace(state: Any, next: Any, wallNow: UnixMs, writer = '', context?: MergeContext): Merged<Any> {
  const merged = merge(state, next, wallNow, writer, context)
  return next.written ? merged : changed(state, state.written?.removalBy(undefined, wallNow, writer, context))
}

function dropTombstones(state: Any, olderThan: UnixMs | undefined): Trimmed<Any> {
  const isDropped = state.written?.withoutTombstones(olderThan ?? Number.POSITIVE_INFINITY) !== state.written
  if (isDropped) return { state: empty, removedCount: 1, remainingCount: 0 }
  return { state, removedCount: 0, remainingCount: state.written?.tombstoneCount ?? 0 }
}

function decode(bytes: Uint8Array): Any {
  const fields = decodeData(bytes, invalidValue, pages)
  if (!Array.isArray(fields)) throw new KvError('VALUE_INVALID', 'not a register')
  return fields.length === 0 ? empty : new Register(Written.decode<PlainValue>(fields))
}

const type: RegisterType<PlainValue> = {
  codecId: 'hearsay.register',
  empty: () => empty,
  encode: ({ written }) => encodeStored(written?.encode() ?? []),
  encodePooled: ({ written }) => encodePooled(written?.encode() ?? []),
  decode,
  merge,
  replace,
  names: ({ written }) => (written === undefined ? [] : NAMES),
  dropTombstones,
  writtenAfter: (state, time, wallNow) =>
    state.written?.writtenAfter(time, wallNow) === state.written ? state : empty,
  removals: ({ written }, before) => {
    const removal = written && removalOf(NAME, written, before.written)
    return removal ? [removal] : []
  },
  tombstonesFor: ({ written }, find, wallNow) => {
    const tombstone = written && tombstoneFor(NAME, written, find, wallNow)
    return tombstone && new Register(tombstone)
  },
  nextExpiry: ({ written }) => (written?.isTombstone ? undefined : written?.expiresAtMs),
  expire: (state, wallNow) => changed(state, state.written?.expiryAt(wallNow)),
  implausible: ({ written }, wallNow) =>
    written === undefined || isPlausible(written.timestampMs, wallNow)
      ? []
      : [{ name: NAME, writer: written.writer, timestampMs: written.timestampMs }],
  withoutImplausible: (state, wallNow) =>
    state.written === undefined || isPlausible(state.written.timestampMs, wallNow) ? state : empty,
  toJson: ({ written }) => written?.toJson() ?? {},
  fromJson: (json) => {
    const isEmpty = typeof json === 'object' && json !== null && Object.keys(json).length === 0
    return isEmpty ? empty : new Register(Written.fromJson<PlainValue>(json, '$'))
  },
}

/**
 * The value type for last-writer-wins registers, ordered by the writers' wall clocks in milliseconds. On a tie, a
 * removal wins, then the greater encoded value, then the greater writer name. Codec id `hearsay.register`. Use it
 * directly, or call it to set the value's type: `register<Settings>()`. Values must be plain data (see `encodeValue`).
 */
export const register = callable<RegisterType<PlainValue>, <T>() => RegisterType<T>>(type)

export const registerTraits: BuiltIn<Any> = {
  type,
  stateClass: Register,
  absent: Object.freeze(new Register<PlainValue>()),
  removesAny: (current, next) => current.written !== undefined && next.written === undefined,
  bytesOf: ({ written }) => written?.bytes,
  withoutRewrites: (change, before) => (isInvisibleOver(change.written, before.written) ? undefined : change),
  // A value from another copy of this package may lack the method.
  anchor: (state) => state.written?.keepAlive?.(state),
}
