// Goal: each fault fires its alert and no other. Method: real nodes run under the fault, and Prometheus rule tests
// evaluate the metrics that they exported meanwhile.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lastWriterMap, register } from '@hearsay/kv'
import { defineRequest, defineRing, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { afterEach, expect, it } from 'vitest'
import { RecordedCluster } from '../src/recorded-metrics.ts'

const rules = join(import.meta.dirname, '../../../../docs/monitoring/alerts.yaml')
const text = readFileSync(rules, 'utf8')
const names = new Set(text.match(/\b(?:memberlist|hearsay|ring)_\w+/g))
const metrics = new RegExp(`^(?:${[...names].join('|')})$`)

let cluster: RecordedCluster
afterEach(() => cluster.close())

/** Runs four healthy members for some minutes, applies `happens`, and asserts that exactly `alerts` fired. */
async function alertsAfter(
  alerts: readonly string[],
  happens: (members: readonly HearsayNode[]) => unknown,
  { minutes = 15, ...options }: NodeOptions & { readonly minutes?: number } = {},
): Promise<void> {
  cluster = new RecordedCluster(metrics)
  const members: HearsayNode[] = []
  for (const name of ['a', 'b', 'c', 'd']) members.push(await cluster.start(name, options))
  await cluster.minutes(6)
  const before = cluster.scrapes - 1
  await happens(members)
  await cluster.minutes(minutes)
  const fired = 'group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))'
  const questions = [
    { expr: fired, atScrape: before, labels: [] },
    { expr: fired, atScrape: cluster.scrapes - 1, labels: alerts.map((alertname) => `{alertname="${alertname}"}`) },
  ]
  expect(cluster.complaints(rules, questions)).toBe('')
}

it('no alert fires while members leave gracefully', () =>
  alertsAfter([], async ([, , c, d]) => {
    await cluster.stop(d!)
    await cluster.minutes(2)
    await cluster.stop(c!)
  }))

it('no alert fires while members are replaced one by one, including a crashed one', () =>
  alertsAfter([], async ([, , c, d]) => {
    await cluster.stop(d!)
    await cluster.minutes(2)
    await cluster.start('e')
    await cluster.minutes(2)
    cluster.kill(c!)
    await cluster.minutes(1)
    await cluster.start('f')
  }))

it('GossipClusterSplit fires when the cluster splits into equal halves', () =>
  alertsAfter(['GossipClusterSplit'], ([a, b, c, d]) => cluster.cut([a!, b!], [c!, d!])))

it('GossipMembersDead and RingInstancesSilent fire when a ring member crashes', () =>
  alertsAfter(['GossipMembersDead', 'RingInstancesSilent'], async ([a, , , d]) => {
    for (const node of [a!, d!]) await cluster.finish(node.ring('workers').join())
    await cluster.minutes(1)
    cluster.kill(d!)
  }))

it('GossipMemberOverloaded does not blame the only survivor', () =>
  alertsAfter(['GossipMembersDead'], ([, ...others]) => {
    for (const node of others) cluster.kill(node)
  }))

/** Joins a ring with handover, in which every instance has one item. */
const joinStore = (node: HearsayNode): Promise<void> =>
  node
    .ring(defineRing('store', { replicationFactor: 3 }))
    .join({ keepOnLeave: false, handover: { read: () => ['item'], write() {}, drop() {} } })

it('no alert fires while a ring with handover grows and shrinks', () =>
  alertsAfter([], async (members) => {
    await cluster.finish(Promise.all(members.map((node) => joinStore(node))))
    await cluster.minutes(1)
    await cluster.stop(members[3]!)
  }))

it('RingCopiesTooFew fires when one of three instances leaves, and is not replaced', () =>
  alertsAfter(
    ['RingCopiesTooFew'],
    async ([a, b, c]) => {
      for (const node of [a!, b!, c!]) await cluster.finish(joinStore(node))
      // Only copies that have lasted for a minute are missed.
      await cluster.minutes(2)
      await cluster.stop(c!)
    },
    { minutes: 18 },
  ))

it('RingReplicasBehind fires when a replica has missed a write, and cannot store it', () =>
  alertsAfter(
    ['RingReplicasBehind'],
    async ([a, b, c]) => {
      const [store, put] = [defineRing('store', { replicationFactor: 3 }), defineRequest<string>('put')]
      const items: string[] = []
      for (const node of [a!, b!]) {
        node.rpc(put).handle((item) => void items.push(item))
        await cluster.finish(
          node.ring(store).join({ keepOnLeave: false, handover: { read: () => items, write() {}, drop() {} } }),
        )
      }
      const write = () => Promise.reject(new Error('the disk is full'))
      await cluster.finish(c!.ring(store).join({ keepOnLeave: false, handover: { read: () => [], write, drop() {} } }))
      await cluster.finish(a!.ring(store).rpc(put).quorum('key', 'item'))
    },
    { minutes: 38 },
  ))

it('RingInstancesUnavailable and RingMoveStuck fire when an instance cannot join, because two of three have crashed', () =>
  alertsAfter(
    ['GossipMembersDead', 'RingInstancesSilent', 'RingInstancesUnavailable', 'RingMoveStuck'],
    async ([a, b, c, d]) => {
      for (const node of [a!, b!, c!]) await cluster.finish(joinStore(node))
      for (const node of [b!, c!]) cluster.kill(node)
      const keepJoining = (): void => void joinStore(d!).catch(() => cluster.world.schedule(100, keepJoining))
      keepJoining()
    },
    { minutes: 18 },
  ))

it('GossipMemberOverloaded and GossipMembersFlap fire when a member receives no packets', () =>
  alertsAfter(
    // With this profile the other members also suspect it, because they have no connections to probe it on.
    ['GossipMemberOverloaded', 'GossipMembersFlap'],
    ([a, b, c, d]) => {
      for (const { address } of [a!, b!, c!]) cluster.network.link(address, d!.address, { loss: 1 })
    },
    { profile: 'mimir' },
  ))

it('GossipMembersFlap fires when a member pauses twice a minute', () =>
  alertsAfter(['GossipMembersFlap'], ([a, b, c, d]) => {
    const { world, network } = cluster
    const pause = (): void => {
      cluster.cut([a!, b!, c!], [d!])
      world.schedule(4000, () => network.heal())
      world.schedule(30_000, pause)
    }
    world.schedule(30_000, pause)
  }))

const [key, otherKey] = [1, 2].map((byte) => new Uint8Array(32).fill(byte))
it.each<[of: string, stranger: NodeOptions, members: NodeOptions]>([
  ['another label', { label: 'other' }, { label: 'ours' }],
  ['another key', { encryptionKeys: [otherKey!] }, { encryptionKeys: [key!] }],
  ...nightlyOnly<[string, NodeOptions, NodeOptions]>(
    ['no key', {}, { encryptionKeys: [key!] }],
    ['a key where members have none', { encryptionKeys: [otherKey!] }, {}],
  ),
  ['an address that is not allowed', {}, { allowedCidrs: ['10.0.0.0/30', '10.0.0.4/32'] }],
])('GossipRefusesPeers fires for a foreign node with %s', (_of, stranger, members) =>
  // With a spare seed, the stranger keeps running although the other seed has another key.
  alertsAfter(
    ['GossipRefusesPeers'],
    ([a]) => cluster.start('stranger', { ...stranger, join: [a!.address, '10.0.9.9:7946'] }, false),
    members,
  ),
)

it('GossipSlow fires when the network delay is 6 s, within the probe timeout', () =>
  alertsAfter(
    ['GossipSlow'],
    (members) => {
      for (const { address } of members)
        for (const other of members) cluster.network.link(address, other.address, { delayMs: 6000 })
    },
    { minutes: 45, propagationDelayTracker: {}, tuning: { probe: { intervalMs: 40_000, timeoutMs: 20_000 } } },
  ))

it('StoresDisagree fires when a key becomes two kinds of ring on the two sides of a partition', () =>
  alertsAfter(
    ['StoresDisagree'],
    async ([a, b, c, d]) => {
      cluster.cut([a!, b!], [c!, d!])
      await cluster.finish(a!.ring('key').join())
      c!.partitionRing('key').own({ partition: 0, instanceId: 'c' })
      await cluster.minutes(0.25)
      cluster.network.heal()
    },
    { minutes: 35 },
  ))

it('no alert fires when a key is written with different types on the two sides of a partition', () =>
  alertsAfter(
    [],
    async ([a, b, c, d]) => {
      cluster.cut([a!, b!], [c!, d!])
      await cluster.finish(a!.kv.update('key', register<number>(), (state) => state.set(1)))
      await cluster.finish(c!.kv.update('key', lastWriterMap<number>(), (state) => state.set('x', 1)))
      cluster.network.heal()
    },
    { minutes: 35 },
  ))
