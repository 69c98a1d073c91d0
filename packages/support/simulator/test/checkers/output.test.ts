import type { Effect } from '@hearsay/membership/internal'
import { Part } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { determinism } from '../../src/laws/all.ts'
import { eventGrammar, eventOrder, quietAfterStop, requestSettlement } from '../../src/laws/events.ts'
import {
  controlItems,
  counted,
  gossipTargets,
  newsQueued,
  packetBudget,
  queueEndings,
  transmissions,
} from '../../src/laws/gossip.ts'
import { memoryBounds } from '../../src/laws/records.ts'
import {
  alive,
  dead,
  deadline,
  event,
  type FakeMachine,
  History,
  member,
  packet,
  send,
  sendParts,
  set,
  suspect,
} from './history.ts'

const waiting = (items: number) => (machine: FakeMachine) => {
  machine.depths = { ...machine.depths, control: { items, bytes: items * 50 } }
}
const both =
  (...changes: ((machine: FakeMachine) => void)[]) =>
  (machine: FakeMachine): void => {
    for (const change of changes) change(machine)
  }
const user = (sizeBytes: number): Part => new Part({ type: 'user', payload: new Uint8Array(sizeBytes) })

describe('control-items', () => {
  it('accepts one queued item per member, and reports any item beyond that', () => {
    const input = packet(alive('b', 1))
    expect(new History(controlItems).step({ input, at: 5, leaves: waiting(5) }).end()).toEqual([])
    expect(new History(controlItems).step({ input, at: 5, leaves: waiting(6) }).end()).toHaveLength(1)
  })
})

describe('queue-endings', () => {
  const queued = () => counted({ key: 'k', names: [], version: 1, class: 'user', payload: new Uint8Array(1) })
  const ended = (ends: number, stop = false) => {
    const history = new History(queueEndings)
    const item = queued()
    history.step({ input: { kind: 'broadcast', item }, at: 5 })
    for (let end = 0; end < ends; end++) item.onFinished?.('transmitted')
    if (stop) history.step({ input: { kind: 'stop' }, at: 6 })
    return history.end()
  }

  it('accepts an item that finishes once', () => {
    expect(ended(1)).toEqual([])
    expect(ended(1, true)).toEqual([])
  })
  it('reports an item that finishes twice or never', () => {
    expect(ended(2)).toHaveLength(1)
    expect(ended(0)).toHaveLength(1)
    expect(ended(0, true)).toHaveLength(1)
  })
})

describe('transmissions', () => {
  // In a cluster of five members, each message is sent at most 7 times.
  const sent = (times: number) => {
    const history = new History(transmissions)
    const part = new Part(alive('b', 2))
    for (let time = 0; time < times; time++)
      history.step({ input: deadline, at: time, effects: [sendParts('c', part)] })
    return history.end()
  }

  it('accepts transmissions up to the retransmit limit, and reports any beyond it', () => {
    expect(sent(7)).toEqual([])
    expect(sent(8)).toHaveLength(1)
  })
})

describe('gossip-targets', () => {
  const round = (targets: string, dead = '') => {
    const history = new History(gossipTargets, { names: 'abcd' })
    for (const name of dead)
      history.step({ input: packet(deadClaim(name)), at: 5, leaves: set(name, { status: 'dead', statusSinceMs: 5 }) })
    const effects = [...targets].map((to) => send(to, alive('b', 2)))
    return history.step({ input: deadline, at: 10, effects, leaves: waiting(1) }).end()
  }
  const deadClaim = (name: string) => dead(name, 1, 'a')

  it('accepts three targets, including a recently dead member', () => {
    expect(round('bcd')).toEqual([])
    expect(round('bcd', 'd')).toEqual([])
  })
  it('reports too few targets, a duplicate target, and gossip to the sender itself', () => {
    expect(round('bc')).toHaveLength(1)
    expect(round('bc', 'd')).toHaveLength(1)
    expect(round('bcc')).toHaveLength(1)
    expect(round('abc')).toHaveLength(1)
  })
  it('accepts a burst to one member, but reports duplicate parts, oversized bursts, and bursts when they are disabled', () => {
    const burst = (parts: readonly Part[], gossipBursts = true) => {
      const history = new History(gossipTargets, { names: 'ab', policy: { gossipBursts } })
      const effects = parts.map((part) => sendParts('b', part))
      return history.step({ input: deadline, at: 10, effects }).end()
    }
    const part = user(10)
    expect(burst([user(1300), user(1300), part])).toEqual([])
    expect(burst([user(20_479 - 1), part])).toEqual([])
    expect(burst([user(20_480 - 1), part])).toHaveLength(1)
    expect(burst([part, part])).toHaveLength(1)
    expect(burst(Array.from({ length: 256 }, () => user(1)))).toHaveLength(1)
    expect(burst([user(1300), part], false)).toHaveLength(1)
  })
  it('reports gossip to a long-dead member', () => {
    const history = new History(gossipTargets, { names: 'abcd' })
    const leaves = set('d', { status: 'dead', statusSinceMs: -40_000 })
    history.step({ input: packet(deadClaim('d')), at: 5, leaves })
    const effects = ['b', 'c', 'd'].map((to) => send(to, alive('b', 2)))
    expect(history.step({ input: deadline, at: 10, effects }).end()).toHaveLength(1)
  })
})

describe('packet-budget', () => {
  const sent = (...parts: Part[]) =>
    new History(packetBudget).step({ input: deadline, at: 5, effects: [sendParts('b', ...parts)] }).end()

  it('accepts a packet that fits exactly, and a single oversized user message', () => {
    expect(sent(user(700), user(692))).toEqual([])
    expect(sent(user(3000))).toEqual([])
  })
  it('reports a packet with one byte too many, a duplicate part, too many parts, or none', () => {
    expect(sent(user(700), user(693))).toHaveLength(1)
    const part = user(10)
    expect(sent(part, part)).toHaveLength(1)
    expect(sent(...Array.from({ length: 256 }, () => user(0)))).toHaveLength(1)
    expect(sent()).not.toEqual([])
  })
})

describe('news-queued', () => {
  it('accepts a change that is queued for gossip, and reports one that is not', () => {
    const step = { input: packet(alive('b', 2), dead('c', 1, 'd')), at: 5 }
    const changes = both(set('b', { incarnation: 2 }), set('c', { status: 'dead' }))
    expect(new History(newsQueued).step({ ...step, leaves: both(changes, waiting(2)) }).end()).toEqual([])
    expect(new History(newsQueued).step({ ...step, leaves: both(changes, waiting(1)) }).end()).toHaveLength(1)
    const refuted = set('a', { incarnation: 2 })
    expect(new History(newsQueued).step({ input: packet(suspect('a', 1)), at: 5, leaves: refuted }).end()).toHaveLength(
      1,
    )
  })
})

describe('event-grammar', () => {
  const told = (...types: Parameters<typeof event>[0][]) => {
    const history = new History(eventGrammar)
    for (const [at, type] of types.entries())
      history.step({ input: packet(alive('b', at + 2)), at, effects: [event(type, member('b'))] })
    return history.end()
  }

  it('accepts member events in a valid order', () => {
    expect(told('update', 'suspect', 'update', 'alive', 'leave', 'join', 'suspect', 'fail', 'reap', 'join')).toEqual([])
  })
  for (const types of [
    ['join'],
    ['fail', 'leave'],
    ['leave', 'update'],
    ['alive'],
    ['reap'],
    ['suspect', 'suspect'],
    ['fail', 'reap', 'fail'],
  ] as const)
    it(`reports the event sequence ${types.join(', ')}`, () => expect(told(...types)).not.toEqual([]))
})

describe('event-order', () => {
  const input = packet(dead('b', 1))
  const gone = set('b', { status: 'dead' })

  it('accepts an event that matches the current record', () => {
    const effects = [event('fail', member('b', { status: 'dead' }))]
    expect(new History(eventOrder).step({ input, at: 5, effects, leaves: gone }).end()).toEqual([])
  })
  it('reports an event that contradicts the record or is out of order', () => {
    for (const effects of [
      [event('fail', member('b'))],
      [event('fail', member('b', { status: 'dead' })), event('join', member('b'))],
      [event('reap', member('b', { status: 'dead' }))],
    ])
      expect(new History(eventOrder).step({ input, at: 5, effects, leaves: gone }).end()).not.toEqual([])
  })
  it('reports a status change without an event', () =>
    expect(new History(eventOrder).step({ input, at: 5, leaves: gone }).end()[0]?.what).toMatch(/without an event/))
})

describe('request-settlement', () => {
  const leave = { kind: 'leave', request: 7, timeoutMs: 5000 } as const
  const settle: Effect = { kind: 'settle', request: 7, outcome: { type: 'leave', result: 'transmitted' } }
  const timer = (at: number) => (machine: FakeMachine) => {
    machine.deadline = { at, reason: 'api' }
  }

  it('accepts a request that has a timer and settles once', () => {
    const history = new History(requestSettlement)
    history.step({ input: leave, at: 5, leaves: timer(5005) })
    expect(history.step({ input: deadline, at: 300, effects: [settle] }).end()).toEqual([])
  })
  it('reports a pending request without a timer', () =>
    expect(new History(requestSettlement).step({ input: leave, at: 5, leaves: timer(5006) }).end()[0]?.what).toMatch(
      /by 5005/,
    ))
  it('reports a request that settles twice or never', () => {
    const history = new History(requestSettlement)
    history.step({ input: leave, at: 5, effects: [settle, settle] })
    expect(history.end()).toHaveLength(1)
    const never = new History(requestSettlement).step({ input: leave, at: 5, leaves: timer(5005) })
    expect(never.end()[0]?.what).toMatch(/never settled/)
  })
  it('reports a request that waits although no other member remains', () => {
    const history = new History(requestSettlement, { names: 'ab' })
    history.step({ input: leave, at: 5, leaves: both(timer(5005), set('b', { status: 'dead' })) })
    expect(history.end()[0]?.what).toMatch(/no other member/)
  })
  it('lets a leave wait for a push/pull in flight, but no longer', () => {
    const history = new History(requestSettlement, { names: 'ab' })
    const exchange = { kind: 'open-stream', exchange: 3, to: 'x', expectReply: true, timeoutMs: 9 } as const
    const message = { type: 'push-pull', join: true, nodes: [], userState: new Uint8Array(0) } as const
    history.step({ input: deadline, at: 1, effects: [{ ...exchange, message }], leaves: set('b', { status: 'dead' }) })
    history.step({ input: leave, at: 5, leaves: timer(505) })
    expect(history.laws.violations).toEqual([])
    history.step({ input: { kind: 'stream-reply', exchange: 3, message }, at: 6, leaves: timer(505) })
    expect(history.laws.violations[0]?.what).toMatch(/no other member/)
  })
})

describe('quiet-after-stop', () => {
  it('accepts a stopped member that does nothing, and reports one that emits an effect or keeps a timer', () => {
    const stopped = () => new History(quietAfterStop).step({ input: { kind: 'stop' }, at: 5 })
    expect(
      stopped()
        .step({ input: packet(alive('b', 2)), at: 6 })
        .end(),
    ).toEqual([])
    expect(
      stopped()
        .step({ input: packet(alive('b', 2)), at: 6, effects: [send('b', alive('b', 2))] })
        .end(),
    ).toHaveLength(1)
    const timed = (machine: FakeMachine): void => {
      machine.deadline = { at: 9, reason: 'gossip' }
    }
    expect(new History(quietAfterStop).step({ input: { kind: 'stop' }, at: 5, leaves: timed }).end()).toHaveLength(1)
  })
  it('reports a process that receives input after its crash', () => {
    const history = new History(quietAfterStop)
    history.lifecycle(history.a, 'crash', 5)
    history.a.state = 'crashed'
    expect(
      history.step({ input: packet(alive('b', 2)), at: 6, leaves: set('b', { incarnation: 2 }) }).end(),
    ).toHaveLength(1)
  })
})

describe('memory-bounds', () => {
  const learnt = (name: string) =>
    new History(memoryBounds).step({ input: packet(alive(name, 1)), at: 5, leaves: set(name, {}) }).end()

  it('reports a record for a name that never existed', () => expect(learnt('x')[0]?.what).toMatch(/never existed/))
  it('accepts the names of real members, and reports a queue over its limit', () => {
    const run = (items: number) => {
      const history = new History(memoryBounds)
      history.a.machine.depths = { ...history.a.machine.depths, user: { items, bytes: items } }
      for (let at = 0; at < 64; at++)
        history.step({ input: packet(alive('b', at + 2)), at, leaves: set('b', { incarnation: at + 2 }) })
      return history.end()
    }
    expect(run(16_384)).toEqual([])
    expect(run(16_385)).toHaveLength(1)
  })
})

describe('determinism', () => {
  it('accepts identical runs, and reports differing ones', () => {
    expect(determinism(() => ({ hash: 'a', count: 1 }))).toBeUndefined()
    let runs = 0
    expect(determinism(() => ({ hash: 'a', count: ++runs }))?.checker).toBe('determinism')
  })
})
