// Members that lost contact reconnect without excessive attempts, and a member that left can rejoin. The tests supply
// the push/pull replies, or partition and reconnect state machines.
import { describe, expect, it } from 'vitest'
import { faithful } from '../src/types/policy.ts'
import { lan, type Tuning } from '../src/types/tuning.ts'
import {
  aliveOf,
  Bench,
  type BenchOptions,
  Cluster,
  endpoint,
  ip,
  pingFor,
  quiet,
  settled,
  stateOf,
  streams,
  types,
} from './harness.ts'

const peer = endpoint(99)
const intervalMs = 1000
const tuned = (changes: Partial<Tuning['rejoin']> = {}, toTheDeadMs = 10_000_000): Tuning => ({
  ...quiet,
  // By default, records are kept long enough that none is reaped during a test.
  gossip: { ...quiet.gossip, toTheDeadMs },
  rejoin: { intervalMs, forgetAfterMs: 60_000, ...changes },
})

/** Returns a test state machine with `live` live members numbered from n2, and `dead` dead ones numbered from n50. */
function bench(live: number, dead: number, options: BenchOptions = {}): Bench {
  const made = new Bench({ tuning: tuned(), policy: { catchUp: false }, ...options })
  for (let host = 2; host < 2 + live; host++) made.known(host, 'alive', 1)
  for (let host = 50; host < 50 + dead; host++) made.known(host, 'dead', 1)
  return made
}

/** Returns the target and time of each push/pull in the next rounds. */
function contacts(made: Bench, rounds: number): { at: number; to: string; sentCount: number }[] {
  const all: { at: number; to: string; sentCount: number }[] = []
  for (let round = 0; round < rounds; round++) {
    const due = made.machine.nextDeadline()
    if (due?.reason !== 'rejoin') break
    made.runTo(due.at)
    for (const { to, message } of streams(made.take()))
      if (message.type === 'push-pull')
        all.push({ at: made.now, to, sentCount: [...message.nodes].length + message.userState.length })
  }
  return all
}

describe('members that failed', () => {
  it('are contacted again at their last address, one in each round', () => {
    // The members must be remembered even if every round has the maximum jitter.
    const made = bench(0, 3, { tuning: tuned({ forgetAfterMs: 60 * 1.2 * intervalMs }) })
    const all = contacts(made, 60)
    expect(all).toHaveLength(60)
    expect(new Set(all.map(({ to }) => to))).toEqual(new Set([endpoint(50), endpoint(51), endpoint(52)]))
    expect(all.every(({ sentCount }) => sentCount === 0)).toBe(true)
  })

  it('are contacted at intervals with 20% jitter, which differs per member', () => {
    const times = contacts(bench(0, 1), 50).map(({ at }) => at)
    const gaps = times.slice(1).map((at, before) => at - times[before]!)
    for (const gap of gaps) {
      expect(gap).toBeGreaterThanOrEqual(0.8 * intervalMs)
      expect(gap).toBeLessThanOrEqual(1.2 * intervalMs)
    }
    expect(Math.max(...gaps) - Math.min(...gaps)).toBeGreaterThan(0.3 * intervalMs)
    const first = (seed: number): number => contacts(bench(0, 1, { seed }), 1)[0]!.at
    expect(new Set([1, 2, 3].map(first)).size).toBe(3)
  })

  // See "Retries" in docs/reference/membership.md. The jitter is 20%.
  it('are contacted every 2 s at first, and every rejoin.intervalMs after five minutes', () => {
    const times = contacts(bench(0, 1, { tuning: tuned(lan.rejoin) }), 200).map(({ at }) => at)
    expect(times).toHaveLength(200)
    for (const [index, at] of times.slice(0, -1).entries()) {
      const pauseMs = at < 300_000 ? 2000 : lan.rejoin.intervalMs
      expect(Math.abs(times[index + 1]! - at - pauseMs)).toBeLessThanOrEqual(0.2 * pauseMs)
    }
  })

  it('are contacted less often when there are more live members', () => {
    // The chance per round is dead ÷ alive: 1 in 10, over 400 rounds. The bounds are six standard deviations.
    const made = bench(9, 1, { tuning: tuned({ forgetAfterMs: 10 * 400 * intervalMs }) })
    const count = contacts(made, 400).length
    expect(count).toBeGreaterThan(40 - 36)
    expect(count).toBeLessThan(40 + 36)
    // With at least as many dead members as live ones, every round makes an attempt. Four live members remember up to
    // eight dead ones.
    expect(contacts(bench(3, 40), 30)).toHaveLength(30)
  })

  it('are forgotten after the configured time, leaving no deadline', () => {
    const made = bench(0, 1, { tuning: tuned({ forgetAfterMs: 5000 }) })
    const all = contacts(made, 100)
    expect(all.length).toBeGreaterThanOrEqual(4)
    expect(all.at(-1)!.at).toBeLessThanOrEqual(5000)
    expect(made.machine.nextDeadline()?.reason).not.toBe('rejoin')
  })

  it('are contacted even after their records are reaped, and no longer once they have rejoined', () => {
    const made = bench(0, 1, { tuning: tuned({}, 2000) })
    made.runTo(10_000)
    expect(made.machine.member('n50')).toBeUndefined()
    expect(streams(made.take()).length).toBeGreaterThan(5)
    made.hear(peer, aliveOf(50, 2))
    made.runTo(30_000)
    expect(streams(made.take())).toEqual([])
  })

  it('are not contacted when they left, at the local address, or with an interval of 0', () => {
    const left = new Bench({ tuning: tuned() })
    left.known(2, 'left', 1)
    const former = new Bench({ tuning: tuned() })
    former.hear(peer, aliveOf(1, 1, { node: 'former' }), { type: 'dead', incarnation: 1, node: 'former', from: 'x' })
    const off = bench(0, 2, { tuning: tuned({ intervalMs: 0 }) })
    for (const made of [left, former, off]) {
      made.runTo(50_000)
      expect(streams(made.take())).toEqual([])
    }
  })

  it('are remembered up to twice the peak member count, keeping the latest', () => {
    const made = new Bench({ tuning: tuned({ forgetAfterMs: 10_000_000 }) })
    // At most two members are live at once: the local one and one other.
    for (let host = 50; host < 60; host++) {
      made.hear(peer, aliveOf(host, 1))
      made.hear(peer, { type: 'dead', incarnation: 1, node: `n${host}`, from: 'x' })
    }
    made.take()
    const to = new Set(contacts(made, 100).map((each) => each.to))
    expect([...to].sort()).toEqual([56, 57, 58, 59].map(endpoint))
  })

  it.each([
    ['it answers', 'n50', 50, 0, true],
    ['it has left, and still answers', 'n50', 50, 3, true],
    ['another member answers', 'other', 50, 0, false],
    ['a cluster answers that has its name at another address', 'n50', 52, 0, false],
    ['a cluster answers that suspects it', 'n50', 50, 1, false],
    ['a cluster answers that has it as dead', 'n50', 50, 2, false],
  ])(
    'are sent the local state only after their identity at the address is verified: %s',
    (_, name, host, state, isJoined) => {
      const made = bench(0, 1)
      made.runTo(made.machine.nextDeadline()!.at)
      const [inquiry] = streams(made.take())
      const known = { ...aliveOf(host, 2), name, state }
      const stranger = { ...known, name: 'stranger', address: ip(51), state: 0 }
      const message = stateOf([known, stranger], true, Uint8Array.of(1))
      const effects = made.give({ kind: 'stream-reply', exchange: inquiry!.exchange, message })
      expect(made.status('stranger')).toBeUndefined()
      expect(effects.some(({ kind }) => kind === 'remote-state')).toBe(false)
      expect(streams(effects)).toMatchObject(isJoined ? [{ to: endpoint(50), message: { join: true } }] : [])
      for (const { exchange } of streams(effects)) made.give({ kind: 'stream-reply', exchange, message })
      expect(made.status('stranger') === 'alive').toBe(isJoined)
      expect(made.machine.counts().rejoins).toEqual({ attempts: 1, successes: Number(isJoined) })
      // Neither a member that has left nor one that has rejoined is contacted again.
      made.take()
      expect(contacts(made, 1).length > 0).toBe(!isJoined)
    },
  )
})

describe('a member that is declared dead during its probe', () => {
  it.each([
    [true, 0],
    [false, 1],
  ])('with guardedGossip %s, is the target of %i indirect pings', (guardedGossip, count) => {
    const made = new Bench({
      tuning: { ...tuned(), probe: lan.probe },
      policy: { guardedGossip, verifiedDeaths: false },
    })
    made.hear(peer, aliveOf(2, 1), aliveOf(3, 1))
    const sent = () => made.take().flatMap((effect) => (effect.kind === 'send-packet' ? effect.parts : []))
    while (made.machine.nextDeadline()!.reason !== 'probe-direct') made.runTo(made.machine.nextDeadline()!.at)
    const [target] = sent().flatMap(({ message }) => (message.type === 'ping' ? [message.node] : []))
    made.hear(peer, { type: 'dead', incarnation: 1, node: target!, from: 'x' })
    made.runTo(made.now + lan.probe.timeoutMs)
    expect(sent().filter(({ message }) => message.type === 'indirect-ping')).toHaveLength(count)
  })
})

describe('two halves of a cluster that have declared each other dead', () => {
  it('reunite after the partition heals, unless rejoining is off', () => {
    for (const [rejoin, together] of [
      [{ intervalMs: 5000, forgetAfterMs: 10_000_000 }, 4],
      [{ intervalMs: 0, forgetAfterMs: 0 }, 2],
    ] as const) {
      const cluster = new Cluster(4, { tuning: { ...lan, rejoin } })
      cluster.join()
      cluster.runTo(10_000)
      cluster.cut = (from, to) => from < 2 !== to < 2
      // Wait until the members on the other side have been declared dead, no longer receive gossip, and are reaped.
      cluster.runTo(150_000)
      for (const machine of cluster.machines) expect(machine.memberCount()).toBe(2)
      cluster.cut = () => false
      cluster.runTo(250_000)
      expect(cluster.machines.map((machine) => machine.memberCount())).toEqual(Array(4).fill(together))
    }
  })
})

describe('a member that left and rejoins', () => {
  it('has the next incarnation, announces itself, and is accepted', () => {
    const cluster = new Cluster(3, { tuning: lan })
    cluster.join()
    cluster.runTo(5_000)
    cluster.give(1, { kind: 'leave', request: 2, timeoutMs: 5000 })
    cluster.runTo(10_000)
    expect(cluster.view(0).m1).toBe('left')
    const { incarnation } = cluster.machines[1]!.self
    cluster.give(1, { kind: 'rejoin', request: 3 })
    expect(cluster.machines[1]!.self).toMatchObject({ status: 'alive', incarnation: incarnation + 1 })
    cluster.runTo(15_000)
    expect(cluster.view(0).m1).toBe('alive')
    expect(cluster.view(2).m1).toBe('alive')
    expect(cluster.settled.filter(({ request }) => request === 3)).toMatchObject([{ outcome: { result: 'done' } }])
  })

  it('is rejected with not-left if it has not left', () => {
    const made = new Bench({ tuning: tuned() })
    const effects = made.give({ kind: 'rejoin', request: 3 })
    expect(settled(effects)).toEqual([{ type: 'rejoin', result: 'not-left' }])
    expect(types(effects)).toEqual([])
    expect(made.machine.self.incarnation).toBe(1)
  })

  it('can refute, join and leave again', () => {
    const made = new Bench({ tuning: tuned() })
    made.give({ kind: 'leave', request: 1, timeoutMs: 10 })
    expect(settled(made.give({ kind: 'join', request: 2, addresses: [peer] }))).toMatchObject([{ code: 'LEFT' }])
    expect(types(made.give({ kind: 'rejoin', request: 3 }))).toEqual(['join me'])
    made.hear(peer, { type: 'suspect', incarnation: 2, node: 'me', from: 'x' })
    expect(made.machine.self).toMatchObject({ status: 'alive', incarnation: 3 })
    made.take()
    made.give({ kind: 'join', request: 4, addresses: [peer] })
    expect(streams(made.take())).toHaveLength(1)
    expect(types(made.give({ kind: 'leave', request: 5, timeoutMs: 10 }))).toEqual(['leave me'])
  })
})

describe('an isolated member', () => {
  const joins = (bench: Bench): string[] =>
    streams(bench.take()).flatMap(({ to, message }) => (message.type === 'push-pull' && message.join ? [to] : []))

  it('joins a member that pings it, since it must have restarted unnoticed', () => {
    const bench = new Bench({ tuning: tuned() })
    bench.hear(endpoint(5), pingFor('me'))
    bench.hear(endpoint(6), pingFor('me'))
    const [first] = streams(bench.take())
    expect(first).toMatchObject({ to: endpoint(5), message: { join: true } })
    bench.give({ kind: 'stream-failed', exchange: first!.exchange, contacted: true, reason: 'cut' })
    bench.runTo(2000)
    bench.hear(endpoint(6), pingFor('me'))
    expect(joins(bench)).toEqual([endpoint(6)])
  })

  it('does not join the sender of a ping that names another member or none', () => {
    const bench = new Bench({ tuning: tuned() })
    bench.hear(endpoint(5), pingFor('other'), pingFor(''))
    expect(joins(bench)).toEqual([])
  })

  it('also joins a member that pings it when it knows a peer but has received no state', () => {
    const bench = new Bench({ tuning: tuned() })
    bench.hear(endpoint(5), aliveOf(2, 1), pingFor('me'))
    expect(joins(bench)).toEqual([endpoint(5)])
  })

  it('does not join the sender of a ping after receiving a state, after leaving, or with the faithful policy', () => {
    const known = new Bench({ tuning: tuned() })
    known.known(2, 'alive', 1)
    known.give({ kind: 'stream-request', exchange: -1, from: endpoint(2), message: stateOf([]) })
    const gone = new Bench({ tuning: tuned() })
    gone.give({ kind: 'leave', request: 1, timeoutMs: 1000 })
    for (const bench of [known, gone, new Bench({ tuning: tuned(), policy: faithful })]) {
      bench.take()
      bench.hear(endpoint(5), pingFor('me'))
      expect(joins(bench)).toEqual([])
    }
  })
})
