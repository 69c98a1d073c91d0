/** `/api/v1/backup` and `/api/v1/restore`: the application's keys as one JSON document. */
import type { AnyValueType, KvEntry, UnixMs } from '@hearsay/kv'
import { codeOf } from '@hearsay/runtime/internal'
import type { AdminNode } from '../admin-node.ts'
import { EncodedJson, type JsonText, membersText, objectText } from '../http/json-text.ts'
import { type LargeJson, parseInSteps } from '../http/large-json.ts'
import { booleanOf, noSuchName } from '../http/parameters.ts'
import { ProblemError } from '../http/requests.ts'
import { inSteps, pace, sortInSteps } from '../pace.ts'
import { translate, typeFor, visibleOf, writable, writeTo } from './kv.ts'
import { prepare } from './prepare-write.ts'
import { valueText } from './value-text.ts'

/** Maximum size of a backup of the store. @limit */
export const MAX_BACKUP_BYTES = 256 * 1024 * 1024

/** The `format` field of a backup. */
export const BACKUP_FORMAT = 'hearsay-backup-1'

/** Marks the backup of a node that has not joined. It is no field, because a restore refuses unknown fields. */
export const UNJOINED_HEADER = 'hearsay-unjoined'

/** A backup of the store. */
export interface BackupJson {
  readonly format: typeof BACKUP_FORMAT
  /** In ISO 8601. */
  readonly takenAt: string
  /** The keys that are missing, because their codecs are not declared on this node. */
  readonly unreadable: readonly string[]
  readonly keys: Readonly<Record<string, { readonly codec: string; readonly value: unknown }>>
}

/** The result of a restore, in numbers of keys. */
export interface RestoreJson {
  readonly restored: number
  /** Keys that were left alone, because their whole value in the backup has expired. */
  readonly expired: number
}

const dskitCodecs: ReadonlySet<string> = new Set([
  'ringDesc',
  'partitionRingDesc',
  'replicaDesc',
  'propagationDelayTracker',
])

/** Whether a key describes running processes, which write it themselves. An old copy would bring back stopped ones. */
const isLiveState = (key: string, codecId: string): boolean =>
  dskitCodecs.has(codecId) || key.startsWith('hearsay/published/')

function notJoined(node: AdminNode): ProblemError {
  const seeds = node.seeds()
  const reason = seeds.find(({ outcome }) => outcome === 'failed')?.reason
  return new ProblemError(
    'not-joined',
    `no backup was made, because this member has not received the store from its seeds${reason ? ` (${reason})` : ''}. ` +
      'Retry when it has joined, or use another member. To back up only what it has, pass --local, or ?local=true',
    { seeds },
  )
}

/**
 * Responds with a backup. It shows the store at one moment, although it is encoded over many turns. A node that has not
 * joined is refused unless it has restored a saved store, which after an outage may be the only copy.
 */
export async function backup(node: AdminNode, query: URLSearchParams, wallNowMs: () => number): Promise<Response> {
  const { kv, joined } = node
  if (!booleanOf(query, 'local') && !joined && !kv.hasRestoredData) throw notJoined(node)
  // A state that has arrived is merged over many turns.
  await kv.idle()
  const header: Omit<BackupJson, 'keys'> = {
    format: BACKUP_FORMAT,
    takenAt: new Date(wallNowMs()).toISOString(),
    unreadable: kv
      .undeclared()
      .flatMap(({ key, codecId, deleted }) => (deleted || isLiveState(key, codecId) ? [] : key)),
  }
  const json = await EncodedJson.of(objectText(header, { keys: keysText(kv.scan()) }), MAX_BACKUP_BYTES)
  if (json.sizeBytes > MAX_BACKUP_BYTES)
    throw new ProblemError('store-full', `the backup would exceed ${MAX_BACKUP_BYTES} bytes, and could not be restored`)
  return json.response(joined ? {} : { [UNJOINED_HEADER]: 'true' })
}

function* keysText(entries: Iterable<KvEntry>): JsonText {
  const saved: KvEntry[] = []
  for (const entry of entries) {
    if (!entry.deleted && !isLiveState(entry.key, entry.codecId)) saved.push(entry)
    yield ''
  }
  yield* membersText(yield* sortInSteps(saved, ({ key }) => key), (entry) => [
    entry.key,
    objectText({ codec: entry.codecId }, { value: valueText(entry.type, visibleOf(entry)) }),
  ])
}

/** One key of a backup. */
interface Saved {
  readonly key: string
  readonly type: AnyValueType
  readonly json: unknown
}

/** Replaces the value of each key in a backup. Every key is checked before the first is written. */
export async function restore(node: AdminNode, text: string, now: () => number): Promise<RestoreJson> {
  const all = keysOf(await inSteps(parseInSteps(text, 'keys')))
  const live: Saved[] = []
  for (const [key, saved] of all) {
    try {
      const checked = await inSteps(check(node, key, saved, now()))
      if (checked) live.push(checked)
    } catch (error) {
      throw inKey(error, key, 'nothing was restored')
    }
    await pace()
  }
  for (const [index, saved] of live.entries()) {
    await write(node, saved, now).catch((error: unknown) => {
      throw inKey(error, saved.key, `only ${index} of ${live.length} keys were restored; repeat the restore`)
    })
    await pace()
  }
  return { restored: live.length, expired: all.length - live.length }
}

function keysOf({ json, members }: LargeJson): LargeJson['members'] {
  const { format, keys } = Object(json) as Partial<BackupJson>
  if (format !== BACKUP_FORMAT || Object(keys) !== keys || Array.isArray(keys))
    throw new ProblemError(
      'request-invalid',
      `this is not a backup in the format ${BACKUP_FORMAT}; hearsay kv backup makes one`,
    )
  assertFields(json, ['format', 'takenAt', 'unreadable', 'keys'])
  return members.concat(Object.entries(keys!))
}

function assertFields(json: unknown, known: readonly string[]): void {
  const name = Object.keys(Object(json)).find((each) => !known.includes(each))
  if (name !== undefined)
    throw new ProblemError('request-invalid', `${JSON.stringify(name)}: ${noSuchName('field', name, known)}`)
}

/**
 * Returns what to write, or `undefined` if all of it has expired. Throws a {@link ProblemError} if it cannot be stored.
 */
function* check(node: AdminNode, key: string, saved: unknown, nowMs: number): Generator<void, Saved | undefined> {
  const { codec, value }: Record<string, unknown> = Object(saved)
  if (key === '' || typeof codec !== 'string' || value === undefined)
    throw new ProblemError('request-invalid', 'a key must have a name, a codec and a value')
  assertFields(saved, ['codec', 'value'])
  const type = typeFor(node, key, undefined, codec)
  const entry = writable(node, key)
  if (isLiveState(key, codec) || (entry && isLiveState(key, entry.codecId)))
    throw new ProblemError(
      'request-invalid',
      'rings and published state cannot be restored; remove the key from the backup',
    )
  if (entry && entry.codecId !== codec && !entry.type.writtenAfter) typeFor(node, key, entry, codec)
  const state = yield* prepare(value, { ...writeTo(node, ofType(entry, type), type, true, nowMs), skipsExpired: true })
  if (state === undefined) return undefined
  const [future] = type.implausible?.(state, nowMs as UnixMs) ?? []
  if (future) throw new ProblemError('value-invalid', 'has a timestamp that is more than an hour ahead of the clock')
  return { key, type, json: value }
}

const ofType = (entry: KvEntry | undefined, { codecId }: AnyValueType): KvEntry | undefined =>
  entry?.codecId === codecId && !entry.deleted ? entry : undefined

/** Maximum number of attempts to restore a key that other writes keep changing. */
const MAX_RESTORE_ATTEMPTS = 100

async function write(node: AdminNode, saved: Saved, now: () => number, attempt = 1): Promise<void> {
  const { kv } = node
  const { key, type } = saved
  try {
    if ((kv.entry(key)?.codecId ?? type.codecId) !== type.codecId) await kv.delete(key)
    await inSteps(replace(node, saved, now()))
  } catch (error) {
    const code = codeOf(error)
    if (code === 'PRECONDITION_FAILED' && attempt < MAX_RESTORE_ATTEMPTS) return write(node, saved, now, attempt + 1)
    if (code !== 'CAS_NO_CHANGE') translate(node, key)(error)
  }
}

function* replace(node: AdminNode, { key, type, json }: Saved, nowMs: number): Generator<void, unknown> {
  const current = () => ofType(node.kv.entry(key), type)
  // Prepared again, because the key may have changed while earlier ones were written.
  const state = yield* prepare(json, { ...writeTo(node, current(), type, true, nowMs), skipsExpired: true })
  if (state === undefined) return undefined
  return node.kv.cas(key, type, () => state, { attempts: 1, expectVersion: current()?.version ?? 0 })
}

/** Adds the key and the outcome of the restore to a {@link ProblemError}. */
const inKey = (error: unknown, key: string, outcome: string): unknown =>
  error instanceof ProblemError
    ? new ProblemError(error.kind, `${outcome}: key ${JSON.stringify(key)}: ${error.message}`, error.details)
    : error
