import type { Effect, Input } from '@hearsay/membership/internal'
import { Part } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { accuracy } from '../../src/laws/detection.ts'
import {
  healthRange,
  nackCount,
  pingHook,
  probeFairness,
  probeTargets,
  probeVerdict,
  relaySilence,
  singleProbe,
  unknownAnswers,
} from '../../src/laws/probing.ts'
import type { SimNode } from '../../src/node.ts'
import {
  addressOf,
  alive,
  dead,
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

const ack = (seqNo: number): Input => packet({ type: 'ack', seqNo, payload: null })
const nack = (seqNo: number, from: string): Input => ({
  kind: 'packet',
  from: addressOf(from),
  messages: [{ type: 'nack', seqNo }],
})
const ask = (relay: string, node: string, seqNo: number): Effect =>
  send(relay, {
    type: 'indirect-ping',
    seqNo,
    target: null,
    port: 0,
    node,
    nack: true,
    sourceAddress: null,
    sourcePort: 0,
    sourceNode: 'a',
  })
const health = (score: number): Effect => ({ kind: 'health', score })
const score = (value: number) => (machine: FakeMachine) => {
  machine.healthScore = value
}

/** A probe of `node` that begins at `at`. */
const probe = (history: History, node: string, seqNo: number, at: number): History =>
  history.step({ input: deadline, due: 'probe-tick', at, effects: [send(node, ping(node, seqNo))] })

describe('single-probe', () => {
  it('accepts consecutive probes', () => {
    const history = new History(singleProbe)
    probe(history, 'b', 1, 1000).step({ input: ack(1), at: 1001 })
    expect(probe(history, 'c', 2, 2000).end()).toEqual([])
  })

  it('reports two concurrent probes', () => {
    const history = probe(new History(singleProbe), 'b', 1, 1000)
    expect(probe(history, 'c', 2, 2000).end()[0]?.what).toMatch(/probes c while it still waits for b/)
  })

  it.each([
    ['the claimant of an older claim', alive('c', 1, 'z'), 'z', 0],
    ['the holder after an older claim', alive('c', 1, 'z'), 'c', 1],
    ['the claimant of a newer claim', alive('c', 2, 'z'), 'z', 1],
    ['an address that no claim names', alive('c', 1, 'z'), 'y', 1],
    ['a member that repeats its alive message', alive('c', 1), 'c', 1],
  ])('tells whether a ping to %s is a probe', (_, claim, to, violations) => {
    const history = probe(new History(singleProbe), 'b', 1, 1000)
    history.step({ input: packet(claim), at: 1500, effects: [send(to, ping('c', 2))] })
    expect(history.end()).toHaveLength(violations)
  })

  it('does not count a relayed ping as a probe', () => {
    const history = probe(new History(singleProbe), 'b', 1, 1000)
    const request = packet({
      type: 'indirect-ping',
      seqNo: 7,
      target: null,
      port: 0,
      node: 'c',
      nack: true,
      sourceAddress: null,
      sourcePort: 0,
      sourceNode: 'd',
    })
    history.step({ input: request, at: 1500, effects: [send('c', ping('c', 2))] })
    expect(history.end()).toEqual([])
  })
})

describe('probe-verdict', () => {
  const accused = { effects: [event('suspect', member('b', { status: 'suspect' }), { source: 'probe' })] }
  const verdict = (history: History, at: number) =>
    history
      .step({ input: deadline, due: 'probe-deadline', at, ...accused, leaves: set('b', { status: 'suspect' }) })
      .end()

  it('accepts a suspicion after the full probe deadline', () =>
    expect(verdict(probe(new History(probeVerdict), 'b', 1, 1000), 2000)).toEqual([]))

  it('reports a suspicion before the probe deadline', () =>
    expect(verdict(probe(new History(probeVerdict), 'b', 1, 1000), 1999)[0]?.what).toMatch(/lasts until 2000/))

  it('reports a suspicion before the deadline scaled by the initial health score', () => {
    const history = new History(probeVerdict)
    history.step({ input: packet(suspect('a', 1)), at: 900, effects: [health(1)], leaves: score(1) })
    expect(verdict(probe(history, 'b', 1, 1000), 2000)[0]?.what).toMatch(/lasts until 3000/)
  })

  it('reports a suspicion without a probe', () => expect(verdict(new History(probeVerdict), 2000)).toHaveLength(1))

  it('reports a suspicion while the ack is unread', () => {
    const history = probe(new History(probeVerdict), 'b', 1, 1000)
    const [a, b] = history.nodes as unknown as SimNode[]
    history.laws.packet(b!, a!, 'delivered', [new Part({ type: 'ack', seqNo: 1, payload: null })], 1500)
    expect(verdict(history, 2000)[0]?.what).toMatch(/ack is unread/)
  })
})

describe('probe-targets', () => {
  it('accepts a probe of a live member through three relays', () => {
    const history = probe(new History(probeTargets), 'b', 1, 1000)
    const effects = ['c', 'd', 'e'].map((relay) => ask(relay, 'b', 1))
    expect(history.step({ input: deadline, due: 'probe-direct', at: 1500, effects }).end()).toEqual([])
  })

  it('reports a probe of a dead member or of the prober itself', () => {
    const history = new History(probeTargets)
    history.step({ input: packet(dead('b', 1)), at: 5, leaves: set('b', { status: 'dead' }) })
    expect(probe(history, 'b', 1, 1000).end()).toHaveLength(1)
    expect(probe(new History(probeTargets), 'a', 1, 1000).end()).toHaveLength(1)
  })

  it('reports relays that are the target, duplicated, suspect, the prober itself, or too many', () => {
    for (const relays of [['b'], ['c', 'c'], ['f'], ['a'], ['c', 'd', 'e', 'g']]) {
      const history = new History(probeTargets, { names: 'abcdefg' })
      history.step({ input: packet(suspect('f', 1)), at: 5, leaves: set('f', { status: 'suspect' }) })
      probe(history, 'b', 1, 1000)
      const effects = relays.map((relay) => ask(relay, 'b', 1))
      const violations = history.step({ input: deadline, due: 'probe-direct', at: 1500, effects }).end()
      expect(violations, relays.join()).toHaveLength(1)
    }
  })
})

describe('probe-fairness', () => {
  /** Builds a history of probes to the named members. A `.` stands for a process pause. */
  const order = (names: string, first?: Input) => {
    const history = new History(probeFairness, { names: 'abcd' })
    let at = 0
    if (first) history.step({ input: first, at })
    for (const name of names) {
      at += 1000
      if (name === '.') history.step({ input: { kind: 'lag', lagMs: 5000 }, at })
      else probe(history, name, at, at).step({ input: ack(at), at: at + 1 })
    }
    return history.end()
  }

  it('accepts any order in which every member is probed', () => expect(order('bcddcbbcdbcdbcdbcdbcd')).toEqual([]))
  it('reports a member that is never probed', () =>
    expect(order('bcbcbcbcbcbcbcbcbc')[0]?.what).toMatch(/^d was not probed/))
  it('does not count probes missed during a pause', () => {
    expect(order('dbcbcb.cbcbdbcbcdbcd')).toEqual([])
    expect(order('dbcbcbcbcbdbcbcdbcd')).not.toEqual([])
  })
  it('does not count early probes of a member with an address conflict', () => {
    const turns = 'bbbbbbcbbbbbbd'.repeat(5)
    expect(order(turns, packet(alive('b', 2, 'z')))).toEqual([])
    expect(order(turns)).not.toEqual([])
  })
})

describe('health-range', () => {
  const steps = (...scores: number[]) => {
    const history = new History(healthRange)
    for (const [index, value] of scores.entries())
      history.step({ input: packet(suspect('a', index)), at: index, effects: [health(value)], leaves: score(value) })
    return history.end()
  }

  it('accepts health score increases of one to three, and decreases of one', () =>
    expect(steps(1, 4, 7, 6, 5, 4)).toEqual([]))
  it('reports a health score increase of four or a decrease of two', () => {
    expect(steps(4)).not.toEqual([])
    expect(steps(3, 1)).not.toEqual([])
  })
  it('reports a score that is out of range or differs from the reported one', () => {
    expect(steps(3, 6, 8)).not.toEqual([])
    const history = new History(healthRange)
    expect(
      history.step({ input: packet(suspect('a', 1)), at: 1, effects: [health(1)], leaves: score(2) }).end(),
    ).toHaveLength(1)
  })
})

describe('nack-count', () => {
  const settled = (after: number, ...nacks: string[]) => {
    const history = probe(new History(nackCount), 'b', 1, 1000)
    history.step({
      input: deadline,
      due: 'probe-direct',
      at: 1500,
      effects: ['c', 'd', 'e'].map((relay) => ask(relay, 'b', 1)),
    })
    for (const from of nacks) history.step({ input: nack(1, from), at: 1900 })
    const effects = [event('suspect', member('b', { status: 'suspect' }), { source: 'probe' })]
    history.step({ input: deadline, due: 'probe-deadline', at: 2000, effects, leaves: set('b', { status: 'suspect' }) })
    return history.step({ input: deadline, due: 'nack-settle', at: 2100, leaves: score(after) }).end()
  }

  it('accepts a health penalty of one per missing nack', () => {
    expect(settled(3)).toEqual([])
    expect(settled(1, 'c', 'd')).toEqual([])
    expect(settled(2, 'c', 'c')).toEqual([])
  })
  it('reports a health penalty that differs from the number of missing nacks', () => {
    expect(settled(0)).toHaveLength(1)
    expect(settled(3, 'c')).toHaveLength(1)
    expect(settled(1, 'c', 'c')).toHaveLength(1)
  })
})

describe('relay-silence', () => {
  const request = packet({
    type: 'indirect-ping',
    seqNo: 7,
    target: null,
    port: 0,
    node: 'c',
    nack: true,
    sourceAddress: null,
    sourcePort: 0,
    sourceNode: 'd',
  })

  it('accepts a relayed ping, and reports any other effect', () => {
    const history = new History(relaySilence)
    expect(history.step({ input: request, at: 5, effects: [send('c', ping('c', 2))] }).end()).toEqual([])
    const broken = new History(relaySilence)
    expect(broken.step({ input: request, at: 5, effects: [health(1)], leaves: score(1) }).end()).toHaveLength(1)
    const raised = new History(relaySilence)
    expect(raised.step({ input: request, at: 5, leaves: set('a', { incarnation: 2 }) }).end()).toHaveLength(1)
  })
})

describe('unknown-answers', () => {
  it('accepts an ignored unsolicited reply, and reports one that has an effect', () => {
    for (const seqNo of [99, 1]) {
      const history = probe(new History(unknownAnswers), 'b', 1, 1000).step({ input: ack(1), at: 1001 })
      expect(history.step({ input: ack(seqNo), at: 1002 }).end()).toEqual([])
      const broken = probe(new History(unknownAnswers), 'b', 1, 1000).step({ input: ack(1), at: 1001 })
      expect(broken.step({ input: ack(seqNo), at: 1002, effects: [send('b', ping('b', 2))] }).end()).toHaveLength(1)
    }
  })
})

describe('ping-hook', () => {
  const told = (rttMs: number, isProbed = true, isIndirect = false) => {
    const history = new History(pingHook)
    if (isProbed) probe(history, 'b', 1, 1000)
    if (isIndirect) history.step({ input: deadline, due: 'probe-direct', at: 1500, effects: [ask('c', 'b', 1)] })
    const effect = { kind: 'ping-complete', member: member('b'), rttMs, payload: new Uint8Array(0) } as const
    return history.step({ input: ack(1), at: 1501, effects: [effect] }).end()
  }

  it('accepts the round-trip time of a direct probe', () => expect(told(400)).toEqual([]))
  it('reports a round-trip time that is negative, too long, without a probe, or measured through relays', () => {
    expect(told(-1)).toHaveLength(1)
    expect(told(501)).toHaveLength(1)
    expect(told(400, false)).toHaveLength(1)
    expect(told(400, true, true)).toHaveLength(1)
  })
})

describe('accuracy', () => {
  it('accepts acks, and reports a suspicion or a raised health score on a healthy network', () => {
    const history = probe(new History(accuracy), 'b', 1, 1000)
    expect(history.step({ input: ack(1), at: 1001 }).end()).toEqual([])
    const broken = probe(new History(accuracy), 'b', 1, 1000)
    broken.step({
      input: deadline,
      due: 'probe-deadline',
      at: 2000,
      effects: [event('suspect', member('b'))],
      leaves: set('b', { status: 'suspect' }),
    })
    broken.step({ input: packet(suspect('a', 1)), at: 2001, effects: [health(1)], leaves: score(1) })
    expect(broken.end()).toHaveLength(2)
  })
})
