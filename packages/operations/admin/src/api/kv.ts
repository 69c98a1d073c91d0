/** `/api/v1/kv/{key}`: the values of the store. */

import type { AnyValueType, KvEntry } from '@hearsay/kv'
import { codeOf } from '@hearsay/runtime/internal'
import type { AdminNode } from '../admin-node.ts'
import { jsonResponse } from '../http/json-text.ts'
import { asProblem, etagOf, matchesIfMatch, matchesIfNoneMatch, ProblemError, readText } from '../http/requests.ts'
import { inSteps } from '../pace.ts'
import { entriesIn, isAllNew, type Write } from './edited-copy.ts'
import { prepare, problemOf, slicesOf } from './prepare-write.ts'
import { sampleWrites } from './value-fields.ts'
import { valueText } from './value-text.ts'

/** The result of a write. */
export interface WriteJson {
  readonly key: string
  readonly codec: string
  readonly version: number
  /** False if the store already contained everything that was written. */
  readonly changed: boolean
  /** Present when the value is not replicated, because this member has no store traffic. */
  readonly staysHere?: true
}

/** Responds with a value in its codec's JSON form and its ETag, or with 304 if `If-None-Match` matches. */
export async function getValue(node: AdminNode, key: string, request: Request): Promise<Response> {
  const entry = existing(node, key)
  const etag = etagOf(node.bootId, entry.version)
  const headers = { etag, 'hearsay-codec': entry.codecId }
  const known = request.headers.get('if-none-match')
  if (known !== null && matchesIfNoneMatch(known, etag)) return new Response(null, { status: 304, headers })
  return jsonResponse(valueText(entry.type, visibleOf(entry)), headers)
}

/** Returns the value of exactly this version. A second read of the store might find a part expired. */
export const visibleOf = ({ type, state }: KvEntry): unknown => type.dropTombstones(state, undefined).state

/**
 * Merges a value or, with If-Match, replaces it by compare-and-set. It stores the whole body or nothing. The response
 * has an ETag only if the key now holds exactly what was sent (RFC 9110, 9.3.4). Otherwise a client could send the ETag
 * of a merged value with only its own entries, and so remove the entries of other writers.
 *
 * @param body The body of `request`, parsed.
 * @param nowMs The wall clock.
 */
export async function putValue(
  node: AdminNode,
  key: string,
  request: Request,
  body: unknown,
  nowMs: number,
): Promise<Response> {
  const { type, state, isNew, writing } = await inSteps(startPut(node, key, request, body, nowMs))
  const result = await writing
  const answer: WriteJson = {
    key,
    codec: type.codecId,
    version: result.version,
    changed: result.changed,
    ...(node.sends() ? {} : { staysHere: true }),
  }
  const isAsSent = await inSteps(holds(node, key, result.version, body, state))
  const headers = isAsSent ? { etag: etagOf(node.bootId, result.version) } : {}
  return Response.json(answer, { status: isNew && result.changed ? 201 : 200, headers })
}

function* startPut(node: AdminNode, key: string, request: Request, body: unknown, nowMs: number) {
  const { kv } = node
  const isReplacement = request.headers.has('if-match')
  const before = writable(node, key)
  const type = typeFor(node, key, before, new URL(request.url).searchParams.get('codec') ?? kv.entry(key)?.codecId)
  assertPreconditions(node, key, request, before?.version ?? 0)
  const state = yield* prepare(body, writeTo(node, before, type, isReplacement, nowMs))
  // The key may have changed while a large body was checked.
  const version = writable(node, key)?.version ?? 0
  assertPreconditions(node, key, request, version)
  const writing = isReplacement
    ? replace(node, key, type, state, version)
    : kv.mergeIn(key, type, state).catch(translate(node, key))
  return { type, state, isNew: version === 0, writing }
}

/** Returns the entry that a write changes, if any. Throws a {@link ProblemError} if the key cannot be written. */
export function writable(node: AdminNode, key: string): KvEntry | undefined {
  const entry = node.kv.entry(key)
  if (entry === undefined) assertDeclared(node, key)
  if (!entry?.deleted) return entry
  if (entry.type.writtenAfter !== undefined) return undefined
  throw new ProblemError(
    'key-buried',
    `${JSON.stringify(key)} was deleted recently, and its tombstone would delete a new value too; retry when the key is no longer listed`,
  )
}

/** Describes a write over `entry`, which must have this type. */
export function writeTo(
  { bootId }: AdminNode,
  entry: KvEntry | undefined,
  type: AnyValueType,
  isReplacement: boolean,
  nowMs: number,
): Write {
  const [stored, visible] = entry ? [entry.state, visibleOf(entry)] : [type.empty(), type.empty()]
  return { type, stored, visible, isReplacement, nowMs, writer: `${bootId}/${nowMs}/${entry?.version ?? 0}` }
}

/** Whether the key is still at this version and its JSON form equals `body`, from which `state` was parsed. */
function* holds(
  { kv }: AdminNode,
  key: string,
  version: number,
  body: unknown,
  state: unknown,
): Generator<void, boolean> {
  const entry = kv.entry(key)
  if (entry?.version !== version || entry.deleted) return false
  const { type } = entry
  const value = kv.get(key)
  for (const slice of slicesOf(type, body)) {
    yield
    if (isAllNew(type, slice)) return false
    const sent = slice === body ? state : type.fromJson(slice)
    const stored = entriesIn(type, sent)(value)
    if (!type.only && type.names(stored).length > type.names(sent).length) return false
    if (JSON.stringify(type.toJson(stored)) !== JSON.stringify(slice)) return false
  }
  return entriesIn(type, state)(value) === value
}

/** Explains DELETE to a client that tries to select a part of a value. */
export const DELETE_SCOPE =
  'DELETE removes the whole key. To remove one entry of a map, PUT {"entries": {"NAME": {"deleted": true}}}; for other types, PUT the value without the entry, with If-Match'

/** Marks a key as deleted. */
export async function deleteValue(node: AdminNode, key: string, request: Request, maxBytes: number): Promise<Response> {
  // Some HTTP clients send an empty JSON body with every request.
  if (!['', '{}', 'null'].includes((await readText(request, maxBytes)).trim()))
    throw new ProblemError('request-invalid', `the request must not have a body. ${DELETE_SCOPE}`)
  const entry = existing(node, key)
  typeFor(node, key, entry, new URL(request.url).searchParams.get('codec') ?? entry.codecId)
  assertPreconditions(node, key, request, entry.version)
  const { version, changed } = await node.kv.delete(key).catch(translate(node, key))
  const answer: WriteJson = { key, codec: entry.codecId, version, changed }
  return Response.json(answer, { headers: { etag: etagOf(node.bootId, version) } })
}

function existing(node: AdminNode, key: string): KvEntry {
  const entry = node.kv.entry(key)
  if (entry && !entry.deleted) return entry
  if (entry) throw new ProblemError('key-deleted', `${JSON.stringify(key)} was deleted`)
  assertDeclared(node, key)
  throw new ProblemError('key-unknown', `there is no key ${JSON.stringify(key)}`)
}

/** Throws a {@link ProblemError} if other members have a value under this key that this node cannot decode. */
function assertDeclared(node: AdminNode, key: string): void {
  const foreign = node.kv.undeclared().find((pair) => pair.key === key && !pair.deleted)
  if (foreign)
    throw new ProblemError(
      'value-undeclared',
      `${JSON.stringify(key)} holds a value with codec ${JSON.stringify(foreign.codecId)}, which is not declared on this node`,
    )
}

/** Returns the type for a write. Throws a {@link ProblemError} unless it is declared, and is that of `entry`. */
export function typeFor({ kv }: AdminNode, key: string, entry: KvEntry | undefined, codecId?: string): AnyValueType {
  if (codecId === undefined)
    throw new ProblemError(
      'codec-required',
      `${JSON.stringify(key)} is a new key: specify its codec. For a plain value, use ?codec=hearsay.register and the body {"value": VALUE}`,
    )
  const type = kv.type(codecId)
  if (!type)
    throw new ProblemError(
      'codec-unknown',
      `codec ${JSON.stringify(codecId)} is not declared on this node; the built-in ones are ${[...sampleWrites.keys()].join(', ')}`,
    )
  if (entry && entry.codecId !== codecId)
    throw new ProblemError('codec-mismatch', `${JSON.stringify(key)} holds a ${entry.codecId}, not a ${codecId}`, {
      codec: entry.codecId,
    })
  return type
}

/**
 * Replaces a value by compare-and-set. It makes a single attempt, because the client asked to replace exactly this
 * version.
 */
async function replace(node: AdminNode, key: string, type: AnyValueType, state: unknown, version: number) {
  try {
    return await node.kv.cas(key, type, () => state, { attempts: 1, expectVersion: version })
  } catch (error) {
    if (codeOf(error) === 'CAS_NO_CHANGE') return { changed: false, version }
    return translate(node, key)(error)
  }
}

/** Throws a {@link ProblemError} unless If-Match and If-None-Match hold for a version, which is 0 for a new key. */
function assertPreconditions(node: AdminNode, key: string, { headers }: Request, version: number): void {
  const [ifMatch, ifNoneMatch] = [headers.get('if-match'), headers.get('if-none-match')]
  const etag = version > 0 ? etagOf(node.bootId, version) : undefined
  if (ifNoneMatch !== null && matchesIfNoneMatch(ifNoneMatch, etag)) throw preconditionFailed(node, key)
  if (ifMatch === null || matchesIfMatch(ifMatch, etag)) return
  throw preconditionFailed(node, key, /["*]/.test(ifMatch) ? '' : '; the ETag in If-Match needs its double quotes')
}

const preconditionFailed = (node: AdminNode, key: string, hint = ''): ProblemError => {
  const entry = node.kv.entry(key)
  const now = entry && !entry.deleted ? `it is now ${etagOf(node.bootId, entry.version)}` : 'it does not exist'
  return new ProblemError('precondition-failed', `the precondition on ${JSON.stringify(key)} failed: ${now}${hint}`)
}

/** Returns a function that rethrows an error of a write as a {@link ProblemError}. */
export const translate =
  (node: AdminNode, key: string) =>
  (error: unknown): never => {
    const code = codeOf(error)
    if (code === 'PRECONDITION_FAILED' || code === 'CAS_EXHAUSTED') throw preconditionFailed(node, key)
    if (code === 'STOPPED') throw new ProblemError('not-started', 'the node was closed')
    throw asProblem(error, problemOf)
  }
