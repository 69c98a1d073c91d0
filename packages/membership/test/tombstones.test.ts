// After a record is reaped, stale messages do not resurrect its member, and a member that really has restarted receives
// the dead message to refute.
import { OrderedMap } from '@hearsay/runtime/internal'
import { describe, expect, it } from 'vitest'
import { deadMessageOf, MAX_TOMBSTONES, remember, type Tombstone } from '../src/status/reaping.ts'
import type { MemberStatus } from '../src/types/members.ts'
import { aliveOf, Bench, type BenchOptions, endpoint, ip, packets, quiet, reasons, types } from './harness.ts'

const peer = endpoint(99)
const tuning = { ...quiet, rejoin: { ...quiet.rejoin, intervalMs: 0 } }
const toTheDeadMs = quiet.gossip.toTheDeadMs

/** Returns a test state machine in which n2 was known at incarnation 5, reached `status`, and has been reaped. */
function reaped(status: MemberStatus = 'dead', options: BenchOptions = {}): Bench {
  const bench = new Bench({ tuning, ...options })
  bench.known(2, status, 5)
  bench.runTo(toTheDeadMs + 2)
  expect(types(bench.take())).toEqual(['reap n2'])
  expect(bench.machine.member('n2')).toBeUndefined()
  return bench
}

describe('a member whose record was removed', () => {
  it('is not brought back by an alive message that is not newer', () => {
    for (const incarnation of [1, 5]) {
      const bench = reaped()
      const effects = bench.hear(peer, aliveOf(2, incarnation))
      expect(reasons(effects)).toEqual(['stale-alive'])
      expect(types(effects)).toEqual([])
      expect(bench.machine.member('n2')).toBeUndefined()
    }
  })

  it('is not resurrected by a stale alive entry in a push/pull', () => {
    const bench = reaped()
    const { incarnation, address, port, meta, versions } = aliveOf(2, 5)
    const nodes = [{ name: 'n2', address, port, meta, versions, incarnation, state: 0 }]
    const message = { type: 'push-pull', join: false, nodes, userState: new Uint8Array(0) } as const
    bench.give({ kind: 'stream-request', exchange: -1, from: peer, message })
    expect(bench.machine.member('n2')).toBeUndefined()
  })

  it('rejoins on an alive message with a higher incarnation', () => {
    expect(types(reaped().hear(peer, aliveOf(2, 6)))).toEqual(['join n2'])
  })

  it('must exceed the highest incarnation seen in any message, not only that of its record', () => {
    const bench = new Bench({ tuning })
    bench.known(2, 'dead', 5)
    bench.hear(peer, { type: 'dead', incarnation: 9, node: 'n2', from: 'x' })
    bench.runTo(toTheDeadMs + 2)
    expect(types(bench.hear(peer, aliveOf(2, 9)))).toEqual([])
    expect(types(bench.hear(peer, aliveOf(2, 10)))).toEqual(['join n2'])
  })

  it('may rejoin from another address, at any incarnation', () => {
    for (const changes of [{ address: ip(3) }, { port: 7000 }])
      expect(types(reaped().hear(peer, aliveOf(2, 1, changes)))).toEqual(['join n2'])
  })

  it('has a tombstone for ten times the record retention period', () => {
    const bench = reaped()
    bench.runTo(11 * toTheDeadMs)
    expect(types(bench.hear(peer, aliveOf(2, 5)))).toEqual([])
    bench.runTo(11 * toTheDeadMs + 2)
    expect(types(bench.hear(peer, aliveOf(2, 5)))).toEqual(['join n2'])
  })

  it('is sent the dead message to refute at its own address when it returns with a lower incarnation', () => {
    for (const [status, from] of [
      ['dead', 'me'],
      ['left', 'n2'],
    ] as const) {
      const bench = reaped(status)
      const sent = packets(bench.hear(peer, aliveOf(2, 1)))
      expect(sent.map(({ to, parts }) => [to, parts.map((part) => part.message)])).toEqual([
        [endpoint(2), [{ type: 'dead', incarnation: 5, node: 'n2', from }]],
      ])
      // The dead message is not gossiped, because the member has no record.
      expect(bench.piggyback().filter((message) => 'node' in message && message.node === 'n2')).toEqual([])
      // The member refutes the dead message and rejoins.
      expect(types(bench.hear(peer, aliveOf(2, 6)))).toEqual(['join n2'])
    }
  })

  it('is sent the dead message at most once per third of gossip.toTheDeadMs', () => {
    const bench = reaped()
    const from = bench.now
    const sent = [0, 9_999, 10_000].map((later) => {
      bench.now = from + later
      return packets(bench.hear(peer, aliveOf(2, 1))).length
    })
    expect(sent).toEqual([1, 0, 1])
  })

  it('is treated as a new member with evidenceMemory off', () => {
    const bench = reaped('dead', { policy: { evidenceMemory: false } })
    const effects = bench.hear(peer, aliveOf(2, 1))
    expect(types(effects)).toEqual(['join n2'])
    expect(packets(effects)).toEqual([])
  })

  it('loses its tombstone when it rejoins', () => {
    const bench = reaped()
    bench.hear(peer, aliveOf(2, 6))
    bench.hear(peer, { type: 'dead', incarnation: 6, node: 'n2', from: 'x' })
    expect(types(bench.hear(peer, aliveOf(2, 7)))).toEqual(['join n2'])
  })
})

describe('a tombstone', () => {
  const stone = (untilMs: number, evidence = 1): Tombstone => ({
    endpoint: endpoint(2),
    evidence,
    hasLeft: false,
    untilMs,
  })

  it('blocks stale messages about its name until it expires', () => {
    const [life, rest] = [10 * toTheDeadMs, { incarnation: 5, at: toTheDeadMs + 1 }]
    const returns = (host: number, at: number): string[] => {
      const bench = reaped()
      bench.runTo(at)
      return types(bench.hear(peer, aliveOf(host, rest.incarnation)))
    }
    expect(returns(2, rest.at + life - 1)).toEqual([])
    expect(returns(2, rest.at + life)).toEqual(['join n2'])
    expect(returns(3, rest.at + 1)).toEqual(['join n3'])
  })

  it('is replaced by a newer one for the same name', () => {
    const stones = new OrderedMap<string, Tombstone>()
    remember(stones, 'a', stone(100, 7), 0)
    expect(stones.get('a')?.evidence).toBe(7)
    remember(stones, 'a', stone(200, 8), 99)
    expect(stones.get('a')?.evidence).toBe(8)
  })

  it('is dropped after it expires, when another one is added', () => {
    const stones = new OrderedMap<string, Tombstone>()
    for (let count = 0; count < 10; count++) remember(stones, `n${count}`, stone(100 + count), count)
    remember(stones, 'last', stone(1000), 105)
    expect(stones.size).toBe(5)
  })

  it('is dropped when there are too many, the oldest first', () => {
    const stones = new OrderedMap<string, Tombstone>()
    for (let count = 0; count < MAX_TOMBSTONES + 3; count++) remember(stones, `n${count}`, stone(1000 + count), 0)
    expect(stones.size).toBe(MAX_TOMBSTONES)
    expect(stones.get('n2')).toBeUndefined()
    expect(stones.get('n3')).toBeDefined()
  })

  it('yields a dead message from the accuser, or from the member itself if it left', () => {
    const dead = { type: 'dead', incarnation: 1, node: 'a' }
    expect(deadMessageOf('a', stone(1), 'me')).toEqual({ ...dead, from: 'me' })
    expect(deadMessageOf('a', { ...stone(1), hasLeft: true }, 'me')).toEqual({ ...dead, from: 'a' })
  })
})
