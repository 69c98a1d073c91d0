// Our lifecyclers and dskit's in one ring, on real etcd and Consul servers.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PartitionRing, PartitionState, ringDesc } from '@hearsay/ring'
import { multiRingStore } from '@hearsay/ring-stores'
import { StorePeer } from '@hearsay/test-kit/go/store-peer.ts'
import { temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { consulServer, ringServers } from '@hearsay/test-kit/servers/ring-servers.ts'
import { describe, expect, it } from 'vitest'
import { ourNode } from '../src/our-node.ts'
import {
  addInstance,
  closedAfterTest,
  idsIn,
  KEY,
  ringOn,
  startDaemon,
  useServerFolders,
} from '../src/ring-store-scene.ts'

useServerFolders()

describe.each(['etcd', 'consul'] as const)('rings in %s', (name) => {
  it('holds hearsay and dskit instances in one ring, with and without a node', async () => {
    await using server = await ringServers[name]()
    await using go = await StorePeer.start([`-ingester.ring.store=${name}`, ...server.flags])
    const alone = ringOn(closedAfterTest(server.open()), 'alone')
    await using node = await ourNode('with-node', { ringStore: closedAfterTest(server.open()) })
    const withNode = node.ring(KEY, { heartbeatPeriodMs: 1000 })
    const changes = alone.changes({ initial: false })
    await Promise.all([go.join('ring', 'go'), alone.join({ tokens: 16 }), withNode.join({ lifecycler: 'classic' })])
    await waitFor('three working instances', () => alone.working().length === 3 && withNode.working().length === 3)
    expect((await changes.next()).done).toBe(false)

    const first = await go.ring('ring')
    const ours = alone
      .instances()
      .map(({ id, address, tokens }) => [id, { addr: address, state: 'ACTIVE', tokens: [...tokens] }])
    expect(first).toMatchObject(Object.fromEntries(ours))
    expect(Object.values(first).map(({ tokens }) => tokens.length)).toEqual([16, 16, 128])
    expect(node.rings()).toEqual([KEY])
    expect(node.kv.keys()).not.toContain(KEY)
    await waitFor('dskit reads a heartbeat of each', async () =>
      Object.entries(await go.ring('ring')).every(([id, { timestamp }]) => timestamp > first[id]!.timestamp),
    )

    // dskit would show a tombstone as an instance in the state LEFT.
    await node.leave()
    expect(Object.keys(await go.ring('ring'))).toEqual(['alone', 'go'])
    await go.leave()
    await waitFor('only one instance is left', () => idsIn(alone).join() === 'alone')
    expect(go.complaints()).toEqual([])
  })

  it('shares a partition with an owner of dskit', async () => {
    await using server = await ringServers[name]()
    await using go = await StorePeer.start([`-ingester.ring.store=${name}`, ...server.flags])
    const store = closedAfterTest(server.open())
    const ring = new PartitionRing({ key: 'collectors/shards', store })
    const options = { partition: 0, instanceId: 'ours', minOwners: 3, pollEveryMs: 200, removeOwnerOnLeave: true }
    const owner = closedAfterTest(ring.own(options))
    await owner.joined
    await go.ownPartition('shards', 'go', 0, 2)
    await waitFor(
      'dskit activates the partition',
      async () => (await go.partitions('shards'))?.partitions[0]?.state === PartitionState.Active,
    )
    await waitFor('we route keys to it', () => ring.view().activeCount === 1)
    await owner.leave()
    expect(Object.keys((await go.partitions('shards'))!.owners)).toEqual(['go'])

    await addInstance(store, 'a')
    expect(store.ringKeys('partitionRingDesc')).toEqual(['collectors/shards'])
    const { rings, partitionRings, invalid } = await store.readRings('collectors/')
    expect([[...rings.keys()], [...partitionRings.keys()], invalid.size]).toEqual([[KEY], ['collectors/shards'], 0])
    await expect(addInstance(store, 'a', 'collectors/shards')).rejects.toMatchObject({ code: 'CODEC_MISMATCH' })
    expect(go.complaints()).toEqual([])
  })

  it('loses no write among concurrent writers, under a key with URL characters', async () => {
    await using server = await ringServers[name]()
    const key = 'tenant a?cas=0&b#%2F/ríng'
    const stores = Array.from({ length: 8 }, () => closedAfterTest(server.open()))
    await Promise.all(stores.map((store) => store.load(key)))
    await Promise.all(stores.flatMap((store, at) => [0, 1, 2].map((each) => addInstance(store, `${at}-${each}`, key))))
    expect(ringDesc.decode((await server.get(key))!).size).toBe(24)
  })

  it('lets hearsayd show, join and edit the ring that a Mimir file configures', async () => {
    await using server = await ringServers[name]()
    await using go = await StorePeer.start([
      `-ingester.ring.store=${name}`,
      '-ingester.ring.prefix=cell-a/',
      ...server.flags,
    ])
    await go.join('ring', 'go')
    const file = join(temporaryFolder(), 'mimir.yaml')
    const kvstore = {
      store: name,
      prefix: 'cell-a/',
      consul: { host: server.address },
      etcd: { endpoints: [server.address] },
    }
    writeFileSync(file, JSON.stringify({ ingester: { ring: { kvstore } } }))
    const daemon = await startDaemon(`-config.file=${file}`, '-ring.key=cell-a/ring', '-ring.instance-id=daemon')
    await waitFor('dskit sees the daemon', async () => (await go.ring('ring')).daemon?.state === 'ACTIVE')
    expect(JSON.parse(await daemon.get('/api/v1/rings')).rings).toMatchObject([{ key: 'cell-a/ring' }])
    expect(idsIn(daemon.node.ring('cell-a/ring'))).toEqual(['daemon', 'go'])

    await using reader = await StorePeer.start([
      `-ingester.ring.store=${name}`,
      '-ingester.ring.prefix=cell-a/',
      ...server.flags,
    ])
    await go.kill()
    await daemon.node.ring('cell-a/ring').forget('go', { evenIfHealthy: true })
    await daemon.stop()
    expect(await reader.ring('ring')).toEqual({})
  })
})

describe('multi', () => {
  const HEARTBEAT_TIMEOUT_MS = 8000

  it('moves a ring from Consul to memberlist and back under heartbeats, and no instance is ever missing', async () => {
    await using consul = await consulServer()
    const multi = ['store=multi', 'multi.primary=consul', 'multi.secondary=memberlist', 'multi.mirror-enabled=true']
    const flags = [...multi.map((flag) => `-ingester.ring.${flag}`), ...consul.flags]
    // A failing mirror write blocks dskit's heartbeats for up to nine retry delays, whatever its mirror timeout. The
    // default of 1 s suits a heartbeat timeout of a minute, so the delay is scaled down with that timeout.
    await using go = await StorePeer.start([...flags, '-ingester.ring.consul.cas-retry-delay=100ms'])
    const runtimeFile = join(temporaryFolder(), 'runtime.yaml')
    writeFileSync(runtimeFile, 'overrides: {}\n')
    const timing = ['-ring.heartbeat-period=1s', `-ring.heartbeat-timeout=${HEARTBEAT_TIMEOUT_MS}ms`]
    const daemon = await startDaemon(
      ...flags,
      ...timing,
      `-runtime-config.file=${runtimeFile}`,
      `-memberlist.join=${go.address}`,
      `-ring.key=${KEY}`,
      '-ring.instance-id=daemon',
    )
    const remote = closedAfterTest(consul.open())
    let store!: ReturnType<typeof multiRingStore>
    await using node = await ourNode('library', {
      profile: 'mimir',
      join: [go.address],
      ringStore(memberlist) {
        store = multiRingStore({ stores: { consul: remote, memberlist }, primary: 'consul', mirror: true })
        return store
      },
    })
    const ring = node.ring(KEY, { heartbeatPeriodMs: 1000, heartbeatTimeoutMs: HEARTBEAT_TIMEOUT_MS })
    await Promise.all([go.join('ring', 'go', { periodMs: 1000 }), ring.join()])
    const views = [ring, daemon.node.ring(KEY)]
    await waitFor('three working instances', () => views.every((view) => view.working().length === 3))

    /** Waits until dskit reads two further heartbeats of all three in a store. */
    const heartbeatsIn = async (name: string): Promise<void> => {
      for (let round = 0; round < 2; round++) {
        const before = await go.ring('ring', name)
        await waitFor(`heartbeats in ${name}`, async () => {
          const now = await go.ring('ring', name)
          return ['go', 'daemon', 'library'].every(
            (id) => now[id]?.state === 'ACTIVE' && now[id].timestamp > (before[id]?.timestamp ?? 0),
          )
        })
      }
    }
    let applied = 0
    /** One process after the other, so that they have different primary stores for a while. */
    const switchAll = async (change: { primary: string; mirror: boolean }): Promise<void> => {
      store.configure(change)
      writeFileSync(runtimeFile, `multi_kv_config: { primary: ${change.primary}, mirror_enabled: ${change.mirror} }\n`)
      applied++
      await waitFor('hearsayd reads the file', () => daemon.log().split('applied multi_kv_config').length > applied)
      await go.switchTo(change)
    }
    await heartbeatsIn('memberlist')
    const tokensOf = async () => Object.entries(await go.ring('ring', 'consul')).map(([id, { tokens }]) => [id, tokens])
    const tokens = await tokensOf()
    await go.monitor('ring', HEARTBEAT_TIMEOUT_MS)
    const counts = new Set<number>()
    const sampling = setInterval(() => {
      for (const view of views) counts.add(view.working().length)
    }, 20)
    closedAfterTest({ close: () => clearInterval(sampling) })

    await switchAll({ primary: 'memberlist', mirror: true })
    await heartbeatsIn('consul')
    await switchAll({ primary: 'memberlist', mirror: false })
    await consul.process.stop('SIGKILL')
    await heartbeatsIn('memberlist')
    await consul.restart()
    await heartbeatsIn('memberlist')
    expect(await consul.get(KEY)).toBeUndefined()
    await switchAll({ primary: 'memberlist', mirror: true })
    await heartbeatsIn('consul')
    await switchAll({ primary: 'consul', mirror: true })
    await heartbeatsIn('consul')

    expect([...counts]).toEqual([3])
    expect(await go.fewestHealthy()).toBe(3)
    expect(await tokensOf()).toEqual(tokens)
  })

  it('copies a partition ring, which has no heartbeats, to an empty secondary store', async () => {
    await using consul = await consulServer()
    await using etcd = await ringServers.etcd()
    await using go = await StorePeer.start(['-ingester.ring.store=etcd', ...etcd.flags])
    const stores = { consul: closedAfterTest(consul.open()), etcd: closedAfterTest(etcd.open()) }
    const store = multiRingStore({ stores, primary: 'consul' })
    const ring = new PartitionRing({ key: 'collectors/shards', store })
    await closedAfterTest(ring.own({ partition: 3, instanceId: 'ours', minOwners: 2, pollEveryMs: 200 })).joined
    expect(await go.partitions('shards')).toBeNull()
    store.configure({ mirror: true })
    expect(Object.keys((await waitFor('the copy', () => go.partitions('shards'))).owners)).toEqual(['ours'])
  })
})
