// Tests versions, conditional requests and backups while keys expire, are deleted and are created again.
import { counter, KvStore, lastWriterMap, orSet, register } from '@hearsay/kv'
import { growOnlySet } from '@hearsay/kv/test/grow-only-set.ts'
import { VirtualSystem } from '@hearsay/kv/test/virtual-system.ts'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createAdmin } from '../src/admin.ts'
import { apiToken, caller, FakeNode, halves } from './fake-node.ts'

const HOUR_MS = 3_600_000
let system: VirtualSystem

beforeEach(() => {
  system = new VirtualSystem()
  vi.spyOn(Date, 'now').mockImplementation(() => system.wallNow())
})
afterEach(() => vi.restoreAllMocks())

function start(writer = 'a') {
  const node = new FakeNode()
  const kv = new KvStore({ system, writer, types: [node.kv.type('ringDesc')!] })
  const call = caller(createAdmin(Object.assign(node, { kv, bootId: writer }), { apiToken }))
  const put = (body: unknown, headers = {}) => call(`${url}?codec=hearsay.register`, { method: 'PUT', body, headers })
  const backUp = async () => (await call('/api/v1/backup')).text()
  const restore = (body: unknown) => call('/api/v1/restore', { method: 'POST', body })
  return { kv, call, put, backUp, restore }
}

const url = '/api/v1/kv/k'

describe.each(['expired', 'deleted', 'cleared'])('after a key was %s and purged', (end) => {
  async function purged() {
    const member = start()
    await member.put({ value: 'old', ...(end === 'expired' && { ttlMs: 1000 }) })
    const etag = (await member.call(url)).headers.get('etag')!
    const { version } = member.kv.entry('k')!
    if (end === 'deleted') await member.call(url, { method: 'DELETE' })
    if (end === 'cleared') await member.put({ deleted: true })
    await system.advance(HOUR_MS)
    expect(member.kv.metrics().storeCount).toBe(0)
    return { ...member, etag, version }
  }

  it('its tag and its version do not match a new value', async () => {
    const { kv, call, put, etag, version } = await purged()
    await put({ value: 'new' })
    expect((await call(url, { headers: { 'if-none-match': etag } })).status).toBe(200)
    expect((await put({ value: 'stale' }, { 'if-match': etag })).status).toBe(412)
    expect((await call(url, { method: 'DELETE', headers: { 'if-match': etag } })).status).toBe(412)
    const stale = kv.cas('k', register, (state) => state?.set('stale'), { expectVersion: version })
    await expect(stale).rejects.toMatchObject({ code: 'PRECONDITION_FAILED' })
  })

  it('a watch that resumes learns that the value is gone', async () => {
    const { call, etag } = await purged()
    const response = await call(`${url}/watch`, { headers: { 'last-event-id': JSON.parse(etag) } })
    let text = ''
    for await (const chunk of response.body!) {
      text += Buffer.from(chunk).toString()
      if (text.includes('data:')) break
    }
    expect(text).toContain('"deleted":true')
  })
})

it('a version does not match in a restarted store, or on another member', async () => {
  const first = start('a')
  await first.put({ value: 1 })
  const expectVersion = first.kv.entry('k')!.version
  await first.put({ value: 2 })
  const restarted = start('a-again')
  restarted.kv.restore(first.kv.snapshot())
  const other = start('b')
  await other.put({ value: 3 })
  for (const { kv } of [restarted, other])
    await expect(kv.cas('k', register, (state) => state?.set(0), { expectVersion })).rejects.toMatchObject({
      code: 'PRECONDITION_FAILED',
    })
})

it('each expiry of an entry has its own version, also if the timer is late', async () => {
  const { kv } = start()
  await kv.update('k', lastWriterMap, (map) =>
    map.set('a', 1, { ttlMs: 1000 }).set('b', 1, { ttlMs: 2000 }).set('c', 1),
  )
  const startMs = system.wallNow()
  const clock = vi.spyOn(system, 'wallNow')
  const versions = [0, 1000, 2000].map((ms) => {
    clock.mockReturnValue((startMs + ms) as typeof startMs)
    return kv.entry('k')!.version
  })
  expect(new Set(versions).size).toBe(3)
  const result = await kv.cas('k', lastWriterMap, (map) => map?.set('d', 1), { expectVersion: versions[2] })
  expect(result.version).toBeGreaterThan(versions[2]!)
})

describe('a restore', () => {
  const rich = { at: new Date(5), bytes: Uint8Array.of(1), big: 2n ** 60n, text: 'Zoë' }

  async function filled() {
    const member = start()
    const { kv } = member
    await kv.update('r', register, (state) => state.set(rich, { ttlMs: 5 * HOUR_MS }))
    await kv.update('m', lastWriterMap, (map) => map.set('a', rich).set('b', 2, { ttlMs: 5 * HOUR_MS }))
    await kv.update('s', orSet, (set) => set.add(rich).add('b', { ttlMs: 5 * HOUR_MS }))
    await kv.update('c', counter, (count) => count.add(7, { ttlMs: 5 * HOUR_MS }))
    return { ...member, saved: await member.backUp(), deadline: system.wallNow() + 5 * HOUR_MS }
  }

  const contents = (kv: KvStore) => [
    kv.get('r', register)?.value,
    Object.fromEntries(kv.get('m', lastWriterMap) ?? []),
    new Set(kv.get('s', orSet)),
    kv.get('c', counter)?.value,
  ]
  const original = [rich, { a: rich, b: 2 }, new Set([rich, 'b']), 7]

  const changes: Readonly<Record<string, (kv: KvStore) => Promise<unknown>>> = {
    nothing: async () => {},
    async overwrites(kv) {
      await kv.update('r', register, (state) => state.set(1))
      await kv.update('m', lastWriterMap, (map) => map.delete('a').set('b', 2).set('c', 3))
      await kv.update('s', orSet, (set) => set.delete(rich).add('b').add('c'))
      await kv.update('c', counter, (count) => count.add(5, { ttlMs: 9 * HOUR_MS }))
    },
    deletions: (kv) => Promise.all(['r', 'm', 's', 'c'].map((key) => kv.delete(key))),
    async 'other types'(kv) {
      await changes.deletions!(kv)
      for (const key of ['m', 's', 'c']) await kv.update(key, register, (state) => state.set(1))
      await kv.update('r', counter, (count) => count.add(1))
    },
  }

  it.each(Object.keys(changes).flatMap((name) => [0, HOUR_MS].map((waitMs) => [name, waitMs] as const)))(
    'undoes %s after %i ms on every member, and keeps the deadlines',
    async (name, waitMs) => {
      const { kv, saved, restore, deadline } = await filled()
      const peer = start('b').kv
      const exchange = async () => {
        for (const [from, to] of [
          [kv, peer],
          [peer, kv],
        ] as const) {
          to.delegate().mergeRemoteState(from.delegate().localState(false), false, { from: 'peer', channel: 'stream' })
          await system.settle()
        }
      }
      await changes[name]!(kv)
      await kv.update('later', register, (state) => state.set(1))
      await exchange()
      await system.advance(waitMs)
      for (const _ of ['once', 'again']) {
        expect(await (await restore(saved)).json()).toEqual({ restored: 4, expired: 0 })
        await exchange()
        expect([kv, peer].map(contents)).toEqual([original, original])
      }
      await system.advance(deadline - system.wallNow() - 1)
      expect(contents(peer)).toEqual(original)
      await system.advance(1)
      expect(contents(peer)).toEqual([undefined, { a: rich }, new Set([rich]), undefined])
      expect(kv.get('later', register)?.value).toBe(1)
    },
  )

  it('fills an empty store, without what has expired', async () => {
    const { saved } = await filled()
    const [early, late] = [start('b'), start('c')]
    await early.restore(saved)
    expect(contents(early.kv)).toEqual(original)
    await system.advance(6 * HOUR_MS)
    expect(await (await late.restore(saved)).json()).toEqual({ restored: 2, expired: 2 })
    expect(contents(late.kv)).toEqual([undefined, { a: rich }, new Set([rich]), undefined])
  })

  it.each<[string, (saved: string) => string]>([
    ['is truncated', (saved) => saved.slice(0, -2)],
    ['has another format', (saved) => saved.replace('backup-1', 'backup-2')],
    ['has an unknown codec', (saved) => saved.replace('hearsay.orSet', 'other')],
    ['has an unknown field', (saved) => saved.replace('"additions"', '"addition"')],
    ['has a key twice', (saved) => saved.replace('"s":', '"m":')],
    ['has published state', (saved) => saved.replace('"s":', '"hearsay/published/s":')],
  ])('stores nothing if the backup %s', async (_, damage) => {
    const { kv, restore } = start('b')
    expect([(await restore(damage((await filled()).saved))).status, kv.keys()]).toEqual([400, []])
  })
})

it('a value of a custom type is restored, unless its merge would keep later entries', async () => {
  const [a, b] = [start('a'), start('b')]
  for (const { kv } of [a, b]) kv.declare(growOnlySet)
  await a.kv.mergeIn('k', growOnlySet, ['x'])
  const saved = await a.backUp()
  expect([(await b.restore(saved)).status, b.kv.get('k')]).toEqual([200, ['x']])
  await b.kv.mergeIn('k', growOnlySet, ['y'])
  expect((await b.restore(saved)).status).toBe(409)
  const replaced = await b.call(url, { method: 'PUT', body: ['x', 'z'], headers: { 'if-match': '*' } })
  expect([replaced.status, b.kv.get('k')]).toEqual([409, ['x', 'y']])
})

it('a backup omits rings, published state and deleted keys', async () => {
  const { kv, call, put, backUp } = start()
  expect((await call('/api/v1/kv/ring?codec=ringDesc', { method: 'PUT', body: halves() })).status).toBe(201)
  for (const key of ['hearsay/published/load', 'gone']) await kv.update(key, lastWriterMap, (map) => map.set('a', 1))
  await kv.delete('gone')
  await put({ value: 1 })
  expect(Object.keys(JSON.parse(await backUp()).keys)).toEqual(['k'])
})
