// Goal: a row that differs without proving another writer costs no acknowledged call, and is never overwritten
// silently. Method: whole nodes on virtual time, with a `load` whose result changes by itself.
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { codeOf, fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

type Stage = ReturnType<typeof scene>

/** Starts two hosts, and loads the key `x`. */
async function startPair({ cluster, start, job, finish }: Stage, options: Record<string, unknown>) {
  const hosts = [await start('a', { idleMs: 10_000, ...options }), await start('b', { idleMs: 10_000, ...options })]
  await cluster.wait(2000)
  if ((await finish(hosts[0]!.rooms.for('x').run(job((_, host) => host)))) === 'b') hosts.reverse()
  const [holder, other] = [hosts[0]!, hosts[1]!]
  /** Pauses the holder until the other host has taken over, run `meanwhile`, and unloaded the key again. */
  const pause = async (meanwhile: (successor: typeof other) => unknown = () => {}) => {
    holder.process.pause(40_000)
    await cluster.wait(15_000)
    await finish(Promise.resolve(meanwhile(other)))
    await cluster.wait(70_000)
  }
  return { holder, other, pause }
}

type Meanwhile = Parameters<Awaited<ReturnType<typeof startPair>>['pause']>[0]

/** Appends 1, and pauses the holder before it saves. */
async function appendAndPause(stage: Stage, options: Record<string, unknown>, meanwhile?: Meanwhile) {
  const { holder, pause } = await startPair(stage, options)
  await stage.finish(holder.rooms.for('x').append(1))
  await pause(meanwhile)
  return holder
}

it.each([[['expired']], [['expired', 'valid']]])('a pause loses no call if load filters %j', async (ops) => {
  const stage = scene()
  const { database, save } = stage
  database.set('x', { ops })
  let filtered = ''
  const load = () => ({ ops: database.get('x')!.ops.filter((op) => op !== filtered) })
  const { warnings } = await appendAndPause(stage, { load, save }, () => (filtered = 'expired'))
  expect(database.get('x')!.ops).toContain(1)
  expect(warnings).not.toContain('HEARSAY_SHARDING_CONFLICT')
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
])('a private state with a random id that %s yields only to another holder', async (_, isToken, expected) => {
  const stage = scene()
  const { database } = stage
  let token = ''
  const load = () => {
    const room = new PrivateRoom(database.get('x')?.ops)
    token = room.id
    return room
  }
  const save = (key: string, { id, ops }: PrivateRoom) => (isToken && id !== token ? false : stage.save(key, { ops }))
  const { rooms } = await appendAndPause(
    stage,
    { load, save },
    ({ rooms }) => isToken && rooms.for('x').append('theirs'),
  )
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

it("a paused copy does not undo its successor's removals", async () => {
  const stage = scene()
  stage.database.set('x', { ops: ['taken', 'waiting'] })
  const take = stage.job((room) => room.ops.shift())
  const { rooms } = await appendAndPause(stage, { save: stage.save }, ({ rooms }) => rooms.for('x').run(take))
  expect([stage.database.get('x'), rooms.metrics().discardedKeys]).toEqual([{ ops: ['waiting'] }, 1])
})

it("a paused copy does not overwrite its successor's null entry", async () => {
  const stage = scene()
  const { holder, pause } = await startPair(stage, { save: stage.saveIfCurrent, idleMs: 300_000 })
  const join = stage.job((room) => Object.assign(room, { voter: null }))
  await pause(({ rooms }) =>
    rooms
      .for('x')
      .run(join)
      .then(() => rooms.unload('x')),
  )
  expect(await stage.finish(holder.rooms.for('x').run(stage.job((room) => 'voter' in room)))).toBe(true)
})

it.each(['a successor', 'an outside writer'])(
  'the row of %s is not taken for an earlier failed save',
  async (writer) => {
    const stage = scene()
    const { cluster, database, job, finish } = stage
    const isOutside = writer === 'an outside writer'
    database.set('x', isOutside ? { ops: [], version: 1 } : { ops: [] })
    let isDown = true
    const save = (key: string, room: Room) =>
      isDown ? fail() : (isOutside ? stage.saveIfCurrent : stage.save)(key, room)
    const { holder, pause } = await startPair(stage, { save })
    const setTo = (status: string) => job((room) => Object.assign(room, { status }))
    await finish(holder.rooms.for('x').run(setTo('booked')))
    await cluster.wait(6000)
    await finish(holder.rooms.for('x').run(setTo('free')))
    isDown = false
    await cluster.wait(6000)
    expect(database.get('x')).toMatchObject({ status: 'free' })
    if (isOutside) database.set('x', { ops: [], status: 'booked', version: database.get('x')!.version! + 1 } as Room)
    await (isOutside ? cluster.wait(30_000) : pause(({ rooms }) => rooms.for('x').run(setTo('booked'))))
    expect(database.get('x')).toMatchObject({ status: 'booked' })
  },
)

it('a durable call whose resent write is refused has an unknown outcome', async () => {
  const { database, start, save, finish } = scene()
  const { rooms } = await start('a', { durable: true, save: (key: string, room: Room) => save(key, room) ?? false })
  expect([await finish(codeOf(rooms.for('x').append(1))), database.get('x')]).toEqual(['OUTCOME_UNKNOWN', { ops: [1] }])
})

it('a durable save may set a time in the state, and the version only in the row', async () => {
  const { cluster, start, saveIfCurrent, finish } = scene()
  const save = (key: string, room: Room) =>
    saveIfCurrent(key, { ...Object.assign(room, { updatedAt: 1.8e12 + cluster.world.now }) })
  const { rooms } = await start('a', { durable: true, save })
  const results = []
  for (const op of upTo(8)) {
    await cluster.wait(3000)
    results.push(await finish(codeOf(rooms.for('x').append(op))))
  }
  expect(results).toEqual(upTo(8).map((op) => op + 1))
})

it('a pause loses no call if load filters, and a member that is no host leaves', async () => {
  const stage = scene()
  const { cluster, database, save } = stage
  database.set('x', { ops: ['expired', 'valid'] })
  let filtered = ''
  const load = () => ({ ops: database.get('x')!.ops.filter((op) => op !== filtered) })
  await appendAndPause(stage, { load, save }, async (other) => {
    filtered = 'expired'
    await (await cluster.spawn('caller', other)).node.leave()
  })
  expect(database.get('x')!.ops).toContain(1)
})

it('a paused copy does not undo a removal whose save has lost its reply', async () => {
  const stage = scene()
  const { database, job } = stage
  database.set('x', { ops: ['taken', 'waiting'] })
  const save = (key: string, room: Room) => stage.save(key, room) ?? (room.ops.includes('taken') || fail())
  await appendAndPause(stage, { save }, async ({ rooms }) => {
    await rooms.for('x').run(job((room) => room.ops.shift()))
    await stage.sleep(6000)
    await rooms.for('x').discard()
  })
  expect(database.get('x')).toEqual({ ops: ['waiting'] })
})

it('a durable call has an unknown outcome if another writer comes between its write and the resend', async () => {
  const { database, start, saveIfCurrent, job, finish } = scene()
  database.set('x', { ops: [], balance: 0, version: 1 } as Room)
  const save = (key: string, room: Room) => {
    saveIfCurrent(key, { ...room })
    database.set(key, { ops: [], balance: 15, version: 3 } as Room)
    return saveIfCurrent(key, room)
  }
  const { rooms } = await start('a', { durable: true, save })
  expect(await finish(codeOf(rooms.for('x').run(job((room) => (room.balance = 10)))))).toBe('OUTCOME_UNKNOWN')
})

it.each([
  ['an earlier value', 1],
  ['the same increment', 3],
])("a paused copy yields to its successor's save of %s, and is reported", async (_, theirs) => {
  const stage = scene()
  const { cluster, database, job, finish } = stage
  const { holder, pause } = await startPair(stage, { save: stage.save })
  const setTo = (count: number) => job((room) => Object.assign(room, { count }))
  for (const count of [1, 2, 3]) {
    await cluster.wait(5000)
    await finish(holder.rooms.for('x').run(setTo(count)))
  }
  await pause(({ rooms }) => rooms.for('x').run(setTo(theirs)))
  expect([database.get('x'), holder.rooms.metrics().discardedKeys]).toEqual([{ ops: [], count: theirs }, 1])
})
