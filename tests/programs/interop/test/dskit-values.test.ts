// Goal: partition rings, HA tracker replicas and delay tracker beacons are merged, removed, deleted and forwarded
// intact in a cluster with dskit. Method: real dskit stores. The tests compare both sides' full states, including
// tombstones. Only the merge rule for replicas is reimplemented in the Go peer, since dskit leaves that type to Mimir.
import { isDeepStrictEqual } from 'node:util'
import { decodePair, encodePair, type KvPair } from '@hearsay/kv/internal'
import { lan, Memberlist } from '@hearsay/membership'
import type { HearsayNode } from '@hearsay/node'
import { PartitionRingDesc, partitionRingDesc } from '@hearsay/ring'
import { propagationDelayTracker, replicaDesc } from '@hearsay/ring/internal'
import { DELAY_TRACKER_KEY } from '@hearsay/ring/src/mimir/beacons.ts'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { tcpTransport } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { ourNode } from '../src/our-node.ts'

const types = { partitionRingDesc, replicaDesc, propagationDelayTracker } as const
type Codec = keyof typeof types

/** Starts a dskit member and a hearsay member that have joined each other. */
async function pair(flags: Parameters<typeof DskitPeer.start>[1] = {}, options: Parameters<typeof ourNode>[1] = {}) {
  const go = await DskitPeer.start('go-1', flags)
  const node = await ourNode('ts-1', { profile: 'mimir', join: [go.address], ...options })
  await waitFor('dskit counts two', async () => (await go.metric('cluster_members_count')) === 2)
  const scope = {
    go,
    node,
    async [Symbol.asyncDispose]() {
      await node.close()
      await go.kill()
    },
  }
  return scope
}

const sorted = (json: unknown): unknown =>
  JSON.parse(JSON.stringify(json), (_, value: unknown) =>
    value && typeof value === 'object' && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  )

const shown = (codec: Codec, state: unknown): unknown => sorted(types[codec].toJson(state as never))

/** Returns dskit's full state of a key, including tombstones. */
async function theirs(go: DskitPeer, codec: Codec, key: string): Promise<unknown> {
  const found = (await go.pairs()).find((each) => each.key === key)
  return found && { deleted: found.deleted, value: shown(codec, types[codec].decode(found.value)) }
}

/** Returns hearsay's full state of a key, including tombstones. */
function ours(node: HearsayNode, codec: Codec, key: string): unknown {
  const entry = node.kv.entry(key)
  return entry && { deleted: entry.deleted, value: shown(codec, entry.state) }
}

const agree = (scope: { go: DskitPeer; node: HearsayNode }, codec: Codec, key: string) =>
  waitFor('both hold the same, tombstones included', async () => {
    const [mine, their] = [ours(scope.node, codec, key), await theirs(scope.go, codec, key)]
    return mine !== undefined && JSON.stringify(mine) === JSON.stringify(their) ? mine : undefined
  })

describe('a partition ring', () => {
  const key = 'collectors/ingester-partitions'

  it('edited by both dskit and hearsay converges, including removed partitions and owners', async () => {
    await using scope = await pair()
    const { go, node } = scope
    await go.editPartitions(key, { partition: 1, state: 'Pending' })
    await go.editPartitions(key, { partition: 2, state: 'Active' })
    await go.editPartitions(key, { owner: 'ingester-go', partition: 1 })
    await waitFor('we show both partitions', () => node.kv.get(key, partitionRingDesc)?.partitions.size === 2)
    const now = Math.floor(Date.now() / 1000)
    await node.kv.mergeIn(
      key,
      partitionRingDesc,
      partitionRingDesc.fromJson({
        partitions: { 3: { tokens: [7, 8, 9], state: 'PartitionActive', stateTimestamp: now, id: 3 } },
        owners: { 'ingester-ts': { ownedPartition: 3, state: 'OwnerActive', updatedTimestamp: now } },
      }),
    )
    await agree(scope, 'partitionRingDesc', key)
    expect(await go.value(key, 'partitionRingDesc')).toMatchObject({
      partitions: { 3: { id: 3, tokens: [7, 8, 9], state: 2 } },
      owners: { 'ingester-ts': { ownedPartition: 3, state: 1 } },
    })

    await go.editPartitions(key, { partition: 3, state: 'Inactive' })
    await go.editPartitions(key, { partition: 2, locked: true })
    await waitFor('we show what dskit made of ours', () => {
      const partitions = node.kv.get(key, partitionRingDesc)?.partitions
      return partitions?.get(3)?.state === 3 && partitions.get(2)?.stateChangeLocked
    })

    // Each side removes something of the other.
    await go.editPartitions(key, { partition: 3, remove: true })
    await node.kv.update(key, partitionRingDesc, (ring) => {
      const owners = new Map(ring.owners)
      owners.delete('ingester-go')
      return new PartitionRingDesc(ring.partitions, owners)
    })
    await waitFor('removed is removed', async () => {
      const theirOwners = (await go.value(key, 'partitionRingDesc')) as { owners: object } | null
      return !node.kv.get(key, partitionRingDesc)?.partitions.has(3) && !('ingester-go' in (theirOwners?.owners ?? {}))
    })
    const end = (await agree(scope, 'partitionRingDesc', key)) as { value: { partitions: object; owners: object } }
    expect(end.value.partitions).toMatchObject({ 3: { state: 'PartitionDeleted' } })
    expect(end.value.owners).toMatchObject({ 'ingester-go': { state: 'OwnerDeleted' } })
    expect(go.complaints()).toEqual([])
  })
})

describe('replicas of the HA tracker', () => {
  const key = (cluster: string) => `ha-tracker/tenant/${cluster}`

  it('are the same on both sides: the later election wins, and deletions arrive', async () => {
    await using scope = await pair({ 'obsolete-entries-timeout': '1s' }, { obsoleteEntriesTimeoutMs: 1000 })
    const { go, node } = scope
    const elect = (replica: string, electedAt: number, more = {}) => ({
      replica,
      received_at: electedAt,
      elected_at: electedAt,
      elected_changes: 1,
      ...more,
    })
    const set = (name: string, json: object) =>
      node.kv.mergeIn(key(name), replicaDesc, replicaDesc.fromJson({ deleted_at: 0, ...json }))
    await go.setReplica(key('a'), elect('go', 1000))
    await set('b', elect('ts', 1000))
    for (const name of ['a', 'b']) await agree(scope, 'replicaDesc', key(name))
    await set('a', elect('ts', 2000))
    await go.setReplica(key('b'), elect('go', 2000))
    for (const [name, replica] of [
      ['a', 'ts'],
      ['b', 'go'],
    ] as const)
      await waitFor(`${replica} was elected last`, async () => {
        await agree(scope, 'replicaDesc', key(name))
        return node.kv.get(key(name), replicaDesc)?.replica === replica
      })
    await set('a', elect('ts', 2000, { deleted_at: 3000 }))
    await waitFor('dskit shows the mark', async () => {
      const value = (await go.value(key('a'), 'replicaDesc')) as { deleted_at: number } | null
      return value?.deleted_at === 3000
    })
    await node.kv.delete(key('a'))
    await go.deleteKey(key('b'))
    await waitFor('both keys are gone on both sides', async () => {
      const left = (await go.pairs()).length + node.kv.keys('ha-tracker/').length + node.kv.tombstones().length
      return left === 0
    })
    expect(go.complaints()).toEqual([])
  })
})

type Beacons = Readonly<Record<string, { readonly deleted_at?: number; readonly published_by: string }>>

const beacons = (shown: unknown): Beacons => (shown as { value: { beacons: Beacons } } | undefined)?.value.beacons ?? {}

describe('beacons of the propagation delay tracker', () => {
  // A member that sees a recent beacon publishes none, so the member with the shorter interval is the publisher.
  it.each([
    { publisher: 'go-1', theirIntervalMs: 100, ourIntervalMs: 60_000 },
    { publisher: 'ts-1', theirIntervalMs: 60_000, ourIntervalMs: 100 },
  ])('published by $publisher are measured by the other member, and deleted after their lifetime', async (scene) => {
    await using scope = await pair(
      {
        'propagation-delay-tracker.enabled': true,
        'propagation-delay-tracker.beacon-interval': `${scene.theirIntervalMs}ms`,
        'propagation-delay-tracker.beacon-lifetime': '3s',
      },
      { propagationDelayTracker: { beaconIntervalMs: scene.ourIntervalMs, beaconLifetimeMs: 3000 } },
    )
    const { go, node } = scope
    await waitFor('the other has measured one', async () => {
      if (scene.publisher === 'go-1') return node.metrics().propagationDelay!.count > 0
      return (await go.metric('memberlist_propagation_tracker_beacons_received_total')) > 0
    })
    // Beacons are published continuously, so they are compared individually instead of as one snapshot.
    await waitFor('both hold one that was deleted, in the same words', async () => {
      const mine = beacons(ours(node, 'propagationDelayTracker', DELAY_TRACKER_KEY))
      const their = beacons(await theirs(go, 'propagationDelayTracker', DELAY_TRACKER_KEY))
      const publishers = Object.values({ ...mine, ...their }).map(({ published_by }) => published_by)
      expect(publishers.every((name) => name === 'go-1' || name === 'ts-1')).toBe(true)
      return Object.entries(mine).some(
        ([id, beacon]) => beacon.deleted_at !== undefined && isDeepStrictEqual(beacon, their[id]),
      )
    })
    expect(go.complaints()).toEqual([])
  })
})

/** A protobuf field of a later version: number 15, the text "new". */
const later = Uint8Array.of(0x7a, 3, 0x6e, 0x65, 0x77)

describe('unknown fields of later dskit versions', () => {
  it.each([
    {
      codec: 'partitionRingDesc',
      json: { partitions: { 1: { tokens: [5], state: 'PartitionActive', stateTimestamp: 1_700_000_000, id: 1 } } },
      withField: (state: never) => {
        const ring = state as ReturnType<typeof partitionRingDesc.empty>
        return ring.with([{ ...ring.partitions.get(1)!, unknown: later }], [])
      },
    },
    {
      codec: 'replicaDesc',
      json: { replica: 'r', received_at: 5, deleted_at: 0, elected_at: 5, elected_changes: 0 },
      withField: (state: object) => ({ ...state, unknown: later }),
    },
    {
      codec: 'propagationDelayTracker',
      json: { beacons: { 42: { published_at: 1_700_000_000_123, published_by: 'later' } } },
      withField: (state: ReadonlyMap<string, object>) =>
        new Map([...state].map(([id, each]) => [id, { ...each, unknown: later }])),
    },
  ] as const)('in a $codec are passed on, and dskit reads the result', async ({ codec, json, withField }) => {
    await using go = await DskitPeer.start('go-1', { 'propagation-delay-tracker.enabled': true })
    await using node = await ourNode('ts-1', {
      profile: 'mimir',
      join: [go.address],
      propagationDelayTracker: {},
    })
    // Simulates a member of a later version, which only records the pairs that it receives.
    const heard: KvPair[] = []
    const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
    await using newer = new Memberlist({ name: 'newer', transport, tuning: lan })
    newer.on('message', ({ payload, from }) => {
      // Ignores dskit's copy, which lacks the unknown field and may arrive first.
      const found = from === node.address ? decodePair(payload) : undefined
      if (found) heard.push({ ...found, value: found.value.slice() })
    })
    await newer.start()
    await newer.join([node.address])
    const type = types[codec]
    const value = type.encode((withField as (state: unknown) => never)(type.fromJson(json)))
    expect(Buffer.from(value).includes(Buffer.from(later))).toBe(true)
    const key = 'later'
    await newer.send('ts-1', encodePair({ key, codecId: codec, value, deleted: false, updateTimeMs: 0 as never }))
    const passedOn = await waitFor('it comes back to whoever sent it', () => heard.find((each) => each.key === key))
    expect(Buffer.from(passedOn.value).includes(Buffer.from(later))).toBe(true)
    // The field must also be in the full state, not only in the delta.
    expect(Buffer.from(type.encode(node.kv.entry(key)!.state as never)).includes(Buffer.from(later))).toBe(true)
    await waitFor('dskit has it', async () => (await go.value(key, codec)) !== null)
    expect(go.complaints()).toEqual([])
  })
})
