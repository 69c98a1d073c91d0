/** Durable records in the lease table. A record is a reserved row with its value in the column `holder`. */
import type { SwapRecordRequest } from '../../lease-store.ts'
import { MAX_LEASE_NAME_BYTES } from '../../leases.ts'
import { text } from './sql-text.ts'

/** A row name that no lease can have, because it is too long. The colon separates it from the padding. Reserved rows have a duration of 0. */
export const reservedName = (name: string): string => `${name}:`.padEnd(MAX_LEASE_NAME_BYTES + 1, '.')

const rowOf = (lease: string): string => text(reservedName(`record:${lease}`))

export const readRecord = (table: string, lease: string): string =>
  `SELECT holder AS value FROM ${table} WHERE name = ${rowOf(lease)}`

/** A failed comparison rewrites the current value. That returns the latest committed value instead of the one in the statement's snapshot. */
export const swapRecord = (table: string, { lease, expected, value }: SwapRecordRequest): string =>
  expected === undefined
    ? `INSERT INTO ${table} AS leases (name, holder, fence, renewals, duration, renewed_at)
      VALUES (${rowOf(lease)}, ${text(value)}, 0, 0, interval '0', clock_timestamp())
      ON CONFLICT (name) DO UPDATE SET holder = leases.holder RETURNING holder AS value`
    : `UPDATE ${table} SET holder = CASE WHEN holder = ${text(expected)} THEN ${text(value)} ELSE holder END
      WHERE name = ${rowOf(lease)} RETURNING holder AS value`
