// Goal: a copy tells its own writes from those of others, however the database stores them. Method: whole nodes on
// virtual time, with rows that differ from what was saved.
import { deserialize, serialize } from 'node:v8'
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

const KEYS = upTo(12).map(String)

it('a newer row is not overwritten because it shares a field with a failed save', async () => {
  const { cluster, database, start, saveIfCurrent, job, finish } = scene()
  const theirs = { ops: [], total: 500, status: 'active', version: 1 }
  const save = (key: string, room: Room) =>
    database.has(key) ? saveIfCurrent(key, room) : database.set(key, { ...theirs }) && fail()
  const { rooms } = await start('a', { save })
  await finish(rooms.for('x').run(job((room) => Object.assign(room, { total: 10, status: 'active' }))))
  await cluster.wait(10_000)
  expect([database.get('x'), rooms.metrics().discardedKeys]).toEqual([theirs, 1])
})

class Entity {
  toJSON() {
    return { ...this }
  }
}

it.each<[string, (room: Room, now: number) => object, object?]>([
  ['a modification time', (room, now) => ({ ...room, updatedAt: 1.8e12 + now }), Entity.prototype],
  ['rounded numbers', ({ ops }) => ({ ops: ops.map((op) => Number(Number(op).toFixed(2))) })],
  ['another order', ({ ops }) => ({ ops: ops.toReversed() })],
  ['converted items', ({ ops }) => ({ ops: ops.map((op) => Math.abs(Number(op))) })],
])('a pause loses no change if the row has %s', async (_, stored, prototype = Object.prototype) => {
  const { cluster, database, start, save, finish } = scene()
  const a = await start('a', {
    load: (key: string) => Object.setPrototypeOf(structuredClone(database.get(key) ?? { ops: [] }), prototype),
    save: (key: string, room: Room) => save(key, stored(room, cluster.world.now) as Room),
  })
  await start('b', { host: false })
  for (const op of [-1, -2.004, -3.004, -4]) {
    await cluster.wait(5000)
    await finish(a.rooms.for('x').append(op))
  }
  a.process.pause(20_000)
  await cluster.wait(30_000)
  expect([database.get('x')!.ops.length, a.rooms.metrics().discardedKeys]).toEqual([4, 0])
})

it('changes are saved while a host is missing and load fails', async () => {
  const { cluster, database, start, saveIfCurrent, finish } = scene()
  const options = { load: () => (database.size > 0 ? fail() : { ops: [] }), save: saveIfCurrent }
  const [a, b] = [await start('a', options), await start('b', options)]
  await cluster.wait(2000)
  b.process.crash()
  await cluster.wait(20_000)
  for (const op of upTo(2)) {
    await finish(a.rooms.for('x').append(op))
    await cluster.wait(5000)
  }
  expect(database.get('x')!.ops).toEqual([0, 1])
})

it('the same increment on both sides of a partition is reported for each key', async () => {
  const { cluster, start, save, job, finish } = scene()
  const hosts = [await start('a', { save }), await start('b', { save })]
  await cluster.wait(2000)
  cluster.isolate(hosts[0]!, hosts.slice(1))
  await cluster.wait(20_000)
  const increment = job((room) => Object.assign(room, { count: Number(room.count ?? 0) + 1 }))
  await finish(Promise.all(hosts.flatMap(({ rooms }) => KEYS.map((key) => rooms.for(key).run(increment)))))
  await cluster.wait(6000)
  cluster.network.heal()
  await cluster.wait(40_000)
  const conflicts = hosts.flatMap(({ warnings }) => warnings.filter((code) => code === 'HEARSAY_SHARDING_CONFLICT'))
  expect(conflicts).toHaveLength(KEYS.length)
})

it.each([0, 6])('attempt %i of many that time out is repaired if it commits late', async (late) => {
  const { cluster, database, start, save, job, sleep, finish } = scene()
  const write = (room: Room) => save('x', { ...room, updatedAt: 1.8e12 + cluster.world.now } as Room)
  const queued: Room[] = []
  const { rooms } = await start('a', {
    save: (_: string, room: Room) => (queued.push({ ...room }) > 14 ? write(room) : sleep(1000).then(fail)),
  })
  let dueAt = 1.9e12
  const postpone = job((room) => Object.assign(room, { dueAt: ++dueAt }))
  while (queued.length <= 15) {
    await finish(rooms.for('x').run(postpone))
    await cluster.wait(500)
  }
  await cluster.wait(6000)
  write(queued[late]!)
  await cluster.wait(6000)
  expect(database.get('x')).toMatchObject({ dueAt })
})

it('a method that was slow before does not delay the save of earlier changes', async () => {
  const { cluster, database, start, save, finish } = scene()
  const { rooms } = await start('a', { save })
  await finish(rooms.for('y').late(9000))
  await finish(rooms.for('x').append(1))
  void rooms.for('x').late(9000)
  await cluster.wait(5000)
  expect(database.get('x')?.ops).toEqual([1])
})

/** Appends three items with a save after each. */
async function appendThrice(stage: ReturnType<typeof scene>, options: Record<string, unknown>) {
  const { rooms } = await stage.start('a', options)
  for (const op of upTo(3)) {
    await stage.finish(rooms.for('x').append({ op }))
    await stage.cluster.wait(5000)
  }
  expect([stage.database.get('x')?.ops.length, rooms.metrics().discardedKeys]).toEqual([3, 0])
}

it('a failed save is repeated although load finds its data in a cache', async () => {
  const stage = scene()
  let cached: Room = { ops: [] }
  let count = 0
  const save = (key: string, room: Room) => {
    cached = structuredClone(room)
    return ++count === 3 ? fail() : stage.save(key, room)
  }
  await appendThrice(stage, { load: () => structuredClone(cached), save })
})

it('a save whose reply was lost is recognized although the database has added defaults', async () => {
  const stage = scene()
  const save = (key: string, room: Room) => {
    const row = { ...room, ops: room.ops.map((op) => ({ ...(op as object), likes: 0 })) }
    return stage.saveIfCurrent(key, row) ?? (row.version === 2 ? fail() : Object.assign(room, { version: row.version }))
  }
  await appendThrice(stage, { save })
})

type Fenced = Room & { token: number }

it.each([
  ['JSON', JSON.stringify, JSON.parse],
  ['a tuple', ({ ops, token }: Fenced) => [ops, token], ([ops, token]: unknown[]) => ({ ops, token })],
  ['bytes', serialize, deserialize],
])('a fencing token keeps working with %s as the snapshot', async (_, snapshot, restore) => {
  const stage = scene()
  let token = 0
  const load = () => ({ ops: [...(stage.database.get('x')?.ops ?? [])], token: ++token })
  const save = (key: string, room: Fenced) => room.token === token && stage.save(key, room)
  await appendThrice(stage, { load, save, snapshot, restore })
})

const lists = new WeakMap<object, unknown[]>()
class Transpiled {
  get ops() {
    return lists.get(this) ?? lists.set(this, []).get(this)
  }
}

it.each([
  ['toJSON', () => ({ ops: [], toJSON: () => ({}) })],
  ['a non-enumerable property', () => Object.defineProperty({}, 'ops', { value: [] })],
  ['a WeakMap', () => new Transpiled()],
])('durable changes are saved although %s hides them', async (_, load) => {
  const stage = scene()
  await appendThrice(stage, { load, durable: true, save: (key: string, { ops }: Room) => stage.save(key, { ops }) })
})

it('an instance of a class with only public properties is not saved after a read', async () => {
  const { cluster, database, start, save, finish } = scene()
  class Public {
    ops = []
  }
  const { rooms } = await start('a', { load: () => new Public(), save })
  await finish(Promise.all([rooms.for('read').read(), rooms.for('changed').append(1)]))
  await cluster.wait(5000)
  expect([...database.keys()]).toEqual(['changed'])
})
