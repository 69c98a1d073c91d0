import { brandValue } from '@hearsay/runtime/internal'
import type { Merged, Trimmed, ValueType } from '../contract.ts'
import { KvError } from '../errors.ts'
import { asUnixMs, type UnixMs } from '../system.ts'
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
import { decodeValue, encodeValue, type PlainValue } from './msgpack.ts'

/** What one writer has counted. Only the writer itself raises it, so two of one writer are merged by taking the greater of each number. */
interface Count {
  /** When this count began. It replaces an earlier count of the same writer. */
  readonly epochMs: number
  /** Everything that was added since then. */
  readonly added: number
  readonly subtracted: number
  /** When it expires unless the writer counts again; 0: never. */
  readonly expiresAtMs: number
  /** When it was reset; 0: it was not. */
  readonly resetAtMs: number
  /** Whether it had expired when it was merged. This is not encoded. */
  readonly isExpired: boolean
}

const isLive = ({ resetAtMs, isExpired }: Count): boolean => resetAtMs === 0 && !isExpired

/** An edit that the store has not stamped yet. */
interface PendingCount {
  readonly added: number
  readonly subtracted: number
  /** How long the count lives after it; `undefined`: as long as before. */
  readonly ttlMs: number | undefined
}

/** The next count of a writer. If the last one was reset or has expired, it begins at 0. */
function countMore(last: Count | undefined, { added, subtracted, ttlMs }: PendingCount, wallNow: UnixMs): Count {
  const current = last && checkExpiry(last, wallNow)
  const isNew = !current || !isLive(current)
  const base = isNew ? { added: 0, subtracted: 0, expiresAtMs: 0 } : current
  return {
    epochMs: isNew ? timeAfter(last?.epochMs ?? 0, wallNow) : current.epochMs,
    added: sum(base.added, added),
    subtracted: sum(base.subtracted, subtracted),
    // Edits never make it expire earlier, so that members agree whichever edits they know.
    expiresAtMs: ttlMs === undefined ? base.expiresAtMs : Math.max(base.expiresAtMs, expiryOf(ttlMs, wallNow)),
    resetAtMs: 0,
    isExpired: false,
  }
}

function checkExpiry(count: Count, wallNow: UnixMs): Count {
  const isExpired = count.expiresAtMs > 0 && count.expiresAtMs <= wallNow
  return isExpired === count.isExpired ? count : { ...count, isExpired }
}

/** Both together. The same object as `a` when there is nothing new in `b`. */
function joinCounts(a: Count, b: Count, wallNow: UnixMs): Count {
  if (a.epochMs !== b.epochMs) return a.epochMs > b.epochMs ? a : b
  const joined = {
    epochMs: a.epochMs,
    added: Math.max(a.added, b.added), // mutant: greater-count
    subtracted: Math.max(a.subtracted, b.subtracted),
    expiresAtMs: Math.max(a.expiresAtMs, b.expiresAtMs),
    resetAtMs: Math.max(a.resetAtMs, b.resetAtMs),
  }
  const isSame =
    joined.added === a.added &&
    joined.subtracted === a.subtracted &&
    joined.expiresAtMs === a.expiresAtMs &&
    joined.resetAtMs === a.resetAtMs
  return isSame ? a : checkExpiry({ ...joined, isExpired: false }, wallNow)
}

/** Whether something can be counted: a whole number from 0 to 2^53 − 1. */
const isAmount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0

function sum(a: number, b: number): number {
  if (isAmount(a + b)) return a + b
  throw new KvError('VALUE_INVALID', 'a counter cannot count beyond 2^53 − 1')
}

type Counts = ReadonlyMap<string, Count>

const noCounts: Counts = new Map()

/** A number that every store adds to and subtracts from, without losing anything. Immutable: `add` returns another counter. */
export class Counter {
  static {
    brandValue(Counter, 'Counter')
  }

  /** What each writer has counted, also what was reset. */
  readonly counts: Counts
  /** Edits that the store has not stamped yet. */
  readonly pending: PendingCount | undefined
  readonly value: number

  /** Use `counter.empty()` and {@link add}. */
  constructor(counts: Counts = noCounts, pending?: PendingCount) {
    this.counts = counts
    this.pending = pending
    let value = (pending?.added ?? 0) - (pending?.subtracted ?? 0)
    for (const count of counts.values()) if (isLive(count)) value += count.added - count.subtracted
    this.value = value
  }

  /**
   * Adds a whole number, which may be negative. With a time to live, what this store has counted expires that long after the last time it
   * counted. Throws VALUE_INVALID.
   */
  add(amount: number, options: WriteOptions = {}): Counter {
    const ttlMs = lifetimeOf(options)
    if (!isAmount(Math.abs(amount)))
      throw new KvError('VALUE_INVALID', `a counter counts whole numbers up to 2^53 − 1, not ${amount}`)
    if (amount === 0 && ttlMs === undefined) return this
    const { added = 0, subtracted = 0, ttlMs: before } = this.pending ?? {}
    return new Counter(this.counts, {
      added: added + Math.max(0, amount),
      subtracted: subtracted + Math.max(0, -amount),
      ttlMs: ttlMs === undefined ? before : Math.max(before ?? 0, ttlMs),
    })
  }

  /** This counter at 0. What others have counted in the meantime, and this store does not know yet, is lost, too. */
  clear(): Counter {
    return this.counts.size === 0 && !this.pending ? this : empty
  }
}

type CountJson = Partial<Omit<Count, 'isExpired'>>

/** The JSON form of a {@link Counter}. `{ "add": 2 }` is an edit. */
export interface CounterJson {
  readonly value?: number
  readonly counts?: { readonly [writer: string]: CountJson }
  /** Of an edit: the number to add, and how long what this store has counted lives. */
  readonly add?: number
  readonly ttlMs?: number
}

const empty = new Counter()

/** The counts for which `change` returns another one. */
function changedCounts({ counts }: Counter, change: (count: Count, writer: string) => Count | undefined): Counts {
  const changed = new Map<string, Count>()
  for (const [writer, count] of counts) {
    const next = change(count, writer)
    if (next !== undefined && next !== count) changed.set(writer, next)
  }
  return changed
}

const withCounts = (state: Counter, changed: Counts): Merged<Counter> =>
  changed.size === 0
    ? { state, change: undefined }
    : { state: new Counter(new Map([...state.counts, ...changed])), change: new Counter(changed) }

function merge(state: Counter, incoming: Counter, wallNow: UnixMs, writer = ''): Merged<Counter> {
  const news = new Map<string, Count>()
  for (const [name, count] of incoming.counts) {
    const ours = state.counts.get(name)
    if (ours === count) continue
    const theirs = checkExpiry(count, wallNow)
    const joined = ours === undefined ? theirs : joinCounts(ours, theirs, wallNow)
    if (joined !== ours) news.set(name, joined)
  }
  const { pending } = incoming
  if (pending) news.set(writer, countMore(news.get(writer) ?? state.counts.get(writer), pending, wallNow))
  return withCounts(state, news)
}

function replace(state: Counter, next: Counter, wallNow: UnixMs, writer = ''): Merged<Counter> {
  const resets = changedCounts(state, (count, name) =>
    isLive(count) && !next.counts.has(name) ? { ...count, resetAtMs: Math.floor(wallNow) } : undefined,
  )
  const reset = withCounts(state, resets)
  const merged = merge(reset.state, next, wallNow, writer)
  if (reset.change === undefined || merged.change === undefined)
    return { state: merged.state, change: merged.change ?? reset.change }
  return { state: merged.state, change: new Counter(new Map([...resets, ...merged.change.counts])) }
}

/** The counter without some of its counts; the same object when all are kept. */
function keep(state: Counter, keeps: (count: Count) => boolean): Counter {
  const kept = [...state.counts].filter(([, count]) => keeps(count))
  if (kept.length === state.counts.size) return state
  return kept.length === 0 && !state.pending ? empty : new Counter(new Map(kept), state.pending)
}

function dropTombstones(state: Counter, olderThan: UnixMs | undefined): Trimmed<Counter> {
  const limit = olderThan ?? Number.POSITIVE_INFINITY
  const kept = keep(state, (count) => isLive(count) || (count.resetAtMs || count.expiresAtMs) >= limit)
  const remainingCount = [...kept.counts.values()].filter((count) => !isLive(count)).length
  return { state: kept, removedCount: state.counts.size - kept.counts.size, remainingCount }
}

function nextExpiry({ counts }: Counter): UnixMs | undefined {
  let next = Number.POSITIVE_INFINITY
  for (const count of counts.values())
    if (isLive(count) && count.expiresAtMs > 0) next = Math.min(next, count.expiresAtMs)
  return next === Number.POSITIVE_INFINITY ? undefined : asUnixMs(next)
}

function encode({ counts, pending }: Counter): Uint8Array {
  if (pending) throw new KvError('VALUE_INVALID', 'an edit cannot be encoded before the store has stamped it')
  return encodeValue(
    inOrder(counts).map(([writer, { epochMs, added, subtracted, resetAtMs, expiresAtMs }]) =>
      encodeNumbers(writer, [epochMs, added, subtracted, resetAtMs, expiresAtMs]),
    ),
  )
}

function decode(bytes: Uint8Array): Counter {
  const rows = decodeValue(bytes)
  if (!Array.isArray(rows)) throw new KvError('VALUE_INVALID', 'not a counter')
  const counts = new Map(
    (rows as readonly PlainValue[]).map((row): [string, Count] => {
      const [writer, [epochMs, added = 0, subtracted = 0, resetAtMs = 0, expiresAtMs = 0]] = decodeNumbers(row, 5)
      return [writer, countOf({ epochMs, added, subtracted, resetAtMs, expiresAtMs }, 'a count')]
    }),
  )
  if (counts.size < rows.length) throw new KvError('VALUE_INVALID', 'a counter with a writer twice')
  return counts.size === 0 ? empty : new Counter(counts)
}

/** Checks the numbers of a count. Throws VALUE_INVALID with the path. */
function countOf(numbers: { readonly [name in keyof CountJson]?: unknown }, path: string): Count {
  const { epochMs, added = 0, subtracted = 0, resetAtMs = 0, expiresAtMs = 0 } = numbers
  if (!isTimestamp(epochMs)) throw malformedJson(`${path}.epochMs`, 'not a time')
  if (!isAmount(added)) throw malformedJson(`${path}.added`, 'not a whole number of at least 0')
  if (!isAmount(subtracted)) throw malformedJson(`${path}.subtracted`, 'not a whole number of at least 0')
  if (resetAtMs !== 0 && !isTimestamp(resetAtMs)) throw malformedJson(`${path}.resetAtMs`, 'not a time')
  if (expiresAtMs !== 0 && !isTimestamp(expiresAtMs)) throw malformedJson(`${path}.expiresAtMs`, 'not a time')
  return {
    epochMs,
    added,
    subtracted,
    resetAtMs: resetAtMs as number,
    expiresAtMs: expiresAtMs as number,
    isExpired: false,
  }
}

function fromJson(json: unknown): Counter {
  const { counts, add, ttlMs } = jsonObject(json, '$')
  if (counts === undefined && add === undefined) throw malformedJson('$', 'neither counts nor add')
  if (add !== undefined && !isAmount(Math.abs(add as number))) throw malformedJson('$.add', 'not a whole number')
  if (ttlMs !== undefined && !(add !== undefined && isTimestamp(ttlMs)))
    throw malformedJson('$.ttlMs', 'not a number of milliseconds, or without add')
  const entries = Object.entries(jsonObject(counts ?? {}, '$.counts')).map(([writer, count]): [string, Count] => {
    const path = `$.counts[${JSON.stringify(writer)}]`
    return [writer, countOf(jsonObject(count, path), path)]
  })
  const state = entries.length === 0 ? empty : new Counter(new Map(entries))
  return add === undefined ? state : state.add(add as number, ttlMs === undefined ? {} : { ttlMs: ttlMs as number })
}

const type: ValueType<Counter, CounterJson> = {
  codecId: 'hearsay.counter',
  empty: () => empty,
  encode,
  decode,
  merge,
  replace,
  names: ({ counts }) => [...counts.keys()],
  dropTombstones,
  // A count that began before is removed with everything that was counted since, as with `clear`.
  writtenAfter: (state, time) => keep(state, ({ epochMs }) => epochMs > time),
  nextExpiry,
  expire: (state, wallNow) =>
    withCounts(
      state,
      changedCounts(state, (count) => checkExpiry(count, wallNow)),
    ),
  toJson: ({ value, counts }) => ({
    value,
    counts: Object.fromEntries(
      Array.from(counts, ([writer, { isExpired: _, ...numbers }]) => [writer, withoutZeros(numbers)]),
    ),
  }),
  fromJson,
}

/**
 * The value type of a number that every store counts up and down: a PN-counter (Shapiro and others, 2011). Codec id `hearsay.counter`. Each
 * store counts under its own name, which no other store and no later process may have, or counts are lost. The value has a line for each store
 * that ever counted; with a time to live the lines of former stores disappear.
 */
export const counter = callable<ValueType<Counter, CounterJson>, () => ValueType<Counter, CounterJson>>(type)
