/**
 * Keeps fencing tokens increasing when rows are deleted. An internal row stores the highest token ever deleted, and a
 * trigger raises the token of every new row above it.
 */
import { createHash } from 'node:crypto'
import { reservedName } from './records.ts'
import { DEFAULT_TABLE, partsOf, quoted, text, textArray } from './sql-text.ts'
import { VERSION } from './statements.ts'

const FLOOR_ROW = `'${reservedName('highest deleted fence')}'`
const TRIGGER = 'hearsay_fence_floor'
/**
 * First key of the advisory lock that inserts take shared and deletions exclusively: "hear" in ASCII. The second is the
 * table's OID.
 */
const LOCK_CLASS = 0x68656172

const raiseFloor = (table: string, fence: string): string =>
  `INSERT INTO ${table} AS leases (name, holder, fence, renewals, duration, renewed_at)
  VALUES (${FLOOR_ROW}, 'reserved', ${fence}, 0, interval '0', clock_timestamp())
  ON CONFLICT (name) DO UPDATE SET fence = greatest(leases.fence, excluded.fence)`

/**
 * Returns the SQL that lets the store delete unused leases when the service does not own the table. Run it once as the
 * owner, and grant DELETE on the table. It adds a trigger that keeps fencing tokens increasing.
 */
export function postgresLeasesCleanupSql(table: string = DEFAULT_TABLE): string {
  const parts = partsOf(table)
  return installFloor(quoted(parts), parts.length === 2 ? quoted(parts.slice(0, 1)) : undefined, parts.at(-1)!)
}

/** Returns the SQL that installs the trigger and the floor row. `table` and `schema` are quoted, `bareName` is not. */
export function installFloor(table: string, schema: string | undefined, bareName: string): string {
  // One function per table, since tables of one schema can have different owners.
  const suffix = createHash('sha256').update(bareName).digest('hex').slice(0, 16)
  const raiseFence = `${schema === undefined ? '' : `${schema}.`}${TRIGGER}_${suffix}()`
  // FOR SHARE makes a transaction whose snapshot predates a deletion fail, instead of reading the old floor.
  return `CREATE OR REPLACE FUNCTION ${raiseFence} RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog AS $$
DECLARE
  highest_deleted bigint;
BEGIN
  PERFORM pg_advisory_xact_lock_shared(${LOCK_CLASS}, TG_RELID::integer);
  EXECUTE format('SELECT fence FROM %s WHERE name = $1 FOR SHARE', TG_RELID::regclass) INTO highest_deleted USING ${FLOOR_ROW};
  NEW.fence := greatest(NEW.fence, highest_deleted + 1);
  RETURN NEW;
END
$$;
CREATE TRIGGER ${TRIGGER} BEFORE INSERT ON ${table}
  FOR EACH ROW WHEN (NEW.duration > interval '0') EXECUTE PROCEDURE ${raiseFence};
${raiseFloor(table, '0')};`
}

/** Returns an SQL condition that is true if the trigger exists and is enabled. */
export const hasFloor = (table: string): string =>
  `EXISTS (SELECT FROM pg_trigger WHERE tgrelid = ${text(table)}::regclass AND tgname = '${TRIGGER}' AND tgenabled IN ('O', 'A'))`

/** Returns a query that yields a row if the lease with the fencing token `$1` may have been deleted by cleanup. */
export const mayHaveDeleted = (table: string): string =>
  `SELECT 1 FROM ${table} WHERE name = ${FLOOR_ROW} AND fence >= $1`

/** Deletes rows that still have the given versions and are not locked by a fenced transaction. Returns their number. */
export const deleteRows = (table: string, names: readonly string[], versions: readonly string[]): string =>
  `SELECT pg_advisory_xact_lock(${LOCK_CLASS}, ${text(table)}::regclass::oid::integer);
  WITH unchanged AS (
    SELECT leases.name FROM ${table} AS leases, unnest(${textArray(names)}, ${textArray(versions)}) AS seen (name, version)
    WHERE leases.name = seen.name AND ${VERSION} = seen.version AND ${hasFloor(table)}
    FOR UPDATE OF leases SKIP LOCKED
  ), deleted AS (
    DELETE FROM ${table} WHERE name IN (SELECT name FROM unchanged) RETURNING fence
  ), raised AS (
    ${raiseFloor(table, '(SELECT coalesce(max(fence), 0) FROM deleted)')}
  ) SELECT count(*)::text AS value FROM deleted`
