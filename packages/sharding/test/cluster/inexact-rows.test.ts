// Goal: a row that differs from the saved state is not taken for another writer's, nor the reverse. Method: whole nodes
// on virtual time, with the acknowledged calls as the oracle.
import { expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { codeOf, fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

it.each([3, 4])('a save of version %i that fails between its two statements is repeated', async (failing) => {
  const { cluster, database, start, job, finish } = scene()
  let header = { count: 0, version: 1 }
  const { rooms } = await start('a', {
    load: (key: string) => ({ ...header, ops: [...(database.get(key)?.ops ?? [])] }),
    save: (key: string, room: Room & typeof header) => {
      if (room.version !== header.version) return false
      header = { count: room.count, version: ++room.version }
      return header.version === failing ? fail() : database.set(key, { ops: [...room.ops] })
    },
  })
  for (const op of upTo(4)) {
    await finish(rooms.for('x').run(job((room) => (room.count = room.ops.push(op)))))
    await cluster.wait(6000)
  }
  expect([header.count, database.get('x')?.ops]).toEqual([4, upTo(4)])
})

it('a save that is conditional on a time continues after a lost reply', async () => {
  const { cluster, start, job, finish } = scene()
  let row = { ops: [] as unknown[], updatedAt: 17e11 }
  let saveCount = 0
  const { rooms } = await start('a', {
    load: () => ({ ...structuredClone(row), isTyping: false }),
    save: (_: string, room: typeof row) => {
      if (room.updatedAt !== row.updatedAt) return false
      row = { ops: [...room.ops], updatedAt: row.updatedAt + 3000 }
      return ++saveCount === 3 ? fail() : Object.assign(room, { updatedAt: row.updatedAt })
    },
  })
  for (const op of upTo(5)) {
    await finish(op === 2 ? rooms.for('x').run(job((room) => (room.isTyping = true))) : rooms.for('x').append(op))
    await cluster.wait(6000)
  }
  expect(row.ops).toEqual([0, 1, 3, 4])
})

it.each(['one false', 'an outage', 'an error long after a crash'])(
  'trimmed text costs no call after %s',
  async (fault) => {
    const { cluster, database, start, finish } = scene()
    let failures = 0
    let isDown = false
    const options = {
      load: (key: string) => ({ ops: isDown ? [] : [...(database.get(key)?.ops ?? [])] }),
      save: (key: string, { ops }: Room) => {
        if (isDown || failures-- > 0) return fault.includes('error') && fail()
        return database.set(key, { ops: ops.map((op) => String(op).trim()) })
      },
    }
    const { rooms } = await start('a', options)
    if (fault.includes('crash')) {
      const { process } = await start('b', options)
      await cluster.wait(2000)
      process.crash()
      await cluster.wait(30_000)
    }
    for (const op of ['a', ' b ', 'c', 'd']) {
      failures = op === 'c' ? 1 : 0
      isDown = op === 'c' && fault === 'an outage'
      await finish(rooms.for('x').append(op))
      await cluster.wait(6000)
    }
    expect(database.get('x')?.ops).toEqual(['a', 'b', 'c', 'd'])
  },
)

it('a list that changes in another table during a pause costs no call', async () => {
  const { cluster, database, start, save, finish } = scene()
  const users = ['u1']
  const load = (key: string) => ({ ops: [...(database.get(key)?.ops ?? [])], users: [...users] })
  const { rooms, process } = await start('a', { load, save })
  await start('client', { host: false })
  await cluster.wait(3000)
  await finish(rooms.for('x').append(1))
  process.pause(20_000)
  users.push('u2')
  await cluster.wait(30_000)
  expect(database.get('x')!.ops).toEqual([1])
})

it('a durable call stays refused if another writer has changed data that is named like a version', async () => {
  const { cluster, start, job, finish } = scene()
  let row = { revision: 0, version: 1 }
  const save = (_: string, { revision, version }: typeof row) => {
    if (version !== row.version) return false
    row = { revision, version: version + 1 }
    return true
  }
  const { rooms } = await start('a', { durable: true, load: () => ({ ...row }), save })
  await cluster.wait(5000)
  const next = () => finish(codeOf(rooms.for('x').run(job((room) => (room.revision = Number(room.revision) + 1)))))
  expect(await next()).toBe(1)
  row = { revision: 2, version: 3 }
  // The call would have written the same, so its own resent write could have caused the refusal.
  expect([await next(), await next()]).toEqual(['OUTCOME_UNKNOWN', 3])
})

it('a lagging replica does not undo a counter that has gone up and down', async () => {
  const { cluster, database, start, sleep, job, finish } = scene()
  let replica = { seats: 0, ops: [] as number[] }
  const options = {
    load: () => structuredClone(replica),
    save: (key: string, room: typeof replica) => {
      const row = structuredClone(room)
      database.set(key, { ops: [row.seats] })
      void sleep(6000).then(() => (replica = row))
    },
  }
  const [{ rooms }, b] = [await start('a', options), await start('b', options)]
  await cluster.wait(2000)
  b.process.crash()
  await cluster.wait(30_000)
  for (const call of upTo(360)) {
    const change = [1, 0, 0, -1][call % 12] ?? 0
    await finish(
      rooms
        .for('x')
        .run(job((room) => Object.assign(room, { seats: Number(room.seats) + change, ops: [...room.ops, call] }))),
    )
    await cluster.wait(1000)
  }
  expect(database.get('x')?.ops).toEqual([0])
})

it.each([
  ['trims', (text: string) => text.trim()],
  ['truncates', (text: string) => text.slice(0, 255)],
  ['lowercases', (text: string) => text.toLowerCase()],
])('a pause costs no call if the database %s text', async (_, convert) => {
  const { cluster, database, start, finish } = scene()
  const save = (key: string, { ops }: Room) => database.set(key, { ops: (ops as string[]).map(convert) })
  const { rooms, process } = await start('a', { save })
  await start('client', { host: false })
  const ops = ['a', ' Hello '.repeat(40), 'c']
  for (const op of ops) {
    await cluster.wait(6000)
    await finish(rooms.for('x').append(op))
  }
  process.pause(20_000)
  await cluster.wait(30_000)
  expect(database.get('x')?.ops).toEqual(ops.map(convert))
})

it('a pause costs no call of a new key whose initial list differs in every load', async () => {
  const { cluster, database, start, saveIfCurrent, finish } = scene()
  let loadCount = 0
  const load = (key: string) => structuredClone(database.get(key) ?? { ops: [{ id: ++loadCount }] })
  const { rooms, process } = await start('a', { load, save: saveIfCurrent })
  await start('client', { host: false })
  await cluster.wait(3000)
  await finish(rooms.for('x').append(1))
  process.pause(20_000)
  await cluster.wait(30_000)
  expect(database.get('x')?.ops).toEqual([{ id: 1 }, 1])
})

it('a durable call that restores the cached value is saved on either side of a replaced host', async () => {
  const { cluster, database, start, saveIfCurrent, job, finish } = scene()
  const client = await start('client', { host: false })
  const options = { durable: true, save: saveIfCurrent }
  const a = await start('a', options)
  await cluster.wait(5000)
  cluster.isolate(a, [client])
  await cluster.wait(30_000)
  const b = await start('b', options, { join: [client.node.address] })
  cluster.isolate(a, [b])
  await cluster.wait(20_000)
  for (const { rooms, node } of [a, b, a, b]) {
    await finish(rooms.for('x').run(job((room) => (room.ops = [node.name]))))
    expect(database.get('x')?.ops).toEqual([node.name])
  }
})

it('a copy that is handed over while saves lose their replies costs no call if load adds ids and a time', async () => {
  const { cluster, start, finish } = scene()
  let row = { ops: [] as number[], version: 0, updatedAt: 17e11 }
  let isReplyLost = false
  const options = {
    load: () => ({ ...row, ops: row.ops.map((op) => ({ op, id: op + 1 })) }),
    save(_: string, room: { ops: { op: number }[]; version: number }) {
      if (room.version !== row.version) return false
      row = { ops: room.ops.map(({ op }) => op), version: ++room.version, updatedAt: row.updatedAt + 1000 }
      return !isReplyLost || fail()
    },
  }
  const a = await start('a', options)
  await finish(a.rooms.for('x').append({ op: 0 }))
  await cluster.wait(6000)
  isReplyLost = true
  await finish(a.rooms.for('x').append({ op: 1 }))
  await cluster.wait(6000)
  await finish(a.rooms.for('x').append({ op: 2 }))
  const b = await start('b', options)
  await finish(a.node.leave())
  await cluster.wait(6000)
  for (const op of upTo(30).slice(3)) {
    await finish(b.rooms.for('x').append({ op }))
    await cluster.wait(500)
  }
  isReplyLost = false
  await cluster.wait(6000)
  expect(row.ops).toEqual(upTo(30))
  expect([...a.warnings, ...b.warnings]).not.toContain('HEARSAY_SHARDING_CONFLICT')
})
