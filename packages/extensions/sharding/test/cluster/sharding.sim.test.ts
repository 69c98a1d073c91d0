// Goal: the bounds of a sharded state, and what it does when the application's callbacks fail. Method: whole nodes on
// virtual time.
import { AsyncLocalStorage } from 'node:async_hooks'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeOf, fail, never, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { describe, expect, it } from 'vitest'
import * as Y from 'yjs'

describe('a sharded method', () => {
  it('that throws rejects its call with the cause, and the key stays usable', async () => {
    const { start, finish } = scene()
    const room = (await start('a')).rooms.for('x')
    await expect(finish(room.throws())).rejects.toMatchObject({ code: 'METHOD_FAILED', cause: { code: 'FULL' } })
    expect(await finish(room.append(1))).toBe(1)
  })

  it.each([50, 1])(
    'that times out cannot change the state afterwards, with maxSnapshotBytes %i',
    async (maxSnapshotBytes) => {
      const { cluster, start, finish } = scene()
      const a = await start('a', { methodTimeoutMs: 1000, maxSnapshotBytes })
      const room = a.rooms.for('x')
      expect(await finish(Promise.all([room.append(1), codeOf(room.late(5000)), room.append(2)]), 1500)).toEqual([
        1,
        'OUTCOME_UNKNOWN',
        2,
      ])
      await cluster.wait(5000)
      expect([await finish(room.read()), a.warnings]).toEqual([[1, 2], ['HEARSAY_SHARDING_CALLBACK_FAILED']])
    },
  )

  it.each([[['x']], [['y', 'x']], [['y', 'z', 'y']]])(
    'that calls its own key through %j gets an error',
    async (path) => {
      const { start, finish } = scene()
      const [a] = [await start('a'), await start('b')]
      expect(await finish(a.rooms.for('x').visit(path), 1000)).toBe('CALL_CYCLE')
    },
  )

  it('that times out blocks a key that has no snapshot until the method ends', async () => {
    const { cluster, start, finish } = scene()
    const room = (await start('a', { methodTimeoutMs: 1000, snapshot: fail, restore: fail })).rooms.for('x')
    const outcomes = await finish(Promise.all([room.late(5000), room.append(1)].map(codeOf)))
    expect([...outcomes, await finish(codeOf(room.append(1)))]).toEqual(['OUTCOME_UNKNOWN', 'KEY_BUSY', 'KEY_BUSY'])
    await cluster.wait(5000)
    expect(await finish(room.append(2))).toBe(2)
  })

  it('that has returned is ignored by cycle detection', async () => {
    const { cluster, start, sleep, finish } = scene()
    let outcome: unknown
    const methods = {
      read: () => void rooms.for('y').append(0),
      append: async () => {
        await sleep(100)
        outcome = await codeOf(rooms.for('x').late(1))
      },
    }
    const { rooms } = await start('a', { methods })
    await finish(Promise.all([rooms.for('x').read(), rooms.for('x').late(500)]))
    await cluster.wait(100)
    expect(outcome).toBe(2)
  })

  it('that is slow delays the handover of its own key only', async () => {
    const { cluster, start, finish } = scene()
    const a = await start('a')
    const keys = upTo(3000).map(String)
    await finish(Promise.all(keys.map((key) => a.rooms.for(key).append(1))))
    const b = await start('b')
    await cluster.wait(1000)
    const slow = keys.slice(0, 20).map((key) => b.rooms.for(key).late(8000))
    await cluster.wait(10)
    const left = a.node.leave()
    await cluster.wait(1000)
    const lengths = await finish(Promise.all(keys.slice(20).map((key) => b.rooms.for(key).append(2))), 100)
    expect(new Set([...lengths, ...(await finish(Promise.all(slow)))])).toEqual(new Set([2]))
    await finish(left)
    expect(await finish(b.rooms.for('0').read())).toEqual([1, 'late'])
  })

  it('that the shard holder does not define is rejected with UNKNOWN_METHOD', async () => {
    const { start, finish } = scene()
    await start('old')
    const { rooms } = await start('new', { host: false, methods: { clear: () => {} } })
    expect(await finish(codeOf((rooms.for('x') as never as { clear(): Promise<void> }).clear()))).toBe('UNKNOWN_METHOD')
    expect([await finish(rooms.for('x').append(1)), rooms.metrics()]).toMatchObject([1, { keys: 0, shards: 0 }])
  })

  it('runs outside the async context of any caller, even after being queued', async () => {
    const { start, finish } = scene()
    const tenants = new AsyncLocalStorage<string>()
    const seen: unknown[] = []
    const { rooms } = await tenants.run('starter', () =>
      start('a', { methods: { append: () => seen.push(tenants.getStore()) } }),
    )
    await finish(Promise.all(['one', 'two'].map((tenant) => tenants.run(tenant, () => rooms.for('x').append(1)))))
    expect(seen).toEqual([undefined, undefined])
  })
})

describe('the limits of a sharded state', () => {
  it('distinguishes an oversized argument from an oversized result', async () => {
    const { start, finish } = scene()
    const large = new Uint8Array(21 * 1024 * 1024)
    await start('a', { methods: { read: () => large } })
    const room = (await start('b', { host: false })).rooms.for('x')
    expect(await finish(Promise.all([room.append(large), room.read()].map(codeOf)))).toEqual([
      'INVALID_ARGUMENT',
      'METHOD_FAILED',
    ])
  })

  it('rejects calls beyond maxQueuedCalls', async () => {
    const { cluster, start, finish } = scene()
    const room = (await start('a', { maxQueuedCalls: 2 })).rooms.for('x')
    const running = room.late(1000)
    await cluster.wait(100)
    expect(await finish(Promise.all([running, ...upTo(3).map((op) => codeOf(room.append(op)))]))).toEqual([
      1,
      2,
      3,
      'KEY_BUSY',
    ])
  })

  it('rejects keys beyond maxKeys if no save callback is configured', async () => {
    const { start, finish } = scene()
    const { rooms } = await start('a', { maxKeys: 2 })
    const outcomes = await finish(Promise.all(['x', 'y', 'z', 'x'].map((key) => codeOf(rooms.for(key).append(1)))))
    expect(outcomes).toEqual([1, 1, 'TOO_MANY_KEYS', 2])
  })

  it('unloads the least recently used keys near maxKeys, and idle ones', async () => {
    const { cluster, database, start, save, finish } = scene()
    const { rooms } = await start('a', { maxKeys: 20, idleMs: 60_000, save })
    for (const key of upTo(100)) {
      for (const each of ['hot', String(key)]) await finish(rooms.for(each).append(key))
      await cluster.wait(1)
    }
    expect([await finish(rooms.keys()), await finish(rooms.for('0').read())]).toEqual([
      expect.arrayContaining(['hot', '99']),
      [0],
    ])
    await cluster.wait(62_000)
    expect([rooms.metrics().keys, database.size]).toEqual([0, 101])
  })

  it.each([{ host: false }, { minMembers: 2 }])('rejects a call that no member can serve with %o', async (options) => {
    const { start, finish } = scene()
    const { rooms } = await start('a', { ...options, callTimeoutMs: 3000 })
    expect(await finish(codeOf(rooms.for('x').append(1)), 3000)).toBe('UNAVAILABLE')
  })
})

describe.each([
  ['throws', fail],
  ['hangs', never],
])('a callback that %s', (_, broken) => {
  it('fails the waiting calls when used as `load`, and the next call retries', async () => {
    const { start, finish } = scene()
    let isBroken = true
    const room = (await start('a', { load: () => (isBroken ? broken() : { ops: [] }) })).rooms.for('x')
    expect(await finish(Promise.all(upTo(3).map((op) => codeOf(room.append(op)))), 11_000)).toEqual(
      upTo(3).map(() => 'LOAD_FAILED'),
    )
    isBroken = false
    expect(await finish(room.append(1))).toBe(1)
  })
})

it('a sharded state serves no calls until it has reached the cluster', async () => {
  const { cluster, start, finish } = scene()
  const a = await start('a')
  await finish(a.rooms.for('x').append(1))
  cluster.network.cut(a.node.address, '10.0.0.2:7946', 'both')
  const b = await start('b')
  const outcome = b.rooms.for('x').append(2)
  await cluster.wait(3000)
  cluster.network.heal()
  expect(await finish(outcome)).toBe(2)
})

it('a sharded state refuses to load a state that could not be handed over', async () => {
  const { start, finish } = scene()
  const { rooms } = await start('a', { load: () => ({ ops: [], users: new Map() }) })
  await expect(finish(rooms.for('x').read())).rejects.toMatchObject({
    code: 'LOAD_FAILED',
    message: expect.stringContaining('snapshot and restore'),
  })
})

it('a method that calls another key finishes while the last host is replaced', async () => {
  const { cluster, start, save, sleep, finish } = scene()
  const client = await start('client', { host: false })
  const methods = { late: (_: Room, ms: number) => sleep(ms).then(() => a.rooms.for('y').append(2)) }
  const a = await start('a', { save, methods })
  await finish(client.rooms.for('y').append(1))
  const outcome = client.rooms.for('x').late(200)
  await cluster.wait(50)
  const left = a.node.leave()
  await cluster.wait(1000)
  await start('b', { save })
  expect(await finish(outcome, 2000)).toBe(2)
  await finish(left, 2000)
})

describe('a handover', () => {
  async function moved(
    sender: Record<string, unknown>,
    receiver: Record<string, unknown>,
    { start, finish } = scene(),
  ) {
    const a = await start('a', sender)
    await finish(a.rooms.for('x').append('x'.repeat(100)))
    const b = await start('b', receiver)
    await finish(a.node.leave())
    return { a, b, room: b.rooms.for('x'), finish, start }
  }

  it.each([{ maxSnapshotBytes: 50 }, { snapshot: fail, restore: fail }])(
    'falls back to the save and load callbacks with %o',
    async (options) => {
      const each = scene()
      const { room, finish } = await moved({ ...options, save: each.save }, { save: each.save }, each)
      expect(await finish(room.append(2))).toBe(2)
    },
  )

  it('reports a key that can be neither sent nor saved', async () => {
    const { a } = await moved({ snapshot: fail, restore: fail }, {})
    expect(a.warnings).toEqual(['HEARSAY_SHARDING_CALLBACK_FAILED', 'HEARSAY_SHARDING_STATE_LOST'])
  })

  it('keeps a snapshot that the receiver cannot restore, for a member that can', async () => {
    const { b, room, finish, start } = await moved({}, { restore: fail })
    expect(await finish(codeOf(room.append(2)))).toBe('LOAD_FAILED')
    const c = await start('c')
    await finish(b.node.leave())
    expect(await finish(c.rooms.for('x').append(2))).toBe(2)
  })

  it.each([0, 1000])(
    'reports the keys that were not transferred when leave() times out after %i ms',
    async (timeoutMs) => {
      const { cluster, start, finish } = scene()
      const a = await start('a')
      await finish(a.rooms.for('x').append(1))
      void codeOf(a.rooms.for('x').late(5000))
      await cluster.wait(10)
      await cluster.finish(codeOf(a.node.leave({ timeoutMs })))
      expect(a.warnings).toContain('HEARSAY_SHARDING_STATE_LOST')
    },
  )

  it('moves a Yjs document', async () => {
    const options = {
      load: () => new Y.Doc(),
      snapshot: (doc: Y.Doc) => Y.encodeStateAsUpdate(doc),
      restore: (update: Uint8Array) => {
        const doc = new Y.Doc()
        Y.applyUpdate(doc, update)
        return doc
      },
      methods: {
        append: (doc: Y.Doc, op: unknown) => doc.getArray().push([op]),
        read: (doc: Y.Doc) => doc.getArray().toArray(),
      },
    }
    const { room, finish } = await moved(options, options)
    expect(await finish(room.read())).toEqual(['x'.repeat(100)])
  })
})

it('a sharded state keeps the most recently loaded copy when a paused holder returns, and warns', async () => {
  const { cluster, start, finish } = scene()
  const [a, b, c] = [await start('a'), await start('b'), await start('c')]
  const keys = upTo(60).map(String)
  await cluster.wait(2000)
  await finish(Promise.all(keys.map((key) => a.rooms.for(key).append('before'))))
  c.process.pause(25_000)
  await cluster.wait(20_000)
  await finish(Promise.all(keys.map((key) => a.rooms.for(key).append('during'))))
  await cluster.wait(30_000)
  const rooms = await finish(Promise.all(keys.map((key) => b.rooms.for(key).read())))
  expect(new Set(rooms.map(String))).toEqual(new Set(['before,during', 'during']))
  expect(c.warnings).toContain('HEARSAY_SHARDING_CONFLICT')
})
