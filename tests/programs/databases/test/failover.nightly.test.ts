// Goal: what a failover that loses the last writes does to leases. Method: the network between a primary and its
// replica is cut, a process takes a lease, the primary dies, and the replica is promoted. Clients reach both through
// one address.
import { setTimeout as sleep } from 'node:timers/promises'
import { createLeases, fencedTransaction, type LeaseStore, postgresLeases, redisLeases } from '@hearsay/lease'
import { HOST, type ServerProcess } from '@hearsay/test-kit/processes/programs.ts'
import { type CutNetwork, startNetwork } from '@hearsay/test-kit/servers/cut-network.ts'
import { answers, poolOf, startPostgres, startStandby } from '@hearsay/test-kit/servers/postgres.ts'
import { startRedis } from '@hearsay/test-kit/servers/redis.ts'
import { Redis } from 'ioredis'
import { afterAll, expect, it, vi } from 'vitest'

/** Cleanup functions, which also run after a failed test. */
const ends: (() => unknown)[] = []
afterAll(async () => {
  for (const end of ends.reverse()) await end()
})

interface Pair {
  readonly primary: ServerProcess
  readonly replica: ServerProcess
  /** The network link from the replica to the primary. */
  readonly replication: CutNetwork
  readonly promote: () => Promise<unknown>
  /** Lease duration, which is longer than the failover. */
  readonly durationMs: number
  readonly open: (port: number) => LeaseStore
}

/**
 * Runs a failover, after which two processes hold the lease until the first one renews. `write` goes to a resource that
 * rejects older fences.
 */
async function failOver(
  { primary, replica, replication, promote, durationMs, open }: Pair,
  write: (fence: number, port: number) => Promise<unknown>,
) {
  ends.push(
    () => primary.stop('SIGKILL'),
    () => replica.stop('SIGKILL'),
    replication.close,
  )
  const address = await startNetwork(primary.port)
  ends.push(address.close)
  const store = open(address.port)
  let isTaken = () => {}
  const taken = new Promise<void>((resolve) => {
    isTaken = resolve
  })
  const late: LeaseStore = {
    name: store.name,
    acquire: (request) => store.acquire(request),
    renew: (request) => taken.then(() => store.renew(request)),
    release: (request) => store.release(request),
    read: (request) => store.read(request),
  }
  const first = createLeases({ store: late, durationMs, logger: false })
  const second = createLeases({ store: open(address.port), durationMs: 3000, logger: false })
  const fence = await first.run('job', (held) => held.fence)
  const { signal } = new AbortController()
  const copy = open(replica.port)
  const copied = async () => {
    const state = await copy.read({ lease: 'job', signal })
    return state.fence === fence && state.holder === undefined
  }
  await vi.waitUntil(() => copied().catch(() => false), { timeout: 120_000 })
  replication.fail('silent')
  const former = await first.hold('job')
  await write(former.fence, address.port)
  await primary.stop('SIGQUIT')
  await promote()
  address.moveTo(replica.port)

  const next = await second.hold('job')
  expect(next.fence).toBeGreaterThan(former.fence)
  expect(former.isHeld).toBe(true)
  isTaken()
  await write(next.fence, address.port)
  await expect(write(former.fence, address.port)).rejects.toThrow()
  await vi.waitUntil(() => former.signal.aborted, { timeout: durationMs })
  expect(former.signal.reason).toMatchObject({ code: 'LOST', message: expect.stringMatching(/ now holds it$/) })
  await Promise.all([first.close(), second.close()])
}

it.concurrent('after a PostgreSQL failover, the next holder has a greater fencing token and late writes are rejected', async () => {
  const primary = await startPostgres()
  const pools = new Map<number, ReturnType<typeof poolOf>>()
  const poolAt = (port: number) => {
    const pool = pools.get(port) ?? poolOf(port)
    if (!pools.has(port)) ends.push(() => void pool.end())
    pools.set(port, pool)
    return pool
  }
  await poolAt(primary.port).query('CREATE TABLE writes (fence bigint)')
  const replication = await startNetwork(primary.port)
  const replica = await startStandby(replication.port)
  const durationMs = 15_000
  await answers(replica.port)
  const promote = () => poolAt(replica.port).query('SELECT pg_promote()')
  const open = (port: number) => postgresLeases(poolAt(port))
  const fences: number[] = []
  await failOver({ primary, replica, replication, promote, durationMs, open }, async (fence, port) => {
    const insert = 'INSERT INTO writes VALUES ($1)'
    await fencedTransaction(poolAt(port), { name: 'job', fence }, (client) => client.query(insert, [fence]))
    fences.push(fence)
  })
  // The first holder's write is lost with the primary.
  const { rows } = await poolAt(replica.port).query('SELECT fence::float8 FROM writes')
  expect([fences.length, rows]).toEqual([2, [{ fence: fences[1] }]])
})

it.concurrent('after a Redis failover, the next holder has a greater fencing token', async () => {
  const primary = await startRedis()
  const replication = await startNetwork(primary.port)
  const replica = await startRedis('--replicaof', `${HOST} ${replication.port}`)
  const durationMs = 15_000
  // A server that has just started grants no lease for one duration.
  await sleep(durationMs + 2000)
  const connect = (port: number) => {
    const client = new Redis(port, HOST, { enableReadyCheck: false }).on('error', () => {})
    ends.push(() => client.disconnect())
    return client
  }
  const promote = () => connect(replica.port).replicaof('NO', 'ONE')
  const open = (port: number) => redisLeases(connect(port))
  let greatest = 0
  await failOver({ primary, replica, replication, promote, durationMs, open }, async (fence) => {
    if (fence < greatest) throw new Error('an older fence')
    greatest = fence
  })
})
