// Joining the process at a seed's address can end the seed's name or merge two clusters, so each condition has a case.
import { startedAtMs } from '@hearsay/runtime/internal'
import type { NodeState } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { SOON_FOR_MS, SOON_MS } from '../src/joining/retry-pause.ts'
import type { Effect } from '../src/types/inputs-effects.ts'
import { type MemberStatus, StateNumber } from '../src/types/members.ts'
import { aliveOf, type BenchOptions, endpoint, entryOf, HEARSAY, quiet, range, stateOf, streams } from './harness.ts'
import { SeedBench } from './seed-bench.ts'

const seed = endpoint(7)
const successor = entryOf(7, HEARSAY, { name: 'new' })
const stranger = entryOf(30, 1)
/** No regular probe or suspicion timeout falls within a test. */
const tuning = { ...quiet, probe: { ...quiet.probe, intervalMs: 1e12 } }

/** Creates a member that knows its only seed n7 and the alive member n8. */
function create(status: MemberStatus, incarnation = HEARSAY, options: BenchOptions = {}): SeedBench {
  const wallOffsetMs = () => startedAtMs(HEARSAY)!
  const bench = new SeedBench({ tuning, policy: { catchUp: false, verifiedDeaths: false }, wallOffsetMs, ...options })
  bench.known(8, 'alive', HEARSAY)
  bench.setSeeds([seed])
  bench.known(7, 'alive', incarnation)
  bench.runTo(0)
  if (status !== 'alive') bench.known(7, status, incarnation)
  return bench
}

function search(bench: SeedBench, address = seed): readonly Effect[] {
  bench.take()
  bench.addresses.findSuccessor(address, bench.now)
  return bench.take()
}

function lastJoin(bench: SeedBench): readonly Effect[] {
  const history = bench.addresses.justLost(bench.now).get(seed)
  return bench.give({ kind: 'join', request: 1, addresses: [seed], purpose: 'last', history })
}

/** Answers an inquiry with a member list, and returns whether a join follows. */
function joins(bench: SeedBench, inquiry: readonly Effect[], nodes: NodeState[]): boolean {
  const { exchange } = streams(inquiry)[0]!
  const next = streams(bench.give({ kind: 'stream-reply', exchange, message: stateOf(nodes) }))
  return next.some(({ message }) => message.type === 'push-pull' && message.join)
}

describe.each([
  ['the search for a successor', search],
  ['the last join before a leave', lastJoin],
])('%s', (_, begin) => {
  it.each<[string, string, NodeState[]]>([
    ['joins', 'a lone successor of any age', [{ ...successor, incarnation: HEARSAY - 61 }]],
    ['joins', 'a successor that knows a member', [successor, stranger, entryOf(8, HEARSAY)]],
    ['joins', 'a successor that lists the former name', [successor, stranger, entryOf(7, HEARSAY)]],
    ['joins', 'a successor with a dead stranger', [successor, { ...stranger, state: StateNumber.dead }]],
    ['joins', 'a successor with a stranger that is a minute old', [successor, entryOf(30, HEARSAY - 60)]],
    ['ignores', 'an older cluster', [successor, entryOf(30, HEARSAY - 61), entryOf(31, HEARSAY)]],
    ['ignores', 'a cluster of Go members', [successor, stranger]],
    ['ignores', 'a cluster with the former name elsewhere', [successor, { ...stranger, name: 'n7' }]],
    ['ignores', 'a Go process', [{ ...successor, incarnation: 1 }]],
    ['ignores', 'a successor that has left', [{ ...successor, state: StateNumber.left }, entryOf(8, HEARSAY)]],
    ['ignores', 'a process at another address', [{ ...successor, port: 1 }]],
  ])('%s %s', (result, _, nodes) => {
    const bench = create('suspect')
    expect(joins(bench, begin(bench), nodes)).toBe(result === 'joins')
  })

  it.each([true, false])("ignores a name's random suffix only on dskit's transport: %s", (isDskitTransport) => {
    const bench = create('suspect', HEARSAY, { isDskitTransport })
    const nodes = [{ ...successor, name: 'n7-0123abcd' }, entryOf(30, HEARSAY - 61)]
    expect(joins(bench, begin(bench), nodes)).toBe(isDskitTransport)
  })
})

describe('the search for a successor', () => {
  it.each<[string, () => readonly Effect[]]>([
    ['for a member that is not a seed', () => search(create('alive'), endpoint(8))],
    ['for a seed that has left', () => search(create('left'))],
    ['for a Go seed', () => search(create('alive', 1))],
    [
      'with rejoining off',
      () => search(create('alive', HEARSAY, { tuning: { ...tuning, rejoin: { ...tuning.rejoin, intervalMs: 0 } } })),
    ],
  ])('does not start %s', (_, begin) => {
    expect(streams(begin())).toEqual([])
  })

  it('does not join a known name, and starts again only after the answer', () => {
    const bench = create('alive')
    const inquiry = search(bench)
    expect(streams(search(bench))).toEqual([])
    expect(joins(bench, inquiry, [entryOf(7, HEARSAY)])).toBe(false)
    expect(joins(bench, search(bench), [successor])).toBe(true)
  })

  it.each([
    [0.5, 1],
    [0.51, 0],
  ])('is left to half of 16 members: a draw of %s starts %s', (draw, count) => {
    const bench = create('alive', HEARSAY, { random: () => draw })
    bench.hear(seed, ...range(13, 20).map((host) => aliveOf(host, 1)))
    expect(streams(search(bench))).toHaveLength(count)
  })

  it.each([
    ['suspect', [1, 0, 1]],
    ['alive', [0, 0, 0]],
  ] as const)('runs every two seconds only for a suspect seed: %s', (status, expected) => {
    const bench = create(status)
    const counts = [0, SOON_MS - 1, SOON_MS].map((at) => {
      bench.runTo(at)
      const inquiries = streams(bench.take())
      for (const inquiry of inquiries) joins(bench, [inquiry], [])
      // Refreshing the seeds must not bring the next search forward.
      bench.setSeeds([seed])
      return inquiries.length
    })
    expect(counts).toEqual(expected)
  })
})

describe('the last join before a leave', () => {
  it.each<[string, string, MemberStatus, number, number]>([
    ['contacts', 'a suspect seed', 'suspect', HEARSAY, 0],
    ['contacts', 'a seed that left less than five minutes ago', 'left', HEARSAY, SOON_FOR_MS - 1],
    ['skips', 'a seed that left five minutes ago', 'left', HEARSAY, SOON_FOR_MS],
    ['skips', 'an alive seed', 'alive', HEARSAY, 0],
    ['skips', 'a Go seed', 'left', 1, 0],
  ])('%s %s', (result, _, status, incarnation, now) => {
    const bench = create(status, incarnation)
    bench.runTo(0)
    bench.now = now
    expect([...bench.addresses.justLost(now).keys()]).toEqual(result === 'contacts' ? [seed] : [])
  })

  it.each([
    ['alive', 8, false],
    ['unknown', 30, true],
  ])('is needed only without a live seed: the other is %s', (_, host, isNeeded) => {
    const bench = create('left')
    bench.setSeeds([seed, endpoint(host)])
    expect(bench.addresses.justLost(0).has(seed)).toBe(isNeeded)
  })

  it.each<[string, string, NodeState]>([
    ['joins', 'an unknown member', stranger],
    ['joins', 'a member that it lists as dead', entryOf(8, HEARSAY)],
    ['joins', 'a member that has returned since its leave', entryOf(7, HEARSAY + 1)],
    ['joins', 'a seed that has restarted in the second of its first start', entryOf(7, HEARSAY)],
    ['ignores', 'a member that has left', entryOf(9, HEARSAY)],
    ['ignores', 'a suspect', { ...stranger, state: StateNumber.suspect }],
    ['ignores', 'itself', entryOf(1, 1, { name: 'me' })],
  ])('of a lone member %s %s', (result, _, entry) => {
    const bench = create('left')
    bench.known(8, 'dead', HEARSAY)
    bench.known(9, 'left', HEARSAY)
    expect(joins(bench, lastJoin(bench), [entry])).toBe(result === 'joins')
  })
})
