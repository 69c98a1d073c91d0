// Goal: the members around a service with a dataDir lose no write silently when it leaves, and report no false loss.
// Method: whole nodes on virtual time. The ledger is the service's directory.
import { defineKey } from '@hearsay/node'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { expect, it } from 'vitest'

const key = defineKey<number>('key')

it.each(['leaves too', 'has crashed'])(
  'a job that joins a leaving service, whose worker %s, is kept or told',
  async (fate) => {
    const outcomes = new Set<string>()
    for (const delayMs of [...upTo(20), 50, 200, 500]) {
      const cluster = new Cluster()
      const service = await cluster.start('service', undefined, { dataDir: '/data' })
      const worker = await cluster.start('worker', service)
      await cluster.wait(2000)
      if (fate === 'has crashed') worker.process.crash()
      const leaves = [service, ...(fate === 'leaves too' ? [worker] : [])].map(({ node }) => node.leave())
      await cluster.wait(delayMs)
      const job = await cluster.start('job', service, { requireJoin: true }).catch(() => undefined)
      if (job === undefined) continue
      await cluster.finish(job.node.kv.key(key).set(1))
      const isTold = await cluster.finish(losesWrites(job.node.leave()))
      await cluster.finish(Promise.all(leaves))
      const { node } = await cluster.start('service', undefined, { dataDir: '/data' })
      outcomes.add(isTold ? 'told' : node.kv.key(key).get() === 1 ? 'kept' : `lost after ${delayMs} ms`)
    }
    expect(outcomes.size).toBeGreaterThan(0)
    expect([...outcomes].filter((each) => each.startsWith('lost'))).toEqual([])
  },
)

/** A job that has written through a worker, some time after their service has left. */
async function lateJob(delayMs: number) {
  const cluster = new Cluster()
  const service = await cluster.start('service', undefined, { dataDir: '/data' })
  const worker = await cluster.start('worker', service)
  await cluster.wait(2000)
  await cluster.finish(service.node.leave())
  await cluster.wait(delayMs)
  const job = await cluster.start('job', worker)
  await cluster.finish(job.node.kv.key(key).set(1))
  await cluster.wait(500)
  return { cluster, worker, job }
}

it.each([5000, 45_000])(
  'a worker keeps the write of a job that starts %i ms after the service has left',
  async (ms) => {
    const { cluster, job } = await lateJob(ms)
    expect(await cluster.finish(losesWrites(job.node.leave()))).toBe(false)
    const { node } = await cluster.start('service', undefined, { dataDir: '/data' })
    await cluster.until(() => node.kv.key(key).get() !== undefined, 120_000)
    expect(node.kv.key(key).get()).toBe(1)
  },
)

it('a job that knows of the absent service is told if the worker with its write leaves first', async () => {
  const { cluster, worker, job } = await lateJob(5000)
  await cluster.finish(worker.node.leave())
  expect(await cluster.finish(losesWrites(job.node.leave()))).toBe(true)
})

it('a gossiping job that restores only expired values leaves quietly', async () => {
  const cluster = new Cluster()
  const source = await cluster.start('source')
  await cluster.finish(source.node.kv.key(key).set(1, { ttlMs: 1000 }))
  const backup = source.node.kv.snapshot()
  await cluster.finish(source.node.leave())
  await cluster.wait(5000)
  const service = await cluster.start('service', undefined, { replication: 'gossip' })
  const job = await cluster.start('job', service, { replication: 'gossip' })
  job.node.kv.restore(backup)
  expect(await cluster.finish(losesWrites(job.node.leave()))).toBe(false)
})

it.each([1, 2, 3])(
  'gossiping workers leave quietly after the service that has saved their writes, seed %i',
  async (seed) => {
    const cluster = new Cluster(seed)
    const replication = 'gossip'
    const service = await cluster.start('service', undefined, { replication, dataDir: '/data' })
    const workers = []
    for (const index of upTo(4)) workers.push(await cluster.start(`worker-${index}`, service, { replication }))
    await cluster.wait(2000)
    for (const { node } of workers) await cluster.finish(node.kv.key(defineKey(node.name)).set(1))
    await cluster.wait(5000)
    for (const { node } of [service, ...workers]) expect(await cluster.finish(losesWrites(node.leave()))).toBe(false)
  },
)

it.each(['direct', 'gossip'] as const)(
  'a write during the leave of the service is saved or reported, with %s replication',
  async (replication) => {
    for (const delayMs of [0, 20, 40, 60, 150]) {
      const cluster = new Cluster(1, 20)
      const service = await cluster.start('service', undefined, { replication, dataDir: '/data' })
      const [other, writer] = [
        await cluster.start('other', service, { replication }),
        await cluster.start('writer', service, { replication }),
      ]
      await cluster.wait(2000)
      const leaving = service.node.leave()
      await cluster.wait(delayMs)
      await cluster.finish(writer.node.kv.key(key).set(1))
      await cluster.finish(leaving)
      await cluster.wait(3000)
      await cluster.finish(other.node.leave())
      const isTold = await cluster.finish(losesWrites(writer.node.leave()))
      const { node } = await cluster.start('service', undefined, { dataDir: '/data' })
      expect(isTold || node.kv.key(key).get() === 1, `after ${delayMs} ms`).toBe(true)
    }
  },
)
