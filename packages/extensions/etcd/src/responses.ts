/** Decodes responses. The field numbers are those of `etcdserverpb/rpc.proto` and `mvccpb/kv.proto` in etcd's API. */
import { FieldReader } from '@hearsay/encoding'
import { messageOf } from '@hearsay/runtime/internal'
import { EtcdError } from './errors.ts'
import { AttemptFailure } from './failures.ts'
import type { Entry, KeyChange, OperationResult, RangeResult, TransactionResult } from './types.ts'

export type Decoder<Result> = (fields: FieldReader) => Result

export interface WatchResponse {
  revision: number
  isCanceled: boolean
  isCompacted: boolean
  cancelReason: string
  changes: KeyChange[]
}

/**
 * Maximum number of keys, changes or results in one response. Each takes far more memory than the two bytes that can
 * encode it.
 * @limit
 */
const MAX_RESPONSE_ITEMS = 100_000
/** Maximum length of an authentication token, which is sent as a header with every request. */
const MAX_TOKEN_LENGTH = 16_384

const EMPTY = new Uint8Array(0)

/** Counts the items of the response that is being decoded. Decoding is synchronous, so one counter is enough. */
let itemCount = 0

/** Decodes one message. A malformed one is a failure of the member that sent it. */
export function decode<Result>(message: Uint8Array, decoder: Decoder<Result>): Result {
  itemCount = 0
  try {
    return decoder(new FieldReader(message))
  } catch (error) {
    if (error instanceof EtcdError) throw error
    throw new AttemptFailure('indeterminate', `malformed response: ${messageOf(error)}`)
  }
}

export function rangeResponse(fields: FieldReader): RangeResult {
  const entries: Entry[] = []
  const revision = readResponse(fields, { 2: () => append(entries, readEntry(fields.message())) })
  return { revision, entries }
}

/** Decodes a response of which only the header's revision is needed. */
export const revisionResponse = (fields: FieldReader): { revision: number } => ({ revision: readResponse(fields, {}) })

export function deleteResponse(fields: FieldReader): { revision: number; deleted: number } {
  let deleted = 0
  const revision = readResponse(fields, { 2: () => (deleted = fields.int53()) })
  return { revision, deleted }
}

export function txnResponse(fields: FieldReader): TransactionResult {
  let succeeded = false
  const results: OperationResult[] = []
  const revision = readResponse(fields, {
    2: () => (succeeded = fields.bool()),
    3: () => append(results, readResult(fields.message())),
  })
  return { revision, succeeded, results }
}

/** Decodes a lease grant, keep-alive or time-to-live response, which share these fields. */
export function leaseResponse(fields: FieldReader): { id: bigint; ttlSeconds: number } {
  const lease = { id: 0n, ttlSeconds: 0 }
  readFields(fields, { 2: () => (lease.id = fields.int64()), 3: () => (lease.ttlSeconds = fields.int53()) })
  return lease
}

export function loginResponse(fields: FieldReader): string {
  let token = ''
  readFields(fields, { 2: () => (token = fields.text()) })
  if (token.length > MAX_TOKEN_LENGTH || !/^[!-~]*$/.test(token)) fields.fail('the token is not a valid header value')
  return token
}

export function watchResponse(fields: FieldReader): WatchResponse {
  const response: WatchResponse = { revision: 0, isCanceled: false, isCompacted: false, cancelReason: '', changes: [] }
  response.revision = readResponse(fields, {
    4: () => (response.isCanceled = fields.bool()),
    5: () => (response.isCompacted = fields.int53() > 0),
    6: () => (response.cancelReason = fields.text()),
    11: () => append(response.changes, readChange(fields.message())),
  })
  return response
}

function readResult(fields: FieldReader): OperationResult {
  let result: OperationResult = { type: 'put' }
  readFields(fields, {
    1: () => (result = { type: 'range', entries: rangeResponse(fields.message()).entries }),
    3: () => (result = { type: 'delete', deleted: deleteResponse(fields.message()).deleted }),
  })
  return result
}

function readChange(fields: FieldReader): KeyChange {
  let type: KeyChange['type'] = 'put'
  let entry: Entry | undefined
  readFields(fields, {
    1: () => (type = fields.int32() === 1 ? 'delete' : 'put'),
    2: () => (entry = readEntry(fields.message())),
  })
  return { type, entry: entry ?? fields.fail('an event has no key') }
}

function readEntry(fields: FieldReader): Entry {
  const entry = { key: EMPTY, value: EMPTY, createRevision: 0, modRevision: 0, version: 0, lease: 0n }
  // The bytes are copied, so that one retained entry does not keep the whole response in memory.
  readFields(fields, {
    1: () => (entry.key = new Uint8Array(fields.bytes())),
    2: () => (entry.createRevision = fields.int53()),
    3: () => (entry.modRevision = fields.int53()),
    4: () => (entry.version = fields.int53()),
    5: () => (entry.value = new Uint8Array(fields.bytes())),
    6: () => (entry.lease = fields.int64()),
  })
  return entry
}

/** Field readers by field number. */
type Readers = Readonly<Record<number, () => unknown>>

/** Reads a message whose first field is a `ResponseHeader`. Returns the revision in that header. */
function readResponse(fields: FieldReader, readers: Readers): number {
  let revision = 0
  const readHeader = (header: FieldReader): void => readFields(header, { 3: () => (revision = header.int53()) })
  readFields(fields, { ...readers, 1: () => readHeader(fields.message()) })
  return revision
}

function readFields(fields: FieldReader, readers: Readers): void {
  while (fields.next()) {
    const read = readers[fields.number]
    if (read) read()
    else fields.skip()
  }
}

function append<Item>(items: Item[], item: Item): void {
  if (++itemCount > MAX_RESPONSE_ITEMS)
    throw new EtcdError(
      'TOO_LARGE',
      `the response from etcd has more than ${MAX_RESPONSE_ITEMS} keys. Use a longer prefix.`,
    )
  items.push(item)
}
