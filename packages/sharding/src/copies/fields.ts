/**
 * Decodes a snapshot into fields that can be compared and replaced. Only the application can read a snapshot of bytes,
 * so its stamps are taken from a state that is restored from it.
 */
import { isUint8Array } from 'node:util/types'
import { detached } from '@hearsay/runtime/internal'
import type { Settings } from '../options.ts'
import { applyDifferences, type Difference, isRecord } from './differences.ts'
import { decodeSnapshot, encodeOutline, encodeSnapshot, isOutline, isPartial, isSameBytes } from './snapshots.ts'

/** The field for the content of an opaque snapshot: that snapshot, taken with the other fields blanked. */
const CONTENT = '(content)'
/** Number of properties that are examined, at the cost of one snapshot each. */
const EXAMINED_PROPERTIES = 32
const BLANKS: Readonly<Record<string, unknown>> = { number: 0, bigint: 0n, string: '' }

/** The encoded fields of opaque snapshots, so that each is restored only once. */
const splits = new WeakMap<Uint8Array, Uint8Array>()

export function fieldsOf(bytes: Uint8Array, key: string, settings: Settings): unknown {
  const value = parse(bytes)
  if (isOutline(bytes) || isRecord(value) || settings.snapshot === undefined) return value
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
  const { [CONTENT]: _, ...properties } = fields as Record<string, unknown>
  return snapshotOf(Object.assign(restored(value, key, settings), properties), settings)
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

/** A number or string that does not affect the snapshot, such as the client id of a Yjs document, is no field. */
function split(state: object, settings: Settings): Uint8Array {
  const scalars = Object.entries(state).filter(([, value]) => (typeof value) in BLANKS)
  let content = snapshotOf(state, settings)
  const fields = scalars.slice(0, EXAMINED_PROPERTIES).filter(([name, value]) => {
    const before = content
    Reflect.set(state, name, BLANKS[typeof value])
    content = snapshotOf(state, settings)
    return !value || !isSameBytes(before, content)
  })
  for (const [name, value] of scalars) Reflect.set(state, name, value)
  return encodeSnapshot({ ...Object.fromEntries(fields), [CONTENT]: decodeSnapshot(content) })
}
