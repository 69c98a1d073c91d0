/** The posts of all rooms, in one table of SQLite or PostgreSQL. */
/** @import { Post } from './rooms.js' */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

/** @typedef {string | number | null} Value */

/**
 * @typedef {object} Driver
 * @property {(sql: string, values: Value[]) => Promise<{ rows: unknown[], rowCount?: number | null }>} query
 * @property {() => unknown} end
 */

const TIMEOUT_MS = 5000
/** The primary key rejects the save of a stale copy. The unique id rejects a retry that the room has forgotten. */
const SCHEMA = `CREATE TABLE IF NOT EXISTS posts (
  room TEXT NOT NULL, position BIGINT NOT NULL, id TEXT NOT NULL, post TEXT NOT NULL,
  PRIMARY KEY (room, position), UNIQUE (room, id)
)`
/** PostgreSQL's `unique_violation`, and SQLite's `SQLITE_CONSTRAINT_PRIMARYKEY` and `SQLITE_CONSTRAINT_UNIQUE`. */
const UNIQUE_VIOLATIONS = ['23505', 1555, 2067]

export class Database {
  #driver

  /**
   * Opens PostgreSQL at `url`, or else SQLite.
   * @param {{ url?: string | undefined, directory: string, timeoutMs?: number }} options
   */
  static async open({ url, directory, timeoutMs = TIMEOUT_MS }) {
    return new Database(url ? await openPostgres(url, timeoutMs) : await openSqlite(directory, timeoutMs))
  }

  /** @param {Driver} driver */
  constructor(driver) {
    this.#driver = driver
  }

  /**
   * Stores all posts, or none. Returns `false` if one of their positions or ids exists, or if the post before
   * them is missing, as after a failover to a database that is behind.
   * @param {string} room
   * @param {Post[]} posts At least one.
   */
  async insert(room, posts) {
    const [first] = posts
    /** @type {Value[]} */
    const values = []
    const bind = (/** @type {Value} */ value) => `$${values.push(value)}`
    const rows = posts.map((post) => `(${[room, post.position, post.id, JSON.stringify(post)].map(bind).join()})`)
    let sql = `INSERT INTO posts SELECT column1, CAST(column2 AS BIGINT), column3, column4 FROM (VALUES ${rows.join()}) v`
    if (first?.position)
      sql += ` WHERE EXISTS (SELECT 1 FROM posts WHERE room = ${bind(room)}
        AND position = ${bind(first.position - 1)} AND id = COALESCE(${bind(first.previousId ?? null)}, id))`
    try {
      return (await this.#driver.query(sql, values)).rowCount === posts.length
    } catch (error) {
      const { code, errcode = code } = /** @type {{ code: string, errcode?: number | string }} */ (error)
      if (UNIQUE_VIOLATIONS.includes(errcode)) return false
      throw error
    }
  }

  /**
   * @param {string} room
   * @param {number} count
   */
  async latest(room, count) {
    return (await this.#select('room = $1 ORDER BY position DESC LIMIT $2', [room, count])).reverse()
  }

  /**
   * @param {string} room
   * @param {number} from
   * @param {number} count
   */
  read(room, from, count) {
    return this.#select('room = $1 AND position >= $2 ORDER BY position LIMIT $3', [room, from, count])
  }

  /**
   * @param {string} room
   * @param {string} id
   */
  async find(room, id) {
    return (await this.#select('room = $1 AND id = $2', [room, id]))[0]
  }

  async close() {
    await this.#driver.end()
  }

  /**
   * @param {string} clauses
   * @param {Value[]} values
   * @returns {Promise<Post[]>}
   */
  async #select(clauses, values) {
    const { rows } = await this.#driver.query(`SELECT post FROM posts WHERE ${clauses}`, values)
    return /** @type {{ post: string }[]} */ (rows).map(({ post }) => JSON.parse(post))
  }
}

/** @type {(url: string, timeoutMs: number) => Promise<Driver>} */
async function openPostgres(url, timeoutMs) {
  const { Pool } = await import('pg')
  // Without `statement_timeout`, an abandoned query would keep its connection on the server.
  const pool = new Pool({
    connectionString: url,
    connectionTimeoutMillis: timeoutMs,
    query_timeout: timeoutMs,
    statement_timeout: timeoutMs,
  })
  pool.on('error', (error) => console.error(`An idle connection to PostgreSQL failed: ${error.message}`))
  // Without the lock, replicas that start together can fail to create the table.
  await pool.query(`SELECT pg_advisory_xact_lock(hashtext('posts')); ${SCHEMA}`)
  return pool
}

/** @type {(directory: string, timeoutMs: number) => Promise<Driver>} */
async function openSqlite(directory, timeoutMs) {
  mkdirSync(directory, { recursive: true })
  const sqlite = new DatabaseSync(join(directory, 'rooms.db'), { timeout: timeoutMs })
  sqlite.exec(`PRAGMA journal_mode = WAL; ${SCHEMA}`)
  return {
    async query(sql, values) {
      const statement = sqlite.prepare(sql.replaceAll(/\$\d+/g, '?'))
      if (sql.startsWith('SELECT')) return { rows: statement.all(...values) }
      // Outside a transaction, a statement that a trigger fails can keep its rows.
      sqlite.exec('BEGIN IMMEDIATE')
      try {
        const { changes } = statement.run(...values)
        sqlite.exec('COMMIT')
        return { rows: [], rowCount: Number(changes) }
      } finally {
        if (sqlite.isTransaction) sqlite.exec('ROLLBACK')
      }
    },
    end: () => sqlite.close(),
  }
}
