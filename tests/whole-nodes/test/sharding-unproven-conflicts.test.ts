// Goal: a row that differs without proving another writer costs no acknowledged call, and is never overwritten
// silently. Method: whole nodes on virtual time, with a `load` whose result changes by itself.
import { expect, it } from 'vitest'
import { fail, type Room, scene } from './sharding-scene.ts'
import { upTo } from './topic-cluster.ts'

/** Appends 1, and pauses the holder before it saves, for long enough to be declared dead. */
async function appendAndPause(stage: ReturnType<typeof scene>, options: Record<string, unknown>, meanwhile = () => {}) {
  const a = await stage.start('a', options)
  await stage.start('b', { host: false })
  await stage.cluster.wait(2000)
  await stage.finish(a.rooms.for('x').append(1))
  a.process.pause(20_000)
  meanwhile()
  await stage.cluster.wait(40_000)
  return a
}

it.each([[['expired']], [['expired', 'valid']]])('a pause loses no call if load filters %j', async (ops) => {
  const stage = scene()
  const { database, save } = stage
  database.set('x', { ops })
  let filtered = ''
  const load = () => ({ ops: database.get('x')!.ops.filter((op) => op !== filtered) })
  const { warnings } = await appendAndPause(stage, { load, save }, () => (filtered = 'expired'))
  expect(database.get('x')!.ops).toContain(1)
  // Another holder could have removed the item just as well.
  expect(warnings).toContain('HEARSAY_SHARDING_CONFLICT')
})

it('a pause loses no call if a new key starts from a random number', async () => {
  const stage = scene()
  let position = 7
  const nextPosition = () => (position = (position * 48_271) % 9973)
  await appendAndPause(stage, {
    load: () => structuredClone(stage.database.get('x')) ?? { ops: [], position: nextPosition() },
    save: stage.save,
    methods: { append: (room: Room, op: number) => void Object.assign(room, { ops: [op], position: -1 }) },
  })
  expect(stage.database.get('x')).toEqual({ ops: [1], position: -1 })
})

class PrivateRoom {
  readonly id = crypto.randomUUID()
  readonly #ops: unknown[]

  constructor(ops: unknown[] = []) {
    this.#ops = [...ops]
  }

  get ops() {
    return this.#ops
  }
}

it.each([
  ['is not checked', false, [1]],
  ['is a fencing token', true, ['theirs']],
])('save decides about a private state with a random id that %s', async (_, isToken, expected) => {
  const stage = scene()
  const { database } = stage
  let token = ''
  const load = () => {
    const room = new PrivateRoom(database.get('x')?.ops)
    token = room.id
    return room
  }
  const save = (key: string, { id, ops }: PrivateRoom) => (isToken && id !== token ? false : stage.save(key, { ops }))
  const { rooms } = await appendAndPause(stage, { load, save }, () => isToken && database.set('x', { ops: ['theirs'] }))
  expect([database.get('x')?.ops, rooms.metrics().discardedKeys]).toEqual([expected, Number(isToken)])
})

it('the repair of a late commit does not store a flag that a method has cleared', async () => {
  const { cluster, database, start, save, sleep, job, finish } = scene()
  database.set('x', { ops: [], isLocked: false } as Room)
  let saveCount = 0
  const failOnce = (key: string, room: Room) => {
    if (saveCount++ > 0) return save(key, room)
    // Only the first of two statements commits.
    void sleep(25_000).then(() => Object.assign(database.get(key)!, { ops: [0] }))
    fail()
  }
  const { rooms } = await start('a', { save: failOnce })
  for (const op of upTo(3)) {
    await finish(rooms.for('x').run(job((room) => Object.assign(room, { ops: [...room.ops, op], isLocked: op === 0 }))))
    await cluster.wait(6000)
  }
  await cluster.wait(30_000)
  expect(database.get('x')).toEqual({ ops: upTo(3), isLocked: false })
})

it('a row that another writer may have emptied during a failed save is not overwritten silently', async () => {
  const { cluster, database, start, save, finish } = scene()
  database.set('x', { ops: [0], version: 1 })
  let saveCount = 0
  const { rooms, warnings } = await start('a', {
    save: (key: string, room: Room) =>
      saveCount++ > 0 ? save(key, room) : database.set(key, { ops: [], version: 2 }) && fail(),
  })
  await finish(rooms.for('x').append(1))
  await cluster.wait(10_000)
  expect(warnings).toContain('HEARSAY_SHARDING_CONFLICT')
})

it('durable keys stay loaded after a rolling deploy', async () => {
  const { cluster, database, start, saveIfCurrent, finish } = scene()
  let loadCount = 0
  const load = (key: string) => ++loadCount && structuredClone(database.get(key) ?? { ops: [] })
  const options = { load, save: saveIfCurrent, durable: true }
  const hosts = [await start('a', options), await start('b', options), await start('c', options)]
  for (const index of upTo(6)) {
    const leaving = hosts.shift()!.node.leave()
    hosts.push(await start(`new-${index}`, options))
    await finish(leaving)
  }
  await cluster.wait(5000)
  for (const op of upTo(3)) await finish(Promise.all(upTo(20).map((key) => hosts[0]!.rooms.for(`${key}`).append(op))))
  expect(loadCount).toBe(20)
})
