// Goal: failing saves and failing hosts cost no acknowledged call. Method: whole nodes on virtual time.

import { describe, expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { codeOf, fail, never, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'
import { methodContext } from '../../src/index.ts'

it('saves that time out do not delay the saves of other keys', async () => {
  const { cluster, database, start, save, sleep, finish } = scene()
  const { rooms } = await start('a', {
    save: (key: string, room: Room) => (key === 'x' ? save(key, room) : sleep(8000).then(fail)),
  })
  await finish(Promise.all(upTo(600).map((key) => rooms.for(String(key)).append(1))))
  await cluster.wait(2000)
  for (const op of upTo(3)) {
    await finish(rooms.for('x').append(op))
    await cluster.wait(5000)
    expect(database.get('x')?.ops).toEqual(upTo(op + 1))
  }
})

describe('a leaving host', () => {
  const KEYS = upTo(30).map(String)

  it('saves its keys if their receiver crashes', async () => {
    const { cluster, database, start, save, job, sleep, finish } = scene()
    const [a, b] = [await start('a', { save }), await start('b', { save })]
    await cluster.wait(2000)
    const change = job((room, host) => host === 'a' && sleep(300).then(() => room.ops.push(1)))
    const calls = Promise.all(KEYS.map((key) => a.rooms.for(key).run(change)))
    await cluster.wait(50)
    a.node.leave().catch(() => {})
    await cluster.wait(200)
    b.process.crash()
    const { length } = (await finish(calls)).filter(Boolean)
    await cluster.wait(9000)
    expect([length > 0, database.size]).toEqual([true, length])
  })

  it('hands its keys over in time if their saves hang', async () => {
    const { cluster, database, start, save, finish } = scene()
    const [a] = [await start('a', { save: never }), await start('b', { save })]
    await cluster.wait(2000)
    await finish(Promise.all(KEYS.map((key) => a.rooms.for(key).append(1))))
    await cluster.finish(a.node.leave(), 2000)
    await cluster.wait(5000)
    expect(database.size).toBe(KEYS.length)
  })
})

it('a save that commits and then returns false is no conflict', async () => {
  const { cluster, database, start, saveIfCurrent, finish } = scene()
  const save = (key: string, room: Room) => {
    if (room.version === 1) saveIfCurrent(key, { ...room })
    return saveIfCurrent(key, room)
  }
  const { rooms } = await start('a', { save })
  for (const op of upTo(3)) {
    await finish(rooms.for('x').append(op))
    await cluster.wait(5000)
  }
  expect([database.get('x')?.ops, rooms.metrics().discardedKeys]).toEqual([[0, 1, 2], 0])
})

it.each([
  ['throws', fail],
  ['returns false', () => false],
])('a save that writes a cache and %s is repeated while a host is missing', async (_, failure) => {
  const { cluster, database, start, save, finish } = scene()
  let cached: Room = { ops: [] }
  let count = 0
  const options = {
    load: () => structuredClone(cached),
    save(key: string, room: Room) {
      cached = structuredClone(room)
      return ++count === 1 ? failure() : save(key, room)
    },
  }
  const [a, b] = [await start('a', options), await start('b', options)]
  await cluster.wait(2000)
  b.process.crash()
  await cluster.wait(20_000)
  await finish(a.rooms.for('x').append(1))
  await cluster.wait(6000)
  expect(database.get('x')?.ops).toEqual([1])
})

it.each([false, true])(
  'a save that times out can return the buffer that it has taken (leaving: %s)',
  async (leaves) => {
    const { cluster, start, sleep, finish } = scene()
    const log: unknown[] = []
    let count = 0
    const save = async (_: string, { ops }: Room) => {
      const batch = ops.splice(0)
      if (++count > 1) return void log.push(...batch)
      await sleep(20_000)
      ops.unshift(...batch)
      fail()
    }
    const a = await start('a', { save })
    await finish(a.rooms.for('x').append(1))
    await cluster.wait(16_000)
    await start('b', { save })
    if (leaves) await finish(a.node.leave().then(() => a.process.crash()))
    await cluster.wait(20_000)
    expect(log).toEqual([1])
  },
)

it.each([
  [10, '10.00'],
  [false, 0],
  [1.7e12 + 400, new Date(1.7e12)],
])('a commit whose reply is lost is no conflict if %s loads as %o', async (written, stored) => {
  const { cluster, database, start, saveIfCurrent, finish } = scene()
  const save = (key: string, room: Room) => {
    if (database.has(key)) return saveIfCurrent(key, room)
    database.set(key, { ops: [{ value: stored }], version: 1 })
    void rooms.for(key).append('next')
    return fail()
  }
  const { rooms } = await start('a', { save })
  await finish(rooms.for('x').append({ value: written }))
  await cluster.wait(15_000)
  expect(database.get('x')?.ops).toEqual([expect.anything(), 'next'])
})

it('a hung save that has cleared a dirty flag does not delay a handover', async () => {
  const { cluster, database, start, save, job, finish } = scene()
  const saveWith = (write: typeof save | typeof never) => (key: string, room: Room & { isDirty?: boolean }) =>
    room.isDirty ? write(key, Object.assign(room, { isDirty: false })) : undefined
  const a = await start('a', { save: saveWith(never) })
  await finish(a.rooms.for('x').run(job((room) => void Object.assign(room, { ops: [1], isDirty: true }))))
  await cluster.wait(16_000)
  await start('b', { save: saveWith(save) })
  await finish(a.node.leave(), 3000)
  await cluster.wait(5000)
  expect(database.get('x')?.ops).toEqual([1])
})

it('a commit whose reply is lost is no conflict if the database replaces a field of each item', async () => {
  const { cluster, database, start, finish } = scene()
  const save = (key: string, { ops }: Room) => {
    const isFirst = !database.has(key)
    database.set(key, { ops: ops.map((op) => ({ ...Object(op), at: 'server time' })) })
    if (!isFirst) return
    void rooms.for(key).append({ text: 'second', at: 'client time' })
    fail()
  }
  const { rooms } = await start('a', { save })
  await finish(rooms.for('x').append({ text: 'first', at: 'client time' }))
  await cluster.wait(15_000)
  expect(database.get('x')?.ops).toMatchObject([{ text: 'first' }, { text: 'second' }])
})

it('the version of a related row proves no other writer', async () => {
  const { cluster, database, start, save, finish } = scene()
  const settings = { version: 1, theme: 'light' }
  const load = (key: string) => structuredClone({ ops: database.get(key)?.ops ?? [], settings })
  const [a, b] = [await start('a', { load, save }), await start('b', { load, save })]
  await cluster.wait(2000)
  b.process.crash()
  await cluster.wait(20_000)
  await finish(a.rooms.for('x').append(1))
  Object.assign(settings, { version: 2, theme: 'dark' })
  await cluster.wait(6000)
  expect(database.get('x')?.ops).toEqual([1])
})

describe('a durable call', () => {
  it('runs on the current row while its host has not found the cluster', async () => {
    const { database, start, saveIfCurrent, job, finish } = scene()
    const room = (await start('a', { durable: true, save: saveIfCurrent }, { join: [] })).rooms.for('x')
    const switchOn = job(({ ops }) => void ops.splice(0, 1, 'on'))
    await finish(room.run(switchOn))
    database.set('x', { ops: ['off'], version: 2 })
    await finish(room.run(switchOn))
    expect(database.get('x')?.ops).toEqual(['on'])
  })

  it('is rejected if it discards its own change', async () => {
    const { start, saveIfCurrent, job, finish } = scene()
    const room = (await start('a', { durable: true, save: saveIfCurrent })).rooms.for('x')
    const calls = [room.run(job(({ ops }) => ops.push(1) && methodContext().discard())), room.discard(), room.read()]
    expect(await finish(Promise.all(calls.map(codeOf)))).toEqual(['NOT_SAVED', undefined, []])
  })

  it.each([
    ['succeeds', [0], [1, 2, 3, 4]],
    ['overwrites no other writer', [0, 'theirs'], [1, 'NOT_SAVED', 3, 4]],
  ])('%s if save raises the version only in the row', async (_, ops, expected) => {
    const { database, start, saveIfCurrent, finish } = scene()
    const save = (key: string, room: Room) => saveIfCurrent(key, { ...room })
    const { rooms } = await start('a', { durable: true, save })
    const results = []
    for (const op of upTo(4)) {
      if (op === 1) database.set('x', { ops, version: ops.length })
      results.push(await finish(codeOf(rooms.for('x').append(op))))
    }
    expect(results).toEqual(expected)
  })
})

it('the late commit of a copy that has lost a conflict does not discard the winner', async () => {
  const { cluster, database, start, save, finish } = scene()
  const options = { save: (key: string, room: Room) => (database.has(key) ? save(key, room) : fail()) }
  const [a, b] = [await start('a', options), await start('b', options)]
  await cluster.wait(2000)
  cluster.isolate(a, [b])
  await cluster.wait(20_000)
  for (const { rooms, node } of [a, b]) await finish(rooms.for('x').append(node.name))
  await cluster.wait(5000)
  cluster.network.heal()
  await cluster.wait(20_000)
  const [winner] = await finish(a.rooms.for('x').read())
  save('x', { ops: [winner === 'a' ? 'b' : 'a'] })
  await cluster.wait(5000)
  expect(database.get('x')?.ops).toEqual([winner])
})
