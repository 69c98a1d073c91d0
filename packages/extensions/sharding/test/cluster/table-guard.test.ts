// Goal: no host serves from a table before the other hosts have confirmed it, and no correct host is held up.
// Method: virtual time, with a stand-in for the pool. `tests/programs/databases` has the tests on real databases.

import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeOf, fail, never, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { describe, expect, it } from 'vitest'
import { postgresStorage } from '../../src/index.ts'

type Host = Awaited<ReturnType<ReturnType<typeof scene>['start']>>

const KEYS = upTo(20).map(String)

const newDatabase = (identity: string) => ({ identity, rows: new Map<unknown, Record<string, unknown>>() })

/** Each statement first awaits the connection's `fault`. */
function connect(database: ReturnType<typeof newDatabase>, fault?: () => unknown) {
  const { rows } = database
  async function query({ text, values }: { text: string; values: unknown[] }) {
    await connection.fault?.()
    if (text.includes('pg_postmaster_start_time')) return { rows: [{ id: database.identity }], rowCount: null }
    if (text.startsWith('SELECT')) return { rows: [rows.get(values[0]) ?? []].flat(), rowCount: null }
    // The storage then writes each row of the group alone.
    if (text.startsWith('WITH')) return { rows: [], rowCount: 0 }
    const [version, etag, state, key, , oldEtag] = values
    const isCurrent = rows.get(key)?.etag === oldEtag
    if (isCurrent) rows.set(key, { version, etag, state })
    return { rows: [], rowCount: Number(isCurrent) }
  }
  const storage = postgresStorage<Room>({ query }, { table: 'rooms', initial: () => ({ ops: [] }) })
  const connection = { storage, fault }
  return connection
}

const appendAll = ({ rooms }: Host) => Promise.all(KEYS.map((key) => codeOf(rooms.for(key).append(1))))

/** A host that has saved every key once, and has none in memory. */
async function running() {
  const stage = scene()
  const [right, wrong] = [newDatabase('right'), newDatabase('wrong')]
  const connection = connect(right)
  const a = await stage.start('a', { ...connection.storage })
  await stage.finish(appendAll(a))
  await stage.finish(Promise.all(KEYS.map(a.rooms.unload)))
  return { ...stage, right, wrong, connection, a }
}

describe('a new host', () => {
  it.each([2200, 4000])('with another database is refused if the running host pauses for %i ms', async (pauseMs) => {
    const { start, finish, a, wrong } = await running()
    let isPaused = false
    const { storage } = connect(wrong, () => {
      if (!isPaused) a.process.pause(pauseMs)
      isPaused = true
    })
    await expect(start('b', { ...storage })).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
    expect(await finish(appendAll(a))).toEqual(KEYS.map(() => 2))
  })

  describe.each([
    ['refuses connections', fail],
    ['is silent', never],
  ])("while the running host's database %s", (_, fault) => {
    it.each(['right', 'wrong'] as const)('serves nothing from the %s database before a verdict', async (name) => {
      const { cluster, start, finish, a, connection, ...databases } = await running()
      connection.fault = fault
      databases.right.identity = 'restarted'
      const b = await start('b', { ...connect(databases[name]).storage })
      await cluster.wait(5000)
      expect(b.rooms.metrics().shards).toBeGreaterThan(0)
      expect(await finish(appendAll(b))).toEqual(KEYS.map(() => 'LOAD_FAILED'))
      connection.fault = undefined
      expect(await finish(appendAll(b))).toEqual(KEYS.map(() => (name === 'right' ? 2 : 'LOAD_FAILED')))
      expect(databases.wrong.rows.size).toBe(0)
    })

    it('serves from the same table if the server has not restarted', async () => {
      const { cluster, start, finish, right, connection } = await running()
      connection.fault = fault
      const b = await start('b', { ...connect(right).storage })
      await cluster.wait(5000)
      expect(await finish(appendAll(b))).toContain(2)
    })
  })

  it('serves once a running host that has crashed is declared dead', async () => {
    const { cluster, start, finish, right } = await running()
    const b = await start('b', { ...connect(right, () => cluster.crash('a')).storage })
    expect(await finish(appendAll(b))).toEqual(KEYS.map(() => 2))
  })
})

describe('a running host serves its keys at once', () => {
  /** Returns the results of the calls that settle within half a second. */
  async function quickResults({ cluster, a }: Awaited<ReturnType<typeof running>>) {
    const results: unknown[] = []
    for (const key of KEYS) void codeOf(a.rooms.for(key).append(1)).then((result) => results.push(result))
    await cluster.wait(500)
    return results
  }

  it.each([
    ['refuses connections', fail],
    ['is silent', never],
  ])('beside a new host whose database %s', async (_, fault) => {
    const stage = await running()
    await stage.start('b', { ...connect(stage.right, fault).storage })
    await stage.cluster.wait(5000)
    expect(await quickResults(stage)).toContain(2)
  })

  it('after a new host has crashed', async () => {
    const stage = await running()
    await stage.start('b', { ...connect(stage.right).storage })
    await stage.cluster.wait(100)
    stage.cluster.crash('b')
    expect(await quickResults(stage)).toContain(2)
  })
})

describe('a state that does not spread the ready-made storage', () => {
  it('acknowledges no write through a wrapper that renames the version, and then loads nothing', async () => {
    const { start, finish } = scene()
    const { storage } = connect(newDatabase('hidden'))
    const { rooms } = await start('a', {
      version: 'revision',
      async load(key: string) {
        const { ops, _version, _etag } = await storage.load(key)
        return { ops, revision: `${_version}/${_etag}` }
      },
      async save(key: string, room: Room & { revision: string }) {
        const [version, etag] = room.revision.split('/')
        const row = { ops: room.ops, _version: Number(version), _etag: etag! }
        const isSaved = await storage.save(key, row)
        room.revision = `${row._version}/${row._etag}`
        return isSaved
      },
    })
    await expect(finish(rooms.for('x').append(1))).rejects.toThrow('{ ...storage, load, save }')
    expect(await finish(codeOf(rooms.for('y').read()))).toBe('LOAD_FAILED')
  })

  it('may read it in load, to migrate its rows to a storage of its own', async () => {
    const { database, start, save, finish } = scene()
    const { storage } = connect(newDatabase('former'))
    await storage.save('x', { ...(await storage.load('x')), ops: [1] })
    const load = async (key: string) => ({ ops: (await storage.load(key)).ops, version: 0 })
    const { rooms } = await start('a', { load, save })
    await finish(rooms.for('x').append(2))
    expect(database.get('x')).toEqual({ ops: [1, 2], version: 1 })
  })
})
