// Goal: a replicated map removes the marker of a deletion only when nothing depends on it.
import { describe, expect, it } from 'vitest'
import { Member, startTrio } from './trio.ts'

/** Longer than a marker stays once all replicas have it. */
const MARKERS_GONE_MS = 150_000

describe('a deleted value', () => {
  it('does not return from a replica that was stopped for minutes', async () => {
    const { a, c, finish, wait, without } = await startTrio()
    await finish(a.map.set('key', 'value'))
    await wait(100)
    c.crash()
    await finish(a.map.delete('key'))
    await wait(MARKERS_GONE_MS)
    await finish(c.start())
    expect(await without([a], () => c.map.get('key'))).toBeUndefined()
  })

  it('does not return through a write that reaches a replica late', async () => {
    const { a, c, finish, wait, without } = await startTrio()
    const gate = Promise.withResolvers<void>()
    c.holdBack = ({ value }) => value !== null && gate.promise
    await finish(a.map.set('key', 'value'))
    await finish(a.map.delete('key'))
    await wait(25_000)
    gate.resolve()
    await wait(100)
    expect(await without([a], () => c.map.get('key'))).toBeUndefined()
  })

  it('is not written by a call that was frozen after its responses had arrived', async () => {
    const { simulation, finish, wait } = await startTrio()
    const caller = new Member(simulation, 'caller')
    await finish(caller.start(false))
    await finish(caller.map.set('key', 'value'))
    const extended = caller.map.expire('key', Infinity).catch((error: unknown) => error)
    await wait(0.3)
    // No timer fires before the responses are handled, unlike after a pause.
    caller.frozenMs = MARKERS_GONE_MS
    expect(await finish(extended)).toMatchObject({ code: 'TIMED_OUT' })
  })
})

describe('a marker', () => {
  it('does not swallow a later value on the last replica that has it', async () => {
    const { a, b, c, finish, wait, without } = await startTrio()
    await finish(a.map.set('key', 'old'))
    await finish(a.map.delete('key'))
    await wait(MARKERS_GONE_MS / 2)
    // The delay begins again with each process.
    c.crash()
    await finish(c.start())
    await wait(MARKERS_GONE_MS / 2)
    expect([a, b, c].map(({ map }) => map.metrics().markers)).toEqual([0, 0, 1])
    await without([c], () => b.map.set('key', 'new'))
    expect(await without([a], () => b.map.get('key'))).toBe('new')
  })
})
