// The contract of the ready-made storage on each real database and driver, and the guide's code as it is printed.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
import {
  postgresStorage,
  postgresStorageSql,
  type SqliteDatabase,
  type StateStorage,
  type StorageOptions,
  shardedState,
  sqliteStorage,
} from '@hearsay/sharding'
import Libsql from 'libsql'
import pg from 'pg'
import postgres from 'postgres'
import { beforeAll, describe, expect, expectTypeOf, it, onTestFinished } from 'vitest'
import { type TestDatabase, usePostgres } from '../src/postgres-fixture.ts'
import { HOST, temporaryFolder } from '../src/processes.ts'
import { USER } from '../src/servers/postgres.ts'

interface Client {
  storage<State extends object>(options: StorageOptions<State>): StateStorage<State>
  run(sql: string): unknown
}

const createDatabase = usePostgres()
type Sqlite = SqliteDatabase & { close(): unknown }
const nodeSqlite = process.getBuiltinModule('node:sqlite') as { DatabaseSync: new (file: string) => Sqlite } | undefined
let database: TestDatabase
let file: string
beforeAll(async () => {
  database = await createDatabase()
  file = join(temporaryFolder(), 'states.db')
})

function pgClient(port: number): Client {
  const pool = database.open({ port })
  return { storage: (options) => postgresStorage(pool, options), run: (sql) => pool.query(sql) }
}

function postgresJsClient(port: number, prepare: boolean): Client {
  const sql = postgres({ host: HOST, port, prepare, user: USER, database: database.name, onnotice() {} })
  onTestFinished(() => sql.end())
  return { storage: (options) => postgresStorage(sql, options), run: (text) => sql.unsafe(text) }
}

function sqliteClient(sqlite: Sqlite): Client {
  onTestFinished(() => void sqlite.close())
  sqlite.exec('PRAGMA busy_timeout = 0; PRAGMA synchronous = OFF')
  return { storage: (options) => sqliteStorage(sqlite, options), run: (sql) => sqlite.exec(sql) }
}

const sqliteDrivers: Record<string, () => Client> = {
  libsql: () => sqliteClient(new Libsql(file)),
  // Node.js 20 lacks it.
  ...(nodeSqlite && { 'node:sqlite': () => sqliteClient(new nodeSqlite.DatabaseSync(file)) }),
}
const drivers: Record<string, () => Client> = {
  pg: () => pgClient(database.port),
  'pg behind PgBouncer': () => pgClient(database.poolerPort),
  postgres: () => postgresJsClient(database.port, true),
  'postgres behind PgBouncer': () => postgresJsClient(database.poolerPort, false),
  ...sqliteDrivers,
}

interface Account {
  balance: number
}

let tableCount = 0
const newTable = (): StorageOptions<Account> => ({ table: `table_${++tableCount}`, initial: () => ({ balance: 0 }) })
const methods = { deposit: (account: Account, amount: number) => (account.balance += amount) }

const set = async ({ load, save }: StateStorage<Account>, key: string, balance: number): Promise<boolean> =>
  save(key, { ...(await load(key)), balance })

async function startNode(transport = memoryNetwork(), join: string[] = []): Promise<HearsayNode> {
  const node = await createNode({ transport, join, logger: false })
  onTestFinished(() => node.close())
  return node
}

describe.each(Object.entries(drivers))('storage on %s', (_name, connect) => {
  it('creates its table from several clients at once, and accepts one of their equal writes', async () => {
    const options = newTable()
    const storages = [1, 2, 3].map(() => connect().storage(options))
    for (const balance of [1, 2]) {
      const states = await Promise.all(storages.map(({ load }) => load('a')))
      const results = await Promise.all(storages.map(({ save }, index) => save('a', { ...states[index]!, balance })))
      expect(results.toSorted()).toEqual([false, false, true])
      expect(await storages[0]!.load('a')).toMatchObject({ balance, _version: balance })
    }
  })

  it('keeps the types of plain data', async () => {
    const data = {
      texts: ['', '1', "it's \0 🙂", '2020-01-02T03:04:05.006Z'],
      numbers: [0.1, -1, Number.NaN, Number.POSITIVE_INFINITY, Number.MAX_SAFE_INTEGER],
      nested: { at: new Date(1234), bytes: Uint8Array.of(0, 255), none: null, flag: false },
      version: 'of the application',
    }
    const { load, save } = connect().storage({ ...newTable(), initial: () => ({}) })
    for (const each of [data, { ...data, large: 2n ** 60n }]) {
      await save('a', { ...(await load('a')), ...each })
      const { _version, _etag, ...loaded } = await load('a')
      expect(loaded).toStrictEqual(each)
    }
  })

  it('treats keys and table names as text', async () => {
    const options = newTable()
    const storage = connect().storage({ ...options, table: `${options.table} "It's" $1; ? ü` })
    const keys = ['1', '01', '1.0', 'a', 'A', 'a ', "it's", '$1', '%', '\\x00', '🙂', '語'.repeat(512)]
    for (const [index, key] of keys.entries()) await set(storage, key, index)
    for (const [balance, key] of keys.entries()) expect(await storage.load(key)).toMatchObject({ balance, _version: 1 })
    for (const key of ['a\0b', '\ud83d']) await expect(storage.load(key)).rejects.toThrow('a stored key must be text')
  })

  it('refuses a copy whose row was removed or restored, even when its version recurs', async () => {
    const [client, options] = [connect(), newTable()]
    const { table } = options
    const storage = client.storage(options)
    await set(storage, 'a', 1)
    await client.run(`CREATE TABLE ${table}_backup AS SELECT * FROM ${table}`)
    await set(storage, 'a', 2)
    const copy = Object.freeze(await storage.load('a'))
    await client.run(`DELETE FROM ${table}`)
    expect(await storage.save('a', copy)).toBe(false)
    await client.run(`INSERT INTO ${table} SELECT * FROM ${table}_backup`)
    expect(await storage.save('a', copy)).toBe(false)
    await set(storage, 'a', 3)
    expect(await storage.save('a', copy)).toBe(false)
    expect(await storage.load('a')).toMatchObject({ balance: 3, _version: copy._version })
  })

  it('rejects instead of returning the initial state if the table has other columns', async () => {
    const [client, options] = [connect(), newTable()]
    await client.run(`CREATE TABLE ${options.table} (id text)`)
    await expect(client.storage(options).load('a')).rejects.toThrow('column')
  })

  it('stores exactly the acknowledged deposits of two durable holders of one key', async () => {
    const options = newTable()
    const start = async () =>
      shardedState(await startNode(), 'accounts', { ...connect().storage(options), durable: true, methods })
    const sides = [await start(), await start()]
    let acknowledged = 0
    for (let round = 0; round < 5; round++)
      for (const { status } of await Promise.allSettled(sides.map((side) => side.for('a').deposit(1))))
        if (status === 'fulfilled') acknowledged++
    expect(acknowledged).toBeGreaterThanOrEqual(5)
    expect(await connect().storage(options).load('a')).toMatchObject({ balance: acknowledged })
  })
})

describe.each(Object.entries(sqliteDrivers))('sqliteStorage on %s', (_name, connect) => {
  it.each(['BEGIN EXCLUSIVE', 'BEGIN IMMEDIATE', 'BEGIN; SELECT * FROM sqlite_master'])(
    'rejects a save during another connection’s %s, and commits the next',
    async (lock) => {
      const [other, options] = [connect(), newTable()]
      const { load, save } = connect().storage(options)
      const state = { ...(await load('a')), balance: 1 }
      other.run(lock)
      await expect(save('a', state)).rejects.toThrow('locked')
      other.run('COMMIT')
      expect(await save('a', state)).toBe(true)
      expect(await other.storage(options).load('a')).toMatchObject({ balance: 1 })
      expect(await set(other.storage(options), 'a', 2)).toBe(true)
    },
  )

  it('rejects a save inside a transaction of the application, and leaves that open', async () => {
    const client = connect()
    const storage = client.storage(newTable())
    await set(storage, 'a', 1)
    const state = { ...(await storage.load('a')), balance: 2 }
    client.run('BEGIN')
    await expect(storage.save('a', state)).rejects.toThrow('within a transaction')
    client.run('COMMIT')
    expect(await storage.load('a')).toMatchObject({ balance: 1 })
  })
})

describe('postgresStorage', () => {
  it.each(['fails', 'is sent again'])('recognizes its own write that has committed and then %s', async (fault) => {
    async function query(statement: pg.QueryConfig): Promise<pg.QueryResult> {
      const result = await database.admin.query(statement)
      if (!['INSERT', 'UPDATE'].includes(result.command)) return result
      if (fault === 'fails') throw new Error('connection lost')
      return database.admin.query(statement)
    }
    const { load, save } = postgresStorage({ query }, newTable())
    const [state, equal] = [await load('a'), await load('a')]
    expect(await save('a', state)).toBe(true)
    expect(await save('a', equal).catch(() => false)).toBe(false)
    expect(await save('a', state)).toBe(true)
    expect(await load('a')).toMatchObject({ _version: 2 })
  })

  it('names the remedy if its role may not create the table, and works after it', async () => {
    const { admin } = database
    await admin.query('CREATE ROLE service LOGIN; CREATE SCHEMA app; GRANT USAGE ON SCHEMA app TO service')
    const storage = postgresStorage(database.open({ user: 'service' }), { ...newTable(), table: 'app.accounts' })
    await expect(storage.load('a')).rejects.toThrow('postgresStorageSql')
    await admin.query(`${postgresStorageSql('app.accounts')} GRANT SELECT, INSERT, UPDATE ON app.accounts TO service`)
    expect([await set(storage, 'a', 1), await set(storage, 'a', 2)]).toEqual([true, true])
  })

  it('saves changes that were handed over unsaved', async () => {
    const [options, network] = [newTable(), memoryNetwork()]
    const host = (node: HearsayNode) =>
      shardedState(node, 'accounts', {
        ...postgresStorage(database.admin, options),
        methods: { deposit: (account, amount: number) => (account.balance += amount) },
      })
    const first = await startNode(network)
    await host(first)
    const second = await startNode(network, [first.address])
    const accounts = await host(second)
    expectTypeOf(accounts.for('a').deposit).toEqualTypeOf<(amount: number) => Promise<number>>()
    const keys = [...'abcdefghijklmnop']
    for (const node of [first, second]) {
      await Promise.all(keys.map((key) => accounts.for(key).deposit(1)))
      await node.leave()
    }
    for (const key of keys)
      expect(await postgresStorage(database.admin, options).load(key)).toMatchObject({ balance: 2 })
  })

  it('passes a change to onConflict if another holder has saved an equal one', async () => {
    const storage = postgresStorage(database.admin, newTable())
    await set(storage, 'a', 10)
    const accounts = await shardedState(await startNode(), 'accounts', {
      ...storage,
      saveIntervalMs: 600_000,
      onConflict: (_key, kept, discarded) => methods.deposit(kept, discarded.balance - 10),
      methods,
    })
    await accounts.for('a').deposit(1)
    await set(storage, 'a', 11)
    await accounts.unload('a')
    expect(await storage.load('a')).toMatchObject({ balance: 12 })
  })

  it('keeps a row that was restored from a backup, and passes unsaved changes to onConflict', async () => {
    const options = newTable()
    const { table } = options
    const storage = postgresStorage(database.admin, options)
    await set(storage, 'a', 10)
    await database.admin.query(`CREATE TABLE ${table}_backup AS TABLE ${table}`)
    await set(storage, 'a', 20)
    const conflicts: number[][] = []
    const accounts = await shardedState(await startNode(), 'accounts', {
      ...storage,
      saveIntervalMs: 600_000,
      onConflict: (_key, kept, discarded) => conflicts.push([kept.balance, discarded.balance]),
      methods,
    })
    await accounts.for('a').deposit(1)
    await database.admin.query(`DELETE FROM ${table}; INSERT INTO ${table} TABLE ${table}_backup`)
    await accounts.unload('a')
    expect(conflicts).toEqual([[10, 21]])
    expect(await storage.load('a')).toMatchObject({ balance: 10 })
  })

  it('copies the initial state, and rejects a state that it cannot store', async () => {
    const storageOf = <State extends object>(state: State) =>
      postgresStorage(database.admin, { ...newTable(), initial: () => state })
    const shared = { items: [] }
    const { load, save } = storageOf(shared)
    expect((await load('a')).items).not.toBe(shared.items)
    await expect(save('a', shared as never)).rejects.toThrow('lost its _version or _etag')
    for (const state of [[], new Map()]) await expect(storageOf(state).load('a')).rejects.toThrow('a plain object')
  })
})

it.each<[string, () => unknown]>([
  ['not a single connection', () => postgresStorage(new pg.Client({ host: HOST, port: database.port }), newTable())],
  ['pool: must be', () => postgresStorage(undefined as never, newTable())],
  ['1 to 63 bytes', () => postgresStorage(database.admin, { ...newTable(), table: 'ü'.repeat(32) })],
  ['schema.table', () => postgresStorageSql('a.b.c')],
  ['initial', () => postgresStorage(database.admin, undefined as never)],
  ['no such option', () => postgresStorage(database.admin, { ...newTable(), tabel: 'a' } as never)],
  ['database: must be', () => sqliteStorage('states.db' as never, newTable())],
])('an invalid argument of a storage throws CONFIG_INVALID with "%s"', (text, create) => {
  expect(create).toThrow(expect.objectContaining({ code: 'CONFIG_INVALID', message: expect.stringContaining(text) }))
})

describe('the sharding guide on PostgreSQL', () => {
  const guide = readFileSync(join(import.meta.dirname, '../../../docs/sharding.md'), 'utf8')
  const blockWith = (text: string): string =>
    Array.from(guide.matchAll(/^```\w+\n(.*?)^```$/gms), ([, code]) => code!).find((code) => code.includes(text))!
  /** Runs a sample, with `scope` in place of its imports. */
  const run = (code: string, scope: object) =>
    new Function(...Object.keys(scope), `return (async () => {${code.replace(/^import .*$/gm, '')}})()`)(
      ...Object.values(scope),
    )
  const handWritten = async (scope: object = {}) =>
    run(`${blockWith('const UPDATE')} return { accounts, UPDATE }`, {
      node: await startNode(),
      pool: database.admin,
      shardedState,
      ...scope,
    })
  const balanceOf = async (id: string): Promise<unknown> =>
    (await database.column(`SELECT balance FROM accounts WHERE id = '${id}'`))[0]
  beforeAll(async () => void (await database.admin.query(blockWith('CREATE TABLE'))))

  it('prints 1 in the first sample, and 2 after a restart', async () => {
    const printed: unknown[] = []
    const print = (value: unknown): number => printed.push(value)
    const env = { DATABASE_URL: `postgres://${USER}@${HOST}:${database.port}/${database.name}` }
    const scope = {
      createNode,
      postgresStorage,
      shardedState,
      pg,
      process: { env },
      console: { log: print, error: print },
    }
    await run(blockWith('new pg.Pool'), scope)
    await run(blockWith('new pg.Pool'), scope)
    expect(printed).toEqual([1, 2])
  })

  it('saves every deposit to a new key with the hand-written save', async () => {
    const { accounts } = await handWritten()
    for (let count = 1; count <= 50; count++) expect(await accounts.for('new').deposit(1)).toBe(count)
    expect(await balanceOf('new')).toBe(50)
  })

  it('refuses a stale copy with the hand-written save', async () => {
    const { load, save } = (await handWritten({ shardedState: (...args: unknown[]) => args[2] })).accounts
    for (const balance of [1, 2]) {
      const row = await load('stale')
      expect([await save('stale', { ...row, balance }), await save('stale', row)]).toEqual([true, false])
    }
    expect(await balanceOf('stale')).toBe(2)
  })

  it('rejects durable calls, and names the mistake, if save returns the result of an UPDATE of no row', async () => {
    const { accounts: options, UPDATE } = await handWritten({ shardedState: (...args: unknown[]) => args[2] })
    await database.admin.query("INSERT INTO accounts VALUES ('existing', 0, 1)")
    // A host without peers reads the row before each call, which would hide the mistake.
    const network = memoryNetwork()
    const node = await startNode(network)
    await startNode(network, [node.address])
    const accounts = await shardedState(node, 'accounts', {
      load: (id): Promise<Account & { version: number }> => options.load(id),
      save: (id, { balance, version }) => database.admin.query(UPDATE, [id, balance, version]),
      durable: true,
      methods,
    })
    for (const id of ['existing', 'missing']) {
      const errors: Error[] = []
      for (let count = 0; count < 50; count++)
        await accounts
          .for(id)
          .deposit(1)
          .catch((error) => errors.push(error))
      expect((await balanceOf(id)) ?? 0).toBe(50 - errors.length)
      for (const { message } of errors) expect(message).toMatch(/save\(\) returned .*rowCount/)
    }
  })
})
