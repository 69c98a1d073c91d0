/** `GET /api/v1/kv`: the list of keys, whole or in pages. */
import type { KvEntryInfo, UndeclaredPair } from '@hearsay/kv'
import type { AdminKv, AdminNode } from '../admin-node.ts'
import { type JsonText, jsonResponse } from '../http/json-text.ts'
import { wholeNumber } from '../http/parameters.ts'
import { sortInSteps } from '../pace.ts'

/** Number of key names that are indexed or looked up in one step. */
const NAMES_PER_STEP = 64
/** Largest `limit` of a page of keys. @limit */
export const MAX_PAGE_KEYS = 1_000_000

/** An entry in the list of keys. */
export interface KeyJson {
  readonly key: string
  readonly codec: string
  /** Comparable only with other versions from this process. 0 if the value's codec is not declared on this node. */
  readonly version: number
  /** Size of the encoded value in bytes. */
  readonly size: number
  readonly deleted: boolean
  /** Time of the latest change known to this node, in ISO 8601. */
  readonly updatedAt: string
  /** False if the value's codec is not declared on this node. Such a key is listed but cannot be read. */
  readonly readable: boolean
}

/** Selects the keys that start with `prefix` and sort after `after`. */
export interface KeyRange {
  readonly prefix: string
  readonly after: string
}

/**
 * Yields the metadata of the keys in a range, including deleted ones, sorted by name. A step without a key yields
 * `undefined`. The store may change between steps: each key that exists throughout is yielded exactly once.
 */
export function* entriesInSteps(kv: AdminKv, { prefix, after }: KeyRange): Generator<KvEntryInfo | undefined, void> {
  while (!kv.indexKeys(NAMES_PER_STEP)) yield undefined
  for (let last: string | undefined = after; last !== undefined;) {
    const names = kv.keysAfter(prefix, last, NAMES_PER_STEP)
    for (const name of names) yield kv.info(name)
    last = names.at(-1)
  }
}

/** Like {@link entriesInSteps}, but includes the keys of undeclared types. */
function* keysInSteps(kv: AdminKv, range: KeyRange): Generator<KeyJson | '', void> {
  const inRange = kv.undeclared().filter(({ key }) => key.startsWith(range.prefix) && key > range.after)
  const foreign = (yield* sortInSteps(inRange, ({ key }) => key)).reverse()
  for (const entry of entriesInSteps(kv, range)) {
    while (entry && foreign.length > 0 && foreign.at(-1)!.key < entry.key) yield foreignJson(foreign.pop()!)
    yield entry ? entryJson(entry) : ''
  }
  for (const pair of foreign.reverse()) yield foreignJson(pair)
}

export const ALL_KEYS: KeyRange = { prefix: '', after: '' }

/** Lists all keys in one turn of the event loop, for a process that is no member. */
export const keysJson = ({ kv }: Pick<AdminNode, 'kv'>): { readonly keys: readonly KeyJson[] } => ({
  keys: [...keysInSteps(kv, ALL_KEYS)].filter((key) => key !== ''),
})

/** Responds with the keys that the query selects. If `limit` cuts the list short, `next` is the next page's `after`. */
export function listKeys({ kv }: AdminNode, query: URLSearchParams): Promise<Response> {
  const limit = wholeNumber(query, 'limit', 1, MAX_PAGE_KEYS) ?? Number.POSITIVE_INFINITY
  const keys = keysInSteps(kv, { prefix: query.get('prefix') ?? '', after: query.get('after') ?? '' })
  return jsonResponse(pageText(keys, limit))
}

function* pageText(keys: Iterable<KeyJson | ''>, limit: number): JsonText {
  yield '{"keys":['
  let count = 0
  let last = ''
  for (const row of keys) {
    if (row === '') {
      yield ''
      continue
    }
    // A key can have a second row for a value of an undeclared type, which the next page would skip.
    if (count >= limit && row.key !== last) return yield `],"next":${JSON.stringify(last)}}`
    yield `${count++ === 0 ? '' : ','}${JSON.stringify(row)}`
    last = row.key
  }
  yield ']}'
}

export const entryJson = (entry: KvEntryInfo): KeyJson => ({
  key: entry.key,
  codec: entry.codecId,
  version: entry.version,
  size: entry.sizeBytes,
  deleted: entry.deleted,
  updatedAt: new Date(entry.updatedAt).toISOString(),
  readable: true,
})

export const foreignJson = (pair: UndeclaredPair): KeyJson => ({
  key: pair.key,
  codec: pair.codecId,
  version: 0,
  size: pair.value.length,
  deleted: pair.deleted,
  updatedAt: new Date(pair.receivedAt).toISOString(),
  readable: false,
})
