import { describe, expect, it } from 'vitest'
import { Forecast } from '../../src/faults/forecast.ts'
import type { FaultPlan } from '../../src/faults/plan.ts'
import type { CheckerFactory } from '../../src/laws/checker.ts'
import { convergence, gracefulLeave, movedRestart, quiescence, restartRecovery } from '../../src/laws/convergence.ts'
import { crashDetection, deafMember, noFalseDeath } from '../../src/laws/detection.ts'
import { indirectRescue } from '../../src/laws/probing.ts'
import { refutation } from '../../src/laws/suspicion.ts'
import { addressOf, alive, deadline, event, History, member, packet, ping, send, set, suspect } from './history.ts'

const END = 1e7
const gone = 1e6
const loss: FaultPlan = [{ kind: 'loss', from: 'all', to: 'all', share: 0.3, atMs: 0, forMs: END }]
const history = (factory: CheckerFactory, plan: FaultPlan = [], names = 'abc'): History =>
  new History(factory, { forecast: new Forecast(plan, END), names })

/** Sets the status of `b` in the tables of all other members. */
const holding = (each: History, status: 'alive' | 'suspect' | 'dead' | 'left', changes = {}): void => {
  for (const node of each.nodes) if (node.name !== 'b') set('b', { status, ...changes })(node.machine)
}

/** Returns the violations without requiring that the invariant was evaluated, for tests of its preconditions. */
const verdict = (each: History): readonly unknown[] => {
  each.laws.end(END)
  return each.laws.violations
}
const tests = (each: History): number => each.laws.checkers[0]!.evaluations

describe('crash-detection', () => {
  const crashed = (status: 'dead' | 'suspect', plan: FaultPlan = []) => {
    const each = history(crashDetection, plan)
    const b = each.nodes[1]!
    each.lifecycle(b, 'crash', 1000)
    b.state = 'crashed'
    b.running = undefined
    holding(each, status)
    return each.step({ input: packet(alive('c', 1)), at: gone })
  }

  it('accepts a crashed member that is declared dead, and reports one that is only suspected', () => {
    expect(crashed('dead').end(END)).toEqual([])
    expect(crashed('suspect').end(END)).toHaveLength(2)
  })
  it('is not evaluated when a third of the packets is lost', () => {
    const each = crashed('suspect', loss)
    expect(verdict(each)).toEqual([])
    expect(tests(each)).toBe(0)
  })
})

describe('refutation', () => {
  const BEGIN = 20_000
  const ended = (type: 'alive' | 'fail', at: number, plan: FaultPlan = [], hearings = true) => {
    const each = new History(refutation, { forecast: new Forecast(plan, END), names: 'abc', policy: { hearings } })
    each.step({
      input: packet(suspect('b', 1)),
      at: BEGIN,
      effects: [event('suspect', member('b'))],
      leaves: set('b', { status: 'suspect' }),
    })
    const status = type === 'alive' ? 'alive' : 'dead'
    return each.step({
      input: deadline,
      due: 'suspicion',
      at,
      effects: [event(type, member('b'))],
      leaves: set('b', { status }),
    })
  }

  it('accepts a suspicion that is refuted in time', () => expect(ended('alive', 24_000).end()).toEqual([]))
  it('reports a live member that is declared dead or refutes too late', () => {
    expect(ended('fail', 24_000).end()).toHaveLength(1)
    expect(ended('alive', 24_001).end()).toHaveLength(1)
  })
  it('with policy.hearings off, allows five probes and eight gossip rounds for a refutation', () => {
    expect(ended('alive', 26_600, [], false).end()).toEqual([])
    expect(ended('alive', 26_601, [], false).end()).toHaveLength(1)
  })
  it('is not evaluated under packet loss', () => expect(tests(ended('fail', 24_000, loss))).toBe(0))
})

describe('no-false-death and convergence', () => {
  it('accept members that agree', () => {
    expect(history(noFalseDeath).end(END)).toEqual([])
    expect(history(convergence).end(END)).toEqual([])
  })
  it('report a running member that stays dead or suspect', () => {
    for (const status of ['dead', 'suspect'] as const) {
      const each = history(noFalseDeath)
      holding(each, status)
      expect(each.end(END)).toHaveLength(2)
    }
  })
  it('report a departed member that is still listed as alive, unless its policy does not correct peers', () => {
    for (const [hearings, broken] of [
      [true, 2],
      [false, 0],
    ] as const) {
      const each = new History(convergence, { forecast: new Forecast([], END), names: 'abc', policy: { hearings } })
      set('b', { status: 'left' })(each.nodes[1]!.machine)
      expect(each.end(END)).toHaveLength(broken)
    }
  })
  it('report a wrong incarnation, address or metadata, and a stopped member that is still listed as live', () => {
    for (const changes of [{ incarnation: 2 }, { address: addressOf('z') }, { meta: Uint8Array.of(1) }]) {
      const each = history(convergence)
      holding(each, 'alive', changes)
      expect(each.end(END)).toHaveLength(2)
    }
    const each = history(convergence)
    each.nodes[1]!.running = undefined
    expect(each.end(END)[0]?.what).toMatch(/ghosts: b/)
  })
  it('are not evaluated while faults are active', () => {
    const each = history(noFalseDeath, loss)
    holding(each, 'dead')
    expect(verdict(each)).toEqual([])
  })
})

describe('graceful-leave', () => {
  const left = (status: 'left' | 'dead' | 'alive', told = false) => {
    const each = history(gracefulLeave)
    const b = each.nodes[1]!
    b.state = 'left'
    each.lifecycle(b, 'leave', 100_000)
    holding(each, status)
    if (told) each.step({ input: deadline, due: 'suspicion', at: 100_500, effects: [event('fail', member('b'))] })
    return each.step({ input: packet(alive('c', 1)), at: gone }).end(END)
  }

  it('accepts a member that is recorded as left everywhere', () => expect(left('left')).toEqual([]))
  it('reports a departed member that is listed as alive or dead, or is declared dead meanwhile', () => {
    expect(left('alive')).toHaveLength(2)
    expect(left('dead')).toHaveLength(2)
    expect(left('left', true)).toHaveLength(1)
  })
  it("ignores a death declared for the member's former address", () => {
    const each = history(gracefulLeave)
    const b = each.nodes[1]!
    b.state = 'left'
    b.endpoint = addressOf('z')
    each.lifecycle(b, 'leave', 100_000)
    each.step({ input: deadline, due: 'suspicion', at: 100_500, effects: [event('fail', member('b'))] })
    holding(each, 'left')
    expect(each.step({ input: packet(alive('c', 1)), at: gone }).end(END)).toEqual([])
  })
  it('checks only the latest leave of a member that rejoined in between', () => {
    const each = history(gracefulLeave)
    const b = each.nodes[1]!
    each.lifecycle(b, 'leave', 100_000)
    each.step({ input: { kind: 'rejoin', request: 1 }, at: 110_000 }, b)
    b.state = 'left'
    each.lifecycle(b, 'leave', 160_000)
    // By the deadline of the first leave, no member can know of the second yet.
    each.step({ input: packet(alive('c', 1)), at: 190_000 })
    holding(each, 'left')
    expect(each.step({ input: packet(alive('c', 1)), at: gone }).end(END)).toEqual([])
  })
})

describe('restart-recovery and moved-restart', () => {
  const back = (factory: CheckerFactory, at: string, held: { status: 'alive' | 'dead'; address: string }) => {
    const each = history(factory)
    const b = each.nodes[1]!
    each.lifecycle(b, 'crash', 1000)
    b.endpoint = at
    each.lifecycle(b, 'restart', 5000)
    for (const node of each.nodes) set('b', node === b ? { address: at } : held)(node.machine)
    return each.step({ input: packet(alive('c', 1)), at: gone }).end(END)
  }
  const [here, there] = [addressOf('b'), addressOf('z')]

  it('accept a member that is alive at its current address', () => {
    expect(back(restartRecovery, here, { status: 'alive', address: here })).toEqual([])
    expect(back(movedRestart, there, { status: 'alive', address: there })).toEqual([])
  })
  it('report a member that is listed as dead or at its former address', () => {
    expect(back(restartRecovery, here, { status: 'dead', address: here })).not.toEqual([])
    expect(back(movedRestart, there, { status: 'alive', address: here })).not.toEqual([])
  })
})

const cut = (from: number[] | 'all', to: number[], forMs = 500_000): FaultPlan[0] => ({
  kind: 'cut',
  from,
  to,
  atMs: 0,
  forMs,
})

describe('indirect-rescue', () => {
  const probed = (plan: FaultPlan, isAnswered: boolean) => {
    const each = history(indirectRescue, plan)
    each.step({ input: deadline, due: 'probe-tick', at: 1000, effects: [send('b', ping('b', 1))] })
    const request = {
      type: 'indirect-ping',
      seqNo: 1,
      target: null,
      port: 0,
      node: 'b',
      nack: true,
      sourceAddress: null,
      sourcePort: 0,
      sourceNode: 'a',
    } as const
    each.step({ input: deadline, due: 'probe-direct', at: 1500, effects: [send('c', request)] })
    if (isAnswered) return each.step({ input: packet({ type: 'ack', seqNo: 1, payload: null }), at: 1600 })
    return each.step({ input: deadline, due: 'probe-deadline', at: 2000 })
  }
  const pair = [cut([0], [1]), cut([1], [0])]

  it('accepts a successful indirect probe, and reports a failed one', () => {
    expect(probed(pair, true).end()).toEqual([])
    expect(probed(pair, false).end()).toHaveLength(1)
  })
  it('is not evaluated when other members are cut off too', () =>
    expect(tests(probed([...pair, cut([0], [2])], false))).toBe(0))
})

describe('deaf-member', () => {
  const deaf = (status: 'dead' | 'alive', health: number, forMs = 500_000) => {
    const each = history(deafMember, [cut('all', [1], forMs)], 'abcd')
    holding(each, status)
    each.nodes[1]!.machine.healthScore = health
    return each.step({ input: packet(alive('c', 1)), at: gone })
  }

  it('accepts a member that is dead everywhere and has the worst health score', () =>
    expect(deaf('dead', 7).end()).toEqual([]))
  it('reports a member that is still listed as alive or has a better health score', () => {
    expect(deaf('alive', 7).end()).toHaveLength(3)
    expect(deaf('dead', 6).end()).toHaveLength(1)
  })
  it('is not evaluated for a brief network outage', () => expect(tests(deaf('alive', 0, 1000))).toBe(0))
})

describe('quiescence', () => {
  const last = (pings: number, others = 0) => {
    const each = history(quiescence, [], 'ab')
    for (const node of each.nodes)
      for (let count = 0; count < pings; count++) {
        const at = END - 30_000 + count * 1000
        each.step({ input: deadline, due: 'probe-tick', at, effects: [send('b', ping('b', count))] }, node)
      }
    for (let count = 0; count < others; count++)
      each.step({ input: deadline, at: END - 5, effects: [send('b', alive('b', 1), alive('a', 1))] })
    return each
  }

  it('accepts one ping per probe interval', () => expect(last(30).end(END)).toEqual([]))
  it('reports too many or too few pings, gossip, and queued items', () => {
    expect(last(33).end(END)).toHaveLength(2)
    expect(last(27).end(END)).toHaveLength(2)
    expect(last(30, 1).end(END)).toHaveLength(1)
    const each = last(30)
    each.a.machine.depths = { ...each.a.machine.depths, user: { items: 1, bytes: 1 } }
    expect(each.end(END)).toHaveLength(1)
  })
})
