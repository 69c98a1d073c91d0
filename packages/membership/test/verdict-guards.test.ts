// Go members accept a gossiped death unchecked, so a verdict stays local whenever the local network may be at fault.
// Each case meets only one of the conditions.
import { describe, expect, it } from 'vitest'
import type { MemberStatus } from '../src/types/members.ts'
import {
  accusation,
  aliveOf,
  Bench,
  type BenchOptions,
  endpoint,
  HEARSAY,
  ip,
  probing,
  range,
  sentOf,
} from './harness.ts'

const other = endpoint(99)

describe('the death of a suspect', () => {
  type Peers = Partial<Record<MemberStatus | 'aliveGo', number>>

  /** Without probes a suspicion times out at once. `peers` counts the members besides the suspect n2. */
  function isGossiped(peers: Peers, incarnation = HEARSAY, options: BenchOptions = {}): boolean {
    const bench = new Bench({ initialIncarnation: HEARSAY, ...options })
    bench.known(2, 'suspect', incarnation)
    bench.now++
    let host = 3
    for (const [status, count] of Object.entries(peers))
      for (const _ of range(count))
        if (status === 'aliveGo') bench.known(host++, 'alive', 1)
        else bench.known(host++, status as MemberStatus, HEARSAY)
    bench.runTo(0)
    expect(bench.status('n2')).toBe('dead')
    return bench.piggyback().some((message) => message.type === 'dead' && message.node === 'n2')
  }

  it.each<[string, Peers, number?, BenchOptions?]>([
    ['in a cluster of two', {}],
    ['by a majority', { alive: 1 }],
    ['by a majority of those that have not left', { alive: 1, left: 3 }],
    ['if less than a quarter are suspect', { alive: 6, suspect: 1 }],
    ['if an alive Go member would gossip it too', { alive: 6, aliveGo: 1 }, 1],
    ['by a minority with verifiedDeaths off', { dead: 3 }, HEARSAY, { policy: { verifiedDeaths: false } }],
  ])('is gossiped %s', (_, ...args) => expect(isGossiped(...args)).toBe(true))

  it.each<[string, Peers, number?]>([
    ['half of the members are suspect or dead', { alive: 1, dead: 1 }],
    ['no other member is alive', { left: 1 }],
    ['a quarter are suspect', { alive: 5, suspect: 1 }],
    ['there are two suspects and a Go member', { alive: 6, aliveGo: 1, suspect: 1 }],
    ['the suspect is the only Go member', { alive: 6 }, 1],
  ])('stays local if %s', (_, ...args) => expect(isGossiped(...args)).toBe(false))

  it.each([
    ['is gossiped if members have answered throughout', [0, 2000, 4000], true],
    ['stays local if no member has answered for three probe intervals', [1000], false],
    ['stays local if such a silence ended during the suspicion', [0, 3000], false],
  ])('%s', (_, answersAtMs, isShared) => {
    const bench = new Bench({ tuning: probing })
    for (const host of range(6, 2)) bench.known(host, 'alive', 1)
    bench.hear(other, ...['n3', 'n4', 'n5'].map((from) => accusation('suspect', 2, 1, from)))
    for (bench.now of answersAtMs) bench.hear(endpoint(3), { type: 'nack', seqNo: 0 })
    bench.now = 4000
    bench.runTo(4000)
    expect(bench.status('n2')).toBe('dead')
    const confirmations = sentOf('suspect', bench.take()).filter(({ from }) => from === 'n4')
    expect(confirmations.map(({ to }) => to).sort()).toEqual(isShared ? [] : range(5, 3).map(endpoint))
    expect(bench.piggyback().some(({ type }) => type === 'dead')).toBe(isShared)
  })
})

it.each<[string, number, { atMs?: number; host?: number; status?: MemberStatus; options?: BenchOptions }]>([
  ['is answered with the refutation', 1, {}],
  ['is not answered while the refutation is being gossiped', 0, { atMs: 999 }],
  ['is not answered to a stranger', 0, { host: 77 }],
  ['is not answered if the member is suspect again', 0, { status: 'suspect' }],
  ['is not answered with verifiedDeaths off', 0, { options: { policy: { verifiedDeaths: false } } }],
])('a refuted suspicion %s', (_, count, { atMs = 1000, host = 3, status = 'alive', options }) => {
  const bench = new Bench({ tuning: probing, ...options })
  bench.known(2, status, 6)
  bench.known(3, 'alive', 1)
  bench.now = atMs
  const replies = sentOf('alive', bench.hear(endpoint(host), accusation('suspect', 2, 5)))
  expect(replies).toMatchObject(Array(count).fill({ to: endpoint(host), node: 'n2', incarnation: 6 }))
})

it.each<[string, MemberStatus, number, number, number[]]>([
  ['both sides if it is newer', 'alive', HEARSAY, HEARSAY + 1, [77, 2]],
  ['only the holder at the same incarnation', 'alive', HEARSAY, HEARSAY, [2]],
  ['neither side if it is older', 'alive', HEARSAY, HEARSAY - 1, []],
  ['no dead holder', 'dead', HEARSAY, HEARSAY + 1, [77]],
  ['no Go member', 'alive', 1, 2, []],
])('a claim to a listed name notifies %s', (_, status, listed, claimed, hosts) => {
  const bench = new Bench()
  bench.known(2, status, listed)
  expect(sentOf('alive', bench.hear(other, aliveOf(77, claimed, { node: 'n2' })))).toMatchObject(
    hosts.map((host) => ({ to: endpoint(host), address: ip(host === 2 ? 77 : 2) })),
  )
})
