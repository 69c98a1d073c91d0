/** A process that takes the lease `job` in PostgreSQL, does what its parent has asked for, and reports the outcome. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createLeases, fencedTransaction, type HeldLease, postgresLeases } from '@hearsay/lease'
import pg from 'pg'
import postgres from 'postgres'

export interface HolderSettings {
  readonly driver: 'pg' | 'postgres'
  readonly url: string
  readonly durationMs: number
  /**
   * `hold` keeps the lease. `statement` writes, then runs a long statement in the same fenced transaction. `exit`
   * releases and ends the pool.
   */
  readonly task: 'hold' | 'statement' | 'exit'
}

const { driver, url, durationMs, task } = JSON.parse(process.argv[2]!) as HolderSettings
const pool = driver === 'pg' ? new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 }) : postgres(url)
const leases = createLeases({ store: postgresLeases(pool), durationMs, logger: false })
const WRITE = "INSERT INTO writes VALUES ('former'); SELECT pg_sleep(600)"

function work(lease: HeldLease): Promise<unknown> {
  if (task === 'exit') return leases.watch('job').next()
  if (task === 'hold') return sleep(600_000)
  return pool instanceof pg.Pool
    ? fencedTransaction(pool, lease, (client) => client.query(WRITE))
    : fencedTransaction(pool, lease, (sql) => sql.unsafe(WRITE))
}

const lease = await leases.hold('job')
console.log('holding')
console.log(
  await work(lease).then(
    () => 'done',
    ({ code }) => code,
  ),
)
await leases.close()
await pool.end()
process.on('exit', () => console.log(`exit after ${Math.round(performance.now() - endedAt)} ms`))
const endedAt = performance.now()
