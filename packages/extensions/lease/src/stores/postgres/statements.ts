/** The SQL statements for leases. Rows, channels and notification payloads must stay compatible with other versions. */
import { createHash } from 'node:crypto'
import type { AcquireRequest, ReleaseRequest, RenewRequest } from '../../lease-store.ts'
import type { LeaseRecord } from '../silence.ts'
import { LOCK_TIMEOUT_MS } from './database.ts'
import { integer, text, textArray } from './sql-text.ts'

/** The `version` of a {@link LeaseRecord}, for a row with the alias `leases`. */
export const VERSION = "leases.fence || '.' || leases.renewals"

const milliseconds = (interval: string): string => `ceil(extract(epoch FROM ${interval}) * 1000)`
const interval = (durationMs: number): string => `${integer(durationMs)} * interval '1 millisecond'`
const CLOCK_FENCE = 'floor(extract(epoch FROM clock_timestamp()) * 1000)'

const RECORD = `json_build_array(
  (SELECT relnamespace::regnamespace::text FROM pg_class WHERE pg_class.oid = leases.tableoid), leases.holder, leases.fence, leases.renewals,
  ${milliseconds('leases.duration')}, ${milliseconds('clock_timestamp() - leases.renewed_at')})::text`

/** Selects the name and record of a row with the alias `leases`, for {@link decodeNamed}. */
export const NAMED_RECORD = `json_build_array(leases.name, ${RECORD})::text AS value`

/** Decodes the result of a statement, or the payload of a notification. */
export function decode(value: string): { readonly schema: string; readonly record: LeaseRecord } {
  const [schema, holder, fence, renewals, durationMs, ageMs] = JSON.parse(value) as readonly [
    string,
    string | null,
    ...(readonly number[]),
  ]
  const record = { holder: holder ?? undefined, fence, version: `${fence}.${renewals}`, durationMs, ageMs }
  return { schema, record: record as LeaseRecord }
}

export function decodeNamed(value: string): readonly [lease: string, record: LeaseRecord] {
  const [lease, record] = JSON.parse(value) as readonly [string, string]
  return [lease, decode(record).record]
}

/** The notification channel of a lease. `table` is unqualified and unquoted. */
export const channelOf = (table: string, lease: string): string =>
  `hearsay_${createHash('sha256').update(`${table}\0${lease}`).digest('hex').slice(0, 40)}`

/**
 * Returns the SQL that selects the changed row and notifies its watchers.
 *
 * Transactions that notify commit one at a time, under a server-wide lock. The default lock timeout is restored for
 * that wait, or slow commits of unrelated transactions would fail an acquisition, whose timeout is meant for the row.
 */
const notify = (channel: string, rows: string): string =>
  `SELECT value, pg_notify(${text(channel)}, value), set_config('lock_timeout', '${LOCK_TIMEOUT_MS}', true)
  FROM ${rows}`

/**
 * Returns the SQL that acquires a lease if it is free, or still has `endedVersion`, a version known to have expired.
 *
 * FOR UPDATE waits for fenced transactions of the former holder, and makes later ones fail at every isolation level. A
 * new row takes its fence from the clock, so that fences keep growing even if rows are lost.
 */
export function take(table: string, channel: string, request: AcquireRequest, endedVersion = ''): string {
  const [name, holder, duration] = [text(request.lease), text(request.holder), interval(request.durationMs)]
  return `WITH free AS (
      SELECT name FROM ${table} AS leases
      WHERE name = ${name} AND (holder IS NULL OR holder = ${holder} OR ${VERSION} = ${text(endedVersion)}) FOR UPDATE
    ), taken AS (
      UPDATE ${table} AS leases SET
        holder = ${holder}, fence = CASE WHEN holder = ${holder} THEN fence ELSE greatest(fence + 1, ${CLOCK_FENCE}) END,
        renewals = renewals + 1, duration = ${duration}, renewed_at = clock_timestamp()
      WHERE name = (SELECT name FROM free) RETURNING ${RECORD} AS value
    ), created AS (
      INSERT INTO ${table} AS leases (name, holder, fence, renewals, duration, renewed_at)
      SELECT ${name}, ${holder}, ${CLOCK_FENCE}, 0, ${duration}, clock_timestamp()
      WHERE NOT EXISTS (SELECT FROM ${table} WHERE name = ${name})
      ON CONFLICT (name) DO NOTHING RETURNING ${RECORD} AS value
    ) ${notify(channel, '(TABLE taken UNION ALL TABLE created) AS changed')}`
}

export const renew = (table: string, channel: string, { lease, holder, fence, durationMs }: RenewRequest): string =>
  `WITH changed AS (
    UPDATE ${table} AS leases SET renewals = renewals + 1, duration = ${interval(durationMs)}, renewed_at = clock_timestamp()
    WHERE name = ${text(lease)} AND holder = ${text(holder)} AND fence = ${integer(fence)} RETURNING ${RECORD} AS value
  ) ${notify(channel, 'changed')}`

export const release = (table: string, channel: string, { lease, holder }: ReleaseRequest): string =>
  `WITH changed AS (
    UPDATE ${table} AS leases SET holder = NULL, renewals = renewals + 1
    WHERE name = ${text(lease)} AND holder = ${text(holder)} RETURNING ${RECORD} AS value
  ) ${notify(channel, 'changed')}`

export const read = (table: string, leases: readonly string[]): string =>
  `SELECT ${NAMED_RECORD} FROM ${table} AS leases WHERE name = ANY (${textArray(leases)})`

/**
 * The key of the advisory lock that marks a holder's fenced transactions in `pg_locks`, which does not list row locks.
 */
function markerOf(table: string, lease: string, fence: number): readonly [number, number] {
  const hash = createHash('sha256').update(`${table}\0${lease}\0${fence}`).digest()
  return [hash.readUInt32BE(0) >>> 1, hash.readUInt32BE(4) >>> 1]
}

export const markTransaction = (table: string, lease: string, fence: number): string =>
  `SELECT pg_advisory_xact_lock_shared(${markerOf(table, lease, fence).join(', ')})`

/**
 * Terminates the fenced transactions of a holder whose lease has expired. The server does not notice a dead client
 * while a statement runs. The permission to terminate belongs to the login role, hence the role `none`.
 */
export function evict(table: string, lease: string, endedVersion: string): string {
  const [high, low] = markerOf(table, lease, Number.parseInt(endedVersion, 10))
  return `SELECT CASE WHEN set_config('role', 'none', true) IS NOT NULL THEN pg_terminate_backend(pid) END AS value
    FROM pg_locks
    WHERE EXISTS (SELECT FROM ${table} AS leases WHERE name = ${text(lease)} AND ${VERSION} = ${text(endedVersion)})
      AND locktype = 'advisory' AND classid = ${high} AND objid = ${low} AND objsubid = 2
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`
}
