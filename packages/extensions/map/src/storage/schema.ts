/** The format of a map's database. docs/contributing/wire-formats.md specifies it. */
import type { DatabaseSync } from 'node:sqlite'

/** The bytes "HSMP". */
const APPLICATION_ID = 0x48534d50
const FORMAT = 1

const TABLES = `
  CREATE TABLE entries (
    hash INTEGER NOT NULL, key TEXT NOT NULL, counter INTEGER NOT NULL, nonce INTEGER NOT NULL,
    extension INTEGER NOT NULL, deadline_ms INTEGER, due_ms INTEGER, settled_at INTEGER, value BLOB
  ) STRICT;
  CREATE UNIQUE INDEX entries_by_key ON entries (hash, key);
  CREATE INDEX entries_by_due ON entries (due_ms) WHERE due_ms IS NOT NULL;
  CREATE INDEX entries_by_settlement ON entries (settled_at) WHERE settled_at IS NOT NULL;
  CREATE TABLE clock (id INTEGER PRIMARY KEY CHECK (id = 1), counter INTEGER NOT NULL) STRICT;
  PRAGMA application_id = ${APPLICATION_ID};
  PRAGMA user_version = ${FORMAT};`

/** Creates the tables in an empty database. Throws for that of another program, or of a later version. */
export function prepareSchema(database: DatabaseSync): void {
  const numberOf = (sql: string): unknown => Object.values(database.prepare(sql).get()!)[0]
  if (numberOf('SELECT count(*) FROM sqlite_schema') === 0) database.exec(`BEGIN; ${TABLES} COMMIT`)
  if (numberOf('PRAGMA application_id') !== APPLICATION_ID) throw new Error('it is the database of another program')
  const format = numberOf('PRAGMA user_version')
  if (format !== FORMAT) throw new Error(`it has the format ${format}, which needs a later version of @hearsay/map`)
}
