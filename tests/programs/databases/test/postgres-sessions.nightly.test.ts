// Goal: neither the load on the application's pool nor the session state of its connections affects leases in
// PostgreSQL.
import { setTimeout as sleep } from 'node:timers/promises'
import { createLeases, fencedTransaction, postgresLeases, postgresLeasesSql } from '@hearsay/lease'
import { answers, poolOf, startPostgres } from '@hearsay/test-kit/servers/postgres.ts'
import type pg from 'pg'
import { describe, expect, it } from 'vitest'
import { ask, collectingLogger, releasedPostgres, signal, usePostgres } from '../src/postgres-fixture.ts'

const createDatabase = usePostgres()
const SCHEMAS = "SELECT schemaname FROM pg_tables WHERE tablename = 'hearsay_leases' ORDER BY 1"
const wrapped = (pool: pg.Pool) => ({ connect: () => pool.connect() })
/** A request that is abandoned, as a holder does after a fifth of the duration. */
const impatient = (lease: string) => ({ ...ask(lease, 'a', 1000), signal: AbortSignal.timeout(300) })

describe.concurrent('the PostgreSQL store under connection contention', () => {
  it.each([1, 10])(
    'renews and releases a lease while all %i connections of the application pool are busy',
    async (max) => {
      const database = await createDatabase()
      const pool = database.open({ max })
      await using one = createLeases({ store: postgresLeases(pool), durationMs: 2000, logger: false })
      await using two = createLeases({ store: postgresLeases(database.open()), durationMs: 2000, logger: false })
      const blocker = await database.admin.connect()
      await blocker.query('SELECT pg_advisory_lock(1)')
      const held = await one.hold('job')
      // No connection of the pool becomes free until the blocker ends.
      const backlog = Array.from({ length: 30 }, () => pool.query('SELECT pg_advisory_xact_lock_shared(1)'))
      try {
        const next = two.hold('job')
        expect(await Promise.race([next, sleep(3000, 'waiting')])).toBe('waiting')
        expect(held.isHeld).toBe(true)
        await held.release()
        const unreleased = `SELECT 1 FROM hearsay_leases WHERE fence = ${held.fence} AND holder IS NOT NULL`
        expect(await database.column(unreleased)).toEqual([])
        expect((await next).fence).toBeGreaterThan(held.fence)
        expect(pool.waitingCount).toBe(30 - max)
      } finally {
        blocker.release(true)
        await Promise.all(backlog)
      }
    },
  )

  it('renews a lease while a fenced transaction occupies the only pool connection', async () => {
    const pool = (await createDatabase()).open({ max: 1 })
    await using leases = createLeases({ store: postgresLeases(pool), durationMs: 2000 })
    const slow = (client: pg.PoolClient) => client.query('SELECT pg_sleep(2.5)').then(() => 'committed')
    expect(await leases.run('job', (lease) => fencedTransaction(pool, lease, slow))).toBe('committed')
  })

  it('renews a lease while its other acquisitions wait for locks', async () => {
    const database = await createDatabase()
    const store = postgresLeases(database.open())
    const { fence } = await store.acquire(ask('held', 'a'))
    await store.acquire(ask('locked', 'a'))
    await store.release(ask('locked', 'a'))
    const blocker = await database.admin.connect()
    await blocker.query("BEGIN; SELECT FROM hearsay_leases WHERE name = 'locked' FOR KEY SHARE")
    const waiting = Array.from({ length: 20 }, (_, index) => store.acquire(ask('locked', `${index}`, 600_000)))
    const renewal = store.renew({ ...ask('held', 'a'), fence })
    expect(await Promise.race([renewal, ...waiting])).toMatchObject({ holder: 'a', fence })
    blocker.release(true)
    await Promise.all(waiting)
  })

  it('borrows a pool connection when the server allows no more, and warns if the pool is exhausted', async () => {
    const database = await createDatabase(
      'CREATE ROLE limited LOGIN CONNECTION LIMIT 1; GRANT ALL ON SCHEMA public TO limited',
    )
    const pool = database.open({ user: 'limited', max: 1 })
    await pool.query('SELECT')
    const logger = collectingLogger()
    const store = postgresLeases(pool, { logger })
    expect((await store.acquire(ask('job', 'a'))).holder).toBe('a')
    const client = await pool.connect()
    await expect(store.acquire(impatient('job'))).rejects.toThrow()
    client.release()
    expect(logger.warnings).toMatchObject([
      { code: 'HEARSAY_LEASE_POOL_BUSY', message: expect.stringContaining("shares the application's pool") },
    ])
  })

  it('warns that PgBouncer is the cause when a request times out in its queue', async () => {
    const database = await createDatabase()
    const pool = database.open({ port: database.poolerPort })
    const logger = collectingLogger()
    const store = postgresLeases(pool, { logger })
    await store.acquire(ask('job', 'a'))
    const clients = await Promise.all(Array.from({ length: 5 }, () => pool.connect()))
    for (const client of clients) await client.query('BEGIN')
    await expect(store.acquire(impatient('job'))).rejects.toThrow()
    for (const client of clients) client.release(true)
    expect(logger.warnings).toMatchObject([
      { code: 'HEARSAY_LEASE_POOL_BUSY', message: expect.stringContaining('through a pooler') },
    ])
  })
})

describe.concurrent('the PostgreSQL store with application session settings', () => {
  const TENANTS = `CREATE SCHEMA tenant_a; CREATE SCHEMA tenant_b;
    CREATE TABLE tenant_a.writes (who text); GRANT ALL ON SCHEMA tenant_a TO PUBLIC; GRANT ALL ON tenant_a.writes TO PUBLIC`

  it.each(['direct', 'pooler', 'pooler with hooks'])(
    'ignores the search path, role and transaction defaults set on a connection: %s',
    async (route) => {
      const database = await createDatabase(TENANTS)
      const role = `tenant_of_${database.name}`
      await database.admin.query(`CREATE ROLE ${role}`)
      const open = async (tenant: string): Promise<pg.Pool> => {
        const pool = database.open({ max: 1, port: route === 'direct' ? database.port : database.poolerPort })
        if (route === 'pooler with hooks') pool.on('connect', (client) => client.query("SET application_name = 'app'"))
        await pool.query(`SET search_path = ${tenant}; SET ROLE ${role}; SET default_transaction_read_only = on;
        SET default_transaction_isolation = serializable; SET lock_timeout = 1`)
        return pool
      }
      const [a, b] = [await open('tenant_a'), database.open()]
      const { fence } = await postgresLeases(a).acquire(ask('job', 'a'))
      const insert = (client: pg.PoolClient) => client.query('INSERT INTO writes VALUES (current_user)')
      await fencedTransaction(a, { name: 'job', fence }, insert)
      expect(await database.column('SELECT who FROM tenant_a.writes')).toEqual([role])
      for (const pool of [b, await open('tenant_b')])
        expect(await postgresLeases(pool).acquire(ask('job', 'b'))).toMatchObject({ holder: 'a', fence })
      expect(await database.column(SCHEMAS)).toEqual(['public'])
    },
  )

  it('ignores the search path set on a connection of a wrapped pool', async () => {
    const database = await createDatabase(TENANTS)
    const holders = []
    for (const tenant of ['tenant_a', 'tenant_b']) {
      const pool = database.open({ max: 1 })
      await pool.query(`SET search_path = ${tenant}`)
      holders.push((await postgresLeases(wrapped(pool)).acquire(ask('job', tenant))).holder)
    }
    expect([holders, await database.column(SCHEMAS)]).toEqual([['tenant_a', 'tenant_a'], ['public']])
  })

  it('is not affected by the statement timeout or the type parsers of the pool', async () => {
    const database = await createDatabase(postgresLeasesSql())
    const types = { getTypeParser: () => () => 'parsed by the application' }
    const pool = database.open({ statement_timeout: 100, types })
    const blocker = await database.admin.connect()
    await blocker.query('BEGIN; LOCK hearsay_leases')
    const acquiring = postgresLeases(pool).acquire(ask('job', 'a'))
    await Promise.race([acquiring, sleep(500)])
    blocker.release(true)
    const { holder, fence } = await acquiring
    expect([holder, await fencedTransaction(pool, { name: 'job', fence }, async () => 'done')]).toEqual(['a', 'done'])
  })

  it('respects a read-only default that an operator has configured', async () => {
    const database = await createDatabase(postgresLeasesSql())
    await database.admin.query(`ALTER DATABASE ${database.name} SET default_transaction_read_only = on`)
    await expect(postgresLeases(database.open()).acquire(ask('job', 'a'))).rejects.toMatchObject({
      cause: { code: '25006' },
    })
  })

  it.each(['listener', 'onConnect', 'wrapped'])(
    'finds the table that release 46ded5b created on the search path set by a hook: %s',
    async (hook) => {
      const database = await createDatabase('CREATE SCHEMA app')
      const setPath = (client: pg.ClientBase) => client.query('SET search_path = app')
      const open = () =>
        hook === 'onConnect' ? database.open({ onConnect: setPath }) : database.open().on('connect', setPath)
      const { fence } = await (await releasedPostgres()).postgresLeases(open()).acquire(ask('job', 'released'))
      const store = postgresLeases(hook === 'wrapped' ? wrapped(open()) : open())
      expect(await store.acquire(ask('job', 'new'))).toMatchObject({ holder: 'released', fence })
      expect(await database.column(SCHEMAS)).toEqual(['app'])
    },
  )

  it('keeps using the existing table after a schema is added earlier in the search path, and ignores a table outside it', async () => {
    const database = await createDatabase()
    await postgresLeases(database.open()).acquire(ask('job', 'early'))
    await database.admin.query(
      `CREATE SCHEMA postgres; CREATE SCHEMA tenant; ${postgresLeasesSql('tenant.hearsay_leases')}`,
    )
    const late = postgresLeases(database.open())
    for (const holder of ['late', 'later']) expect((await late.acquire(ask('job', holder))).holder).toBe('early')
  })
})

describe.concurrent('a fenced transaction', () => {
  const LEVELS = ['read committed', 'repeatable read', 'serializable'] as const

  it('does not conflict with renewals when the default isolation level is serializable', async () => {
    const database = await createDatabase('CREATE TABLE writes (n int)')
    const pool = database.open({ options: '-c default_transaction_isolation=serializable' })
    const store = postgresLeases(pool)
    const { fence } = await store.acquire(ask('job', 'a'))
    // A reader of the work's table makes the transaction a pivot if the renewal takes part in conflict detection.
    await fencedTransaction(pool, { name: 'job', fence }, async (client) => {
      await store.renew({ ...ask('job', 'a'), fence })
      await client.query('INSERT INTO writes VALUES (1)')
      await pool.query('SELECT FROM writes')
    })
    expect(await database.column('SELECT n FROM writes')).toEqual([1])
  })

  it.each(LEVELS)('runs at the isolation level %s during concurrent renewals', async (isolation) => {
    const pool = (await createDatabase()).open()
    const store = postgresLeases(pool)
    const { fence } = await store.acquire(ask('job', 'a'))
    const show = async (client: pg.PoolClient) => (await client.query('SHOW transaction_isolation')).rows[0]
    for (let round = 0; round < 30; round++) {
      const transaction = fencedTransaction(pool, { name: 'job', fence }, show, { isolation })
      const [level] = await Promise.all([transaction, store.renew({ ...ask('job', 'a'), fence })])
      expect(level).toEqual({ transaction_isolation: isolation })
    }
  })

  it.each(LEVELS)(
    'at the isolation level %s rejects a holder that was replaced after the snapshot',
    async (isolation) => {
      const database = await createDatabase()
      const store = postgresLeases(database.open())
      const { fence } = await store.acquire(ask('job', 'a'))
      // The takeover happens between the start of the transaction and its lock, the first statement with parameters.
      const pool = database.open().on('acquire', (client) => {
        const query = client.query.bind(client) as (text: string, values?: unknown[]) => Promise<unknown>
        client.query = (async (text: string, values?: unknown[]) => {
          if (values) {
            await store.renew({ ...ask('job', 'a'), fence })
            await store.release({ lease: 'job', holder: 'a', signal })
            await store.acquire(ask('job', 'b'))
          }
          return query(text, values)
        }) as never
      })
      const transaction = fencedTransaction(pool, { name: 'job', fence }, async () => 'committed', { isolation })
      await expect(transaction).rejects.toMatchObject({ code: 'LOST' })
    },
  )

  it('rejects an unknown isolation level', async () => {
    const options = { isolation: 'snapshot' as never }
    const transaction = fencedTransaction(
      (await createDatabase()).admin,
      { name: 'a', fence: 1 },
      async () => {},
      options,
    )
    await expect(transaction).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringMatching(/isolation must be/),
    })
  })
})

it('keeps an acquisition and a renewal across a server crash with synchronous_commit = off', async () => {
  const server = await startPostgres({ synchronous_commit: 'off', wal_writer_delay: '10s' })
  const pool = poolOf(server.port)
  const crash = async (): Promise<void> => {
    await server.stop('SIGQUIT')
    await server.start()
    await answers(server.port)
  }
  try {
    await pool.query(`SET LOCAL synchronous_commit = on; ${postgresLeasesSql()}`)
    const store = postgresLeases(pool)
    const { fence } = await store.acquire(ask('job', 'a'))
    await crash()
    expect(await store.acquire(ask('job', 'b'))).toMatchObject({ holder: 'a', fence })
    await store.renew({ ...ask('job', 'a'), fence })
    await crash()
    expect((await pool.query('SELECT renewals::int FROM hearsay_leases')).rows).toEqual([{ renewals: 1 }])
  } finally {
    await pool.end()
    await server.stop('SIGINT')
  }
})
