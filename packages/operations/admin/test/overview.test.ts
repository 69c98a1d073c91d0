// Tests that applying the streamed updates reproduces a fresh snapshot, and that the overview stops when it has no
// clients.
import { register } from '@hearsay/kv'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { apply, emptyState, reset, type State } from '../page/state.ts'
import { FieldMemory, MAX_REMEMBERED_FIELDS, MAX_REMEMBERED_KEYS } from '../src/overview/changes.ts'
import { difference, type OverviewJson, type UpdateJson } from '../src/overview/overview.ts'
import { PIECES } from '../src/overview/ring-picture.ts'
import { halves, member, setUp } from './fake-node.ts'
import { ManualSystem } from './manual-system.ts'
import { data, reader } from './stream-reader.ts'

const settled = () => new Promise((resolve) => setTimeout(resolve, 5))
const stream = { headers: { accept: 'text/event-stream' } }

const plain = ({ node, rows }: State) => ({
  node,
  ...Object.fromEntries(
    Object.entries(rows).map(([list, its]) => [list, [...its.values()].map((row) => JSON.stringify(row)).sort()]),
  ),
})

describe('the difference of two overviews', () => {
  const rows = (key: string) =>
    fc.uniqueArray(fc.record({ [key]: fc.constantFrom('a', 'b', 'c', 'd'), value: fc.nat(2) }), {
      selector: (row) => row[key],
    })
  const overview = fc.record({
    node: fc.record({ name: fc.constant('n'), healthScore: fc.nat(2) }),
    members: rows('name'),
    events: rows('id'),
    rings: rows('key'),
    partitionRings: rows('key'),
    keys: rows('key'),
    changes: rows('id'),
    traffic: rows('at'),
  }) as unknown as fc.Arbitrary<OverviewJson>

  it('transforms the old overview into the new one, and is undefined if they are equal', async () => {
    await fc.assert(
      fc.property(overview, overview, (before, after) => {
        const [followed, fresh] = [emptyState(), emptyState()]
        reset(followed, before)
        const update = difference(before, after)
        if (update) apply(followed, JSON.parse(JSON.stringify(update)) as UpdateJson)
        reset(fresh, after)
        expect(plain(followed)).toEqual(plain(fresh))
        expect(difference(after, structuredClone(after))).toBeUndefined()
      }),
    )
  })
})

describe('the previous value of a field', () => {
  const entry = (fields: Readonly<Record<string, string>>) => [
    { path: 'ingesters.a', name: 'a', fields: new Map(Object.entries(fields)) },
  ]

  it('is known if the value was cached', () => {
    const memory = new FieldMemory()
    memory.learn('ring', entry({ state: 'ACTIVE' }))
    expect(memory.learn('ring', entry({ state: 'LEAVING', zone: 'z' }))).toEqual([
      { path: 'ingesters.a.state', entry: 'a', name: 'state', before: 'ACTIVE', after: 'LEAVING' },
      { path: 'ingesters.a.zone', entry: 'a', name: 'zone', after: 'z' },
    ])
    expect(memory.learn('ring', entry({ state: 'LEAVING', zone: 'z' }))).toEqual([])
  })

  it('is unknown for a value that was too large to be read, until an entry is seen a second time', () => {
    const memory = new FieldMemory()
    memory.skip('ring')
    expect(memory.learn('ring', entry({ state: 'ACTIVE' }))).toEqual([])
    expect(memory.learn('ring', entry({ state: 'ACTIVE', read_only: 'true' }))).toMatchObject([
      { path: 'ingesters.a.read_only', after: 'true' },
    ])
  })

  it('is kept for a bounded number of keys', () => {
    const memory = new FieldMemory()
    for (let index = 0; index < MAX_REMEMBERED_KEYS; index++) memory.skip(`hits/${index}`)
    memory.learn('one more', entry({ n: '1' }))
    // The first key has been evicted entirely.
    expect(memory.learn('hits/0', entry({ n: '1' }))).toMatchObject([{ name: 'n', after: '1' }])
  })

  it('is evicted first for the least recently changed keys', () => {
    const memory = new FieldMemory()
    const large = Object.fromEntries(Array.from({ length: MAX_REMEMBERED_FIELDS }, (_, index) => [`f${index}`, '1']))
    memory.learn('first', entry({ n: '1' }))
    memory.learn('large', entry(large))
    expect(memory.learn('first', entry({ n: '2' }))).toEqual([])
    expect(memory.learn('first', entry({ n: '3' }))).toMatchObject([{ name: 'n', before: '2', after: '3' }])
  })
})

describe('/api/v1/overview', () => {
  it('returns everything as JSON', async () => {
    const { call, node } = setUp()
    node.memberList = [member('node-1', { isSelf: true }), member('node-2', { status: 'suspect', rttMs: 2 })]
    await call('/api/v1/kv/ring?codec=ringDesc', { method: 'PUT', body: halves() })
    const overview = (await (await call('/api/v1/overview')).json()) as OverviewJson
    expect(overview.node).toMatchObject({ name: 'node-1', keyCount: 1, healthScore: 2 })
    expect(overview.members.map(({ name, state }) => [name, state])).toEqual([
      ['node-1', 'alive'],
      ['node-2', 'suspect'],
    ])
    expect(overview.rings[0]).toMatchObject({
      key: 'ring',
      instances: [
        { id: 'i-1', zone: 'a', ownership: 1 },
        { id: 'i-2', zone: 'b', ownership: 1 },
      ],
      // The token at 2^31 owns the first half of the key space, and the token at 0 owns the second half.
      arcs: [
        [1, PIECES / 2],
        [0, PIECES / 2],
      ],
    })
  })

  it('includes persistent connections in the traffic figures', async () => {
    const system = new ManualSystem()
    const { call, node } = setUp({ system })
    const events = reader(await call('/api/v1/overview', stream))
    await events.next()
    await events.next()
    const before = node.metrics()
    const { messagesReceived, bytesReceived } = before.messaging
    const messaging = { messagesReceived: messagesReceived + 10, bytesReceived: bytesReceived + 1000 }
    node.metrics = () => ({ ...before, messaging: { ...before.messaging, ...messaging } })
    system.pass(1000)
    const update = data(await events.next()) as UpdateJson
    expect(update.traffic).toMatchObject([{ messagesIn: 10, messagesOut: 0, bytesIn: 1000, bytesOut: 0 }])
    await events.cancel()
  })

  it('streams a full snapshot, then an update every second', async () => {
    const system = new ManualSystem()
    const { call, node } = setUp({ system })
    const events = reader(await call('/api/v1/overview', stream))
    expect(await events.next()).toBe('retry: 2000')
    const first = await events.next()
    expect(first).toMatch(/^event: overview\n/)
    system.pass(1000)
    node.memberList = [member('node-1', { isSelf: true }), member('node-2')]
    system.pass(1000)
    const updates = [data(await events.next()), data(await events.next())] as UpdateJson[]
    // The second reading makes the application's rates known, and they do not change afterwards.
    expect(updates[1]).not.toHaveProperty('application')
    expect(updates[0]).toEqual({
      application: expect.any(Object),
      traffic: [expect.objectContaining({ messagesIn: 0 })],
    })
    expect(updates[1]!.members?.map(({ name }) => name)).toEqual(['node-2'])
    await events.cancel()
  })

  it('resends a full snapshot to a client that is too far behind', async () => {
    const system = new ManualSystem()
    const { call, node } = setUp({ system })
    const events = reader(await call('/api/v1/overview', stream))
    await events.next()
    await events.next()
    for (let second = 0; second < 50; second++) {
      node.memberList = [member('node-1', { incarnation: second })]
      system.pass(1000)
    }
    // Expect the events already in flight and perhaps a heartbeat, but not all forty updates.
    const kinds: (string | undefined)[] = []
    while (kinds.at(-1) !== 'overview' && kinds.length < 10)
      kinds.push(/^event: (\w+)/.exec((await events.next())!)?.[1])
    expect(kinds.at(-1)).toBe('overview')
    await events.cancel()
  })

  it('stops a minute after the last request', async () => {
    const system = new ManualSystem()
    const { call, node } = setUp({ system })
    expect([system.running, node.kv.metrics().watchers]).toEqual([0, 0])
    await call('/api/v1/overview')
    expect([system.running, node.kv.metrics().watchers]).toEqual([1, 1])
    system.pass(59_000)
    expect(system.running).toBe(1)
    system.pass(3000)
    expect([system.running, node.kv.metrics().watchers]).toEqual([0, 0])
  })

  it('still responds after the store is closed, but not after the node leaves', async () => {
    const { call, node, admin } = setUp()
    node.kv.close()
    expect((await call('/api/v1/overview')).status).toBe(200)
    await settled()
    admin.close()
    expect((await call('/api/v1/overview')).status).toBe(503)
  })

  it('shows changes field by field, and only the last heartbeat', async () => {
    const system = new ManualSystem()
    const { call, node } = setUp({ system })
    node.kv.declare(register)
    await node.kv.update('answer', register, (value) => value.set(41))
    await call('/api/v1/overview')
    await node.kv.update('answer', register, (value) => value.set(42))
    const { 'i-1': first } = halves().ingesters
    const put = (entry: object) =>
      call('/api/v1/kv/ring?codec=ringDesc', { method: 'PUT', body: { ingesters: { 'i-1': { ...first, ...entry } } } })
    const timestamp = Math.floor(system.wallNowMs() / 1000)
    await put({ timestamp })
    await settled()
    for (const later of [1, 2]) {
      await put({ timestamp: timestamp + later })
      await settled()
    }
    system.pass(1000)
    const { changes } = (await (await call('/api/v1/overview')).json()) as OverviewJson
    expect(changes.map(({ key, routine }) => [key, routine])).toEqual([
      ['answer', false],
      ['ring', false],
      ['ring', true],
    ])
    expect(changes[0]!.fields).toMatchObject([{ path: 'value', before: '41', after: '42' }])
    expect(changes[2]!.fields).toMatchObject([
      { path: 'ingesters.i-1.timestamp', before: String(timestamp + 1), after: String(timestamp + 2) },
    ])
  })
})
