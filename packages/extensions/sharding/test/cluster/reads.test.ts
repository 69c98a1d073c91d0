// Goal: with `reads`, only the listed methods of a state with `save` are answered from a copy that may be stale.

import { codeOf, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { expect, it } from 'vitest'

const methods = {
  /** Changes nothing if the room is already empty. */
  clear: (room: Room) => room.ops.splice(0).length,
  touch: () => {},
}

/** A host with an empty copy of a room, whose row another writer can change. */
async function savedRoom(reads?: string[]) {
  const { start, save, database, finish } = scene()
  database.set('x', { ops: [], version: 1 })
  const { rooms } = await start('a', { save, reads, methods })
  const room = rooms.for('x') as unknown as Record<string, () => Promise<unknown>>
  const call = (method: string) => finish(codeOf(room[method]!()))
  await call('read')
  return { call, database, changeRow: () => database.set('x', { ops: ['outside'], version: 2 }) }
}

it('an unlisted call that changes nothing in a stale copy is rejected, and its retry changes the row', async () => {
  const { call, database, changeRow } = await savedRoom(['read'])
  expect(await call('clear')).toBe(0)
  changeRow()
  expect([await call('clear'), await call('clear')]).toEqual(['NOT_SAVED', 1])
  expect(database.get('x')).toEqual({ ops: [], version: 3 })
})

it('the error of an unlisted method is delivered only if its copy was current', async () => {
  const { call, changeRow } = await savedRoom(['read'])
  expect(await call('throws')).toBe('METHOD_FAILED')
  changeRow()
  expect([await call('throws'), await call('throws')]).toEqual(['NOT_SAVED', 'METHOD_FAILED'])
})

it('a listed method is answered from memory, even if it returns nothing', async () => {
  const { call, changeRow } = await savedRoom(['read', 'touch'])
  changeRow()
  expect([await call('touch'), await call('read')]).toEqual([undefined, []])
})

it('a change by a listed method is saved before its call resolves', async () => {
  const { call, database } = await savedRoom(['read', 'append'])
  await call('append')
  expect(database.get('x')?.version).toBe(2)
})

it('without reads, every call is checked against the row', async () => {
  const { call, changeRow } = await savedRoom()
  changeRow()
  expect([await call('clear'), await call('clear')]).toEqual(['NOT_SAVED', 1])
})

it.each([
  [{ reads: ['reed'] }, /reads.*reed.*not in methods/],
  [{ reads: 'read' }, /reads.*an array of method names/],
])('the options %o are rejected', async (options, message) => {
  const { start, save } = scene()
  await expect(start('a', { save, ...options })).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringMatching(message),
  })
})
