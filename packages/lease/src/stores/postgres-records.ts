/** Durable records in the lease table. A record is a row under a name that no lease can have, with its value in the column `holder`. */
import { MAX_LEASE_NAME_BYTES } from '../leases.ts'

/** The name of the row for a lease's record. It is longer than any lease name; the second colon separates the name from the padding. */
export const recordRowName = (lease: string): string => `record:${lease}:`.padEnd(MAX_LEASE_NAME_BYTES + 1, '.')

const DURABLE = `durable AS (SELECT set_config('synchronous_commit',
  CASE WHEN current_setting('synchronous_commit') LIKE 'remote%' THEN current_setting('synchronous_commit') ELSE 'on' END, true))`

/**
 * The statements on records. `$1` is the row name, `$2` the new value and `$3` the expected one. A failed comparison rewrites the current value,
 * which returns the latest committed one instead of the one in the statement's snapshot.
 */
export const recordStatementsFor = (table: string): Readonly<Record<'read' | 'create' | 'swap', string>> => ({
  read: `SELECT holder AS value FROM ${table} WHERE name = $1`,
  create: `WITH ${DURABLE} INSERT INTO ${table} AS leases (name, holder, fence, renewals, duration, renewed_at)
    SELECT $1, $2, 0, 0, interval '0', clock_timestamp() FROM durable
    ON CONFLICT (name) DO UPDATE SET holder = leases.holder RETURNING holder AS value`,
  swap: `WITH ${DURABLE} UPDATE ${table} SET holder = CASE WHEN holder = $3 THEN $2 ELSE holder END
    FROM durable WHERE name = $1 RETURNING holder AS value`,
})
