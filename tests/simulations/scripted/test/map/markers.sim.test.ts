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
    expect(await without([a], () => c.map.get('key'))).toBeUndefined()
  })

  it('does not return through a caller that was paused in the middle of a call', async () => {
    const { simulation, a, finish, wait } = await startTrio()
    const caller = new Member(simulation, 'caller')
    await finish(caller.start(false))
    await finish(caller.map.set('key', 'value'))
    await wait(100)
    const extended = caller.map.expire('key', Infinity).catch(() => false)
    // Its requests have been sent, and no response has arrived.
    await wait(0.3)
    caller.process.pause(MARKERS_GONE_MS)
    await wait(100)
    await finish(a.map.delete('key'))
    await wait(MARKERS_GONE_MS - 1000)
    expect(a.map.metrics().markers).toBe(0)
    await finish(extended)
    expect(await finish(a.map.get('key'))).toBeUndefined()
  })

  it('does not return through a link that delivers a write after minutes', async () => {
    const { simulation, a, b, c, finish, wait, without } = await startTrio()
    const caller = new Member(simulation, 'caller')
    await finish(caller.start(false))
    await finish(caller.map.set('key', 'first'))
    await wait(100)
    // The link breaks between the two requests of the call.
    const written = caller.map.set('key', 'value')
    await wait(0.3)
    simulation.network.cut(caller.host.address, c.host.address, 'both')
    await finish(written)
    await finish(a.map.delete('key'))
    await wait(MARKERS_GONE_MS)
    expect(c.map.metrics().markers).toBe(0)
    simulation.network.heal(caller.host.address, c.host.address, 'both')
    await wait(130_000)
    expect(await without([a], () => b.map.get('key'))).toBeUndefined()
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
    await without([c], () => a.map.set('key', 'new'))
    expect(await without([a], () => b.map.get('key'))).toBe('new')
  })
})
