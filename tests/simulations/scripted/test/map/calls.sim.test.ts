// Goal: the calls of a replicated map keep their order and their deadlines when replicas miss or delay requests.
import { describe, expect, it } from 'vitest'
import { startTrio } from './trio.ts'

const DAY_MS = 86_400_000
const noQuorum = { code: 'NO_QUORUM' }

describe('a replicated map', () => {
  it('keeps a key although one of two clocks is ahead', async () => {
    const { a, b, c, finish, without } = await startTrio()
    await finish(a.map.set('key', 'value', { ttlMs: 60_000 }))
    b.host.jumpClock(DAY_MS)
    expect(await without([c], () => a.map.get('key'))).toBe('value')
  })

  it('keeps a key that was set while one of two clocks was behind', async () => {
    const { a, b, c, finish, without } = await startTrio()
    b.host.jumpClock(-DAY_MS)
    await without([c], () => a.map.set('key', 'value', { ttlMs: 60_000 }))
    b.host.jumpClock(DAY_MS)
    expect(await finish(a.map.get('key'))).toBe('value')
  })

  it.each([DAY_MS, -DAY_MS])('expires keys in time although one of three clocks is %i ms off', async (offsetMs) => {
    const { a, b, c, finish, wait } = await startTrio()
    b.host.jumpClock(offsetMs)
    const calls = [a, b, c].flatMap(({ map }, at) => [0, 1, 2].map((each) => [map, `key-${at}-${each}`] as const))
    for (const [map, key] of calls) await finish(map.set(key, 'value', { ttlMs: 10_000 }))
    for (const [map, key] of calls) expect(await finish(map.get(key))).toBe('value')
    await wait(11_000)
    for (const [map, key] of calls) expect(await finish(map.get(key))).toBeUndefined()
  })

  it.each([undefined, 'later'])("lets no failed set undo its member's next write, of %s", async (later) => {
    const { a, b, c, without } = await startTrio()
    // A random number decides between equal counters, so one key could pass by chance.
    for (const key of ['1', '2', '3', '4', '5', '6', '7', '8']) {
      await expect(without([a, c], () => a.map.set(key, 'failed'), ['merge'])).rejects.toMatchObject(noQuorum)
      await without([b], () => (later ? a.map.set(key, later) : a.map.delete(key)))
      expect(await without([a], () => c.map.get(key))).toBe(later)
    }
  })

  it('returns no older value after a read has found a write that failed', async () => {
    const { a, b, c, finish, without } = await startTrio()
    await finish(a.map.set('key', 'old'))
    await expect(without([b, c], () => a.map.set('key', 'new'), ['merge'])).rejects.toMatchObject(noQuorum)
    expect(await without([c], () => a.map.get('key'))).toBe('new')
    expect(await without([a], () => c.map.get('key'))).toBe('new')
  })

  it('completes a deletion that failed when it is repeated', async () => {
    const { a, b, c, finish, without } = await startTrio()
    await finish(a.map.set('key', 'value'))
    await expect(without([b, c], () => a.map.delete('key'), ['merge'])).rejects.toMatchObject(noQuorum)
    await without([c], () => a.map.delete('key'))
    expect(await without([a], () => c.map.get('key'))).toBeUndefined()
  })

  it('does not find a key again that a listing has missed because of a deletion that failed', async () => {
    const { a, b, c, without } = await startTrio()
    await without([c], () => a.map.set('key', 'value'))
    await expect(without([b, c], () => a.map.delete('key'), ['merge'])).rejects.toMatchObject(noQuorum)
    expect(await without([b], () => Array.fromAsync(a.map.entries()))).toEqual([])
    expect(await without([a], () => c.map.get('key'))).toBeUndefined()
  })

  it('rejects a write that two of three disks cannot commit', async () => {
    const { a, b, c, finish } = await startTrio()
    b.failCommits()
    c.failCommits()
    expect(await finish(a.map.set('key', 'value').catch((error: unknown) => error))).toMatchObject(noQuorum)
  })

  it('does not extend a key that has expired', async () => {
    const { a, b, finish, wait } = await startTrio()
    await finish(a.map.set('key', 'value', { ttlMs: 1000 }))
    await wait(2000)
    expect(await finish(b.map.expire('key', DAY_MS))).toBe(false)
    expect(await finish(a.map.get('key'))).toBeUndefined()
  })

  it('does not undo a deletion with an extension that began before it', async () => {
    const { a, b, c, finish, wait } = await startTrio()
    // A random number decides between concurrent versions, so one key could pass by chance.
    const keys = Array.from({ length: 16 }, (_, at) => `key-${at}`)
    await finish(Promise.all(keys.map((key) => a.map.set(key, 'value'))))
    const gate = Promise.withResolvers<void>()
    for (const member of [a, b, c]) member.holdBack = ({ extension }) => extension > 0 && gate.promise
    for (const key of keys) {
      void a.map.expire(key, DAY_MS)
      await wait(20)
      await finish(b.map.delete(key))
    }
    gate.resolve()
    await wait(100)
    expect(await finish(Array.fromAsync(c.map.entries()))).toEqual([])
  })

  it('keeps an extension that arrives after the old deadline', async () => {
    const { a, b, c, finish, wait } = await startTrio()
    await finish(a.map.set('key', 'value', { ttlMs: 500 }))
    const gate = Promise.withResolvers<void>()
    for (const member of [a, b, c]) member.holdBack = ({ extension }) => extension > 0 && gate.promise
    const extended = a.map.expire('key', DAY_MS)
    await wait(1000)
    await finish(b.map.get('key'))
    gate.resolve()
    expect(await finish(extended)).toBe(true)
    expect(await finish(b.map.get('key'))).toBe('value')
  })

  it('keeps a key whose extension one replica has missed', async () => {
    const { a, c, finish, wait } = await startTrio()
    await finish(a.map.set('key', 'value', { ttlMs: 1000 }))
    await wait(100)
    c.failCommits()
    await finish(a.map.expire('key', DAY_MS))
    await wait(50_000)
    expect(await finish(a.map.get('key'))).toBe('value')
  })
})
