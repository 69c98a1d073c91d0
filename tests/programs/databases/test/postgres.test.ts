// Goal: leases work in a real PostgreSQL, even when its tables are shared, its clock is wrong, or it is unreachable.
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import * as lease from '@hearsay/lease'
import {
  createLeases,
  fencedTransaction,
  type HeldLease,
  type LeaseStore,
  postgresLeases,
  postgresLeasesSql,
} from '@hearsay/lease'
import { leaseStoreTests } from '@hearsay/lease/test-kit'
import { HOST, type ServerProcess } from '@hearsay/test-kit/processes/programs.ts'
import { startNetwork } from '@hearsay/test-kit/servers/cut-network.ts'
import {
  answers,
  poolOf,
  startPgBouncer,
  startPostgres,
  startWithClock,
  USER,
} from '@hearsay/test-kit/servers/postgres.ts'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { keepsHolderWhileClockIsSet } from '../src/clock.ts'
import { runSample } from '../src/readme.ts'

let server: ServerProcess
let admin: pg.Pool
const pools: pg.Pool[] = []
const open = (options: pg.PoolConfig = {}, port = server.port): pg.Pool => {
  const pool = poolOf(port, options)
  pools.push(pool)
  return pool
}
const { signal } = new AbortController()
const ask = (lease: string, holder: string, durationMs = 30_000) => ({ lease, holder, durationMs, signal })

beforeAll(async () => {
  server = await startPostgres()
  admin = open()
})
afterAll(async () => {
  // After a test that failed, a pool may wait for a client for ever.
  await Promise.race([Promise.all(pools.map((pool) => pool.end())), sleep(5000)])
  await server.stop('SIGINT')
})

describe.concurrent('the PostgreSQL lease store', () => {
  for (const { name, run } of leaseStoreTests({ open: () => postgresLeases(open()), shortestMs: 300 })) it(name, run)
})

it('the README sample for PostgreSQL runs', async () => {
  process.env.DATABASE_URL = `postgres://${USER}@${HOST}:${server.port}/postgres`
  class Pool extends pg.Pool {
    constructor(options: pg.PoolConfig) {
      super(options)
      pools.push(this)
    }
  }
  await runSample('PostgreSQL', { '@hearsay/lease': lease, pg: { default: { Pool } } })
  expect((await admin.query('SELECT FROM reports')).rowCount).toBe(1)
})

describe('the lease table', () => {
  it('is created once when a hundred stores start concurrently', async () => {
    const table = 'made_together'
    const stores = Array.from({ length: 100 }, () => postgresLeases(open({ max: 1 }), { table }))
    const states = await Promise.all(stores.map((store, index) => store.acquire(ask('nightly', `holder-${index}`))))
    expect(states.filter(({ holder }, index) => holder === `holder-${index}`)).toHaveLength(1)
    const holders = new Set(states.flatMap(({ holder }) => holder ?? []))
    expect(holders.size).toBe(1)
    await Promise.all(pools.splice(-100).map((pool) => pool.end()))
  })

  it('can be schema-qualified, and have any name', async () => {
    await admin.query('CREATE SCHEMA "Größe"')
    for (const table of ['Größe.a "b" \'c\' $1', 'select']) {
      const { fence } = await postgresLeases(open(), { table }).acquire(ask('nightly', 'a'))
      const seen = await postgresLeases(open(), { table }).read({ lease: 'nightly', signal })
      expect(seen).toMatchObject({ holder: 'a', fence })
    }
    expect(() => postgresLeases(admin, { table: 'x'.repeat(64) })).toThrow(/each part of table must have 1 to 63 bytes/)
    expect(() => postgresLeases(new pg.Client() as never)).toThrow('pool must be a `Pool` of `pg`, not a `Client`')
    expect(() => postgresLeases(admin, { table: 'a.b.c' })).toThrow(expect.objectContaining({ code: 'CONFIG_INVALID' }))
  })

  it('is independent of a table with the same name in another schema', async () => {
    await admin.query('CREATE SCHEMA one; CREATE SCHEMA two')
    const storeIn = (schema: string) => postgresLeases(open({ options: `-c search_path=${schema}` }), { logger: false })
    const [one, two] = [storeIn('one'), storeIn('two')]
    const heard: (string | undefined)[] = []
    const stop = new AbortController()
    const watching = one.watch!('nightly', ({ holder }) => heard.push(holder), stop.signal)
    await expect.poll(() => heard).toEqual([undefined])
    expect((await two.acquire(ask('nightly', 'in two'))).holder).toBe('in two')
    expect((await one.acquire(ask('nightly', 'in one'))).holder).toBe('in one')
    await expect.poll(() => heard).toEqual([undefined, 'in one'])
    stop.abort()
    await watching
    await admin.query('DROP SCHEMA one, two CASCADE')
  })

  const unusable = (message: string | RegExp) => ({ code: 'STORE_UNUSABLE', message: expect.stringMatching(message) })
  const run = (store: LeaseStore, name = 'nightly') =>
    createLeases({ store, logger: false }).run(name, () => 'done', { waitMs: 5000 })

  it('is reported as unusable if the user or the database does not exist', async () => {
    for (const options of [{ user: 'nobody' }, { database: 'nowhere' }])
      await expect(run(postgresLeases(open(options)))).rejects.toMatchObject(unusable(/check the user, password/))
  })

  it('is reported as unusable if the password is missing or the pool was ended', async () => {
    const file = (await admin.query('SHOW hba_file')).rows[0].hba_file
    writeFileSync(file, `host all locked ${HOST}/32 scram-sha-256\n${readFileSync(file)}`)
    await admin.query("CREATE ROLE locked LOGIN PASSWORD 'right'")
    await admin.query('SELECT pg_reload_conf()')
    const store = (password?: string) => postgresLeases(open({ user: 'locked', password }))
    // The server reloads its configuration asynchronously.
    const refusal = () => store('wrong').read({ lease: 'nightly', signal }).catch(String)
    await expect.poll(refusal).toMatch(/password authentication failed.*: check the user, password/)
    await expect(run(store())).rejects.toMatchObject(unusable(/: check the user, password and database of the pool$/))
    const pool = poolOf(server.port)
    await pool.end()
    await expect(run(postgresLeases(pool))).rejects.toMatchObject(
      unusable(/: call `leases.close\(\)` before `pool.end/),
    )
  })

  it.each([
    ['other columns', 'CREATE TABLE misfit (id int PRIMARY KEY)'],
    ['no key', 'CREATE TABLE misfit (name text, holder text, fence bigint, duration interval, expires_at timestamptz)'],
    ['columns of another type', 'CREATE TABLE misfit (name int PRIMARY KEY, holder text, fence text, expires_at text)'],
    ['an extra NOT NULL column', `${postgresLeasesSql('misfit')} ALTER TABLE misfit ADD owner text NOT NULL`],
    ['a view in its place', 'CREATE VIEW misfit AS SELECT 1 AS name'],
  ])('is reported as unusable if it has %s', async (_, sql) => {
    await admin.query(sql)
    const advice =
      /^PostgreSQL cannot keep leases in the table misfit \(.+\): it must match the definition from `postgresLeasesSql\(\)`/
    await expect(run(postgresLeases(open(), { table: 'misfit' }))).rejects.toMatchObject(unusable(advice))
    await admin.query(`DROP ${sql.startsWith('CREATE VIEW') ? 'VIEW' : 'TABLE'} misfit`)
  })

  it('can be created in advance for a role that may not create tables', async () => {
    await admin.query('CREATE ROLE service LOGIN; CREATE SCHEMA ops; GRANT USAGE ON SCHEMA ops TO service')
    const store = postgresLeases(open({ user: 'service' }), { table: 'ops.leases' })
    await expect(run(store)).rejects.toMatchObject(unusable(/let the owner of the database run the SQL/))
    await admin.query(postgresLeasesSql('ops.leases'))
    await expect(run(store)).rejects.toMatchObject(unusable(/grant SELECT, INSERT and UPDATE on it/))
    await admin.query('GRANT SELECT, INSERT, UPDATE ON ops.leases TO service')
    expect(await run(store)).toBe('done')
    const elsewhere = postgresLeases(open(), { table: 'nowhere.leases' })
    await expect(run(elsewhere)).rejects.toMatchObject(unusable(/create its schema first/))
  })

  it('rejects lease names that it cannot store', async () => {
    const store = postgresLeases(open())
    for (const name of ['a\0b', 'x'.repeat(201), '', 'half \ud83d'])
      await expect(run(store, name)).rejects.toMatchObject({ code: 'NAME_INVALID' })
    await admin.query("CREATE DATABASE latin TEMPLATE template0 ENCODING 'LATIN1' LC_COLLATE 'C' LC_CTYPE 'C'")
    const latin = postgresLeases(open({ database: 'latin' }))
    expect(await run(latin, 'Größe')).toBe('done')
    await expect(run(latin, '夜')).rejects.toMatchObject(unusable(/use only characters of the database's encoding/))
  })
})

describe('fencing', () => {
  it('tokens keep increasing after a row, all rows or the table are deleted', async () => {
    const store = postgresLeases(open(), { table: 'lost' })
    let last = 0
    for (const sql of ["DELETE FROM lost WHERE name = 'nightly'", 'TRUNCATE lost', 'DROP TABLE lost', 'SELECT 1']) {
      const { fence } = await store.acquire(ask('nightly', 'a'))
      expect(fence).toBeGreaterThan(last)
      last = fence
      await admin.query(sql)
    }
  })

  it('tokens increase under every default isolation level', async () => {
    for (const level of ['serializable', 'repeatable read']) {
      const options = `-c default_transaction_isolation=${level.replace(' ', '\\ ')}`
      const stores = Array.from({ length: 10 }, () => postgresLeases(open({ options, max: 2 })))
      for (let round = 0, last = 0; round < 5; round++) {
        const states = await Promise.all(stores.map((store, index) => store.acquire(ask(level, `${round}-${index}`))))
        const won = states.filter(({ holder }, index) => holder === `${round}-${index}`)
        expect(won).toHaveLength(1)
        expect(won[0]!.fence).toBeGreaterThan(last)
        last = won[0]!.fence
        await stores[0]!.release({ lease: level, holder: won[0]!.holder!, signal })
      }
    }
  })

  it('rejects the transaction of a former holder, and makes a new holder wait for an open one', async () => {
    const store = postgresLeases(open())
    const pool = open()
    await pool.query('CREATE TABLE writes (fence bigint)')
    const written = async () =>
      (await pool.query<{ fence: string }>('SELECT fence FROM writes')).rows.map(({ fence }) => Number(fence))
    /** Writes in a fenced transaction, and waits for `end` before it commits. */
    const write = (fence: number, end: Promise<unknown>, options = {}) => {
      let begun = () => {}
      const hasBegun = new Promise<void>((resolve) => {
        begun = resolve
      })
      const work = async (client: pg.PoolClient) => {
        await client.query('INSERT INTO writes VALUES ($1)', [fence])
        begun()
        await end
      }
      const ended = fencedTransaction(pool, { name: 'fenced', fence }, work, options)
      return { begun: Promise.race([hasBegun, ended.catch(() => {})]), ended }
    }
    const former = await store.acquire(ask('fenced', 'a'))
    let finish = () => {}
    const isFinished = new Promise<void>((resolve) => {
      finish = resolve
    })
    const writing = write(former.fence, isFinished)
    await writing.begun
    // The open transaction blocks neither the holder's renewal nor other acquisition attempts.
    const renewed = await store.renew({ ...ask('fenced', 'a'), fence: former.fence })
    expect(renewed.fence).toBe(former.fence)
    expect((await store.acquire(ask('fenced', 'b'))).holder).toBe('a')
    await store.release({ lease: 'fenced', holder: 'a', signal })

    // The lease is released while the transaction is open. An acquisition that times out must not succeed later.
    await expect(store.acquire(ask('fenced', 'gone', 1000))).rejects.toThrow(
      'a transaction of the former holder is still open',
    )
    const next = store.acquire(ask('fenced', 'b'))
    expect(await Promise.race([next, sleep(100, 'nobody')])).toBe('nobody')
    finish()
    await writing.ended
    const { holder, fence } = await next
    expect([holder, fence > former.fence, await written()]).toEqual(['b', true, [former.fence]])
    await expect(write(former.fence, sleep(0)).ended).rejects.toMatchObject({ code: 'LOST' })

    const third = postgresLeases(open())
    expect((await third.read({ lease: 'fenced', signal })).holder).toBe('b')
    await store.renew({ ...ask('fenced', 'b', 1000), fence })
    await third.read({ lease: 'fenced', signal })
    // A process that is paused inside its transaction blocks other holders only for a limited time.
    const still = write(fence, sleep(3000), { idleMs: 1500 })
    await still.begun
    await sleep(1100)
    expect(await third.acquire(ask('fenced', 'c'))).toMatchObject({ holder: 'c' })
    await expect(still.ended).rejects.toThrow()
    expect(await written()).toEqual([former.fence])
  })

  it('rejects a lease that is not in the same table', async () => {
    await postgresLeases(open()).acquire(ask('elsewhere', 'a'))
    for (const [lease, message] of [
      [{ name: 'in Redis', fence: 1 }, /^the table hearsay_leases has no lease in Redis: pass/],
      [1, /^the table hearsay_leases has no lease undefined: pass the lease that `run` provides/],
      [Promise.resolve(), /^fencedTransaction: the lease is a promise: await it first$/],
    ] as const)
      await expect(fencedTransaction(open(), lease as HeldLease, async () => {})).rejects.toMatchObject({
        code: 'CONFIG_INVALID',
        message: expect.stringMatching(message),
      })
  })

  it('rejects a transaction with advice when it is idle for longer than idleMs', async () => {
    const { fence } = await postgresLeases(open()).acquire(ask('idle', 'a'))
    const work = async (client: pg.PoolClient) => {
      await sleep(300)
      await client.query('SELECT 1')
    }
    await expect(fencedTransaction(open(), { name: 'idle', fence }, work, { idleMs: 100 })).rejects.toThrow(
      'the server ended the transaction, because it was idle for 100 ms: do slow work before it, or raise `idleMs`',
    )
  })

  it('rejects an unknown transaction option', async () => {
    const ended = fencedTransaction(admin, { name: 'a', fence: 1 }, async () => {}, { idleMS: 5 } as object)
    await expect(ended).rejects.toThrow('fencedTransaction: idleMS: no such option; did you mean idleMs?')
  })

  it('rejects a transaction whose callback throws or swallows an SQL error', async () => {
    const { fence } = await postgresLeases(open()).acquire(ask('failing', 'a'))
    const run = (work: (client: pg.PoolClient) => Promise<unknown>) =>
      fencedTransaction(open(), { name: 'failing', fence }, work)
    await expect(run(() => Promise.reject(new Error('no disk')))).rejects.toThrow('no disk')
    const careless = run((client) => client.query('SELECT 1 / 0').catch(() => {}))
    await expect(careless).rejects.toThrow('nothing was committed')
  })
})

it('keeps a single lease holder while the server clock jumps back and forward by hours', async () => {
  const { server: own, setBy } = await startWithClock()
  const pool = open({}, own.port)
  try {
    await keepsHolderWhileClockIsSet(() => postgresLeases(pool), setBy)
  } finally {
    await pools.splice(pools.indexOf(pool), 1)[0]!.end()
    await own.stop('SIGINT')
  }
})

it('sends at most two requests a second while a hundred members wait, and hands over a released lease', async () => {
  let requests = 0
  const members = Array.from({ length: 100 }, (_, index) => {
    const pool = open({ max: 2 })
    pool.on('connect', (client) => {
      const query = client.query.bind(client)
      client.query = ((...args: Parameters<typeof query>) => {
        requests++
        return query(...args)
      }) as typeof client.query
    })
    return createLeases({ store: postgresLeases(pool), holder: `m${index}`, logger: false })
  })
  const held = await members[0]!.hold('crowd')
  const next = Promise.any(members.slice(1).map((member) => member.hold('crowd')))
  // Waits until all waiters listen on both a test channel and the lease's channel.
  const listening = async () =>
    (await admin.query("SELECT FROM pg_stat_activity WHERE query ~ '^LISTEN hearsay_[0-9a-f]'")).rowCount
  await expect.poll(listening).toBe(99)
  await sleep(500)
  requests = 0
  await sleep(4000)
  // One member renews the lease. Each connection is also checked every two minutes, which adds one request per second.
  expect(requests).toBeGreaterThan(0)
  expect(requests).toBeLessThanOrEqual(4)
  expect(await Promise.race([next, 'nobody'])).toBe('nobody')
  await held.release()
  expect((await next).fence).toBeGreaterThan(held.fence)
  await Promise.all(members.map((member) => member.close()))
})

it('grants free leases while slow commits of other leases hold the notification lock', async () => {
  // Each commit takes 100 ms, as on a busy disk. That is also how long these acquisitions may wait for a row.
  const options = '-c commit_delay=100000 -c commit_siblings=0'
  const stores = Array.from({ length: 6 }, () => postgresLeases(open({ options })))
  for (const store of stores) await store.read({ lease: 'slow', signal })
  const states = await Promise.all(stores.map((store, index) => store.acquire(ask(`slow-${index}`, 'a', 1000))))
  expect(states.map(({ holder }) => holder)).toEqual(Array(6).fill('a'))
})

describe('behind PgBouncer in transaction mode', () => {
  let pooler: ServerProcess
  beforeAll(async () => {
    pooler = await startPgBouncer(server.port)
  })
  afterAll(() => pooler.stop())

  const through = (): LeaseStore => postgresLeases(open({}, pooler.port), { listenPool: open() })
  for (const { name, run } of leaseStoreTests({ open: through, shortestMs: 300 })) it.concurrent(name, run)

  it('warns that notifications do not arrive, and works without them', async () => {
    const pooled = open({}, pooler.port)
    let listenPool = pooled
    const store = postgresLeases(pooled, { listenPool: { connect: () => listenPool.connect() } })
    const deaf = { code: 'STORE_UNUSABLE', message: expect.stringMatching(/pass a `listenPool`/) }
    await expect(store.watch!('deaf', () => {}, signal)).rejects.toMatchObject(deaf)
    const warnings: unknown[] = []
    const logger = { warn: (_: string, fields?: object) => warnings.push(fields) }
    await using leases = createLeases({ store, durationMs: 1000, logger })
    await using other = createLeases({ store, durationMs: 1000, logger: false })
    const holders = leases.watch('deaf')
    expect((await holders.next()).value.holder).toBeUndefined()
    const held = await other.hold('deaf')
    expect((await holders.next()).value.fence).toBe(held.fence)
    const next = leases.run('deaf', () => 'next')
    const notWatched = expect.objectContaining({ code: 'HEARSAY_LEASE_NOT_WATCHED' })
    await expect.poll(() => warnings).toContainEqual(notWatched)
    await held.release()
    expect(await next).toBe('next')

    // The store retries listening only after ten minutes.
    listenPool = open()
    await expect(store.watch!('deaf', () => {}, new AbortController().signal)).rejects.toMatchObject(deaf)
    const now = performance.now.bind(performance)
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + 601_000)
    const stop = new AbortController()
    try {
      await new Promise<unknown>((resolve, reject) => store.watch!('deaf', resolve, stop.signal).catch(reject))
    } finally {
      clock.mockRestore()
      stop.abort()
    }
  })
})

describe('an unreachable server', () => {
  it('blocks a request only until its signal aborts, and later requests use new connections', async () => {
    const network = await startNetwork(server.port)
    const store = postgresLeases(open({ max: 3 }, network.port))
    const names = ['one', 'two', 'three']
    const fences = await Promise.all(names.map(async (name) => (await store.acquire(ask(name, 'a'))).fence))
    network.cut()
    // The pool is now filled with connections that will never respond.
    const short = AbortSignal.timeout(200)
    const renewals = names.map((name, index) =>
      store.renew({ ...ask(name, 'a'), fence: fences[index]!, signal: short }),
    )
    expect((await Promise.allSettled(renewals)).map(({ status }) => status)).toEqual(Array(3).fill('rejected'))
    const later = { ...ask('one', 'a'), fence: fences[0]!, signal: AbortSignal.timeout(10_000) }
    expect(await store.renew(later)).toMatchObject({ holder: 'a', fence: fences[0] })
    network.close()
  })

  it('delays acquisitions until it starts, and its restart does not end held leases', async () => {
    const leasesOf = (holder: string) =>
      createLeases({ store: postgresLeases(open()), holder, durationMs: 20_000, logger: false })
    await server.stop('SIGINT')
    await using one = leasesOf('one')
    await using two = leasesOf('two')
    const impatient = one.run('restart', () => 'never', { waitMs: 200 })
    await expect(impatient).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' })
    const holding = one.hold('restart')
    await server.start()
    const held = await holding
    const next = two.run('restart', ({ fence }) => fence)
    const holders = two.watch('restart')
    expect((await holders.next()).value.fence).toBe(held.fence)
    // Simulates a crash, so the server replays its write-ahead log on startup.
    await server.stop('SIGQUIT')
    await server.start()
    await answers(server.port)
    expect(held.isHeld).toBe(true)
    expect((await postgresLeases(admin).read({ lease: 'restart', signal })).fence).toBe(held.fence)
    await held.release()
    expect(await next).toBeGreaterThan(held.fence)
  })
})
