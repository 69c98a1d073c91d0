// Goal: a conditional save that commits late, and a `load` that does not return the bare row, cost no call.
// Method: whole nodes on virtual time, with the acknowledged calls as the oracle.
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { codeOf, fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

/** A table that is locked from the start. The client gives up after 2 s, and the server after `statementMs`. */
function lockedScene(lockMs: number, statementMs = Number.POSITIVE_INFINITY) {
  const stage = scene()
  const { cluster, sleep, saveIfCurrent } = stage
  const unlocked = sleep(lockMs)
  const save = (key: string, room: Room) => {
    const waitMs = lockMs - cluster.world.now
    if (waitMs <= 0) return saveIfCurrent(key, room)
    const sent = structuredClone(room)
    if (waitMs < statementMs) void unlocked.then(() => saveIfCurrent(key, sent))
    return sleep(2000).then(fail)
  }
  return { ...stage, save }
}

it.each([
  ['keeps running', 90_000],
  ['leaves', 15_000],
])('a call that undoes a timed-out save is saved if the host %s', async (how, lockMs) => {
  const { cluster, database, start, save, job, finish } = lockedScene(lockMs)
  const { rooms, node } = await start('a', { save })
  await finish(rooms.for('x').append('guest'))
  await cluster.wait(5000)
  await finish(rooms.for('x').run(job((room) => room.ops.pop())))
  if (how === 'leaves') await finish(node.leave())
  await cluster.wait(lockMs + 10_000)
  expect(database.get('x')?.ops).toEqual([])
})

it.each<[string, (row: Room) => object]>([
  ['adds a computed column', (row) => ({ ...row, seatsLeft: 100 - row.ops.length })],
  ['returns NaN as null', (row) => JSON.parse(JSON.stringify(row))],
])('a late commit is recognized if load %s', async (_, convert) => {
  const { cluster, database, start, save, finish } = lockedScene(20_000)
  const load = (key: string) => convert(structuredClone(database.get(key) ?? { ops: [] }))
  const { rooms, warnings } = await start('a', { load, save })
  for (const op of upTo(20)) {
    await finish(rooms.for('x').append(op || Number.NaN))
    await cluster.wait(1000)
  }
  await cluster.wait(10_000)
  expect(database.get('x')?.ops).toHaveLength(20)
  expect(warnings).not.toContain('HEARSAY_SHARDING_CONFLICT')
})

it('a large state survives the commit of an attempt that it no longer remembers', async () => {
  const { cluster, database, start, save, job, finish } = lockedScene(65_000, 30_000)
  database.set('x', { ops: ['x'.repeat(600_000)], version: 1 })
  const { rooms } = await start('a', { save })
  for (const _ of upTo(40)) {
    await finish(rooms.for('x').run(job((room) => (room.count = Number(room.count ?? 0) + 1))))
    await cluster.wait(2000)
  }
  await cluster.wait(10_000)
  expect(Reflect.get(database.get('x')!, 'count')).toBe(40)
})

it.each([15_000, 1e9])('no method changes a model that a save holds for %i ms', async (hangMs) => {
  const { cluster, database, start, sleep, job, finish } = scene()
  let saveCount = 0
  class Model {
    ops = [...(database.get('x')?.ops ?? [])]
    isChanged = false
    async save() {
      if (!this.isChanged) return
      const ops = [...this.ops]
      if (saveCount++ === 0) await sleep(hangMs)
      database.set('x', { ops })
      this.isChanged = false
    }
  }
  const { rooms } = await start('a', { load: () => new Model(), save: (_: string, model: Model) => model.save() })
  const append = job((room) => (room.isChanged = room.ops.push(1) > 0))
  const results = []
  for (const delayMs of [15_000, 30_000, 6000]) {
    results.push(await finish(codeOf(rooms.for('x').run(append))))
    await cluster.wait(delayMs)
  }
  expect([results, database.get('x')?.ops]).toEqual([
    [true, 'KEY_BUSY', true],
    [1, 1],
  ])
})

it('a state that restore migrates keeps its unsaved changes while a host is missing', async () => {
  const { cluster, database, start, save, finish } = scene()
  const load = (key: string) => structuredClone(database.get(key) ?? { ops: [], version: 1 })
  const restore = (room: Room) => (room.version === 2 ? room : { items: room.ops, version: 2 })
  const a = await start('a', { load, save })
  await start('b', { load: (key: string) => restore(load(key)), restore, save })
  const c = await start('c', { load, save })
  await cluster.wait(3000)
  c.process.crash()
  await cluster.wait(20_000)
  const results = await finish(Promise.all(upTo(20).map((key) => codeOf(a.rooms.for(`${key}`).append(1)))))
  await finish(a.node.leave())
  await cluster.wait(10_000)
  expect(results).toContain(1)
  expect([...database.values()]).toEqual(results.filter((each) => each === 1).map(() => ({ items: [1], version: 2 })))
})

it.each([false, true])('a cached object from load does not count as saved (durable: %s)', async (durable) => {
  const { cluster, database, start, saveIfCurrent, job, finish } = scene()
  const cached = { ops: [] }
  let saveCount = 0
  const save = (key: string, room: Room) => (++saveCount === 2 ? fail() : saveIfCurrent(key, room))
  const { rooms } = await start('a', { durable, load: () => cached, save })
  for (const status of ['open', 'paid', 'paid']) {
    await finish(codeOf(rooms.for('x').run(job((room) => (room.ops = [status])))))
    await cluster.wait(6000)
  }
  expect(database.get('x')?.ops).toEqual(['paid'])
})

it('a commit that is 40 s late is repaired, although the database has given it a new version', async () => {
  const { cluster, database, start, finish } = scene()
  const write = (ops: unknown[]) => void database.set('x', { ops, version: (database.get('x')?.version ?? 0) + 1 })
  let count = 0
  const save = (_: string, room: Room) => {
    const ops = [...room.ops]
    if (++count !== 2) return write(ops)
    cluster.world.schedule(40_000, () => write(ops))
    return fail()
  }
  const { rooms } = await start('a', { save })
  for (const op of [1, 2, 3]) {
    await finish(rooms.for('x').append(op))
    await cluster.wait(7000)
  }
  await cluster.wait(40_000)
  expect(database.get('x')!.ops).toEqual([1, 2, 3])
})

it('a late commit is repaired although the database replaces a time that methods set', async () => {
  const { cluster, database, start, save, job, finish } = scene()
  const write = (ops: unknown[]) => save('x', { ops, updatedAt: 1.8e12 + cluster.world.now } as Room)
  let count = 0
  const { rooms } = await start('a', {
    save: (_: string, { ops: [...ops] }: Room) => {
      if (++count !== 2) return write(ops)
      cluster.world.schedule(20_000, () => write(ops))
      return fail()
    },
  })
  for (const op of upTo(3)) {
    const append = job((room) => Object.assign(room, { updatedAt: 1.8e12 + cluster.world.now }).ops.push(op))
    await finish(rooms.for('x').run(append))
    await cluster.wait(7000)
  }
  await cluster.wait(30_000)
  expect(database.get('x')!.ops).toEqual(upTo(3))
})

/** A host whose `load` returns only a version and the last items of a list. */
async function startTruncating(
  stage: ReturnType<typeof scene>,
  length: number,
  save: (key: string, room: Room) => unknown,
) {
  const { cluster, database, start, finish } = stage
  database.set('x', { ops: [], version: 1 })
  const load = () => ({ ...database.get('x'), ops: database.get('x')!.ops.slice(-length) })
  const { rooms } = await start('a', { load, save })
  const acknowledged: number[] = []
  async function append() {
    await finish(rooms.for('x').append(acknowledged.length))
    acknowledged.push(acknowledged.length)
    await cluster.wait(6000)
  }
  for (const _ of upTo(length + 1)) await append()
  return { acknowledged, append }
}

it.each([
  [2, 1],
  [2, 3],
  [3, 2],
  [6, 3],
])('%i late commits cost no call if load returns only a version and the last %i items', async (commits, length) => {
  const stage = scene()
  let queued: Room[] | undefined
  const { acknowledged, append } = await startTruncating(stage, length, (key, room) =>
    queued ? queued.push(structuredClone(room)) && fail() : stage.saveIfCurrent(key, room),
  )
  queued = []
  await append()
  for (const _ of upTo(commits)) {
    await append()
    for (const room of queued.splice(0)) stage.saveIfCurrent('x', room)
    await stage.cluster.wait(6000)
  }
  queued = undefined
  await append()
  expect(stage.database.get('x')!.ops).toEqual(acknowledged)
})

it('an unconditional late commit with a new version wins against a later save if load truncates its list', async () => {
  const stage = scene()
  const write = (ops: unknown[]) => stage.save('x', { ops, version: stage.database.get('x')!.version! + 1 })
  const { append } = await startTruncating(stage, 2, (_, room) => {
    if (room.ops.at(-1) === 3) fail()
    write(room.ops)
    room.version!++
  })
  for (const _ of upTo(2)) await append()
  write(upTo(4))
  await stage.cluster.wait(70_000)
  expect(stage.database.get('x')!.ops).toEqual(upTo(4))
})
