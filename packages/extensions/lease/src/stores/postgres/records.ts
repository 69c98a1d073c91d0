/**
 * Stores the durable records of scheduled jobs in the lease table. Each is an internal row with its value in the
 * `holder` column.
 */
import type { SwapRecordRequest } from '../../lease-store.ts'
import { MAX_LEASE_NAME_BYTES } from '../../leases.ts'
import { text } from './sql-text.ts'

/**
 * Returns the name of an internal row, padded beyond the maximum lease name length to avoid collisions. Such rows have
 * a duration of 0.
 */
export const reservedName = (name: string): string => `${name}:`.padEnd(MAX_LEASE_NAME_BYTES + 1, '.')

const rowOf = (lease: string): string => text(reservedName(`record:${lease}`))

export const readRecord = (table: string, lease: string): string =>
  `SELECT holder AS value FROM ${table} WHERE name = ${rowOf(lease)}`

/**
 * Returns the compare-and-swap statement for a record. On a mismatch it rewrites the current value, so that it returns
 * the latest committed value instead of the one in the statement's snapshot.
 */
export const swapRecord = (table: string, { lease, expected, value }: SwapRecordRequest): string =>
  expected === undefined
    ? `INSERT INTO ${table} AS leases (name, holder, fence, renewals, duration, renewed_at)
      VALUES (${rowOf(lease)}, ${text(value)}, 0, 0, interval '0', clock_timestamp())
      ON CONFLICT (name) DO UPDATE SET holder = leases.holder RETURNING holder AS value`
    : `UPDATE ${table} SET holder = CASE WHEN holder = ${text(expected)} THEN ${text(value)} ELSE holder END
      WHERE name = ${rowOf(lease)} RETURNING holder AS value`
