// Goal: `quorum`, `batch` and `all` reach the instances that a lookup names, and follow dskit's rules for quorums and
// zones. Method: real members on virtual time, whose handlers record their calls and fail or hang on demand.
import { defineRequest } from '@hearsay/messaging'
import { describe, expect, expectTypeOf, it } from 'vitest'
import { defineRing, doBatch, type Ring, type RingError, ringDesc } from '../src/index.ts'
import { type MemberSettings, Members } from './members.ts'
import { I } from './rings.ts'

const push = defineRequest<string[], string>('push')
const ingesters = defineRing('ingesters', { replicationFactor: 3, zoneAwareness: true })
const single = defineRing('single', { replicationFactor: 1 })
const neverForget = { autoForgetAfterMs: Number.POSITIVE_INFINITY }
const keys = Array.from({ length: 40 }, (_, index) => `series-${index}`)
const ids = (instances: readonly { readonly id: string }[]): string[] => instances.map(({ id }) => id).sort()

/** Starts one member for each list of instance ids, and a caller. The first letter of an id is its zone. */
async function start(layout = [['a1'], ['b1'], ['c1']], settings?: (members: Members) => MemberSettings) {
  const members = new Members()
  const shared = settings?.(members)
  const calls: { member: string; instance: string; body: string[]; headers: object; signal: AbortSignal }[] = []
  const behaviour = new Map<string, 'fail' | 'hang'>()
  const joined = new Map<string, Ring>()
  const hosts = []
  for (const [index, own] of layout.entries()) {
    const member = await members.start(`member-${index}`, shared)
    hosts.push(member)
    member.messaging.rpc(push).handle(async (body, { instance = '', headers, signal }) => {
      calls.push({ member: `member-${index}`, instance, body, headers, signal })
      if (behaviour.get(instance) === 'fail') throw Object.assign(new Error('disk full'), { code: 'ENOSPC' })
      if (behaviour.get(instance) === 'hang') await new Promise(() => {})
      return instance
    })
    const address = `host-${index}.internal:9095`
    for (const instanceId of own) {
      const ring = member.rings.get(ingesters, { instanceId, address, zone: instanceId[0]! })
      joined.set(instanceId, ring)
      await members.finish(ring.join({ tokens: 16, keepOnLeave: false }))
    }
  }
  const caller = await members.start('caller', shared)
  const ring = caller.rings.get(ingesters)
  await members.wait(2000)
  const failure = (call: Promise<unknown>) =>
    members.finish(call.then(undefined, (error) => error)) as Promise<RingError>
  const called = (): string[] => calls.map(({ instance }) => instance).sort()
  return { members, hosts, caller, ring, rpc: ring.rpc(push), calls, called, behaviour, joined, failure }
}

const twoPerMember = [
  ['a1', 'a2'],
  ['b1', 'b2'],
  ['c1', 'c2'],
]

/** Each kind of request to replicas, on a ring and on a shard. */
const everyCall = (ring: Ring): (() => Promise<unknown>)[] =>
  [ring.rpc(push), ring.shard('tenant', 3).rpc(push)].flatMap((rpc) => [
    () => rpc.quorum('k', ['k']),
    () => rpc.batch(['k'], { key: String }),
    () => rpc.all([]),
  ])

it('refuses requests to the replicas of a ring that is not defined, or forgets instances by default', async () => {
  const { caller, calls, failure } = await start()
  const refused: [Ring, RegExp][] = [
    [caller.rings.get('ingesters', ingesters.settings), /need a ring from defineRing/],
    [caller.rings.get(defineRing('ingesters')), /forgets/],
    [caller.rings.get(defineRing('ingesters', { replicationFactor: 1 })), /forgets/],
    [caller.rings.get(defineRing('ingesters', { replicationFactor: 1, zoneAwareness: true })), /forgets/],
  ]
  for (const [ring, message] of refused)
    for (const call of everyCall(ring))
      expect(await failure(call())).toMatchObject({ code: 'OPTION_INVALID', message: expect.stringMatching(message) })
  expect(calls).toEqual([])
})

it.each([
  ['replicas', defineRing('single', { replicationFactor: 3 }), {}, defineRing('single')],
  ['that nothing is forgotten', single, neverForget, single],
])('refuses requests to replicas if only the caller has stated %s', async (_, ofCaller, options, ofInstances) => {
  const { members, hosts, caller, calls, failure } = await start([[], [], []])
  for (const { rings } of hosts) await members.finish(rings.get(ofInstances).join({ tokens: 1 }))
  await members.wait(2000)
  for (const call of everyCall(caller.rings.get(ofCaller, options)))
    expect(await failure(call())).toMatchObject({ code: 'INSTANCE_NOT_KEPT' })
  expect(calls).toEqual([])
})

it('refuses requests to replicas that have joined without a definition and without stating keepOnLeave', async () => {
  const { members, hosts, caller, calls, failure } = await start([[], [], []])
  for (const { rings } of hosts) await members.finish(rings.get('plain', { replicationFactor: 3 }).join({ tokens: 1 }))
  await members.wait(2000)
  for (const call of everyCall(caller.rings.get(defineRing('plain', { replicationFactor: 3 }))))
    expect(await failure(call())).toMatchObject({ code: 'INSTANCE_NOT_KEPT' })
  expect(calls).toEqual([])
})

it('refuses all() if an instance of a zone-aware ring has no zone, but still writes', async () => {
  const { members, caller, ring, rpc, calls, failure } = await start()
  const stray = I(Math.floor(caller.system.wallNow() / 1000), 'ACTIVE', [7], { addr: 'go.internal:9095' })
  await members.finish(caller.store.update('ingesters', ringDesc, (ring) => ring.with([['stray', stray]])))
  for (const each of [rpc, ring.shard('tenant', 4).rpc(push)])
    expect(await failure(each.all([]))).toMatchObject({
      code: 'OPTION_INVALID',
      message: expect.stringMatching(/stray/),
    })
  expect(calls).toEqual([])
  expect(await members.finish(rpc.quorum('k', ['k']))).toHaveLength(2)
})

it('sends the body as it was when the call was made, also if the request has to wait for an owner', async () => {
  const { members, hosts, caller, calls } = await start([[]])
  const [body, key] = [['first'], 'key']
  const bytes = Uint8Array.of(1)
  const echo = defineRequest<Uint8Array, number>('echo')
  hosts[0]!.messaging.rpc(echo).handle((received) => received[0]!)
  const ring = caller.rings.get('late')
  const answers = Promise.all([ring.rpc(push).request(key, body), ring.rpc(echo).request(key, bytes)])
  body[0] = 'second'
  bytes[0] = 2
  await members.finish(hosts[0]!.rings.get('late').join())
  expect((await members.finish(answers))[1]).toBe(1)
  expect(calls.map((call) => call.body)).toEqual([['first']])
})

describe('quorum', () => {
  it("sends to the key's replicas with the headers, and resolves with a majority of the responses", async () => {
    const { members, ring, rpc, calls, called } = await start(twoPerMember)
    for (const key of keys.slice(0, 8)) {
      calls.length = 0
      const answers = await members.finish(rpc.quorum(key, [key], { headers: { tenant: 'acme' } }))
      await members.wait(100)
      expectTypeOf(answers).toEqualTypeOf<string[]>()
      expect(called()).toEqual(ids(ring.replicas(key).instances))
      expect([new Set(answers).size, called()]).toEqual([2, expect.arrayContaining(answers)])
      expect(calls.map(({ body, headers }) => [body, { ...headers }])).toEqual(
        Array(3).fill([[key], { tenant: 'acme' }]),
      )
    }
  })

  it('tolerates one failed replica, and names both when two fail', async () => {
    const { members, rpc, behaviour, failure } = await start()
    behaviour.set('a1', 'fail')
    expect((await members.finish(rpc.quorum('key', []))).sort()).toEqual(['b1', 'c1'])
    behaviour.set('c1', 'hang')
    expect(await failure(rpc.quorum('key', [], { timeoutMs: 500 }))).toMatchObject({
      code: 'NO_QUORUM',
      message: expect.stringMatching(/a1 \(.*disk full\), c1 \(.*within 500 ms\)/),
      failures: [
        { instance: 'a1', error: { code: 'HANDLER_FAILED', cause: { code: 'ENOSPC' } } },
        { instance: 'c1', error: { code: 'TIMEOUT' } },
      ],
    })
  })

  it.each([
    ['write', false],
    ['read', true],
  ] as const)('after a %s has succeeded and its signal aborts, the last request is cancelled: %s', async (op, is) => {
    const { members, rpc, behaviour, calls } = await start()
    const controller = new AbortController()
    behaviour.set('b1', 'hang')
    await members.finish(rpc.quorum('key', [], { op, signal: controller.signal }))
    controller.abort()
    await members.wait(1000)
    expect(calls.find(({ instance }) => instance === 'b1')?.signal.aborted).toBe(is)
  })

  it('succeeds while a whole zone is LEAVING', async () => {
    const { members, rpc, joined } = await start(twoPerMember)
    for (const id of ['a1', 'a2']) await members.finish(joined.get(id)!.leave({ keepEntry: true }))
    await members.wait(2000)
    expect((await members.finish(rpc.quorum('key', []))).map(([zone]) => zone).sort()).toEqual(['b', 'c'])
    await members.finish(rpc.batch(keys, { key: String }))
  })

  it('reaches an instance whose entry arrives before its member is known', async () => {
    const { members, caller } = await start([])
    const late = await members.start('late', { isAlone: true })
    late.messaging.handle('push', () => 'late')
    await members.finish(late.rings.get(single, { instanceId: 'x' }).join({ keepOnLeave: true }))
    const entry = late.store.get('single', ringDesc)!.get('x')
    await members.finish(caller.store.update('single', ringDesc, (ring) => ring.with([['x', entry]])))
    const call = caller.rings.get(single, neverForget).rpc(push).quorum('key', [])
    await members.wait(200)
    await members.finish(late.memberlist.join([caller.memberlist.address]))
    expect(await members.finish(call)).toEqual(['late'])
  })
})

describe('batch', () => {
  it.each<[string, (members: Members) => MemberSettings]>([
    ['gossip', () => ({})],
    ['an external store', (m) => ({ node: { ringStore: m.externalStore() } })],
  ])('sends each instance its own items in one request, for a ring in %s', async (_, settings) => {
    const { members, ring, rpc, calls } = await start(twoPerMember, settings)
    await members.finish(rpc.batch(keys, { key: (item) => item }))
    await members.wait(100)
    const expected = twoPerMember.flatMap((own, index) =>
      own.map((id) => [id, `member-${index}`, keys.filter((key) => ids(ring.replicas(key).instances).includes(id))]),
    )
    expect(calls.map(({ instance, member, body }) => [instance, member, body]).sort()).toEqual(expected)
  })

  it('fails only if some item has two failed replicas', async () => {
    const { members, ring, rpc, behaviour, failure } = await start(twoPerMember)
    behaviour.set('a1', 'fail').set('b1', 'fail')
    const spared = keys.filter((key) => ring.replicas(key).instances.filter(({ id }) => behaviour.has(id)).length < 2)
    await members.finish(rpc.batch(spared, { key: String }))
    const { failures = [] } = await failure(rpc.batch(keys, { key: String }))
    expect(failures.map(({ instance }) => instance).sort()).toEqual(['a1', 'b1'])
  })
})

describe('all', () => {
  it('resolves with two whole zones, and fails if two zones have a failure', async () => {
    const { members, rpc, behaviour, failure } = await start(twoPerMember)
    behaviour.set('b2', 'fail')
    expect(await members.finish(rpc.all([]))).toEqual(['a1', 'a2', 'c1', 'c2'])
    behaviour.set('c1', 'fail')
    const { failures = [] } = await failure(rpc.all([]))
    expect(failures.map(({ instance }) => instance).sort()).toEqual(['b2', 'c1'])
  })
})

describe('requests to replicas', () => {
  it("stay within a tenant's current shard", async () => {
    const { members, ring, calls, called, joined } = await start(twoPerMember)
    const rpc = ring.shard('acme', 3).rpc(push)
    await members.finish(joined.get(ring.shard('acme', 3).instances[0]!.id)!.leave())
    await members.wait(2000)
    for (const call of [() => rpc.quorum('key', []), () => rpc.batch(keys, { key: String }), () => rpc.all([])]) {
      calls.length = 0
      await members.finish<unknown>(call())
      await members.wait(100)
      expect(called()).toEqual(ids(ring.shard('acme', 3).instances))
    }
  })

  it("are cancelled by the signal, and reject with the signal's reason", async () => {
    const { members, rpc, behaviour, calls, failure } = await start()
    behaviour.set('a1', 'hang').set('b1', 'hang').set('c1', 'hang')
    const controller = new AbortController()
    const { signal } = controller
    const all = [rpc.quorum('k', [], { signal }), rpc.batch(['k'], { key: String, signal }), rpc.all([], { signal })]
    await members.wait(500)
    controller.abort('enough')
    for (const call of [...all, rpc.quorum('k', [], { signal })]) expect(await failure(call)).toBe('enough')
    await members.wait(500)
    expect(calls.map(({ signal }) => signal.aborted)).toEqual(Array(9).fill(true))
  })

  it('count a Go instance as failed without sending anything, also on the host of a hearsay member', async () => {
    const { members, hosts, caller, rpc, behaviour, called, failure } = await start([['a1'], ['b1']])
    const addr = `${hosts[0]!.memberlist.address.split(':')[0]}:9096`
    const go = I(Math.floor(caller.system.wallNow() / 1000), 'ACTIVE', [7], { addr, zone: 'c' })
    await members.finish(caller.store.update('ingesters', ringDesc, (ring) => ring.with([['go', go]])))
    expect((await members.finish(rpc.quorum('key', []))).sort()).toEqual(['a1', 'b1'])
    expect([called(), caller.messaging.metrics().requestsSent]).toEqual([['a1', 'b1'], 2])
    behaviour.set('b1', 'fail')
    const { failures = [], message } = await failure(rpc.quorum('key', []))
    expect(failures[0]).toMatchObject({ instance: 'go', error: { code: 'INSTANCE_UNREACHABLE' } })
    expect(message).toMatch(/Go program/)
  })

  it('are refused by a member that no longer runs the instance', async () => {
    const { rpc, joined, behaviour, called, failure } = await start()
    await joined.get('a1')!.close()
    behaviour.set('b1', 'fail')
    const { message } = await failure(rpc.quorum('key', []))
    expect(message).toMatch(/a1 \(member-0 has not joined the ring as this instance/)
    expect(called()).not.toContain('a1')
  })

  it.each(['basic', 'classic'] as const)(
    'follow a %s instance to its next member in an external store',
    async (lifecycler) => {
      const members = new Members()
      const settings = { node: { ringStore: members.externalStore() } }
      const caller = await members.start('caller', settings)
      const rpc = caller.rings.get(single, neverForget).rpc(push)
      for (const name of ['first', 'second']) {
        const { messaging, rings, process } = await members.start(name, settings)
        messaging.rpc(push).handle(() => name)
        const own = rings.get(single, { instanceId: 'x', address: 'x.internal:9095' })
        await members.finish(own.join({ lifecycler, tokens: 1, keepOnLeave: true }))
        await members.wait(1000)
        expect(await members.finish(rpc.quorum('key', []))).toEqual([name])
        await members.finish(own.leave({ keepEntry: true }))
        process.crash()
      }
    },
  )

  it("do not move a dead member's keys to another instance", async () => {
    const { members, hosts, ring, rpc, called } = await start([['a1'], ['a2'], ['b1'], ['c1']])
    const key = keys.find((each) => ids(ring.replicas(each).instances).includes('a2'))!
    hosts[1]!.process.crash()
    await members.wait(30_000)
    expect(ids(ring.working())).not.toContain('a2')
    await members.finish(rpc.quorum(key, []))
    expect(called()).toEqual(['b1', 'c1'])
  })

  it('send nothing if too few replicas are available, and name the others', async () => {
    const { members, rpc, joined, calls, failure } = await start()
    for (const id of ['a1', 'b1']) await members.finish(joined.get(id)!.setState('JOINING'))
    await members.wait(2000)
    for (const call of [rpc.quorum('k', []), rpc.batch(['k'], { key: String }), rpc.all([])])
      expect(await failure(call)).toMatchObject({
        code: 'NOT_ENOUGH_REPLICAS',
        message: expect.stringContaining('a1 (JOINING), b1 (JOINING)'),
      })
    expect(calls).toEqual([])
  })

  it('reject invalid arguments before anything is sent', async () => {
    const { rpc, calls, failure } = await start()
    const mistakes: [RegExp, () => Promise<unknown>][] = [
      [/String\(id\)/, () => rpc.quorum(7 as never, [])],
      [/timeout/, () => rpc.quorum('k', [], { timeout: 1 } as never)],
      [/timeoutMs/, () => rpc.all([], { timeoutMs: -1 })],
      [/signal/, () => rpc.all([], { signal: new AbortController() as never })],
      [/the op "toString"/, () => rpc.all([], { op: 'toString' as never })],
      [/headers/, () => rpc.all([], { headers: new Map() as never })],
      [/function/, () => rpc.quorum('k', [(() => {}) as never])],
      [/key/, () => rpc.batch(['k'], undefined as never)],
      // @ts-expect-error The items must be those of the request's body.
      [/String\(id\)/, () => rpc.batch([7], { key: (item) => item as never })],
      [/array/, () => rpc.batch(new Set() as never, { key: String })],
      [/key/, () => rpc.batch(['k', ''], { key: (item) => item || (undefined as never) })],
    ]
    for (const [message, call] of mistakes)
      expect(await failure(call())).toMatchObject({
        code: expect.stringMatching(/^(OPTION_INVALID|INVALID_ARGUMENT)$/),
        message: expect.stringMatching(message),
      })
    expect(calls).toEqual([])
  })
})

it('doBatch does not take a string for a list of keys', async () => {
  const { ring } = await start([['a1'], ['b1']])
  await expect(doBatch({ ring, keys: 'abc' as never, send() {} })).rejects.toThrow(/keys: must be a list/)
})

it('doBatch takes a ring or a shard', async () => {
  const { ring } = await start([['a1'], ['a2'], ['b1'], ['c1']])
  const shard = ring.shard('acme', 3)
  for (const [source, instances] of [
    [ring, ring.instances()],
    [shard, shard.instances],
  ] as const) {
    const sent: string[] = []
    await doBatch({ ring: source, keys, send: ({ id }) => sent.push(id) })
    expect(sent.sort()).toEqual(ids(instances))
  }
})
