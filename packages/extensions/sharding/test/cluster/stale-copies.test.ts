// Goal: no write is acknowledged from a copy that the row has outdated. Method: whole nodes on virtual time.

import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeOf, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { describe, expect, it } from 'vitest'
import { methodContext } from '../../src/index.ts'

it('a copy is not handed over as current after a cut-off host has saved its key and restarted', async () => {
  const { cluster, database, start, save, job, finish } = scene()
  const options = { save }
  const [cutOff, old] = [await start('a', options), await start('b', options)]
  await cluster.wait(5000)
  cutOff.process.crash()
  await cluster.wait(20_000)
  await finish(old.rooms.for('x').read())
  save('x', { ops: ['removed'], version: 0 })
  const { rooms } = await start('a', options)
  await finish(old.node.leave())
  await cluster.wait(30_000)
  await finish(rooms.for('x').run(job((room) => room.ops.splice(0))))
  expect(database.get('x')!.ops).toEqual([])
})

/** Starts a host that has saved `value: 5e9`, after which an unknown host has saved `value: 3e9`. */
async function outdated() {
  const stage = scene()
  const { cluster, database, start, save, finish } = stage
  const methods = { append: (room: Room, fields: object) => Boolean(Object.assign(room, fields)) }
  const room = (await start('a', { save, methods })).rooms.for('x')
  await cluster.wait(5000)
  await finish(room.append({ value: 5e9 }))
  database.set('x', { ops: [], value: 3e9, version: 2 } as Room)
  return { ...stage, room }
}

it('a copy does not take the version of another host after a method has rejected', async () => {
  const { database, room, finish } = await outdated()
  await finish(codeOf(room.throws()))
  await finish(room.append({ note: 1 }))
  expect(database.get('x')).toMatchObject({ value: 3e9, note: 1 })
})

it('a write that equals an outdated copy is not acknowledged', async () => {
  const { database, room, finish } = await outdated()
  const results = []
  for (const _ of upTo(3)) results.push(await finish(codeOf(room.append({ value: 5e9 }))))
  expect(results).toEqual(['NOT_SAVED', true, true])
  expect(database.get('x')).toMatchObject({ value: 5e9, version: 3 })
})

it('a repeated write succeeds if the row omits a field', async () => {
  const { cluster, database, start, save, job, finish } = scene()
  const load = () => ({ ops: [], version: database.get('x')?.version ?? 0 })
  const { rooms } = await start('a', { load, save })
  const set = () => finish(codeOf(rooms.for('x').run(job((room) => (room.unstored = 1)))))
  await cluster.wait(5000)
  expect([await set(), await set(), await set()]).toEqual([1, 1, 1])
})

it('a call is rejected if its refused save has emptied a buffer', async () => {
  const { cluster, start, job, finish } = scene()
  let row = { title: '', version: 0 }
  const events: unknown[] = []
  const save = (_: string, room: Room & typeof row) => {
    const { ops, title, version } = room
    const taken = ops.splice(0)
    if (version !== row.version) return false
    row = { title, version: ++room.version }
    events.push(...taken)
    return true
  }
  const { rooms } = await start('a', { load: () => ({ ...row, ops: [] }), save })
  await cluster.wait(5000)
  await finish(rooms.for('x').run(job((room) => (room.title = 'lobby'))))
  row.version++
  const results = [await finish(codeOf(rooms.for('x').append('a'))), await finish(rooms.for('x').append('b'))]
  expect([results, events]).toEqual([['NOT_SAVED', 1], ['b']])
})

it.each([100, 11_000])('a key that moves %i ms into a hung save notices its late commit', async (delayMs) => {
  const { cluster, database, start, save, job, sleep, finish } = scene()
  const late = (key: string, room: Room) => sleep(20_000).then(() => save(key, room))
  const a = await start('a', { save: late })
  await cluster.wait(5000)
  const call = codeOf(a.rooms.for('x').append(1))
  await cluster.wait(delayMs)
  const { rooms } = await start('b', { save })
  await finish(a.node.leave())
  await cluster.wait(3000)
  expect([await call, await finish(rooms.for('x').read())]).toEqual(['OUTCOME_UNKNOWN', []])
  await cluster.wait(15_000)
  await finish(rooms.for('x').run(job((room) => (room.ops = []))))
  expect(database.get('x')).toEqual({ ops: [], version: 2 })
})

it('keys stay loaded after a rolling deploy', async () => {
  const { cluster, database, start, save, finish } = scene()
  let loadCount = 0
  const load = (key: string) => ++loadCount && structuredClone(database.get(key) ?? { ops: [], version: 0 })
  const options = { load, save }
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

it('a call that restores the cached value is saved on either side of a replaced host', async () => {
  const { cluster, database, start, save, job, finish } = scene()
  const client = await start('client', { host: false })
  const options = { save }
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

it('a call that sets the value held is not acknowledged behind a slow method', async () => {
  const { cluster, database, start, save, job, sleep, finish } = scene()
  const set = (room: Room, value: boolean) => Object.assign(room, { ops: [value] }) && 'done'
  const options = { save, methods: { append: set } }
  // Without `join`, the scene adds a third member, which would bridge the partition.
  const [a, b] = [await start('a', options, { join: [] }), await start('b', options)]
  save('x', { ops: [true], version: 0 })
  await cluster.wait(3000)
  cluster.isolate(a, [b])
  await cluster.wait(20_000)
  for (const { rooms } of [a, b]) await finish(rooms.for('x').read())
  void codeOf(b.rooms.for('x').run(job(() => sleep(15))))
  await cluster.wait(2)
  await finish(a.rooms.for('x').append(false))
  const setTrue = () => finish(codeOf(b.rooms.for('x').append(true)))
  expect([await setTrue(), await setTrue()]).toEqual(['NOT_SAVED', 'done'])
  expect(database.get('x')!.ops).toEqual([true])
})

describe('a call', () => {
  it('runs on the current row while its host has not found the cluster', async () => {
    const { database, start, save, job, finish } = scene()
    const room = (await start('a', { save }, { join: [] })).rooms.for('x')
    const switchOn = job(({ ops }) => void ops.splice(0, 1, 'on'))
    await finish(room.run(switchOn))
    database.set('x', { ops: ['off'], version: 2 })
    await finish(room.run(switchOn))
    expect(database.get('x')?.ops).toEqual(['on'])
  })

  it('is rejected if it discards its own change', async () => {
    const { start, save, job, finish } = scene()
    const room = (await start('a', { save })).rooms.for('x')
    const calls = [room.run(job(({ ops }) => ops.push(1) && methodContext().discard())), room.discard(), room.read()]
    expect(await finish(Promise.all(calls.map(codeOf)))).toEqual(['NOT_SAVED', undefined, []])
  })
})
