// A name moves to another address only when its member is gone, and dead messages about its previous owner do not
// affect the new one. One state machine receives alive messages from new addresses, with and without a response from
// the old address.
import type { PacketMessage, Ping } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { MAX_URGENT_PROBES } from '../src/detection/probe-schedule.ts'
import { MAX_ADDRESS_CHANGES } from '../src/status/takeover/address-changes.ts'
import type { Effect } from '../src/types/inputs-effects.ts'
import {
  aliveOf,
  Bench,
  type BenchOptions,
  endpoint,
  events,
  HEARSAY,
  ip,
  packets,
  probing,
  quiet,
  range,
  reasons,
  types,
} from './harness.ts'

const peer = endpoint(99)
const tuning = { ...quiet, rejoin: { ...quiet.rejoin, intervalMs: 0 } }
const moving = (incarnation: number) => aliveOf(2, incarnation, { address: ip(3) })
const farewell = { type: 'dead', incarnation: 9, node: 'n2', from: 'n2' }

/** Returns a test state machine in which n2 left at incarnation 9. */
function left(options: BenchOptions = {}): Bench {
  const bench = new Bench({ tuning, ...options })
  bench.known(2, 'left', 9)
  return bench
}

const sent = (effects: readonly Effect[]): { to: string; messages: PacketMessage[] }[] =>
  packets(effects).map(({ to, parts }) => ({ to, messages: parts.map((part) => part.message) }))
const pinged = (effects: readonly Effect[]): Ping[] =>
  sent(effects)
    .flatMap(({ messages }) => messages)
    .filter((message): message is Ping => message.type === 'ping')

describe('a member that left and is announced from a new address', () => {
  it('keeps its old address while that is checked with a ping and the leave message', () => {
    const bench = left()
    const before = bench.machine.member('n2')
    const effects = bench.hear(peer, moving(1))
    expect(sent(effects)).toMatchObject([{ to: endpoint(2), messages: [{ type: 'ping', node: 'n2' }, farewell] }])
    expect(types(effects)).toEqual([])
    expect(bench.machine.member('n2')).toEqual(before)
  })

  it('moves when the old address does not respond within the probe timeout', () => {
    const bench = left()
    bench.hear(peer, moving(1))
    bench.take()
    bench.runTo(499)
    expect(bench.status('n2')).toBe('left')
    bench.runTo(500)
    expect(types(bench.take())).toEqual(['join n2'])
    expect(bench.machine.member('n2')).toMatchObject({ address: endpoint(3), incarnation: 1, status: 'alive' })
    expect(bench.machine.nextDeadline()?.reason).not.toBe('address-change')
  })

  it('keeps its old address when a leave message arrives from the new address during the check', () => {
    const bench = left()
    bench.hear(peer, moving(20))
    bench.runTo(100)
    bench.hear(peer, { type: 'dead', incarnation: 20, node: 'n2', from: 'n2' })
    bench.take()
    bench.runTo(2000)
    expect(types(bench.take())).toEqual([])
    expect(bench.status('n2')).toBe('left')
  })

  it('is gossiped while the old address is checked, and no longer once that address responds', () => {
    const claim = expect.objectContaining({ type: 'alive', node: 'n2', address: ip(3), incarnation: 1 })
    const bench = left()
    const [{ seqNo }] = pinged(bench.hear(peer, moving(1))) as [Ping]
    expect(bench.piggyback()).toContainEqual(claim)
    bench.hear(endpoint(2), { type: 'ack', seqNo, payload: null })
    expect(bench.piggyback()).not.toContainEqual(claim)
    // The alive message of the name's previous owner remains in the gossip queue.
    const other = left()
    const [question] = pinged(other.hear(peer, moving(1))) as [Ping]
    other.hear(endpoint(2), aliveOf(2, 10), { type: 'ack', seqNo: question.seqNo, payload: null })
    expect(other.piggyback()).toContainEqual(expect.objectContaining({ type: 'alive', node: 'n2', incarnation: 10 }))
  })

  it('is gossiped among Go members only after its address has changed', () => {
    const claim = expect.objectContaining({ type: 'alive', node: 'n2', address: ip(3) })
    // Only hearsay members have incarnations this high.
    const fromClock = 200_000_000
    for (const [incarnation, isGossipedAtOnce] of [
      [1, false],
      [fromClock, true],
    ] as const) {
      const bench = left()
      bench.hear(peer, {
        type: 'suspect',
        incarnation: fromClock,
        node: bench.machine.members().find(({ isSelf }) => isSelf)!.name,
        from: 'n4',
      })
      bench.known(4, 'alive', incarnation)
      bench.hear(peer, moving(1))
      expect(bench.piggyback().some((message) => claim.asymmetricMatch(message))).toBe(isGossipedAtOnce)
      bench.now += 500
      bench.runTo(bench.now)
      expect(bench.piggyback()).toContainEqual(claim)
    }
  })

  it('keeps its old address and is reported as a name conflict when the old address responds', () => {
    const bench = left()
    const before = bench.machine.member('n2')
    const [{ seqNo }] = pinged(bench.hear(peer, moving(1))) as [Ping]
    bench.take()
    bench.now = 499
    const effects = bench.hear(endpoint(2), { type: 'ack', seqNo, payload: null })
    expect(events(effects)).toMatchObject([{ type: 'conflict', claimedBy: endpoint(3) }])
    bench.runTo(5_000)
    expect(types(bench.take())).toEqual(['conflict n2'])
    expect(bench.machine.member('n2')).toEqual(before)
  })

  it('keeps its old address when it rejoins there during the check', () => {
    const bench = left()
    bench.hear(peer, moving(1))
    bench.hear(peer, aliveOf(2, 10))
    bench.runTo(5_000)
    expect(bench.machine.member('n2')).toMatchObject({ address: endpoint(2), incarnation: 10, status: 'alive' })
  })

  it('is added as a new member when the old record is reaped during the check', () => {
    const bench = left()
    bench.runTo(tuning.gossip.toTheDeadMs)
    bench.hear(peer, moving(1))
    bench.runTo(bench.now + 500)
    expect(types(bench.take())).toEqual(['reap n2', 'join n2'])
    expect(bench.machine.member('n2')?.address).toBe(endpoint(3))
  })

  it('has its alive message copied during the check, so that the caller may reuse its buffers', () => {
    const bench = left()
    const address = ip(3)
    const meta = Uint8Array.of(1, 2, 3)
    bench.hear(peer, aliveOf(2, 1, { address, meta }))
    address.fill(9)
    meta.fill(9)
    bench.runTo(500)
    expect(bench.machine.member('n2')).toMatchObject({ address: endpoint(3), meta: Uint8Array.of(1, 2, 3) })
  })

  it('changes address immediately when messages are authenticated or provenTakeover is off', () => {
    for (const options of [{ isAuthenticated: () => true }, { policy: { provenTakeover: false } }]) {
      const effects = left(options).hear(peer, moving(1))
      expect(types(effects)).toEqual(['join n2'])
      expect(pinged(effects)).toEqual([])
    }
  })

  it('receives direct leave messages at the new address while the check is pending', () => {
    const bench = left()
    bench.hear(peer, moving(1))
    const goodbyes = sent(bench.give({ kind: 'leave', request: 1, timeoutMs: 1000 }))
    expect(goodbyes).toEqual([
      // The process that has just left may still be running.
      { to: endpoint(2), messages: [{ type: 'dead', incarnation: 1, node: 'me', from: 'me' }] },
      {
        to: endpoint(3),
        messages: [{ type: 'dead', incarnation: 1, node: 'me', from: 'me' }, expect.objectContaining({ type: 'ping' })],
      },
    ])
  })

  it('has one address check in flight at a time, and the total number of checks is limited', () => {
    const bench = new Bench({ tuning })
    for (let host = 2; host < MAX_ADDRESS_CHANGES + 4; host++) bench.known(host, 'left', 9)
    bench.take()
    const claims = Array.from({ length: MAX_ADDRESS_CHANGES + 2 }, (_, at) => aliveOf(at + 2, 1, { port: 1 }))
    const effects = bench.hear(peer, claims[0]!, ...claims)
    expect(pinged(effects)).toHaveLength(MAX_ADDRESS_CHANGES)
    expect(reasons(effects)).toEqual(Array(3).fill('address-change-pending'))
    bench.runTo(500)
    expect(types(bench.take()).filter((type) => type.startsWith('join'))).toHaveLength(MAX_ADDRESS_CHANGES)
    expect(pinged(bench.hear(peer, claims.at(-1)!))).toHaveLength(1)
  })

  it('changes to the first new address announced, using the latest alive message from there', () => {
    const bench = left()
    const at = { address: ip(3) }
    bench.hear(peer, aliveOf(2, 1, { ...at, meta: Uint8Array.of(1) }))
    const effects = bench.hear(
      peer,
      aliveOf(2, 3, { ...at, meta: Uint8Array.of(3) }),
      aliveOf(2, 2, { ...at, meta: Uint8Array.of(2) }),
      aliveOf(2, 8, { address: ip(4) }),
    )
    expect(reasons(effects)).toEqual(['address-change-pending', 'address-change-pending'])
    expect(pinged(effects)).toEqual([])
    bench.runTo(500)
    expect(bench.machine.member('n2')).toMatchObject({
      address: endpoint(3),
      incarnation: 3,
      meta: Uint8Array.of(3),
    })
  })

  it('uses the local port when the message has port 0', () => {
    const bench = left({ bindPort: 8000 })
    const [{ seqNo }] = pinged(bench.hear(peer, aliveOf(2, 1, { port: 0 }))) as [Ping]
    const effects = bench.hear(endpoint(2), { type: 'ack', seqNo, payload: null })
    expect(events(effects)).toMatchObject([{ type: 'conflict', claimedBy: '10.0.0.2:8000' }])
  })
})

describe('the packet in which a successor announces its predecessor as alive and then as left', () => {
  const takeover = (incarnation: number) =>
    [aliveOf(2, incarnation, { meta: null }), { type: 'dead', incarnation, node: 'n2', from: 'n2' }] as const

  it.each([
    ['alive', ['leave n2']],
    ['suspect', ['leave n2']],
    ['dead', ['join n2', 'leave n2']],
    ['left', []],
  ] as const)(
    'gives a member that is listed as %s the events %j, with its metadata, however often it comes',
    (status, expected) => {
      const meta = Uint8Array.of(1, 2, 3)
      const bench = new Bench({ tuning, policy: { verifiedDeaths: false } })
      bench.hear(peer, aliveOf(2, 9, { meta }))
      if (status === 'suspect') bench.hear(peer, { type: 'suspect', incarnation: 9, node: 'n2', from: 'x' })
      else if (status !== 'alive') bench.hear(peer, { ...farewell, type: 'dead', from: status === 'left' ? 'n2' : 'x' })
      expect(bench.status('n2')).toBe(status)
      // Repetitions arrive before the claim, and during the check of the old address.
      const packets = [takeover(10), takeover(11), [moving(20)], takeover(12)]
      const effects = packets.flatMap((messages) => bench.hear(endpoint(3), ...messages))
      expect(types(effects)).toEqual(expected)
      for (const { member } of events(effects)) expect(member.meta).toEqual(meta)
      bench.take()
      bench.runTo(500)
      expect(events(bench.take())).toMatchObject([{ type: 'join', member: { address: endpoint(3) } }])
    },
  )

  it('has each newer leave gossiped once, although the claim has displaced the first', () => {
    const bench = left()
    bench.hear(endpoint(3), moving(20))
    bench.piggyback()
    bench.hear(endpoint(3), ...takeover(10))
    expect(bench.piggyback()).toContainEqual(takeover(10)[1])
    for (const _ of range(10)) bench.piggyback()
    bench.hear(peer, takeover(10)[1])
    expect(bench.piggyback()).toEqual([])
  })

  it('does not add a member that is unknown', () => {
    const effects = new Bench({ tuning }).hear(endpoint(3), ...takeover(10), moving(20))
    expect(events(effects)).toMatchObject([{ type: 'join', member: { address: endpoint(3) } }])
  })

  it.each([
    ['an older leave', { incarnation: 9 }],
    ['the leave of another member', { node: 'n4', from: 'n4' }],
    ['an accusation', { from: 'x' }],
  ])('differs from a packet with an alive message and %s', (_, fields) => {
    const [alive, leave] = takeover(10)
    expect(types(left().hear(peer, alive, { ...leave, ...fields }))[0]).toBe('join n2')
  })

  it('is applied message by message when provenTakeover is off, as in memberlist', () => {
    const bench = left({ policy: { provenTakeover: false } })
    expect(types(bench.hear(endpoint(3), ...takeover(10)))).toEqual(['join n2', 'leave n2'])
  })
})

describe('a member that takes over a name with a lower incarnation', () => {
  it('receives the accusation that it must refute at its new address', () => {
    const bench = left({ isAuthenticated: () => true })
    expect(sent(bench.hear(peer, moving(1)))).toEqual([{ to: endpoint(3), messages: [farewell] }])
  })

  it('receives a dead message from the local member when the previous owner of the name had failed', () => {
    const bench = new Bench({ tuning: { ...tuning, deadNodeReclaimMs: 100 } })
    bench.known(2, 'dead', 9)
    bench.now = 101
    expect(sent(bench.hear(peer, moving(9)))).toEqual([{ to: endpoint(3), messages: [{ ...farewell, from: 'me' }] }])
  })

  it('receives no message to refute when its incarnation is higher or provenTakeover is off', () => {
    expect(sent(left({ isAuthenticated: () => true }).hear(peer, moving(10)))).toEqual([])
    expect(sent(left({ policy: { provenTakeover: false } }).hear(peer, moving(1)))).toEqual([])
  })

  it('is accepted with its next incarnation', () => {
    const bench = left({ isAuthenticated: () => true })
    bench.hear(peer, moving(1))
    expect(reasons(bench.hear(peer, moving(2)))).toEqual([])
    expect(bench.machine.member('n2')?.incarnation).toBe(2)
  })
})

describe('a live member whose name or address is announced by another member', () => {
  /** Returns a test state machine that knows n2 to n6 and has no probe in flight. */
  function six(options: BenchOptions = {}): Bench {
    const bench = new Bench({ tuning: { ...probing, rejoin: tuning.rejoin }, ...options })
    for (const host of [2, 3, 4, 5, 6]) bench.hear(peer, aliveOf(host, 5))
    bench.piggyback()
    bench.take()
    return bench
  }

  /**
   * Advances time while every member but `silent` acknowledges pings immediately. Returns the ping count per member.
   */
  function live(bench: Bench, until: number, silent?: string, eachStep = (): void => {}): Map<string, number> {
    const pings = new Map<string, number>()
    for (;;) {
      for (const ping of pinged(bench.take())) {
        pings.set(ping.node, (pings.get(ping.node) ?? 0) + 1)
        if (ping.node !== silent) bench.hear(peer, { type: 'ack', seqNo: ping.seqNo, payload: null })
      }
      const due = bench.machine.nextDeadline()
      if (!due || due.at > until) return pings
      eachStep()
      bench.runTo(due.at)
    }
  }
  const contest = (bench: Bench, incarnation = 6) => bench.hear(peer, aliveOf(2, incarnation, { address: ip(77) }))

  it('is probed at once at its old address', () => {
    const effects = contest(six())
    expect(reasons(effects)).toEqual(['address-conflict'])
    expect(packets(effects).map(({ to }) => to)).toEqual([endpoint(2)])
    expect(pinged(effects).map(({ node }) => node)).toEqual(['n2'])
  })

  it('is not probed early when the announcement is stale, it is no longer live, or provenTakeover is off', () => {
    expect(sent(contest(six(), 5)).map(({ to }) => to)).toEqual([endpoint(77)])
    expect(sent(contest(six({ policy: { provenTakeover: false } })))).toEqual([])
    const bench = six({ policy: { verifiedDeaths: false } })
    bench.hear(peer, { type: 'dead', incarnation: 5, node: 'n2', from: 'x' })
    expect(sent(contest(bench))).toEqual([])
  })

  it.each([
    ['a newer claim, if the holder answers', 6, [endpoint(2)], true],
    ['a newer claim, if the holder is silent', 6, [endpoint(77)], false],
    ['an older claim, if both answer', 4, [endpoint(2), endpoint(77)], true],
    ['an older claim, if the holder is silent', 4, [endpoint(77)], false],
    ['an older claim, if the claimant is silent', 4, [endpoint(2)], false],
  ])('has a conflict only with proof: %s', (_, incarnation, running, isConflict) => {
    const bench = six()
    const effects = [...contest(bench, incarnation)]
    for (const effect of effects)
      if (running.includes(packets([effect])[0]?.to ?? ''))
        for (const { seqNo } of pinged([effect]))
          effects.push(...bench.hear(peer, { type: 'ack', seqNo, payload: null }))
    expect(events(effects)).toMatchObject(isConflict ? [{ type: 'conflict', claimedBy: endpoint(77) }] : [])
  })

  it('has one conflict if the ack of an older claimant is duplicated', () => {
    const bench = six()
    const answer = ({ seqNo }: Ping) => bench.hear(peer, { type: 'ack', seqNo, payload: null })
    const [toClaimant] = pinged(contest(bench, 4)) as [Ping]
    const conflicts = () => events(pinged(answer(toClaimant)).flatMap(answer)).length
    expect(conflicts()).toBe(1)
    live(bench, 10 * probing.probe.intervalMs)
    expect(conflicts()).toBe(0)
  })

  it('has its address reported to a hearsay claimant once per probe timeout, since a report may be lost', () => {
    const bench = six()
    const reports = [0, probing.probe.timeoutMs - 1, probing.probe.timeoutMs].map((atMs) => {
      bench.now = atMs
      return sent(contest(bench, HEARSAY)).filter(({ to }) => to === endpoint(77))
    })
    const report = { messages: [{ type: 'alive', node: 'n2', address: ip(2) }] }
    expect(reports).toMatchObject([[report], [], [report]])
  })

  it('causes one ping per probe timeout to the addresses of older claims', () => {
    const bench = six()
    expect([contest(bench, 4), contest(bench, 4)].map((effects) => pinged(effects).length)).toEqual([1, 0])
  })

  it('is not probed when probing is off', () => {
    expect(sent(contest(six({ tuning })))).toEqual([])
  })

  it('is declared dead after the minimum suspicion timeout when it does not respond', () => {
    const bench = six()
    const from = bench.now
    contest(bench)
    live(bench, from + 999, 'n2')
    expect(bench.status('n2')).toBe('alive')
    live(bench, from + 1000, 'n2')
    expect(bench.status('n2')).toBe('suspect')
    // The minimum suspicion timeout is 4 s here, and the maximum 24 s.
    live(bench, from + 4_999, 'n2')
    expect(bench.status('n2')).toBe('suspect')
    live(bench, from + 5_000, 'n2')
    expect(bench.status('n2')).toBe('dead')
  })

  it('is declared dead after the minimum suspicion timeout even if it was already suspect', () => {
    const bench = six()
    bench.hear(peer, { type: 'suspect', incarnation: 5, node: 'n2', from: 'n3' })
    const from = bench.now
    contest(bench)
    live(bench, from + 5_000, 'n2')
    expect(bench.status('n2')).toBe('dead')
  })

  it('is probed early again when event loop lag made the first probe inconclusive', () => {
    const bench = six()
    const from = bench.now
    contest(bench)
    bench.give({ kind: 'lag', lagMs: 900 })
    live(bench, from + 1000, 'n2')
    expect(bench.status('n2')).toBe('alive')
    // The usual timeout of a suspicion is 24 s.
    live(bench, from + 10_000, 'n2')
    expect(bench.status('n2')).toBe('dead')
  })

  it('gets the normal suspicion timeout when a regular probe of it fails', () => {
    const bench = six()
    live(bench, 12_000, 'n2')
    expect(bench.status('n2')).toBe('suspect')
  })

  it('keeps its name when it acknowledges the probe', () => {
    const bench = six()
    contest(bench)
    live(bench, 20_000)
    expect(bench.machine.member('n2')).toMatchObject({ status: 'alive', address: endpoint(2), incarnation: 5 })
  })

  it('is also probed when another name is announced from its address', () => {
    const renamed = (host: number, incarnation: number) => aliveOf(host, incarnation, { address: ip(2) })
    expect(pinged(six().hear(peer, renamed(7, 1))).map(({ node }) => node)).toEqual(['n2'])
    // The probe also happens when a known name moves to that address or rejoins there.
    const moved = six({ isAuthenticated: () => true })
    moved.hear(peer, { type: 'dead', incarnation: 5, node: 'n6', from: 'n6' })
    expect(pinged(moved.hear(peer, renamed(6, 1))).map(({ node }) => node)).toEqual(['n2'])
    const back = six({ policy: { verifiedDeaths: false } })
    const [{ seqNo }] = pinged(back.hear(peer, renamed(7, 1))) as [Ping]
    back.hear(peer, { type: 'ack', seqNo, payload: null }, { type: 'dead', incarnation: 1, node: 'n7', from: 'x' })
    expect(pinged(back.hear(peer, renamed(7, 2))).map(({ node }) => node)).toEqual(['n2'])
    const off = six({ policy: { provenTakeover: false } })
    expect(pinged(off.hear(peer, renamed(7, 1)))).toEqual([])
  })

  it('is probed only a limited number of times between two regular probes', () => {
    const bench = six()
    let pings = 0
    for (let count = 0; count < 5 * MAX_URGENT_PROBES; count++)
      for (const ping of pinged(contest(bench, 6 + count))) {
        pings++
        bench.hear(peer, { type: 'ack', seqNo: ping.seqNo, payload: null })
      }
    expect(pings).toBe(MAX_URGENT_PROBES)
  })

  it('is probed early without cancelling a deferred regular probe', () => {
    const bench = six()
    // A refutation raises the health score, so that each probe lasts two intervals.
    bench.hear(peer, { type: 'suspect', incarnation: 1, node: 'me', from: 'x' })
    bench.take()
    bench.runTo(bench.machine.nextDeadline()!.at)
    const [held] = pinged(bench.take()) as [Ping]
    const from = bench.now
    bench.runTo(from + 500)
    contest(bench)
    bench.runTo(from + 1999)
    bench.take()
    const answer = ({ seqNo }: Ping) => pinged(bench.hear(peer, { type: 'ack', seqNo, payload: null }))
    const [urgent] = answer(held) as [Ping]
    expect(urgent.node).toBe('n2')
    expect(answer(urgent)).toHaveLength(1)
  })

  it('does not starve probes of other members, however often the conflict is repeated', () => {
    for (const silent of [undefined, 'n2']) {
      const bench = six()
      let incarnation = 6
      const pings = live(bench, 300_000, silent, () => {
        if (bench.status('n2') !== 'alive') bench.hear(peer, aliveOf(2, incarnation++))
        contest(bench, incarnation++)
      })
      expect(pings.get('n2')).toBeGreaterThan(10)
      for (const name of ['n3', 'n4', 'n5', 'n6']) expect(pings.get(name), name).toBeGreaterThanOrEqual(3)
    }
  })
})
