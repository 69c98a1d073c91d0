/** Counters in PostgreSQL: as the database of a durable sharded state, and with a transaction per call. */
import { postgresStorage, type StateStorage } from '@hearsay/sharding'
import pg from 'pg'
import { newState, type State } from './load.ts'
import type { Counters } from './member.ts'

export interface Row extends State {
  version: number
}

export interface Database {
  readonly version: 'version'
  load(key: string): Promise<Row>
  save(key: string, row: Row): Promise<boolean>
}

const connect = (port: number, max: number): pg.Pool =>
  new pg.Pool({ host: '127.0.0.1', port, user: 'postgres', database: 'postgres', max, idleTimeoutMillis: 0 })

/** The prepared statements of both sides. */
const select = (table: string, key: string, lock: '' | 'FOR UPDATE' = ''): pg.QueryConfig => ({
  name: `select ${lock}`,
  text: `SELECT version, count, text FROM ${table} WHERE key = $1 ${lock}`,
  values: [key],
})
const update = (table: string, key: string, { version, count, text }: Row): pg.QueryConfig => ({
  name: 'update',
  text: `UPDATE ${table} SET version = version + 1, count = $3, text = $4 WHERE key = $1 AND version = $2`,
  values: [key, version, count, text],
})

export async function createTable(port: number, table: string, keys: string[], stateBytes: number): Promise<void> {
  const pool = connect(port, 1)
  const texts = keys.map((key) => newState(key, stateBytes).text)
  await pool.query(`CREATE TABLE ${table} (key text PRIMARY KEY, version int, count int, text text)`)
  await pool.query(`INSERT INTO ${table} SELECT unnest($1::text[]), 0, 0, unnest($2::text[])`, [keys, texts])
  await pool.end()
}

export function database(port: number, table: string, connections: number): Database {
  const pool = connect(port, connections)
  return {
    version: 'version',
    load: async (key) => (await pool.query<Row>(select(table, key))).rows[0]!,
    async save(key, row) {
      const { rowCount } = await pool.query(update(table, key, row))
      if (rowCount === 1) row.version++
      return rowCount === 1
    },
  }
}

export const readyMade = (port: number, table: string, connections: number, stateBytes: number): StateStorage<State> =>
  postgresStorage(connect(port, connections), { table, initial: (key) => newState(key, stateBytes) })

export function transactionCounters(port: number, table: string, connections: number): Counters {
  const pool = connect(port, connections)
  return {
    async increment(key) {
      const client = await pool.connect()
      await client.query('BEGIN')
      const row = (await client.query<Row>(select(table, key, 'FOR UPDATE'))).rows[0]!
      row.count++
      await client.query(update(table, key, row))
      await client.query('COMMIT')
      client.release()
      return row.count
    },
    read: async (key) => (await pool.query<Row>(select(table, key))).rows[0]!.count,
  }
}
