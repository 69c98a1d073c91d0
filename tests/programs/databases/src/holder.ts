/** A process that writes whenever it holds the lease, and reports to its parent. */
import {
  createLeases,
  etcdLeases,
  kubernetesLeases,
  type LeaseStore,
  postgresLeases,
  redisLeases,
} from '@hearsay/lease'
import { clock, type Entry, type Target } from './holder-log.ts'

/** Interval between writes. */
const WRITE_AGAIN_MS = 20

const openers: Readonly<Record<Target['kind'], (target: Target) => Promise<LeaseStore>>> = {
  async PostgreSQL({ host, port }) {
    const { default: pg } = await import('pg')
    const pool = new pg.Pool({ host, port, user: 'postgres', database: 'postgres', max: 3 })
    pool.on('error', () => {})
    return postgresLeases(pool)
  },
  async etcd({ host, port }) {
    return etcdLeases({ endpoints: [`http://${host}:${port}`] })
  },
  async Kubernetes({ kubeConfig }) {
    const { KubeConfig } = await import('@kubernetes/client-node')
    const config = new KubeConfig()
    config.loadFromString(kubeConfig!)
    return kubernetesLeases(config)
  },
  async Redis({ host, port }) {
    const { Redis } = await import('ioredis')
    return redisLeases(new Redis({ host, port }).on('error', () => {}))
  },
}

const target = JSON.parse(process.argv[2]!) as Target
const leases = createLeases({ store: await openers[target.kind](target), durationMs: target.durationMs, logger: false })
const leadership = leases.leader('job')
const say = (entry: Entry): void => void process.send!(entry)

process.on('disconnect', () => process.exit())
process.on('message', async () => {
  say({ kind: 'given back', fence: leadership.fence ?? 0, at: clock(), isHeld: false })
  await leases.close()
  process.exit()
})
say({ kind: 'started', fence: 0, at: clock(), isHeld: false })
for await (const { isLeader, fence, signal } of leadership) {
  if (!isLeader || signal.aborted) continue
  say({ kind: 'begin', fence, at: clock(), isHeld: true })
  const timer = setInterval(() => {
    // Reads the time before checking the lease, because the process may be paused in between.
    const at = clock()
    say({ kind: 'write', fence, at, isHeld: leadership.fence === fence })
  }, WRITE_AGAIN_MS)
  signal.addEventListener('abort', () => {
    clearInterval(timer)
    say({ kind: 'aborted', fence, at: clock(), isHeld: false })
  })
}
