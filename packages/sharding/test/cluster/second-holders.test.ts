// Goal: a second holder, known or not, costs no acknowledged call that could be kept, and none silently. Method: whole
// nodes on virtual time, and edits of the database that stand for a host outside the cluster.
import { expect, it } from 'vitest'
import { Cluster, upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { codeOf, fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

/** Starts a durable host that has saved `value: 5e9`, after which an unknown host has saved `value: 3e9`. */
async function outdated() {
  const stage = scene()
  const { cluster, database, start, saveIfCurrent, finish } = stage
  const methods = { append: (room: Room, fields: object) => Boolean(Object.assign(room, fields)) }
  const room = (await start('a', { durable: true, save: saveIfCurrent, methods })).rooms.for('x')
  await cluster.wait(5000)
  await finish(room.append({ value: 5e9 }))
  database.set('x', { ops: [], value: 3e9, version: 2 } as Room)
  return { ...stage, room }
}

it('a durable copy does not take the version of another host after a method has rejected', async () => {
  const { database, room, finish } = await outdated()
  await finish(codeOf(room.throws()))
  await finish(room.append({ note: 1 }))
  expect(database.get('x')).toMatchObject({ value: 3e9, note: 1 })
})

it('a durable write that equals an outdated copy is not acknowledged', async () => {
  const { database, room, finish } = await outdated()
  const results = []
  for (const _ of upTo(3)) results.push(await finish(codeOf(room.append({ value: 5e9 }))))
  expect(results).toEqual(['NOT_SAVED', true, true])
  expect(database.get('x')).toMatchObject({ value: 5e9, version: 3 })
})

it.each(upTo(6))('the only writer loses no call when its isolation ends (seed %i)', async (seed) => {
  const { cluster, start, sleep, finish } = scene(new Cluster(seed, 20))
  const others = [await start('a'), await start('b')]
  const writer = await start('c')
  await cluster.wait(5000)
  cluster.isolate(writer, others)
  await cluster.wait(25_000)
  let isWriting = true
  const lostCounts = upTo(10).map(async (key) => {
    const room = writer.rooms.for(`${key}`)
    let count = 0
    for (; isWriting; await sleep(50)) await room.append(count++)
    return count - (await room.read()).length
  })
  await cluster.wait(500)
  cluster.network.heal()
  await cluster.wait(6000)
  isWriting = false
  expect(Math.max(...(await finish(Promise.all(lostCounts))))).toBe(0)
})

it('a lost reply is not taken for an earlier failed save of the same data', async () => {
  const { cluster, start, job, finish } = scene()
  let row = { count: 0, updatedAt: 1.8e12 }
  let saveCount = 0
  const add = (amount: number) => rooms.for('x').run(job((room) => ((room.count as number) += amount)))
  const save = (_: string, state: typeof row) => {
    if (++saveCount === 2) fail()
    if (state.updatedAt !== row.updatedAt) return false
    row = { ...state, updatedAt: 1.8e12 + Math.round(cluster.world.now) }
    if (saveCount !== 5) return Object.assign(state, row)
    cluster.world.schedule(1, () => void add(100))
    return fail()
  }
  const { rooms } = await start('a', { load: () => ({ ...row }), save })
  for (const amount of [1, 1, 1, -1]) {
    await finish(add(amount))
    await cluster.wait(6000)
  }
  await cluster.wait(6000)
  expect(row.count).toBe(102)
})

it.each([
  { before: [1, 2], after: [1] },
  { before: { x: 1, y: 1 }, after: { x: 1 } },
  { before: 1.8e12, after: 1.7e12 },
])('a change from $before to $after that the other side overwrites is reported', async ({ before, after }) => {
  const { cluster, database, start, save, job, finish } = scene()
  database.set('x', { ops: [], value: before } as Room)
  const [a, b] = [await start('a', { save }), await start('b', { save })]
  await cluster.wait(5000)
  cluster.isolate(a, [b])
  await cluster.wait(25_000)
  await finish(b.rooms.for('x').read())
  await finish(a.rooms.for('x').run(job((room) => (room.value = after))))
  await cluster.wait(8000)
  await finish(b.rooms.for('x').append(1))
  await cluster.wait(8000)
  expect(database.get('x')).toEqual({ ops: [1], value: before })
  cluster.network.heal()
  await cluster.wait(40_000)
  expect([...a.warnings, ...b.warnings]).toContain('HEARSAY_SHARDING_CONFLICT')
})

it('an overwritten save is reported if its holder checks the row just before the hosts meet again', async () => {
  const { cluster, database, start, save, finish } = scene()
  const [a, b] = [await start('a', { save }), await start('b', { save })]
  await cluster.wait(5000)
  cluster.isolate(a, [b])
  await cluster.wait(25_000)
  await finish(b.rooms.for('x').read())
  for (const { rooms, node } of [a, b]) {
    await finish(rooms.for('x').append(node.name))
    await cluster.wait(8000)
  }
  expect(database.get('x')?.ops).toEqual(['b'])
  // After a long pause, the next call checks the copy.
  a.process.pause(20_000)
  await cluster.wait(20_100)
  const read = a.rooms.for('x').read()
  await cluster.wait(1500)
  cluster.network.heal()
  await finish(a.node.join([b.node.address]))
  await finish(read)
  await cluster.wait(10_000)
  expect(a.warnings).toContain('HEARSAY_SHARDING_CONFLICT')
})

it('a durable write that equals an outdated copy is not acknowledged, whatever the name of the version', async () => {
  const { cluster, start, job, finish } = scene()
  let row = { status: 'new', seq: 0 }
  const save = (_: string, state: typeof row) =>
    state.seq === row.seq && Object.assign(row, state, { seq: ++state.seq })
  const { rooms } = await start('a', { durable: true, load: () => ({ ...row }), save })
  const lock = () => finish(codeOf(rooms.for('x').run(job((room) => (room.status = 'locked')))))
  await cluster.wait(5000)
  await lock()
  row = { status: 'open', seq: 2 }
  expect([await lock(), await lock(), row]).toEqual(['NOT_SAVED', 'locked', { status: 'locked', seq: 3 }])
})

it.each(['idle', 'leave', 'move', 'outage'])('a commit that is 40 s late is repaired (%s)', async (end) => {
  const { cluster, database, start, save, finish } = scene()
  let saveCount = 0
  const commitLate = (key: string, room: Room) => {
    if (saveCount++ > 0) return save(key, room)
    const written = structuredClone(room)
    cluster.world.schedule(40_000, () => save(key, written))
    fail()
  }
  const isDown = () => end === 'outage' && cluster.world.now > 35_000 && cluster.world.now < 80_000
  const load = () => (isDown() ? fail() : structuredClone(database.get('x') ?? { ops: [] }))
  const { node, rooms } = await start('a', { load, save: commitLate })
  for (const op of upTo(2)) {
    await finish(rooms.for('x').append(op))
    await cluster.wait(6000)
  }
  await cluster.wait(35_000)
  if (end === 'move') await start('b', { save })
  if (end === 'leave' || end === 'move') await finish(node.leave())
  await cluster.wait(50_000)
  expect(database.get('x')).toEqual({ ops: [0, 1] })
})

it('a host without save that leaves during a short outage waits for the others', async () => {
  const { cluster, start, finish } = scene()
  const [a, b] = [await start('a'), await start('b')]
  await cluster.wait(5000)
  await finish(Promise.all(upTo(10).map((key) => a.rooms.for(`${key}`).append(key))))
  cluster.isolate(a, [b])
  cluster.world.schedule(10_000, () => cluster.network.heal())
  await finish(a.node.leave())
  await cluster.wait(5000)
  expect((await finish(Promise.all(upTo(10).map((key) => b.rooms.for(`${key}`).read())))).flat()).toEqual(upTo(10))
})

it('a repeated durable write succeeds if the row omits a field', async () => {
  const { cluster, database, start, saveIfCurrent, job, finish } = scene()
  const load = () => ({ ops: [], version: database.get('x')?.version })
  const { rooms } = await start('a', { durable: true, load, save: saveIfCurrent })
  const set = () => finish(codeOf(rooms.for('x').run(job((room) => (room.unstored = 1)))))
  await cluster.wait(5000)
  expect([await set(), await set(), await set()]).toEqual([1, 1, 1])
})

it('a saved removal is no conflict with the additions of a successor', async () => {
  const { cluster, database, start, save, job, finish } = scene()
  const keys = upTo(8).map(String)
  for (const key of keys) database.set(key, { ops: [1, 2] })
  const [a, b, c] = [await start('a', { save }), await start('b', { save }), await start('c', { save })]
  await cluster.wait(5000)
  c.process.crash()
  await cluster.wait(20_000)
  await finish(Promise.all(keys.map((key) => a.rooms.for(key).run(job((room) => room.ops.pop())))))
  await cluster.wait(6000)
  a.process.pause(60_000)
  await cluster.wait(30_000)
  await finish(Promise.all(keys.map((key) => b.rooms.for(key).append(3))))
  await cluster.wait(60_000)
  expect([...a.warnings, ...b.warnings]).not.toContain('HEARSAY_SHARDING_CONFLICT')
})

it('a retried save does not silently overwrite the save of a host that started alone', async () => {
  const { cluster, database, start, save, sleep, job, finish } = scene()
  const add = (amount: number) => job((room) => ((room.count as number) += amount))
  const read = (key: string) => structuredClone(database.get(key) ?? { count: 0 })
  const onConflict = (_: string, kept: { count: number }, discarded: { count: number }) =>
    (kept.count += discarded.count)
  let lock: Promise<void> | undefined
  const a = await start('a', {
    onConflict,
    load: async (key: string) => {
      await lock
      return read(key)
    },
    save: (key: string, room: Room) => {
      if (lock) return save(key, room)
      lock = sleep(9000)
      fail()
    },
  })
  const b = await start('b', { onConflict, load: read, save, saveIntervalMs: 100 }, { join: [] })
  await finish(a.rooms.for('x').run(add(1)))
  while (!lock) await cluster.wait(100)
  await finish(b.rooms.for('x').run(add(10)))
  // The hosts meet while the check before the retry is waiting for the database.
  await cluster.wait(6000)
  await finish(b.node.join([a.node.address]))
  await cluster.wait(20_000)
  expect(database.get('x')).toEqual({ count: 11 })
})

it('a removal by a host that started alone is reported if it is overwritten before the hosts meet', async () => {
  const { cluster, database, start, save, job, finish } = scene()
  const remove = (op: number) => job((room) => (room.ops = room.ops.filter((each) => each !== op)))
  database.set('x', { ops: [1, 2, 3, 4] })
  let saveCount = 0
  // After a lost reply, the holder checks the row before each save, and so reads the unknown host's write.
  const loseFirstReply = (key: string, room: Room) => {
    save(key, room)
    if (saveCount++ === 0) fail()
  }
  const a = await start('a', { save: loseFirstReply, saveIntervalMs: 1000 })
  await finish(a.rooms.for('x').run(remove(1)))
  await cluster.wait(5000)
  const b = await start('b', { save, saveIntervalMs: 100 }, { join: [] })
  await finish(b.rooms.for('x').run(remove(2)))
  await cluster.wait(200)
  expect(database.get('x')).toEqual({ ops: [3, 4] })
  await finish(a.rooms.for('x').run(remove(3)))
  await cluster.wait(1100)
  expect(database.get('x')).toEqual({ ops: [2, 4] })
  await finish(b.node.join([a.node.address]))
  await cluster.wait(10_000)
  expect([...a.warnings, ...b.warnings]).toContain('HEARSAY_SHARDING_CONFLICT')
})
