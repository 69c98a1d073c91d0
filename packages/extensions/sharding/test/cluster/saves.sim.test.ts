// Goal: with `save`, a call resolves once its change is in the row. Method: whole nodes on virtual time.

import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeOf, fail, never, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { describe, expect, it } from 'vitest'

const KEYS = upTo(12).map(String)

describe('calls', () => {
  it('resolve only after a save that includes them, which concurrent calls share', async () => {
    const { database, start, save, sleep, finish } = scene()
    const custom = (key: string, room: Room) => sleep(10).then(() => save(key, room))
    const room = (await start('a', { save: custom })).rooms.for('x')
    const saved = upTo(64).map((op) => room.append(op).then(() => database.get('x')?.ops[op]))
    expect(await finish(Promise.all(saved))).toEqual(upTo(64))
    await finish(room.read())
    expect(database.get('x')!.version).toBe(1)
  })

  it.each([
    ['NOT_SAVED', (): boolean => false],
    ['OUTCOME_UNKNOWN', fail],
  ])('reject with %s, as do the reads that saw them, and the key is reloaded', async (code, broken) => {
    const { start, save, finish } = scene()
    const saves = [broken, save]
    const room = (await start('a', { save: (key: string, state: Room) => saves.shift()!(key, state) })).rooms.for('x')
    expect(await finish(Promise.all([room.append(1), room.read()].map(codeOf)))).toEqual([code, code])
    expect(await finish(room.append(2))).toBe(1)
  })

  it('that change nothing are not answered from a copy that a late commit has outdated', async () => {
    const { cluster, database, start, save, job, sleep, finish } = scene()
    const lateSave = (key: string, room: Room) => {
      void sleep(3000).then(() => save(key, room))
      return fail()
    }
    const saves = [lateSave, save]
    const room = (await start('a', { save: (key: string, state: Room) => saves.shift()!(key, state) })).rooms.for('x')
    expect([await finish(codeOf(room.append(1))), await finish(room.read())]).toEqual(['OUTCOME_UNKNOWN', []])
    await cluster.wait(90_000)
    await finish(room.run(job(({ ops }) => ops.splice(0))))
    expect(database.get('x')).toEqual({ ops: [], version: 2 })
  })

  it('are rejected if a later method discards the copy before their save', async () => {
    const { start, save, finish } = scene()
    const room = (await start('a', { save })).rooms.for('x')
    expect(await finish(Promise.all([room.append(1), room.discard(), room.read()].map(codeOf)))).toEqual([
      'NOT_SAVED',
      'NOT_SAVED',
      [],
    ])
  })
})

it('a key that is only read is never saved, whether it is idle, moves or is on the last host', async () => {
  const { cluster, database, start, save, finish } = scene()
  database.set('0', { ops: ['typo'], version: 1 })
  const a = await start('a', { save, idleMs: 8000 })
  const readAll = () => finish(Promise.all(KEYS.map((key) => a.rooms.for(key).read())))
  await readAll()
  database.set('0', { ops: ['corrected'], version: 1 })
  await cluster.wait(10_000)
  await readAll()
  const b = await start('b', { save })
  for (const { node } of [a, b]) await finish(node.leave())
  expect([...database]).toEqual([['0', { ops: ['corrected'], version: 1 }]])
})

it.each([1, 3])('save can call another key while all of %i hosts leave', async (count) => {
  const { database, start, save, finish } = scene()
  const hosts: Awaited<ReturnType<typeof start>>[] = []
  for (const at of upTo(count)) {
    const saveAndIndex = async (key: string, room: Room) => {
      if (key !== 'index') await hosts[at]!.rooms.for('index').append(key)
      return save(key, room)
    }
    hosts.push(await start(`host-${at}`, { save: saveAndIndex }))
  }
  await finish(Promise.all(KEYS.map((key) => hosts[0]!.rooms.for(key).append(1))))
  await finish(Promise.all(hosts.map(({ node }) => node.leave())), 4000)
  expect([database.size, database.get('index')!.ops.toSorted()]).toEqual([KEYS.length + 1, KEYS.toSorted()])
})

it.each([true, false])('ten minutes after a crash, a change costs no load (host: %s)', async (host) => {
  const { cluster, database, start, save, finish } = scene()
  let loadCount = 0
  const load = (key: string) => ++loadCount && structuredClone(database.get(key) ?? { ops: [], version: 0 })
  const options = { load, save, reads: ['read'] }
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

it.each([2, 3])('one of %i hosts leaves promptly just after a crash', async (count) => {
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

it.each(['crash', 'partition'])('no call that has resolved is lost in a %s', async (fault) => {
  const { cluster, database, start, save, finish } = scene()
  const [a, b, c] = [await start('a', { save }), await start('b', { save }), await start('c', { save })]
  await cluster.wait(5000)
  const resolved: [string, string][] = []
  const appendAll = ({ rooms }: typeof a, op: string) =>
    Promise.all(
      KEYS.map((key) =>
        codeOf(
          rooms
            .for(key)
            .append(op)
            .then(() => resolved.push([key, op])),
        ),
      ),
    )
  await finish(appendAll(a, 'before'))
  if (fault === 'crash') c.process.crash()
  else cluster.isolate(c, [a, b])
  await cluster.wait(30_000)
  for (const round of upTo(3))
    for (const host of fault === 'crash' ? [a] : [a, c]) await finish(appendAll(host, `${host.node.name}${round}`))
  cluster.network.heal()
  await cluster.wait(30_000)
  await finish(appendAll(b, 'after'))
  expect(resolved.length).toBeGreaterThanOrEqual(4 * KEYS.length)
  expect(resolved.filter(([key, op]) => !database.get(key)!.ops.includes(op))).toEqual([])
})

it.each<[string, (room: Room) => unknown, string]>([
  ['nothing', (room) => void room.version!++, 'must return true'],
  ['a row count', (room) => ++room.version!, 'must return true'],
  ['a query result', () => ({ rowCount: 0 }), 'must return true'],
  ['true without a new version', () => true, 'must set the property version'],
])('no call resolves if save returns %s', async (_, write, message) => {
  const { start, finish } = scene()
  const { rooms } = await start('a', { save: (_: string, room: Room) => write(room) })
  await expect(finish(rooms.for('x').append(1))).rejects.toMatchObject({
    code: 'OUTCOME_UNKNOWN',
    message: expect.stringContaining(message),
  })
})

it('a state without its version is not served', async () => {
  const { start, save, finish } = scene()
  const { rooms } = await start('a', { save, load: () => ({ ops: [] }) })
  expect(await finish(codeOf(rooms.for('x').append(1)))).toBe('LOAD_FAILED')
})

it.each(['version', 'rev'])('a field named %s is data unless the option version names it', async (field) => {
  const { start, job, finish } = scene()
  let row = { status: 'new', [field]: 1, seq: 0 }
  const save = (_: string, state: typeof row) => {
    if (state.seq !== row.seq) return false
    row = { ...state, seq: ++state.seq }
    return true
  }
  const { rooms } = await start('a', { load: () => ({ ...row }), save, version: 'seq' })
  const lock = () => finish(codeOf(rooms.for('x').run(job((room) => (room.status = 'locked')))))
  await finish(rooms.for('x').run(job((room) => (room[field] = 7))))
  await lock()
  row = { ...row, status: 'open', seq: 3 }
  await lock()
  expect([await lock(), row]).toEqual(['locked', { status: 'locked', [field]: 7, seq: 4 }])
})

it('an object whose save has failed is not taken for the row if load returns it again', async () => {
  const { start, job, finish } = scene()
  const cached = { ops: [], version: 0 }
  const { rooms } = await start('a', { load: () => cached, save: fail })
  const pay = () => finish(codeOf(rooms.for('x').run(job((room) => (room.ops = ['paid'])))))
  expect([await pay(), await pay()]).toEqual(['OUTCOME_UNKNOWN', 'LOAD_FAILED'])
})

it('a change to a property that is not enumerable is saved', async () => {
  const { start, job, finish } = scene()
  const saved: unknown[] = []
  const load = () => Object.defineProperty({ version: 0 }, 'secret', { value: 0, writable: true })
  const save = (_: string, state: { version: number; secret: number }) => saved.push(state.secret) === ++state.version
  const { rooms } = await start('a', { load, save })
  await finish(rooms.for('x').run(job((room) => (room.secret = 1))))
  expect(saved).toEqual([1])
})

it('a full host delays calls to new keys instead of rejecting them', async () => {
  const { start, save, sleep, finish } = scene()
  const { rooms } = await start('a', {
    maxKeys: 20,
    save: (key: string, room: Room) => sleep(50).then(() => save(key, room)),
  })
  const lengths = await finish(Promise.all(upTo(200).map((key) => rooms.for(String(key)).append(1))))
  expect(new Set(lengths)).toEqual(new Set([1]))
})

it('the last host leaves promptly if every save hangs, and no call has resolved', async () => {
  const { cluster, start, finish } = scene()
  const a = await start('a', { save: never })
  const outcomes = Promise.all(KEYS.map((key) => codeOf(a.rooms.for(key).append(1))))
  await cluster.wait(5000)
  expect(a.rooms.metrics().unsavedKeys).toBe(KEYS.length)
  await finish(a.node.leave(), 15_000)
  expect([new Set(await outcomes), a.warnings]).toEqual([
    new Set(['OUTCOME_UNKNOWN']),
    ['HEARSAY_SHARDING_CALLBACK_FAILED'],
  ])
})
