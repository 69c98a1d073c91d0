// Goal: changes reach the database in time, and a copy is discarded only if it is stale. Method: whole nodes on virtual
// time, with a database that fails in the ways that real clients do.
import { describe, expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { codeOf, fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

const KEYS = upTo(30).map(String)
const asJson = <T>(value: T): T => JSON.parse(JSON.stringify(value))

it('a busy key is saved within 5 s, also while it moves', async () => {
  const { cluster, database, start, save, finish } = scene()
  const a = await start('a', { save })
  const acknowledgedAtMs: number[] = []
  for (const op of upTo(40)) {
    await finish(Promise.all(KEYS.map((key) => a.rooms.for(key).append(op))))
    acknowledgedAtMs.push(cluster.world.now)
    if (op % 7 === 6) await start(`host-${op}`, { save })
    await cluster.wait(250)
    const due = acknowledgedAtMs.filter((atMs) => atMs <= cluster.world.now - 5000).length
    expect(Math.min(...KEYS.map((key) => database.get(key)?.ops.length ?? 0))).toBeGreaterThanOrEqual(due)
  }
})

it('a key that is only read is never saved, whether it is idle, moves or is on the last host', async () => {
  const { cluster, database, start, save, finish } = scene()
  database.set('0', { ops: ['typo'] })
  const a = await start('a', { save, idleMs: 8000 })
  const readAll = () => finish(Promise.all(KEYS.map((key) => a.rooms.for(key).read())))
  await readAll()
  database.set('0', { ops: ['corrected'] })
  await cluster.wait(10_000)
  await readAll()
  const b = await start('b', { save })
  for (const { node } of [a, b]) await finish(node.leave())
  expect([...database]).toEqual([['0', { ops: ['corrected'] }]])
})

it.each([
  ['an id', 0, new URL('urn:room:1')],
  ['private fields', 1, new AbortController()],
])('reading a state without a snapshot that has %s causes %i saves', async (_, expected, value) => {
  const { cluster, start, finish } = scene()
  let saveCount = 0
  const { rooms } = await start('a', { load: () => ({ ops: [], value }), save: () => saveCount++ })
  await finish(rooms.for('x').read())
  await cluster.wait(20_000)
  expect(saveCount).toBe(expected)
})

describe.each(['paused', 'isolated'])('a host that was %s until the others had unloaded its keys', (fault) => {
  it.each([0, 6000])('neither serves nor saves its copies, last changed %i ms before', async (quietMs) => {
    const { cluster, database, start, save, finish } = scene()
    let isCutOff = false
    const onConflict = (_: string, kept: Room, { ops }: Room) => kept.ops.push(...ops)
    const [a, b] = [
      await start('a', { save, idleMs: 1000, onConflict }),
      await start('b', { save, idleMs: 1000, onConflict }),
    ]
    const c = await start('c', { save: (key: string, room: Room) => (isCutOff ? fail() : save(key, room)), onConflict })
    await cluster.wait(2000)
    await finish(Promise.all(KEYS.map((key) => a.rooms.for(key).append('before'))))
    await cluster.wait(quietMs)
    isCutOff = fault === 'isolated'
    if (isCutOff) cluster.isolate(c, [a, b])
    else c.process.pause(40_000)
    await cluster.wait(20_000)
    await finish(Promise.all(KEYS.map((key) => a.rooms.for(key).append('during'))))
    await cluster.wait(19_000)
    isCutOff = false
    cluster.network.heal()
    await cluster.wait(40_000)
    const served = await finish(Promise.all(KEYS.map((key) => c.rooms.for(key).read())))
    const all = [...served, ...KEYS.map((key) => database.get(key)!.ops)]
    expect(new Set(all.map((ops) => ops.toSorted().join()))).toEqual(new Set(['before,during']))
  })
})

it.each(['conditional', 'unconditional'])('a late %s save loses nothing when its key has moved', async (kind) => {
  const { cluster, database, start, save, saveIfCurrent, sleep, finish } = scene()
  const write = kind === 'conditional' ? saveIfCurrent : save
  const a = await start('a', { save: (key: string, room: Room) => sleep(20_000).then(() => write(key, room)) })
  const appendAll = ({ rooms }: typeof a, op: number) =>
    finish(Promise.all(KEYS.map((key) => rooms.for(key).append(op))))
  await appendAll(a, 1)
  await cluster.wait(5000)
  await appendAll(a, 2)
  const locked = sleep(kind === 'conditional' ? 12_000 : 0)
  const b = await start('b', { save: (key: string, room: Room) => locked.then(() => write(key, room)) })
  await finish(a.node.leave())
  await appendAll(b, 3)
  await cluster.wait(40_000)
  expect(KEYS.map((key) => database.get(key)!.ops)).toEqual(KEYS.map(() => [1, 2, 3]))
})

describe.each(['returns false', 'throws', 'commits and throws'])('a save that %s during an outage', (fault) => {
  type Row = Room & { token?: number }
  const kinds: Record<string, { load?(row: Row): object; accepts?(row: Row, room: Row): boolean; bumps?: true }> = {
    'plain rows': {},
    'a field that is not saved': { load: (row) => ({ ...row, typing: [], status: 'idle' }) },
    'a version': { accepts: (row, room) => row.version === room.version, bumps: true },
    'a fencing token': {
      load: (row) => ({ ...row, token: ++row.token! }),
      accepts: (row, room) => row.token === room.token,
    },
  }
  it.each(Object.keys(kinds))('loses nothing with %s, and is reported meanwhile', async (kind) => {
    const { cluster, start, job, finish } = scene()
    const { load = (row: Row) => row, accepts = () => true, bumps } = kinds[kind]!
    const blank = (): Row => ({ ops: [], version: 0, token: 0 })
    const row = blank()
    let isDown = false
    const a = await start('a', {
      // Keyv reports a missing row while its server is down.
      load: () => asJson(load(isDown && fault === 'returns false' ? blank() : row)),
      save(_: string, room: Row) {
        if (isDown && fault === 'throws') fail()
        if ((isDown && fault === 'returns false') || !accepts(row, room)) return false
        Object.assign(row, { ops: asJson(room.ops), version: room.version! + (bumps ? 1 : 0) })
        if (isDown) fail()
        room.version = row.version!
        return true
      },
    })
    const post = job((room) => Object.assign(room, { typing: ['ann'], status: 'busy' }).ops.push({ at: new Date(5) }))
    for (const second of upTo(40)) {
      isDown = second >= 10 && second < 30
      await finish(a.rooms.for('x').run(post))
      await cluster.wait(1000)
      if (second === 29 && fault !== 'commits and throws')
        expect(a.node.problems()).toEqual([
          { code: 'HEARSAY_SHARDING_SAVES_OVERDUE', message: expect.stringMatching(/oldest unsaved change: 2\d s/) },
        ])
    }
    await cluster.wait(5000)
    expect([row.ops.length, a.node.problems(), a.rooms.metrics().discardedKeys]).toEqual([40, [], 0])
  })
})

it('a copy whose row has a newer version is logged and counted, and the row is served', async () => {
  const { cluster, database, start, saveIfCurrent, finish } = scene()
  const a = await start('a', { save: saveIfCurrent })
  await finish(Promise.all(['x', 'y'].map((key) => a.rooms.for(key).append('ours'))))
  database.set('x', { ops: ['theirs'], version: 1 }).set('y', { ops: ['ours'], version: 1 })
  await cluster.wait(5000)
  expect([await finish(a.rooms.for('x').read()), a.rooms.metrics().discardedKeys]).toEqual([['theirs'], 1])
  // The row of y is also what a save leaves that commits and then returns false.
  expect(a.warnings.toSorted()).toEqual(['HEARSAY_SHARDING_CONFLICT', 'HEARSAY_SHARDING_SAME_CHANGE'])
})

it('a key whose conditional write in a method has failed accepts the next write', async () => {
  const { database, start, saveIfCurrent, job, finish } = scene()
  const room = (await start('a', { save: saveIfCurrent })).rooms.for('x')
  const write = job(async (state) => {
    state.ops.push('ours')
    if (saveIfCurrent('x', state) === false) throw new Error('stale')
  })
  await finish(room.run(write))
  database.set('x', { ops: ['ours', 'theirs'], version: 2 })
  expect(await finish(Promise.all([room.run(write), room.run(write)].map(codeOf)))).toEqual([
    'METHOD_FAILED',
    undefined,
  ])
  expect(database.get('x')!.ops).toEqual(['ours', 'theirs', 'ours'])
})

it('a full host with save delays calls to new keys instead of rejecting them, unless saves fail', async () => {
  const { start, save, sleep, finish } = scene()
  let write = save
  const { rooms } = await start('a', {
    maxKeys: 20,
    save: (key: string, room: Room) => sleep(50).then(() => write(key, room)),
  })
  const appendAll = async (from: number) =>
    new Set(await finish(Promise.all(upTo(200).map((key) => codeOf(rooms.for(String(from + key)).append(1))))))
  expect(await appendAll(0)).toEqual(new Set([1]))
  write = fail
  expect(await appendAll(200)).toContain('TOO_MANY_KEYS')
})

it.each([1, 3])('save can call another key while all of %i hosts leave', async (count) => {
  const { database, start, save, finish } = scene()
  const hosts: Awaited<ReturnType<typeof start>>[] = []
  for (const at of upTo(count)) {
    const saveAndIndex = async (key: string, room: Room) => {
      if (key !== 'index') await hosts[at]!.rooms.for('index').append(key)
      save(key, room)
    }
    hosts.push(await start(`host-${at}`, { save: saveAndIndex }))
  }
  await finish(Promise.all(KEYS.map((key) => hosts[0]!.rooms.for(key).append(1))))
  await finish(Promise.all(hosts.map(({ node }) => node.leave())), 4000)
  expect([database.size, database.get('index')!.ops.toSorted()]).toEqual([KEYS.length + 1, KEYS.toSorted()])
})

describe.each(['a short pause', 'a long pause', "another host's crash", 'an outage', 'a failed method'])(
  'after %s, a copy is kept',
  (fault) => {
    const loads: Record<string, (row: Room | undefined, now: number) => object> = {
      'a missing row has defaults': (row, now) => row ?? { ops: [], seats: 10, expiresAt: 1.8e12 + now },
      'load returns only the last item': (row) => ({ ops: row?.ops.slice(-1) ?? [], seats: 10 }),
    }
    it.each(Object.keys(loads))('although %s', async (kind) => {
      const { cluster, database, start, save, job, finish } = scene()
      let isDown = false
      const options = {
        load: (key: string) => asJson(loads[kind]!(isDown ? undefined : database.get(key), cluster.world.now)),
        save: (key: string, room: Room) => !isDown && save(key, room),
      }
      const [a, b] = [await start('a', options), await start('b', options)]
      if (fault === "another host's crash") b.process.crash()
      await cluster.wait(20_000)
      const runAll = (body: number) => finish(Promise.all(KEYS.map((key) => codeOf(a.rooms.for(key).run(body)))))
      for (const op of upTo(4)) {
        await runAll(job((room) => Object.assign(room, { seats: 3 }).ops.push(op)))
        isDown = fault === 'an outage' && op === 2
        if (fault === 'a short pause' && op === 2) a.process.pause(3100)
        if (fault === 'a long pause' && op === 2) a.process.pause(16_000)
        if (fault === 'a long pause') await cluster.wait(20_000)
        await cluster.wait(6000)
        if (fault === 'a failed method') await runAll(job(async () => fail()))
      }
      // A member that was declared dead reloads its copies once they are saved, and so may drop the earlier items.
      const ops = fault === 'a long pause' ? [2, 3] : upTo(4)
      expect(KEYS.map((key) => database.get(key)!.ops.slice(-ops.length))).toEqual(KEYS.map(() => ops))
      expect(a.warnings).not.toContain('HEARSAY_SHARDING_CONFLICT')
    })
  },
)

describe.each([false, true])('with durable: %s, a stale copy does not overwrite a row', (durable) => {
  it.each(['version', 'token'] as const)('that has a %s and a new falsy value', async (guard) => {
    const { cluster, start, job, finish } = scene()
    const rows = new Map(KEYS.map((key) => [key, { version: 0, token: 0 }]))
    const options = {
      durable,
      load: (key: string) => ({ ...rows.get(key), token: guard === 'token' ? ++rows.get(key)!.token : 0 }),
      save(key: string, state: { version: number; token: number }) {
        if (rows.get(key)![guard] !== state[guard]) return false
        if (guard === 'version') state.version++
        return rows.set(key, { ...state })
      },
    }
    const [a, b, c] = [await start('a', options), await start('b', options), await start('c', options)]
    const vote = async ({ rooms }: typeof a, votes: object) => {
      await finish(Promise.all(KEYS.map((key) => rooms.for(key).run(job((state) => Object.assign(state, votes))))))
      await cluster.wait(6000)
    }
    await vote(a, { first: true })
    cluster.isolate(c, [a, b])
    await cluster.wait(30_000)
    await vote(a, { second: false })
    await vote(c, { third: true })
    expect([...rows.values()]).toMatchObject(KEYS.map(() => ({ first: true, second: false })))
  })
})

it('a save that checks a revision without writing the new one back keeps working', async () => {
  const { cluster, start, finish } = scene()
  let row = { ops: [], _rev: 'a' }
  const save = (_: string, room: typeof row) => {
    if (room._rev !== row._rev) return false
    row = { ...asJson(room), _rev: `${row._rev}a` }
    return true
  }
  const a = await start('a', { load: () => asJson(row), save })
  for (const op of upTo(3)) {
    await finish(a.rooms.for('x').append(op))
    await cluster.wait(5000)
  }
  expect([row.ops, a.warnings]).toEqual([upTo(3), []])
})

it('a save that sets a version of any name in the row only keeps working, also on the next holder', async () => {
  const { cluster, database, start, save, finish } = scene()
  type Row = Room & { xmin?: number }
  let lastId = 0
  const options = {
    save: (key: string, room: Row) =>
      room.xmin === (database.get(key) as Row | undefined)?.xmin && save(key, { ...room, xmin: ++lastId } as Row),
  }
  const hosts = [await start('a', options)]
  for (const op of upTo(4)) {
    if (op === 2) hosts.push(await start('b', options))
    await finish(Promise.all(KEYS.map((key) => hosts[0]!.rooms.for(key).append(op))))
    await cluster.wait(5000)
  }
  expect(KEYS.map((key) => database.get(key)!.ops)).toEqual(KEYS.map(() => upTo(4)))
  expect(hosts.flatMap(({ warnings }) => warnings)).toEqual([])
})

it('a fencing token that is kept outside the state keeps working', async () => {
  const { cluster, database, start, save, finish } = scene()
  const tokens = new WeakMap<Room, number>()
  let token = 0
  const a = await start('a', {
    load(key: string) {
      const room = asJson(database.get(key) ?? { ops: [] })
      tokens.set(room, ++token)
      return room
    },
    save: (key: string, room: Room) => tokens.get(room) === token && save(key, room),
  })
  for (const op of upTo(3)) {
    await finish(a.rooms.for('x').append(op))
    await cluster.wait(5000)
  }
  expect(database.get('x')!.ops).toEqual(upTo(3))
})

describe('durable calls', () => {
  it('resolve only after a save that includes them, which concurrent calls share', async () => {
    const { database, start, saveIfCurrent, sleep, finish } = scene()
    const save = (key: string, room: Room) => sleep(10).then(() => saveIfCurrent(key, room))
    const room = (await start('a', { durable: true, save })).rooms.for('x')
    const saved = upTo(64).map((op) => room.append(op).then(() => database.get('x')?.ops[op]))
    expect(await finish(Promise.all(saved))).toEqual(upTo(64))
    await finish(room.read())
    expect(database.get('x')!.version).toBe(1)
  })

  it.each([
    ['NOT_SAVED', (): boolean => false],
    ['OUTCOME_UNKNOWN', fail],
  ])('reject with %s, as do the reads that saw them, and the key is reloaded', async (code, broken) => {
    const { start, saveIfCurrent, finish } = scene()
    const saves = [broken, saveIfCurrent]
    const room = (
      await start('a', { durable: true, save: (key: string, state: Room) => saves.shift()!(key, state) })
    ).rooms.for('x')
    expect(await finish(Promise.all([room.append(1), room.read()].map(codeOf)))).toEqual([code, code])
    expect(await finish(room.append(2))).toBe(1)
  })

  it('that change nothing are not answered from a copy that a late commit has outdated', async () => {
    const { cluster, database, start, saveIfCurrent, job, sleep, finish } = scene()
    const lateSave = (key: string, room: Room) => {
      void sleep(3000).then(() => saveIfCurrent(key, room))
      return fail()
    }
    const saves = [lateSave, saveIfCurrent]
    const room = (
      await start('a', { durable: true, save: (key: string, state: Room) => saves.shift()!(key, state) })
    ).rooms.for('x')
    expect([await finish(codeOf(room.append(1))), await finish(room.read())]).toEqual(['OUTCOME_UNKNOWN', []])
    await cluster.wait(90_000)
    await finish(room.run(job(({ ops }) => ops.splice(0))))
    expect(database.get('x')).toEqual({ ops: [], version: 2 })
  })

  it('are rejected if a later method discards the copy before their save', async () => {
    const { start, saveIfCurrent, finish } = scene()
    const room = (await start('a', { durable: true, save: saveIfCurrent })).rooms.for('x')
    expect(await finish(Promise.all([room.append(1), room.discard(), room.read()].map(codeOf)))).toEqual([
      'NOT_SAVED',
      'NOT_SAVED',
      [],
    ])
  })
})
