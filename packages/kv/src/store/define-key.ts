/** Keys that are defined once, with their type, and used by both writers and readers. */

import { asReceived } from '@hearsay/encoding/internal'
import type { PlainArgument, PlainData } from '@hearsay/encoding/plain-data'
import { idProblem, isIteration, isStandardSchema, type StandardSchema, shown } from '@hearsay/runtime/internal'
import { KvError } from '../types/errors.ts'
import { assertNoSurplus, callChecks, checkOptionsOf, invalidCall, valueTypeProblems } from '../types/options.ts'
import type { AnyValueType, ValueType } from '../types/value-type.ts'
import type { LastWriterMap } from '../values/last-writer-map.ts'
import { Written } from '../values/lww-value.ts'
import { decodeValue, encodeWritten } from '../values/msgpack.ts'
import type { OrSet } from '../values/or-set.ts'
import type { Register } from '../values/register.ts'
import { parse } from './schemas.ts'

/**
 * The definition of a key that holds one last-writer-wins value. `Input` is the type that writers pass. It differs from
 * `Value` only if the schema transforms the value or fills in defaults. `Absent` is `never` if the key has a default.
 */
export interface KeyDefinition<Value, Input = Value, Absent extends undefined = undefined> {
  readonly name: string
  readonly schema: StandardSchema<Input, Value> | undefined
  /** @internal The value that reads return while nothing is stored. */
  readonly fallback?: Written<unknown> | undefined
  /** Returns the definition of the key `name/id`, which has the same type. Only the last id may contain `/`. */
  for(id: string | number): KeyDefinition<Value, Input, Absent>
  /** A phantom property that makes definitions of different types incompatible for the compiler. Absent at run time. */
  readonly '~types'?: (value: Value, input: Input) => [Value, Input, Absent]
}

/** A key that holds a CRDT, such as a counter, a map or a set. */
export interface CrdtKeyDefinition<State> {
  readonly name: string
  readonly type: ValueType<State>
  /** Returns the definition of the key `name/id`, which has the same type. Only the last id may contain `/`. */
  for(id: string | number): CrdtKeyDefinition<State>
}

/** The element type of a map, set or register. */
type Content<State> = State extends LastWriterMap<infer T> | OrSet<infer T> | Register<infer T> ? T : unknown

/**
 * Defines a key for `kv.key`. The key holds one last-writer-wins value of plain data.
 *
 * With `{ value: schema }`, a synchronous Standard Schema validates each write and each read. The value is stored as it
 * was written, and readers get the schema's output. With `{ type }`, the key holds a CRDT such as `counter` or
 * `lastWriterMap<User>()`.
 *
 * With `{ default }`, reads return that value while the key has none. It is never stored.
 */
export function defineKey<Value extends PlainData<Value> = unknown>(name: string): KeyDefinition<Value>
export function defineKey<Value, Input extends PlainData<Input>>(
  name: string,
  contents: {
    readonly value: StandardSchema<Input, Value>
    readonly default: NoInfer<Input>
    readonly type?: undefined
  },
): KeyDefinition<Value, Input, never>
export function defineKey<Value>(
  name: string,
  contents: { readonly default: PlainArgument<Value>; readonly value?: undefined; readonly type?: undefined },
): KeyDefinition<Value, Value, never>
export function defineKey<Value, Input extends PlainData<Input>>(
  name: string,
  contents: { readonly value: StandardSchema<Input, Value>; readonly type?: undefined },
): KeyDefinition<Value, Input>
export function defineKey<State>(
  name: string,
  contents: { readonly type: ValueType<State>; readonly value?: undefined } & PlainData<Content<State>>,
): CrdtKeyDefinition<State>
export function defineKey(
  name: string,
  contents: {
    readonly value?: StandardSchema | undefined
    readonly type?: AnyValueType | undefined
    readonly default?: unknown
  } = {},
  collection?: unknown,
): KeyDefinition<unknown> | CrdtKeyDefinition<unknown> {
  if (typeof name !== 'string' || name === '')
    throw new KvError('KEY_EMPTY', `the name of a key must be a non-empty string, not ${shown(name)}`)
  const invalid = (problem: string): KvError => new KvError('OPTION_INVALID', `the key ${shown(name)}: ${problem}`)
  if (isStandardSchema(contents) || valueTypeProblems(contents).length === 0)
    throw invalid('write { value: schema } or { type: valueType } as the second argument')
  if (isIteration(name, contents, collection)) return defineKey(name)
  checkOptionsOf('defineKey()', contents, callChecks.defineKey, '{ value: schema } or { type: valueType }')
  assertNoSurplus('defineKey()', collection, 'pass ttlMs to each write')
  const { value: schema, type, default: given } = contents
  if (schema !== undefined && type !== undefined) throw invalid('give either value or type, not both')
  if (schema !== undefined && !isStandardSchema(schema))
    throw invalid('value must be a Standard Schema, such as one of Zod, Valibot or ArkType')
  if (type !== undefined && valueTypeProblems(type).length > 0)
    throw invalid('type must be a value type, such as counter, orSet or lastWriterMap')
  if (given === undefined) return type ? family(name, { type }) : family(name, { schema })
  if (type !== undefined) throw invalid('a key with a type has no default: it reads as empty until it is written')
  const bytes = encodeWritten(given, `the default of ${shown(name)}: $`)
  if (schema) parse(schema, decodeValue(bytes), `${shown(name)}: the default`)
  return family(name, { schema, fallback: Written.edit(bytes, { ttlMs: undefined }) })
}

type Family<Contents> = Contents & { readonly name: string; for(id: string | number): Family<Contents> }

function family<Contents extends object>(
  name: string,
  contents: Contents,
  previousId?: string | number,
): Family<Contents> {
  return Object.freeze({
    ...contents,
    name,
    for: (id: string | number, surplus?: unknown, collection?: unknown) => {
      const problem = idProblem(previousId, id, surplus, collection)
      if (problem) throw invalidCall('definition.for()', problem)
      return family(memberKey(name, id), contents, id)
    },
  })
}

function memberKey(name: string, id: string | number): string {
  if (typeof id === 'string' && asReceived(id) !== id)
    throw invalidCall('definition.for()', 'got an id with an unpaired surrogate: pass well-formed text')
  if ((typeof id === 'string' && id !== '') || Number.isFinite(id)) return `${name}/${id}`
  throw new KvError(
    'KEY_EMPTY',
    `the id for the key ${shown(name)} must be a non-empty string or a finite number, not ${shown(id)}`,
  )
}
