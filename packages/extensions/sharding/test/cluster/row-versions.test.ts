// Goal: a callback that overwrites `_version` or `_etag` does not stop the saves of the ready-made storage.
// Method: virtual time, with a stand-in for the pool. `tests/programs/databases` has the test on real PostgreSQL.

import { codeOf, never, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { describe, expect, it } from 'vitest'
import { postgresStorage } from '../../src/index.ts'

function memoryStorage() {
  const rows = new Map<unknown, Record<string, unknown>>()
  async function query({ text, values }: { text: string; values: unknown[] }) {
    if (text.startsWith('SELECT')) return { rows: [rows.get(values[0]) ?? []].flat(), rowCount: null }
    const [version, etag, state, key, oldVersion, oldEtag] = values
    const isCurrent = rows.get(key)?.version === oldVersion && rows.get(key)?.etag === oldEtag
    if (isCurrent) rows.set(key, { version, etag, state })
    return { rows: [], rowCount: Number(isCurrent) }
  }
  return postgresStorage<Room>({ query }, { table: 'rooms', initial: () => ({ ops: [] }) })
}
type Storage = ReturnType<typeof memoryStorage>

const overwrite = (room: object) => void Object.assign(room, { _version: 0, _etag: '' })

describe.each([
  ['the storage', (storage: Storage) => storage],
  [
    'a wrapped storage',
    (storage: Storage): Storage => ({
      ...storage,
      version: '_etag',
      load: async (key) => ({ ...(await storage.load(key)) }),
      save: (key, state) => storage.save(key, state),
    }),
  ],
])('%s', (kind, wrap) => {
  async function savedRoom(options = {}) {
    const stage = scene()
    const storage = memoryStorage()
    const start = (name: string) => stage.start(name, { ...wrap(storage), ...options })
    const host = await start('a')
    await stage.finish(host.rooms.for('x').append(1))
    await stage.finish(stage.sleep(6000))
    async function appendAndRead({ rooms } = host) {
      await stage.finish(rooms.for('x').append(2))
      await stage.finish(stage.sleep(6000))
      return (await storage.load('x')).ops
    }
    return { ...stage, start, storage, host, appendAndRead }
  }

  it.each<[string, (room: Room, storage: Storage) => unknown]>([
    ['assigns an old version', overwrite],
    [
      'assigns the version of another key',
      async (room, { load }) => Object.assign(room, await load('y'), { ops: [1] }),
    ],
    ['deletes the version', (room) => Reflect.deleteProperty(room, '_etag')],
    ['assigns an old version and throws', (room) => overwrite(room) ?? Promise.reject(new Error('invalid'))],
    ['assigns an old version and hangs', (room) => overwrite(room) ?? never()],
    ['saves the state itself', (room, { save }) => save('x', room as never)],
    [
      'reloads a newer row',
      async (room, { load, save }) => {
        const row = await load('x')
        await save('x', row)
        Object.assign(room, row)
      },
    ],
  ])('keeps saving after a method that %s', async (_, method) => {
    const { host, finish, job, storage, appendAndRead } = await savedRoom()
    await finish(codeOf(host.rooms.for('x').run(job((room) => method(room, storage)))))
    expect(await appendAndRead()).toEqual([1, 2])
  })

  it.each<[string, unknown]>([
    ['a URL', new URL('http://localhost/')],
    ['a function', [{ deep: () => {} }]],
    ['a symbol', new Set([Symbol('value')])],
  ])('reports no unknown outcome if a method stores %s', async (_, value) => {
    const { host, finish, job, appendAndRead } = await savedRoom()
    const room = host.rooms.for('x')
    const calls = [room.append('a'), room.run(job(({ ops }) => ops.push(value))), room.append('b')]
    const outcomes = [await finish(Promise.all(calls.map(codeOf))), await appendAndRead()]
    if (kind === 'the storage')
      expect(outcomes).toEqual([
        [2, 'METHOD_FAILED', 3],
        [1, 'a', 'b', 2],
      ])
    else expect(outcomes).toEqual([Array(3).fill('NOT_SAVED'), [1, 2]])
  })

  it('saves a state from which the method has removed an object with a URL', async () => {
    const { host, finish, job, appendAndRead } = await savedRoom()
    const room = host.rooms.for('x')
    const remove = job(({ ops }) => void Object.assign(ops.pop()!, { url: new URL('http://localhost/') }))
    await finish(Promise.all([room.append({}), room.run(remove)]))
    expect(await appendAndRead()).toEqual([1, 2])
  })

  it('keeps saving on a new holder that has not loaded or saved any key', async () => {
    const { host, start, finish, job, appendAndRead } = await savedRoom()
    const next = await start('b')
    await finish(host.node.leave())
    await finish(next.rooms.for('x').run(job(overwrite)))
    expect([await appendAndRead(next), next.warnings]).toEqual([[1, 2], []])
  })
})

it('a method cannot change the version of a hand-written storage', async () => {
  const { database, start, save, finish, job } = scene()
  const { rooms } = await start('a', { save })
  await finish(rooms.for('x').run(job((room) => void Object.assign(room, { ops: [1], version: 7 }))))
  expect(database.get('x')).toEqual({ ops: [1], version: 1 })
})

it('a hand-written storage may name its version _etag', async () => {
  const { start, finish } = scene()
  const { rooms } = await start('a', {
    version: '_etag',
    load: () => ({ ops: [], _etag: '' }),
    save: (_: string, room: Room) => Reflect.set(room, '_etag', 'saved'),
  })
  expect(await finish(rooms.for('x').append(1))).toBe(1)
})
