/** Turns the JSON form of a value into the state to write. A large map or set is handled a few entries at a time. */
import type { AnyValueType, UnixMs } from '@hearsay/kv'
import { MAX_CLOCK_DIFFERENCE_MS } from '@hearsay/runtime/internal'
import { asProblem, ProblemError, type ProblemKind } from '../http/requests.ts'
import { assertWholeEffect, type Effect, entriesField, examine, noEffect, rebased, type Write } from './edited-copy.ts'
import { assertKnownFields, sampleWrites } from './value-fields.ts'

/** Number of entries of a body that are handled in one step. */
const ENTRIES_PER_SLICE = 32

/** Splits the JSON form of a large map or set into forms with a few entries each. Any other body is one slice. */
export function* slicesOf(type: AnyValueType, body: unknown): Generator<unknown> {
  const field = type.disjointUnion && entriesField(type)
  const entries = field && Object(body)[field]
  const names = typeof entries === 'object' && !Array.isArray(entries) ? Object.keys(entries ?? {}) : []
  if (field === undefined || names.length <= ENTRIES_PER_SLICE) return yield body
  for (let first = 0; first < names.length; first += ENTRIES_PER_SLICE) {
    const slice = names.slice(first, first + ENTRIES_PER_SLICE).map((name) => [name, entries[name]])
    yield { ...(body as object), [field]: Object.fromEntries(slice) }
  }
}

/**
 * Returns the state to write for a JSON form, or `undefined` if `write.skipsExpired` leaves nothing. Throws a
 * {@link ProblemError} if a part of it would not be stored. It yields only between slices, so any other value is
 * written in the turn in which it was checked.
 */
export function* prepare(
  body: unknown,
  write: Write,
  slices: Iterable<unknown> = slicesOf(write.type, body),
): Generator<void, unknown> {
  const effect = noEffect()
  let state: unknown
  let count = 0
  for (const slice of slices) {
    if (count++ > 0) yield
    const part = prepareSlice(slice, write, effect)
    if (part === undefined) continue
    state = state === undefined ? part : write.type.disjointUnion!(state, part)
    // Two names can denote one element of a set, and must then be checked together.
    if (state === undefined) return yield* prepare(body, write, [body])
  }
  if (state !== undefined) assertWholeEffect(state, write, effect)
  return state
}

function prepareSlice(body: unknown, write: Write, effect: Effect): unknown {
  const { type, skipsExpired, nowMs } = write
  const whole = parse(body, write)
  const left = skipsExpired ? withoutExpired(type, body, whole.parsed, nowMs) : body
  if (left === undefined) return undefined
  const { given, parsed } = left === body ? whole : parse(left, write)
  const edited = rebased(given, parsed, write)
  const state = edited === given ? parsed : stateOf(type, edited)
  try {
    examine(edited, state, write, effect)
    return state
  } catch (error) {
    throw asProblem(error, problemOf)
  }
}

/** Returns the JSON form of `state` without expired entries, or `undefined` if all have expired. */
function withoutExpired(type: AnyValueType, json: unknown, state: unknown, nowMs: number): unknown {
  const expired = type.expire?.(state, nowMs as UnixMs)
  if (expired?.change === undefined) return json
  const left = type.dropTombstones(expired.state, undefined).state
  return type.names(left).length === 0 ? undefined : type.toJson(left)
}

/** Parses a JSON form. Throws a {@link ProblemError} if it is invalid, or has a field that would be ignored. */
function parse(body: unknown, write: Write): { readonly given: unknown; readonly parsed: unknown } {
  const { type, nowMs } = write
  const given = type.codecId === 'hearsay.counter' ? withoutTotal(body, write) : body
  const parsed = stateOf(type, given)
  assertKnownFields(type.codecId, given)
  if (ringCodecs.has(type.codecId)) assertNoFutureTimestamps(given, nowMs)
  return { given, parsed }
}

/**
 * Removes the `value` of a counter, which is derived from its counts. Throws a {@link ProblemError} if it was edited:
 * it is not the total of the body, with or without the counts that have expired.
 */
function withoutTotal(body: unknown, { type, nowMs }: Write): unknown {
  if (!Object.hasOwn(Object(body), 'value')) return body
  const { value, ...rest } = body as Readonly<Record<string, unknown>>
  if (rest.counts !== undefined || rest.add !== undefined) {
    const counts = stateOf(type, { counts: rest.counts ?? {} })
    const totals = [counts, type.expire?.(counts, nowMs as UnixMs).state, stateOf(type, rest)]
    if (totals.some((counter) => Object(counter).value === value)) return rest
  }
  throw new ProblemError(
    'value-invalid',
    '$.value: is the total of counts, and cannot be edited: send {"add": N} to add N, or the same with If-Match to set the counter to N',
    { path: '$.value' },
  )
}

function stateOf(type: AnyValueType, body: unknown): unknown {
  try {
    return type.fromJson(body)
  } catch (error) {
    const detail = (error as Error).message
    // Codecs start their error messages with the path of the first invalid field.
    const path = /^\$\S*?(?=:? )/.exec(detail)?.[0]
    const sample = sampleWrites.get(type.codecId)
    const hint = sample === undefined ? '' : `. A write to a ${type.codecId} looks like ${sample}`
    throw new ProblemError('value-invalid', detail + hint, path === undefined ? {} : { path })
  }
}

/** The ring codecs. Their timestamps are in Unix seconds. */
const ringCodecs: ReadonlySet<string> = new Set(['ringDesc', 'partitionRingDesc'])
/** Timestamps above this are assumed to be in milliseconds. In seconds they would be after the year 5000. */
const MILLISECONDS_THRESHOLD = 1e11

/** Throws if a parsed ring has a timestamp far in the future, which usually means that it was given in milliseconds. */
function assertNoFutureTimestamps(ring: unknown, nowMs: number): void {
  for (const [part, entries] of Object.entries(Object(ring)))
    for (const [name, entry] of Object.entries(Object(entries)))
      for (const [field, time] of Object.entries(Object(entry))) {
        if (!/timestamp$/i.test(field) || !(Number(time) * 1000 > nowMs + MAX_CLOCK_DIFFERENCE_MS)) continue
        const path = `$.${part}[${JSON.stringify(name)}].${field}`
        const hint = Number(time) > MILLISECONDS_THRESHOLD ? '; it must be in seconds, not in milliseconds' : ''
        throw new ProblemError('value-invalid', `${path}: is more than an hour ahead of the clock${hint}`, { path })
      }
}

/** Maps the store's error codes to HTTP problem kinds. */
export const problemOf: Readonly<Record<string, ProblemKind>> = {
  KEY_DELETED: 'key-buried',
  RING_IN_USE: 'ring-in-use',
  CODEC_MISMATCH: 'codec-mismatch',
  CODEC_UNKNOWN: 'codec-unknown',
  VALUE_INVALID: 'value-invalid',
  STORE_FULL: 'store-full',
}
