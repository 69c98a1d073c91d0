// Goal: the changes that a host without `save` hands over are saved before the key is served. Method: whole nodes on
// virtual time.

import { codeOf, fail, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { expect, it } from 'vitest'

const NEW_KEY = { ops: [], version: 0 }

/** Lets a host with `save` inherit the calls 1, 2 and 3 from one without. */
async function inherit(row: Room, { isDown = false, options = {} } = {}) {
  const stage = scene()
  const { cluster, database, start, finish } = stage
  const outage = { isDown }
  const save = (key: string, room: Room) => (outage.isDown ? fail() : stage.save(key, room))
  database.set('x', structuredClone(row))
  const old = await start('old', { load: () => ({ ops: [] }) })
  for (const op of [1, 2, 3]) await finish(old.rooms.for('x').append(op))
  const host = await start('a', { save, idleMs: 1000, ...options })
  await finish(old.node.leave())
  await cluster.wait(100)
  return { ...stage, host, outage, startNext: () => start('b', { save }) }
}

it.each([
  ['the key is new', NEW_KEY],
  ['the row has them already', { ops: [1, 2, 3], version: 2 }],
])('they are saved without a call if %s', async (_, row) => {
  const { database, host } = await inherit(row)
  expect([database.get('x')?.ops, host.warnings]).toEqual([[1, 2, 3], []])
})

it.each([false, true])('they outlast an outage, during which the key is not served (handover: %s)', async (moves) => {
  const { cluster, database, host, outage, startNext, finish } = await inherit(NEW_KEY, { isDown: true })
  const calls = [host.rooms.for('x').read(), host.rooms.unload('x')]
  expect(await finish(Promise.all(calls.map(codeOf)))).toEqual(['NOT_SAVED', 'NOT_SAVED'])
  if (moves) await startNext().then(() => finish(host.node.leave()))
  await cluster.wait(10_000)
  outage.isDown = false
  await cluster.wait(2000)
  expect(database.get('x')?.ops).toEqual([1, 2, 3])
})

it('their loss is reported if the last host stops during an outage', async () => {
  const { host, finish } = await inherit(NEW_KEY, { isDown: true })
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
