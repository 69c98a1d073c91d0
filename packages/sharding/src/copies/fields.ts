/**
 * Splits a snapshot into fields that can be compared and replaced. Only the application can read a snapshot of bytes,
 * so its fields are the properties of a state that is restored from it.
 */
import { isUint8Array } from 'node:util/types'
import { detached } from '@hearsay/runtime/internal'
import type { Settings } from '../options.ts'
import { applyDifferences, type Difference, isEqual, isRecord } from './differences.ts'
import { mayHideState } from './hidden-state.ts'
import { decodeSnapshot, encodeOutline, encodeSnapshot, isOutline, isPartial, isSameBytes } from './snapshots.ts'

/** The field for what no property shows: the snapshot of the state with all other fields emptied. */
const REST = '(rest)'
/** Number of properties that are examined, at the cost of one snapshot each. */
const EXAMINED_PROPERTIES = 32

/** The encoded fields of opaque snapshots, so that each is restored only once. */
const splits = new WeakMap<Uint8Array, Uint8Array>()

export function fieldsOf(bytes: Uint8Array, key: string, settings: Settings): unknown {
  const value = parse(bytes)
  if (isOutline(bytes) || !isEncoded(value)) return value
  try {
    if (!splits.has(bytes)) splits.set(bytes, split(restored(value, key, settings), settings))
    return decodeSnapshot(splits.get(bytes)!)
  } catch {
    // A failing `restore` is reported when a method or a save needs the state.
    return value
  }
}

/** Returns a snapshot in the same format, with some fields replaced. */
export function withFields(
  bytes: Uint8Array,
  updates: readonly Difference[],
  key: string,
  settings: Settings,
): Uint8Array {
  const fields = fieldsOf(bytes, key, settings)
  applyDifferences(fields, updates)
  if (isOutline(bytes)) return encodeOutline(fields as object, isPartial(bytes))
  if (isEncoded(fields)) return bytes
  const value = decodeSnapshot(bytes)
  if (!splits.has(bytes)) return encodeSnapshot(typeof value === 'string' ? JSON.stringify(fields) : fields)
  const { [REST]: rest, ...properties } = fields as Record<string, unknown>
  const hasNewRest = isUint8Array(rest) && updates.some(({ path }) => path[0] === REST)
  const state = restored(hasNewRest ? decodeSnapshot(rest) : value, key, settings)
  return snapshotOf(Object.assign(state, properties), settings)
}

/** Returns a snapshot as this version of the application would take it, or unchanged if it cannot be restored. */
export function migrated(bytes: Uint8Array, key: string, settings: Settings): Uint8Array {
  if (settings.restore === undefined || isOutline(bytes)) return bytes
  try {
    const state = restored(decodeSnapshot(bytes), key, settings)
    return settings.snapshot ? snapshotOf(state, settings) : encodeSnapshot(state)
  } catch {
    return bytes
  }
}

/** Whether this snapshot may hide a version or a token. */
export const isOpaque = (bytes: Uint8Array): boolean => isPartial(bytes) || isEncoded(parse(bytes))

const isEncoded = (value: unknown): boolean => typeof value !== 'object' || isUint8Array(value)
const restored = (value: unknown, key: string, { restore }: Settings): object =>
  detached(() => restore!(value, key)) as object
const snapshotOf = (state: object, { snapshot }: Settings): Uint8Array => encodeSnapshot(detached(snapshot!, state))

/** The application's `snapshot` may have returned JSON. */
function parse(bytes: Uint8Array): unknown {
  const value = decodeSnapshot(bytes)
  try {
    return typeof value === 'string' && /^[[{]/.test(value) ? JSON.parse(value) : value
  } catch {
    return value
  }
}

/** Empties one property after another. One that does not affect the snapshot, such as a client id, is no field. */
function split(state: object, settings: Settings): Uint8Array {
  const properties = Object.entries(state)
  const fields: [string, unknown][] = []
  let rest = snapshotOf(state, settings)
  for (const [name, value] of properties.slice(0, EXAMINED_PROPERTIES))
    try {
      const empty = emptied(decodeSnapshot(encodeSnapshot(value)))
      Reflect.set(state, name, empty)
      const next = isEqual(value, empty) ? undefined : snapshotOf(state, settings)
      if (!isSameBytes(rest, next)) fields.push([name, value])
      rest = next ?? rest
    } catch {
      // It is not data, or `snapshot` needs it, so it stays in the rest.
      Reflect.set(state, name, value)
    }
  for (const [name, value] of properties) Reflect.set(state, name, value)
  if (fields.length < properties.length || mayHideState(state)) fields.push([REST, new Uint8Array(rest)])
  return encodeSnapshot(Object.fromEntries(fields))
}

function emptied(value: unknown): unknown {
  if (isRecord(value)) return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, emptied(each)]))
  if (typeof value === 'string' || Array.isArray(value) || isUint8Array(value)) return value.slice(0, 0)
  if (value instanceof Map || value instanceof Set) value.clear()
  if (value instanceof Date) return new Date(0)
  return typeof value === 'number' ? 0 : typeof value === 'bigint' ? 0n : value === true ? false : value
}
