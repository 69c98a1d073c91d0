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
      ringEntries('partitions', { stateTimestamp: 'state', stateChangeLockedTimestamp: 'stateChangeLocked' }),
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

/** A PUT to a key that has a value. */
export interface Write {
  readonly type: AnyValueType
  /** The stored value, with its tombstones. */
  readonly stored: unknown
  /** The stored value as GET returns it. */
  readonly visible: unknown
  readonly isReplacement: boolean
  readonly nowMs: number
}

/** Returns a copy of `body` in which each edited entry has timestamps that let it replace the stored entry. */
export function rebased(body: unknown, state: unknown, write: Write): unknown {
  const { type, isReplacement, nowMs } = write
  const rebasing = collections.get(type.codecId)?.filter(({ rebase }) => rebase) ?? []
  if (rebasing.length === 0) return body
  const result = structuredClone(body)
  const [sentJson, storedJson] = [state, isReplacement ? write.stored : write.visible].map((each) => type.toJson(each))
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

const differ = ({ content }: Collection, a: Json, b: Json, nowMs: number): boolean =>
  !isSameJson(content(a, nowMs), content(b, nowMs))

/**
 * Returns warnings about the parts of a merge that will have no effect. Throws a {@link ProblemError} if that is true
 * of a replacement.
 */
export function checkEffect(state: unknown, write: Write): readonly string[] {
  const { type, isReplacement, nowMs } = write
  const all = collections.get(type.codecId)
  if (!all) return []
  const now = nowMs as UnixMs
  // A context with deletions marks the merge as a local write.
  const deletions = { keyDeletedAt: 0 as UnixMs, latestMs: 0, find: () => undefined }
  const context: MergeContext = { expiryNow: now, stampMs: now, deletions }
  const merged = type.merge(write.stored, state, now, '~trial', context).state
  const [sentJson, visibleJson, mergedJson] = [state, write.visible, merged].map((each) => type.toJson(each))
  const superseded: string[] = []
  const kept: string[] = []
  // Omitting an entry is normal in a merge, but in an edited copy it is an attempt to remove the entry.
  let isCopy = isSameJson(sentJson, type.toJson(type.empty()))
  for (const collection of all) {
    const [sent, visible, after] = [sentJson, visibleJson, mergedJson].map((json) => entriesOf(json, collection))
    for (const [path, entry] of sent!) {
      if (collection.isNew?.(entry)) continue
      const [before, result] = [visible!.get(path), after!.get(path)]
      // Every ring entry has timestamps, so only an unchanged one shows that the body is a copy.
      isCopy ||= type.writtenAfter !== undefined || isSameJson(entry, before)
      // The built-in types restore a removed entry, possibly under another name.
      if (!before && type.writtenAfter) continue
      if (result && differ(collection, entry, result, nowMs)) superseded.push(path)
    }
    for (const path of visible!.keys()) if (!sent!.has(path)) kept.push(path)
  }
  const remedy = remedies.get(type.codecId) ?? 'send a later timestamp'
  const lost = `${listed(superseded)}: not written, because the stored entry takes precedence`
  if (isReplacement && superseded.length > 0)
    throw new ProblemError('value-superseded', `${lost}; ${remedy}`, { path: superseded[0] })
  if (isReplacement) return []
  return [
    ...(superseded.length > 0 ? [`${lost}; ${remedy}`] : []),
    ...(isCopy && kept.length > 0 ? [`${listed(kept)}: kept, because only a write with If-Match removes entries`] : []),
  ]
}

const remedies: ReadonlyMap<string, string> = new Map([
  ['hearsay.register', 'send it without timestampMs, or with If-Match'],
  ['hearsay.lastWriterMap', 'send it without timestampMs, or with If-Match'],
  ['hearsay.orSet', 'remove the element with If-Match, and then add it without additions'],
  ['hearsay.counter', 'send {"add": N} to add N, or the same with If-Match to set the counter to N'],
  ['ringDesc', 'send a later timestamp, or If-Match'],
  ['partitionRingDesc', "send a later timestamp, or If-Match; a partition's tokens cannot be edited"],
])

const listed = ([first, ...others]: readonly string[]): string =>
  others.length === 0 ? `${first}` : `${first} and ${others.length} more`
