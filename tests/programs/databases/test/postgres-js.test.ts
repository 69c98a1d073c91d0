// Goal: the PostgreSQL store and fenced transactions work with versions 3 and 4 of postgres.js.
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { createLeases, fencedTransaction, postgresLeases } from '@hearsay/lease'
import { leaseStoreTests } from '@hearsay/lease/test-kit'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import type pg from 'pg'
import postgres from 'postgres'
import postgres3 from 'postgres-3'
import { afterAll, beforeAll, describe, expect, expectTypeOf, it, vi } from 'vitest'
import { ask, PATIENTLY, signal, type TestDatabase, usePostgres } from '../src/postgres-fixture.ts'

const createDatabase = usePostgres()
const instances: postgres.Sql[] = []
let database: TestDatabase
beforeAll(async () => {
  database = await createDatabase('CREATE TABLE writes (who text)')
  const [file] = (await database.column('SHOW hba_file')) as [string]
  writeFileSync(file, `host all locked ${HOST}/32 scram-sha-256\n${readFileSync(file)}`)
  await database.admin.query("CREATE ROLE locked SUPERUSER LOGIN PASSWORD 'right'; SELECT pg_reload_conf()")
})
afterAll(() => Promise.all(instances.map((sql) => sql.end({ timeout: 0 }))))

const urlOf = ({ port, name }: TestDatabase): string => `postgres://postgres@${HOST}:${port}/${name}`
const written = (who: string) => database.column(`SELECT who FROM writes WHERE who = '${who}'`)

describe.concurrent.each([
  ['3', postgres3 as unknown as typeof postgres],
  ['4', postgres],
])('postgres.js %s', (version, factory) => {
  const connect = (options: postgres.Options<Record<string, never>> = {}, target = database): postgres.Sql => {
    const sql = factory(urlOf(target), { max: 1, ...options })
    instances.push(sql)
    return sql
  }
  // The store imports version 4 here.
  const storeOf = (sql: postgres.Sql) => postgresLeases(sql, version === '3' ? { postgres: factory } : {})
  const hold = async (sql: postgres.Sql, name: string, durationMs?: number) => {
    const { fence } = await storeOf(sql).acquire(ask(`${name} ${version}`, 'a', durationMs))
    return { name: `${name} ${version}`, fence }
  }

  for (const { name, run } of leaseStoreTests({ open: () => storeOf(connect()), shortestMs: 300 })) it(name, run)

  it('renews a lease during a fenced transaction on a single-connection pool with custom transforms and search path', async () => {
    const sql = connect({ transform: { column: (name) => name.toUpperCase(), value: () => 'transformed' } })
    await sql`SET search_path = pg_catalog`
    await using leases = createLeases({ store: storeOf(sql), durationMs: 2000 })
    const who = `slow ${version}`
    await leases.run(who, (lease) =>
      fencedTransaction(sql, lease, (tx) => tx`INSERT INTO public.writes SELECT ${who} FROM pg_sleep(2.5)`),
    )
    expect(await written(who)).toEqual([who])
  })

  it('runs a fenced transaction at the chosen isolation level, and rejects it after a pg client takes over the lease', async () => {
    const sql = connect()
    const lease = await hold(sql, 'fenced')
    const show = () =>
      fencedTransaction(sql, lease, (tx) => tx`SHOW transaction_isolation`, { isolation: 'serializable' })
    expect([...(await show())]).toEqual([{ transaction_isolation: 'serializable' }])
    const other = postgresLeases(database.open())
    await other.release(ask(lease.name, 'a'))
    await other.acquire(ask(lease.name, 'b'))
    await expect(show()).rejects.toMatchObject({ code: 'LOST' })
  })

  it('rolls back when the callback fails, even if it catches the SQL error, and supports savepoints', async () => {
    const sql = connect()
    const lease = await hold(sql, 'failing')
    const insert = (tx: postgres.TransactionSql) => tx`INSERT INTO writes ${tx({ who: lease.name })}`
    const run = (work: (tx: postgres.TransactionSql) => Promise<unknown>) =>
      fencedTransaction(sql, lease, (tx) => insert(tx).then(() => work(tx)))
    await expect(run(() => Promise.reject(new Error('no disk')))).rejects.toThrow('no disk')
    await expect(run((tx) => tx`SELECT 1 / 0`.catch(() => {}))).rejects.toThrow('division by zero')
    await run((tx) => tx.savepoint((inner) => [insert(inner), inner`SELECT 1 / 0`]).catch(() => {}))
    expect(await written(lease.name)).toHaveLength(1)
  })

  it.each(['transaction', 'savepoint'])(
    'writes nothing when a %s continues after a takeover and a reconnect',
    async (scope) => {
      const sql = connect()
      const lease = await hold(sql, `zombie ${scope}`, 300)
      const other = postgresLeases(database.open())
      let lateWrite: Promise<string> | undefined
      const zombie = async (tx: postgres.TransactionSql): Promise<string> => {
        await sleep((await other.read({ lease: lease.name, signal })).expiresInMs + 10)
        expect((await other.acquire(ask(lease.name, 'b'))).holder).toBe('b')
        await outcome
        await vi.waitFor(
          async () =>
            expect(
              await sql`SELECT 1`.then(
                () => true,
                () => false,
              ),
            ).toBe(true),
          PATIENTLY,
        )
        try {
          await tx`INSERT INTO writes VALUES (${lease.name})`
          return 'written'
        } catch {
          return 'refused'
        }
      }
      const start = (tx: postgres.TransactionSql) => {
        lateWrite = zombie(tx)
        return lateWrite
      }
      const transaction = fencedTransaction(sql, lease, (tx) =>
        scope === 'savepoint' ? tx.savepoint(start) : start(tx),
      )
      const outcome: Promise<string> = transaction.then(
        () => 'committed',
        () => 'failed',
      )
      expect([await outcome, await lateWrite, await written(lease.name)]).toEqual(['failed', 'refused', []])
    },
  )

  it('fails a running statement when the lease is taken over', async () => {
    const sql = connect()
    const lease = await hold(sql, 'evicted', 300)
    const other = postgresLeases(database.open())
    const work = async (tx: postgres.TransactionSql) => {
      await sleep((await other.read({ lease: lease.name, signal })).expiresInMs + 10)
      await Promise.all([tx`SELECT pg_sleep(60)`, sleep(100).then(() => other.acquire(ask(lease.name, 'b')))])
    }
    await expect(fencedTransaction(sql, { ...lease, isHeld: false } as typeof lease, work)).rejects.toMatchObject({
      code: 'LOST',
    })
  })

  it('reports that the server terminated an idle transaction', async () => {
    const sql = connect()
    const work = (tx: postgres.TransactionSql) => sleep(600).then(() => tx`SELECT 1`)
    await expect(fencedTransaction(sql, await hold(sql, 'idle'), work, { idleMs: 200 })).rejects.toThrow(
      'raise `idleMs`',
    )
  })

  it('logs in with the password of the instance, and reconnects after the server has closed a connection', async () => {
    const request = ask(`reconnect ${version}`, 'a')
    const options = { user: 'locked', connection: { application_name: request.lease } }
    const refusal = () => storeOf(connect({ ...options, password: 'wrong' })).read(request)
    // The server reloads its configuration asynchronously.
    await vi.waitFor(() => expect(refusal()).rejects.toThrow('check the user, password'), PATIENTLY)
    const store = storeOf(connect({ ...options, password: 'right' }))
    const { fence } = await store.acquire(request)
    const terminate = `SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity
      WHERE application_name = '${request.lease}' AND state = 'idle'`
    expect(await database.column(terminate)).toEqual([true])
    await vi.waitFor(
      async () => expect(await store.renew({ ...request, fence })).toMatchObject({ holder: 'a' }),
      PATIENTLY,
    )
  })

  it("closes the store's connections when the sql instance is ended", async () => {
    const own = await createDatabase()
    const sql = connect({ connection: { application_name: 'ending' } }, own)
    const store = storeOf(sql)
    await store.acquire(ask('job', 'a'))
    const backends = `SELECT 1 FROM pg_stat_activity WHERE application_name = 'ending' AND datname = '${own.name}'`
    expect(await own.column(backends)).toHaveLength(1)
    await sql.end()
    await expect(store.acquire(ask('job', 'a'))).rejects.toMatchObject({ code: 'STORE_UNUSABLE' })
    await vi.waitFor(async () => expect(await own.column(backends)).toEqual([]), { ...PATIENTLY, timeout: 5000 })
  })
})

it('rejects a postgres.js factory of another major version, which would drop connection settings', async () => {
  const sql = postgres(urlOf(database))
  instances.push(sql)
  await expect(postgresLeases(sql, { postgres: postgres3 }).acquire(ask('job', 'a'))).rejects.toMatchObject({
    code: 'STORE_UNUSABLE',
    message: expect.stringContaining('postgresLeases(sql, { postgres })'),
  })
})

it('reports a temporary error if the first connection finds no free file descriptor', async () => {
  const program = `
    import { closeSync, openSync } from 'node:fs'
    import { setTimeout as sleep } from 'node:timers/promises'
    import { postgresLeases } from '@hearsay/lease'
    import postgres from 'postgres'
    const store = postgresLeases(postgres('${urlOf(database)}'))
    const request = { ...${JSON.stringify(ask('starved', 'a'))}, signal: new AbortController().signal }
    await sleep(100)
    const files = []
    try { for (;;) files.push(openSync('/dev/null')) } catch {}
    const { code } = await store.acquire(request).catch((error) => error)
    for (const file of files) closeSync(file)
    await store.acquire(request)
    process.stdout.write(code, () => process.exit())`
  const args = ['--nofile=256', process.execPath, '-C', '@hearsay/source', '--input-type=module', '-e', program]
  const { stdout } = await promisify(execFile)('prlimit', args, { cwd: import.meta.dirname })
  expect(stdout).toBe('EMFILE')
})

it('infers the type of the client from the driver', () => {
  const lease = { name: 'job', fence: 1 }
  const calls = (pool: pg.Pool, four: postgres.Sql, three: postgres3.Sql) =>
    [
      fencedTransaction(pool, lease, async (client) => client),
      fencedTransaction(four, lease, async (tx) => tx),
      fencedTransaction(three, lease, async (tx) => tx),
    ] as const
  expectTypeOf(calls).returns.toEqualTypeOf<
    readonly [Promise<pg.PoolClient>, Promise<postgres.TransactionSql>, Promise<postgres3.TransactionSql>]
  >()
})
