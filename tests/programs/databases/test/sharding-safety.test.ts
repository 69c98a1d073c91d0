// The ready-made storage under wrong settings, crashes and contention, and the deletion of keys.

import { execFile } from 'node:child_process'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { memoryNetwork } from '@hearsay/node'
import { postgresStorage, postgresStorageSql, type StateStorage, shardedState } from '@hearsay/sharding'
import { answers, poolOf, startPgBouncer, startPostgres } from '@hearsay/test-kit/servers/postgres.ts'
import type pg from 'pg'
import { describe, expect, it, onTestFinished } from 'vitest'
import {
  type Account,
  current,
  database,
  drivers,
  fileOf,
  keysOf,
  methods,
  newTable,
  pgClient,
  postgresDrivers,
  released,
  set,
  sqliteDrivers,
  startNode,
  startNodeOf,
  useDatabases,
} from '../src/storage-clients.ts'

const createDatabase = useDatabases()

const refusal = (text: string) => ({ code: 'CONFIG_INVALID', message: expect.stringContaining(text) })
const balancesOf = ({ load }: StateStorage<Account>, keys: string[]): Promise<number[]> =>
  Promise.all(keys.map(async (key) => (await load(key)).balance))

async function startPair() {
  const network = memoryNetwork()
  const first = await startNode(network)
  return [first, await startNode(network, [first.address])] as const
}

describe.each(Object.entries(drivers))('storage on %s', (_name, connect) => {
  const host = (node: Awaited<ReturnType<typeof startNode>>, storage: StateStorage<Account>, name = 'accounts') =>
    shardedState(node, name, { ...storage, methods })

  it.each(['database', 'table'])(
    'refuses a host that has another %s, and admits it with the right one',
    async (part) => {
      const [options, [first, second]] = [newTable(), await startPair()]
      const accounts = await host(first, connect().storage(options))
      await Promise.all(keysOf(100).map((key) => accounts.for(key).deposit(1)))
      const wrong =
        part === 'table'
          ? connect().storage(newTable())
          : connect({ database: (await createDatabase()).name }).storage(options)
      await expect(host(second, wrong)).rejects.toMatchObject(refusal('another database or table'))
      await host(second, connect().storage(options))
      expect(await Promise.all(keysOf(100).map((key) => accounts.for(key).deposit(1)))).toEqual(Array(100).fill(2))
    },
  )

  it('refuses a second state on an empty table', async () => {
    const [options, node] = [newTable(), await startNode()]
    await host(node, connect().storage(options))
    await expect(host(node, connect().storage(options), 'carts')).rejects.toMatchObject(refusal('state accounts'))
  })

  it('refuses a state of another cluster, until the rows are freed as the error says', async () => {
    const [client, options] = [connect(), newTable()]
    const accounts = await host(await startNode(), client.storage(options))
    const early = await host(await startNode(), client.storage(options), 'carts')
    await accounts.for('a').deposit(1)
    await set(client.storage(options), 'a', 2)
    for (const key of ['a', 'b'])
      await expect(early.for(key).deposit(1)).rejects.toThrow('belongs to the sharded state')
    await expect(early.delete('a')).rejects.toThrow('belongs to the sharded state')
    const start = async () => host(await startNode(), client.storage(options), 'carts')
    const error = await start().catch((error) => error)
    expect(error).toMatchObject(refusal('accounts'))
    await client.run(error.message.split('run: ')[1])
    expect(await (await start()).for('a').deposit(1)).toBe(3)
  })

  it('joins a host of the release on its table, and deletes the keys of both hosts', async () => {
    const [options, first] = [newTable(), await startNodeOf(released)]
    const old = await released.shardedState(first, 'accounts', {
      ...connect().storage(options, released),
      methods,
    })
    const keys = keysOf(40)
    await Promise.all(keys.map((key) => old.for(key).deposit(1)))
    const storage = connect().storage(options)
    const accounts = await host(await startNodeOf(current, [first.address]), storage)
    await expect.poll(() => accounts.metrics().shards).toBeGreaterThan(0)
    expect(await Promise.all(keys.map((key) => accounts.for(key).deposit(1)))).toEqual(Array(40).fill(2))
    await Promise.all(keys.map((key) => accounts.delete(key)))
    expect(await balancesOf(storage, keys)).toEqual(Array(40).fill(0))
  })

  it.each([
    ['the release', released, current],
    ['this version', current, released],
  ])('refuses a host of the other version that has another table than a host of %s', async (_, running, joining) => {
    const first = await startNodeOf(running)
    await running.shardedState(first, 'accounts', { ...connect().storage(newTable(), running), methods })
    const second = await startNodeOf(joining, [first.address])
    const start = joining.shardedState(second, 'accounts', { ...connect().storage(newTable(), joining), methods })
    await expect(start).rejects.toMatchObject(refusal('another database or table'))
  })

  it('deletes rows and copies, in the order of the calls', async () => {
    const [client, options, [first, second]] = [connect(), newTable(), await startPair()]
    const storage = client.storage(options)
    const accounts = await host(first, storage)
    await host(second, connect().storage(options))
    for (const key of keysOf(10)) {
      const { deposit } = accounts.for(key)
      const calls = [
        accounts.delete(key),
        deposit(5),
        accounts.delete(key),
        deposit(1),
        deposit(1),
        accounts.delete(key),
      ]
      expect(await Promise.all(calls)).toEqual([undefined, 5, undefined, 1, 2, undefined])
      expect(await storage.load(key)).toMatchObject({ balance: 0, _version: 0 })
    }
    expect(await accounts.keys()).toEqual([])
  })

  it('saves the other rows of a group that has a stale row and one that the database rejects', async () => {
    const [client, options, keys] = [connect(), newTable(), keysOf(300)]
    await client.run(`CREATE TABLE ${options.table} (key text PRIMARY KEY, version bigint, etag text, state bytea,
      CHECK (key <> 'key-0' AND (key <> 'key-1' OR version < 2)))`)
    const storage = client.storage(options)
    for (const balance of [1, 2]) {
      const states = await Promise.all(keys.map(storage.load))
      await set(storage, 'key-2', -1)
      const results = await Promise.all(
        keys.map((key, at) => storage.save(key, { ...states[at]!, balance: balance * at }).catch(() => 'rejected')),
      )
      expect(results).toEqual(['rejected', balance === 1 || 'rejected', false, ...Array(297).fill(true)])
      expect(await balancesOf(storage, keys)).toEqual([0, 1, -1, ...keys.map((_, at) => balance * at).slice(3)])
    }
  })

  it('accepts one write of each row from clients that save in opposite orders', async () => {
    const [options, keys] = [newTable(), [...keysOf(60), '"\\', '🙂', 'NULL']]
    const storages = [connect().storage(options), connect().storage(options)]
    for (const _version of [1, 2, 3]) {
      const rows = await Promise.all(keys.map(async (key) => [key, await storages[0]!.load(key)] as const))
      const winners = new Map<string, number[]>(keys.map((key) => [key, []]))
      const saves = storages.flatMap(({ save }, balance) =>
        (balance ? rows.toReversed() : rows).map(async ([key, state]) => {
          if (await save(key, { ...state, balance })) winners.get(key)!.push(balance)
        }),
      )
      await Promise.all(saves)
      expect((await balancesOf(storages[0]!, keys)).map((balance) => [balance])).toEqual([...winners.values()])
    }
  })
})

describe.each(Object.entries(sqliteDrivers))('sqliteStorage on %s', (name, connect) => {
  it.each(['a copy of the file', 'a database in memory'])('refuses a second host with %s', async (kind) => {
    const [options, [first, second]] = [newTable(), await startPair()]
    const [own, other] =
      kind === 'a copy of the file' ? [options.table, `${options.table}-copy`] : [':memory:', ':memory:']
    const client = connect({ database: own })
    await shardedState(first, 'accounts', { ...client.storage(options), methods })
    client.run('PRAGMA wal_checkpoint')
    if (own !== other) copyFileSync(fileOf(own), fileOf(other))
    const start = shardedState(second, 'accounts', { ...connect({ database: other }).storage(options), methods })
    await expect(start).rejects.toMatchObject(refusal('another database'))
  })

  it('serves a wrapped storage only if it is spread, and then refuses a host with another file', async () => {
    const [options, [first, second]] = [newTable(), await startPair()]
    const [own, other] = [0, 1].map((index) => connect({ database: `${options.table}-${index}` }).storage(options))
    const wrap = ({ load, save }: StateStorage<Account>): Pick<StateStorage<Account>, 'load' | 'save'> => ({
      load: (key) => load(key),
      save: (key, state) => save(key, state),
    })
    const remedy = '{ ...storage, load, save }'
    await expect(shardedState(first, 'bare', { ...wrap(own!), methods })).rejects.toMatchObject(refusal(remedy))
    for (const version of ['_etag', '_version']) {
      const hidden = await shardedState(first, version, { ...wrap(own!), version, methods })
      await expect(hidden.for('a').deposit(1)).rejects.toMatchObject({ ...refusal(remedy), code: 'LOAD_FAILED' })
    }
    const accounts = await shardedState(first, 'accounts', { ...own!, ...wrap(own!), methods })
    expect(await accounts.for('a').deposit(1)).toBe(1)
    const start = shardedState(second, 'accounts', { ...other!, ...wrap(other!), methods })
    await expect(start).rejects.toMatchObject(refusal('another database'))
  })

  it('serves no key from two hosts that start at once with a file each', async () => {
    const [options, nodes] = [newTable(), await startPair()]
    const starts = nodes.map((node, index) =>
      shardedState(node, 'accounts', {
        ...connect({ database: `${options.table}-${index}` }).storage(options),
        methods,
      }),
    )
    const hosts = await Promise.all(starts)
    for (const host of hosts) await expect.poll(() => host.metrics().shards).toBeGreaterThan(0)
    for (const key of keysOf(20)) await expect(hosts[0]!.for(key).deposit(1)).rejects.toThrow('another database')
  })

  it('rejects no save of two processes on one new file', async () => {
    const { table } = newTable()
    const program = join(import.meta.dirname, '../src/sqlite-writer.ts')
    const run = (prefix: string) =>
      promisify(execFile)(process.execPath, ['--conditions=@hearsay/source', program, name, fileOf(table), prefix])
    await Promise.all([run('a'), run('b')])
    const storage = connect({ database: table }).storage({ ...newTable(), table: 'accounts' })
    expect(await balancesOf(storage, ['a', 'b'])).toEqual([200, 200])
  })

  it('refuses a temporary table', async () => {
    const [client, options] = [connect(), newTable()]
    client.run(`CREATE TEMP TABLE ${options.table} (key text PRIMARY KEY, version bigint, etag text, state blob)`)
    await expect(client.storage(options).load('a')).rejects.toMatchObject(refusal('temporary'))
  })
})

describe.each(Object.entries(postgresDrivers))('postgresStorage on %s', (_name, connect) => {
  it('refuses an unlogged table', async () => {
    const options = newTable()
    await database.admin.query(postgresStorageSql(options.table).replace('TABLE', 'UNLOGGED TABLE'))
    const start = shardedState(await startNode(), 'accounts', { ...connect().storage(options), methods })
    await expect(start).rejects.toMatchObject(refusal('SET LOGGED'))
  })

  it('commits concurrent saves together and synchronously, and leaves the session as it was', async () => {
    const lax = await createDatabase('CREATE TABLE commits (id bigint, setting text)')
    const [options, keys] = [newTable(), keysOf(50)]
    await lax.admin.query(`ALTER DATABASE ${lax.name} SET synchronous_commit = off; ${postgresStorageSql(options.table)}
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        INSERT INTO commits VALUES (txid_current(), current_setting('synchronous_commit')); RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON ${options.table} INITIALLY DEFERRED
        FOR EACH ROW EXECUTE FUNCTION note()`)
    const client = connect({ database: lax.name })
    const storage = client.storage(options)
    const states = await Promise.all(keys.map(storage.load))
    for (const _ of ['insert', 'update']) await Promise.all(keys.map((key, at) => storage.save(key, states[at]!)))
    for (const balance of [1, 2]) await set(storage, 'alone', balance)
    await storage.delete('alone')
    const commits = await lax.column("SELECT setting || ' ' || count(*) FROM commits GROUP BY id, setting ORDER BY id")
    expect(commits).toEqual(['on 50', 'on 50', 'on 1', 'on 1', 'on 1'])
    expect(JSON.stringify(await client.run('SHOW synchronous_commit'))).toContain('"off"')
  })

  it.each([0, 1])('saves the other rows of a group while a row at version %i is locked', async (version) => {
    const [options, keys] = [newTable(), keysOf(10)]
    const storage = connect().storage(options)
    if (version) await Promise.all(keys.map((key) => set(storage, key, 0)))
    const states = await Promise.all(keys.map(storage.load))
    const other = await database.admin.connect()
    onTestFinished(() => other.release(true))
    await other.query(`BEGIN; INSERT INTO ${options.table} VALUES ('key-0', 1, '', '')
      ON CONFLICT (key) DO UPDATE SET version = 2`)
    const [locked, ...others] = keys.map((key, at) => storage.save(key, states[at]!))
    expect(await Promise.all(others)).toEqual(Array(9).fill(true))
    await other.query('ROLLBACK')
    expect(await locked).toBe(true)
  })
})

describe('postgresStorage', () => {
  it('loses no resolved call when a server with synchronous_commit = off crashes', async () => {
    const server = await startPostgres({ synchronous_commit: 'off', wal_writer_delay: '10s', fsync: 'off' })
    const pooler = await startPgBouncer(server.port)
    const [pool, later, options, keys] = [poolOf(pooler.port), poolOf(server.port), newTable(), keysOf(20)]
    onTestFinished(async () => {
      await Promise.all([pool.end(), later.end()])
      await pooler.stop('SIGKILL')
      await server.stop('SIGINT')
    })
    const accounts = await shardedState(await startNode(), 'accounts', { ...postgresStorage(pool, options), methods })
    for (let round = 0; round < 10; round++) await Promise.all(keys.map((key) => accounts.for(key).deposit(1)))
    await accounts.for('last').deposit(10)
    // Ends every process of the server at once, without writing the log's buffers.
    await server.stop('SIGQUIT')
    await server.start()
    await answers(server.port)
    expect(await balancesOf(postgresStorage(later, options), [...keys, 'last'])).toEqual(Array(21).fill(10))
  })

  it('keeps a ledger of three hosts exact while the server crashes under load', async () => {
    const server = await startPostgres({ synchronous_commit: 'off', wal_writer_delay: '10s', fsync: 'off' })
    const pools = [1, 2, 3].map(() => poolOf(server.port))
    onTestFinished(async () => {
      await Promise.all(pools.map((pool) => pool.end()))
      await server.stop('SIGINT')
    })
    const [network, keys] = [memoryNetwork(), keysOf(30)]
    const options = { table: 'ledger', initial: () => ({ ids: [] as number[] }) }
    const seeds: string[] = []
    const hosts = []
    for (const pool of pools) {
      const node = await startNode(network, [...seeds])
      seeds.push(node.address)
      hosts.push(
        await shardedState(node, 'ledger', {
          ...postgresStorage(pool, options),
          methods: { append: (ledger, id: number) => ledger.ids.push(id) },
        }),
      )
    }
    const resolved: number[] = []
    const unknown = new Set<number>()
    let [callCount, isStopped] = [0, false]
    const callers = hosts.flatMap((host) =>
      keysOf(10).map(async () => {
        while (!isStopped) {
          const id = callCount++
          try {
            await host.for(keys[id % keys.length]!).append(id)
            resolved.push(id)
          } catch (error) {
            if ((error as { code: string }).code === 'OUTCOME_UNKNOWN') unknown.add(id)
            await sleep(20)
          }
        }
      }),
    )
    const progress = () => expect.poll(() => resolved.length).toBeGreaterThan(resolved.length + 300)
    try {
      for (let crash = 0; crash < 3; crash++) {
        await progress()
        await server.stop('SIGQUIT')
        await server.start()
      }
      await progress()
    } finally {
      isStopped = true
      await Promise.all(callers)
    }
    const stored = (await Promise.all(keys.map(postgresStorage(pools[0]!, options).load))).flatMap(({ ids }) => ids)
    expect(resolved.length).toBeLessThan(callCount)
    expect(new Set(stored).size).toBe(stored.length)
    expect(stored.filter((id) => !unknown.has(id)).sort()).toEqual(resolved.sort())
  })

  it('serves two hosts whose role has only the documented grants', async () => {
    const [options, nodes] = [newTable(), await startPair()]
    await database.admin.query(`CREATE ROLE narrow LOGIN; ${postgresStorageSql(options.table)}
      GRANT SELECT, INSERT, UPDATE ON ${options.table} TO narrow`)
    const start = (node: (typeof nodes)[0]) =>
      shardedState(node, 'accounts', { ...pgClient({ user: 'narrow' }).storage(options), methods })
    const accounts = await start(nodes[0])
    await start(nodes[1])
    for (const balance of [1, 2])
      expect(await Promise.all(keysOf(20).map((key) => accounts.for(key).deposit(1)))).toEqual(Array(20).fill(balance))
    await expect(accounts.delete('key-0')).rejects.toThrow('permission denied')
    await database.admin.query(`GRANT DELETE ON ${options.table} TO narrow`)
    await accounts.delete('key-0')
    expect(await database.column(`SELECT key FROM ${options.table}`)).toHaveLength(19)
  })

  it('starts a host while its database is down, and serves nothing from it if it is another', async () => {
    const [options, [first, second], other] = [newTable(), await startPair(), await createDatabase()]
    const accounts = await shardedState(first, 'accounts', { ...postgresStorage(database.admin, options), methods })
    await Promise.all(keysOf(50).map((key) => accounts.for(key).deposit(1)))
    await Promise.all(keysOf(50).map(accounts.unload))
    let isDown = true
    const query = (statement: pg.QueryConfig) =>
      isDown ? Promise.reject(new Error('connection refused')) : other.admin.query(statement)
    const late = await shardedState(second, 'accounts', { ...postgresStorage({ query }, options), methods })
    await expect.poll(() => late.metrics().shards).toBeGreaterThan(0)
    isDown = false
    const outcomes = await Promise.all(
      keysOf(50).map((key) =>
        accounts
          .for(key)
          .deposit(1)
          .catch(({ code }) => code),
      ),
    )
    expect(outcomes.filter((outcome) => outcome !== 2 && outcome !== 'LOAD_FAILED')).toEqual([])
    expect(outcomes).toContain('LOAD_FAILED')
    await second.leave()
    expect(await accounts.for(keysOf(50)[outcomes.indexOf('LOAD_FAILED')]!).deposit(1)).toBe(2)
  })
})

describe('delete without the ready-made storage', () => {
  const load = () => ({ balance: 0 })

  it('removes the copy of a state without save', async () => {
    const accounts = await shardedState(await startNode(), 'accounts', { load, methods })
    await accounts.for('a').deposit(5)
    await accounts.delete('a')
    expect(await accounts.for('a').deposit(1)).toBe(1)
  })

  it('rejects if there is save but no delete option', async () => {
    const { delete: _, ...storage } = postgresStorage(database.admin, newTable())
    const accounts = await shardedState(await startNode(), 'accounts', { ...storage, methods })
    await accounts.for('a').deposit(5)
    await expect(accounts.delete('a')).rejects.toMatchObject({ code: 'UNKNOWN_METHOD' })
    expect(await accounts.for('a').deposit(1)).toBe(6)
  })
})
