// Goal: each call does what its documentation says, and bad input gets an error with a code. Method: whole nodes on
// virtual time. `npm run simulate -- map` checks the guarantees under faults.
import { createAdmin } from '@hearsay/admin'
import { expect, it } from 'vitest'
import { replicatedMap } from '../src/index.ts'
import { keysUpTo, mapsOf } from './maps.ts'

it.each([1, 2, 3])('sets, gets and deletes plain data with %i members', async (count) => {
  const { map, other, run } = await mapsOf(count)
  for (const value of [null, false, 0, '', 'text', { list: [1, { a: 'é' }], bytes: new Uint8Array([1, 2]) }]) {
    await run(map.set('a\0b/😀', value))
    expect(await run(other.get('a\0b/😀'))).toEqual(value)
  }
  expect(await run(other.get('a'))).toBeUndefined()
  await run(other.delete('a\0b/😀'))
  expect(await run(map.get('a\0b/😀'))).toBeUndefined()
})

it('expires a key, and changes the deadline only of one that exists', async () => {
  const { cluster, map, other, run } = await mapsOf(3)
  for (const key of ['short', 'extended', 'kept', 'replaced']) await run(map.set(key, key, { ttlMs: 10_000 }))
  expect(await run(other.expire('extended', 100_000))).toBe(true)
  expect(await run(other.expire('kept', Number.POSITIVE_INFINITY))).toBe(true)
  await run(other.set('replaced', 'new'))
  await cluster.wait(11_000)
  expect(await run(other.expire('short', 100_000))).toBe(false)
  expect(await run(other.expire('unknown', 100_000))).toBe(false)
  const all = async () => Object.fromEntries(await run(Array.fromAsync(map.entries())))
  expect(await all()).toEqual({ extended: 'extended', kept: 'kept', replaced: 'new' })
  await cluster.wait(90_000)
  expect(await all()).toEqual({ kept: 'kept', replaced: 'new' })
})

it('applies the calls of one member to a key in their order, and copies the value at the call', async () => {
  const { map, run } = await mapsOf(3)
  const value = { count: 0 }
  const calls = []
  for (; value.count < 20; value.count++) calls.push(map.set('a', value), map.set('b', value), map.delete('b'))
  expect(await run(Promise.all([map.get('a'), map.get('b')]))).toEqual([{ count: 19 }, undefined])
  await run(Promise.all(calls))
})

it('finishes the writes in flight before its member leaves', async () => {
  const { cluster, members, other, run } = await mapsOf(3)
  const { node } = await cluster.start('job', members[0])
  const map = await run(replicatedMap(node, 'map', { holdsData: false }))
  const writes = keysUpTo(200).map((value) => map.set('key', value))
  await run(Promise.all([node.leave(), ...writes]))
  expect(await run(other.get('key'))).toBe('key-199')
  expect(map.metrics()).toEqual({ entries: 0, markers: 0, bytes: 0, maxBytes: 0 })
})

it('divides the keys among five members, lists each once across pages, and clears them', async () => {
  const { cluster, maps, map, other, run } = await mapsOf(5)
  const keys = keysUpTo(1100)
  await run(Promise.all(keys.map((key) => map.set(key, key))))
  await cluster.wait(100)
  const counts = maps.map((each) => each.metrics().entries)
  expect(counts.reduce((a, b) => a + b)).toBe(3 * keys.length)
  expect(Math.max(...counts)).toBeGreaterThan(512)
  expect(Math.max(...counts)).toBeLessThan(0.8 * keys.length)
  expect((await run(Array.fromAsync(other.entries()))).sort()).toEqual(keys.map((key) => [key, key]).sort())
  await run(other.clear())
  expect(await run(Array.fromAsync(map.entries()))).toEqual([])
})

it.each([1, 4])('frees the memory of deleted and expired keys with %i members', async (count) => {
  const { cluster, maps, map, run } = await mapsOf(count)
  await run(Promise.all(keysUpTo(40).map((key, at) => map.set(key, 'value', at % 2 ? { ttlMs: 1000 } : {}))))
  await run(Promise.all(keysUpTo(40).map((key, at) => at % 2 === 0 && map.delete(key))))
  expect(map.metrics().markers).toBeGreaterThan(0)
  await cluster.wait(200_000)
  for (const each of maps) expect(each.metrics()).toMatchObject({ entries: 0, markers: 0, bytes: 0 })
})

it('refuses to grow beyond maxBytes, but replaces, extends and deletes', async () => {
  const { map, other, run } = await mapsOf(3, { maxBytes: 2500 })
  const value = 'x'.repeat(1000)
  for (const key of ['a', 'b']) await run(map.set(key, value))
  await expect(run(map.set('c', value))).rejects.toMatchObject({
    code: 'MAP_FULL',
    message: expect.stringContaining('raise maxBytes'),
  })
  expect(await run(other.get('c'))).toBeUndefined()
  await run(map.set('a', 'y'.repeat(1000)))
  expect(await run(map.expire('b', 1000))).toBe(true)
  await run(map.delete('a'))
  await run(map.set('c', value))
})

it('takes the keys of a member that leaves, although that exceeds maxBytes', async () => {
  const { members, map, run } = await mapsOf(4, { maxBytes: 100_000 })
  const keys = keysUpTo(105)
  for (const key of keys) await run(map.set(key, 'x'.repeat(950)))
  await run(members[3]!.node.leave())
  expect(map.metrics()).toMatchObject({ entries: keys.length })
  expect(map.metrics().bytes).toBeGreaterThan(100_000)
})

it('stores the input of a schema, and returns its output', async () => {
  const { members, run } = await mapsOf(1)
  const { node } = members[0]!
  const validate = async (value: unknown, { count } = Object(value)) =>
    typeof count === 'string' ? { value: { count: Number(count) } } : { issues: [{ message: 'no text' }] }
  const schema = { '~standard': { version: 1, vendor: 'test', validate } } as const
  const map = await run(replicatedMap(node, 'checked', { schema }))
  await run(map.set('a', { count: '7' }))
  await expect(run(map.set('a', { count: 8 } as never))).rejects.toMatchObject({ code: 'VALUE_INVALID' })
  expect(await run(map.get('a'))).toEqual({ count: 7 })
  const unchecked = await run(replicatedMap(node, 'checked', { holdsData: false }))
  await run(unchecked.set('a', 'other'))
  await expect(run(map.get('a'))).rejects.toMatchObject({ code: 'VALUE_INVALID' })
})

it('rejects invalid calls with a code, and changes nothing', async () => {
  const { members, map, run } = await mapsOf(1)
  const any = map as Record<string, (...args: unknown[]) => Promise<unknown>> & typeof map
  const open = (...args: unknown[]) => (replicatedMap as (...all: unknown[]) => Promise<unknown>)(...args)
  const { node } = members[0]!
  const cases = {
    INVALID_ARGUMENT: [
      ...['', 7, undefined, '\ud800', 'k'.repeat(1025)].map((key) => () => map.set(key as string, 1)),
      ...[1000, { ttl: 1 }, { ttlMs: -1 }, { ttlMs: Number.NaN }, { ttlMs: '1' }].map(
        (options) => () => map.set('a', 1, options as never),
      ),
      () => any.expire('a', { ttlMs: 1 } as never),
      () => map.get('a', { timeoutMs: 1 } as never),
    ],
    VALUE_INVALID: [undefined, () => {}, new Map()].map((value) => () => map.set('a', value)),
    VALUE_TOO_LARGE: [() => map.set('a', 'x'.repeat(2 ** 20))],
    CONFIG_INVALID: [
      () => open(node, 'map'),
      () => open(node, 'a/b'),
      () => open(Promise.resolve(node), 'other'),
      () => open(node, 'other', { maxByte: 1 }),
      () => open(node, 'other', { storage: 'file' }),
    ],
  }
  for (const [code, calls] of Object.entries(cases))
    for (const call of calls) await expect(run(call()), String(call)).rejects.toMatchObject({ code })
  await expect(run(map.set('a', 1, { signal: AbortSignal.abort('stop') }))).rejects.toBe('stop')
  expect(await run(Array.fromAsync(map.entries()))).toEqual([])
})

it('shows entries, markers and bytes as Prometheus metrics', async () => {
  const { members, map, run } = await mapsOf(1, { maxBytes: 5000 })
  await run(Promise.all([map.set('a', true), map.set('b', true), map.set('c', true), map.delete('c')]))
  const admin = createAdmin(members[0]!.node, { apiToken: 'token' })
  const request = new Request('http://localhost/metrics', { headers: { authorization: 'Bearer token' } })
  const text = await (await run(Promise.resolve(admin.fetch(request)))).text()
  admin.close()
  expect(text.match(/^hearsay_map_.*/gm)).toEqual([
    'hearsay_map_entries{name="map"} 2',
    'hearsay_map_markers{name="map"} 1',
    `hearsay_map_bytes{name="map"} ${3 * (64 + 1) + 2}`,
    'hearsay_map_max_bytes{name="map"} 5000',
  ])
})

it('causes no unhandled rejection for calls that are aborted or closed, and rejects later ones', async () => {
  const { cluster, members, map, run } = await mapsOf(3)
  const stop = new AbortController()
  const callsWith = (options: { signal?: AbortSignal }) =>
    ['a', 'a', 'b'].flatMap((key) => [map.set(key, 1, options), map.get(key, options), map.clear(options)])
  const aborted = callsWith({ signal: stop.signal })
  stop.abort('stop')
  const closed = callsWith({})
  await run(members[0]!.node.close())
  await cluster.wait(1000)
  await new Promise((resolve) => setImmediate(resolve))
  for (const call of aborted) await expect(call).rejects.toBe('stop')
  for (const call of [...closed, map.get('a')]) await expect(call).rejects.toMatchObject({ code: 'CLOSED' })
})

it('counts the pages that values of half a page waste', async () => {
  const { map, run } = await mapsOf(1, { maxBytes: 8 * 2 ** 20 })
  const fill = async () => {
    for (const key of keysUpTo(4000)) await map.set(key, 'x'.repeat(2100))
  }
  await expect(run(fill())).rejects.toMatchObject({ code: 'MAP_FULL' })
  expect(map.metrics().entries * 4096).toBeLessThan(1.4 * 8 * 2 ** 20)
})

it('rejects with MAP_FULL in a burst, whose writes have all found free space', async () => {
  const { map, run } = await mapsOf(3, { maxBytes: 10_000 })
  const results = await run(Promise.allSettled(keysUpTo(40).map((key) => map.set(key, 'x'.repeat(1000)))))
  expect(new Set(results.map((result) => Object(result).reason?.code))).toEqual(new Set([undefined, 'MAP_FULL']))
})

it('ends expired keys with a few requests for each page, and not for each key', async () => {
  const { cluster, members, maps, map, run } = await mapsOf(3)
  await run(Promise.all(keysUpTo(600).map((key) => map.set(key, 'value', { ttlMs: 1000 }))))
  const requestCount = () => members.reduce((sum, { node }) => sum + node.metrics().messaging.requestsSent, 0)
  const before = requestCount()
  await cluster.wait(50_000)
  expect(maps.map((each) => each.metrics().entries)).toEqual([0, 0, 0])
  expect(requestCount() - before).toBeLessThan(150)
})
