// Goal: a ring or client pool used without a node or a logger emits process warnings. The tests use short real timers.
import { KvStore } from '@hearsay/kv'
import { afterEach, expect, it, vi } from 'vitest'
import { ClientPool, PartitionRing, Ring } from '../src/index.ts'
import { nodeSystem } from '../src/system.ts'

const warned = () => vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
const codes = (spy: ReturnType<typeof warned>) =>
  spy.mock.calls.map(([, options]) => (options as { code: string }).code)
const fail = (): never => {
  throw new Error('out of order')
}

afterEach(() => vi.restoreAllMocks())

it.each([
  [undefined, ['HEARSAY_POOL_ADDRESSES_FAILED']],
  [false as const, []],
])('process warnings of a pool with the logger %s are emitted at most once per kind', async (logger, expected) => {
  const spy = warned()
  const addresses = vi.fn(fail)
  await using _pool = new ClientPool({ create: String, addresses, checkIntervalMs: 1, logger })
  await vi.waitFor(() => expect(addresses.mock.calls.length).toBeGreaterThan(3), 60_000)
  expect(codes(spy)).toEqual(expected)
})

it("a pool's warnings name each unhealthy server", async () => {
  const spy = warned()
  await using pool = new ClientPool({ create: String, checkHealth: fail, checkIntervalMs: 1 })
  for (const host of ['a', 'b']) pool.get(`${host}.example:80`)
  await vi.waitFor(() => expect(codes(spy)).toEqual(Array(2).fill('HEARSAY_POOL_SERVER_UNHEALTHY')), 60_000)
})

it.each([
  [undefined, ['HEARSAY_LEAVING_HOOK_FAILED']],
  [false as const, []],
])('a ring with the logger %s emits process warnings only if logging is enabled', async (logger, expected) => {
  const spy = warned()
  const instance = { id: 'a', address: '10.0.0.1:1' }
  await using ring = new Ring({ key: 'workers', store: new KvStore(), instance, logger })
  await ring.join({ onLeaving: fail, onFlush() {} })
  await ring.leave()
  expect(codes(spy)).toEqual(expected)
})

it('a partition owner emits process warnings by default', async () => {
  const spy = warned()
  const store = new KvStore()
  const ring = new PartitionRing({ key: 'partitions', store })
  const owner = ring.own({ partition: 1, instanceId: 'a', pollEveryMs: 1 })
  await owner.joined
  vi.spyOn(store, 'update').mockRejectedValue(new Error('out of order'))
  await vi.waitFor(() => expect(codes(spy)).toEqual(['HEARSAY_PARTITION_UPDATE_FAILED']), 60_000)
  owner.close()
})

it.each([
  ['a pool', (logger: never) => new ClientPool({ create: String, logger })],
  [
    'a ring',
    (logger: never) => new Ring({ key: 'k', store: new KvStore(), instance: { id: 'a', address: 'b' }, logger }),
  ],
])('%s rejects an invalid logger', (_, make) => {
  expect(() => make('console' as never)).toThrow('logger: must be an object with the methods warn')
})

it.each<[string, unknown, string]>([
  ['without options', undefined, 'options: must be an object, not undefined'],
  [
    'without a store',
    { key: 'k', instance: { id: 'a', address: 'b' } },
    'store: must be a store, such as new KvStore()',
  ],
  ['without an instance', { key: 'k', store: new KvStore() }, 'instance: must be an object, not undefined'],
])('a ring %s throws an error that names the missing option', (_, options, sentence) => {
  expect(() => new Ring(options as never)).toThrow(sentence)
})

it('a pool without options throws an error that names what is missing', () => {
  expect(() => new ClientPool(undefined as never)).toThrow('options: must be an object')
})

it('a partition ring without options throws an error that names what is missing', () => {
  expect(() => new PartitionRing(undefined as never)).toThrow('options: must be an object')
  expect(() => new PartitionRing({ key: 'k' } as never)).toThrow('store: must be a store, such as new KvStore()')
})

it('a heartbeat timeout below one second is refused', () => {
  const options = { key: 'workers', store: new KvStore(), instance: { id: 'a', address: '10.0.0.1:1' } }
  expect(() => new Ring({ ...options, heartbeatTimeoutMs: 999 })).toThrow('must be at least 1000 milliseconds')
  expect(new Ring({ ...options, heartbeatTimeoutMs: 1000 }).reading.heartbeatTimeoutMs).toBe(1000)
})

it('a standalone ring refuses to join with a wildcard address', async () => {
  const ring = new Ring({ key: 'workers', store: new KvStore(), instance: { id: 'a', address: '0.0.0.0:80' } })
  await expect(ring.join()).rejects.toThrow('not the wildcard 0.0.0.0:80')
  expect(ring.instances()).toEqual([])
})

it('no process warning is emitted when a custom system is given', async () => {
  const spy = warned()
  const instance = { id: 'a', address: '10.0.0.1:1' }
  const ring = new Ring({ key: 'workers', store: new KvStore(), instance, system: nodeSystem })
  await ring.join({ onLeaving: fail, onFlush() {} })
  await ring.leave()
  expect(spy).not.toHaveBeenCalled()
})
