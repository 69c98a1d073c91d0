import { lan } from '@hearsay/membership'
import { describe, expect, it } from 'vitest'
import { precedence } from '../../src/laws/records.ts'
import { confirmations, suspicionDeadline, suspicionEpisode } from '../../src/laws/suspicion.ts'
import {
  alive,
  deadline,
  event,
  type FakeMachine,
  History,
  member,
  packet,
  ping,
  send,
  set,
  suspect,
} from './history.ts'

// Among five members a suspicion lasts from 4 s to 24 s, and two confirmations reduce it to the minimum.
const suspected = set('b', { status: 'suspect', statusSinceMs: 1000 })
const with_ =
  (...changes: ((machine: FakeMachine) => void)[]) =>
  (machine: FakeMachine): void => {
    for (const change of changes) change(machine)
  }
const timer = (at: number) => (machine: FakeMachine) => {
  machine.deadline = { at, reason: 'suspicion' }
}

describe('suspicion-episode', () => {
  const death = [event('fail', member('b', { status: 'dead' }))]

  it('accepts a suspicion that has a timer and ends in one death', () => {
    const history = new History(suspicionEpisode)
    history.step({ input: packet(suspect('b', 1)), at: 1000, leaves: with_(suspected, timer(25_000)) })
    const leaves = set('b', { status: 'dead', statusSinceMs: 25_000 })
    history.step({ input: deadline, due: 'suspicion', at: 25_000, effects: death, leaves })
    expect(history.end()).toEqual([])
  })

  it('reports a suspicion whose timer is missing or too late', () => {
    for (const change of [suspected, with_(suspected, timer(25_001))]) {
      const history = new History(suspicionEpisode)
      history.step({ input: packet(suspect('b', 1)), at: 1000, leaves: change })
      expect(history.end()[0]?.what).toMatch(/no timer is set/)
    }
  })

  it('reports a timer that fires without a suspicion', () => {
    const history = new History(suspicionEpisode)
    history.step({ input: deadline, due: 'suspicion', at: 25_000 })
    expect(history.end()[0]?.what).toMatch(/0 verdicts/)
  })

  it('reports a death at a different incarnation than the suspicion', () => {
    const history = new History(suspicionEpisode)
    history.step({ input: packet(suspect('b', 1)), at: 1000, leaves: with_(suspected, timer(25_000)) })
    const leaves = set('b', { status: 'dead', incarnation: 2 })
    history.step({ input: deadline, due: 'suspicion', at: 25_000, effects: death, leaves })
    expect(history.end()[0]?.what).toMatch(/suspected at 1, died at 2/)
  })
})

describe('suspicion-deadline', () => {
  const ended = (at: number, ...accusers: string[]) => {
    const history = new History(suspicionDeadline)
    for (const accuser of accusers)
      history.step({ input: packet(suspect('b', 1, accuser)), at: 1000, leaves: suspected })
    const effects = [event('fail', member('b', { status: 'dead' }))]
    return history.step({ input: deadline, due: 'suspicion', at, effects, leaves: set('b', { status: 'dead' }) }).end()
  }

  it('expects the maximum timeout without confirmations, less with one, and the minimum with two', () => {
    expect(ended(25_000, 'c')).toEqual([])
    expect(ended(12_381, 'c', 'd')).toEqual([])
    expect(ended(5000, 'c', 'd', 'e')).toEqual([])
    // The first accuser is not a confirmer, and no confirmer counts twice.
    expect(ended(25_000, 'c', 'c')).toEqual([])
    expect(ended(12_381, 'c', 'd', 'd')).toEqual([])
  })

  it('reports a timeout that does not match the confirmations', () => {
    expect(ended(12_381, 'c')).not.toEqual([])
    expect(ended(25_000, 'c', 'd')).not.toEqual([])
    expect(ended(12_381, 'c', 'c')).not.toEqual([])
  })

  it('accepts the minimum timeout after an older claim only if the claimant has answered', () => {
    const afterAck = (seqNo: number) => {
      const effects = [event('fail', member('b', { status: 'dead' }))]
      return new History(suspicionDeadline)
        .step({ input: packet(alive('b', 1, 'z')), at: 500, effects: [send('z', ping('b', 7))] })
        .step({ input: packet({ type: 'ack', seqNo, payload: null }), at: 501 })
        .step({ input: packet(suspect('b', 1)), at: 1000, leaves: suspected })
        .step({ input: deadline, due: 'suspicion', at: 5000, effects, leaves: set('b', { status: 'dead' }) })
        .end()
    }
    expect(afterAck(7)).toEqual([])
    expect(afterAck(8)).not.toEqual([])
  })

  it('expects the minimum timeout when there are too few members to confirm', () => {
    const three = (at: number) => {
      const history = new History(suspicionDeadline, { names: 'abc' })
      history.step({ input: packet(suspect('b', 1)), at: 1000, leaves: suspected })
      const effects = [event('fail', member('b', { status: 'dead' }))]
      return history
        .step({ input: deadline, due: 'suspicion', at, effects, leaves: set('b', { status: 'dead' }) })
        .end()
    }
    expect(three(5000)).toEqual([])
    expect(three(25_000)).not.toEqual([])
  })

  it('expects no confirmations from members that left', () => {
    const afterLeaves = (at: number) => {
      const history = new History(suspicionDeadline)
      for (const node of ['d', 'e']) {
        const input = packet({ type: 'dead', incarnation: 1, node, from: node })
        history.step({ input, at: 500, leaves: set(node, { status: 'left', statusSinceMs: 500 }) })
      }
      history.step({ input: packet(suspect('b', 1)), at: 1000, leaves: suspected })
      const effects = [event('fail', member('b', { status: 'dead' }))]
      return history
        .step({ input: deadline, due: 'suspicion', at, effects, leaves: set('b', { status: 'dead' }) })
        .end()
    }
    expect(afterLeaves(5000)).toEqual([])
    expect(afterLeaves(25_000)).not.toEqual([])
  })
})

describe('a suspect that responds', () => {
  const ack = (seqNo: number) => packet({ type: 'ack', seqNo, payload: null })
  const death = { effects: [event('fail', member('b', { status: 'dead' }))], leaves: set('b', { status: 'dead' }) }
  /** Among three members the suspicion would end at 5 s. A response at 3.5 s extends it by the minimum of 4 s. */
  const violations = (response: typeof deadline, diesAt: number) =>
    [precedence, suspicionEpisode, suspicionDeadline].flatMap((checker) => {
      const history = new History(checker, { names: 'abc' })
        .step({ input: packet(suspect('b', 1)), at: 1000, leaves: with_(suspected, timer(3000)) })
        .step({
          input: deadline,
          due: 'suspect-probe',
          at: 3000,
          effects: [send('b', ping('b', 7))],
          leaves: timer(5000),
        })
        .step({ input: response, at: 3500 })
      if (diesAt > 5000) history.step({ input: deadline, due: 'suspicion', at: 5000, leaves: timer(diesAt) })
      return history.step({ input: deadline, due: 'suspicion', at: diesAt, ...death }).end()
    })

  it.each([
    ['an ack', ack(7)],
    ['data', { kind: 'heard', name: 'b' } as const],
  ])('must be declared dead exactly one minimum timeout after %s', (_, response) => {
    expect(violations(response, 7500)).toEqual([])
    for (const diesAt of [5000, 7499, 7501]) expect(violations(response, diesAt)).not.toEqual([])
  })

  it('gets no extension for the ack of another ping', () => {
    expect(violations(ack(8), 5000)).toEqual([])
    expect(violations(ack(8), 7500)).not.toEqual([])
  })
})

describe('confirmations', () => {
  it('accepts gossip of the first suspect message plus the expected number of confirmations', () => {
    const history = new History(confirmations)
    for (const from of ['c', 'd', 'e'])
      history.step({
        input: packet(suspect('b', 1, from)),
        at: 1000,
        leaves: suspected,
        effects: [send('d', suspect('b', 1, from))],
      })
    expect(history.end()).toEqual([])
  })

  it('restarts the count when one suspicion follows another at the same instant, as after a stall', () => {
    const history = new History(confirmations, { names: 'abcdefgh' })
    const accused = (incarnation: number, ...accusers: string[]): void => {
      for (const from of accusers)
        history.step({
          input: packet(suspect('b', incarnation, from)),
          at: 1000,
          leaves: set('b', { status: 'suspect', incarnation }),
          effects: [send('d', suspect('b', incarnation, from))],
        })
    }
    accused(1, 'c', 'd', 'e')
    history.step({ input: packet(alive('b', 2)), at: 1000, leaves: set('b', { status: 'alive', incarnation: 2 }) })
    accused(2, 'f', 'g', 'h')
    expect(history.end()).toEqual([])
  })

  it('reports a redundant suspect message that is gossiped', () => {
    const history = new History(confirmations, { names: 'abcdefgh' })
    for (const from of ['c', 'd', 'e', 'f'])
      history.step({
        input: packet(suspect('b', 1, from)),
        at: 1000,
        leaves: suspected,
        effects: [send('d', suspect('b', 1, from))],
      })
    expect(history.end()[0]?.what).toMatch(/redundant accusation of b by f/)
  })

  it('reports a death with a duplicate confirmer or too many confirmers', () => {
    for (const confirmedBy of [
      ['d', 'd'],
      ['d', 'e', 'f'],
    ]) {
      const history = new History(confirmations)
      const effects = [event('fail', member('b', { status: 'dead' }), { confirmedBy })]
      history.step({ input: deadline, due: 'suspicion', at: 5000, effects, leaves: set('b', { status: 'dead' }) })
      expect(history.end()).toHaveLength(1)
    }
    expect(lan.suspicion.multiplier - 2).toBe(2)
  })
})
