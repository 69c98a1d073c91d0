// Tests the initial state, updates and limits of event streams by reading their raw bytes.
import { describe, expect, it } from 'vitest'
import { HEARTBEAT_MS, MAX_KEPT_EVENTS, MAX_MISSED_HEARTBEATS, MAX_STREAMS } from '../src/http/event-stream.ts'
import { abandoned, halves, member, problemType, setUp } from './fake-node.ts'
import { ManualSystem } from './manual-system.ts'
import { data, reader } from './stream-reader.ts'

describe('watching a key', () => {
  it('sends the current value first, and then each change', async () => {
    const { call } = setUp()
    const put = (body: unknown) => call('/api/v1/kv/ring?codec=ringDesc', { method: 'PUT', body })
    const { 'i-1': first, 'i-2': second } = halves().ingesters
    await put({ ingesters: { 'i-1': first } })
    const response = await call('/api/v1/kv/ring/watch')
    expect(response.headers.get('content-type')).toBe('text/event-stream')
    const events = reader(response)
    expect(await events.next()).toBe('retry: 2000')
    const value = await events.next()
    expect(value).toMatch(/^event: value\nid: boot-a-1\n/)
    expect(Object.keys(data(value).value.ingesters)).toEqual(['i-1'])
    await put({ ingesters: { 'i-2': second } })
    const change = await events.next()
    expect(change).toMatch(/^event: change\nid: boot-a-2\n/)
    expect(data(change)).toMatchObject({ key: 'ring', codec: 'ringDesc', version: 2, deleted: false, origin: 'local' })
    expect(Object.keys(data(change).change.ingesters)).toEqual(['i-2'])
    expect(Object.keys(data(change).value.ingesters)).toEqual(['i-1', 'i-2'])
    await events.cancel()
  })

  it('waits for a key that does not exist yet', async () => {
    const { call } = setUp()
    const events = reader(await call('/api/v1/kv/ring/watch'))
    await events.next()
    const change = events.next()
    await call('/api/v1/kv/ring?codec=ringDesc', { method: 'PUT', body: halves() })
    expect(data(await change).version).toBe(1)
    await events.cancel()
  })

  it('closes the store watch when the client disconnects', async () => {
    const { call, node } = setUp()
    const events = reader(await call('/api/v1/kv/ring/watch'))
    await events.next()
    expect(node.kv.metrics().watchers).toBe(1)
    await events.cancel()
    expect(node.kv.metrics().watchers).toBe(0)
  })
})

describe('membership events', () => {
  it('include the member and the evidence for the status change', async () => {
    const { call, node } = setUp()
    const events = reader(await call('/api/v1/events'))
    await events.next()
    const event = events.next()
    await new Promise((resolve) => setImmediate(resolve))
    node.emit({
      type: 'suspect',
      member: member('node-2', { status: 'suspect' }),
      evidence: { source: 'gossip', accuser: 'node-3' },
    })
    const block = await event
    expect(block).toMatch(/^event: suspect\n/)
    expect(data(block)).toMatchObject({
      type: 'suspect',
      member: { name: 'node-2', state: 'suspect' },
      evidence: { source: 'gossip', accuser: 'node-3' },
    })
    await events.cancel()
  })
})

describe('a reconnecting event stream client', () => {
  const say = (number: number) => ({
    type: 'update' as const,
    member: member('node-2', { incarnation: number }),
    evidence: { source: 'gossip' as const },
  })
  const incarnation = (block: string | undefined) => data(block).member.incarnation

  it('resumes after the last event that it received', async () => {
    const { call, node } = setUp()
    const first = reader(await call('/api/v1/events'))
    await first.next()
    for (const number of [1, 2, 3]) node.emit(say(number))
    const id = /^id: (.+)$/m.exec((await first.next())!)![1]!
    await first.cancel()
    node.emit(say(4))
    const second = reader(await call('/api/v1/events', { headers: { 'last-event-id': id } }))
    await second.next()
    for (const number of [2, 3, 4]) expect(incarnation(await second.next())).toBe(number)
    node.emit(say(5))
    expect(incarnation(await second.next())).toBe(5)
    await second.cancel()
  })

  it('receives the number of lost events, followed by the buffered ones', async () => {
    const { call, node } = setUp()
    for (let number = 1; number <= 3 * MAX_KEPT_EVENTS; number++) {
      node.emit(say(number))
      if (number % 100 === 0) await new Promise((resolve) => setImmediate(resolve))
    }
    await new Promise((resolve) => setImmediate(resolve))
    const events = reader(await call('/api/v1/events', { headers: { 'last-event-id': 'boot-a-5' } }))
    await events.next()
    const lost = await events.next()
    expect(lost).toMatch(/^event: lost\n/)
    const { count } = data(lost)
    expect(count).toBeGreaterThan(MAX_KEPT_EVENTS / 2)
    expect(incarnation(await events.next())).toBe(5 + count + 1)
    await events.cancel()
  })

  it.each(['boot-z-2', 'boot-a-99', 'boot-a-', 'nonsense'])(
    'gets all events when its last ID, %s, is unknown',
    async (id) => {
      const { call, node } = setUp()
      node.emit(say(1))
      await new Promise((resolve) => setImmediate(resolve))
      const events = reader(await call('/api/v1/events', { headers: { 'last-event-id': id } }))
      await events.next()
      expect(data(await events.next())).toEqual({ count: null })
      expect(incarnation(await events.next())).toBe(1)
      await events.cancel()
    },
  )

  it('gets the value of a key again only if it has changed', async () => {
    const { call } = setUp()
    const put = () => call('/api/v1/kv/ring?codec=ringDesc', { method: 'PUT', body: abandoned() })
    await put()
    const known = reader(await call('/api/v1/kv/ring/watch', { headers: { 'last-event-id': 'boot-a-1' } }))
    const stale = reader(await call('/api/v1/kv/ring/watch', { headers: { 'last-event-id': 'boot-a-0' } }))
    await known.next()
    await stale.next()
    expect(await stale.next()).toMatch(/^event: value\nid: boot-a-1\n/)
    const change = known.next()
    await call('/api/v1/kv/ring', { method: 'DELETE' })
    expect(await change).toMatch(/^event: change\nid: boot-a-2\n/)
    await known.cancel()
    await stale.cancel()
  })
})

describe('an event stream', () => {
  it('counts towards the open stream limit until it ends', async () => {
    const { call } = setUp()
    const open = []
    for (let count = 0; count < MAX_STREAMS; count++) open.push(await call('/api/v1/events'))
    const refused = await call('/api/v1/events')
    expect([refused.status, await problemType(refused)]).toEqual([503, 'too-many-streams'])
    await open[0]!.body!.cancel()
    expect((await call('/api/v1/events')).status).toBe(200)
  })

  it('does not count towards the open stream limit for a HEAD request', async () => {
    const { call } = setUp()
    for (let count = 0; count < MAX_STREAMS + 1; count++)
      expect((await call('/api/v1/events', { method: 'HEAD' })).status).toBe(200)
    expect((await call('/api/v1/events')).status).toBe(200)
  })

  it('is closed when its client reads nothing for a minute', async () => {
    const system = new ManualSystem()
    const { call } = setUp({ system })
    const stalled = reader(await call('/api/v1/events'))
    for (let count = 1; count < MAX_STREAMS; count++) await call('/api/v1/events')
    expect((await call('/api/v1/events')).status).toBe(503)
    for (let count = 0; count < MAX_MISSED_HEARTBEATS; count++) system.pass(HEARTBEAT_MS)
    expect((await call('/api/v1/events')).status).toBe(200)
    expect([await stalled.next(), await stalled.next()]).toEqual(['retry: 2000', undefined])
  })

  it('is closed when the node leaves, and new streams are rejected', async () => {
    const { call, admin } = setUp()
    const events = reader(await call('/api/v1/events'))
    await events.next()
    const end = events.next()
    admin.close()
    expect(await end).toBeUndefined()
    expect((await call('/api/v1/events')).status).toBe(503)
  })

  it('sends heartbeats, but not to a slow reader', async () => {
    const system = new ManualSystem()
    const tickAll = () => system.pass(HEARTBEAT_MS)
    const { call } = setUp({ system })
    const events = reader(await call('/api/v1/events'))
    // The client has not read yet, so the first chunk still fills the buffer.
    for (let count = 1; count < MAX_MISSED_HEARTBEATS; count++) tickAll()
    expect(await events.next()).toBe('retry: 2000')
    let beats = 0
    const beat = events.next().finally(() => beats++)
    await new Promise((resolve) => setImmediate(resolve))
    expect(beats).toBe(0)
    tickAll()
    expect(await beat).toBe(': alive')
    await events.cancel()
    expect(system.running).toBe(0)
  })
})
