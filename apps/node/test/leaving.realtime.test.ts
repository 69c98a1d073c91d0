// Goal: leaving flushes the last changes, removes the instance from its rings, is bounded in time, and always closes
// the node.
import { setTimeout as sleep } from 'node:timers/promises'
import { lastWriterMap, register } from '@hearsay/kv'
import { RingError } from '@hearsay/ring'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { cluster, soon, start, statuses } from './nodes.ts'

const numbers = lastWriterMap<number>()
/** Tuning that disables gossip, probes and push/pull. */
const mute = { probe: { intervalMs: 0 }, gossip: { intervalMs: 0 }, pushPull: { intervalMs: 0 } }

/** Reports whether a leave completes within a timeout that is generous even for a slow machine. */
const outcomeOf = (leaving: Promise<void>, limitMs = 5000) =>
  Promise.race([leaving.then(() => 'left'), sleep(limitMs, 'still waiting', { ref: false })])

/**
 * Starts two members. `a.leave()` never completes, because it waits without a timeout for a handler that never returns.
 */
async function withStuckHandler() {
  const network = memoryNetwork()
  const a = await start({ name: 'a', transport: network, tuning: mute, flushTimeoutMs: 0 })
  const b = await start({ name: 'b', transport: network, tuning: mute, join: [a.address] })
  const asked = new Promise<void>((resolve) => {
    a.handle('never', () => {
      resolve()
      return new Promise(() => {})
    })
  })
  b.request('a', 'never', undefined, { timeoutMs: 60_000 }).catch(() => {})
  await asked
  return { a, b }
}

describe('node.leave()', () => {
  it('sends the last changes before it leaves the cluster', async () => {
    const network = memoryNetwork()
    const gossipOnly = { ...mute, gossip: { intervalMs: 10 } }
    const a = await start({ name: 'a', transport: network, tuning: gossipOnly })
    const b = await start({ name: 'b', transport: network, tuning: gossipOnly, join: [a.address] })
    const events: string[] = []
    b.on('member', ({ type, member }) => void events.push(`${type} ${member.name}`))
    // Write more changes than fit in one packet.
    for (let key = 0; key < 200; key++)
      await a.kv.update(`k${key}`, numbers, (state) => state.set('x'.repeat(200), key))
    await a.leave()
    await soon(() => expect(events).toContain('leave a'))
    // The changes have arrived, but are merged incrementally.
    await soon(() => expect(b.kv.entries()).toHaveLength(200))
  })

  it('flushes the last changes even if gossip cannot send them all in time', async () => {
    const network = memoryNetwork()
    const slow = { ...mute, gossip: { intervalMs: 200 } }
    const a = await start({ name: 'a', transport: network, tuning: slow, flushTimeoutMs: 4000 })
    const b = await start({ name: 'b', transport: network, tuning: slow, join: [a.address] })
    const c = await start({ name: 'c', transport: network, tuning: slow, join: [a.address] })
    for (let key = 0; key < 3000; key++) await a.kv.update(`k${key}`, numbers, (state) => state.set('x', key))
    await a.leave()
    for (const node of [b, c]) await soon(() => expect(node.kv.entries()).toHaveLength(3000))
  })

  it('sends a value that is too large for gossip and for connections', async () => {
    const network = memoryNetwork()
    const gossipOnly = { ...mute, gossip: { intervalMs: 10 } }
    const a = await start({ name: 'a', transport: network, tuning: gossipOnly })
    const b = await start({ name: 'b', transport: network, tuning: gossipOnly, join: [a.address] })
    const write = (key: string) => a.kv.update(key, register, (state) => state.set(new Uint8Array(21 * 1024 * 1024)))
    // The full state that carries the first value is followed by a long pause, so only the leave can send the second.
    await write('first')
    await soon(() => expect(b.kv.keys()).toEqual(['first']))
    await write('second')
    await a.leave()
    expect(b.kv.keys()).toEqual(['first', 'second'])
  })

  it('removes the instance from its ring on all members', async () => {
    const [a, b, c] = await cluster('a', 'b', 'c')
    for (const node of [a!, b!, c!]) await node.ring('workers').join({ tokens: 8 })
    const ids = (node: typeof a) =>
      node!
        .ring('workers')
        .instances()
        .map(({ id }) => id)
    for (const node of [a, b, c]) await soon(() => expect(ids(node)).toEqual(['a', 'b', 'c']))
    await b!.leave()
    for (const node of [a, c]) await soon(() => expect(ids(node)).toEqual(['a', 'c']))
  })

  it('does not wait when there are no other members', async () => {
    const a = await start({ name: 'a', transport: memoryNetwork(), flushTimeoutMs: 0 }) // 0: no limit
    await a.kv.update('k', numbers, (state) => state.set('x', 1))
    expect(await outcomeOf(a.leave())).toBe('left')
  })

  it('returns immediately when its signal aborts, and peers still see the member leave', async () => {
    const { a, b } = await withStuckHandler()
    const hurry = new AbortController()
    const leaving = a.leave({ signal: hurry.signal })
    expect(await outcomeOf(leaving, 100)).toBe('still waiting')
    hurry.abort()
    expect(await outcomeOf(leaving)).toBe('left')
    await soon(() => expect(statuses(b)).toMatchObject({ a: 'left' }))
  })

  it('returns when the node is closed', async () => {
    const { a } = await withStuckHandler()
    const leaving = a.leave()
    expect(await outcomeOf(leaving, 100)).toBe('still waiting')
    await a.close()
    expect(await outcomeOf(leaving)).toBe('left')
  })

  it('takes no longer than timeoutMs with a ring that cannot be left', async () => {
    const network = memoryNetwork()
    const a = await start({ name: 'a', transport: network, tuning: mute })
    const b = await start({ name: 'b', transport: network, tuning: mute, join: [a.address] })
    a.ring('workers').leave = () => new Promise(() => {})
    await expect(outcomeOf(a.leave({ timeoutMs: 50 }))).rejects.toMatchObject({ code: 'LEAVE_FAILED' })
    await soon(() => expect(statuses(b).a).toBe('left'))
  })

  it('takes no longer than timeoutMs with changes that nobody takes', async () => {
    const network = memoryNetwork()
    const a = await start({ name: 'a', transport: network, tuning: mute, flushTimeoutMs: 0 })
    const b = await start({ name: 'b', transport: network, tuning: mute, join: [a.address] })
    network.cut(b.address, a.address, 'one')
    await a.kv.update('k', numbers, (state) => state.set('x', 1))
    await expect(outcomeOf(a.leave({ timeoutMs: 50 }))).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
    await soon(() => expect(statuses(b).a).toBe('left'))
  })

  it('rejects invalid options and stays in the cluster', async () => {
    const [a, b] = await cluster('a', 'b')
    for (const wrong of [{ timeoutMs: -1 }, { timeoutMs: Number.NaN }, { timeout: 5 }, { signal: 5 }])
      await expect(a!.leave(wrong as never)).rejects.toMatchObject({
        code: 'CONFIG_INVALID',
        problems: [{ path: Object.keys(wrong)[0] }],
      })
    expect(statuses(b!).a).toBe('alive')
    await a!.leave({ timeoutMs: 0 })
    await soon(() => expect(statuses(b!).a).toBe('left'))
  })

  it('leaves and closes even when a ring cannot be left, and then rejects', async () => {
    const network = memoryNetwork()
    const a = await start({ name: 'a', transport: network.transport('10.0.0.1:7946') })
    const b = await start({ name: 'b', transport: network, join: [a.address] })
    // Fail immediately. A real ring gives up after ten attempts, a second apart.
    a.ring('workers').leave = () => Promise.reject(new RingError('LEAVE_FAILED', 'a was not removed from workers'))
    await expect(a.leave()).rejects.toMatchObject({ name: 'RingError', code: 'LEAVE_FAILED' })
    await soon(() => expect(statuses(b).a).toBe('left'))
    await start({ name: 'c', transport: network.transport('10.0.0.1:7946') })
  })
})

it('heartbeats in a ring reach other nodes', async () => {
  const [a, b] = await cluster('a', 'b')
  await a!.ring('workers', { heartbeatPeriodMs: 100 }).join({ tokens: 8 })
  const seen = () => b!.ring('workers').instances()[0]?.heartbeatAtMs ?? 0
  await soon(() => expect(seen()).toBeGreaterThan(0))
  const first = seen()
  // Heartbeat timestamps have one-second resolution.
  await soon(() => expect(seen()).toBeGreaterThan(first))
})
