// Goal: the calls that a new user writes first either work, or say what to write instead. Method: real members on
// virtual time.
import { inspect } from 'node:util'
import { afterEach, describe, expect, it, vi } from 'vitest'
import * as api from '../src/index.ts'
import { rangesInclude } from '../src/lookup/key-ranges.ts'
import { fnv1a32 } from '../src/lookup/ring-view.ts'
import { listed, Members } from './members.ts'

const untyped = (value: unknown) => value as never
const jobs = Array.from({ length: 100 }, (_, id) => `job-${id}`)

/** Starts a member that has joined the ring `jobs`. `warnings` has the logged messages and the process warnings. */
async function joined() {
  const members = new Members()
  const warnings: string[] = []
  vi.spyOn(members.logger, 'warn').mockImplementation((message) => void warnings.push(message))
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)))
  const member = await members.start('a')
  const ring = member.rings.get('jobs', { replicationFactor: 1 })
  await members.finish(ring.join())
  return { ...member, members, warnings, ring, view: ring.view(), partitions: member.rings.partitionRing('p') }
}
type World = Awaited<ReturnType<typeof joined>>

afterEach(() => void vi.restoreAllMocks())

describe('changes()', () => {
  it('first yields the present ranges as gained, and then what changes', async () => {
    const { members, ring, warnings } = await joined()
    const changes = ring.changes()
    const first: api.RingChange = (await members.finish(changes.next())).value
    expect(first).toMatchObject({ joined: ['a'], left: [], lost: [] })
    expect(jobs.filter((job) => first.hasGained(job))).toEqual(jobs)

    const other = (await members.start('b')).rings.get('jobs', { replicationFactor: 1 })
    await members.finish(other.join())
    const second: api.RingChange = (await members.finish(changes.next())).value
    expect(second).toMatchObject({ joined: ['b'], gained: [] })
    const theirs: api.RingChange = (await members.finish(other.changes().next())).value
    expect(jobs.filter((job) => theirs.hasGained(job))).toEqual(jobs.filter((job) => second.hasLost(job)))
    expect(jobs.filter((job) => theirs.hasGained(job))).toEqual(jobs.filter((job) => other.owns(job)))
    expect(warnings).toEqual([])
  })

  it('begins with the ring at the time of the call, so that a late reader misses no loss', async () => {
    const { members, ring } = await joined()
    const [changes, later] = [ring.changes(), ring.changes({ initial: false })]
    await members.finish((await members.start('b')).rings.get('jobs', { replicationFactor: 1 }).join())
    await members.finish(api.whenInState(ring, 'b', 'ACTIVE', { system: members.parts('clock').system }))
    expect((await members.finish(changes.next())).value).toMatchObject({ joined: ['a'], lost: [] })
    for (const each of [changes, later]) {
      const change: api.RingChange = (await members.finish(each.next())).value
      expect(jobs.filter((job) => change.hasLost(job))).toEqual(jobs.filter((job) => !ring.owns(job)))
    }
  })

  it('of a partition ring begins with the present partitions', async () => {
    const { members, store, partitions } = await joined()
    const present = api.partitionRingDesc.fromJson({ partitions: { 7: { state: 'Active', stateTimestamp: 1 } } })
    await members.finish(store.mergeIn('p', api.partitionRingDesc, present))
    const { value } = await members.finish(partitions.changes().next())
    expect(value).toMatchObject({ before: { partitions: [] }, view: { partitions: [{ id: 7 }] } })
  })

  it('has a first value in an empty ring, and reports a later join', async () => {
    const { members, rings } = await joined()
    const ring = rings.get('empty')
    const changes = ring.changes()
    expect((await members.finish(changes.next())).value).toMatchObject({ joined: [], gained: [] })
    await members.finish(ring.join())
    expect((await members.finish(changes.next())).value.hasGained('job')).toBe(true)
  })
})

it.each<[string, (world: World) => unknown]>([
  ['use for await (const change of ring.changes())', ({ ring }) => ring.changes(untyped(() => {}))],
  ['got an AbortSignal', ({ ring }) => ring.changes(untyped(new AbortController().signal))],
  ['did you mean initial?', ({ ring }) => ring.changes(untyped({ inital: true }))],
  ['of partitionRing.changes())', ({ partitions }) => partitions.changes(untyped(() => {}))],
  ['node.ring() got a number', ({ rings }) => rings.get('new', untyped(3))],
  ['zoneAwareness must be true or false', ({ rings }) => rings.get('new', untyped({ zoneAwareness: 'false' }))],
  ['excludedZones must be a list', ({ rings }) => rings.get('new', untyped({ excludedZones: 'a' }))],
  ['address must be a string', ({ rings }) => rings.get('new', untyped({ address: 8080 }))],
  ['lifecycler must be one of', ({ rings }) => rings.get('new').join(untyped({ lifecycler: 'clasic' }))],
  ['onDrain must be a function', ({ rings }) => rings.get('new').join(untyped({ onDrain: Promise.resolve() }))],
  ['takes no state', ({ rings }) => rings.get('new').join({ lifecycler: 'classic', state: 'JOINING' })],
  ['joinAfterMs only with', ({ rings }) => rings.get('new').join({ joinAfterMs: 5 })],
  ['ring.leave() got "keepOnLeave"', ({ ring }) => ring.leave(untyped({ keepOnLeave: true }))],
  ['readOnly must be true or false', ({ ring }) => ring.setReadOnly(untyped('false'))],
  ['ring.forget() got "force"', ({ ring }) => ring.forget('a', untyped({ force: true }))],
  ['ring.owner() got a number', ({ ring }) => ring.owner('job', untyped(3))],
  ['ring.replicas() got "operation"', ({ ring }) => ring.replicas('job', untyped({ operation: 'read' }))],
  ['does not know the op "Read"', ({ ring }) => ring.replicas('job', untyped({ op: 'Read' }))],
  ['ring.shard() got a number', ({ ring }) => ring.shard('tenant', 1, untyped(5))],
  ['ring.view() got "zone"', ({ ring }) => ring.view(untyped({ zone: 'a' }))],
  ['size must be a number', ({ view }) => view.shard('tenant', untyped(undefined))],
  ['does not know the operation "Read"', ({ view }) => view.allHealthy(untyped('Read'))],
  ['pass String(id)', () => fnv1a32(untyped(42))],
  ['does not hash a key', ({ view }) => rangesInclude(view.tokenRanges('a'), untyped('job'))],
  ['whenInState() got "timeout"', ({ ring }) => api.whenInState(ring, 'a', 'ACTIVE', untyped({ timeout: 5 }))],
  ['did you mean minReadyMs?', () => new api.Readiness(untyped({ minReady: 0 }))],
  ['doBatch() got "op"', ({ view }) => api.doBatch(untyped({ ring: view, keys: [], send() {}, op: 'read' }))],
  [
    'doUntilQuorum() got "timeoutMs"',
    ({ view }) => api.doUntilQuorum(untyped({ replicas: view.get('job'), call() {}, timeoutMs: 5 })),
  ],
  [
    'did you mean minOwners?',
    ({ partitions }) => partitions.own(untyped({ partition: 1, instanceId: 'a', minOwner: 2 })).joined,
  ],
  ['isLocked must be true or false', ({ partitions }) => partitions.editor.setStateChangeLock(1, untyped(undefined))],
  ['did you mean replicationFactor?', ({ ring }) => ring.replicas('job', untyped({ op: 'read', replicationFactr: 2 }))],
])('rejects an argument that the call does not take: %s', async (message, call) => {
  const world = await joined()
  const failure = (async () => call(world))().catch((error: unknown) => error)
  expect(await world.members.finish(failure)).toMatchObject({
    code: 'OPTION_INVALID',
    message: expect.stringContaining(message),
  })
  expect(listed(world.ring)).toEqual(['a'])
})

it.each<[string, string, (world: World) => unknown]>([
  ['EMPTY_RING', 'the ring typo has', ({ rings }) => rings.get('typo').replicas('job')],
  ['EMPTY_RING', 'the ring typo has', ({ rings }) => rings.get('typo').request('job', 'run', 1, { timeoutMs: 100 })],
  ['EMPTY_RING', 'the ring typo has', ({ rings }) => rings.get('typo').view().allHealthy()],
  ['EMPTY_RING', 'the ring typo has', ({ rings }) => rings.get('typo').view().replicationSet(api.operations.read)],
  ['EMPTY_RING', 'the ring typo has', ({ rings }) => rings.get('typo').shard('tenant', 1).view.get('job')],
  [
    'EMPTY_RING',
    'the ring typo has',
    ({ rings }) => api.doBatch({ ring: rings.get('typo').view(), keys: [], send() {} }),
  ],
  ['OPTION_INVALID', 'a ring, a shard or a view', () => api.doBatch({ ring: untyped('jobs'), keys: jobs, send() {} })],
  [
    'OPTION_INVALID',
    'keys: must be a list',
    ({ view }) => api.doBatch({ ring: view, keys: untyped(new Set(jobs)), send() {} }),
  ],
  ['OPTION_INVALID', 'pass it to ring.join()', ({ rings }) => rings.get('new', untyped({ tokens: 64 }))],
  ['OPTION_INVALID', 'must be true or false', ({ ring }) => ring.setReadOnly(untyped(undefined))],
  ['OPTION_INVALID', 'must be ACTIVE', ({ ring }) => ring.setState(untyped('active'))],
  ['OPTION_INVALID', 'must be ACTIVE', ({ ring }) => api.whenInState(ring, 'a', untyped('active'))],
  ['OPTION_INVALID', 'minStableMs', ({ ring }) => api.whenStable(ring, untyped({}))],
  ['PARTITION_UNKNOWN', 'an id is a number', ({ partitions }) => partitions.editor.changeState(untyped('1'), 'Active')],
])('fails with %s: %s (%#)', async (code, message, call) => {
  const world = await joined()
  const failure = (async () => call(world))().catch((error: unknown) => error)
  expect(await world.members.finish(failure)).toMatchObject({ code, message: expect.stringContaining(message) })
})

it("takes an operation's name in a view, as `replicas` does", async () => {
  const { view } = await joined()
  expect(view.get('job', untyped('read')).instances).toMatchObject([{ id: 'a' }])
  expect(view.allHealthy(untyped('write')).instances).toMatchObject([{ id: 'a' }])
})

it('waits for `minReadyMs` if a readiness check is given no time', async () => {
  const { view } = await joined()
  expect(new api.Readiness().whyNot(view, 'a')).toContain('waiting for 15000 ms')
})

it('prints and serializes the contents of snapshots', async () => {
  const { members, rings, store, partitions } = await joined()
  const versions = new Map([[1n, 2n ** 63n]])
  const ring = rings.get('small', { instance: { id: 'one', address: 'host:1', versions } })
  await members.finish(ring.join({ tokens: 1 }))
  await members.finish(partitions.own({ partition: 7, instanceId: 'one' }).joined)
  const change = (await members.finish(ring.changes().next())).value
  const tokens = [...ring.instances()[0]!.tokens]
  const instance = { id: 'one', tokens, versions: { 1: '9223372036854775808' } }
  const cases: [unknown, object, string][] = [
    [ring.view(), { instances: [instance] }, "id: 'one'"],
    [ring.owner('job'), { instance, isLocal: true }, "id: 'one'"],
    [ring.shard('tenant', 1), { view: { instances: [instance] } }, 'InstanceView'],
    [change, { joined: ['one'], gained: [{ start: 0, end: 2 ** 32 - 1, to: 'one' }], lost: [] }, "to: 'one'"],
    [store.get('small', api.ringDesc), { ingesters: { one: { tokens } } }, "addr: 'host:1'"],
    [store.get('p', api.partitionRingDesc), { partitions: { 7: { id: 7 } } }, 'one'],
    [partitions.view(), { partitions: [{ id: 7, tokens: expect.any(Array) }] }, 'id: 7'],
  ]
  for (const [value, json, text] of cases) {
    expect(JSON.parse(JSON.stringify(value))).toMatchObject(json)
    expect(inspect(value, { depth: 3 })).toContain(text)
  }
})
