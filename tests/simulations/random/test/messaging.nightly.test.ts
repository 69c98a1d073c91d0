// Goal: messaging keeps its guarantees under random faults. Method: production members on virtual time, with
// independently implemented invariants.

import { World } from '@hearsay/simulator'
import { runs } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { misfit } from '../src/command-line/form.ts'
import { drawMessagingCase, messagingCaseForm } from '../src/messaging/case.ts'
import { Journal } from '../src/messaging/journal.ts'
import { Network, Process } from '../src/messaging/network.ts'
import { guardedMessagingTrial } from '../src/messaging/run.ts'

describe('messaging', () => {
  const count = runs(100)
  // The seeds are split over several tests, so that a failure identifies its seeds.
  it.each(Array.from({ length: 10 }, (_, index) => index))(
    'satisfies every invariant under random faults, part %i',
    async (part) => {
      for (let seed = 1 + part; seed <= count; seed += 10) {
        const { violations } = await guardedMessagingTrial(drawMessagingCase(seed, 4))
        expect({ seed, violations }).toEqual({ seed, violations: [] })
      }
    },
  )

  it('produces the same result when a run is repeated', async () => {
    const each = drawMessagingCase(7, 4)
    expect(misfit(JSON.parse(JSON.stringify(each)), messagingCaseForm)).toBeUndefined()
    const [first, second] = [await guardedMessagingTrial(each), await guardedMessagingTrial(each)]
    expect(first.events).toBeGreaterThan(20)
    expect(second).toEqual(first)
  })
})

describe('the messaging invariants', () => {
  const stage = (latencyMs = 10) => {
    const world = new World()
    const network = new Network(world, { latencyMs, pieceBytes: 1000 })
    const [a, b] = [new Process(world, 'a', 0), new Process(world, 'b', 0)]
    const journal = new Journal(world, latencyMs)
    const broken = () => Array.from(new Set(journal.violations.map(({ checker }) => checker)))
    return { world, network, a, b, journal, broken, send: () => journal.begin(a, 'b', 40, [undefined]) }
  }

  it('hold when all messages arrive in order and are acknowledged', () => {
    const { journal, send, b, broken } = stage()
    for (const sent of [send(), send()]) {
      journal.delivered(sent.number, 40, 'a', b)
      journal.settled(sent, undefined, true)
    }
    journal.end()
    expect(broken()).toEqual([])
  })

  it('are violated by reordered, duplicated, lost, late or unsettled messages', () => {
    const order = stage()
    const [first, second] = [order.send(), order.send()]
    for (const sent of [second, first]) order.journal.delivered(sent.number, 40, 'a', order.b)
    expect(order.broken()).toEqual(['order'])
    const twice = stage()
    const { number } = twice.send()
    for (let time = 0; time < 2; time++) twice.journal.delivered(number, 40, 'a', twice.b)
    expect(twice.broken()).toEqual(['handled-once', 'order'])
    const lost = stage()
    lost.journal.settled(lost.send(), undefined, true)
    lost.journal.settled(lost.send(), 'CONNECTION_LOST', true)
    expect(lost.broken()).toEqual(['confirmed', 'lossless'])
    const late = stage()
    const sent = late.send()
    late.journal.delivered(sent.number, 40, 'a', late.b)
    late.world.run(10_000)
    late.journal.settled(sent, undefined, true)
    expect(late.broken()).toEqual(['prompt'])
    const endless = stage()
    endless.send()
    endless.journal.end()
    expect(endless.broken()).toEqual(['settled'])
  })

  it.each([
    { member: 'b', pauseMs: 6000, breaks: true, afterMs: 3010, violated: [] },
    { member: 'b', pauseMs: 6000, breaks: false, afterMs: 3010, violated: ['lossless'] },
    { member: 'b', pauseMs: 6000, breaks: true, afterMs: 2000, violated: ['lossless'] },
    { member: 'b', pauseMs: 2000, breaks: true, afterMs: 3010, violated: ['lossless'] },
    { member: 'c', pauseMs: 6000, breaks: true, afterMs: 3010, violated: ['lossless'] },
  ])('allow a rejection in a pause only after 3 s without a connection: %j', (each) => {
    const { world, journal, send, broken } = stage()
    const sent = send()
    journal.paused(each.member, each.pauseMs)
    if (each.breaks) journal.trouble(['a', 'b'], 1000, false, true)
    world.run(each.afterMs)
    journal.settled(sent, 'CONNECTION_LOST', true)
    expect(broken()).toEqual(each.violated)
  })

  it.each([
    { fault: 'pause', forMs: 7000, sentAtMs: 0, afterMs: 10_000, violated: [] },
    { fault: 'pause', forMs: 2000, sentAtMs: 0, afterMs: 10_000, violated: ['lossless'] },
    { fault: 'pause', forMs: 7000, sentAtMs: 0, afterMs: 5000, violated: ['lossless'] },
    { fault: 'pause', forMs: 7000, sentAtMs: 7000, afterMs: 10_000, violated: ['lossless'] },
    { fault: 'busy application', forMs: 7000, sentAtMs: 0, afterMs: 10_000, violated: ['lossless'] },
  ])('allow a failed dial on a link of 2.5 s only if a pause delays it to 10 s: %j', (each) => {
    const { world, journal, send, broken } = stage(2500)
    if (each.fault === 'pause') journal.paused('b', each.forMs)
    else journal.trouble(['b'], each.forMs, false)
    world.run(each.sentAtMs)
    const sent = send()
    world.run(each.afterMs)
    journal.settled(sent, 'UNREACHABLE', true)
    expect(broken()).toEqual(each.violated)
  })

  it('allow a loss only after a fault that affects the sender or receiver', () => {
    const { journal, send, broken } = stage()
    journal.trouble(['a', 'c'], 1000, true)
    journal.trouble(['c'], 1000, true)
    const sent = send()
    journal.trouble(['b'], 0, true)
    journal.settled(sent, 'CONNECTION_LOST', true)
    expect(broken()).toEqual([])
    const other = stage()
    other.journal.trouble(['a', 'c'], 1000, true)
    other.journal.settled(other.send(), 'CONNECTION_LOST', true)
    expect(other.broken()).toEqual(['lossless'])
  })
})
