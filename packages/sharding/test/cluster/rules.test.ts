// Goal: a host writes and reads only what its calls need, and acknowledges no durable call that the row lacks.
// Method: whole nodes on virtual time, with a database that counts its operations.
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { codeOf, fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

const KEYS = upTo(12).map(String)

it.each([
  ['nothing', undefined],
  ['a value', 'done'],
])('a durable call that returns %s and sets the value held is not lost behind a slow method', async (_, result) => {
  const { cluster, database, start, saveIfCurrent, job, sleep, finish } = scene()
  const set = (room: Room, value: boolean) => Object.assign(room, { ops: [value] }) && result
  const options = { durable: true, save: saveIfCurrent, methods: { append: set } }
  // Without `join`, the scene adds a third member, which would bridge the partition.
  const [a, b] = [await start('a', options, { join: [] }), await start('b', options)]
  saveIfCurrent('x', { ops: [true] })
  await cluster.wait(3000)
  cluster.isolate(a, [b])
  await cluster.wait(20_000)
  for (const { rooms } of [a, b]) await finish(rooms.for('x').read())
  void codeOf(b.rooms.for('x').run(job(() => sleep(15))))
  await cluster.wait(2)
  await finish(a.rooms.for('x').append(false))
  await finish(b.rooms.for('x').append(true))
  expect(database.get('x')!.ops).toEqual([true])
})

it.each<[string, (count: number) => unknown]>([
  ['rowCount', (rowCount) => ({ command: 'UPDATE', rowCount, oid: null, rows: [], fields: [] })],
  ['affectedRows', (affectedRows) => [{ affectedRows, insertId: 0 }, undefined]],
  ['changes', (changes) => ({ changes, lastInsertRowid: 0 })],
  ['count', (count) => Object.assign([], { count })],
  ['matchedCount', (matchedCount) => ({ acknowledged: true, matchedCount, upsertedCount: 0 })],
])('a durable call rejects if save returns a result whose %s is 0', async (name, resultOf) => {
  const { cluster, database, start, saveIfCurrent, finish } = scene()
  const save = (key: string, room: Room) => resultOf(saveIfCurrent(key, { ...room }) === false ? 0 : 1)
  const { rooms } = await start('a', { durable: true, save })
  await cluster.wait(3000)
  const [acknowledged, errors]: [number[], string[]] = [[], []]
  for (const op of upTo(5))
    await finish(
      rooms
        .for('x')
        .append(op)
        .then(
          () => acknowledged.push(op),
          ({ message }) => errors.push(message),
        ),
    )
  expect(database.get('x')!.ops).toEqual(acknowledged)
  expect(errors[0]).toContain(`save() returned a query result whose ${name} is 0. Return false`)
})

class Model {
  ops = []
}

it.each([
  ['succeeds', () => ({ ops: [] })],
  ['fails once', () => ({ ops: [] })],
  ['fails once on a class instance', () => new Model()],
])('a save that empties a buffer and %s writes each item once', async (how, load) => {
  const { cluster, start, finish } = scene()
  const written: unknown[][] = []
  let failures = how === 'succeeds' ? 0 : 1
  const save = (_: string, { ops }: Room) => {
    const taken = ops.splice(0)
    return failures-- > 0 ? fail() : written.push(taken)
  }
  const { rooms, node } = await start('a', { load, save })
  await finish(rooms.for('x').append(1))
  await cluster.wait(12_000)
  await finish(rooms.for('x').append(2))
  await finish(node.leave(), 1000)
  expect([written, rooms.metrics().discardedKeys]).toEqual([[[1], [2]], 0])
})

it.each([
  ['restored from a backup', { ops: [0], version: 1 }, 5000],
  ['restored to a version that the copy has never loaded', { ops: [0, 1], version: 2 }, 5000],
  ['shortened by another writer', { ops: [1, 2], version: 4 }, 5000],
  ['deleted', undefined, 70_000],
])('a row that is %s wins, and unsaved changes go to onConflict', async (_, row, waitMs) => {
  const { cluster, database, start, save, saveIfCurrent, finish } = scene()
  const discarded: unknown[] = []
  const onConflict = (_: string, __: Room, { ops }: Room) => discarded.push(ops)
  const room = (await start('a', { save: saveIfCurrent, onConflict })).rooms.for('x')
  for (const op of upTo(3)) await finish(room.append(op)).then(() => cluster.wait(5000))
  if (row) save('x', row)
  else database.delete('x')
  await finish(room.append(3))
  await cluster.wait(waitMs)
  expect([database.get('x'), await finish(room.read()), discarded]).toEqual([row, row?.ops ?? [], [upTo(4)]])
})

it.each([
  { durable: true, host: true },
  { durable: true, host: false },
  { durable: false, host: true },
])('ten minutes after a crash, a change costs no load: %o', async ({ durable, host }) => {
  const { cluster, database, start, saveIfCurrent, finish } = scene()
  let loadCount = 0
  const load = (key: string) => ++loadCount && structuredClone(database.get(key) ?? { ops: [] })
  const options = { durable, load, save: saveIfCurrent }
  const [{ rooms, node }, crashing] = [await start('a', options), await start('b', { ...options, host })]
  const appendAll = () => finish(Promise.all(KEYS.map((key) => rooms.for(key).append(1))))
  await cluster.wait(3000)
  crashing.process.crash()
  await cluster.wait(20_000)
  await start('replacement', options, { join: [node.address] })
  await cluster.wait(570_000)
  await appendAll()
  await cluster.wait(10_000)
  loadCount = 0
  for (const _ of upTo(2)) await appendAll().then(() => cluster.wait(5000))
  if (!host) await finish(Promise.all(KEYS.map((key) => rooms.for(key).read())))
  expect([loadCount, database.get('0')!.ops]).toEqual([0, [1, 1, 1]])
})

it.each([true, false])('a call that waits for a seed says so once, within 3 s (host: %s)', async (host) => {
  const { cluster, start } = scene()
  const messages: string[] = []
  const logger = { warn: (message: string) => messages.push(message) }
  const { rooms } = await start('a', { host, logger }, { join: ['10.0.0.2:7946'] })
  for (const key of KEYS) void codeOf(rooms.for(key).read())
  await cluster.wait(3000)
  expect(messages).toEqual([expect.stringMatching(/waiting until .* seeds; .* to run alone/)])
})

it.each([2, 3])('one of %i hosts saves its keys and leaves promptly just after a crash', async (count) => {
  const { cluster, database, start, save, job, finish } = scene()
  const [a, crashing] = [await start('a', { save }), await start('b', { save })]
  if (count > 2) await start('c', { save })
  await cluster.wait(5000)
  const append = job((room, host) => room.ops.push(1) && host)
  // Enough keys that every host has some, whatever its random tokens.
  const keys = upTo(60).map(String)
  const holders = await finish(Promise.all(keys.map((key) => a.rooms.for(key).run(append))))
  crashing.process.crash()
  const startMs = cluster.world.now
  await finish(a.node.leave())
  expect(cluster.world.now - startMs).toBeLessThan(1500)
  await cluster.wait(5000)
  expect(holders).toContain('a')
  expect(keys.filter((key, at) => holders[at] === 'a' && !database.has(key))).toEqual([])
})

it('a failed save that has cleared a set of a class instance is repeated with its items', async () => {
  const { cluster, start, job, finish } = scene()
  const written: unknown[][] = []
  const save = (_: string, { pending }: { pending: Set<unknown> }) => {
    written.push([...pending])
    pending.clear()
    if (written.length === 1) fail()
  }
  const { rooms } = await start('a', { load: () => Object.assign(new Model(), { pending: new Set() }), save })
  await finish(rooms.for('x').run(job((room) => void (room.pending as Set<number>).add(1))))
  await cluster.wait(10_000)
  expect(written).toEqual([[1], [1]])
})

it('one refusal does not let the row of a lagging replica win', async () => {
  const { cluster, database, start, saveIfCurrent, sleep, finish } = scene()
  let replica: Room = { ops: [] }
  let saveCount = 0
  const save = (key: string, room: Room) => {
    if (++saveCount === 4 || saveIfCurrent(key, room) === false) return false
    const row = database.get(key)!
    return void sleep(9000).then(() => (replica = row))
  }
  const { rooms } = await start('a', { load: () => structuredClone(replica), save })
  for (const op of upTo(5)) await finish(rooms.for('x').append(op)).then(() => cluster.wait(5000))
  expect(database.get('x')!.ops).toEqual(upTo(5))
})

it('a field that is not stored causes no extra save after a failure', async () => {
  const { cluster, database, start, job, finish } = scene()
  let saveCount = 0
  const { rooms } = await start('a', {
    load: (key: string) => ({ ops: [...(database.get(key)?.ops ?? [])], status: 'idle' }),
    save: (key: string, { ops }: Room) => (++saveCount === 1 ? fail() : database.set(key, { ops: [...ops] })),
  })
  await finish(rooms.for('x').append(1)).then(() => cluster.wait(6000))
  await finish(rooms.for('x').run(job((room) => Object.assign(room, { status: 'busy' }).ops.push(2))))
  await cluster.wait(60_000)
  expect(saveCount).toBe(3)
})
