import { wellFormed } from '@hearsay/encoding/plain-data'
import { shown } from '@hearsay/runtime'
import { brandValue } from '@hearsay/runtime/internal'
import { KvError } from '../contract/errors.ts'
import { isPlausible } from '../contract/system.ts'
import type { ValueType } from '../contract/value-type.ts'
import type { ChunkedMap } from './chunked-map.ts'
import { callable, jsonObject, type WriteOptions } from './common.ts'
import { isRewriteOf, rewriteOf, Written, type WrittenJson } from './lww-value.ts'
import { decodeValue, type PlainValue, toJsonValue } from './msgpack.ts'
import { PartMap, partMapMethods, withParts } from './part-map.ts'
import { removalOf, tombstoneFor } from './removals.ts'
import type { BuiltIn } from './traits.ts'
import { editResult, noteRewrite } from './update-calls.ts'

/**
 * Normalizes an entry name to the form that other members decode. A non-string from plain JavaScript is unchanged, and
 * matches nothing.
 */
const storedName = (name: string): string => (typeof name === 'string' ? wellFormed(name) : name)

const withEntry = <T>(map: LastWriterMap<T>, name: string, written: Written<T> | undefined): LastWriterMap<T> =>
  editResult(map, withParts<Written<T>, LastWriterMap<T>>(map, [[storedName(name), written]]))

/**
 * A map in which the last write to each entry wins. Immutable: `set` and `delete` return a new map that shares the
 * unchanged entries.
 */
export class LastWriterMap<T> extends PartMap<Written<T>> {
  static {
    brandValue(LastWriterMap, 'LastWriterMap')
  }

  /** Every entry with its value, timestamp and writer, including tombstones. */
  readonly written: ChunkedMap<Written<T>> = this.parts

  /** Returns the frozen value of an entry, or `undefined` if there is none. */
  get(name: string): T | undefined {
    return this.parts.get(storedName(name))?.value
  }

  /** Whether the map has an entry with this name. */
  has(name: string): boolean {
    const written = this.parts.get(storedName(name))
    written?.noteRead?.()
    return written?.isVisible ?? false
  }

  /** Names and values, in the order in which the names were added. */
  *entries(): IterableIterator<[string, T]> {
    for (const [name, written] of this.parts.entries()) if (written.isVisible) yield [name, written.value as T]
  }

  /** The same as {@link entries}. */
  [Symbol.iterator](): IterableIterator<[string, T]> {
    return this.entries()
  }

  /**
   * Returns a map with the entry set to `value`, which must be plain data. Returns this map if the entry already has
   * that value and does not expire; `update` then only renews the timestamp, unless its function has read the value.
   * Throws VALUE_INVALID.
   */
  set(name: string, value: T, options: WriteOptions = {}): LastWriterMap<T> {
    if (typeof name !== 'string')
      throw new KvError(
        'VALUE_INVALID',
        `the name of a map entry must be a string, not ${shown(name)}: use String(name)`,
      )
    const next = Written.edit(value, options)
    const part = storedName(name)
    const written = this.parts.get(part)
    if (!written?.isSameAs(next)) return withEntry(this, name, next)
    return noteRewrite<LastWriterMap<T>>(this, written, (map) =>
      map.parts.get(part) === written ? withParts(map, [[part, rewriteOf(written)]]) : map,
    )
  }

  /** Returns a map without this entry. */
  delete(name: string): LastWriterMap<T> {
    return this.has(name) ? withEntry(this, name, undefined) : this
  }
}

/** The JSON form of a {@link LastWriterMap}. */
export interface LastWriterMapJson {
  readonly entries: { readonly [name: string]: WrittenJson }
}

/** The type of {@link lastWriterMap}. */
export type LastWriterMapType<T> = ValueType<LastWriterMap<T>, LastWriterMapJson>

type Any = LastWriterMap<PlainValue>
type Part = Written<PlainValue>

const empty: Any = new LastWriterMap()

function decode(bytes: Uint8Array): Any {
  const rows = decodeValue(bytes)
  if (!Array.isArray(rows)) throw new KvError('VALUE_INVALID', 'not a last-writer map')
  const entries = new Map<string, Part>()
  const misnamed: [string, Part][] = []
  for (const row of rows) {
    const [name, ...fields] = Array.isArray(row) ? row : []
    if (name === undefined) throw new KvError('VALUE_INVALID', 'a last-writer map entry has no name')
    if (entries.has(name)) throw new KvError('VALUE_INVALID', 'the last-writer map has a duplicate name')
    if (typeof name === 'string') entries.set(name, Written.decode(fields))
    else misnamed.push([JSON.stringify(toJsonValue(name)), Written.decode(fields)])
  }
  // Earlier releases accept `set(42, value)`. Refusing that entry would lose the whole map, so it is read as '42'.
  for (const [name, part] of misnamed)
    if (part.timestampMs > (entries.get(name)?.timestampMs ?? 0)) entries.set(name, part)
  return withParts<Part, Any>(empty, [...entries])
}

const type: LastWriterMapType<PlainValue> = {
  ...partMapMethods<Part, Any>(empty, (name, written) => [[name, ...written.encode()]], decode),
  codecId: 'hearsay.lastWriterMap',
  *removals({ parts }, before) {
    for (const [name, written] of parts.entries()) {
      const removal = removalOf(name, written, before.parts.get(name))
      if (removal) yield removal
    }
  },
  tombstonesFor: ({ parts }, find, wallNow) => {
    const tombstones: [string, Part][] = []
    for (const [name, written] of parts.entries()) {
      const tombstone = tombstoneFor(name, written, find, wallNow)
      if (tombstone) tombstones.push([name, tombstone])
    }
    return tombstones.length === 0 ? undefined : withParts<Part, Any>(empty, tombstones)
  },
  implausible: ({ parts, latestWriteMs }, wallNow) =>
    isPlausible(latestWriteMs, wallNow)
      ? []
      : Array.from(parts.entries())
          .filter(([, { timestampMs }]) => !isPlausible(timestampMs, wallNow))
          .map(([name, { writer, timestampMs }]) => ({ name, writer, timestampMs })),
  withoutImplausible: ({ parts }, wallNow) =>
    withParts<Part, Any>(
      empty,
      [...parts.entries()].filter(([, { timestampMs }]) => isPlausible(timestampMs, wallNow)),
    ),
  toJson: ({ parts }) => ({
    entries: Object.fromEntries(Array.from(parts.entries(), ([name, written]) => [name, written.toJson()])),
  }),
  fromJson: (json) => {
    const entries = Object.entries(jsonObject(Object(json).entries, '$.entries'))
    const parts = new Map<string, Part>()
    for (const [name, entry] of entries)
      parts.set(storedName(name), Written.fromJson(entry, `$.entries[${JSON.stringify(name)}]`))
    return withParts<Part, Any>(empty, [...parts])
  },
}

/**
 * The value type for maps in which each entry is a last-writer-wins {@link register}. Codec id `hearsay.lastWriterMap`.
 * Use it directly, or call it to set the entry type: `lastWriterMap<Flag>()`. Values must be plain data (see
 * `encodeValue`).
 */
export const lastWriterMap = callable<LastWriterMapType<PlainValue>, <T>() => LastWriterMapType<T>>(type)

export const mapTraits: BuiltIn<Any> = {
  type,
  stateClass: LastWriterMap,
  withoutRewrites(change, before) {
    const rewrites: [string, undefined][] = []
    for (const [name, written] of change.parts.entries())
      if (isRewriteOf(written, before.parts.get(name))) rewrites.push([name, undefined])
    return rewrites.length === change.parts.size ? undefined : withParts<Part, Any>(change, rewrites)
  },
}
