// Goal: unawaited calls run once and in order, and keys can be listed, unloaded and discarded. Method: whole nodes on
// virtual time.

import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeOf, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { expect, it } from 'vitest'
import { methodContext, shardedState } from '../../src/index.ts'

it.each([
  ['directly', (call: () => Promise<unknown>) => void call()],
  ['with a catch handler', (call: () => Promise<unknown>) => void call().catch(() => {})],
  ['in an async function', (call: () => Promise<unknown>) => void (async () => void (await call()))()],
])('a slow method can start a call %s that leads back to its key', async (_, begin) => {
  const { cluster, start, job, sleep, finish } = scene()
  const { rooms, warnings } = await start('a')
  const callBack = job(() => rooms.for('x').append('through y'))
  const method = job(async ({ ops }) => {
    begin(() => rooms.for('x').append('to itself'))
    begin(() => rooms.for('y').run(callBack))
    await sleep(2000)
    ops.push('first')
  })
  await finish(rooms.for('x').run(method))
  await cluster.wait(100)
  expect([await finish(rooms.for('x').read()), warnings]).toEqual([['first', 'to itself', 'through y'], []])
})

it('a cycle is detected when a method awaits its call only later', async () => {
  const { start, job, sleep, finish } = scene()
  const { rooms } = await start('a')
  const method = job(async () => {
    const call = rooms.for('x').append(1)
    await sleep(500)
    await Promise.all([call])
  })
  await expect(finish(rooms.for('x').run(method), 1000)).rejects.toMatchObject({ cause: { code: 'CALL_CYCLE' } })
  expect(await finish(rooms.for('x').read())).toEqual([])
})

it('the unawaited calls of a key keep their order through a rolling deploy', async () => {
  const { cluster, start, job, finish } = scene()
  const client = await start('client', { host: false })
  const hosts = new Map([
    ['0', await start('0')],
    ['1', await start('1')],
  ])
  const keys = upTo(8).map(String)
  const forward = job((room, host) => {
    const { key } = methodContext()
    room.count = Number(room.count ?? 0) + 1
    for (const target of [key, `log of ${key}`]) void hosts.get(host)!.rooms.for(target).append(room.count)
  })
  let count = 0
  let isCalling = true
  const callAll = (): void => {
    if (!isCalling) return
    count++
    for (const key of keys) void client.rooms.for(key).run(forward)
    cluster.world.schedule(3, callAll)
  }
  callAll()
  for (const old of upTo(3)) {
    hosts.set(String(old + 2), await start(String(old + 2)))
    await finish(hosts.get(String(old))!.node.leave())
  }
  isCalling = false
  await cluster.wait(2000)
  for (const key of keys.flatMap((each) => [each, `log of ${each}`]))
    expect(await finish(client.rooms.for(key).read()), key).toEqual(upTo(count + 1).slice(1))
})

it('more unawaited calls than a member accepts at once are each sent once, in order', async () => {
  const { start, finish } = scene()
  // Every write inspects the whole state, so it counts the calls instead of listing them.
  await start('a', { methods: { append: ({ ops }: Room) => (ops[0] = Number(ops[0] ?? 0) + 1) } })
  const { rooms, node } = await start('client', { host: false })
  const room = rooms.for('x')
  await finish(room.read())
  const lengths = await finish(Promise.all(upTo(70_000).map((op) => room.append(op))))
  expect(lengths.findIndex((length, at) => length !== at + 1)).toBe(-1)
  expect(node.metrics().messaging.sentByName.get('sharding/rooms/call')).toMatchObject({ errors: 0 })
})

it('any member lists the live keys, and unloads one', async () => {
  const { database, start, save, finish } = scene()
  for (const name of ['a', 'b']) await start(name, { save })
  const { rooms } = await start('client', { host: false })
  const keys = upTo(9000).map(String).sort()
  await finish(Promise.all(keys.map((key) => rooms.for(key).append(1))))
  await finish(Promise.all([rooms.unload('0'), rooms.unload('absent')]))
  expect([await finish(rooms.keys()), database.get('0')?.ops]).toEqual([keys.slice(1), [1]])
})

it('without save, unload and discard delete the state', async () => {
  const { start, finish } = scene()
  const { rooms } = await start('a')
  const room = rooms.for('x')
  const calls = [room.append(1), rooms.unload('x'), room.append(2), room.discard(), room.read()]
  expect(await finish(Promise.all(calls.map(codeOf)))).toEqual([1, undefined, 1, undefined, []])
})

it.each([true, false])('calls that wait keep the arguments with which they were made (host: %s)', async (host) => {
  const { start, finish } = scene()
  const { rooms } = await start('a', { host })
  const argument = { count: 0 }
  const calls = upTo(200).map((count) => rooms.for('x').append(Object.assign(argument, { count })))
  await start('b')
  await finish(Promise.all(calls))
  expect(await finish(rooms.for('x').read())).toEqual(upTo(200).map((count) => ({ count })))
})

it('a result is read when its method returns', async () => {
  const { start, finish } = scene()
  await start('a')
  const room = (await start('b', { host: false })).rooms.for('x')
  await finish(room.append(1))
  expect(await finish(Promise.all([room.read(), room.append(2)]))).toEqual([[1], 2])
})

it('a sharded state runs on the clock of its node', async () => {
  const { cluster, finish, sleep } = scene()
  const { node } = await cluster.start('a')
  const methods = { slow: () => sleep(20_000), quick: () => 1 }
  const rooms = await finish(shardedState(node, 'rooms', { load: () => ({}), methods, logger: false }))
  const calls = [rooms.for('x').slow(), rooms.for('x').quick()]
  expect(await finish(Promise.all(calls.map(codeOf)), 15_000)).toEqual(['OUTCOME_UNKNOWN', 1])
})
