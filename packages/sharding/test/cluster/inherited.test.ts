// Goal: the unsaved changes that a host which saves in the background hands over are saved before the key is served.
// Method: whole nodes on virtual time. A member without the state sends the requests of such a host.
import { expect, it } from 'vitest'
import { codeOf, fail, type Room, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'
import { encodeSnapshot } from '../../src/copies/snapshots.ts'
import { shardOf } from '../../src/protocol.ts'

const BASE = { ops: [1], version: 1 }

async function inherit(row: Room, { isDown = false, options = {} } = {}) {
  const stage = scene()
  const { cluster, database, start, finish } = stage
  const outage = { isDown }
  const save = (key: string, room: Room) => (outage.isDown ? fail() : stage.save(key, room))
  database.set('x', row)
  const host = await start('a', { save, idleMs: 1000, ...options })
  const { node } = await cluster.start('old', host)
  await cluster.wait(5000)
  const attempts = [[encodeSnapshot({ ops: [1, 2], version: 1 }), false]]
  const history = { revision: 2, unsavedMs: 100, base: encodeSnapshot(BASE), attempts, doubt: 1 }
  const key = ['x', encodeSnapshot({ ops: [1, 2, 3], version: 1 }), [0.5, 100, 2], history]
  await finish(node.request('a', 'sharding/rooms/offer', { id: '1', shards: [[shardOf('x'), false, ['x']]] }))
  await finish(node.request('a', 'sharding/rooms/deliver', { id: '1', keys: [key] }))
  await cluster.wait(100)
  return { ...stage, host, outage, startNext: () => start('b', { save }) }
}

it.each([
  ['is unchanged', BASE],
  ['has only another version', { ops: [1], version: 2 }],
  ['has a save whose reply was lost', { ops: [1, 2], version: 2 }],
  ['has the changes already', { ops: [1, 2, 3], version: 2 }],
])('they are saved without a call if the row %s', async (_, row) => {
  const { database, host } = await inherit(row)
  expect([database.get('x')?.ops, host.warnings]).toEqual([[1, 2, 3], []])
})

it.each([false, true])('they outlast an outage, during which the key is not served (handover: %s)', async (moves) => {
  const { cluster, database, host, outage, startNext, finish } = await inherit(BASE, { isDown: true })
  const calls = [host.rooms.for('x').read(), host.rooms.unload('x')]
  expect(await finish(Promise.all(calls.map(codeOf)))).toEqual(['NOT_SAVED', 'NOT_SAVED'])
  if (moves) await startNext().then(() => finish(host.node.leave()))
  await cluster.wait(10_000)
  outage.isDown = false
  await cluster.wait(2000)
  expect(database.get('x')?.ops).toEqual([1, 2, 3])
})

it('their loss is reported if the last host stops during an outage', async () => {
  const { host, finish } = await inherit(BASE, { isDown: true })
  await finish(host.node.leave(), 60_000)
  expect(host.warnings).toContain('HEARSAY_SHARDING_STATE_LOST')
})

it("they are reported instead of overwriting another writer's row", async () => {
  const { database, host } = await inherit({ ops: ['theirs'], version: 2 })
  expect([database.get('x')?.ops, host.warnings]).toEqual([['theirs'], ['HEARSAY_SHARDING_CONFLICT']])
})

it("onConflict merges them into another writer's row", async () => {
  const onConflict = (_: string, kept: Room, discarded: Room) => kept.ops.push(...discarded.ops)
  const { database } = await inherit({ ops: ['theirs'], version: 2 }, { options: { onConflict } })
  expect(database.get('x')).toEqual({ ops: ['theirs', 1, 2, 3], version: 3 })
})

it.each<[string, Room, unknown[], string[]]>([
  ['is saved if the key is new', { ops: [], version: 0 }, ['memory'], []],
  ['is reported if the key has a row', { ops: ['row'], version: 1 }, ['row'], ['HEARSAY_SHARDING_CONFLICT']],
])('the copy of a host without save %s', async (_, row, ops, warnings) => {
  const { cluster, database, start, save, finish } = scene()
  database.set('x', row)
  const old = await start('old', { load: () => ({ ops: [] }) })
  await finish(old.rooms.for('x').append('memory'))
  const host = await start('a', { save })
  await finish(old.node.leave())
  await cluster.wait(100)
  expect([database.get('x')?.ops, host.warnings]).toEqual([ops, warnings])
})
