// Goal: a state without `save` survives everything but a crash. Method: whole nodes on virtual time.

import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeOf, type Room, scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { expect, it } from 'vitest'
import { shardedState } from '../../src/index.ts'

const KEYS = upTo(30).map(String)
type Host = Awaited<ReturnType<ReturnType<typeof scene>['start']>>
const appendAll = ({ rooms }: Host, op: unknown, keys = KEYS) =>
  Promise.all(keys.map((key) => rooms.for(key).append(op))).then((lengths) => [...new Set(lengths)])
const codesOf = ({ node }: Host) => node.problems().map(({ code }) => code)

it('a restarted seed serves no key before the running members have found it', async () => {
  const { cluster, start, finish } = scene()
  const options = { join: ['10.0.0.1:7946'] }
  const [a] = [await start('a', {}, options), await start('b', {}, options)]
  await finish(appendAll(a, 1))
  await finish(a.node.leave())
  cluster.crash('a')
  expect(await finish(appendAll(await start('a', {}, options), 2))).toEqual([2])
})

it('the copies that an isolated member has only read lose to those with changes', async () => {
  const { cluster, start, finish } = scene()
  const [a, b, c] = [await start('a'), await start('b'), await start('c')]
  await cluster.wait(2000)
  cluster.isolate(c, [a, b])
  await cluster.wait(40_000)
  await finish(appendAll(a, 1))
  await finish(Promise.all(KEYS.map((key) => c.rooms.for(key).read())))
  cluster.network.heal()
  await finish(new Promise((resolve) => c.node.on('member', ({ type }) => type === 'join' && resolve(0))))
  expect(await finish(appendAll(c, 2))).toEqual([2])
  expect([a, b, c].map(({ rooms }) => rooms.metrics().discardedKeys)).toEqual([0, 0, 0])
})

it('a state that exceeds the size of a request moves in pieces', async () => {
  const { start, job, finish } = scene()
  const a = await start('a')
  const bytes = new Uint8Array(Buffer.alloc(21 * 1024 * 1024, 'pattern'))
  await finish(a.rooms.for('x').run(job(({ ops }) => ops.push(bytes))))
  const b = await start('b')
  await finish(a.node.leave())
  expect(await finish(b.rooms.for('x').run(job(({ ops }) => Buffer.compare(ops[0] as Uint8Array, bytes))))).toBe(0)
})

it('a handover that makes progress for more than 30 s is finished', async () => {
  const { cluster, start, finish } = scene(new Cluster(1, 200))
  const keys = upTo(7000).map(String)
  const a = await start('a')
  await finish(appendAll(a, 1, keys))
  const b = await start('b')
  const startMs = cluster.world.now
  await finish(a.node.leave(), 120_000)
  expect(cluster.world.now - startMs).toBeGreaterThan(35_000)
  expect(await finish(appendAll(b, 2, keys))).toEqual([2])
})

it('values keep their types in a handover', async () => {
  const { start, job, finish } = scene()
  const values = () => [5n, Buffer.from('a'), undefined, new Map([[1, new Set([-0])]]), '\ud800']
  const a = await start('a')
  await finish(a.rooms.for('x').run(job(({ ops }) => ops.push(...values()))))
  const b = await start('b')
  await finish(a.node.leave())
  const arrived: unknown[] = []
  await finish(b.rooms.for('x').run(job(({ ops }) => arrived.push(...ops))))
  expect(arrived).toStrictEqual(values())
})

/** Only a method that `reads` lists can leave a value that has no snapshot. */
const UNCHECKED = { reads: ['run'] }

it('a key without a snapshot stays readable on its holder, is reported, and moves once it can', async () => {
  const { cluster, start, job, finish } = scene()
  const a = await start('a', UNCHECKED)
  const runAll = (body: (room: Room) => unknown) =>
    finish(Promise.all(KEYS.map((key) => a.rooms.for(key).run(job(body)))))
  await runAll(({ ops }) => ops.push(() => {}))
  const b = await start('b')
  const lengths = KEYS.map((key) => b.rooms.for(key).run(job(({ ops }) => ops.length)))
  expect(await finish(Promise.all(lengths), 2000)).toEqual(KEYS.map(() => 1))
  expect([b.rooms.metrics().keys, codesOf(a)]).toEqual([0, ['HEARSAY_SHARDING_HANDOVER_STUCK']])
  await runAll(({ ops }) => void ops.fill(0))
  await cluster.wait(7000)
  expect([b.rooms.metrics().keys > 0, codesOf(a), await finish(appendAll(b, 2))]).toEqual([true, [], [2]])
})

it('a leaving host hands over a state with class instances as JSON shows them, and warns', async () => {
  const { start, job, finish } = scene()
  const a = await start('a', UNCHECKED)
  await finish(a.rooms.for('x').run(job(({ ops }) => ops.push(1, new URL('urn:room:1')))))
  const b = await start('b')
  await finish(a.node.leave())
  expect([await finish(b.rooms.for('x').read()), a.warnings]).toEqual([
    [1, 'urn:room:1'],
    ['HEARSAY_SHARDING_STATE_LOST'],
  ])
})

it('a method that makes the state unmovable during its handover is rejected, and earlier calls are kept', async () => {
  const { cluster, start, job, sleep, finish } = scene()
  const a = await start('a', { snapshot: (room: Room) => room, restore: (room: Room) => room })
  await finish(a.rooms.for('x').append(1))
  const outcome = codeOf(a.rooms.for('x').run(job(({ ops }) => sleep(3000).then(() => ops.push(() => {})))))
  await cluster.wait(10)
  const b = await start('b')
  await finish(a.node.leave())
  expect([await outcome, await finish(b.rooms.for('x').read())]).toEqual(['METHOD_FAILED', [1]])
})

it.each([0, 2, 4, 8])('leave() loses nothing when it is called %i ms into the start', async (delayMs) => {
  const { cluster, start, sleep, finish } = scene()
  const a = await start('a')
  await finish(appendAll(a, 1))
  const { node } = await cluster.start('b', a)
  // The node accepts requests while its leave waits for this one.
  a.node.handle('slow', () => sleep(500))
  void node.request('a', 'slow')
  const methods = { read: (room: Room) => room.ops }
  const started = codeOf(shardedState(node, 'rooms', { load: (): Room => ({ ops: [] }), methods }))
  await cluster.wait(delayMs)
  await finish(Promise.all([node.leave(), started]))
  expect(await finish(appendAll(a, 2))).toEqual([2])
})

it('the last host without save reports and counts its changed keys', async () => {
  const { start, finish } = scene()
  const a = await start('a')
  await finish(Promise.all([appendAll(a, 1), a.rooms.for('unchanged').read()]))
  await finish(a.node.leave())
  expect([a.warnings, a.rooms.metrics().discardedKeys]).toEqual([['HEARSAY_SHARDING_STATE_LOST'], KEYS.length])
})

it.each([
  [{ minMembers: 2 }, {}, 'minMembers is 2'],
  [{}, { join: ['10.0.0.2:7946'] }, 'no seed'],
])('problems() reports a host that refuses calls with %j and %j', async (options, nodeOptions, reason) => {
  const { cluster, start } = scene()
  const a = await start('a', options, nodeOptions)
  expect(a.node.problems()).toEqual([
    { code: 'HEARSAY_SHARDING_UNAVAILABLE', message: expect.stringContaining(reason) },
  ])
  await start('b')
  await cluster.wait(2000)
  expect(codesOf(a)).toEqual([])
})

it('a host without save that leaves during a short outage waits for the others', async () => {
  const { cluster, start, finish } = scene()
  const [a, b] = [await start('a'), await start('b')]
  await cluster.wait(5000)
  await finish(Promise.all(upTo(10).map((key) => a.rooms.for(`${key}`).append(key))))
  cluster.isolate(a, [b])
  cluster.world.schedule(10_000, () => cluster.network.heal())
  await finish(a.node.leave())
  await cluster.wait(5000)
  expect((await finish(Promise.all(upTo(10).map((key) => b.rooms.for(`${key}`).read())))).flat()).toEqual(upTo(10))
})

it.each([true, false])('a call that waits for a seed says so once, within 3 s (host: %s)', async (host) => {
  const { cluster, start } = scene()
  const messages: string[] = []
  const logger = { warn: (message: string) => messages.push(message) }
  const { rooms } = await start('a', { host, logger }, { join: ['10.0.0.2:7946'] })
  for (const key of KEYS) void codeOf(rooms.for(key).read())
  await cluster.wait(3000)
  expect(messages).toEqual([expect.stringMatching(/waiting until .* seeds; .* to run alone/)])
})
