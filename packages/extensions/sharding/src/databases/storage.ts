/** A conditional `load` and `save` on a table with one row per key, for any SQL database. */
import { randomUUID } from 'node:crypto'
import { wellFormed } from '@hearsay/encoding/internal'
import {
  type Check,
  callable,
  checkOptions,
  codeOf,
  messageOf,
  type OptionProblems,
  required,
  shown,
  throwIfAny,
} from '@hearsay/runtime/internal'
import { decodeSnapshot, encodeStored, STATE_REMEDY } from '../copies/snapshots.ts'
import { markUnwritten, ShardingError } from '../errors.ts'
import { announceRow, markReadyMade, type RowVersion } from '../row-versions.ts'
import { groupCommits } from './group-commit.ts'
import { attachAccess } from './table-access.ts'

/** Options of {@link postgresStorage} and {@link sqliteStorage}. */
export interface StorageOptions<State extends object> {
  /** The table name. Each sharded state needs its own. In PostgreSQL it may include a schema, as in `app.accounts`. */
  readonly table: string
  /** Returns the state of a key that has no row, as a plain object. It is stored once a method has changed it. */
  readonly initial: (key: string) => State | Promise<State>
}

/** The storage options of {@link shardedState}. */
export interface StateStorage<State extends object> {
  readonly version: '_etag'
  /** Reads the state of a key, or returns its initial state. */
  readonly load: (key: string) => Promise<State & RowVersion>
  /** Writes a state that came from `load`. Resolves with `false` if its row has changed since. */
  readonly save: (key: string, state: State & RowVersion) => Promise<boolean>
  /** Removes the row of a key, if it has one. */
  readonly delete: (key: string) => Promise<void>
}

/** Runs one statement, and resolves with its rows. */
export type Query = (sql: string, values: unknown[]) => Promise<readonly unknown[]>

/** A conditional write of a row. It is an insert if `version` is 1. */
export interface Write {
  readonly key: string
  readonly version: number
  readonly etag: string
  readonly state: Buffer
  readonly previousEtag: string
  /** The statement that writes only this row. */
  readonly sql: string
  readonly values: unknown[]
}

export interface Table {
  /** The name, quoted for SQL. */
  readonly name: string
  /** Returns the placeholder of a parameter, counted from 1. Each occurs once in a statement, and in order. */
  readonly parameter: (position: number) => string
  /** The select list for the version, the etag and the state, in that order. */
  readonly columns: string
  readonly read: Query
  /** Resolves once the commit is on disk, with the number of rows written. */
  write(sql: string, values: unknown[]): Promise<number>
  /** Commits several inserts, or several updates, and resolves with the etags written. It may skip any of them. */
  writeGroup(group: readonly Write[]): Promise<readonly unknown[]>
  /** Whether an error shows that a write has had no effect, and that one of its rows may be the cause. */
  isRejection(error: unknown): boolean
  /** Whether a crash of the database, or the end of the connection, empties the table. */
  isVolatile(): Promise<boolean>
  /** Resolves with text that no other table has, not even one in a copy of the database. */
  identify(): Promise<string>
  isMissing(error: unknown): boolean
  /** Whether an error shows that the table has other columns or constraints than `create` gives it. */
  isIncompatible(error: unknown): boolean
  create(): Promise<unknown>
}

/** Drivers differ in the types that they return for integers and bytes. */
interface Row {
  readonly version: number | bigint | string
  readonly etag: string
  /** A string is hexadecimal. */
  readonly state: Uint8Array | ArrayBuffer | string
}

/** An etag is a UUID, followed by this and the name of the sharded state. So a table needs no other record of that. */
const OWNER_PREFIX = ' state='
const UUID_LENGTH = 36
/** Maximum number of rows in which the ready-made storage looks for the name of another sharded state. */
export const MAX_SAMPLED_ROWS = 10_000

const ownerOf = (etag: string): string | undefined =>
  etag.startsWith(OWNER_PREFIX, UUID_LENGTH) ? etag.slice(UUID_LENGTH + OWNER_PREFIX.length) : undefined

const TABLE_REMEDY = 'Set `table` to an unused name, or write your own load and save for this table'

export function tableStorage<State extends object>(
  table: Table,
  initial: StorageOptions<State>['initial'],
): StateStorage<State> {
  const { name, parameter: $ } = table
  const select = `SELECT ${table.columns} FROM ${name} WHERE key = ${$(1)}`
  const insert = `INSERT INTO ${name} (version, etag, state, key) VALUES (${$(1)}, ${$(2)}, ${$(3)}, ${$(4)})
    ON CONFLICT (key) DO NOTHING`
  const update = `UPDATE ${name} SET version = ${$(1)}, etag = ${$(2)}, state = ${$(3)}
    WHERE key = ${$(4)} AND version = ${$(5)} AND etag = ${$(6)}`
  const remove = `DELETE FROM ${name} WHERE key = ${$(1)} AND etag = ${$(2)}`
  const foreign = `SELECT etag FROM (SELECT substr(etag, ${UUID_LENGTH + 1}) AS tail, etag FROM ${name} LIMIT ${MAX_SAMPLED_ROWS})
    AS sample WHERE tail LIKE '${OWNER_PREFIX}%' AND tail <> ${$(1)} LIMIT 1`

  /** The sharded state that uses this storage. There is none if the application only calls the storage itself. */
  let owner: string | undefined
  let creation: Promise<unknown> | undefined

  async function withTable<Result>(work: () => Promise<Result>): Promise<Result> {
    try {
      return await work()
    } catch (error) {
      if (!table.isMissing(error)) rethrow(error)
    }
    creation ??= table.create().finally(() => {
      creation = undefined
    })
    await creation
    return work()
  }

  function assertOwner(found: string | undefined, state = owner): void {
    if (found === undefined || state === undefined || found === state) return
    throw new ShardingError(
      'CONFIG_INVALID',
      `the table ${name} belongs to the sharded state ${shown(found)}. Give ${state} its own table. If you have renamed the state, stop its hosts and run: UPDATE ${name} SET etag = substr(etag, 1, ${UUID_LENGTH})`,
    )
  }

  async function inspect(): Promise<void> {
    if (await withTable(table.isVolatile))
      throw new ShardingError(
        'CONFIG_INVALID',
        `the table ${name} is unlogged or temporary, so a crash would empty it. Use an ordinary table; in PostgreSQL, run: ALTER TABLE ${name} SET LOGGED`,
      )
    if (owner === undefined) return
    const [etag] = firstRow(await withTable(() => table.read(foreign, [OWNER_PREFIX + owner])))
    if (typeof etag === 'string') assertOwner(ownerOf(etag))
  }

  const beforeFirstRead = untilSuccess(inspect)
  // Two states may both have found the table empty.
  const beforeFirstWrite = untilSuccess(inspect)

  async function read(key: string): Promise<Row | undefined> {
    const rows = await withTable(() => table.read(select, [key]))
    if (rows[0] === undefined) return undefined
    const [version, etag, state] = firstRow(rows)
    if (typeof etag === 'string') return { version, etag, state } as Row
    throw new TypeError(
      `the etag in ${name} was read as ${shown(etag)}. The storage needs a text column, and a client without custom type parsers for text`,
    )
  }

  async function readOwn(key: string): Promise<Row | undefined> {
    assertStorableKey(key)
    await beforeFirstRead()
    const row = await read(key)
    assertOwner(row && ownerOf(row.etag))
    return row
  }

  function decode({ state }: Row): unknown {
    try {
      return decodeSnapshot(new Uint8Array(typeof state === 'string' ? Buffer.from(state, 'hex') : state))
    } catch (cause) {
      throw new TypeError(`the table ${name} has a row that the storage did not write. ${TABLE_REMEDY}`, { cause })
    }
  }

  function rethrow(cause: unknown): never {
    if (!table.isIncompatible(cause)) throw cause
    const message = `the table ${name} has other columns than the storage needs (${messageOf(cause)}). ${TABLE_REMEDY}`
    throw Object.assign(new Error(message, { cause }), { code: codeOf(cause) })
  }

  /** Unless the result is final, each row that was not written is tried alone, so that it fails or waits alone. */
  async function commit(group: readonly Write[]): Promise<{ written: ReadonlySet<unknown>; isFinal: boolean }> {
    const { sql, values, etag } = group[0]!
    if (group.length === 1)
      return { written: new Set((await table.write(sql, values)) > 0 ? [etag] : []), isFinal: true }
    const etags = await table
      .writeGroup(group)
      .catch((error) => (table.isRejection(error) ? [] : Promise.reject(error)))
    return { written: new Set(etags), isFinal: false }
  }

  // A transaction that both updates and inserts could deadlock with another host's.
  const [inserting, updating] = [groupCommits(commit), groupCommits(commit)]

  /**
   * Runs a conditional write, and returns whether it committed. After an error or a mismatch it checks the row's etag,
   * because the write may have committed although its reply was lost.
   */
  async function write(row: Write): Promise<boolean> {
    const { key, etag, sql, values } = row
    await beforeFirstWrite()
    try {
      const { written, isFinal } = await (sql === insert ? inserting : updating)(row)
      if (written.has(etag) || (!isFinal && (await table.write(sql, values)) > 0)) return true
    } catch (error) {
      if ((await read(key).catch(() => undefined))?.etag === etag) return true
      rethrow(error)
    }
    return (await read(key))?.etag === etag
  }

  const storage: StateStorage<State> = {
    version: '_etag',
    async load(key) {
      const row = await readOwn(key)
      // The initial state is copied, so that keys share no object.
      const data = row ? decode(row) : decodeSnapshot(encodeStored(asRecord(await initial(key))))
      const state = { ...(data as State), _version: Number(row?.version ?? 0), _etag: row?.etag ?? '' }
      announceRow({ key, state, isCheckable: true })
      return state
    },

    async save(key, state) {
      const { _version, _etag, bytes } = encodeRow(key, state)
      const rowOwner = owner ?? ownerOf(_etag)
      const [version, etag] = [_version + 1, randomUUID() + (rowOwner === undefined ? '' : OWNER_PREFIX + rowOwner)]
      const next: RowVersion = { _version: version, _etag: etag }
      const values = [version, etag, bytes, key, ...(_version === 0 ? [] : [_version, _etag])]
      const sql = _version === 0 ? insert : update
      const isSaved = await write({ key, version, etag, state: bytes, previousEtag: _etag, sql, values })
      if (isSaved) announceRow({ key, state: Object.assign(state, next) })
      return isSaved
    },

    async delete(key) {
      // The condition keeps a statement that runs late, after its timeout, from removing later saves.
      const row = await readOwn(key)
      if (row && (await table.write(remove, [key, row.etag])) === 0 && (await read(key)))
        throw new Error('another writer has changed the row')
    },
  }
  attachAccess(storage, {
    name,
    async claim(state) {
      assertOwner(owner, state)
      owner = state
      await inspect()
    },
    identify: () => withTable(table.identify),
  })
  for (const callback of [storage.load, storage.save]) markReadyMade(callback)
  return storage
}

/** Returns a function that runs `work` until it has succeeded once. Concurrent calls share a run. */
export function untilSuccess(work: () => Promise<unknown>): () => Promise<unknown> {
  let run: Promise<unknown> | undefined
  return () => {
    run ??= work().catch((error: unknown) => {
      run = undefined
      throw error
    })
    return run
  }
}

/** Returns the values by position, because a client may rename columns. */
export const firstRow = (rows: readonly unknown[]): unknown[] => Object.values(rows[0] ?? {})

/** Databases reject or cut text at a NUL, and replace a lone surrogate, which would give two keys one row. */
export const isStorableText = (text: unknown): text is string =>
  typeof text === 'string' && text !== '' && !text.includes('\0') && wellFormed(text) === text

function assertStorableKey(key: string): void {
  if (!isStorableText(key))
    throw new TypeError(`a stored key must be text without NUL characters or lone surrogates, not ${shown(key)}`)
}

function asRecord<State>(state: State): State {
  // The length of the prototype chain recognizes plain objects of any realm.
  const isObject = typeof state === 'object' && state !== null
  if (isObject && Object.getPrototypeOf(Object.getPrototypeOf(state) ?? state) === null) return state
  const found = isObject ? `an instance of ${state.constructor?.name || 'a class'}` : shown(state)
  throw new TypeError(`a stored state must be a plain object, such as { items: [] }, not ${found}. ${STATE_REMEDY}`)
}

/** Separates the version of a state from its encoded data. */
function encodeRow(key: string, state: RowVersion): RowVersion & { readonly bytes: Buffer } {
  try {
    assertStorableKey(key)
    const { _version, _etag, ...data } = asRecord(state)
    if (!Number.isSafeInteger(_version) || typeof _etag !== 'string')
      throw new TypeError('the state has lost its _version or _etag. Methods, snapshot and restore must keep both')
    return { _version, _etag, bytes: Buffer.from(encodeStored(data)) }
  } catch (error) {
    throw markUnwritten(error)
  }
}

export const quoted = (identifier: string): string => `"${identifier.replaceAll('"', '""')}"`

/** Throws CONFIG_INVALID, listing `problems` and those of the options. */
export function assertValidOptions(callee: string, problems: OptionProblems, options: unknown, table: Check): void {
  checkOptions<StorageOptions<object>>(problems, options ?? {}, { table: required(table), initial: required(callable) })
  throwIfAny(problems, (message) => new ShardingError('CONFIG_INVALID', `${callee}: ${message}`))
}
