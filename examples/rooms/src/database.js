/** The posts of all rooms, in one table of SQLite or PostgreSQL. */
/** @import { Post } from './rooms.js' */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'

/**
 * @typedef {object} Driver
 * @property {(sql: string, values: unknown[]) => Promise<{ rows: unknown[] }>} query
 * @property {() => unknown} end
 */

const TIMEOUT_MS = 5000
/** The primary key rejects the save of a stale copy. The unique id rejects a retry that the room has forgotten. */
const SCHEMA = `CREATE TABLE IF NOT EXISTS posts (
  room TEXT NOT NULL, position BIGINT NOT NULL, id TEXT NOT NULL, post TEXT NOT NULL,
  PRIMARY KEY (room, position), UNIQUE (room, id)
)`
const UNIQUE_VIOLATIONS = ['23505', 'SQLITE_CONSTRAINT_PRIMARYKEY', 'SQLITE_CONSTRAINT_UNIQUE']

export class Database {
  #driver

  /** @param {{ url?: string | undefined, directory: string }} location PostgreSQL at `url`, or else SQLite. */
  static async open({ url, directory }) {
    return new Database(url ? await openPostgres(url) : await openSqlite(directory))
  }

  /** @param {Driver} driver */
  constructor(driver) {
    this.#driver = driver
  }

  /**
   * Stores all posts, or none. Returns `false` if one of their positions or ids exists.
   * @param {string} room
   * @param {Post[]} posts
   */
  async insert(room, posts) {
    if (posts.length === 0) return true
    /** @type {unknown[]} */
    const values = []
    const bind = (/** @type {unknown} */ value) => `$${values.push(value)}`
    const rows = posts.map((post) => `(${[room, post.position, post.id, JSON.stringify(post)].map(bind).join()})`)
    try {
      await this.#driver.query(`INSERT INTO posts VALUES ${rows.join()}`, values)
      return true
    } catch (error) {
      if (UNIQUE_VIOLATIONS.includes(/** @type {{ code: string }} */ (error).code)) return false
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

  async close() {
    await this.#driver.end()
  }

  /**
   * @param {string} clauses
   * @param {unknown[]} values
   * @returns {Promise<Post[]>}
   */
  async #select(clauses, values) {
    const { rows } = await this.#driver.query(`SELECT post FROM posts WHERE ${clauses}`, values)
    return /** @type {{ post: string }[]} */ (rows).map(({ post }) => JSON.parse(post))
  }
}

/** @type {(url: string) => Promise<Driver>} */
async function openPostgres(url) {
  const { Pool } = await import('pg')
  const pool = new Pool({ connectionString: url, connectionTimeoutMillis: TIMEOUT_MS, query_timeout: TIMEOUT_MS })
  pool.on('error', (error) => console.error(`An idle connection to PostgreSQL failed: ${error.message}`))
  // Without the lock, replicas that start together can fail to create the table.
  await pool.query(`SELECT pg_advisory_xact_lock(hashtext('posts')); ${SCHEMA}`)
  return pool
}

/** @type {(directory: string) => Promise<Driver>} */
async function openSqlite(directory) {
  const { default: Sqlite } = await import('libsql')
  mkdirSync(directory, { recursive: true })
  const sqlite = new Sqlite(join(directory, 'rooms.db'))
  sqlite.exec(`PRAGMA busy_timeout = ${TIMEOUT_MS}; PRAGMA journal_mode = WAL; ${SCHEMA}`)
  return {
    async query(sql, values) {
      const statement = sqlite.prepare(sql.replaceAll(/\$\d+/g, '?'))
      if (sql.startsWith('SELECT')) return { rows: statement.all(values) }
      statement.run(values)
      return { rows: [] }
    },
    end: () => sqlite.close(),
  }
}
