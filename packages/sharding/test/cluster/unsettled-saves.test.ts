// Goal: a save that was refused, or whose outcome is unknown, costs no later call. Method: whole nodes on virtual time,
// with the acknowledged calls as the oracle.
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { codeOf, fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

it('a durable call is rejected if its refused save has emptied a buffer', async () => {
  const { cluster, start, job, finish } = scene()
  let row = { title: '', version: 0 }
  const events: unknown[] = []
  const save = (_: string, { ops, title, version }: Room & typeof row) => {
    const taken = ops.splice(0)
    if (version !== row.version) return false
    row = { title, version: version + 1 }
    events.push(...taken)
    return true
  }
  const { rooms } = await start('a', { durable: true, load: () => ({ ...row, ops: [] }), save })
  await cluster.wait(5000)
  await finish(rooms.for('x').run(job((room) => (room.title = 'lobby'))))
  const results = [await finish(codeOf(rooms.for('x').append('a'))), await finish(rooms.for('x').append('b'))]
  expect([results, events]).toEqual([['NOT_SAVED', 1], ['b']])
})

it.each([100, 11_000])('a durable key that moves %i ms into a hung save notices its late commit', async (delayMs) => {
  const { cluster, database, start, saveIfCurrent, job, sleep, finish } = scene()
  const late = (key: string, room: Room) => sleep(20_000).then(() => saveIfCurrent(key, room))
  const a = await start('a', { durable: true, save: late })
  await cluster.wait(5000)
  const call = codeOf(a.rooms.for('x').append(1))
  await cluster.wait(delayMs)
  const { rooms } = await start('b', { durable: true, save: saveIfCurrent })
  await finish(a.node.leave())
  await cluster.wait(3000)
  expect([await call, await finish(rooms.for('x').read())]).toEqual(['OUTCOME_UNKNOWN', []])
  await cluster.wait(15_000)
  await finish(rooms.for('x').run(job((room) => (room.ops = []))))
  expect(database.get('x')).toEqual({ ops: [], version: 2 })
})

it('a call that undoes a save with a lost reply wins against a side that only reads', async () => {
  const { cluster, database, start, save, job, sleep, finish } = scene()
  let isCut = false
  const load = (key: string) => (isCut ? sleep(2000).then(fail) : structuredClone(database.get(key) ?? { ops: [] }))
  const saveAndCut = (key: string, room: Room) => {
    if (!isCut) save(key, room)
    isCut ||= room.ops.length > 0
    return isCut ? fail() : true
  }
  const [a, b, c] = [
    await start('a', { load, save: saveAndCut }),
    await start('b', { save }),
    await start('c', { save }),
  ]
  await cluster.wait(5000)
  const holders = await finish(Promise.all(upTo(60).map((key) => a.rooms.for(`${key}`).run(job((_, host) => host)))))
  const key = String(holders.indexOf('a'))
  await finish(a.rooms.for(key).append(1))
  await cluster.wait(5000)
  cluster.isolate(a, [b, c])
  await finish(a.rooms.for(key).run(job((room) => room.ops.pop())))
  await cluster.wait(30_000)
  expect(await finish(b.rooms.for(key).read())).toEqual([1])
  cluster.network.heal()
  await cluster.wait(10_000)
  isCut = false
  await cluster.wait(20_000)
  expect(database.get(key)?.ops).toEqual([])
})

const ITEMS = Symbol()
class List {
  [ITEMS]: unknown[] = []
  get ops() {
    return this[ITEMS]
  }
  [Symbol.iterator]() {
    return this[ITEMS].values()
  }
}

it.each([
  [
    'a getter',
    () => ({
      ops: [],
      get written() {
        return [...(this as Room).ops]
      },
    }),
  ],
  ['a non-enumerable property', () => Object.defineProperty({}, 'ops', { value: [] })],
  ['an iterator and a symbol', () => new List()],
])('a state with %s is saved whole after a failure', async (_, load) => {
  const { cluster, database, start, finish } = scene()
  let saveCount = 0
  const save = (key: string, room: Room & { written?: unknown[] }) =>
    saveCount++ === 0 ? fail() : database.set(key, { ops: room.written ?? [...room.ops] })
  const { rooms } = await start('a', { load, save })
  for (const op of upTo(3)) {
    await finish(rooms.for('x').append(op))
    await cluster.wait(6000)
  }
  expect(database.get('x')?.ops).toEqual(upTo(3))
})

it('a leaving host saves a non-enumerable property, which no snapshot has', async () => {
  const { database, start, finish } = scene()
  const options = {
    load: () => Object.defineProperty({}, 'ops', { value: [] }),
    save: (key: string, { ops }: Room) => database.set(key, { ops: [...ops] }),
  }
  const [a, b] = [await start('a', options), await start('b', options)]
  await finish(Promise.all(upTo(20).map((key) => a.rooms.for(`${key}`).append(1))))
  for (const { node } of [a, b]) await finish(node.leave())
  expect([...database.values()].flatMap(({ ops }) => ops)).toHaveLength(20)
})
