import { lan } from '@hearsay/membership'
import type { NodeState } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import {
  addressChange,
  evidenceOrder,
  incarnationOrder,
  metadataOrder,
  nameConflict,
  precedence,
  reaping,
  selfStatus,
  silentRecords,
  staleClaims,
} from '../../src/laws/records.ts'
import { selfDefence } from '../../src/laws/suspicion.ts'
import {
  addressOf,
  alive,
  dead,
  deadline,
  event,
  History,
  member,
  packet,
  pushPull,
  send,
  set,
  suspect,
} from './history.ts'

const nothing = packet(alive('b', 1))

describe('incarnation-order', () => {
  it('accepts increasing incarnations', () => {
    const history = new History(incarnationOrder)
    history.step({ input: packet(suspect('a', 1)), at: 5, leaves: set('a', { incarnation: 2 }) })
    history.step({ input: packet(alive('b', 2)), at: 6, leaves: set('b', { incarnation: 2 }) })
    expect(history.end()).toEqual([])
  })

  for (const [name, changes] of [
    ['a', { incarnation: 0 }],
    ['a', { incarnation: 2 ** 32 - 1 }],
    ['b', { incarnation: 0 }],
  ] as const)
    it(`reports member ${name} at incarnation ${changes.incarnation}`, () => {
      const history = new History(incarnationOrder)
      history.step({ input: nothing, at: 5, leaves: set(name, changes) })
      expect(history.end()).not.toEqual([])
    })
})

describe('evidence-order', () => {
  const revived = (incarnation: number) => {
    const history = new History(evidenceOrder)
    history.step({ input: packet(dead('b', 1)), at: 5, leaves: set('b', { status: 'dead' }) })
    // This dead message does not change the record, but its incarnation is remembered.
    history.step({ input: packet(dead('b', 7)), at: 6 })
    history.step({ input: packet(alive('b', incarnation)), at: 7, leaves: set('b', { status: 'alive', incarnation }) })
    return history.end()
  }

  it('accepts a dead member that returns with an incarnation above all earlier messages', () =>
    expect(revived(8)).toEqual([]))

  it('reports a dead member that returns without exceeding the incarnation of an earlier message', () =>
    expect(revived(7)[0]?.what).toMatch(/not above 7/))
})

describe('stale-claims', () => {
  const heard = (changes: Parameters<typeof set>[1]) => {
    const history = new History(staleClaims)
    history.step({ input: packet(alive('b', 5)), at: 5, leaves: set('b', { incarnation: 5 }) })
    return history.step({ input: packet(suspect('b', 4), dead('b', 3)), at: 6, leaves: set('b', changes) }).end()
  }

  it('accepts a stale message that changes nothing', () => expect(heard({})).toEqual([]))

  it('reports a record changed by a stale message', () =>
    expect(heard({ status: 'suspect', statusSinceMs: 6 })[0]?.what).toMatch(/suspect@4 from c, dead@3/))
})

describe('precedence, after an inquiry at the address of a suspect', () => {
  const ack = packet({ type: 'ack', seqNo: 1, payload: null })
  const violations = (cause: typeof ack, merged: readonly string[]) => {
    const message = { type: 'push-pull', join: false, nodes: [], userState: new Uint8Array(0) } as const
    const nodes = ['b', 'c'].map((name) => ({ ...alive(name, 2), name, state: 0 }) as NodeState)
    return new History(precedence)
      .step({ input: packet(suspect('b', 1)), at: 5, leaves: set('b', { status: 'suspect' }) })
      .step({
        input: cause,
        at: 6,
        effects: [{ kind: 'open-stream', exchange: 1, to: addressOf('b'), message, expectReply: true, timeoutMs: 100 }],
      })
      .step({
        input: { kind: 'stream-reply', exchange: 1, message: { ...message, nodes } },
        at: 7,
        effects: merged.map((name) => event('alive', member(name, { incarnation: 2 }))),
        leaves: (machine) => {
          for (const name of merged) set(name, { status: 'alive', incarnation: 2 })(machine)
        },
      })
      .end()
  }

  it('accepts the refutation of a suspect that has acked', () => expect(violations(ack, ['b'])).toEqual([]))
  it('reports that refutation being ignored', () => expect(violations(ack, [])).toHaveLength(1))
  it('reports the merge of another entry', () => expect(violations(ack, ['b', 'c'])).toHaveLength(1))
  it('reports a merge without an ack', () => expect(violations(deadline, ['b'])).toHaveLength(1))
})

describe('precedence', () => {
  const cases = [
    ['a suspicion at the same incarnation', [suspect('b', 1)], { status: 'suspect' }],
    ['a refutation', [suspect('b', 1), alive('b', 2)], { status: 'alive', incarnation: 2 }],
    ['an alive that is not newer', [suspect('b', 1), alive('b', 1)], { status: 'suspect' }],
    ['an unverified death', [dead('b', 3, 'c')], { status: 'suspect', incarnation: 3 }],
    ['a leave', [dead('b', 3, 'b')], { status: 'left', incarnation: 3 }],
    ['a death after a leave', [dead('b', 1, 'b'), dead('b', 1, 'c')], { status: 'left' }],
    ['a stale accusation', [alive('b', 4), suspect('b', 3)], { incarnation: 4 }],
    ['a claim from another address', [alive('b', 9, 'z')], {}],
  ] as const
  for (const [name, messages, outcome] of cases) {
    it(`accepts the expected record after ${name}`, () => {
      const history = new History(precedence)
      expect(history.step({ input: packet(...messages), at: 5, leaves: set('b', outcome) }).end()).toEqual([])
    })

    it(`reports an unexpected record after ${name}`, () => {
      const history = new History(precedence)
      const other = 'status' in outcome && outcome.status !== 'alive' ? 'alive' : 'dead'
      history.step({ input: packet(...messages), at: 5, leaves: set('b', { ...outcome, status: other }) })
      expect(history.end()).toHaveLength(1)
    })
  }

  it('expects a member that a push/pull lists as dead to become suspect', () => {
    const state = { name: 'b', address: null, port: 0, meta: null, incarnation: 1, state: 2, versions: null }
    const history = new History(precedence)
    expect(history.step({ input: pushPull(state), at: 5, leaves: set('b', { status: 'suspect' }) }).end()).toEqual([])
    const broken = new History(precedence)
    expect(broken.step({ input: pushPull(state), at: 5, leaves: set('b', { status: 'dead' }) }).end()).toHaveLength(1)
  })
})

describe('silent-records', () => {
  it('accepts a change to a record that the input named, and reports any other change', () => {
    const history = new History(silentRecords)
    history.step({ input: packet(alive('b', 2)), at: 5, leaves: set('b', { incarnation: 2 }) })
    expect(history.end()).toEqual([])
    const broken = new History(silentRecords)
    broken.step({ input: packet(alive('b', 1)), at: 5, leaves: set('c', { incarnation: 2 }) })
    expect(broken.end()[0]?.what).toBe('c changed unobserved')
  })
})

describe('self-status', () => {
  const leave = { kind: 'leave', request: 1, timeoutMs: 100 } as const

  it('accepts a member that leaves and stays left', () => {
    const history = new History(selfStatus)
    history.step({ input: leave, at: 5, leaves: set('a', { status: 'left' }) })
    expect(history.step({ input: nothing, at: 6, effects: [send('b', dead('a', 1, 'a'))] }).end()).toEqual([])
  })

  it('reports a member that suspects itself', () => {
    const history = new History(selfStatus)
    expect(
      history.step({ input: packet(suspect('a', 1)), at: 5, leaves: set('a', { status: 'suspect' }) }).end(),
    ).toHaveLength(1)
  })

  it('reports a departed member that records or announces itself as alive', () => {
    const history = new History(selfStatus)
    history.step({ input: leave, at: 5, leaves: set('a', { status: 'left' }) })
    history.step({ input: nothing, at: 6, effects: [send('b', alive('a', 2))] })
    history.step({ input: packet(alive('a', 3)), at: 7, leaves: set('a', { status: 'alive', incarnation: 4 }) })
    expect(history.end().map(({ what }) => what)).toEqual([
      `it left, but told ${addressOf('b')} that it is alive`,
      'it records itself as alive, expected left',
    ])
  })
})

describe('self-defence', () => {
  const accused = (claim: number, after: number) => {
    const history = new History(selfDefence)
    history.step({ input: packet(suspect('a', 3)), at: 5, leaves: set('a', { incarnation: 4 }) })
    return history.step({ input: packet(suspect('a', claim)), at: 6, leaves: set('a', { incarnation: after }) }).end()
  }

  it('accepts a refutation with a higher incarnation, and no change after a stale message', () => {
    expect(accused(4, 5)).toEqual([])
    expect(accused(9, 10)).toEqual([])
    expect(accused(3, 4)).toEqual([])
  })
  it('reports a refutation whose incarnation is too low, and a refutation of a stale message', () => {
    expect(accused(4, 4)).toHaveLength(1)
    expect(accused(9, 5)).toHaveLength(1)
    expect(accused(3, 5)).toHaveLength(1)
  })
  it.each([
    ['accepts one new incarnation', 'a previous', 'z', [5, 5], 0],
    ['reports two new incarnations', 'a previous', 'z', [6], 1],
    ['reports a second takeover', 'a previous', 'z', [5, 6], 1],
    ['reports a new incarnation', 'the current', 'a', [5], 1],
  ])('%s after a stale accusation at %s address', (_result, _address, host, incarnations, violations) => {
    const history = new History(selfDefence)
    history.step({ input: packet(suspect('a', 3)), at: 5, leaves: set('a', { incarnation: 4 }) })
    const address = Uint8Array.of(10, 0, 0, host.charCodeAt(0))
    const input = pushPull({ name: 'a', address, port: 7946, meta: null, incarnation: 1, state: 2, versions: null })
    for (const incarnation of incarnations) history.step({ input, at: 6, leaves: set('a', { incarnation }) })
    expect(history.end()).toHaveLength(violations)
  })
})

describe('address-change', () => {
  const elsewhere = { address: addressOf('z'), status: 'alive', incarnation: 2 } as const
  const moved = (before: 'alive' | 'dead' | 'left', at: number, deadNodeReclaimMs = 10_000) => {
    const history = new History(addressChange, { tuning: { ...lan, deadNodeReclaimMs } })
    const claim = before === 'alive' ? alive('b', 1) : dead('b', 1, before === 'left' ? 'b' : 'c')
    history.step({ input: packet(claim), at: 5, leaves: set('b', { status: before, statusSinceMs: 5 }) })
    return history.step({ input: packet(alive('b', 2, 'z')), at, leaves: set('b', elsewhere) }).end()
  }

  it('accepts an address change of a member that left', () => expect(moved('left', 6)).toEqual([]))
  it('accepts an address change of a dead member after the reclaim time', () =>
    expect(moved('dead', 10_006)).toEqual([]))
  it('reports an address change of a live member', () => expect(moved('alive', 99_999)).toHaveLength(1))
  it('reports an address change of a dead member before the reclaim time', () =>
    expect(moved('dead', 10_005)).toHaveLength(1))
  it('reports an address change of a dead member when reclaiming is disabled', () =>
    expect(moved('dead', 99_999, 0)).toHaveLength(1))
})

describe('name-conflict', () => {
  const conflict = (changes: Parameters<typeof set>[1]) => {
    const history = new History(nameConflict)
    const effects = [event('conflict', member('b'))]
    return history.step({ input: packet(alive('b', 9, 'z')), at: 5, effects, leaves: set('b', changes) }).end()
  }

  it('accepts a conflict that leaves the record unchanged', () => expect(conflict({})).toEqual([]))
  it('reports a rejected claim that modifies the record without an event', () => {
    const step = { input: packet(alive('b', 2, 'z')), at: 1, leaves: set('b', { meta: Uint8Array.of(1) }) }
    expect(new History(nameConflict).step(step).end()).toHaveLength(1)
  })
  it('reports a conflict that modifies the record', () => expect(conflict({ meta: Uint8Array.of(1) })).toHaveLength(1))
})

describe('reaping', () => {
  const reaped = (status: 'suspect' | 'dead' | 'left', at: number) => {
    const history = new History(reaping)
    history.step({ input: packet(dead('b', 1)), at: 5, leaves: set('b', { status, statusSinceMs: 5 }) })
    const shown = member('b', { status })
    const effects = [event('reap', shown)]
    return history
      .step({ input: deadline, due: 'reap', at, effects, leaves: (machine) => machine.records.delete('b') })
      .end()
  }
  const { toTheDeadMs } = lan.gossip

  it('accepts reaping dead and left members after the gossip-to-the-dead period', () => {
    expect(reaped('dead', toTheDeadMs + 6)).toEqual([])
    expect(reaped('left', toTheDeadMs + 6)).toEqual([])
  })
  it('reports a member that is reaped too early', () => expect(reaped('dead', toTheDeadMs + 5)).toHaveLength(1))
  it('reports a suspect member that is reaped', () => expect(reaped('suspect', 99_999)).toHaveLength(1))
  it('reports a member that reaps itself', () => {
    const history = new History(reaping)
    const broken = { kind: 'leave', request: 1, timeoutMs: 1 } as const
    history.step({ input: broken, at: 5, effects: [event('reap', member('a'))], leaves: set('a', { status: 'left' }) })
    const { checkers } = history.laws
    expect(checkers[0]?.evaluations).toBeGreaterThan(0)
    history.step({
      input: deadline,
      due: 'reap',
      at: 99_999,
      effects: [event('reap', member('a'))],
      leaves: (machine) => {
        machine.member = () => undefined
      },
    })
    expect(history.end().some(({ what }) => what === 'it reaped itself')).toBe(true)
  })
})

describe('metadata-order', () => {
  const bytes = (value: number) => ({ meta: Uint8Array.of(value) })
  const published = (...held: number[]) => {
    const history = new History(metadataOrder)
    const b = history.nodes[1]!
    for (const value of [1, 2]) {
      const input = { kind: 'update-meta', request: value, meta: Uint8Array.of(value), timeoutMs: 1 } as const
      history.step({ input, at: value, leaves: set('b', { ...bytes(value), incarnation: 1 + value }) }, b)
    }
    for (const value of held)
      history.step({
        input: packet(alive('b', 1 + value)),
        at: 10,
        leaves: set('b', { ...bytes(value), incarnation: 1 + value }),
      })
    return history.end()
  }

  it('accepts metadata versions in order', () => expect(published(1, 2)).toEqual([]))
  it('accepts a skipped metadata version', () => expect(published(2)).toEqual([]))
  it('reports metadata that reverts to an older version', () => expect(published(2, 1)[0]?.what).toMatch(/reverted/))
  it('reports metadata that was never published', () => expect(published(3)[0]?.what).toMatch(/never published/))
})
