// Goal: types, options and arguments. Method: one node. Clusters are in tests/whole-nodes.
import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
import { afterEach, beforeEach, expect, expectTypeOf, it } from 'vitest'
import { ShardingError, shardedState } from '../src/index.ts'

let node: HearsayNode
beforeEach(async () => {
  node = await createNode({ transport: memoryNetwork() })
})
afterEach(() => node.close())

const options = { load: () => ({}), methods: { echo: (_: object, ...args: unknown[]) => args.map(String) } }

const newRoom = (key: string): { key: string; ops: string[] } => ({ key, ops: [] })

it('shardedState infers the argument and result types of methods', async () => {
  const rooms = await shardedState(node, 'rooms', {
    load: (key) => newRoom(key),
    methods: { append: (room, op: string) => room.ops.push(op), list: async (room) => room.ops },
  })
  expectTypeOf(rooms.for('a').append).toEqualTypeOf<(op: string) => Promise<number>>()
  expectTypeOf(rooms.for('a').list).toEqualTypeOf<() => Promise<string[]>>()
  const { append, list } = rooms.for('a')
  expect(await Promise.all([append('x'), list(), append('y')])).toEqual([1, ['x'], 2])
  expect(rooms.metrics()).toEqual({ keys: 1, shards: 1024 })
})

it.each([
  [{ load: undefined }, 'load'],
  [{ methods: {} }, 'methods'],
  [{ methods: Object.fromEntries([['then', () => {}]]) }, 'then'],
  [{ snapshot: (): number => 1 }, 'restore'],
  [{ snapshot: async (): Promise<number> => 1, restore: () => ({}) }, 'not async'],
  [{ maxKey: 1 }, 'maxKeys'],
  [{ idleMs: 0 }, 'idleMs'],
  [{ maxSnapshotBytes: 2 ** 30 }, 'maxSnapshotBytes'],
])('shardedState rejects the options %o', async (wrong, named) => {
  const error = await shardedState(node, 'rooms', { ...options, ...wrong } as never).catch((each) => each)
  expect(error).toBeInstanceOf(ShardingError)
  expect(error).toMatchObject({ code: 'CONFIG_INVALID', message: expect.stringContaining(named) })
})

it('shardedState rejects a second state with the same name, and keeps the first', async () => {
  const first = await shardedState(node, 'rooms', options)
  await expect(shardedState(node, 'rooms', options)).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  expect(await first.for('a').echo(1)).toEqual(['1'])
})

it.each(['', 'x'.repeat(513), 42, '\ud800'])('for() throws for invalid key number %#', async (key) => {
  const rooms = await shardedState(node, 'rooms', options)
  expect(() => rooms.for(key as string)).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }))
})

it('a call passes undefined arguments, and rejects arguments that are not plain data', async () => {
  const { echo } = (await shardedState(node, 'rooms', options)).for('a')
  expect(await echo(undefined, null, undefined)).toEqual(['undefined', 'null', 'undefined'])
  await expect(echo(() => {})).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
})

it('a call rejects after the node has closed', async () => {
  const { echo } = (await shardedState(node, 'rooms', options)).for('a')
  await node.close()
  await expect(echo()).rejects.toMatchObject({ code: 'CLOSED' })
})

it.each([
  ['call', [42]],
  ['call', ['a', 'echo', { length: 1e9 }, 1, 0]],
  ['claim', { shards: [1024], members: [] }],
  ['offer', { id: 'x', shards: [[0, true, ['in another shard']]] }],
  ['offer', { id: 'x', shards: [null] }],
  ['deliver', { id: 'x', keys: [['a', 'no bytes', [0, 0, 0]]] }],
  ['deliver', { id: 'x', keys: [['a', new Uint8Array(1), [0]]] }],
  ['status', null],
])('a host rejects and counts a malformed %s request', async (kind, body) => {
  const rooms = await shardedState(node, 'rooms', options)
  const name = `sharding/rooms/${kind}`
  await expect(node.request(node.name, name, body)).rejects.toMatchObject({ cause: { code: 'SHARDING_MALFORMED' } })
  expect(node.metrics().messaging.handledByName.get(name)).toMatchObject({ errors: 1 })
  expect(rooms.metrics().keys).toBe(0)
})
