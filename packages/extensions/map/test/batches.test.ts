// The calls of one turn share their requests, and nothing else.
import { expect, it } from 'vitest'
import { keysUpTo, mapsOf } from './maps.ts'

it('sends the calls of one turn in one request to each replica that they need', async () => {
  const { members, map, run } = await mapsOf(3)
  const keys = keysUpTo(100)
  async function requestsOf(calls: () => Promise<unknown>[]) {
    const sent = () => members[0]!.node.metrics().messaging.requestsSent
    const before = sent()
    await run(Promise.all(calls()))
    return sent() - before
  }
  await run(map.get('first'))
  expect(await requestsOf(() => keys.map((key) => map.set(key, key)))).toBeLessThanOrEqual(2 + 3)
  expect(await requestsOf(() => keys.map((key) => map.get(key)))).toBeLessThanOrEqual(2)
})

it('gives each of many concurrent reads its own value, in a ring where replicas differ by key', async () => {
  const { map, other, run } = await mapsOf(6)
  const keys = keysUpTo(700)
  const expected = keys.map((key, at) => (at % 3 === 0 ? undefined : key))
  await run(Promise.all(expected.map((key) => key && map.set(key, key))))
  expect(await run(Promise.all(keys.map((key) => other.get(key))))).toEqual(expected)
})

it('reads and writes at once more large values than fit into a request', async () => {
  const { map, other, run } = await mapsOf(3)
  const keys = keysUpTo(20)
  const valueAt = (key: string) => key.padEnd(1_000_000, 'x')
  await run(Promise.all(keys.map((key) => map.set(key, valueAt(key)))))
  const values = await run(Promise.all(['missing', ...keys].map((key) => other.get(key))))
  expect(values.map((value, at) => value === (at === 0 ? undefined : valueAt(keys[at - 1]!)))).not.toContain(false)
})

it('fails no call in a burst of large values that exceeds the send queue', async () => {
  const { map, other, run } = await mapsOf(2)
  const value = new Uint8Array(1_000_000)
  const keys = keysUpTo(80)
  await run(Promise.all(keys.flatMap((key) => [map.set(key, value), map.set(`small ${key}`, 1)])))
  const lengthOf = async (key: string) => Object(await other.get(key)).length
  expect(await run(Promise.all(keys.map(lengthOf)))).toEqual(keys.map(() => value.length))
})

it('deletes and extends keys in the same turn in which other writes overfill the members', async () => {
  const { map, maps, run } = await mapsOf(3, { maxBytes: 10_000 })
  await run(Promise.all([map.set('deleted', 1), map.set('extended', 2)]))
  const writes = Promise.allSettled(keysUpTo(40).map((key, at) => maps[at % 3]!.set(key, 'x'.repeat(1000))))
  expect(await run(Promise.all([map.delete('deleted'), map.expire('extended', 1000)]))).toEqual([undefined, true])
  expect((await run(writes)).map(({ status }) => status)).toContain('rejected')
})

it('accepts only as many writes of one turn as fit together', async () => {
  const { map, run } = await mapsOf(3, { maxBytes: 10_000 })
  const keys = keysUpTo(40)
  const writes = await run(Promise.allSettled(keys.map((key) => map.set(key, 'x'.repeat(1000)))))
  const values = await run(Promise.all(keys.map((key) => map.get(key))))
  expect(values.map(Boolean)).toEqual(writes.map(({ status }) => status === 'fulfilled'))
  expect(map.metrics().bytes).toBeGreaterThan(8000)
  expect(map.metrics().bytes).toBeLessThanOrEqual(10_000)
})

it('aborts one call without the others of its turn', async () => {
  const { map, run } = await mapsOf(3)
  const aborted = new AbortController()
  const calls = Promise.allSettled([map.set('a', 1, { signal: aborted.signal }), map.set('b', 2)])
  aborted.abort()
  expect((await run(calls)).map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
  expect(await run(Promise.all([map.get('a'), map.get('b')]))).toEqual([undefined, 2])
})
