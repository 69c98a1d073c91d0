/** Rings, their instances and their tenants. */
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { encodePair } from '@hearsay/kv/src/replica/codec.ts'
import { createNode, defineRequest, defineRing, type HearsayNode, memoryNetwork, type Ring } from '@hearsay/node'
import { InstanceDesc, operations, PartitionRingDesc, partitionRingDesc, RingDesc, ringDesc } from '@hearsay/ring'
import { InstanceState } from '@hearsay/ring/src/instances/instance-desc.ts'
import { PartitionState, partition } from '@hearsay/ring/src/partitions/partition-ring-desc.ts'
import { partitionTokens } from '@hearsay/ring/src/tokens/tokens.ts'
import { NOW_S, ringOf } from '../../ring/rings.ts'
import {
  type Collections,
  editedIndex,
  fill,
  firstOf,
  HOUR_MS,
  idOf,
  keepReading,
  startNode,
  startPair,
  until,
  whole,
} from '../collection.ts'
import { interfacesOf, monitoring } from '../interfaces.ts'

const KEY = 'ingester'
const SHARD_SIZE = 9
const seriesOf = (turn: number): string => `org-${turn % 97}/http_requests_total/${idOf(turn)}`

interface LargeRing {
  readonly node: HearsayNode
  readonly ring: Ring
  /** Delivers the heartbeat of an instance, as gossip does, and waits until the store has it. */
  receive(turn: number): Promise<void>
}

/** A ring in three zones, whose instances have 512 tokens each and exist only as entries. */
async function largeRing(instances: number): Promise<LargeRing> {
  const node = await startNode()
  const nowS = Math.floor(Date.now() / 1000)
  const entries = [...ringOf({ instances, zones: 3, tokens: 512 })].map(
    ([id, entry]) => [id, entry.withDate(nowS - 3600)] as const,
  )
  await node.kv.mergeIn(KEY, ringDesc, ringDesc.decode(ringDesc.encode(RingDesc.of(entries))))
  const ring = node.ring(KEY, {
    heartbeatTimeoutMs: 2 * HOUR_MS,
    replicationFactor: 3,
    zoneAwareness: true,
    zone: 'zone-0',
  })
  const delegate = node.kv.delegate()
  const receive: LargeRing['receive'] = async (turn) => {
    const [id, entry] = entries[turn % instances]!
    const before = node.kv.get(KEY, ringDesc)!
    const value = ringDesc.encode(RingDesc.single(id, entry.withDate(Number(before.get(id)!.timestamp) + 1)))
    const pair = { key: KEY, value, codecId: ringDesc.codecId, deleted: false, updateTimeMs: 0 as never }
    delegate.onMessage(encodePair(pair), { from: node.address, channel: 'packet' })
    while (node.kv.get(KEY, ringDesc) === before) await nextTurn()
  }
  return { node, ring, receive }
}

export const rings: Collections = {
  moves: {
    items: 'ring instances with `handover`',
    size: 30,
    async prepare(size) {
      // On this network, the first instance founds the ring without waiting for other members.
      const node = await createNode({ transport: memoryNetwork(), logger: false })
      const handover = { read: () => [], write() {}, drop() {} }
      const store = defineRing('store', { replicationFactor: 3 })
      const instances = Array.from({ length: size }, (_, at) => node.ring(store, { instanceId: `store-${at}` }))
      for (const instance of instances) await instance.join({ keepOnLeave: false, handover })
      const ring = instances[0]!
      return whole({
        ...monitoring(node),
        '`Ring.moveStatus`': async () => assert.deepEqual((await ring.moveStatus())?.unavailable, []),
        '`Ring.moveMetrics`': () => assert(ring.moveMetrics()?.status),
      })
    },
  },
  instances: {
    items: 'ring instances',
    size: 1000,
    async prepare(size) {
      const { node, ring, receive } = await largeRing(size)
      keepReading(ring.changes())
      const { http, command } = await interfacesOf(node)
      const view = () => ring.view()
      const shard = (turn: number) => ring.shard(`org-${turn % 97}`, SHARD_SIZE)
      const reading = { replicationFactor: 2 }
      const afterHeartbeat = (read: (turn: number) => unknown) => (turn: number) => receive(turn).then(() => read(turn))
      /** Adds a leaving instance with one token, and passes it to `remove`. */
      const forgetting = (remove: (id: string) => Promise<unknown>) => async (turn: number) => {
        const id = `gone-${turn}`
        const entry = new InstanceDesc({
          id,
          addr: '127.0.0.1:1',
          zone: 'zone-0',
          state: InstanceState.LEAVING,
          timestamp: NOW_S,
          tokens: Uint32Array.of(turn),
        })
        await node.kv.mergeIn(KEY, ringDesc, RingDesc.single(id, entry))
        await remove(id)
      }
      const joined = (change: (turn: number) => Promise<unknown>) => async (turn: number) => {
        if (!ring.isJoined) await ring.join()
        await change(turn)
      }
      return {
        '`HearsayNode.ring`, `Ring.owner`': (turn) => assert(node.ring(KEY).owner(seriesOf(turn))),
        '`Ring.owns`': (turn) => ring.owns(seriesOf(turn)),
        '`Ring.replicas`': (turn) => ring.replicas(seriesOf(turn)),
        '`Ring.replicas` with `reading`': (turn) => ring.replicas(seriesOf(turn), { reading }),
        '`Ring.owner` after a heartbeat': afterHeartbeat((turn) => ring.owner(seriesOf(turn))),
        '`Ring.replicas` after a heartbeat': afterHeartbeat((turn) => ring.replicas(seriesOf(turn))),
        '`Ring.shard`, `TenantShard.owner`, `TenantShard.owns`': (turn) => [
          shard(turn).owner(seriesOf(turn)),
          shard(turn).owns(seriesOf(turn)),
        ],
        '`Ring.shard` after a heartbeat': afterHeartbeat((turn) => shard(turn).owner(seriesOf(turn))),
        '`Ring.hash`, `RingView.hash` after a heartbeat': afterHeartbeat(() => ring.hash()),
        '`Ring.view`, `RingView.get`': (turn) => view().get(seriesOf(turn)),
        '`RingView.owner`, `RingView.preferred`': (turn) => [
          view().owner(seriesOf(turn)),
          view().preferred(seriesOf(turn)),
        ],
        '`RingView.instance`, `RingView.counts`': (turn) =>
          assert(view().instance(`ingester-${turn % size}`) && view().counts()),
        '`RingView.shard` of a new tenant': (turn) => view().shard(idOf(turn), SHARD_SIZE),
        '`RingView.tokenRanges`': (turn) => view().tokenRanges(`ingester-${turn % size}`),
        '`GET /api/v1/rings/{key}/lookup`': (turn) => http(`GET /api/v1/rings/${KEY}/lookup?key=${idOf(turn)}`),
        '`hearsay lookup`': (turn) => command('lookup', KEY, idOf(turn)),
        ...whole({
          ...monitoring(node),
          '`Ring.instances` after a heartbeat': afterHeartbeat(() => assert.equal(ring.instances().length, size)),
          '`Ring.working` after a heartbeat': afterHeartbeat(() => assert.equal(ring.working().length, size)),
          '`Ring.changes`': () => firstOf(ring.changes()),
          '`RingView.allHealthy`, `RingView.replicationSet`': () => [
            view().allHealthy(),
            view().replicationSet(operations.read),
          ],
          '`RingView.subring`, `RingView.without`': () =>
            view()
              .subring(operations.read)
              .without(new Set(['ingester-0'])),
          '`RingView.ownership`': () => view().ownership(),
          '`GET /api/v1/rings`': () => http('GET /api/v1/rings'),
          '`GET /api/v1/rings/{key}`': () => http(`GET /api/v1/rings/${KEY}`),
          '`GET /rings/{key}`': () => http(`GET /rings/${KEY}`),
          '`GET /rings/{key}` as JSON': () => http(`GET /rings/${KEY}`, undefined, 'application/json'),
          '`hearsay ring`': () => command('ring', KEY),
          // A change of tokens copies the ring's sorted tokens.
          '`Ring.forget`': forgetting((id) => ring.forget(id)),
          '`POST /api/v1/rings/{key}/forget`, `hearsay forget`': forgetting((id) =>
            command('forget', '--force', KEY, id),
          ),
          '`POST /rings/{key}`': forgetting((id) => http(`POST /rings/${KEY}`, new URLSearchParams({ forget: id }))),
          '`Ring.join`, `Ring.leave`': joined(() => ring.leave()),
          '`Ring.setState`': joined((turn) => ring.setState(turn % 2 === 0 ? 'JOINING' : 'ACTIVE')),
          '`Ring.claimTokens`': joined(forgetting((id) => ring.claimTokens(id))),
          '`Ring.setReadOnly`': joined((turn) => ring.setReadOnly(turn % 2 === 0)),
        }),
      }
    },
  },
  partitions: {
    items: 'partitions',
    size: 300,
    async prepare(size) {
      const node = await startNode()
      const all = Array.from({ length: size }, (_, id) =>
        partition({ id, state: PartitionState.Active, stateTimestamp: NOW_S, tokens: partitionTokens(id) }),
      )
      await node.kv.mergeIn(KEY, partitionRingDesc, PartitionRingDesc.empty.with(all, []))
      const { http } = await interfacesOf(node)
      return {
        '`HearsayNode.partitionRing`, and a lookup': (turn) =>
          node.partitionRing(KEY).view().activePartition(seriesOf(turn)),
        ...whole({ '`GET /rings/{key}`': () => http(`GET /rings/${KEY}`) }),
      }
    },
  },
  tenants: {
    items: 'tenants of 1,000 instances',
    size: 20_000,
    async prepare(size) {
      const { ring } = await largeRing(Math.min(size, 1000))
      const tenants = Array.from({ length: size }, (_, at) => `org-${idOf(at)}`)
      const shard = (turn: number) => ring.shard(tenants[turn % size]!, SHARD_SIZE)
      await fill(size, (at) => shard(at).owner('key'))
      return {
        '`Ring.shard` in a cycle': shard,
        '`Ring.shard`, `TenantShard.owner` in a cycle': (turn) => assert(shard(turn).owner(seriesOf(turn))),
      }
    },
  },
  rings: {
    items: 'rings',
    size: 1000,
    async prepare(size) {
      const [one, two] = await startPair()
      const echo = defineRequest<unknown[], unknown>('echo')
      two.rpc(echo).handle((body) => body)
      const lasting = { autoForgetAfterMs: Number.POSITIVE_INFINITY }
      const all = Array.from({ length: size }, (_, at) => defineRing(`ring-${at}`, { replicationFactor: 1 }))
      await fill(size, (at) =>
        two
          .ring(all[at]!, { instanceId: 'store-0', heartbeatPeriodMs: 30_000, ...lasting })
          .join({ tokens: 4, keepOnLeave: true }),
      )
      await fill(size, (at) => until(() => one.ring(all[at]!, lasting).owner('key') !== undefined))
      const ring = (turn: number) => one.ring(all[editedIndex(turn, size)]!, lasting)
      const { http } = await interfacesOf(one)
      return {
        '`Ring.request`': (turn) => ring(turn).request('key', 'echo', [turn]),
        '`Ring.rpc`, `RingRpc.request`': (turn) => ring(turn).rpc(echo).request('key', [turn]),
        '`RingRpc.quorum`': (turn) => ring(turn).rpc(echo).quorum('key', [turn]),
        '`RingRpc.batch`': (turn) => ring(turn).rpc(echo).batch([turn], { key: String }),
        '`RingRpc.instance`': (turn) => ring(turn).rpc(echo).instance('store-0', [turn]),
        '`TenantShard.rpc`, `RingRpc.all`': (turn) => ring(turn).shard('org', 1).rpc(echo).all([turn]),
        '`GET /api/v1/rings/{key}`': (turn) => http(`GET /api/v1/rings/${ring(turn).key}`),
        ...whole({ ...monitoring(one), '`GET /api/v1/rings`': () => http('GET /api/v1/rings') }),
      }
    },
  },
}
