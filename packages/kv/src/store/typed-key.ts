/** Reads, writes and watches one defined key of a store. */
import { isDeepStrictEqual } from 'node:util'
import { equalBytes } from '@hearsay/encoding/internal'
import { droppableIf, isIteration, isThenable, messageOf, shown } from '@hearsay/runtime/internal'
import { rulesOf } from '../rules/resolve.ts'
import { KvError } from '../types/errors.ts'
import { assertNoSurplus, callChecks, checkOptionsOf, NO_OPTIONS } from '../types/options.ts'
import type { AnyValueType, ValueType } from '../types/value-type.ts'
import type { WriteOptions } from '../values/common.ts'
import type { Counter } from '../values/counter.ts'
import { assertNotStoredObject, use } from '../values/drafts.ts'
import { noteLookup } from '../values/entry-edits.ts'
import type { LastWriterMap } from '../values/last-writer-map.ts'
import { decodeValue, encodeWritten } from '../values/msgpack.ts'
import type { OrSet } from '../values/or-set.ts'
import { isUnchangedCopy } from '../values/own-copies.ts'
import { NAME, type Register, register } from '../values/register.ts'
import { surplusOfDelete } from './arguments.ts'
import type { CrdtKeyDefinition, KeyDefinition } from './define-key.ts'
import { assertFunction, type CasOptions, type UpdatedValue, type UpdateResult, withValueOf } from './edits.ts'
import { assertChangeReturned, trackParts } from './returned-parts.ts'
import { assertNotTransformedAgain, mutableCopyOf, parse } from './schemas.ts'
import type { WatchOptions } from './subscribers.ts'
import type { WarnOfKey } from './warnings.ts'

export type UpdateOptions = Pick<CasOptions, 'attempts' | 'signal'>

/** A key that holds one value, as `kv.key` returns it. */
export interface TypedKey<Value, Input = Value, Absent extends undefined = undefined> {
  readonly name: string
  /**
   * The local value, or else the key's default, or `undefined`. Throws VALUE_INVALID if the stored value fails the
   * schema.
   *
   * Without a schema, the value is frozen, and its dates and bytes are copies. A `bigint` up to 2^53 is read as a
   * number, and a `Buffer` as a `Uint8Array`.
   */
  get(): Value | Absent
  /**
   * Replaces the value and its TTL, even a value that fails the schema. Rejects with VALUE_INVALID, and writes nothing,
   * if the new value fails it, or is the frozen object from {@link get} and there is no `ttlMs`.
   */
  set(value: Input, options?: WriteOptions): Promise<UpdatedValue<Value>>
  /**
   * Replaces the value with what `fn` returns, and keeps its deadline unless `ttlMs` is given. If `fn` returns a
   * value equal to the current one, nothing is written, except that `ttlMs` applies to an existing value. This is
   * atomic on this member only: among members, the last write wins.
   *
   * The argument is the function's own copy, which it may change and return. The function runs once, unless the key is
   * written while it awaits. To return an argument that may be `undefined` in TypeScript, write `current!`.
   */
  update(
    fn: (current: Value | Absent) => Input | Promise<Input>,
    options?: WriteOptions & UpdateOptions,
  ): Promise<UpdatedValue<Value>>
  delete(): Promise<UpdateResult>
  /**
   * Yields the current value, then the value after each change: `undefined` if there is none. A slow reader gets only
   * the latest. A value that fails the schema is skipped with a warning. Ends when `signal` aborts or the store closes.
   */
  watch(options?: Pick<WatchOptions, 'signal'>): AsyncIterableIterator<Value | Absent>
}

/** The edit methods of a built-in state. */
type EditOf<State> = State extends Counter | Register<unknown> | LastWriterMap<unknown> | OrSet<unknown>
  ? Extract<keyof State, 'set' | 'add' | 'delete' | 'clear'>
  : never

/** A state that was read from the store. Its edit methods cannot be called. */
export type ReadState<State> = State & { readonly [Method in EditOf<State>]: never }

/** A key that holds a CRDT, as `kv.key` returns it. */
export interface CrdtKey<State> {
  readonly name: string
  /** The local state, which is empty if the key does not exist or is deleted. */
  get(): ReadState<State>
  /** Edits the state, as `kv.update` does. */
  update(fn: (state: State) => State | Promise<State>, options?: UpdateOptions): Promise<UpdatedValue<ReadState<State>>>
  delete(): Promise<UpdateResult>
  /**
   * Yields the current state, then the state after each change. A slow reader gets only the latest. Ends when `signal`
   * aborts or the store closes.
   */
  watch(options?: Pick<WatchOptions, 'signal'>): AsyncIterableIterator<ReadState<State>>
}

/** The part of `KvStore` that a key uses. */
interface Store {
  readonly closing: AbortSignal
  type(codecId: string): AnyValueType | undefined
  declare(type: AnyValueType): void
  get<State>(key: string, type: ValueType<State>): State | undefined
  entry(key: string): { readonly deleted: boolean } | undefined
  update<State>(
    key: string,
    type: ValueType<State>,
    fn: (state: State) => State | Promise<State>,
    options?: UpdateOptions,
  ): Promise<UpdatedValue<State>>
  delete(key: string): Promise<UpdateResult>
  watch(key: string, options: WatchOptions): AsyncIterator<unknown>
}

export function bindKey(
  store: Store,
  definition: KeyDefinition<unknown> | CrdtKeyDefinition<unknown>,
  warn: WarnOfKey,
): TypedKey<unknown> | CrdtKey<unknown> {
  if (typeof definition?.for !== 'function')
    throw new KvError('OPTION_INVALID', `key() takes the result of defineKey(), not ${shown(definition)}`)
  return 'type' in definition ? crdtKey(store, definition, warn) : valueKey(store, definition, warn)
}

const SET_USAGE = '`set(value, { ttlMs })`, or `update((value) => ({ ...value, field }))` for one field'
const GET_REMEDY = 'use `key.get().get(name)` for an entry of a map, or `??` for a default'

const deleteKey = (store: Store, name: string, surplus: readonly unknown[]): Promise<UpdateResult> =>
  surplus.length > 0 ? Promise.reject(surplusOfDelete('key.delete()')) : store.delete(name)

function crdtKey(store: Store, { name, type }: CrdtKeyDefinition<unknown>, warn: WarnOfKey): CrdtKey<unknown> {
  if (store.type(type.codecId) === undefined) store.declare(type)
  const { isDeletionSticky, absent } = rulesOf(store.type(type.codecId) ?? type)
  const get = (): ReadState<unknown> => {
    const state = store.get(name, type)
    // The store keeps such a value readable until its purge, of which watchers are not notified.
    return (
      state === undefined || (isDeletionSticky && store.entry(name)?.deleted) ? (absent ?? type.empty()) : state
    ) as ReadState<unknown>
  }
  const key: CrdtKey<unknown> = {
    name,
    get(surplus?: unknown) {
      // A callback, as in `.then(key.get)`, receives arguments that are not meant for it.
      if (surplus !== undefined && this === key) assertNoSurplus('key.get()', surplus, GET_REMEDY)
      return get()
    },
    update: (fn, options) => store.update(name, type, fn, options) as Promise<UpdatedValue<ReadState<unknown>>>,
    delete: (...surplus: unknown[]) => deleteKey(store, name, surplus),
    watch: (options = {}, surplus?: unknown) => watchKey(store, name, get, options, surplus, warn),
  }
  return key
}

function valueKey(
  store: Store,
  { name, schema, fallback }: KeyDefinition<unknown>,
  warn: WarnOfKey,
): TypedKey<unknown> {
  const type: ValueType<Register<unknown>> = register<unknown>()
  const writtenIn = (state: Register<unknown> | undefined): KeyDefinition<unknown>['fallback'] =>
    state?.written?.bytes ? state.written : fallback
  const parsed = (state: Register<unknown> | undefined, subject: string): unknown => {
    const written = writtenIn(state)
    // The schema gets a copy, because `value` is frozen and some libraries fill in defaults in place.
    if (schema && written) return parse(schema, decodeValue(written.bytes!), `${shown(name)}: ${subject}`)
    return written?.value
  }
  const read = (state: Register<unknown> | undefined): unknown => parsed(state, 'the stored value')
  const write = (
    next: (state: Register<unknown>) => Register<unknown> | Promise<Register<unknown>>,
    options: UpdateOptions,
  ): Promise<UpdatedValue<unknown>> => {
    let value: unknown
    // Validates the encoded value, which is what readers get.
    const validated = (state: Register<unknown>): Register<unknown> => {
      if (schema) value = parsed(state, 'the new value')
      return state
    }
    const edit = (state: Register<unknown>): Register<unknown> | Promise<Register<unknown>> => {
      const edited = next(state)
      return edited instanceof Promise ? edited.then(validated) : validated(edited)
    }
    return store
      .update(name, type, edit, options)
      .then((result) => withValueOf({ ...result }, () => (schema ? value : read(result.value))))
  }
  // As with `kv.update`, an unawaited write to a closed store causes no unhandled rejection.
  const isClosed = (): boolean => store.closing.aborted
  const get = (): unknown => read(store.get(name, type))
  /** Returns what to store for the result of an update function, which has received the schema's output. */
  const toStore = (state: Register<unknown>, result: unknown): unknown => {
    const written = writtenIn(state)
    if (!schema || !written || result === undefined) return result
    const [stored, output] = [decodeValue(written.bytes!), read(state)]
    if (isDeepStrictEqual(output, result)) return stored
    if (!isDeepStrictEqual(stored, output)) assertNotTransformedAgain(schema, output, result, name)
    return result
  }
  /** Throws for the frozen default itself, as `Register.set` does for the stored object. */
  const assertNotDefault = (state: Register<unknown>, value: unknown): void => {
    if (!fallback || writtenIn(state) !== fallback || typeof value !== 'object' || !Object.isFrozen(value)) return
    if (equalBytes(encodeWritten(value), fallback.bytes!)) assertNotStoredObject(value, fallback)
  }
  /** Returns the edit for what an update function has returned for `current`, or `state` to write nothing. */
  const editFor = (state: Register<unknown>, current: unknown, result: unknown, ttlMs?: number): Register<unknown> => {
    const stored = writtenIn(state)?.bytes
    const value = toStore(state, result)
    if (value === undefined) {
      if (stored === undefined) return state
      const remedy = 'Return the new value, or its argument to write nothing. To remove the value, call delete().'
      throw new KvError('VALUE_INVALID', `${shown(name)}: the update function returned undefined. ${remedy}`)
    }
    if (stored === undefined || (ttlMs !== undefined && state.written)) return state.set(value, { ttlMs })
    if (schema) return isDeepStrictEqual(value, decodeValue(stored)) ? state : state.set(value, { ttlMs })
    assertNotDefault(state, value)
    const edit = state.set(value, { ttlMs })
    use(edit)
    const bytes = edit.written!.bytes!
    const isSame = Object.is(value, current) ? isUnchangedCopy(bytes, stored) : equalBytes(bytes, stored)
    return isSame ? state : edit
  }
  const key: TypedKey<unknown> = {
    name,
    get(surplus?: unknown) {
      // A callback, as in `.then(key.get)`, receives arguments that are not meant for it.
      if (surplus !== undefined && this === key) assertNoSurplus('key.get()', surplus, GET_REMEDY)
      return get()
    },
    set: (value, options, collection?: unknown) =>
      droppableIf(isClosed, () => {
        const hasOptions = options !== undefined && !isIteration(value, options, collection)
        if (hasOptions) {
          checkOptionsOf('key.set()', options, callChecks.write, SET_USAGE)
          assertNoSurplus('key.set()', collection, 'use `set(value, { ttlMs })`')
        }
        return write((state) => {
          if (!hasOptions || options.ttlMs === undefined) assertNotDefault(state, value)
          return state.set(value, hasOptions ? options : undefined)
        }, NO_OPTIONS)
      }),
    update: (fn, options = NO_OPTIONS) =>
      droppableIf(
        () => isClosed() || options?.signal?.aborted === true,
        () => {
          checkOptionsOf('key.update()', options, callChecks.keyUpdate, '`update(fn, { ttlMs, attempts, signal })`')
          assertFunction(name, fn)
          const { ttlMs, ...rest } = options
          return write((state) => {
            noteLookup(use(state), NAME, state.written, true)
            const bytes = writtenIn(state)?.bytes
            const current = schema ? mutableCopyOf(read(state)) : bytes && decodeValue(bytes)
            const parts = schema ? [] : trackParts(current)
            const finish = (result: unknown): Register<unknown> => {
              if (result !== undefined) assertChangeReturned(name, bytes!, parts, result)
              return editFor(state, current, result, ttlMs)
            }
            const next = fn(current)
            // A synchronous function stays synchronous, so that concurrent updates need no retries.
            return isThenable(next) ? Promise.resolve(next).then(finish) : finish(next)
          }, rest)
        },
      ),
    delete: (...surplus: unknown[]) => deleteKey(store, name, surplus),
    watch: (options = {}, surplus?: unknown) => watchKey(store, name, get, options, surplus, warn),
  }
  return key
}

/**
 * Watches one key. A generator would not work here: it would subscribe only on the first `next`, and `return` would
 * wait for a pending `next`.
 */
function watchKey<Value>(
  store: Store,
  name: string,
  get: () => Value,
  options: Pick<WatchOptions, 'signal'>,
  surplus: unknown,
  warn: WarnOfKey,
): AsyncIterableIterator<Value> {
  const usage = '`for await (const value of key.watch({ signal }))`'
  checkOptionsOf('key.watch()', options, callChecks.keyWatch, usage)
  assertNoSurplus('key.watch()', surplus, `use ${usage}`)
  const changes = store.watch(name, { ...options, prefix: false })
  const read = (): IteratorResult<Value> | undefined => {
    try {
      return { done: false, value: get() }
    } catch (error) {
      // Skip an invalid value instead of throwing, so that one bad write does not end the watch loop on every member.
      warn('skipped-value', name, { error: messageOf(error) })
      return undefined
    }
  }
  let first = read()
  return {
    async next() {
      let result = options.signal?.aborted || store.closing.aborted ? undefined : first
      first = undefined
      while (result === undefined) result = (await changes.next()).done ? { done: true, value: undefined } : read()
      return result
    },
    async return() {
      first = undefined
      await changes.return?.()
      return { done: true, value: undefined }
    },
    [Symbol.asyncIterator]() {
      return this
    },
  }
}
