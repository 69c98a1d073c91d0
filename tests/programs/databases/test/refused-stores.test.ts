// Goal: a server on which a lease could have two holders is refused, with the remedy.
import { createLeases, fencedTransaction, postgresLeases, postgresLeasesSql, redisLeases } from '@hearsay/lease'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { answers, poolOf, startStandby } from '@hearsay/test-kit/servers/postgres.ts'
import { startRedis } from '@hearsay/test-kit/servers/redis.ts'
import { Redis } from 'ioredis'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ask, PATIENTLY, usePostgres } from '../src/postgres-fixture.ts'

const refusal = (remedy: RegExp) => ({ code: 'STORE_UNUSABLE', message: expect.stringMatching(remedy) })

describe('Redis', () => {
  async function connect(...options: string[]): Promise<Redis> {
    const server = await startRedis(...options)
    const client = new Redis(server.port, HOST, { enableReadyCheck: false })
    onTestFinished(async () => {
      client.disconnect()
      await server.stop()
    })
    return client
  }

  it('is refused with an evicting policy, even if it denies CONFIG', async () => {
    const client = await connect('--maxmemory-policy', 'allkeys-lru', '--rename-command', 'CONFIG', '')
    await using leases = createLeases({ store: redisLeases(client), durationMs: 1000, logger: false })
    const expected = refusal(/allkeys-lru.*`noeviction`/)
    await expect(leases.run('job', () => {})).rejects.toMatchObject(expected)
    await expect(leases.runOnce('job', () => {}, { everyMs: 60_000 })).rejects.toMatchObject(expected)
  })

  it.each([
    ['--user', 'default', 'on', 'nopass', '~*', '&*', '+@all', '-@dangerous'],
    ['--rename-command', 'INFO', ''],
  ])('is refused if its policy cannot be read: %s', async (...flags) => {
    const store = redisLeases(await connect(...flags))
    await expect(store.acquire(ask('job', 'a'))).rejects.toMatchObject(refusal(/`\+info`/))
  })

  it('is refused for as long as a later policy can evict leases, but still releases them', async () => {
    const client = await connect('--maxmemory-policy', 'volatile-lru')
    const store = redisLeases(client)
    const request = ask('job', 'a', 100)
    await vi.waitUntil(async () => (await store.acquire(request)).holder === 'a', PATIENTLY)
    const { fence } = await store.read(request)
    for (const policy of ['allkeys-lru', 'allkeys-lfu', 'allkeys-random']) {
      await client.config('SET', 'maxmemory-policy', policy)
      await expect(store.acquire(ask('other', 'b', 100))).rejects.toMatchObject(refusal(/`noeviction`/))
      await expect(store.renew({ ...request, fence })).rejects.toMatchObject(refusal(/`noeviction`/))
    }
    await store.release(request)
    await client.config('SET', 'maxmemory-policy', 'noeviction')
    expect(await store.acquire(ask('job', 'b', 100))).toMatchObject({ holder: 'b' })
  })

  it.each(['yes', 'no'])('is refused as a replica with replica-read-only %s, except in a failover', async (value) => {
    const [primary, client] = [await connect(), await connect('--replica-read-only', value)]
    const earlier = redisLeases(client)
    await earlier.acquire(ask('job', 'a'))
    await client.replicaof(HOST, primary.options.port!)
    await expect(redisLeases(client).acquire(ask('job', 'b'))).rejects.toMatchObject(refusal(/connect to the primary/))
    await expect(earlier.acquire(ask('job', 'a'))).rejects.toMatchObject({ name: 'ReplyError' })
  })
})

describe('PostgreSQL', () => {
  const createDatabase = usePostgres()

  it('is refused with two lease tables on the search path, until one is named or dropped', async () => {
    const database = await createDatabase(
      `CREATE SCHEMA app; ${postgresLeasesSql('app.hearsay_leases')} ${postgresLeasesSql('public.hearsay_leases')}`,
    )
    const pool = database.open({ options: '-c search_path=app,public' })
    await using leases = createLeases({ store: postgresLeases(pool) })
    const expected = refusal(/schemas app, public.*`table: 'app.hearsay_leases'`/)
    await expect(leases.run('job', () => {})).rejects.toMatchObject(expected)
    await expect(fencedTransaction(pool, { name: 'job', fence: 1 }, async () => {})).rejects.toMatchObject(expected)
    const named = postgresLeases(pool, { table: 'app.hearsay_leases' })
    for (const store of [named, postgresLeases(database.open())])
      expect(await store.acquire(ask('other', 'a'))).toMatchObject({ holder: 'a' })
    await database.admin.query('DROP TABLE public.hearsay_leases')
    expect(await leases.run('job', () => 'done')).toBe('done')
  })

  it('is refused with an unlogged table, until the remedy is applied', async () => {
    const database = await createDatabase(`${postgresLeasesSql()} ALTER TABLE hearsay_leases SET UNLOGGED`)
    await using leases = createLeases({ store: postgresLeases(database.open()) })
    const error = await leases.run('job', () => new Error('ran')).catch((error: Error) => error)
    expect(error).toMatchObject(refusal(/unlogged/))
    await database.admin.query(/`(ALTER[^`]+)`/.exec(error.message)![1]!)
    expect(await leases.run('job', () => 'done')).toBe('done')
  })

  it('is refused as a standby', async () => {
    const database = await createDatabase(postgresLeasesSql())
    const standby = await startStandby(database.port)
    const pool = poolOf(standby.port, { database: database.name })
    onTestFinished(async () => {
      await pool.end()
      await standby.stop('SIGINT')
    })
    await answers(standby.port)
    await expect(postgresLeases(pool).acquire(ask('job', 'a'))).rejects.toMatchObject(refusal(/connect to a primary/))
  })

  it('is refused if it is read-only, except in a failover', async () => {
    const database = await createDatabase()
    const earlier = postgresLeases(database.open())
    await earlier.acquire(ask('job', 'a'))
    await database.admin.query(`ALTER DATABASE ${database.name} SET default_transaction_read_only = on`)
    await database.admin.query(
      'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()',
    )
    const later = postgresLeases(database.open())
    await expect(later.acquire(ask('job', 'b'))).rejects.toMatchObject(refusal(/connect to a primary/))
    await vi.waitFor(() => expect(earlier.acquire(ask('job', 'a'))).rejects.toMatchObject({ code: '25006' }), PATIENTLY)
  })
})
