// Goal: a method that fails changes nothing. Method: whole nodes on virtual time.

import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeOf, fail, never, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { describe, expect, it, onTestFinished, vi } from 'vitest'

class Model {
  #ops: unknown[] = []
  version = 0
  get ops() {
    return this.#ops
  }
}
const snapshot = ({ ops, version = 0 }: Room) => ({ ops, version })
function restore({ ops, version }: Room) {
  const model = Object.assign(new Model(), { version })
  model.ops.push(...ops)
  return model
}

describe.each([
  ['plain data', false],
  ['plain data', true],
  ['a snapshot', false],
  ['a snapshot', true],
  ['no snapshot', true],
])('in a state with %s (save: %s)', (form, hasSave) => {
  it.each<[string, string, () => unknown]>([
    ['throws', 'METHOD_FAILED', fail],
    ['rejects', 'METHOD_FAILED', async () => fail()],
    ['times out', 'OUTCOME_UNKNOWN', never],
    ['returns what cannot be sent', 'METHOD_FAILED', () => Symbol('result')],
  ])('a method that %s changes nothing, and the calls around it are kept', async (_, code, end) => {
    const { database, start, save, job, finish } = scene()
    const { rooms } = await start('a', {
      ...(form !== 'plain data' && { load: () => restore(database.get('x') ?? { ops: [], version: 0 }) }),
      ...(form === 'a snapshot' && { snapshot, restore }),
      ...(hasSave && { save: (key: string, room: Room) => save(key, snapshot(room)) && ++room.version! > 0 }),
    })
    const room = rooms.for('x')
    const failing = job(({ ops }) => ops.splice(0, 1, 'failed') && end())
    const calls = [room.append(1), room.run(failing), room.append(2)]
    expect(await finish(Promise.all(calls.map(codeOf)))).toEqual([1, code, 2])
    expect([await finish(codeOf(room.run(failing))), await finish(room.read())]).toEqual([code, [1, 2]])
    expect(database.get('x')?.ops).toEqual(hasSave ? [1, 2] : undefined)
  })
})

it('work that a failed method has left running cannot change the state', async () => {
  const { cluster, start, job, sleep, finish } = scene()
  const room = (await start('a')).rooms.for('x')
  const method = job(({ ops }) => Promise.all([sleep(100).then(() => ops.push('late')), sleep(1).then(fail)]))
  await finish(codeOf(room.run(method)))
  await cluster.wait(200)
  expect(await finish(room.read())).toEqual([])
})

it('changes from before a failed method still count when the last host stops', async () => {
  const { start, job, finish } = scene()
  const { rooms, node } = await start('a', { load: () => new Model(), snapshot, restore })
  await finish(Promise.all([rooms.for('x').append(1), codeOf(rooms.for('x').run(job(fail)))]))
  await finish(rooms.for('x').read())
  await finish(node.leave())
  expect(rooms.metrics().discardedKeys).toBe(1)
})

describe.each([false, true])('with a method that locks what it has changed (save: %s)', (hasSave) => {
  it('the change is undone, and the calls around it are kept', async () => {
    const { database, start, save, job, finish } = scene()
    const room = (await start('a', hasSave ? { save } : {})).rooms.for('x')
    const failing = job((state) => state.ops.push('failed') && [state.ops, state].map(Object.freeze) && fail())
    const calls = [room.append(1), room.run(failing), room.append(2)]
    expect(await finish(Promise.all(calls.map(codeOf)))).toEqual([1, 'METHOD_FAILED', 2])
    expect([await finish(room.read()), database.get('x')?.ops]).toEqual([[1, 2], hasSave ? [1, 2] : undefined])
  })
})

describe('in a state with neither save nor snapshot', () => {
  it.each<[string, unknown]>([
    ['an instance of Model', new Model()],
    ['an instance of URL', new Map([[1, new URL('urn:room:1')]])],
    ['a function', [{ deep: () => {} }]],
    ['a symbol', Symbol('value')],
  ])('a method that adds %s fails and is undone, and the key still moves', async (what, value) => {
    const { start, job, finish } = scene()
    const a = await start('a')
    const room = a.rooms.for('x')
    const add = ({ ops }: Room) => ops.push('failed', value)
    for (const method of [job(add), job(async (state) => add(state))]) {
      const calls = [room.append(1), room.run(method).catch((error) => error), room.append(2)]
      expect((await finish(Promise.all(calls)))[1]).toMatchObject({
        code: 'METHOD_FAILED',
        message: expect.stringContaining(`${what}. Provide snapshot and restore`),
      })
    }
    const b = await start('b')
    await finish(a.node.leave())
    expect([await finish(b.rooms.for('x').read()), a.warnings]).toEqual([[1, 2, 1, 2], ['HEARSAY_HANDLER_FAILED']])
  })

  it('a method may use an instance that it removes before it ends', async () => {
    const { start, job, finish } = scene()
    const room = (await start('a')).rooms.for('x')
    await finish(room.append({}))
    await finish(room.run(job(({ ops }) => void Object.assign(ops.pop()!, { model: new Model() }))))
    expect(await finish(codeOf(room.run(job(({ ops }) => ops.push(new Model())))))).toBe('METHOD_FAILED')
    expect(await finish(room.append(1))).toBe(1)
  })

  it('a write that fails does not undo the change of a read', async () => {
    const { start, job, finish } = scene()
    const methods = { read: ({ ops }: Room) => ops.push(2) }
    const room = (await start('a', { reads: ['read'], methods })).rooms.for('x')
    const calls = [room.append(1), room.read(), room.run(job(fail)), room.append(3)]
    expect(await finish(Promise.all(calls.map(codeOf)))).toEqual([1, 2, 'METHOD_FAILED', 3])
  })

  it.each([0, 1])('no write runs while the state has an instance from a read, after %i writes', async (writes) => {
    const { start, job, finish } = scene()
    const model = new Model()
    const methods = { read: ({ ops }: Room) => (ops.includes(model) ? ops.pop() && -1 : ops.push(model)) }
    const room = (await start('a', { reads: ['read'], methods })).rooms.for('x')
    if (writes > 0) await finish(room.append(1))
    await finish(room.read())
    for (const end of [fail, () => {}])
      expect(await finish(room.run(job(() => ++model.version && end())).catch((error) => error))).toMatchObject({
        code: 'METHOD_FAILED',
        message: expect.stringMatching(/a method in reads.*an instance of Model. Provide snapshot and restore/),
      })
    expect([model.version, await finish(room.read()), await finish(room.append(2))]).toEqual([0, -1, writes + 1])
  })

  it('a write that fails does not undo a merge by onConflict', async () => {
    // The garbage collector would drop the undo logs, and new ones would include the merge anyway.
    vi.stubGlobal('WeakRef', function strongRef(target: object) {
      return { deref: () => target }
    })
    onTestFinished(() => void vi.unstubAllGlobals())
    const { cluster, start, job, finish } = scene()
    const onConflict = (_: string, kept: Room, discarded: Room) => kept.ops.push(...discarded.ops)
    const hosts = [await start('a', { onConflict }), await start('b', { onConflict })] as const
    const keys = upTo(20).map(String)
    cluster.isolate(hosts[0], [hosts[1]])
    await cluster.wait(20_000)
    for (const { rooms } of hosts) {
      await finish(Promise.all(keys.map((key) => rooms.for(key).append(1))))
      // The later copy then wins, also where it has not moved.
      await cluster.wait(1000)
    }
    cluster.network.heal()
    await cluster.wait(60_000)
    const rooms = keys.map((key) => hosts[0].rooms.for(key))
    await finish(Promise.all(rooms.map((room) => codeOf(room.run(job(fail))))))
    expect(await finish(Promise.all(rooms.map((room) => room.read())))).toEqual(keys.map(() => [1, 1]))
  })
})
