/** The entries of one replica. */
import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite'
import { fnv1a32, type KeyRange } from '@hearsay/ring'
import {
  ENTRY_OVERHEAD_BYTES,
  type Entry,
  entryOf,
  type Lifetime,
  type Rank,
  type State,
  sizeOf,
  type Version,
} from '../entry.ts'
import type { MapSystem } from '../system.ts'
import { prepareSchema } from './schema.ts'
import { Transactions } from './transactions.ts'

/** Maximum number of rows that one statement reads or deletes, so that it does not hold up the event loop. */
export const PAGE_ROWS = 512
/** A page of entries also ends after this many bytes. */
const PAGE_BYTES = 256 * 1024

export interface Totals {
  entries: number
  markers: number
  bytes: number
}

/** A row that the sweeper has to look at. */
export interface Due extends Lifetime {
  readonly isMarker: 0 | 1
}

/** A row without its key and the bytes of its value, which a write does not need to copy. */
export interface Stored extends Rank {
  readonly rowid: number
  /** The length of the value. */
  readonly value: number | null
}

/** A place in the order of the keys: a hash, and a key with that hash. The empty key comes before all others. */
type Position = readonly [hash: number, key: string]

const LIFETIME = 'counter, nonce, extension, deadline_ms'
const SIZE = `octet_length(key) + ifnull(length(value), 0) + ${ENTRY_OVERHEAD_BYTES}`
const ROW = 'hash = ? AND key = ?'
const VERSION = `${ROW} AND counter = ? AND nonce = ?`
const deleteWhere = (condition: string): string =>
  `DELETE FROM entries WHERE rowid IN (SELECT rowid FROM entries WHERE ${condition} LIMIT ${PAGE_ROWS})
   RETURNING ${SIZE}, value IS NULL`

const SQL = {
  state: `SELECT ${LIFETIME}, iif(length(value) > ?, 0, value) FROM entries WHERE ${ROW}`,
  stored: `SELECT ${LIFETIME}, length(value), rowid FROM entries WHERE ${ROW}`,
  deadline: `SELECT deadline_ms FROM entries WHERE ${VERSION} AND value IS NOT NULL`,
  insert: `INSERT INTO entries (${LIFETIME}, value, due_ms, hash, key) VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
  update: `UPDATE entries SET (${LIFETIME}, value, due_ms, settled_at) = (?, ?, ?, ?, ?, ?, NULL) WHERE rowid = ?`,
  scan: `SELECT ${LIFETIME}, value, key FROM entries WHERE (hash, key) > (?, ?) AND hash <= ? ORDER BY hash, key LIMIT ${PAGE_ROWS}`,
  keys: 'SELECT key FROM entries WHERE (hash, key) > (?, ?) ORDER BY hash, key LIMIT ?', // mutant: map-lists-markers
  due: `SELECT key, counter, nonce, extension, deadline_ms, value IS NULL FROM entries WHERE due_ms <= ? ORDER BY due_ms LIMIT ?`,
  postpone: `UPDATE entries SET due_ms = ? WHERE ${VERSION} AND due_ms <= ?`,
  settle: `UPDATE entries SET due_ms = NULL, settled_at = ? WHERE ${VERSION} AND value IS NULL AND settled_at IS NULL`,
  hasSettled: 'SELECT 1 FROM entries WHERE settled_at <= ? LIMIT 1',
  removeSettled: deleteWhere('settled_at <= ?'),
  removeRange: deleteWhere('hash BETWEEN ? AND ?'),
  totals: `SELECT count(length(value)), count(*) - count(length(value)), total(${SIZE}) FROM entries`,
  pages:
    'SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size',
  counter: 'SELECT counter FROM clock',
  saveCounter: 'INSERT OR REPLACE INTO clock VALUES (1, ?)',
}

type StoredRow = [number, number, number, number | null, number | null, number]

/** Returns what a key's entry counts towards `maxBytes`. */
export const sizeOfStored = (key: string, stored: Stored | null): number =>
  stored ? sizeOf(key, stored.value ?? 0) : 0

export class Table {
  // Invariants: `totals` describes the rows, including uncommitted ones. `counter` is at least that of every row that
  // the table has ever had, and a commit saves it with them.
  totals: Totals
  counter: number
  /** Whether nothing has ever been committed. */
  readonly isNew: boolean
  readonly #database: DatabaseSync
  readonly #sql: Record<keyof typeof SQL, StatementSync>
  readonly #transactions: Transactions

  constructor(database: DatabaseSync, system: MapSystem) {
    prepareSchema(database)
    // The ticks of a sweeper start at 0.
    database.exec('UPDATE entries SET settled_at = 0 WHERE settled_at > 0')
    const statements = Object.entries(SQL).map(([name, sql]) => [name, database.prepare(sql, { returnArrays: true })])
    this.#database = database
    this.#sql = Object.fromEntries(statements)
    const [entries, markers, bytes] = this.#row<[number, number, number]>('totals')!
    const saved = this.#row<[number]>('counter')
    this.totals = { entries, markers, bytes }
    this.counter = saved?.[0] ?? 0
    this.isNew = saved === undefined
    let before = this.totals
    this.#transactions = new Transactions(database, system, {
      onBegin: () => (before = { ...this.totals }),
      beforeCommit: () => this.#sql.saveCounter.run(this.counter),
      onRollback: () => (this.totals = before),
    })
  }

  /** Set while writes are not committed. */
  get committed(): Promise<void> | undefined {
    return this.#transactions.committed
  }

  /** The size of the pages in use. A row of over half a page has one to itself, so this can be twice `totals.bytes`. */
  get pageBytes(): number {
    return this.#row<[number]>('pages')![0]
  }

  /** Returns false, without reading the value, if that has more than `maxValueBytes`. */
  stateOf(key: string, maxValueBytes: number): State | null | false {
    const row = this.#sql.state.get(maxValueBytes, fnv1a32(key), key) as readonly unknown[] | undefined
    return row === undefined ? null : row[4] !== 0 && (row as State)
  }

  find(key: string): Stored | null {
    const row = this.#sql.stored.get(fnv1a32(key), key) as StoredRow | undefined
    if (row === undefined) return null
    return { counter: row[0], nonce: row[1], extension: row[2], deadlineMs: row[3], value: row[4], rowid: row[5] }
  }

  /** Whether the table has this version with another deadline. */
  hasOtherDeadline({ key, counter, nonce, deadlineMs }: Lifetime): boolean {
    const row = this.#row<[number | null]>('deadline', ...positionOf(key), counter, nonce)
    return row !== undefined && row[0] !== deadlineMs
  }

  /** Replaces `old`, which is the key's entry. The sweeper looks at the new one from `dueMs` on. */
  put(entry: Entry, old: Stored | null, dueMs: number | null): void {
    const { key, counter, nonce, extension, deadlineMs, value } = entry
    this.#transactions.write(() =>
      old
        ? this.#sql.update.run(counter, nonce, extension, deadlineMs, value, dueMs, old.rowid)
        : this.#sql.insert.run(counter, nonce, extension, deadlineMs, value, dueMs, fnv1a32(key), key),
    )
    this.counter = Math.max(this.counter, counter)
    if (old) this.#count(-1, sizeOfStored(key, old), old.value === null)
    this.#count(1, sizeOf(key, value?.length ?? 0), value === null)
  }

  raiseCounter(counter: number): void {
    this.#transactions.write(() => (this.counter = Math.max(this.counter, counter)))
  }

  /** Holds no statement open between pages, so that writes can go on. */
  *scan({ start, end }: KeyRange): Generator<Entry> {
    for (let after: Position = [start, '']; ;) {
      const page: Entry[] = []
      let bytes = 0
      for (const row of this.#sql.scan.iterate(...after, end)) {
        page.push(entryOf(row[5] as string, row as unknown as State))
        bytes += page.at(-1)!.value?.length ?? 0
        if (bytes >= PAGE_BYTES) break
      }
      yield* page
      if (page.length < PAGE_ROWS && bytes < PAGE_BYTES) return
      after = positionOf(page.at(-1)!.key)
    }
  }

  /** Returns the next keys. A marker counts: its deletion may have failed, and other replicas may still have the value. */
  keys(after: string | null, limit: number): string[] {
    return this.#rows<[string]>('keys', ...(after === null ? [0, ''] : positionOf(after)), limit).map(([key]) => key)
  }

  due(wallMs: number, limit: number): Due[] {
    const rows = this.#rows<[string, number, number, number, number | null, 0 | 1]>('due', wallMs, limit)
    return rows.map(([key, counter, nonce, extension, deadlineMs, isMarker]) => ({
      key,
      counter,
      nonce,
      extension,
      deadlineMs,
      isMarker,
    }))
  }

  /** Has no effect if the row is no longer due at `wallMs`. */
  postpone({ key, counter, nonce }: Version, wallMs: number, dueMs: number): void {
    this.#transactions.write(() => this.#sql.postpone.run(dueMs, ...positionOf(key), counter, nonce, wallMs))
  }

  /** Records the tick at which all replicas were known to have this marker. */
  settle({ key, counter, nonce }: Version, tick: number): void {
    this.#transactions.write(() => this.#sql.settle.run(tick, ...positionOf(key), counter, nonce))
  }

  /** Removes a page of the markers that were settled by this tick. Returns the number of rows. */
  removeSettled(tick: number): number {
    return this.#row('hasSettled', tick) ? this.#remove('removeSettled', tick) : 0
  }

  /** Removes a page of the rows in a range. Returns their number. */
  removeRange({ start, end }: KeyRange): number {
    return this.#remove('removeRange', start, end)
  }

  close(): void {
    this.#transactions.commit()
    if (this.#database.isOpen) this.#database.close()
  }

  #remove(name: keyof typeof SQL, ...args: SQLInputValue[]): number {
    const rows = this.#transactions.write(() => this.#rows<[number, 0 | 1]>(name, ...args))
    for (const [size, isMarker] of rows) this.#count(-1, size, isMarker === 1)
    return rows.length
  }

  #count(sign: 1 | -1, size: number, isMarker: boolean): void {
    this.totals[isMarker ? 'markers' : 'entries'] += sign
    this.totals.bytes += sign * size
  }

  #row<Row>(name: keyof typeof SQL, ...args: SQLInputValue[]): Row | undefined {
    return this.#sql[name].get(...args) as Row | undefined
  }

  #rows<Row>(name: keyof typeof SQL, ...args: SQLInputValue[]): Row[] {
    return this.#sql[name].all(...args) as Row[]
  }
}

const positionOf = (key: string): Position => [fnv1a32(key), key]
