// Goal: rings and published state do not depend on a steady wall clock. Method: whole nodes in the simulator, whose
// hosts' clocks jump.
import { InstanceDesc, lastWriterMap, partitionRingDesc, ringDesc } from '@hearsay/node'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { RingCluster } from './ring-cluster.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const NAMES = ['w0', 'w1', 'w2']

async function started(): Promise<RingCluster> {
  const cluster = await RingCluster.of((host) => ({ name: `w${host}` }))
  for (const { node } of cluster.running) await cluster.finish(node.publish('load', node.name))
  await cluster.wait(1000)
  return cluster
}

function expectWhole(cluster: RingCluster, names = NAMES): void {
  expect(cluster.misownedKeys()).toEqual([])
  for (const { node, ring } of cluster.running) {
    expect(ring.working().map(({ id }) => id)).toEqual(names)
    expect(ring.replicas('key').instances).toHaveLength(3)
    expect([...node.published('load').values()].sort()).toEqual(names)
  }
}

describe.each([1, -24, ...nightlyOnly(24, -1)])('a wall-clock jump of %i hours', (hours) => {
  it.each([
    ['all members', [0, 1, 2]],
    ['one member', [1]],
  ])('on %s, followed by a jump back, leaves the ring and published state intact', async (_, hosts) => {
    const cluster = await started()
    // The first period is longer than silent instances are kept, and the second longer than the heartbeat timeout.
    for (const [byMs, watchedMs] of [
      [hours * HOUR_MS, 11 * MINUTE_MS],
      [-hours * HOUR_MS, 1.5 * MINUTE_MS],
    ] as const) {
      for (const host of hosts) cluster.hosts.all[host]!.jumpClock(byMs)
      for (let atMs = 0; atMs < watchedMs;) {
        expectWhole(cluster)
        const stepMs = atMs < 2000 ? 100 : 7000
        await cluster.wait(stepMs)
        atMs += stepMs
      }
    }
  })

  it('does not stop a member that joins a second later from accepting heartbeats and published state', async () => {
    const cluster = await started()
    for (const host of cluster.hosts.all) host.jumpClock(hours * HOUR_MS)
    await cluster.wait(1000)
    const { node, ring } = await cluster.start(3, { name: 'w3', works: false })
    // Judges health by heartbeats alone, as dskit does.
    expect(ring.view({}).instances.map(({ isHeartbeatHealthy }) => isHeartbeatHealthy)).toEqual([true, true, true])
    expect([...node.published('load').keys()].sort()).toEqual(NAMES)
  })

  it('does not prevent the keys of a member that crashes afterwards from being reassigned', async () => {
    const cluster = await started()
    for (const host of cluster.hosts.all) host.jumpClock(hours * HOUR_MS)
    cluster.crash(2)
    await cluster.membershipSettled()
    await cluster.wait(100)
    expect(cluster.misownedKeys()).toEqual([])
  })
})

it.each([
  ['all members', [0, 1, 2]],
  ['one member', [1]],
])('an instance of another program is not forgotten when the clock jumps on %s', async (_, hosts) => {
  const cluster = await started()
  const { node, process } = cluster.workers.get(0)!
  const heartbeat = () => {
    const timestamp = Math.floor(process.options.system.wallNow() / 1000)
    const entry = new InstanceDesc({ addr: '10.0.9.9:9095', timestamp, tokens: [7] })
    return cluster.finish(node.kv.update('workers', ringDesc, (ring) => ring.with([['ingester-1', entry]])))
  }
  await heartbeat()
  await cluster.wait(20_000)
  for (const host of hosts) cluster.hosts.all[host]!.jumpClock(HOUR_MS)
  for (let count = 0; count < 24; count++) {
    await cluster.wait(30_000)
    for (const { ring } of cluster.running) expect(ring.instances().map(({ id }) => id)).toContain('ingester-1')
    await heartbeat()
  }
})

describe('published state', () => {
  const stored = (cluster: RingCluster): string[][] =>
    cluster.running.map(({ node }) =>
      Array.from(node.kv.get('hearsay/published/load', lastWriterMap)!, ([name]) => name).sort(),
    )

  it('of a crashed member is removed from the store after about 15 minutes', async () => {
    const cluster = await started()
    cluster.crash(2)
    await cluster.wait(15 * MINUTE_MS + 30_000)
    expect(stored(cluster)).toEqual([NAMES.slice(0, 2), NAMES.slice(0, 2)])
  })

  it('is restored promptly when its member resumes after the others have removed it', async () => {
    const cluster = await started()
    cluster.workers.get(2)!.process.pause(16 * MINUTE_MS)
    await cluster.wait(16 * MINUTE_MS - 1)
    expect(stored(cluster)[0]).toEqual(['w0', 'w1'])
    await cluster.wait(1)
    await cluster.membershipSettled()
    await cluster.wait(5000)
    expectWhole(cluster)
  })

  it('is restored at most once a second when another member keeps removing it', async () => {
    const cluster = await started()
    const { kv } = cluster.workers.get(0)!.node
    const key = 'hearsay/published/load'
    let removals = 0
    const remove = (): void => {
      if (!kv.get(key, lastWriterMap)?.has('w2')) return
      removals++
      void kv.update(key, lastWriterMap, (map) => map.delete('w2'))
    }
    kv.on('change', remove)
    remove()
    await cluster.wait(5000)
    expect(removals).toBeGreaterThan(1)
    expect(removals).toBeLessThanOrEqual(7)
  })

  it('stays removed when unpublish follows a publish that was not awaited', async () => {
    const cluster = await started()
    const { node } = cluster.workers.get(2)!
    await cluster.finish(Promise.all([node.publish('load', 1), node.unpublish('load')]))
    await cluster.wait(6 * MINUTE_MS)
    expect([...node.published('load').keys()].sort()).toEqual(['w0', 'w1'])
  })
})

it('a partition ring uses the clock of its node', async () => {
  const cluster = new RingCluster()
  const { node, process } = await cluster.start(0, { name: 'w0' })
  await cluster.finish(node.partitionRing('partitions').own({ partition: 1, instanceId: 'w0' }).joined)
  const { owners } = partitionRingDesc.toJson(node.kv.get('partitions', partitionRingDesc)!)
  expect(Math.abs(Number(owners.w0!.updatedTimestamp) - process.options.system.wallNow() / 1000)).toBeLessThan(60)
})

describe.each([undefined, '/data'])('with the dataDir %s', (dataDir) => {
  it.each([61, -120, ...nightlyOnly(10, 120)])(
    'a member whose clock was %i minutes ahead can leave and rejoin the ring with a corrected clock',
    async (minutes) => {
      const optionsOf = (host: number) => ({ name: `w${host}`, node: { dataDir } })
      const cluster = await RingCluster.of(optionsOf)
      cluster.hosts.all[2]!.jumpClock(minutes * MINUTE_MS)
      await cluster.wait(20_000)
      await cluster.finish(cluster.workers.get(2)!.node.leave())
      cluster.hosts.all[2]!.jumpClock(-minutes * MINUTE_MS)
      await cluster.start(2, optionsOf(2))
      // A tombstone that was 61 minutes ahead becomes plausible after a minute.
      for (const stepMs of [2000, 2 * MINUTE_MS]) {
        await cluster.wait(stepMs)
        expect(cluster.misownedKeys()).toEqual([])
        for (const { ring } of cluster.running) expect(ring.working().map(({ id }) => id)).toEqual(NAMES)
      }
    },
  )
})
