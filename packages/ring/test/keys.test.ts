// Goal: no lookup takes a number for a key, and `{ token }` is a position in the ring.
import { KvStore } from '@hearsay/kv'
import { expect, it, onTestFinished } from 'vitest'
import { doBatch, PartitionRing, partitionRingDesc, Ring, type RingKey, ringDesc } from '../src/index.ts'

async function setUp() {
  const store = new KvStore({ types: [ringDesc, partitionRingDesc] })
  const instance = { id: 'a', address: '10.0.0.1:1' }
  const ring = new Ring({ key: 'r', store, instance, replicationFactor: 1, ask: async () => 'answer' })
  onTestFinished(() => ring.close())
  await ring.join({ tokens: 1 })
  await store.update('p', partitionRingDesc, () =>
    partitionRingDesc.fromJson({
      partitions: { 0: { id: 0, tokens: [1], state: 'PartitionActive', stateTimestamp: 1 } },
    }),
  )
  return { ring, partitions: new PartitionRing({ key: 'p', store }) }
}

it('a batch takes hashes as { token } or in a Uint32Array', async () => {
  const instances = [{ address: 'a' }]
  const sought: RingKey[] = []
  const get = (key: RingKey) => {
    sought.push(key)
    return { instances, maxErrors: 0 }
  }
  for (const keys of [[{ token: 1 }], Uint32Array.of(2)]) await doBatch({ ring: { instances, get }, keys, send() {} })
  expect(sought).toEqual([{ token: 1 }, { token: 2 }])
})

it.each<[string, (rings: Awaited<ReturnType<typeof setUp>>, key: RingKey) => unknown]>([
  ['owner', ({ ring }, key) => ring.owner(key)],
  ['request', ({ ring }, key) => ring.request(key, 'name')],
  ['replicas', ({ ring }, key) => ring.replicas(key)],
  ['shard().owns', ({ ring }, key) => ring.shard('tenant', 1).owns(key)],
  ['view().owner', ({ ring }, key) => ring.view().owner(key)],
  ['activePartition', ({ partitions }, key) => partitions.view().shard('tenant', 1).activePartition(key)],
  ['groupByActivePartition', ({ partitions }, key) => partitions.view().groupByActivePartition([key])],
  ['doBatch', ({ ring }, key) => doBatch({ ring: ring.view(), keys: [key], send() {} })],
])('%s takes a string or a token, and rejects a number', async (_, lookUp) => {
  const rings = await setUp()
  for (const key of ['7', { token: 0 }, { token: 2 ** 32 - 1 }]) await lookUp(rings, key)
  const refuses = (key: unknown, message: RegExp) =>
    expect(async () => lookUp(rings, key as never)).rejects.toMatchObject({
      code: 'OPTION_INVALID',
      message: expect.stringMatching(message),
    })
  for (const id of [7, 7n]) await refuses(id, /7.*String\(id\).*\{ token: hash \}/)
  for (const token of [-1, 0.5, 2 ** 32, '7', undefined]) await refuses({ token }, /key\.token: must be an unsigned/)
  for (const key of [undefined, null, { id: 7 }]) await refuses(key, /must be a string or \{ token \}/)
})
