// An automatic join must not connect separate groups of dskit servers, which would mix their ring entries.
import type { NodeState } from '@hearsay/wire'
import { describe, expect, it, vi } from 'vitest'
import type { MemberStatus } from '../src/types/members.ts'
import { Bench, endpoint, entryOf, HEARSAY, ip, quiet, stateOf, streams } from './harness.ts'
import { World } from './virtual-world.ts'

const TOMBSTONE_MS = 300_000

/** Returns a member that lists the servers n2, n3 and so on with these statuses. */
function among(...statuses: MemberStatus[]): Bench {
  const bench = new Bench({ isDskitTransport: true, initialIncarnation: HEARSAY })
  for (const [index, status] of statuses.entries()) bench.known(index + 2, status, 1)
  return bench
}

function joins(bench: Bench, theirs: NodeState[], host = 9): boolean {
  const [inquiry] = streams(bench.give({ kind: 'join', request: 1, addresses: [endpoint(host)], purpose: 'round' }))
  expect(inquiry!.message).toMatchObject({ nodes: [] })
  return streams(bench.give({ kind: 'stream-reply', exchange: inquiry!.exchange, message: stateOf(theirs) })).length > 0
}

describe('an automatic join', () => {
  const moved = (host: number) => entryOf(host, 1, { address: ip(host + 10) })

  it.each([
    ['has only hearsay members', [entryOf(9, HEARSAY)]],
    ['has only dead servers', [entryOf(9, 1, { state: 2 })]],
    ['shares a server', [entryOf(9, 1), entryOf(2, 1)]],
    ['has a recently lost server', [entryOf(3, 1)]],
    ['has a recently lost server at a new address', [moved(3)]],
  ])('connects a group that %s', (_, theirs) => {
    const bench = among('alive', 'dead')
    bench.now = TOMBSTONE_MS - 1
    expect(joins(bench, theirs)).toBe(true)
  })

  it.each([
    ['is unknown', [entryOf(9, 1)]],
    ['has only a suspect server', [entryOf(9, 1, { state: 1 })]],
    ['merely uses the same names', [moved(2), moved(3)]],
  ])('declines a group that %s, and reports it after two rejoin intervals', (_, theirs) => {
    const bench = among('alive', 'dead')
    const attempt = () => [joins(bench, theirs), bench.machine.dskitGroups.declined(bench.now)?.reason]
    expect(attempt()).toEqual([false, undefined])
    bench.now = 2 * quiet.rejoin.intervalMs
    expect(attempt()).toEqual([false, 'unrelated'])
    expect(bench.machine.dskitGroups.declined(bench.now + 600_000)).toBeUndefined()
  })

  it('declines a group whose first lost server has outlasted the tombstones, and reports it until it returns', () => {
    const bench = among('alive', 'dead')
    bench.now = TOMBSTONE_MS
    bench.known(4, 'dead', 1)
    const theirs = [entryOf(3, 1), entryOf(4, 1)]
    expect([joins(bench, theirs), joins(bench, theirs)]).toEqual([false, false])
    expect(bench.take().filter(({ kind }) => kind === 'rejoin-declined')).toMatchObject([{ reason: 'expired' }])
    for (const status of ['alive', 'left'] as const) {
      bench.known(3, status, 2)
      expect(bench.machine.dskitGroups.declined(bench.now)).toBeUndefined()
    }
  })

  it('waits while all servers on this side are suspect', () => {
    expect(joins(among('suspect', 'dead'), [entryOf(3, 1)])).toBe(false)
  })

  it('chooses one group at a time when no server is left', () => {
    const bench = among('dead')
    expect([8, 9].map((host) => joins(bench, [entryOf(host, 1)], host))).toEqual([true, false])
    bench.now = quiet.streamTimeoutMs
    expect(joins(bench, [entryOf(9, 1)])).toBe(true)
  })
})

it.each([
  ['a join from the host of a server', 1, 2, true],
  ['a join from the host of a hearsay member', 0, 3, true],
  ['a join that either may have sent', 0, 9, true],
  ['a periodic push/pull', 0, 2, false],
])('%s calls onServerJoin %i times', (_, count, host, join) => {
  const onServerJoin = vi.fn()
  const message = stateOf([entryOf(2, 1), entryOf(3, HEARSAY)], join)
  const bench = new Bench({ isDskitTransport: true, hooks: { onServerJoin } })
  bench.give({ kind: 'stream-request', exchange: -1, from: endpoint(host), message })
  expect(onServerJoin).toHaveBeenCalledTimes(count)
})

it.each([
  ['a server', 1, 'dskit'],
  ['a hearsay member', HEARSAY, undefined],
])('delegates learn the recipient of their state when %s joins', async (_, initialIncarnation, recipient) => {
  const world = new World()
  const network = world.network()
  const [request, reply] = [vi.fn(() => Uint8Array.of(1)), vi.fn(() => Uint8Array.of(2))]
  // Only dskit's transport counts carried packets.
  const transport = Object.assign(network.transport(), { carriedPackets: { sent() {}, received() {} } })
  const seed = world.member('seed', network, { transport }).use({ localState: reply })
  const joiner = world.member('joiner', network, { initialIncarnation }).use({ localState: request })
  await world.finish(Promise.all([seed.start(), joiner.start()]))
  await world.finish(joiner.join([seed.address]))
  expect(request).toHaveBeenCalledWith(true, 'unknown')
  expect(reply).toHaveBeenCalledWith(true, recipient)
})
