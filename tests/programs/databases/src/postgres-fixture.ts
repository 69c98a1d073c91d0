/** A PostgreSQL server and PgBouncer for one test file, with a database for each test. */
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import type * as Lease from '@hearsay/lease'
import { type ServerProcess, temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { COMMITS, packagesAt, type Release } from '@hearsay/test-kit/releases.ts'
import { poolOf, startPgBouncer, startPostgres } from '@hearsay/test-kit/servers/postgres.ts'
import { build } from 'esbuild'
import type pg from 'pg'
import { afterAll, beforeAll } from 'vitest'

export interface TestDatabase {
  readonly name: string
  readonly port: number
  readonly poolerPort: number
  /** A pool of the superuser. */
  readonly admin: pg.Pool
  /** Opens a pool that is ended after the last test. */
  open(options?: pg.PoolConfig): pg.Pool
  /** The first column of a query's rows. */
  column(query: string): Promise<unknown[]>
}

/** Registers the hooks that run the servers. Returns a function that creates a database and runs `setup` in it. */
export function usePostgres(): (setup?: string) => Promise<TestDatabase> {
  let server: ServerProcess
  let pooler: ServerProcess
  let root: pg.Pool
  let databases = 0
  const pools: pg.Pool[] = []
  beforeAll(async () => {
    server = await startPostgres({ fsync: 'off' })
    pooler = await startPgBouncer(server.port)
    root = poolOf(server.port, { max: 1 })
    pools.push(root)
  })
  afterAll(async () => {
    // After a failed test, a pool may wait for a client for ever.
    await Promise.race([Promise.allSettled(pools.map((pool) => pool.end())), sleep(5000)])
    await pooler.stop('SIGKILL')
    await server.stop('SIGINT')
  })
  return async (setup = '') => {
    const name = `test_${++databases}`
    await root.query(`CREATE DATABASE ${name}`)
    const open = (options: pg.PoolConfig = {}): pg.Pool => {
      const pool = poolOf(server.port, { database: name, ...options })
      pools.push(pool)
      return pool
    }
    const admin = open()
    await admin.query(setup)
    const column = async (text: string): Promise<unknown[]> =>
      (await admin.query({ text, rowMode: 'array' })).rows.map(([value]) => value)
    return { name, port: server.port, poolerPort: pooler.port, admin, open, column }
  }
}

/** Options of `vi.waitFor`, which concurrent tests use because `expect.poll` needs to know the current test. */
export const PATIENTLY = { timeout: 60_000 }

export const { signal } = new AbortController()

export const ask = (lease: string, holder: string, durationMs = 30_000): Lease.AcquireRequest => ({
  lease,
  holder,
  durationMs,
  signal,
})

/** A logger that collects its warnings. */
export function collectingLogger(): { warnings: object[]; warn(message: string, fields?: object): void } {
  const warnings: object[] = []
  return { warnings, warn: (message, fields) => void warnings.push({ message, ...fields }) }
}

/** The PostgreSQL store of a release. */
export async function releasedPostgres(
  release: Release = '46ded5b',
): Promise<Pick<typeof Lease, 'postgresLeases' | 'fencedTransaction'>> {
  const outfile = `${temporaryFolder()}/released.mjs`
  const contents = "export { postgresLeases, fencedTransaction } from '@hearsay/lease'"
  await build({
    stdin: { contents, resolveDir: packagesAt(COMMITS[release]) },
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    outfile,
    logLevel: 'error',
  })
  return import(pathToFileURL(outfile).href)
}
