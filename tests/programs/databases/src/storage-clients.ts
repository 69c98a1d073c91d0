import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
import {
  postgresStorage,
  type SqliteDatabase,
  type StateStorage,
  type StorageOptions,
  shardedState,
  sqliteStorage,
} from '@hearsay/sharding'
import { HOST, temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { USER } from '@hearsay/test-kit/servers/postgres.ts'
import Libsql from 'libsql'
import type pg from 'pg'
import postgres from 'postgres'
import { beforeAll, onTestFinished } from 'vitest'
import { type TestDatabase, usePostgres } from './postgres-fixture.ts'

export const current = { postgresStorage, sqliteStorage, shardedState }
export const released = await importReleased<typeof current>(RELEASE, 'sharding')

const releasedNode = await importReleased<{ createNode: typeof createNode }>(RELEASE, 'node')

export interface Client {
  storage<State extends object>(options: StorageOptions<State>, from?: typeof current): StateStorage<State>
  run(sql: string): unknown
}

type Sqlite = SqliteDatabase & { close(): unknown }
export let database: TestDatabase
let folder: string

/** Registers the hooks that run the servers, and create the database to which clients connect by default. */
export function useDatabases(): ReturnType<typeof usePostgres> {
  const createDatabase = usePostgres()
  beforeAll(async () => {
    database = await createDatabase()
    folder = temporaryFolder()
  })
  return createDatabase
}

export function pgClient(config: pg.PoolConfig = {}): Client {
  const pool = database.open(config)
  return { storage: (options, from = current) => from.postgresStorage(pool, options), run: (sql) => pool.query(sql) }
}

export function postgresJsClient(config: object = {}): Client {
  const sql = postgres({
    host: HOST,
    port: database.port,
    user: USER,
    database: database.name,
    onnotice() {},
    ...config,
  })
  onTestFinished(() => sql.end())
  return { storage: (options, from = current) => from.postgresStorage(sql, options), run: (text) => sql.unsafe(text) }
}

function sqliteClient(sqlite: Sqlite): Client {
  onTestFinished(() => void sqlite.close())
  sqlite.exec('PRAGMA busy_timeout = 0; PRAGMA synchronous = OFF')
  return { storage: (options, from = current) => from.sqliteStorage(sqlite, options), run: (sql) => sqlite.exec(sql) }
}

export const fileOf = (name: string): string => (name === ':memory:' ? name : join(folder, `${name}.db`))

export const sqliteDrivers: Record<string, (config?: { database: string }) => Client> = {
  libsql: (config) => sqliteClient(new Libsql(fileOf(config?.database ?? 'libsql'))),
  'node:sqlite': (config) => sqliteClient(new DatabaseSync(fileOf(config?.database ?? 'node'))),
}
export const postgresDrivers: Record<string, (config?: { database: string }) => Client> = {
  pg: pgClient,
  'pg behind PgBouncer': (config) => pgClient({ ...config, port: database.poolerPort }),
  postgres: postgresJsClient,
  'postgres behind PgBouncer': (config) =>
    postgresJsClient({ ...config, port: database.poolerPort, prepare: false, max_pipeline: 0 }),
}
export const drivers = { ...postgresDrivers, ...sqliteDrivers }

export interface Account {
  balance: number
}

let tableCount = 0
export const newTable = (): StorageOptions<Account> => ({
  table: `table_${++tableCount}`,
  initial: () => ({ balance: 0 }),
})
export const methods = { deposit: (account: Account, amount: number) => (account.balance += amount) }

export const set = async ({ load, save }: StateStorage<Account>, key: string, balance: number): Promise<boolean> =>
  save(key, { ...(await load(key)), balance })

export const keysOf = (length: number): string[] => Array.from({ length }, (_, index) => `key-${index}`)

/** Returns the SQL of a trigger that runs `body` before each update of a row. */
export const beforeUpdate = (table: string, body: string): string => `
  CREATE FUNCTION on_${table}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN NEW; END $$;
  CREATE TRIGGER test BEFORE UPDATE ON ${table} FOR EACH ROW EXECUTE FUNCTION on_${table}()`

export async function startNode(transport = memoryNetwork(), join: string[] = []): Promise<HearsayNode> {
  const node = await createNode({ transport, join, logger: false })
  onTestFinished(() => node.close())
  return node
}

/** Starts a member of either version on loopback. The sharding of the release needs a node of the release. */
export async function startNodeOf(from: typeof current, join: string[] = []): Promise<HearsayNode> {
  const create = from === released ? releasedNode.createNode : createNode
  const node = await create({ bindAddress: HOST, bindPort: 0, join, logger: false })
  onTestFinished(() => node.close())
  return node
}
