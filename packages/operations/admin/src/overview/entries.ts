/**
 * Splits a value into the entries and fields that the list of changes shows. Only the value's type decides what is a
 * writer or a time, so the names in an application's data have no meaning here.
 */
import { createHash } from 'node:crypto'
import { type AnyValueType, decodeValue, type KvChange } from '@hearsay/kv'
import { toJsonValue } from '@hearsay/kv/internal'

/** Strings in the overview are truncated to this length. */
const MAX_TEXT_LENGTH = 120
/** Longest array that the overview shows in full. Longer arrays are shown as a length and a digest. */
const MAX_ITEMS = 8

/** The unit of a Unix time. */
export type TimeUnit = 's' | 'ms'

/** A part of a value that a change replaces as a whole. */
export interface Entry {
  /** The entry's path in the value's JSON form. It is unique within the value. */
  readonly path: string
  /** The name to show. Empty if the value has only one entry. */
  readonly name: string
  /** The display text of each field. A scalar has one field, with an empty name. A removed entry has none. */
  readonly fields: ReadonlyMap<string, string>
  /** The fields that hold times. */
  readonly units?: ReadonlyMap<string, TimeUnit>
  /** The member that wrote the entry, if the type records it. */
  readonly writer?: string
  /** The time that every write renews, if the type has one. It is not among `fields`. */
  readonly written?: { readonly path: string; readonly time: number; readonly unit: TimeUnit }
}

type Json = Readonly<Record<string, unknown>>

/** Returns the entries of a whole value. */
export function entriesOf(type: AnyValueType, state: unknown): readonly Entry[] {
  const layout = layouts.get(type.codecId)
  if (layout) return layout(type.toJson(state))
  return [{ path: '', name: '', fields: leavesOf(type.toJson(type.dropTombstones(state, undefined).state)) }]
}

/** Whether the layout of a type's delta and tombstones is unknown, so that its whole value is compared as one entry. */
export const isCustom = (type: AnyValueType): boolean => !layouts.has(type.codecId)

/** Returns the entries that a change has touched. */
export function changedEntries(type: AnyValueType, { change, value }: KvChange): readonly Entry[] {
  // The delta of a counter or set holds the parts of some writers, which do not determine the result.
  if (type.codecId === 'hearsay.counter' || isCustom(type)) return entriesOf(type, value)
  const touched = entriesOf(type, change)
  if (type.codecId !== 'hearsay.orSet') return touched
  const present = new Map(entriesOf(type, type.only!(value, type.names(change))).map((entry) => [entry.path, entry]))
  return touched.map((entry) => present.get(entry.path) ?? { ...entry, fields: new Map() })
}

const named = (json: Json, collection: string, read: (entry: Json, path: string, name: string) => Entry): Entry[] =>
  Object.entries(json[collection] as Json).map(([name, entry]) => read(entry as Json, `${collection}.${name}`, name))

const join = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join('.')

function lastWrite({ value, encoded, writer, timestampMs }: Json, path: string, name: string): Entry {
  // `encoded` is present if the JSON form has turned a part of the value, such as a date, into a string.
  const exact = typeof encoded === 'string' ? decodeValue(Buffer.from(encoded, 'base64')) : value
  return {
    path: join(path, 'value'),
    name,
    fields: exact === undefined ? new Map() : leavesOf(exact),
    // A node's writer ID is its name, a slash and its boot ID. The store marks a repeated write with `~again`.
    ...(typeof writer === 'string' && { writer: writer.replace(/\/.*|~again$/, '') }),
    ...(typeof timestampMs === 'number' && {
      written: { path: join(path, 'timestampMs'), time: timestampMs, unit: 'ms' },
    }),
  }
}

function element({ value, additions }: Json, path: string, name: string): Entry {
  const all = Object.values(additions as Record<string, { addedAtMs?: number; removedUpToMs?: number }>)
  const isPresent = all.some(({ addedAtMs = 0, removedUpToMs = 0 }) => addedAtMs > removedUpToMs)
  return { path, name: '', fields: new Map(isPresent ? [['', textOf(value === undefined ? name : value)]] : []) }
}

/** Returns a reader for the records of a dskit type. `renewed` is the field that holds the time of each write. */
function record(unit: TimeUnit, times: readonly string[], renewed?: string) {
  const units = new Map(times.map((name) => [name, unit]))
  return (json: Json, path: string, name: string): Entry => {
    // `versions` holds opaque numbers, such as the marker of the instance's member.
    const shown = Object.entries(json).filter(([field]) => field !== renewed && field !== 'versions')
    return {
      path,
      name,
      fields: new Map(
        shown.map(([field, value]) => [field, typeof value === 'string' ? truncated(value) : textOf(value)]),
      ),
      units,
      ...(renewed !== undefined && { written: { path: join(path, renewed), time: Number(json[renewed]), unit } }),
    }
  }
}

const instance = record('s', ['registered_timestamp', 'read_only_updated_timestamp'], 'timestamp')
const partition = record('s', ['stateTimestamp', 'stateChangeLockedTimestamp', 'tokenSchemeTimestamp'])
const owner = record('s', ['updatedTimestamp'])
const replica = record('ms', ['deleted_at', 'elected_at'], 'received_at')
const beacon = record('ms', ['deleted_at'], 'published_at')

const layouts = new Map<string, (json: Json) => readonly Entry[]>([
  ['hearsay.register', (json) => [lastWrite(json, '', '')]],
  ['hearsay.lastWriterMap', (json) => named(json, 'entries', lastWrite)],
  ['hearsay.orSet', (json) => named(json, 'elements', element)],
  ['hearsay.counter', ({ value }) => [{ path: 'value', name: '', fields: leavesOf(value) }]],
  ['ringDesc', (json) => named(json, 'ingesters', instance)],
  ['partitionRingDesc', (json) => [...named(json, 'partitions', partition), ...named(json, 'owners', owner)]],
  ['replicaDesc', (json) => [replica(json, '', '')]],
  ['propagationDelayTracker', (json) => named(json, 'beacons', beacon)],
])

/** Returns the display text of each leaf by its path, in which any name that could be ambiguous is quoted. */
function leavesOf(json: unknown, path = '', leaves = new Map<string, string>()): Map<string, string> {
  const properties = isRecord(json) ? Object.entries(json) : []
  if (properties.length === 0) leaves.set(path, textOf(json))
  for (const [name, value] of properties)
    leavesOf(value, join(path, /^[^."]+$/.test(name) ? name : JSON.stringify(name)), leaves)
  return leaves
}

const isRecord = (value: unknown): value is Json =>
  typeof value === 'object' &&
  value !== null &&
  !(Array.isArray(value) || value instanceof Date || value instanceof Uint8Array)

/** Like JSON, but no two different values have the same text, because changes are found by comparing texts. */
function literal(value: unknown): string {
  if (typeof value === 'bigint') return `${value}n`
  if (typeof value === 'number') return Object.is(value, -0) ? '-0' : String(value)
  if (value instanceof Date) return `Date(${toJsonValue(value)})`
  if (value instanceof Uint8Array) return `Bytes(${toJsonValue(value)})`
  if (Array.isArray(value)) return `[${value.map(literal).join()}]`
  if (!isRecord(value)) return JSON.stringify(value) ?? 'null'
  const properties = Object.entries(value).map(([name, item]) => `${JSON.stringify(name)}:${literal(item)}`)
  return `{${properties.join()}}`
}

function textOf(json: unknown): string {
  const text = literal(json)
  return Array.isArray(json) && json.length > MAX_ITEMS ? `${json.length} items (${digest(text)})` : truncated(text)
}

/** The digest makes a change beyond the cut visible. */
const truncated = (text: string): string =>
  text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}… (${digest(text)})` : text

const digest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 12)
