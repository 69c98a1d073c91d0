// Goal: calls to the replicas of a ring without `handover` stay right while instances join, restart, become read-only,
// disagree or fail. Method: real members on virtual time, with a set of keys per instance and a ledger outside them.
import { defineRequest } from '@hearsay/messaging'
import { describe, expect, expectTypeOf, it } from 'vitest'
import { defineRing, type JoinOptions, type Ring, type RingError, type RingSettings } from '../src/index.ts'
import { MAX_REPLICA_BACKLOG_BYTES } from '../src/requests/replica-monitor.ts'
import { Members } from './members.ts'

const put = defineRequest<string[]>('put')
const list = defineRequest<void, string[]>('list')
const keys = Array.from({ length: 60 }, (_, index) => `${index}-key`)
const ids = (instances: readonly { readonly id: string }[]): string[] => instances.map(({ id }) => id).sort()
const FAILING = 'HEARSAY_RING_REPLICA_FAILING'

/** Starts a member for each instance, and a caller. The first letter of an id is its zone. */
async function start(first = ['a1', 'b1', 'c1'], zoneAwareness = false) {
  const members = new Members()
  const definition = defineRing('store', { replicationFactor: 3, zoneAwareness })
  const caller = await members.start('caller')
  const data = new Map<string, Set<string>>()
  const behaviour = new Map<string, 'fail' | 'hang'>()
  const hung: string[] = []
  const own = new Map<string, Ring>()
  const hosts = new Map<string, Awaited<ReturnType<Members['start']>>>()
  async function add(id: string, options: JoinOptions = {}, settings: RingSettings = definition.settings) {
    const member = await members.start(id)
    hosts.set(id, member)
    data.set(id, data.get(id) ?? new Set())
    member.messaging.rpc(put).handle(async (items) => {
      if (behaviour.get(id) === 'fail') throw Object.assign(new Error('disk full'), { code: 'ENOSPC' })
      if (behaviour.get(id) === 'hang') await new Promise(() => hung.push(id))
      for (const item of items) data.get(id)!.add(item)
    })
    member.messaging.rpc(list).handle(() => [...data.get(id)!])
    own.set(id, member.rings.get(defineRing('store', settings), { zone: id[0]! }))
    await members.finish(own.get(id)!.join({ tokens: 16, keepOnLeave: true, ...options }))
    await members.wait(1500)
  }
  async function stop(id: string): Promise<void> {
    await members.finish(hosts.get(id)!.memberlist.leave())
    hosts.get(id)!.process.crash()
  }
  async function setState(id: string, state: 'ACTIVE' | 'JOINING'): Promise<void> {
    await members.finish(own.get(id)!.setState(state))
    await members.wait(1500)
  }
  for (const id of first) await add(id)
  const ring = caller.rings.get(definition)
  const failure = (call: Promise<unknown>) =>
    members.finish(call.then(undefined, (error) => error)) as Promise<RingError>
  /** Writes twice a second, and reads in between. */
  async function traffic(seconds: number, timeoutMs?: number): Promise<void> {
    for (let count = 0; count < 2 * seconds; count++) {
      await members.finish(ring.rpc(put).quorum('key', ['key'], { timeoutMs }))
      await members.finish(ring.rpc(list).quorum('key', undefined))
      await members.wait(500)
    }
  }
  const holders = (key: string): string[] => [...data].flatMap(([id, held]) => (held.has(key) ? [id] : [])).sort()
  const reports = (): number => members.warnings.filter((code) => code === FAILING).length
  const state = { members, caller, ring, data, behaviour, hung, own, hosts }
  return { ...state, add, stop, setState, failure, traffic, holders, reports }
}

describe.each([false, true])('with zoneAwareness: %s', (zoneAwareness) => {
  it.each([
    ['JOINING', 'write-no-extend'],
    ['JOINING', 'write'],
    ['PENDING', 'write-no-extend'],
  ] as const)('new %s instances get the %s of their future keys, and count in no quorum', async (state, op) => {
    const { members, ring, data, behaviour, add, setState, failure, holders } = await start(undefined, zoneAwareness)
    for (const id of ['a2', 'a3', 'b2']) await add(id, { state })
    for (const key of keys.slice(0, 30)) await members.finish(ring.rpc(put).quorum(key, [key], { op }))
    await members.finish(ring.rpc(put).batch(keys.slice(30), { key: String, op }))
    await members.wait(100)
    for (const key of keys) {
      expect(holders(key)).toEqual(expect.arrayContaining(['a1', 'b1', 'c1']))
      const read = await members.finish(ring.rpc(list).quorum(key, undefined, { op: 'read', withInstance: true }))
      expect(read.map(({ instance }) => instance[1])).toEqual(['1', '1'])
    }
    expect(await members.finish(ring.rpc(list).all())).toHaveLength(2)
    behaviour.set('a1', 'fail').set('b1', 'fail')
    expect(await failure(ring.rpc(put).quorum('key', [], { op }))).toMatchObject({ code: 'NO_QUORUM' })
    // It becomes ACTIVE before the other two, and so gets more keys than it will finally have.
    await setState('a3', 'ACTIVE')
    for (const id of ['a2', 'b2']) await members.finish(ring.forget(id, { evenIfHealthy: true }))
    const gained = keys.filter((key) => ids(ring.replicas(key).instances).includes('a3'))
    expect([...data.get('a3')!].sort()).toEqual(gained.sort())
  })

  it('all() on a shard includes its read-only instances', async () => {
    const { members, ring, own, data } = await start(['a1', 'a2', 'b1', 'b2', 'c1', 'c2'], zoneAwareness)
    const shard = ring.shard('acme', 3)
    await members.finish(shard.rpc(put).batch(keys, { key: String }))
    for (const { id } of shard.instances) await members.finish(own.get(id)!.setReadOnly(true))
    await members.wait(5000)
    await members.finish(shard.rpc(put).quorum('late', ['late']))
    for (const { id } of shard.instances) expect(data.get(id)).not.toContain('late')
    for (const each of [shard, ring.shard('acme', 3, { since: ring.view().wallNow })])
      expect(new Set((await members.finish(each.rpc(list).all())).flat())).toEqual(new Set([...keys, 'late']))
  })
})

describe('a new instance', () => {
  it('stays new through a restart, and while it is stopped', async () => {
    const { members, ring, add, stop, holders } = await start()
    for (const id of ['a2', 'b2']) await add(id, { state: 'JOINING' })
    await stop('a2')
    await stop('b2')
    await add('b2', { state: 'JOINING' })
    await members.finish(ring.rpc(put).batch(keys, { key: String }))
    await members.wait(100)
    for (const key of keys) expect(holders(key)).toEqual(expect.arrayContaining(['a1', 'b1', 'c1']))
    expect(await members.finish(ring.rpc(list).all())).toHaveLength(2)
  })

  it('enters a shard when it becomes ACTIVE, as `since` shows', async () => {
    const { members, ring, add, setState, holders } = await start()
    const added = ['a2', 'b2', 'c2', 'a3', 'b3', 'c3']
    for (const id of added) await add(id, { state: 'JOINING' })
    await members.wait(5000)
    const since = ring.view().wallNow
    await members.finish(ring.shard('acme', 3).rpc(put).quorum('key', ['key']))
    await members.wait(100)
    expect(holders('key')).toEqual([...new Set(['a1', 'b1', 'c1', ...ids(ring.shard('acme', 3).instances)])].sort())
    for (const id of added) await setState(id, 'ACTIVE')
    expect(ids(ring.shard('acme', 3, { since }).instances)).toEqual(expect.arrayContaining(['a1', 'b1', 'c1']))
  })

  it('is named if no instance has been ACTIVE', async () => {
    const { ring, add, failure } = await start([])
    await add('a1', { state: 'JOINING' })
    expect(await failure(ring.rpc(list).all())).toMatchObject({
      code: 'NOT_ENOUGH_REPLICAS',
      message: expect.stringContaining('a1 (JOINING)'),
    })
  })
})

describe('a kept instance that restarts as JOINING', () => {
  it.each(['write-no-extend', 'write', 'read'] as const)('keeps its keys in a %s', async (op) => {
    const { members, ring, add, stop, failure } = await start(['a1', 'b1', 'c1', 'd1', 'e1'])
    const [first, second] = ids(ring.replicas('key').instances)
    await stop(first!)
    await add(first!, { state: 'JOINING' })
    await members.finish(ring.rpc(list).quorum('key', undefined, { op }))
    await stop(second!)
    await add(second!, { state: 'JOINING' })
    for (const call of [ring.rpc(put).quorum('key', [], { op }), ring.rpc(put).batch(['key'], { key: String, op })])
      expect(await failure(call)).toMatchObject({ code: 'NOT_ENOUGH_REPLICAS' })
  })

  it('refuses the reads of a caller whose view is late, also while it leaves', async () => {
    const { members, ring, own, failure, setState } = await start()
    const late = [ring.rpc(list).quorum('key', undefined, { op: 'read' }), ring.rpc(list).all()].map((call) =>
      call.catch((error: unknown) => error),
    )
    await members.finish(Promise.all(['a1', 'b1'].map((id) => own.get(id)!.setState('JOINING'))))
    expect(await members.finish(Promise.all(late))).toMatchObject([{ code: 'NO_QUORUM' }, { code: 'NO_QUORUM' }])
    const read = (id: string) => ring.rpc(list).instance(id, undefined, { op: 'read' })
    for (const id of ['a1', 'c1']) await members.finish(own.get(id)!.setState('LEAVING'))
    await setState('b1', 'ACTIVE')
    expect(await failure(read('a1'))).toMatchObject({ code: 'NOT_OWNER' })
    expect(await members.finish(Promise.all(['b1', 'c1'].map(read)))).toEqual([[], []])
  })
})

describe('settings', () => {
  it.each([
    { replicationFactor: 3, zoneAwareness: true },
    { replicationFactor: 2, zoneAwareness: false },
  ])('of %j refuse every call while their instance runs', async (settings) => {
    const { members, ring, add, stop, failure, holders } = await start()
    await members.finish(ring.rpc(put).quorum('key', []))
    await add('d1', {}, settings)
    for (const rpc of [ring.rpc(put), ring.shard('acme', 3).rpc(put)])
      for (const call of [() => rpc.quorum('k', ['k']), () => rpc.batch(['k'], { key: String }), () => rpc.all(['k'])])
        expect(await failure(call())).toMatchObject({ code: 'SETTINGS_DIFFER', message: expect.stringMatching(/d1/) })
    expect(holders('k')).toEqual([])
    await stop('d1')
    await members.wait(2000)
    await members.finish(ring.rpc(put).quorum('k', ['k']))
  })

  it('may differ in the heartbeat timeout, and in stating a default', async () => {
    const { members, ring, add } = await start()
    await add('d1', {}, { zoneAwareness: false, heartbeatTimeoutMs: 20_000 })
    expect(await members.finish(ring.rpc(put).quorum('k', ['k']))).toHaveLength(2)
  })
})

describe('a replica', () => {
  it('that is slow fails further requests until it has caught up', async () => {
    const { members, ring, behaviour, hung, failure, holders } = await start()
    const large = ['x'.repeat(2 ** 20)]
    behaviour.set('a1', 'hang')
    for (let count = 0; count < 40; count++) await members.finish(ring.rpc(put).quorum('key', large))
    expect(hung).toHaveLength(MAX_REPLICA_BACKLOG_BYTES / 2 ** 20)
    expect(await failure(ring.rpc(put).instance('a1', []))).toMatchObject({ code: 'REPLICA_SLOW' })
    behaviour.clear()
    await members.wait(31_000)
    await members.finish(ring.rpc(put).quorum('key', ['key']))
    await members.wait(100)
    expect(holders('key')).toEqual(['a1', 'b1', 'c1'])
  })

  it.each(['fail', 'hang'] as const)('whose writes %s is reported once, although it answers reads', async (how) => {
    const { members, behaviour, traffic, reports } = await start()
    behaviour.set('a1', how)
    await traffic(25)
    expect(reports()).toBe(0)
    await traffic(50)
    expect(reports()).toBe(1)
    behaviour.clear()
    await members.wait(700_000)
    behaviour.set('a1', how)
    await traffic(35)
    expect(reports()).toBe(2)
  })

  it('is not reported for occasional failures, or for requests that every replica rejects', async () => {
    const { members, ring, behaviour, traffic, failure, reports } = await start()
    for (let round = 0; round < 4; round++) {
      behaviour.set('a1', 'fail')
      await traffic(10)
      behaviour.clear()
      await traffic(1)
    }
    for (const id of ['a1', 'b1', 'c1']) behaviour.set(id, 'fail')
    for (let count = 0; count < 5; count++) {
      await failure(ring.rpc(put).quorum('key', []))
      await members.wait(10_000)
    }
    expect(reports()).toBe(0)
  })

  it('is not reported in a deploy, or after a crash', async () => {
    const { hosts, behaviour, add, stop, traffic, reports } = await start()
    await stop('a1')
    await traffic(40)
    await add('a1')
    behaviour.set('b1', 'hang')
    await traffic(2, 500)
    hosts.get('b1')!.process.crash()
    await traffic(70, 500)
    expect(reports()).toBe(0)
  })
})

it('a program can repair the replicas that a read finds stale', async () => {
  const { members, ring, data, failure, behaviour } = await start()
  data.get('a1')!.add('key')
  behaviour.set('c1', 'fail')
  const rpc = ring.rpc(list)
  for (const read of [
    rpc.quorum('key', undefined, { withInstance: true }),
    rpc.all(undefined, { withInstance: true }),
  ]) {
    const responses = await members.finish(read)
    expectTypeOf(responses[0]!.answer).toEqualTypeOf<string[]>()
    expect(responses).toHaveLength(2)
    for (const { instance, answer } of responses) expect(answer).toEqual([...data.get(instance)!])
  }
  await members.finish(ring.rpc(put).instance('b1', ['key']))
  expect(await members.finish(rpc.instance('b1'))).toEqual(['key'])
  expect(await failure(ring.rpc(put).instance('c1', []))).toMatchObject({ code: 'HANDLER_FAILED' })
  expect(await failure(rpc.instance('d1'))).toMatchObject({ code: 'INSTANCE_UNKNOWN' })
})
