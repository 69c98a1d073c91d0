// The contract of the ready-made storage on each real database and driver, and the guide's code as it is printed.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
import { postgresStorage, postgresStorageSql, shardedState, sqliteStorage } from '@hearsay/sharding'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { importReleased, writersSince } from '@hearsay/test-kit/releases.ts'
import { startNetwork } from '@hearsay/test-kit/servers/cut-network.ts'
import { USER } from '@hearsay/test-kit/servers/postgres.ts'
import pg from 'pg'
import postgres from 'postgres'
import { beforeAll, describe, expect, expectTypeOf, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import type { TestDatabase } from '../src/postgres-fixture.ts'
import {
  type Account,
  beforeUpdate,
  type Client,
  current,
  database,
  drivers,
  keysOf,
  methods,
  newTable,
  pgClient,
  postgresDrivers,
  postgresJsClient,
  released,
  set,
  sqliteDrivers,
  startNode,
  startNodeOf,
  useDatabases,
} from '../src/storage-clients.ts'

const createDatabase = useDatabases()
const writers = await Promise.all(
  writersSince('8a3fc914').map(
    async (release) => [release, await importReleased<typeof current>(release, 'sharding')] as const,
  ),
)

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

  it.each([
    ['a row', current, current] as const,
    ...writers.map(([name, writer]) => [`a row written by ${name}`, writer, current] as const),
    ['a row read by the release', current, released] as const,
  ])('keeps the types of plain data in %s', async (_row, writer, reader) => {
    const data = {
      texts: ['', '1', "it's \0 🙂", '2020-01-02T03:04:05.006Z'],
      numbers: [0.1, -1, Number.NaN, Number.POSITIVE_INFINITY, Number.MAX_SAFE_INTEGER],
      nested: { at: new Date(1234), bytes: Uint8Array.of(0, 255), none: null, flag: false },
      version: 'of the application',
    }
    const [client, options] = [connect(), { ...newTable(), initial: () => ({}) }]
    const { load, save } = client.storage(options, writer)
    for (const each of [data, { ...data, large: 2n ** 60n }]) {
      await save('a', { ...(await load('a')), ...each })
      const { _version, _etag, ...loaded } = await client.storage(options, reader).load('a')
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

  it.each([
    '(id text)',
    '(key text, version bigint, etag text, state bytea)',
    '(key integer PRIMARY KEY, version bigint, etag text, state bytea)',
    '(key text PRIMARY KEY, version bigint, etag text, state bytea, owner text NOT NULL)',
    "AS SELECT 'a' AS key, 1 AS version, 'e' AS etag, '{}' AS state",
    "AS SELECT 'a' AS key, 1 AS version, 'e' AS etag, CAST('{}' AS bytea) AS state",
  ])('names the table and the remedy if it was created %s', async (definition) => {
    const [client, options] = [connect(), newTable()]
    await client.run(`CREATE TABLE ${options.table} ${definition}`)
    await expect(set(client.storage(options), 'a', 1)).rejects.toThrow(new RegExp(`${options.table}.*unused name`))
  })

  it('keeps saving after a method has put back a document with an old _version', async () => {
    const storage = connect().storage(newTable())
    const accounts = await shardedState(await startNode(), 'accounts', {
      ...storage,
      methods: { get: (account) => account, put: (account, edited: Account) => void Object.assign(account, edited) },
    })
    const document = await accounts.for('a').get()
    for (const balance of [1, 2, 3]) {
      await accounts.for('a').put({ ...document, balance })
      await accounts.unload('a')
      expect(await storage.load('a')).toMatchObject({ balance, _version: balance })
    }
  })

  it.each([
    ['this version', current],
    ['the release', released],
  ] as const)('stores exactly the acknowledged deposits beside a holder of %s', async (_version, other) => {
    const options = newTable()
    const start = async (from: typeof current) =>
      from.shardedState(await startNodeOf(from), 'accounts', {
        ...connect().storage(options, from),
        methods,
      })
    const sides = [await start(current), await start(other)]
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
    'commits a save that has met another connection’s %s',
    async (lock) => {
      const [other, options] = [connect(), newTable()]
      const { load, save } = connect().storage(options)
      const state = { ...(await load('a')), balance: 1 }
      other.run(lock)
      const saving = save('a', state)
      await nextTurn()
      other.run('COMMIT')
      expect(await saving).toBe(true)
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
    await expect(storage.save('a', state)).rejects.toThrow(/(within|inside) a transaction/)
    client.run('COMMIT')
    expect(await storage.load('a')).toMatchObject({ balance: 1 })
  })
})

describe.each(['SERIALIZABLE', 'REPEATABLE READ'])('postgresStorage at %s', (level) => {
  let strict: TestDatabase
  beforeAll(async () => {
    strict = await createDatabase()
    await strict.admin.query(`ALTER DATABASE ${strict.name} SET default_transaction_isolation = '${level}'`)
  })

  describe.each(Object.entries(postgresDrivers))('on %s', (_name, connect) => {
    it('saves all concurrent durable calls', async () => {
      const [client, options] = [connect({ database: strict.name }), newTable()]
      const storage = client.storage(options)
      // A small table is scanned, so any two updates that overlap conflict. The trigger makes them overlap.
      await set(storage, 'first', 1)
      await strict.admin.query(`ANALYZE ${options.table}; ${beforeUpdate(options.table, 'PERFORM pg_sleep(0.002)')}`)
      const accounts = await shardedState(await startNode(), 'accounts', { ...storage, durable: true, methods })
      for (const balance of [1, 2, 3]) {
        await Promise.all(keysOf(20).map((key) => accounts.for(key).deposit(1)))
        for (const row of await Promise.all(keysOf(20).map(storage.load))) expect(row.balance).toBe(balance)
      }
    })

    it('refuses a save that has waited for another writer of its row', async () => {
      const options = newTable()
      const storage = connect({ database: strict.name }).storage(options)
      await set(storage, 'a', 1)
      const other = await strict.admin.connect()
      onTestFinished(() => other.release())
      await other.query(`BEGIN; UPDATE ${options.table} SET version = 2`)
      const saving = set(storage, 'a', 2).catch((error: unknown) => error)
      await expect.poll(() => strict.column('SELECT 1 FROM pg_locks WHERE NOT granted')).toEqual([1])
      await other.query('COMMIT')
      expect(await saving).toBe(false)
    })
  })
})

describe('postgresStorage', () => {
  it.each([
    ['pg', () => pgClient({ options: '-c deadlock_timeout=10' })],
    ['postgres', () => postgresJsClient({ connection: { deadlock_timeout: 10 } })],
  ])('repeats a save of %s that was the victim of a deadlock', async (_name, connect) => {
    const options = newTable()
    const storage = connect().storage(options)
    await set(storage, 'a', 1)
    const other = await database.admin.connect()
    onTestFinished(() => other.release(true))
    // The save has its row, and requests the advisory lock once the holder of that lock waits for the row.
    await other.query(
      beforeUpdate(
        options.table,
        `WHILE NOT pg_try_advisory_xact_lock(1) LOOP
      PERFORM pg_sleep(0.01); PERFORM pg_advisory_xact_lock(1) FROM pg_locks WHERE NOT granted; END LOOP`,
      ),
    )
    await other.query("BEGIN; SET LOCAL deadlock_timeout = '1min'; SELECT pg_advisory_xact_lock(1)")
    const saving = set(storage, 'a', 2).catch((error: unknown) => error)
    await expect.poll(() => database.column("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'")).toEqual([1])
    await other.query(`SELECT FROM ${options.table} FOR UPDATE; COMMIT`)
    expect(await saving).toBe(true)
  })

  it('gives up on a statement that is always rolled back', async () => {
    const options = newTable()
    const storage = pgClient().storage(options)
    await set(storage, 'a', 1)
    await database.admin.query(beforeUpdate(options.table, 'RAISE serialization_failure'))
    await expect(set(storage, 'a', 2)).rejects.toMatchObject({ code: '40001' })
  })

  const { BYTEA, INT8, TEXT } = pg.types.builtins
  const boxing = (...oids: number[]): Client =>
    pgClient({ types: { getTypeParser: (oid: number) => (text: unknown) => (oids.includes(oid) ? { text } : text) } })

  it.each<[string, () => Client]>([
    ['pg without parsers', () => boxing()],
    ['pg with parsers for bytea and bigint', () => boxing(BYTEA, INT8)],
    ['pg in binary mode', () => pgClient({ binary: true } as pg.PoolConfig)],
    [
      'postgres with parsers for bytea and bigint',
      () => postgresJsClient({ types: { boxed: { from: [BYTEA, INT8], parse: (text: string) => ({ text }) } } }),
    ],
    ['postgres with renamed columns', () => postgresJsClient({ transform: postgres.pascal })],
  ])('loads and saves through %s', async (_name, connect) => {
    const storage = connect().storage(newTable())
    expect([await set(storage, 'a', 1), await set(storage, 'a', 2)]).toEqual([true, true])
    expect(await storage.load('a')).toMatchObject({ balance: 2, _version: 2 })
  })

  it('names the remedy if a parser changes text', async () => {
    const storage = boxing(TEXT).storage(newTable())
    await set(storage, 'a', 1)
    await expect(storage.load('a')).rejects.toThrow('a client without custom type parsers')
  })

  it('names the remedy for a Yjs document, as the state or inside it', async () => {
    for (const state of [new Y.Doc(), { doc: new Y.Doc() }]) {
      const { load, save } = postgresStorage(database.admin, { ...newTable(), initial: () => state })
      const remedy = /Doc.*does not use snapshot and restore: wrap its load and save/s
      await expect(load('a')).rejects.toThrow(remedy)
      await expect(save('a', Object.assign(state, { _version: 0, _etag: '' }))).rejects.toThrow(remedy)
    }
  })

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

  it('saves the changes to keys that were handed over', async () => {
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

  it('keeps a row that was restored from a backup, and runs later calls on it', async () => {
    const options = newTable()
    const { table } = options
    const storage = postgresStorage(database.admin, options)
    await set(storage, 'a', 10)
    await database.admin.query(`CREATE TABLE ${table}_backup AS TABLE ${table}`)
    const accounts = await shardedState(await startNode(), 'accounts', { ...storage, methods })
    await accounts.for('a').deposit(1)
    await database.admin.query(`DELETE FROM ${table}; INSERT INTO ${table} TABLE ${table}_backup`)
    const deposit = () => accounts.for('a').deposit(5)
    expect(await deposit().catch(deposit)).toBe(15)
    expect(await storage.load('a')).toMatchObject({ balance: 15 })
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
  const guide = ['sharding', 'custom-storage']
    .map((page) => readFileSync(join(import.meta.dirname, `../../../../docs/${page}.md`), 'utf8'))
    .join('\n')
  const blockWith = (text: string): string =>
    Array.from(guide.matchAll(/^```\w+\n(.*?)^```$/gms), ([, code]) => code!).find((code) => code.includes(text))!
  /** Runs a sample, with `scope` in place of its imports. */
  const run = (code: string, scope: object) =>
    new Function(...Object.keys(scope), `return (async () => {${code.replace(/^import .*$/gm, '')}})()`)(
      ...Object.values(scope),
    )
  const handWritten = async (scope: object = {}) =>
    run(`${blockWith('UPDATE accounts SET')} return { accounts, UPDATE }`, {
      node: await startNode(),
      pool: database.admin,
      shardedState,
      ...scope,
    })
  const processFor = (port: number) => ({
    env: { DATABASE_URL: `postgres://${USER}@${HOST}:${port}/${database.name}` },
  })
  const pools = {
    pg: `${blockWith('new pg.Pool').split('const node')[0]} return pool`,
    postgres: `${blockWith('max_pipeline')} return sql`,
  }
  async function accountsOn(poolCode: string, port: number) {
    const pool = await run(poolCode, { pg, postgres, process: processFor(port), console: { error() {} } })
    onTestFinished(() => pool.end())
    const storage = postgresStorage(pool, newTable())
    return shardedState(await startNode(), 'accounts', { ...storage, durable: true, methods })
  }
  const balanceOf = async (id: string): Promise<unknown> =>
    (await database.column(`SELECT balance FROM accounts WHERE id = '${id}'`))[0]
  beforeAll(async () => void (await database.admin.query(blockWith('CREATE TABLE accounts'))))

  it('prints 1 in the first sample, and 2 after a restart', async () => {
    const printed: unknown[] = []
    const print = (value: unknown): number => printed.push(value)
    const scope = {
      createNode,
      postgresStorage,
      shardedState,
      pg,
      process: processFor(database.port),
      console: { log: print, error: print },
    }
    await run(blockWith('new pg.Pool'), scope)
    await run(blockWith('new pg.Pool'), scope)
    expect(printed).toEqual([1, 2])
  })

  it.each(Object.entries(pools))(
    'serves concurrent calls with its pool of %s behind PgBouncer',
    async (_name, code) => {
      const accounts = await accountsOn(code, database.poolerPort)
      await Promise.all(
        keysOf(100).map(async (key) => {
          for (const balance of [1, 2, 3]) expect(await accounts.for(key).deposit(1)).toBe(balance)
        }),
      )
    },
  )

  it.each(Object.entries(pools))(
    'recovers with its pool of %s after all connections go silent',
    async (_name, code) => {
      const network = await startNetwork(database.port)
      const accounts = await accountsOn(code.replace(/timeout\w*: \d+/gi, '$& / 5'), network.port)
      onTestFinished(network.close)
      const acknowledged = new Map<string, number>()
      async function failures(): Promise<number> {
        const calls = keysOf(30).map(async (key) => acknowledged.set(key, await accounts.for(key).deposit(1)))
        return (await Promise.allSettled(calls)).filter(({ status }) => status === 'rejected').length
      }
      await expect.poll(failures).toBe(0)
      const before = new Map(acknowledged)
      network.cut()
      expect(await failures()).toBeGreaterThan(0)
      await expect.poll(failures, { timeout: 15_000 }).toBe(0)
      for (const [key, balance] of before) expect(acknowledged.get(key)).toBeGreaterThan(balance)
    },
  )

  it('stores a Yjs document, and merges the edits of two holders', async () => {
    const code = `${blockWith("table: 'documents'")} return { documents, storage, restore }`
    const start = async () => run(code, { ...current, node: await startNode(), pool: database.admin, Y })
    const sides = [await start(), await start()]
    for (const round of [0, 2]) {
      for (const [index, { documents }] of sides.entries()) {
        const edited = new Y.Doc()
        edited.getArray().push([round + index])
        await documents.for('a').apply(Y.encodeStateAsUpdate(edited))
      }
      for (const { documents } of sides) await documents.unload('a')
    }
    const [{ storage, restore }] = sides
    expect(
      restore(await storage.load('a'))
        .doc.getArray()
        .toArray()
        .sort(),
    ).toEqual([0, 1, 2, 3])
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

  it('rejects calls, and names the mistake, if save returns the result of its query', async () => {
    const { accounts: options, UPDATE } = await handWritten({ shardedState: (...args: unknown[]) => args[2] })
    await database.admin.query("INSERT INTO accounts VALUES ('existing', 0, 1)")
    const accounts = await shardedState(await startNode(), 'accounts', {
      version: 'version',
      load: (id): Promise<Account & { version: number }> => options.load(id),
      save: (id, { balance, version }) => database.admin.query(UPDATE, [id, balance, version]) as never,
      methods,
    })
    for (const id of ['existing', 'missing'])
      await expect(accounts.for(id).deposit(1)).rejects.toMatchObject({
        code: 'OUTCOME_UNKNOWN',
        message: expect.stringContaining('save() must return true'),
      })
  })
})
