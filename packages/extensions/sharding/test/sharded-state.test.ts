// Goal: types, options and arguments. Method: one node. Clusters are in the folder `cluster`.
import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
import { afterEach, beforeEach, expect, expectTypeOf, it } from 'vitest'
import { type Methods, methodContext, type ShardedStateOptions, ShardingError, shardedState } from '../src/index.ts'

let node: HearsayNode
beforeEach(async () => {
  node = await createNode({ transport: memoryNetwork(), logger: false })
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
  expect(rooms.metrics()).toEqual({ keys: 1, shards: 1024, unsavedKeys: 0, discardedKeys: 0 })
})

it('for() rejects a second id, and works as a callback of map', async () => {
  const rooms = Object(await shardedState(node, 'rooms', options))
  expect(() => rooms.for('tenant', 'ann')).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }))
  expect(['a', 'b'].map(rooms.for)).toHaveLength(2)
})

it('the types of shardedState reject what fails at run time because it is not plain data', async () => {
  const load = () => ({ users: new Set<string>() })
  // @ts-expect-error: the state has a Set, and neither snapshot nor save
  const a = await shardedState(node, 'a', { load, logger: false, methods: { count: () => 1 } })
  // @ts-expect-error: the result is a Set
  const b = await shardedState(node, 'b', { load: () => ({}), methods: { users: async () => new Set() } })
  // @ts-expect-error: the argument is a function
  const c = await shardedState(node, 'c', { load: () => ({}), methods: { run: (_: object, job: () => void) => job() } })
  const calls = [
    [a, 'count'],
    [b, 'users'],
    [c, 'run', () => {}],
  ] as const
  const codes = calls.map(([state, method, ...args]) =>
    (
      Object(state)
        .for('x')
        [method](...args) as Promise<never>
    ).catch(({ code }) => code),
  )
  expect(await Promise.all(codes)).toEqual(['LOAD_FAILED', 'METHOD_FAILED', 'INVALID_ARGUMENT'])
})

it('the types of shardedState accept every type that has a plain value', async () => {
  interface Tree<Leaf> {
    leaf: Leaf | Map<string, Leaf>
    next: Tree<Leaf[]> | null
  }
  interface State {
    timer?: NodeJS.Timeout
    listeners: (() => void)[]
    groups: Record<string, Set<string>>
    pair: [string, Set<string>?]
    names: Iterable<string>
    tree: Tree<number>
  }
  const load = (): State => ({ listeners: [], groups: {}, pair: ['a'], names: [], tree: { leaf: 1, next: null } })
  const rooms = await shardedState(node, 'rooms', {
    load,
    methods: {
      count: (_, names: string[] | Set<string>, _done?: () => void) => [...names].length,
      read: async (state) => state,
    },
  })
  expect([await rooms.for('a').count(['x', 'y']), await rooms.for('a').read()]).toEqual([2, load()])
  await expect(rooms.for('a').count(new Set())).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
  const methods = { valid: () => 1, invalid: (_: object, _id: string, _nested: { pair: [1, Set<1> | symbol] }) => 1 }
  // @ts-expect-error: no value of the second argument is plain data
  await shardedState(node, 'invalid', { load, methods })
})

it('the types of shardedState accept generic code, and any state that has a way to move', async () => {
  const wrapped = <S extends object, M extends Methods<S>>(given: ShardedStateOptions<S, M, S>) =>
    shardedState<S, M>(node, 'a', given)
  const queue = <T>() =>
    shardedState(node, 'b', {
      load: () => ({ items: [] as T[] }),
      methods: { add: (state, item: T) => state.items.push(item) },
    })
  const declared: ShardedStateOptions<Set<string>> = {
    load: () => new Set(),
    save: () => true,
    version: 'size',
    methods: options.methods,
  }
  await shardedState(node, 'declared', declared)
  const saved = await shardedState(node, 'c', {
    load: () => ({ users: new Set<string>(), version: 0 }),
    save: (_, state) => ++state.version > 0,
    version: 'version',
    logger: false,
    methods: { add: ({ users }, name: string) => users.add(name).size },
  })
  const converted = await shardedState(node, 'd', {
    load: (key) => new Set([key]),
    snapshot: (users) => [...users],
    restore: (names) => new Set(names),
    methods: { count: (users, extra?: number) => users.size + (extra ?? 0) },
  })
  const calls = [
    (await wrapped(options)).for('x').echo(1),
    (await queue<string>()).for('x').add('a'),
    saved.for('x').add('a'),
    converted.for('x').count(),
  ]
  expect(await Promise.all(calls)).toEqual([['1'], 1, 1, 1])
})

it('a member with host: false needs only the types of the methods', async () => {
  const transport = memoryNetwork()
  const host = await createNode({ transport, name: 'host' })
  const client = await createNode({ transport, name: 'client', join: [host.address] })
  await shardedState(host, 'rooms', options)
  const room = await (await shardedState<typeof options.methods>(client, 'rooms', { host: false })).for('x')
  expectTypeOf(room.echo).toEqualTypeOf<(...args: unknown[]) => Promise<string[]>>()
  expect(await room.echo(1)).toEqual(['1'])
  await Promise.all([host.close(), client.close()])
})

it('methodContext throws outside of a method', () => {
  expect(methodContext).toThrow(expect.objectContaining({ code: 'NOT_IN_METHOD' }))
})

it.each([
  [{ load: undefined }, 'load'],
  [{ methods: {} }, 'methods'],
  [{ methods: Object.fromEntries([['then', () => {}]]) }, 'then'],
  [{ snapshot: (): number => 1 }, 'restore'],
  [{ snapshot: async (): Promise<number> => 1, restore: () => ({}) }, 'not async'],
  [{ maxKey: 1 }, 'maxKeys'],
  [{ idleMs: 0 }, 'idleMs'],
  [{ durable: true }, 'save'],
  [{ save: (): boolean => true }, 'version: is required with save'],
  [{ save: (): boolean => true, durable: true }, 'version: is required with save'],
  [{ save: (): boolean => true, version: 'v', durable: false }, 'omit save'],
  [{ save: (): boolean => true, version: 'v', saveIntervalMs: 1000 }, 'saveIntervalMs: must be removed'],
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
  ['deliver', { id: 'x', keys: [['a', new Uint8Array(1), [0, 0, 0], { revision: 1, unsavedMs: 'no number' }]] }],
  ['piece', ['x', 0, 'no bytes']],
  ['probe', [1, [2]]],
  ['keys', 1024],
])('a host rejects and counts a malformed %s request', async (kind, body) => {
  const rooms = await shardedState(node, 'rooms', options)
  const name = `sharding/rooms/${kind}`
  await expect(node.request(node.name, name, body)).rejects.toMatchObject({ cause: { code: 'SHARDING_MALFORMED' } })
  expect(node.metrics().messaging.handledByName.get(name)).toMatchObject({ errors: 1 })
  expect(rooms.metrics().keys).toBe(0)
})
