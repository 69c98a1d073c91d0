/** Validates and encodes requests. The field numbers are those of `etcdserverpb/rpc.proto` in etcd's API. */
import { FieldWriter } from '@hearsay/encoding'
import { EtcdError } from './errors.ts'
import type { Credentials } from './options.ts'
import type { Bytes, Comparison, Keys, Operation, Transaction } from './types.ts'

/** A gRPC method with its encoded argument. */
export interface Request {
  readonly method: string
  readonly body: Uint8Array
}

/**
 * The fields that a comparison can test. The index is the `CompareTarget` value, and the index plus 4 is the field
 * number.
 */
const COMPARE_TARGETS = ['version', 'createRevision', 'modRevision', 'value'] as const

export const rangeRequest = (keys: Keys): Request => request('KV/Range', (out) => writeKeys(out, keys))

export const deleteRequest = (keys: Keys): Request => request('KV/DeleteRange', (out) => writeKeys(out, keys))

export const putRequest = (key: Bytes, value: Bytes, lease: bigint | undefined): Request =>
  request('KV/Put', (out) => writePut(out, key, value, lease))

export const txnRequest = (transaction: Transaction): Request =>
  request('KV/Txn', (out) => {
    const { compare, success, failure = [] } = transaction ?? {}
    assertArgument([compare, success, failure].every(Array.isArray), 'compare, success and failure must be arrays')
    for (const comparison of compare) out.message(1, () => writeComparison(out, comparison))
    for (const operation of success) out.message(2, () => writeOperation(out, operation))
    for (const operation of failure) out.message(3, () => writeOperation(out, operation))
  })

export const watchRequest = (keys: Keys, startRevision: number): Request =>
  request('Watch/Watch', (out) =>
    out.message(1, () => {
      writeKeys(out, keys)
      out.int(3, startRevision)
    }),
  )

export const grantRequest = (ttlSeconds: number): Request =>
  request('Lease/LeaseGrant', (out) => {
    assertArgument(Number.isSafeInteger(ttlSeconds) && ttlSeconds > 0, 'ttlSeconds must be a positive integer')
    out.int(1, ttlSeconds)
  })

export const leaseRequest = (action: 'Revoke' | 'KeepAlive' | 'TimeToLive', id: bigint): Request =>
  request(`Lease/Lease${action}`, (out) => writeLease(out, 1, id))

export const loginRequest = ({ username, password }: Credentials): Request =>
  request('Auth/Authenticate', (out) => {
    out.text(1, username)
    out.text(2, password)
  })

/** A linearizable read that returns no values. Only a member that is in contact with a quorum can answer it. */
export const healthRequest = (): Request =>
  request('KV/Range', (out) => {
    out.text(1, 'health')
    out.bool(9, true)
  })

function request(method: string, write: (out: FieldWriter) => void): Request {
  const out = new FieldWriter()
  write(out)
  return { method: `/etcdserverpb.${method}`, body: out.finish() }
}

function writeKeys(out: FieldWriter, keys: Keys): void {
  const { key, prefix }: { key?: unknown; prefix?: unknown } = Object(keys)
  assertArgument((key === undefined) !== (prefix === undefined), 'either key or prefix must be given')
  if (key !== undefined) return out.bytes(1, keyOf(key))
  const start = bytesOf(prefix, 'prefix')
  // A single zero byte is the smallest key, and as a range end it means that the range is unbounded.
  out.bytes(1, start.length > 0 ? start : Uint8Array.of(0))
  const last = start.findLastIndex((byte) => byte < 0xff)
  out.bytes(2, last < 0 ? Uint8Array.of(0) : Buffer.concat([start.subarray(0, last), Uint8Array.of(start[last]! + 1)]))
}

function writePut(out: FieldWriter, key: Bytes, value: Bytes, lease: bigint | undefined): void {
  out.bytes(1, keyOf(key))
  out.bytes(2, bytesOf(value, 'value'))
  if (lease !== undefined) writeLease(out, 3, lease)
}

function writeLease(out: FieldWriter, field: number, id: bigint): void {
  assertArgument(typeof id === 'bigint' && BigInt.asIntN(64, id) === id, 'a lease ID must be a 64-bit bigint')
  out.int64(field, id)
}

function writeComparison(out: FieldWriter, comparison: Comparison): void {
  const given: Record<string, unknown> = Object(comparison)
  const [target, ...others] = COMPARE_TARGETS.filter((name) => given[name] !== undefined)
  assertArgument(target && others.length === 0, `a comparison must have exactly one of ${COMPARE_TARGETS.join(', ')}`)
  const index = COMPARE_TARGETS.indexOf(target)
  out.int(2, index)
  out.bytes(3, keyOf(given.key))
  if (target === 'value') return out.bytes(index + 4, bytesOf(given.value, 'value'))
  assertArgument(Number.isSafeInteger(given[target]), `${target} must be an integer`)
  out.int(index + 4, given[target] as number)
}

function writeOperation(out: FieldWriter, operation: Operation): void {
  const isKnown = ['range', 'put', 'delete'].includes(operation?.type)
  assertArgument(isKnown, 'the type of an operation must be range, put or delete')
  if (operation.type === 'put') out.message(2, () => writePut(out, operation.key, operation.value, operation.lease))
  else out.message(operation.type === 'range' ? 1 : 3, () => writeKeys(out, operation))
}

function keyOf(key: unknown): Uint8Array {
  const bytes = bytesOf(key, 'key')
  assertArgument(bytes.length > 0, 'key must not be empty')
  return bytes
}

function bytesOf(value: unknown, name: string): Uint8Array {
  if (typeof value === 'string') return Buffer.from(value)
  assertArgument(value instanceof Uint8Array, `${name} must be a string or a Uint8Array`)
  return value
}

function assertArgument(condition: unknown, message: string): asserts condition {
  if (!condition) throw new EtcdError('CONFIG_INVALID', message)
}
