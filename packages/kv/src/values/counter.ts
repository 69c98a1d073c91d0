import { shown } from '@hearsay/runtime'
import { brandValue } from '@hearsay/runtime/internal'
import { KvError } from '../contract/errors.ts'
import { callChecks, checkCallOptions } from '../contract/options.ts'
import { asUnixMs, type UnixMs } from '../contract/system.ts'
import type { MergeContext, Merged, Trimmed, ValueType } from '../contract/value-type.ts'
import {
  callable,
  decodeNumbers,
  durationOf,
  encodeNumbers,
  expiryOf,
  inOrder,
  isTimestamp,
  isWriter,
  jsonObject,
  malformedJson,
  numberOf,
  type WriteOptions,
  withoutZeros,
} from './common.ts'
import { clearedLine, correctionsOf, keepConcurrentAdds, removalsOf, restoredLine } from './counter-resets.ts'
import { type Count, type Counts, checkExpiry, isLive, joinCounts } from './counts.ts'
import { contextAt, stampAfter } from './merge-context.ts'
import { decodeValue, encodePooled, encodeValue, MAX_VALUE_ITEMS, type PlainValue } from './msgpack.ts'
import type { BuiltIn } from './traits.ts'
import { editResult } from './unused-edits.ts'

/** An edit that the store has not stamped yet. */
interface PendingCount {
  readonly added: number
  readonly subtracted: number
  /** Time to live of the count after this edit. `undefined` keeps the current expiry. */
  readonly ttlMs: number | undefined
  /** Length of a fixed window. The count expires no earlier than the end of the current window. */
  readonly windowMs?: number | undefined
}

/** Options of {@link Counter.add}. */
export interface CounterAddOptions extends WriteOptions {
  /**
   * Count in fixed windows of this length: the counter resets to 0 on every member at each multiple of it in Unix time.
   * Cannot be combined with `ttlMs`, which every `add` extends.
   */
  readonly windowMs?: number | undefined
}

/** Windows are aligned to Unix time, so that members agree on their ends without communicating. */
const windowEnd = (windowMs: number, wallNow: UnixMs): UnixMs =>
  expiryOf(windowMs - (Math.floor(wallNow) % windowMs), wallNow)

const longer = (a: number | undefined, b: number | undefined): number | undefined =>
  a === undefined || b === undefined ? (a ?? b) : Math.max(a, b)

/**
 * Applies a pending edit to a writer's count. If the previous count was reset or has expired, the new one starts at 0.
 */
function countMore(last: Count | undefined, pending: PendingCount, context: MergeContext): Count {
  const { expiryNow } = context
  const { added, subtracted, ttlMs, windowMs } = pending
  const current = last && checkExpiry(last, expiryNow)
  const isNew = !current || !isLive(current)
  const base = isNew ? { added: 0, subtracted: 0, expiresAtMs: 0 } : current
  return {
    epochMs: isNew ? stampAfter(last?.epochMs ?? 0, context) : current.epochMs,
    added: sum(base.added, added),
    subtracted: sum(base.subtracted, subtracted),
    // An edit never moves the expiry earlier, so that members converge whichever edits they have seen.
    expiresAtMs: Math.max(
      base.expiresAtMs,
      ttlMs ? expiryOf(ttlMs, expiryNow) : 0, // mutant: deadline-from-stamp
      windowMs ? windowEnd(windowMs, expiryNow) : 0,
    ),
    resetAtMs: 0,
    isExpired: false,
  }
}

/** Whether a value is a valid amount: an integer from 0 to 2^53 − 1. */
const isAmount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0

function sum(a: number, b: number): number {
  if (isAmount(a + b)) return a + b
  throw new KvError('VALUE_INVALID', 'counter overflow: the limit is 2^53 − 1')
}

const noCounts: Counts = new Map()

/**
 * A distributed counter that every store can increment and decrement without lost updates. Immutable: `add` returns a
 * new counter.
 */
export class Counter {
  static {
    brandValue(Counter, 'Counter')
  }

  /** The per-writer counts, including those that were reset. */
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
   * Returns a counter with an integer added, which may be negative. With `ttlMs`, this store's contribution expires
   * that long after its last `add`; with `windowMs`, it expires at the end of the current window. Throws VALUE_INVALID.
   */
  add(amount: number, options: CounterAddOptions = {}): Counter {
    checkCallOptions(options, callChecks.add)
    const ttlMs = durationOf(options.ttlMs, 'ttlMs')
    const windowMs = durationOf(options.windowMs, 'windowMs')
    if (ttlMs && windowMs) throw new KvError('VALUE_INVALID', 'ttlMs and windowMs are mutually exclusive: set only one')
    const step = numberOf(amount)
    if (!Number.isSafeInteger(step))
      throw new KvError('VALUE_INVALID', `a counter amount must be an integer within ±(2^53 − 1), not ${shown(amount)}`)
    if (step === 0 && !ttlMs && !windowMs) return this
    const { pending } = this
    const next = new Counter(this.counts, {
      added: (pending?.added ?? 0) + Math.max(0, step),
      subtracted: (pending?.subtracted ?? 0) + Math.max(0, -step),
      ttlMs: longer(pending?.ttlMs, ttlMs),
      windowMs: longer(pending?.windowMs, windowMs),
    })
    return editResult(this, next)
  }

  /** Returns this counter reset to 0. Only counts known to this store are removed, so concurrent additions survive. */
  clear(): Counter {
    return this.counts.size === 0 && !this.pending ? this : editResult(this, new Counter())
  }
}

type CountJson = Partial<Omit<Count, 'isExpired'>>

/** The JSON form of a {@link Counter}. `{ "add": 2 }` is an edit. */
export interface CounterJson {
  readonly value?: number
  readonly counts?: { readonly [writer: string]: CountJson }
  /** For an edit: the amount to add. */
  readonly add?: number
  readonly ttlMs?: number
  /** For an edit, instead of `ttlMs`: the length of a fixed window. */
  readonly windowMs?: number
}

const empty = new Counter()

/** Returns the counts that `change` modifies, with their new values. */
function changedCounts({ counts }: Counter, change: (count: Count, writer: string) => Count | undefined): Counts {
  const changed = new Map<string, Count>()
  for (const [writer, count] of counts) {
    const next = change(count, writer)
    if (next !== undefined && next !== count) changed.set(writer, next)
  }
  return changed
}

/**
 * Applies changed counts. It reuses objects, so that the store can keep and forward the `received` bytes without
 * encoding them again.
 */
function withCounts(state: Counter, changed: Counts, received?: Counter): Merged<Counter> {
  if (changed.size === 0) return { state, change: undefined }
  let isAllNew = received?.counts.size === changed.size
  let keptCount = state.counts.size
  for (const [writer, count] of changed) {
    isAllNew &&= received?.counts.get(writer) === count
    if (state.counts.has(writer)) keptCount--
  }
  const change = received && isAllNew ? received : new Counter(changed)
  if (keptCount === 0) return { state: change, change }
  const counts = new Map(state.counts)
  for (const [writer, count] of changed) counts.set(writer, count)
  return { state: new Counter(counts), change }
}

function merge(
  state: Counter,
  incoming: Counter,
  wallNow: UnixMs,
  writer = '',
  context = contextAt(wallNow),
): Merged<Counter> {
  const { expiryNow } = context
  const news = new Map<string, Count>()
  let restored: Set<string> | undefined
  for (const [from, count] of incoming.counts) {
    if (state.counts.get(from) === count) continue
    const checked = checkExpiry(count, expiryNow)
    const [name, theirs] = restoredLine(state.counts, from, checked, context) ?? [from, checked] // mutant: count-write-back
    if (name !== from) restored = (restored ?? new Set<string>()).add(from)
    const ours = news.get(name) ?? state.counts.get(name)
    const joined = ours === undefined ? theirs : joinCounts(ours, theirs, expiryNow)
    if (joined !== ours) news.set(name, joined)
  }
  // Exclude counts that were written back after a deletion, so that they are not also treated as concurrent increments.
  const others = restored ? new Map([...incoming.counts].filter(([name]) => !restored.has(name))) : incoming.counts
  keepConcurrentAdds(state.counts, others, news, expiryNow)
  const { pending } = incoming
  if (pending) news.set(writer, countMore(news.get(writer) ?? state.counts.get(writer), pending, context))
  return withCounts(state, news, writer === '' && !pending && incoming.constructor === Counter ? incoming : undefined)
}

function replace(
  state: Counter,
  next: Counter,
  wallNow: UnixMs,
  writer = '',
  context = contextAt(wallNow),
): Merged<Counter> {
  const resets = new Map<string, Count>()
  const { counts } = next
  for (const [name, count] of state.counts) {
    if (!isLive(count) || counts.get(name)?.epochMs === count.epochMs) continue
    resets.set(name, { ...count, resetAtMs: Math.floor(context.stampMs) })
    const cleared = clearedLine(state.counts, name, count, context.stampMs)
    if (cleared) resets.set(...cleared)
  }
  const reset = withCounts(state, resets)
  const merged = merge(reset.state, next, wallNow, writer, context)
  if (reset.change === undefined || merged.change === undefined)
    return { state: merged.state, change: merged.change ?? reset.change }
  return { state: merged.state, change: new Counter(new Map([...resets, ...merged.change.counts])) }
}

function countWhere({ counts }: Counter, matches: (count: Count) => boolean): number {
  let total = 0
  for (const count of counts.values()) if (matches(count)) total++
  return total
}

/** Filters the counts of a counter. Returns the same object if all are kept. */
function keep(state: Counter, keeps: (count: Count) => boolean): Counter {
  if (countWhere(state, keeps) === state.counts.size) return state
  const kept = [...state.counts].filter(([, count]) => keeps(count))
  return kept.length === 0 && !state.pending ? empty : new Counter(new Map(kept), state.pending)
}

/**
 * The start of a tombstone's retention. It is at least the epoch, so that a count created after the purge has a later
 * epoch.
 */
const retainedFrom = ({ resetAtMs, expiresAtMs, epochMs }: Count): number => Math.max(resetAtMs || expiresAtMs, epochMs)

function dropTombstones(state: Counter, olderThan: UnixMs | undefined): Trimmed<Counter> {
  const limit = olderThan ?? Number.POSITIVE_INFINITY
  const kept = keep(state, (count) => isLive(count) || retainedFrom(count) >= limit)
  const remainingCount = kept.counts.size - countWhere(kept, isLive)
  return { state: kept, removedCount: state.counts.size - kept.counts.size, remainingCount }
}

function nextExpiry({ counts }: Counter): UnixMs | undefined {
  let next = Number.POSITIVE_INFINITY
  for (const count of counts.values())
    if (isLive(count) && count.expiresAtMs > 0) next = Math.min(next, count.expiresAtMs)
  return next === Number.POSITIVE_INFINITY ? undefined : asUnixMs(next)
}

function toItems({ counts, pending }: Counter): PlainValue {
  if (pending) throw new KvError('VALUE_INVALID', 'an edit cannot be encoded before the store has stamped it')
  return inOrder(counts).map(([writer, { epochMs, added, subtracted, resetAtMs, expiresAtMs }]) =>
    encodeNumbers(writer, [epochMs, added, subtracted, resetAtMs, expiresAtMs]),
  )
}

function decode(bytes: Uint8Array): Counter {
  const rows = decodeValue(bytes)
  if (!Array.isArray(rows)) throw new KvError('VALUE_INVALID', 'not a counter')
  const counts = new Map<string, Count>()
  for (const row of rows as readonly PlainValue[]) {
    const [writer, [epochMs, added, subtracted, resetAtMs, expiresAtMs]] = decodeNumbers(row, 5)
    counts.set(writer, countOf({ epochMs, added, subtracted, resetAtMs, expiresAtMs }, 'a count'))
  }
  if (counts.size < rows.length) throw new KvError('VALUE_INVALID', 'the counter has a duplicate writer')
  return counts.size === 0 ? empty : new Counter(counts)
}

/** Validates the fields of one writer's count. Throws VALUE_INVALID with the path of the invalid field. */
function countOf(numbers: { readonly [name in keyof CountJson]?: unknown }, path: string): Count {
  const { epochMs, added = 0, subtracted = 0, resetAtMs = 0, expiresAtMs = 0 } = numbers
  if (!isTimestamp(epochMs)) throw malformedJson(`${path}.epochMs`, 'must be a timestamp')
  if (!isAmount(added)) throw malformedJson(`${path}.added`, 'must be a non-negative integer')
  if (!isAmount(subtracted)) throw malformedJson(`${path}.subtracted`, 'must be a non-negative integer')
  if (resetAtMs !== 0 && !isTimestamp(resetAtMs)) throw malformedJson(`${path}.resetAtMs`, 'must be a timestamp')
  if (expiresAtMs !== 0 && !isTimestamp(expiresAtMs)) throw malformedJson(`${path}.expiresAtMs`, 'must be a timestamp')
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
  const { counts, add, ttlMs, windowMs } = jsonObject(json, '$')
  if (counts === undefined && add === undefined) throw malformedJson('$', 'must have counts or add')
  if (add !== undefined && !Number.isSafeInteger(numberOf(add))) throw malformedJson('$.add', 'must be an integer')
  if (ttlMs !== undefined && !(add !== undefined && isTimestamp(ttlMs)))
    throw malformedJson('$.ttlMs', 'must be a number of milliseconds, and requires add')
  if (windowMs !== undefined && !(add !== undefined && ttlMs === undefined && isTimestamp(windowMs)))
    throw malformedJson(
      '$.windowMs',
      'must be a number of milliseconds, requires add, and cannot be combined with ttlMs',
    )
  const entries = Object.entries(jsonObject(counts ?? {}, '$.counts')).map(([writer, count]): [string, Count] => {
    const path = `$.counts[${JSON.stringify(writer)}]`
    if (!isWriter(writer)) throw malformedJson(path, 'invalid writer name')
    return [writer, countOf(jsonObject(count, path), path)]
  })
  const state = entries.length === 0 ? empty : new Counter(new Map(entries))
  return add === undefined ? state : state.add(add as number, { ttlMs, windowMs } as CounterAddOptions)
}

/** Maximum number of MessagePack items per writer in a counter: the array, the writer name and five numbers. */
const ITEMS_PER_LINE = 7

const type: ValueType<Counter, CounterJson> = {
  codecId: 'hearsay.counter',
  empty: () => empty,
  encode: (state) => encodeValue(toItems(state)),
  encodePooled: (state) => encodePooled(toItems(state)),
  decode,
  merge,
  replace,
  names: ({ counts }) => [...counts.keys()],
  tooLarge: ({ counts }) =>
    counts.size * ITEMS_PER_LINE >= MAX_VALUE_ITEMS
      ? `the counter has too many writers (${counts.size}) for other members to decode. Delete the key, and count with ttlMs or windowMs.`
      : undefined,
  dropTombstones,
  removals: (incoming, before) => removalsOf(incoming.counts, before.counts),
  tombstonesFor: ({ counts }, find) => {
    const changed = correctionsOf(counts, find)
    return changed.size === 0 ? undefined : new Counter(changed)
  },
  changesInPlace: true,
  // Individual adds have no timestamps, so a count that started before `time` is removed with everything added to it
  // since.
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
 * The value type for distributed counters: a PN-counter CRDT (Shapiro et al., 2011). Codec id `hearsay.counter`.
 *
 * Each store counts under its own writer name, which must be unique across stores and restarts, or counts are lost. The
 * value keeps one entry for every store that has ever counted. Use a time to live so that the entries of former stores
 * expire.
 */
export const counter = callable<ValueType<Counter, CounterJson>, () => ValueType<Counter, CounterJson>>(type)

export const counterTraits: BuiltIn<Counter> = {
  type,
  stateClass: Counter,
  removesObserved: true,
  inheritsExpiry: true,
}
