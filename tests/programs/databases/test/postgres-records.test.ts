// Goal: the record of a lease in PostgreSQL is an atomic, durable value that needs no privilege beyond those for
// leases.
import { postgresLeases, postgresLeasesSql } from '@hearsay/lease'
import type { ServerProcess } from '@hearsay/test-kit/processes/programs.ts'
import { answers, poolOf, startPostgres } from '@hearsay/test-kit/servers/postgres.ts'
import type pg from 'pg'
import { afterAll, beforeAll, expect, it } from 'vitest'

let server: ServerProcess
let pool: pg.Pool
const { signal } = new AbortController()

beforeAll(async () => {
  server = await startPostgres({ synchronous_commit: 'off', wal_writer_delay: '10s' })
  const admin = poolOf(server.port)
  await admin.query(`SET synchronous_commit = on; ${postgresLeasesSql()}
    CREATE ROLE service LOGIN; GRANT SELECT, INSERT, UPDATE ON hearsay_leases TO service`)
  await admin.end()
  pool = poolOf(server.port, { user: 'service' })
})
afterAll(async () => {
  await pool.end()
  await server.stop('SIGINT')
})

it('lets exactly one concurrent compare-and-swap of a job record succeed, and returns its value to all callers', async () => {
  const stores = Array.from({ length: 8 }, () => postgresLeases(pool))
  const request = { lease: 'contended', signal }
  expect(await stores[0]!.swapRecord!({ ...request, expected: 'absent', value: 'x' })).toBeUndefined()
  let expected: string | undefined
  for (const round of [1, 2, 3]) {
    const results = await Promise.all(
      stores.map((store, index) => store.swapRecord!({ ...request, expected, value: `${round}-${index}` })),
    )
    expected = await stores[0]!.readRecord!(request)
    expect(expected).toMatch(new RegExp(`^${round}-`))
    expect(results).toEqual(stores.map(() => expected))
  }
})

it('stores job records independently of leases and of each other', async () => {
  const store = postgresLeases(pool)
  const names = ['job', 'job.', 'job:', 'x'.repeat(200)]
  for (const lease of names) await store.swapRecord!({ lease, expected: undefined, value: lease, signal })
  expect((await store.acquire({ lease: 'job', holder: 'a', durationMs: 1000, signal })).holder).toBe('a')
  await store.release({ lease: 'job', holder: 'a', signal })
  for (const lease of names) expect(await store.readRecord!({ lease, signal })).toBe(lease)
})

it('keeps a job record across a crash of a server with synchronous_commit = off', async () => {
  const store = postgresLeases(pool)
  for (const [expected, value] of [
    [undefined, 'first'],
    ['first', 'second'],
  ] as const) {
    await store.swapRecord!({ lease: 'durable', expected, value, signal })
    await server.stop('SIGQUIT')
    await server.start()
    await answers(server.port)
    expect(await store.readRecord!({ lease: 'durable', signal })).toBe(value)
  }
})
