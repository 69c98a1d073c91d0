// Goal: the rows of unused leases are deleted from PostgreSQL while fences keep growing, also for processes of older
// releases.

import { setTimeout as sleep } from 'node:timers/promises'
import {
  createLeases,
  fencedTransaction,
  type LeaseStore,
  postgresLeases,
  postgresLeasesCleanupSql,
  postgresLeasesSql,
} from '@hearsay/lease'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { poolOf, startWithClock } from '@hearsay/test-kit/servers/postgres.ts'
import { describe, expect, it, vi } from 'vitest'
import {
  ask,
  collectingLogger,
  PATIENTLY,
  releasedPostgres,
  signal,
  type TestDatabase,
  usePostgres,
} from '../src/postgres-fixture.ts'

const createDatabase = usePostgres()

/** Takes and releases a lease, and returns its fence. */
async function use(store: LeaseStore, name: string): Promise<number> {
  const { holder, fence } = await store.acquire(ask(name, 'user'))
  expect(holder).toBe('user')
  await store.release(ask(name, 'user'))
  return fence
}

async function useMany(store: LeaseStore, count: number, prefix = 'order'): Promise<void> {
  for (let index = 0; index < count; index++) await use(store, `${prefix}:${index}`)
}

const rowsOf = async ({ column }: TestDatabase): Promise<number> =>
  (await column('SELECT count(*)::int FROM hearsay_leases'))[0] as number

describe.concurrent('cleanup of unused lease rows', () => {
  it('deletes most rows of 2,000 released leases, and keeps held leases and job records', async () => {
    const database = await createDatabase()
    const logger = collectingLogger()
    const pool = database.open()
    const store = postgresLeases(pool, { logger })
    const held = await store.acquire(ask('held', 'a', 600_000))
    await store.swapRecord!({ lease: 'order:0', expected: undefined, value: 'tick', signal })
    await using leases = createLeases({ store, logger })
    const first = await leases.run('order:0', (lease) => lease)
    for (let order = 1; order < 2000; order++) await leases.run(`order:${order}`, () => {})
    await vi.waitFor(async () => expect(await rowsOf(database)).toBeLessThan(300), PATIENTLY)
    expect(await store.read({ lease: 'held', signal })).toMatchObject({ holder: 'a', fence: held.fence })
    expect([await store.readRecord!({ lease: 'order:0', signal }), logger.warnings]).toEqual(['tick', []])
    await expect(fencedTransaction(pool, first, async () => {})).rejects.toMatchObject({ code: 'LOST' })
  })

  it('deletes the row of a dead holder only after seeing it unchanged for its duration', async () => {
    const database = await createDatabase()
    const store = postgresLeases(database.open())
    await store.acquire(ask('dead', 'a', 300))
    await store.acquire(ask('alive', 'a', 600_000))
    // Simulates a jump of the server's clock.
    await database.admin.query("UPDATE hearsay_leases SET renewed_at = renewed_at - interval '1 day'")
    await useMany(store, 202)
    await sleep(300)
    await useMany(store, 200)
    await vi.waitFor(
      async () =>
        expect(await database.column("SELECT name FROM hearsay_leases WHERE holder = 'a'")).toEqual(['alive']),
      PATIENTLY,
    )
  })

  it('keeps fencing tokens increasing for the current and an older release when the clock is set back', async () => {
    const { server, setBy } = await startWithClock()
    const pool = poolOf(server.port)
    try {
      const [released, current] = [(await releasedPostgres()).postgresLeases(pool), postgresLeases(pool)]
      const before = [await use(released, 'one'), await use(current, 'two')] as const
      await useMany(current, 200)
      const remaining = async () =>
        (await pool.query("SELECT FROM hearsay_leases WHERE name IN ('one', 'two')")).rowCount
      await vi.waitFor(async () => expect(await remaining()).toBe(0), PATIENTLY)
      setBy(-24)
      expect(Number((await pool.query('SELECT extract(epoch FROM now()) * 1000 AS ms')).rows[0].ms)).toBeLessThan(
        before[0],
      )
      expect(await use(current, 'one')).toBeGreaterThan(before[0])
      expect(await use(released, 'two')).toBeGreaterThan(before[1])
    } finally {
      await pool.end()
      await server.stop('SIGINT')
    }
  })

  it.each([RELEASE])(
    'keeps mutual exclusion and increasing fencing tokens while release %s and this version compete for leases being deleted',
    async (release) => {
      const database = await createDatabase()
      const { postgresLeases: releasedLeases } = await releasedPostgres(release)
      const sweeperPool = database.open()
      await useMany(releasedLeases(sweeperPool), 1)
      // These rows stay the most recent ones, so every sweep deletes the contested names. Their fences are ahead of the
      // clock.
      await database.admin.query(`UPDATE hearsay_leases SET fence = fence + 1e9; INSERT INTO hearsay_leases
      SELECT 'recent:' || n, NULL, 1, 0, '1 s', now() + interval '1 day' FROM generate_series(1, 100) AS n`)
      const fences = new Map<string, number>()
      const holders = new Set<string>()
      let turns = 0
      const compete = async (store: LeaseStore, holder: string): Promise<void> => {
        for (let round = 0; round < 200; round++) {
          const name = `order:${round % 3}`
          const state = await store.acquire(ask(name, holder))
          if (state.holder !== holder) continue
          expect([holders.has(name), state.fence > (fences.get(name) ?? 0)]).toEqual([false, true])
          holders.add(name)
          fences.set(name, state.fence)
          turns++
          await sleep(1)
          holders.delete(name)
          await store.release(ask(name, holder))
          // The first release of a store sweeps.
          await use(postgresLeases(sweeperPool), `sweeper:${holder}`)
        }
      }
      const stores = [releasedLeases, postgresLeases].flatMap((open) => [open(database.open()), open(database.open())])
      await Promise.all(stores.map((store, index) => compete(store, `${index}`)))
      const [floor] = await database.column("SELECT fence::float8 FROM hearsay_leases WHERE holder = 'reserved'")
      expect(turns).toBeGreaterThan(100)
      expect(floor).toBeGreaterThan(Date.now() + 1e8)
    },
  )

  it('warns once if the role lacks the privileges, keeps leases working, and resumes when they are granted', async () => {
    const database = await createDatabase(
      `${postgresLeasesSql()} CREATE ROLE service LOGIN; GRANT SELECT, INSERT, UPDATE ON hearsay_leases TO service`,
    )
    const logger = collectingLogger()
    const store = postgresLeases(database.open({ user: 'service' }), { logger })
    await useMany(store, 350)
    // Without the trigger, deleting would not be safe.
    await database.admin.query('GRANT DELETE ON hearsay_leases TO service')
    await useMany(store, 110)
    expect(await rowsOf(database)).toBe(350)
    await database.admin.query(postgresLeasesCleanupSql())
    await useMany(store, 110)
    await vi.waitFor(async () => expect(await rowsOf(database)).toBeLessThan(220), PATIENTLY)
    expect(logger.warnings).toMatchObject([
      {
        code: 'HEARSAY_LEASE_CLEANUP_FAILED',
        message: expect.stringMatching(/postgresLeasesCleanupSql.*grant DELETE/),
      },
    ])
  })

  it('deletes no rows and installs no trigger if there are few leases or cleanup is disabled', async () => {
    const database = await createDatabase()
    await useMany(postgresLeases(database.open()), 100)
    await useMany(postgresLeases(database.open()), 1)
    await useMany(postgresLeases(database.open(), { cleanup: false }), 250)
    expect([await rowsOf(database), await database.column('SELECT tgname FROM pg_trigger')]).toEqual([250, []])
  })

  it('works on a table with any name', async () => {
    const database = await createDatabase('CREATE SCHEMA "Größe $$"')
    await useMany(postgresLeases(database.open(), { table: `Größe $$.a "b" 'c' $$ %s \\` }), 202)
    const count = `SELECT count(*)::int FROM "Größe $$"."a ""b"" 'c' $$ %s \\"`
    await vi.waitFor(async () => expect((await database.column(count))[0]).toBeLessThan(150), PATIENTLY)
  })
})
