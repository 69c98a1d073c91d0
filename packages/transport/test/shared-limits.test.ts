// Tests that the limits which the transports share have their full capacity again once their work has ended.
import { getEventListeners } from 'node:events'
import { Socket } from 'node:net'
import { expect, it } from 'vitest'
import { InboundConnections } from '../src/sockets/inbound-connections.ts'
import { Counters, DialBudget, MAX_DIALS_PER_PEER } from '../src/transport.ts'
import { Recorder } from './recorder.ts'
import { VirtualClock } from './virtual-clock.ts'

it.each(['succeed', 'fail', 'time out', 'are aborted'])('dials that %s free their slots', async (outcome) => {
  const clock = new VirtualClock()
  const budget = new DialBudget(clock.schedule)
  // A dial that never ends keeps the count of the peer from being discarded.
  void budget.within('a:1', { timeoutMs: 1 }, () => new Promise(() => {}))
  for (let round = 0; round < 2; round++) {
    const controller = new AbortController()
    const options = { timeoutMs: outcome === 'time out' ? 5 : 1000, signal: controller.signal }
    let started = 0
    const dial = () => {
      started++
      return new Promise<void>((resolve, reject) => clock.schedule(10, outcome === 'fail' ? reject : resolve))
    }
    const all = Promise.allSettled(
      Array.from({ length: MAX_DIALS_PER_PEER }, () => budget.within('a:1', options, dial)),
    )
    expect(started).toBe(MAX_DIALS_PER_PEER - 1)
    if (outcome === 'are aborted') {
      controller.abort()
      await expect(budget.within('a:1', options, dial)).rejects.toMatchObject({ code: 'ABORTED' })
    }
    await clock.advance(20)
    await all
    expect(started).toBe(MAX_DIALS_PER_PEER - (['succeed', 'fail'].includes(outcome) ? 0 : 1))
    expect([clock.pending, getEventListeners(controller.signal, 'abort')]).toEqual([0, []])
  }
})

it('an inbound connection is subtracted once, whether it is closed, evicted or removed', async () => {
  const connections = new InboundConnections(2)
  for (let round = 0; round < 2; round++) {
    const sockets = [new Socket(), new Socket(), new Socket()]
    const evicted = sockets.map((socket, port) => connections.add(socket, `a:${port}`)?.[1])
    expect(evicted).toEqual([undefined, undefined, 'a:0'])
    const idle = connections.idle(Number.POSITIVE_INFINITY)
    connections.remove(sockets[1]!, 'a:1')
    expect(await Promise.race([idle, 'busy'])).toBe('busy')
    for (const socket of sockets) socket.emit('close')
    for (const each of [idle, connections.idle(Number.POSITIVE_INFINITY)])
      expect(await Promise.race([each, 'busy'])).toBeUndefined()
  }
})

it('every drop is counted, and 1024 of each burst are reported', async () => {
  const [counters, seen] = [new Counters(), new Recorder()]
  counters.reportTo(seen)
  for (const round of [1, 2]) {
    for (let index = 0; index < 1025; index++) counters.dropped('closed', 'a:1', '')
    await Promise.resolve()
    expect([counters.stats().drops.closed, seen.drops.length]).toEqual([round * 1025, round * 1024])
  }
})
