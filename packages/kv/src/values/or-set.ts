import { brandValue } from '@hearsay/runtime/internal'
import type { ValueType } from '../contract.ts'
import { KvError } from '../errors.ts'
import type { UnixMs } from '../system.ts'
import type { ChunkedMap } from './chunked-map.ts'
import {
  callable,
  decodeNumbers,
  encodeNumbers,
  expiryOf,
  inOrder,
  isTimestamp,
  jsonObject,
  lifetimeOf,
  malformedJson,
  timeAfter,
  type WriteOptions,
  withoutZeros,
} from './common.ts'
import { decodeValue, encodeJsonAt, encodeValue, freeze, type PlainValue, toJsonValue } from './msgpack.ts'
import { type Part, PartMap, partMapMethods, withParts } from './part-map.ts'

/**
 * The last addition of one writer to one element, in milliseconds. Its additions are numbered by its clock, and a removal says up to which of
 * them it had seen, so an addition that the remover did not know stays. Two of one writer are merged by taking the later of each pair.
 */
interface Addition {
  /** Always later than the addition before. */
  readonly addedAtMs: number
  /** When that addition expires; 0: never. */
  readonly expiresAtMs: number
  /** The last addition that was removed; 0: none. */
  readonly removedUpToMs: number
  /** When it was removed, or expired; 0: it was not. */
  readonly buriedAtMs: number
}

const noAddition: Addition = { addedAtMs: 0, expiresAtMs: 0, removedUpToMs: 0, buriedAtMs: 0 }

const isLive = ({ addedAtMs, removedUpToMs }: Addition): boolean => addedAtMs > removedUpToMs

/** Removes an addition if it has expired, in the same way on every member. */
function expireAddition(addition: Addition, wallNow: UnixMs): Addition {
  const { addedAtMs, expiresAtMs } = addition
  if (expiresAtMs === 0 || expiresAtMs > wallNow || !isLive(addition)) return addition
  return { ...addition, removedUpToMs: addedAtMs, buriedAtMs: expiresAtMs }
}

/** Both together. The same object as `a` when there is nothing new in `b`. */
function join(a: Addition, b: Addition): Addition {
  const lasts = ({ expiresAtMs }: Addition) => (expiresAtMs === 0 ? Number.POSITIVE_INFINITY : expiresAtMs)
  const isAddedLater = b.addedAtMs > a.addedAtMs || (b.addedAtMs === a.addedAtMs && lasts(b) > lasts(a))
  const isRemovedLater =
    b.removedUpToMs > a.removedUpToMs || (b.removedUpToMs === a.removedUpToMs && b.buriedAtMs > a.buriedAtMs)
  if (!isAddedLater && !isRemovedLater) return a
  const { addedAtMs, expiresAtMs } = isAddedLater ? b : a
  const { removedUpToMs, buriedAtMs } = isRemovedLater ? b : a
  return { addedAtMs, expiresAtMs, removedUpToMs, buriedAtMs }
}

/** An addition that the store has not stamped yet. */
interface PendingAddition {
  readonly ttlMs: number | undefined
}

/** One element of a set, there or removed. */
class Element implements Part<Element> {
  /** The encoded value. */
  readonly bytes: Uint8Array
  /** By writer. */
  readonly additions: ReadonlyMap<string, Addition>
  readonly pending: PendingAddition | undefined
  readonly isVisible: boolean
  readonly tombstoneCount: number
  readonly oldestTombstoneMs: number
  readonly earliestExpiryMs: number
  readonly earliestWriteMs: number
  /** An addition from the far future is no problem: additions are only compared with those of the same writer. */
  readonly latestWriteMs = 0
  readonly itemCount: number
  #value: { readonly value: PlainValue } | undefined

  constructor(bytes: Uint8Array, additions: ReadonlyMap<string, Addition> = new Map(), pending?: PendingAddition) {
    this.bytes = bytes
    this.additions = additions
    this.pending = pending
    let tombstoneCount = 0
    let itemCount = 2
    let oldest = Number.POSITIVE_INFINITY
    let expiry = Number.POSITIVE_INFINITY
    let earliest = Number.POSITIVE_INFINITY
    for (const addition of additions.values()) {
      itemCount += addition.expiresAtMs > 0 ? 6 : addition.removedUpToMs > 0 ? 5 : 3
      earliest = Math.min(earliest, addition.removedUpToMs || addition.addedAtMs)
      if (!isLive(addition)) {
        tombstoneCount++
        oldest = Math.min(oldest, addition.buriedAtMs)
      } else if (addition.expiresAtMs > 0) expiry = Math.min(expiry, addition.expiresAtMs)
    }
    this.isVisible = pending !== undefined || tombstoneCount < additions.size
    this.tombstoneCount = tombstoneCount
    this.oldestTombstoneMs = oldest
    this.earliestExpiryMs = expiry
    this.earliestWriteMs = earliest
    this.itemCount = itemCount
  }

  /** The value, frozen. The same object each time. */
  get value(): PlainValue {
    this.#value ??= { value: freeze(decodeValue(this.bytes)) }
    return this.#value.value
  }

  newsFor(current: Element | undefined, wallNow: UnixMs, writer: string): Element | undefined {
    let news: Map<string, Addition> | undefined
    for (const [from, addition] of this.additions) {
      const ours = current?.additions.get(from)
      const theirs = expireAddition(addition, wallNow)
      const joined = ours === undefined ? theirs : join(ours, theirs)
      if (joined !== ours) news = (news ?? new Map<string, Addition>()).set(from, joined)
    }
    if (this.pending) {
      const last = news?.get(writer) ?? current?.additions.get(writer) ?? noAddition
      const { ttlMs } = this.pending
      const addedAtMs = timeAfter(Math.max(last.addedAtMs, last.removedUpToMs), wallNow)
      const expiresAtMs = ttlMs === undefined ? 0 : expiryOf(ttlMs, wallNow)
      news = (news ?? new Map<string, Addition>()).set(writer, { ...last, addedAtMs, expiresAtMs })
    }
    return news && new Element(this.bytes, news)
  }

  with(news: Element): Element {
    return new Element(this.bytes, new Map([...this.additions, ...news.additions]))
  }

  removalBy(next: Element | undefined, wallNow: UnixMs): Element | undefined {
    if (!this.isVisible || next?.isVisible) return undefined
    return this.#changed((addition) => (isLive(addition) ? remove(addition, wallNow) : addition))
  }

  expiryAt(wallNow: UnixMs): Element | undefined {
    return this.earliestExpiryMs > wallNow ? undefined : this.#changed((addition) => expireAddition(addition, wallNow))
  }

  withoutTombstones(olderThan: number): Element | undefined {
    if (this.oldestTombstoneMs >= olderThan) return this
    return this.#keep((addition) => (isLive(addition) || addition.buriedAtMs >= olderThan ? addition : undefined))
  }

  writtenAfter(time: UnixMs): Element | undefined {
    return this.#keep((addition) => {
      const { addedAtMs, removedUpToMs } = addition
      if (Math.max(addedAtMs, removedUpToMs) <= time) return undefined
      return removedUpToMs === 0 || removedUpToMs > time ? addition : { ...addition, removedUpToMs: 0, buriedAtMs: 0 }
    })
  }

  /** The additions that `change` replaces; `undefined`: none. */
  #changed(change: (addition: Addition) => Addition): Element | undefined {
    const changed = new Map<string, Addition>()
    for (const [writer, addition] of this.additions) {
      const next = change(addition)
      if (next !== addition) changed.set(writer, next)
    }
    return changed.size === 0 ? undefined : new Element(this.bytes, changed)
  }

  /** What `select` leaves of the additions: itself if that is all, `undefined` if it is nothing. */
  #keep(select: (addition: Addition) => Addition | undefined): Element | undefined {
    const kept = new Map<string, Addition>()
    let isSame = true
    for (const [writer, addition] of this.additions) {
      const next = select(addition)
      if (next !== addition) isSame = false
      if (next) kept.set(writer, next)
    }
    if (isSame) return this
    return kept.size === 0 && !this.pending ? undefined : new Element(this.bytes, kept, this.pending)
  }
}

const remove = (addition: Addition, wallNow: UnixMs): Addition => ({
  ...addition,
  removedUpToMs: addition.addedAtMs, // mutant: remove-seen
  buriedAtMs: Math.floor(wallNow),
})

/** The name of an element: a string is its own name, other values go by their bytes. */
const nameOf = (value: unknown, bytes?: Uint8Array): string =>
  typeof value === 'string'
    ? value
    : `\u0000${Buffer.from(bytes ?? encodeValue(value as PlainValue)).toString('base64')}`

/**
 * A set in which an addition wins over a removal by a member that did not know of it: an observed-remove set (Shapiro and others, 2011).
 * Immutable: `add` and `delete` return another set, which shares the rest.
 */
export class OrSet<T> extends PartMap<Element> {
  static {
    brandValue(OrSet, 'OrSet')
  }

  /** Every element by its name, removed ones included. */
  get elements(): ChunkedMap<Element> {
    return this.parts
  }

  /** Whether a value is in the set. */
  has(value: T): boolean {
    return this.parts.get(nameOf(value))?.isVisible ?? false
  }

  /** The values, frozen, in the order in which this store got them. */
  *values(): IterableIterator<T> {
    for (const [, element] of this.parts.entries()) if (element.isVisible) yield element.value as T
  }

  /** The same as {@link values}. */
  [Symbol.iterator](): IterableIterator<T> {
    return this.values()
  }

  /**
   * This set with a value, plain data only. Adding a value that is there already is a change, too: it survives a removal by a member that did
   * not know of the second addition. Use {@link has} to avoid that. Throws VALUE_INVALID.
   */
  add(value: T, options: WriteOptions = {}): OrSet<T> {
    const pending = { ttlMs: lifetimeOf(options) }
    const bytes = encodeValue(value as PlainValue)
    const name = nameOf(value, bytes)
    const before = this.parts.get(name)
    const next = new Element(before?.bytes ?? bytes, before?.additions, pending)
    return withParts<Element, OrSet<T>>(this, [[name, next]])
  }

  /** This set without a value. */
  delete(value: T): OrSet<T> {
    return this.has(value) ? withParts<Element, OrSet<T>>(this, [[nameOf(value), undefined]]) : this
  }
}

/** The JSON form of an {@link OrSet}: elements by name, which is the value itself if that is a string. One without `additions` is an edit. */
export interface OrSetJson {
  readonly elements: {
    readonly [name: string]: {
      readonly value?: unknown
      readonly additions?: { readonly [writer: string]: Partial<Addition> }
      /** Of an edit: how long the element lives. */
      readonly ttlMs?: number
    }
  }
}

/** The type of {@link orSet}. */
export type OrSetType<T> = ValueType<OrSet<T>, OrSetJson>

type Any = OrSet<PlainValue>

const empty: Any = new OrSet()

function itemOf(_name: string, { bytes, additions, pending }: Element): PlainValue {
  if (pending) throw new KvError('VALUE_INVALID', 'an edit cannot be encoded before the store has stamped it')
  const rows = inOrder(additions).map(([writer, { addedAtMs, removedUpToMs, buriedAtMs, expiresAtMs }]) =>
    encodeNumbers(writer, [addedAtMs, removedUpToMs, buriedAtMs, expiresAtMs]),
  )
  return [bytes, ...rows]
}

function decodeAddition(row: PlainValue | undefined): [writer: string, Addition] {
  const [writer, times] = decodeNumbers(row, 4)
  const [addedAtMs = 0, removedUpToMs = 0, buriedAtMs = 0, expiresAtMs = 0] = times as readonly number[]
  if (!times.every((time) => time === 0 || isTimestamp(time)) || addedAtMs === 0 || !removedUpToMs !== !buriedAtMs)
    throw new KvError('VALUE_INVALID', 'an addition to a set with malformed times')
  return [writer, { addedAtMs, expiresAtMs, removedUpToMs, buriedAtMs }]
}

function decode(bytes: Uint8Array): Any {
  const rows = decodeValue(bytes)
  if (!Array.isArray(rows)) throw new KvError('VALUE_INVALID', 'not a set')
  const elements = new Map<string, Element>()
  for (const row of rows as readonly PlainValue[]) {
    const [value, ...fields] = Array.isArray(row) ? (row as readonly PlainValue[]) : []
    if (!(value instanceof Uint8Array)) throw new KvError('VALUE_INVALID', 'an element of a set without a value')
    const additions = new Map(fields.map(decodeAddition))
    if (fields.length === 0 || additions.size < fields.length)
      throw new KvError('VALUE_INVALID', 'an element of a set without a writer, or with one twice')
    const element = new Element(value, additions)
    const name = nameOf(element.value, value)
    if (elements.has(name)) throw new KvError('VALUE_INVALID', 'a set with an element twice')
    elements.set(name, element)
  }
  return withParts<Element, Any>(empty, [...elements])
}

function toJson({ parts }: Any): OrSetJson {
  const elements = Array.from(parts.entries(), ([name, { value, additions }]) => {
    const byWriter = Array.from(additions, ([writer, addition]) => [writer, withoutZeros(addition)])
    return [name, { ...(value === name ? {} : { value: toJsonValue(value) }), additions: Object.fromEntries(byWriter) }]
  })
  return { elements: Object.fromEntries(elements) }
}

function additionFromJson(json: unknown, path: string): Addition {
  const { addedAtMs, expiresAtMs, removedUpToMs, buriedAtMs } = { ...noAddition, ...jsonObject(json, path) }
  const addition = { addedAtMs, expiresAtMs, removedUpToMs, buriedAtMs }
  for (const [name, time] of Object.entries(addition))
    if (time !== 0 && !isTimestamp(time)) throw malformedJson(`${path}.${name}`, 'not a time')
  if (addedAtMs === 0) throw malformedJson(`${path}.addedAtMs`, 'missing')
  if (!removedUpToMs !== !buriedAtMs) throw malformedJson(`${path}.buriedAtMs`, 'goes with removedUpToMs')
  return addition
}

function elementFromJson(name: string, json: unknown): [string, Element] {
  const path = `$.elements[${JSON.stringify(name)}]`
  const { value = name, additions, ttlMs } = jsonObject(json, path)
  const bytes = encodeJsonAt(value, `${path}.value`)
  if (additions === undefined) {
    if (ttlMs !== undefined && !isTimestamp(ttlMs)) throw malformedJson(`${path}.ttlMs`, 'not a number of milliseconds')
    return [nameOf(value, bytes), new Element(bytes, new Map(), { ttlMs })]
  }
  const byWriter = Object.entries(jsonObject(additions, `${path}.additions`)).map(
    ([writer, each]) => [writer, additionFromJson(each, `${path}.additions[${JSON.stringify(writer)}]`)] as const,
  )
  if (byWriter.length === 0) throw malformedJson(`${path}.additions`, 'empty')
  return [nameOf(value, bytes), new Element(bytes, new Map(byWriter))]
}

const type: OrSetType<PlainValue> = {
  ...partMapMethods<Element, Any>(empty, itemOf, decode),
  codecId: 'hearsay.orSet',
  toJson,
  fromJson: (json) => {
    const elements = Object.entries(jsonObject(Object(json).elements, '$.elements'))
    return withParts<Element, Any>(
      empty,
      elements.map(([name, element]) => elementFromJson(name, element)),
    )
  },
}

/**
 * The value type of a set in which additions win: an element stays until all of its additions were seen and removed. Codec id `hearsay.orSet`.
 * Use it as it is, or call it for a type of your own: `orSet<Peer>()`. Elements are plain data (see `encodeValue`).
 */
export const orSet = callable<OrSetType<PlainValue>, <T>() => OrSetType<T>>(type)
