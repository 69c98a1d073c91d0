// Goal: a holder that is killed or stopped is replaced within durationMs and a second, and its open transaction never
// commits.
import { type ChildProcess, spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { createLeases, fencedTransaction, type LeaseState, postgresLeases, postgresLeasesSql } from '@hearsay/lease'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { ask, PATIENTLY, signal, type TestDatabase, usePostgres } from '../src/postgres-fixture.ts'
import type { HolderSettings } from '../src/postgres-holder.ts'

const DURATION_MS = 3000
const SLEEPERS = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = current_database()"
const createDatabase = usePostgres()
const program = fileURLToPath(new URL(`../node_modules/.postgres-holder-${process.pid}.mjs`, import.meta.url))
const children: ChildProcess[] = []

beforeAll(async () => {
  await build({
    entryPoints: [fileURLToPath(new URL('../src/postgres-holder.ts', import.meta.url))],
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    external: ['pg', 'postgres'],
    outfile: program,
  })
})
afterAll(() => {
  for (const child of children) child.kill('SIGKILL')
  rmSync(program, { force: true })
})

async function startHolder(database: TestDatabase, port: number, settings: Pick<HolderSettings, 'driver' | 'task'>) {
  const url = `postgres://postgres@${HOST}:${port}/${database.name}`
  const argument = JSON.stringify({ ...settings, url, durationMs: DURATION_MS })
  const child = spawn(process.execPath, [program, argument], { stdio: ['ignore', 'pipe', 'inherit'] })
  children.push(child)
  let output = ''
  child.stdout.on('data', (text) => {
    output += text
  })
  await vi.waitFor(() => expect(output).toContain('holding'), PATIENTLY)
  return { child, output: () => output }
}

describe.concurrent('a lease takeover', () => {
  it.each([
    ['SIGKILL', 'hold', 'pooler', 'pg'],
    ['SIGSTOP', 'hold', 'pooler', 'postgres'],
    ['SIGKILL', 'statement', 'direct', 'pg'],
    ['SIGKILL', 'statement', 'pooler', 'postgres'],
    ['SIGSTOP', 'statement', 'pooler', 'pg'],
    ['SIGSTOP', 'statement', 'direct', 'postgres'],
  ] as const)(
    'completes within a second of expiry after the holder gets %s (task: %s, route: %s, driver: %s)',
    async (stop, task, route, driver) => {
      const database = await createDatabase('CREATE TABLE writes (who text PRIMARY KEY)')
      const port = route === 'direct' ? database.port : database.poolerPort
      const { child, output } = await startHolder(database, port, { driver, task })
      if (task === 'statement')
        await vi.waitFor(async () => expect(await database.column(SLEEPERS)).toHaveLength(1), PATIENTLY)
      await using leases = createLeases({
        store: postgresLeases(database.open({ port })),
        durationMs: DURATION_MS,
        logger: false,
      })
      const next = leases.hold('job', { waitMs: 30_000 })
      // The worst moment is just after a renewal. The second case also outlasts the five seconds in which a waiter
      // tests notifications.
      const renewals = async () => (await database.column('SELECT renewals::int FROM hearsay_leases'))[0] as number
      const last = (await renewals()) + (stop === 'SIGSTOP' && task === 'hold' ? 7 : 1)
      await vi.waitFor(async () => expect(await renewals()).toBeGreaterThanOrEqual(last), {
        ...PATIENTLY,
        interval: 20,
      })
      child.kill(stop)
      const stoppedAt = performance.now()
      await next
      expect(performance.now() - stoppedAt).toBeLessThan(DURATION_MS + 1000)
      if (task !== 'statement') return
      if (stop === 'SIGSTOP') {
        child.kill('SIGCONT')
        await vi.waitFor(() => expect(output()).toContain('LOST'), PATIENTLY)
      }
      // This would wait for the former holder's transaction, or conflict with its row.
      expect((await database.admin.query("INSERT INTO writes VALUES ('former')")).rowCount).toBe(1)
    },
  )

  it('terminates only the transactions of the expired lease', async () => {
    const database = await createDatabase()
    const pool = database.open()
    const [holder, waiter] = [postgresLeases(pool), postgresLeases(database.open())]
    const sleepUnder = async (name: string, durationMs: number, seconds: number) => {
      const { fence } = await holder.acquire(ask(name, 'a', durationMs))
      const transaction = fencedTransaction(pool, { name, fence }, (client) =>
        client.query(`SELECT pg_sleep(${seconds})`),
      )
      return transaction.then(
        () => 'committed',
        ({ code }) => code,
      )
    }
    const outcomes = Promise.all([sleepUnder('expired', 500, 20), sleepUnder('alive', 60_000, 3)])
    await vi.waitFor(async () => expect(await database.column(SLEEPERS)).toHaveLength(2), PATIENTLY)
    await sleep((await waiter.read({ lease: 'expired', signal })).expiresInMs + 10)
    expect((await waiter.acquire(ask('alive', 'b'))).holder).toBe('a')
    expect((await waiter.acquire(ask('expired', 'b'))).holder).toBe('b')
    expect(await outcomes).toEqual(['57P01', 'committed'])
  })

  it('names the missing permission when it may not terminate the transaction', async () => {
    const database = await createDatabase(
      `${postgresLeasesSql()} CREATE ROLE blue LOGIN; CREATE ROLE green LOGIN; GRANT ALL ON hearsay_leases TO blue, green`,
    )
    const blue = database.open({ user: 'blue' })
    const green = postgresLeases(database.open({ user: 'green' }))
    const { fence } = await postgresLeases(blue).acquire(ask('job', 'blue', 300))
    const transaction = fencedTransaction(blue, { name: 'job', fence }, (client) => client.query('SELECT pg_sleep(60)'))
    const outcome = transaction.catch(({ code }) => code)
    await vi.waitFor(async () => expect(await database.column(SLEEPERS)).toHaveLength(1), PATIENTLY)
    await sleep((await green.read({ lease: 'job', signal })).expiresInMs + 10)
    await expect(green.acquire(ask('job', 'green', 1000))).rejects.toThrow(
      /may not terminate it.*grant pg_signal_backend/,
    )
    await database.admin.query('GRANT pg_signal_backend TO green')
    expect([(await green.acquire(ask('job', 'green'))).holder, await outcome]).toEqual(['green', '57P01'])
  })
})

it.concurrent.each(['direct', 'pooler'])(
  'stops reporting a dead holder even if no process is waiting: %s',
  async (route) => {
    const database = await createDatabase()
    const store = postgresLeases(database.open({ port: route === 'direct' ? database.port : database.poolerPort }))
    const { fence } = await postgresLeases(database.open()).acquire(ask('job', 'dead', 1000))
    const states: LeaseState[] = []
    const stop = new AbortController()
    const watching = store.watch!('job', (state) => states.push(state), stop.signal).catch(() => {})
    await vi.waitFor(
      () =>
        expect(states).toMatchObject([
          { holder: 'dead', fence },
          { holder: undefined, fence },
        ]),
      PATIENTLY,
    )
    expect((await store.read({ lease: 'job', signal })).holder).toBeUndefined()
    stop.abort()
    await watching
  },
)

it.concurrent.each(['pg', 'postgres'] as const)('a process can exit after it ends its %s pool', async (driver) => {
  const database = await createDatabase()
  const { output } = await startHolder(database, database.port, { driver, task: 'exit' })
  // Idle connections would keep it for ten seconds.
  await vi.waitFor(() => expect(output()).toMatch(/exit after \d+ ms/), PATIENTLY)
  expect(Number(/exit after (\d+)/.exec(output())![1])).toBeLessThan(5000)
})
