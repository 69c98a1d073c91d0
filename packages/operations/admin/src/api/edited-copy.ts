/**
 * Writing back a value that was read and edited. Such a copy still has its old timestamps, so a merge would prefer the
 * stored entries.
 */
import type { AnyValueType, MergeContext, UnixMs } from '@hearsay/kv'
import { ProblemError } from '../http/requests.ts'

type Json = Record<string, unknown>

/** Entries of a JSON form that merge independently. */
interface Collection {
  /** The field that holds the entries by name. Without it, the whole value is the only entry. */
  readonly field?: string
  /** Returns what an entry means to a reader, without the timestamps that only order its writes. */
  content(entry: Json, nowMs: number): unknown
  /** Whether the entry is a new write, which the store timestamps. */
  isNew?(entry: Json): boolean
  /**
   * Returns the timestamps with which `sent` replaces `stored`. Only a replacement may override a newer entry.
   */
  rebase?(sent: Json, stored: Json, isReplacement: boolean): Json
}

const without = (entry: Json, ...fields: readonly string[]): Json =>
  Object.fromEntries(Object.entries(entry).filter(([field]) => !fields.includes(field)))

/** Compares results of `toJson`, whose fields have a fixed order. */
const isSameJson = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)

const hasExpired = ({ expiresAtMs }: Json, nowMs: number): boolean => Number(expiresAtMs) <= nowMs

const written: Collection = {
  content: (entry, nowMs) =>
    entry.deleted || hasExpired(entry, nowMs) ? undefined : without(entry, 'timestampMs', 'writer'),
  isNew: ({ timestampMs }) => !timestampMs,
  // The store treats other content under the stored timestamp as a new write.
  rebase: (sent, { timestampMs, writer }, isReplacement) =>
    isReplacement && Number(sent.timestampMs) <= Number(timestampMs) ? { timestampMs, writer } : {},
}

/** Describes ring entries. `stamps` maps each timestamp to the field that it orders, or to `undefined` for all. */
function ringEntries(field: string, stamps: Readonly<Record<string, string | undefined>>): Collection {
  return {
    field,
    content: (entry) => without(entry, ...Object.keys(stamps)),
    rebase(sent, stored, isReplacement) {
      const raised: Json = {}
      for (const [stamp, ordered] of Object.entries(stamps)) {
        const [ours, theirs] = [Number(sent[stamp] ?? 0), Number(stored[stamp] ?? 0)]
        const isEdited = ordered === undefined || sent[ordered] !== stored[ordered]
        // One second later, and not now, so that an edit does not pass for a heartbeat.
        if (isEdited && (ours === theirs || (isReplacement && ours < theirs))) raised[stamp] = theirs + 1
      }
      return raised
    },
  }
}

const elements: Collection = {
  field: 'elements',
  /** The time until which the element is in the set, or `undefined` if it is not. */
  content({ additions }, nowMs) {
    const live = Object.values<Json>(Object(additions)).filter(
      (each) => Number(each.addedAtMs) > Number(each.removedUpToMs ?? 0) && !hasExpired(each, nowMs),
    )
    const ends = live.map(({ expiresAtMs }) => Number(expiresAtMs ?? Number.POSITIVE_INFINITY))
    return ends.length === 0 ? undefined : ends.reduce((a, b) => Math.max(a, b))
  },
  isNew: ({ additions }) => Object.keys(Object(additions)).length === 0,
}

const counts: Collection = {
  field: 'counts',
  content: (count, nowMs) => (count.resetAtMs || hasExpired(count, nowMs) ? undefined : count),
}

const collections = new Map<string, readonly Collection[]>([
  ['hearsay.register', [written]],
  ['hearsay.lastWriterMap', [{ ...written, field: 'entries' }]],
  ['hearsay.orSet', [elements]],
  ['hearsay.counter', [counts]],
  ['ringDesc', [ringEntries('ingesters', { timestamp: undefined })]],
  [
    'partitionRingDesc',
    [
      ringEntries('partitions', {
        stateTimestamp: 'state',
        stateChangeLockedTimestamp: 'stateChangeLocked',
        tokenSchemeTimestamp: 'tokenScheme',
      }),
      ringEntries('owners', { updatedTimestamp: undefined }),
    ],
  ],
  ['replicaDesc', [{ content: (entry) => entry }]],
  ['propagationDelayTracker', [{ field: 'beacons', content: (entry) => entry }]],
])

/** Returns the entries of a JSON form by their paths. */
function entriesOf(json: unknown, { field }: Collection): ReadonlyMap<string, Json> {
  if (field === undefined) return new Map(Object.keys(Object(json)).length === 0 ? [] : [['$', json as Json]])
  const entries = Object.entries<Json>(Object(Object(json)[field]))
  return new Map(entries.map(([name, entry]) => [`$.${field}[${JSON.stringify(name)}]`, entry]))
}

/** A write to a key. The values of a new key are empty. */
export interface Write {
  readonly type: AnyValueType
  /** The stored value, with its tombstones. */
  readonly stored: unknown
  /** The stored value as GET returns it. */
  readonly visible: unknown
  readonly isReplacement: boolean
  /** Whether expired entries are left out, instead of being refused. */
  readonly skipsExpired?: boolean
  readonly nowMs: number
  /** A writer name that no other write uses. */
  readonly writer: string
}

/** Returns the one field in which a type's JSON form has its entries, if the type can select some of them. */
export function entriesField(type: AnyValueType): string | undefined {
  const all = collections.get(type.codecId)
  return type.only && all?.length === 1 ? all[0]!.field : undefined
}

/** Whether a valid JSON form has entries, and each is a new write. No stored entry can then take precedence. */
export function isAllNew({ codecId }: AnyValueType, json: unknown): boolean {
  const [collection] = collections.get(codecId) ?? []
  if (collection?.isNew === undefined) return false
  const entries = [...entriesOf(json, collection).values()]
  return entries.length > 0 && entries.every(collection.isNew)
}

/**
 * Returns a function that reduces a state to the entries of `sent`, so that the checks of a write do not grow with the
 * stored value. It returns the same object if there are no other entries, or if the type cannot select them.
 */
export function entriesIn(type: AnyValueType, sent: unknown): (state: unknown) => unknown {
  if (!type.only || !collections.has(type.codecId)) return (state) => state
  const names = type.names(sent)
  return (state) => type.only!(state, names)
}

/** Returns `body`, or a copy in which each edited entry has timestamps that let it replace the stored entry. */
export function rebased(body: unknown, state: unknown, write: Write): unknown {
  const { type, isReplacement, nowMs } = write
  const sentOf = entriesIn(type, state)
  if (type.codecId === 'hearsay.orSet') return rebasedSet(body as Json, { ...write, visible: sentOf(write.visible) })
  if (type.codecId === 'hearsay.counter') return rebasedCounter(body as Json, write)
  const rebasing = collections.get(type.codecId)?.filter(({ rebase }) => rebase) ?? []
  if (rebasing.length === 0 || isAllNew(type, body) || type.names(sentOf(write.stored)).length === 0) return body
  const result = structuredClone(body)
  const [sentJson, storedJson] = [state, isReplacement ? write.stored : write.visible].map((each) =>
    type.toJson(sentOf(each)),
  )
  for (const collection of rebasing) {
    const [stored, edits] = [entriesOf(storedJson, collection), entriesOf(result, collection)]
    for (const [path, sent] of entriesOf(sentJson, collection)) {
      const [before, edit] = [stored.get(path), edits.get(path)]
      if (before && edit && !collection.isNew?.(sent) && differ(collection, sent, before, nowMs))
        Object.assign(edit, collection.rebase?.(sent, before, isReplacement))
    }
  }
  return result
}

/**
 * An element lasts as long as its longest addition. To give it another deadline, the stored additions are removed and a
 * new one is made.
 */
function rebasedSet(body: Json, { type, visible, isReplacement, nowMs, writer }: Write): Json {
  const stored = entriesOf(type.toJson(visible), elements)
  if (stored.size === 0) return body
  const rebase = ([name, sent]: [string, Json]): [string, Json] => {
    // The name of an element that is not a string is derived from its value.
    const [path = ''] = entriesOf(type.toJson(type.fromJson({ elements: { [name]: sent } })), elements).keys()
    const before = stored.get(path)
    if (before === undefined) return [name, sent]
    const { ttlMs = Number.POSITIVE_INFINITY, ...fields } = sent
    const isNew = sent.additions === undefined
    const end = Number(isNew ? nowMs + Number(ttlMs) : elements.content(sent, nowMs))
    const storedEnd = Number(elements.content(before, nowMs))
    if (!(isNew ? end < storedEnd : isReplacement && end > nowMs && end !== storedEnd)) return [name, sent]
    const additions = new Map<string, Json>()
    let addedAtMs = Math.floor(nowMs)
    for (const [by, addition] of Object.entries<Json>(Object(before.additions))) {
      additions.set(by, { ...addition, removedUpToMs: addition.addedAtMs, buriedAtMs: Math.floor(nowMs) })
      addedAtMs = Math.max(addedAtMs, Number(addition.addedAtMs))
    }
    additions.set(writer, { addedAtMs, expiresAtMs: Number.isFinite(end) ? Math.floor(end) : 0 })
    return [name, { ...fields, additions: Object.fromEntries(additions) }]
  }
  return { elements: Object.fromEntries(Object.entries<Json>(Object(body.elements)).map(rebase)) }
}

/** A count can only grow, so a replacement resets the stored counts and brings its own under new names. */
function rebasedCounter(body: Json, { type, visible, isReplacement, nowMs, writer }: Write): unknown {
  if (!isReplacement || body.add !== undefined) return body
  const live = (json: unknown): Json[] => [...entriesOf(json, counts).values()].filter((each) => !each.resetAtMs)
  const amounts = (json: unknown): string[] =>
    live(json)
      .map(({ added = 0, subtracted = 0, expiresAtMs = 0 }) => `${added} ${subtracted} ${expiresAtMs}`)
      .sort()
  const stored = type.toJson(visible)
  if (isSameJson(amounts(body), amounts(stored))) return without(stored as Json, 'value')
  const renamed = live(body).map((count, index) => [`${writer}/${index}`, { ...count, epochMs: Math.floor(nowMs) }])
  return { counts: Object.fromEntries(renamed) }
}

const differ = ({ content }: Collection, a: Json, b: Json, nowMs: number): boolean =>
  !isSameJson(content(a, nowMs), content(b, nowMs))

/** What a write would fail to do, collected over the slices of its body. */
export interface Effect {
  /** The paths of the entries over which the stored ones take precedence. */
  readonly superseded: string[]
  /** The paths of stored entries that the body lacks, as far as they were converted. */
  readonly omitted: string[]
  /** Omitting an entry is normal in a merge, but in an edited copy it is an attempt to remove the entry. */
  isCopy: boolean
}

export const noEffect = (): Effect => ({ superseded: [], omitted: [], isCopy: false })

/**
 * Tries the write of `state`, which was parsed from `body`, and adds the findings to `effect`. Throws a
 * {@link ProblemError} for an expired entry, and propagates errors from the value type.
 */
export function examine(body: unknown, state: unknown, write: Write, effect: Effect): void {
  const { type, isReplacement, nowMs } = write
  const now = nowMs as UnixMs
  if (type.expire?.(state, now).change !== undefined)
    throw notStored(['$'], 'has a deadline that has passed; remove the expired entry, or give it a ttlMs instead')
  // A context with deletions marks the merge as a local write.
  const deletions = { keyDeletedAt: 0 as UnixMs, latestMs: 0, find: () => undefined }
  const context: MergeContext = { expiryNow: now, stampMs: now, deletions }
  const all = collections.get(type.codecId)
  const trial = (!all && isReplacement ? type.replace : undefined) ?? type.merge
  const sentOf = entriesIn(type, state)
  // The entries of a ring depend on each other, through their tokens.
  const base = type.disjointUnion ? sentOf(write.stored) : write.stored
  const { state: merged, change } = trial.call(type, base, state, now, '~trial', context)
  if (isAllNew(type, body)) return
  const { superseded, omitted } = effect
  if (!all) {
    // The entries of a custom type are opaque, so this recognizes only a write without effect, and entries that stay.
    const isIgnored = change === undefined && !isSameJson(type.toJson(state), type.toJson(write.visible))
    const sent = new Set(type.names(state))
    const left = isReplacement ? type.names(type.dropTombstones(merged, undefined).state) : []
    if (isIgnored || left.some((name) => !sent.has(name))) superseded.push('$')
    return
  }
  const [sentJson, visibleJson, mergedJson] = [state, write.visible, merged].map((each) => type.toJson(sentOf(each)))
  effect.isCopy ||= isSameJson(sentJson, type.toJson(type.empty())) && !Object(state).pending
  for (const collection of all) {
    const [sent, visible, after] = [sentJson, visibleJson, mergedJson].map((json) => entriesOf(json, collection))
    for (const [path, entry] of sent!) {
      if (collection.isNew?.(entry) || Object.hasOwn(Object(entry.additions), write.writer)) continue
      const [before, result] = [visible!.get(path), after!.get(path)]
      // Every ring entry has timestamps, so only one that changes nothing shows that the body is a copy.
      effect.isCopy ||= type.writtenAfter !== undefined || isSameJson(result, before)
      // The built-in types restore a removed entry, possibly under another name.
      if (!before && type.writtenAfter) continue
      if (!result || differ(collection, entry, result, nowMs)) superseded.push(path)
    }
    for (const path of visible!.keys()) if (!sent!.has(path)) omitted.push(path)
  }
}

/** Throws a {@link ProblemError} if a part of a write would have no effect. */
export function assertWholeEffect(state: unknown, write: Write, { superseded, omitted, isCopy }: Effect): void {
  const { type, isReplacement } = write
  if (superseded.length > 0) throw notStored(superseded, `the stored value takes precedence; ${remedyFor(write)}`)
  if (!isCopy || isReplacement) return
  const missing = `missing from this copy of the value, but a merge removes nothing; ${REPLACE}`
  if (omitted.length > 0) throw notStored(omitted, missing)
  if (entriesIn(type, state)(write.visible) === write.visible) return
  const sent = new Set(type.names(state))
  const others = type.names(write.visible).filter((name) => !sent.has(name))
  const first = type.toJson(type.only!(write.visible, others.slice(0, 1)))
  const paths = collections.get(type.codecId)!.flatMap((collection) => [...entriesOf(first, collection).keys()])
  throw notStored(paths, missing, others.length)
}

const REPLACE = 'to replace the whole value, send If-Match with its ETag or *'

function remedyFor({ type, isReplacement }: Write): string {
  if (type.codecId === 'partitionRingDesc')
    return `a partition's tokens change only with its tokenScheme${isReplacement ? '' : `; ${REPLACE}`}`
  return isReplacement ? `a ${type.codecId} cannot be changed in this way` : REPLACE
}

function notStored(paths: readonly string[], problem: string, count = paths.length): ProblemError {
  const [path] = paths
  const shown = count === 1 ? path : `${path} and ${count - 1} more`
  return new ProblemError('value-superseded', `nothing was written: ${shown}: ${problem}`, { path })
}
