// Each bounded queue and table has its whole capacity again once its work has ended, in whichever way.
import { describe, expect, it } from 'vitest'
import { UnappliedPairs } from '../src/anti-entropy/unapplied-pairs.ts'
import { AckTimeout } from '../src/connections/ack-timeout.ts'
import { MAX_IN_FLIGHT_BYTES, MAX_QUEUED_BYTES, PeerLink, type Pending } from '../src/connections/peer-link.ts'
import { MAX_OPENING_LINKS } from '../src/connections/peer-links.ts'
import { Backlog, MAX_WAITING_CHANGE_BYTES } from '../src/gossip/backlog.ts'
import { SentChanges } from '../src/gossip/queue.ts'
import { asUnixMs, KvStore } from '../src/index.ts'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { PUBLISHED_PREFIX } from '../src/replica/reserves.ts'
import { PairQueue } from '../src/store/pair-queue.ts'
import { MAX_STATE_BYTES, Receiver } from '../src/store/receiver.ts'
import { Departures, MAX_MISSING_MEMBERS } from '../src/sync/departures.ts'
import { Counters } from '../src/telemetry/metrics.ts'
import { MAX_RECENT_BYTES, RecentChanges } from '../src/tree/recent-changes.ts'
import type { KvBroadcast, QueuedBroadcast } from '../src/types/delegate.ts'
import { stickyType } from './machine-peer.ts'
import { watched } from './peer-network.ts'
import { codeOf, StorePeer } from './store-peer.ts'
import { VirtualSystem } from './virtual-system.ts'

const keys = (count: number) => Array.from({ length: count }, (_, index) => `${index}`)
const change = (key: string, payload: Uint8Array): KvBroadcast => ({
  key,
  names: [],
  version: 1,
  class: 'local',
  payload,
})

it.each<[string, number, (link: PeerLink, pending: Pending) => void]>([
  ['acknowledgements', 0, (link, pending) => link.acknowledged(pending, 0)],
  ['receipts', 1, (link) => link.receiptArrived({ kind: 'receipt', receipt: 1, refused: [] }, 0)],
  [
    'receipts have timed out',
    1,
    (link, pending) => {
      link.acknowledged(pending, 0)
      link.expire(60_000, 0)
    },
  ],
  [
    'a failure and late acknowledgements',
    0,
    (link, pending) => {
      link.fail('down')
      link.acknowledged(pending, 0)
    },
  ],
])('a link has its whole window and queue again after %s', (_, receipt, end) => {
  const sent: Pending[] = []
  const link = new PeerLink('peer', new AckTimeout(), (pending) => sent.push(pending))
  const payload = new Uint8Array(MAX_IN_FLIGHT_BYTES / 4)
  // The overhead of the batches takes the last place in the queue.
  const capacity = 4 + MAX_QUEUED_BYTES / payload.length - 1
  for (let round = 0; round < 2; round++) {
    let endedCount = 0
    const accepted = keys(100).filter(() => link.send({ payload, receipt, relayHops: 0, onEnd: () => endedCount++ }, 0))
    expect([sent.length, accepted.length]).toEqual([4, capacity])
    while (sent.length > 0) end(link, sent.shift()!)
    expect([endedCount, link.isBusy]).toEqual([capacity, false])
  }
})

it.each(['succeed', 'fail', 'hang'])(
  'further connections are opened after the first handshakes %s',
  async (outcome) => {
    const system = new VirtualSystem()
    const greeted = new Map<string, () => void>()
    const names = () => keys(12)
    const send = (member: string) =>
      new Promise<void>(
        (resolve, reject) =>
          void greeted.set(member, outcome === 'fail' ? () => reject(new Error('refused')) : resolve),
      )
    const delegate = new KvStore({ system }).delegate()
    delegate.attach({ name: '-', broadcast() {}, memberCount: () => 13, peers: { names, send } })
    delegate.peersChanged()
    await system.advance(20)
    expect(greeted.size).toBe(MAX_OPENING_LINKS)
    if (outcome !== 'hang') for (const end of greeted.values()) end()
    await system.advance(outcome === 'hang' ? 2000 : 20)
    expect(greeted.size).toBe(2 * MAX_OPENING_LINKS)
  },
)

it('the member with the greater name greets 500 ms later, so that a pair does not open two connections', async () => {
  const system = new VirtualSystem()
  const greeted: string[] = []
  const send = async (member: string) => void greeted.push(member)
  const delegate = new KvStore({ system }).delegate()
  delegate.attach({ name: 'b', broadcast() {}, memberCount: () => 3, peers: { names: () => ['a', 'c'], send } })
  delegate.peersChanged()
  await system.advance(499)
  expect(greeted).toEqual(['c'])
  await system.advance(20)
  expect(greeted).toEqual(['c', 'a'])
})

describe('the gossip queue', () => {
  function setUp() {
    const sent = new SentChanges(new Counters(), 400)
    const queue: QueuedBroadcast[] = []
    const asked: string[] = []
    sent.host = {
      broadcast: (item) => queue.push(item),
      memberCount: () => 3,
      exchangeWith: (name) => asked.push(name),
    }
    return { sent, queue, asked }
  }

  it.each(['transmitted', 'superseded', 'pruned', 'stopped'] as const)(
    'is free again once its changes are %s',
    async (end) => {
      const { sent, queue } = setUp()
      for (const isObsolete of [true, false, false]) {
        for (const key of keys(10)) sent.send(change(key, new Uint8Array(100)), () => isObsolete)
        expect([queue.length, sent.queuedBytes, sent.lateBytes]).toEqual([4, 1000, 600])
        const flushed = sent.flushed()
        for (let item = queue.shift(); item; item = queue.shift()) {
          item.onFinished(end)
          // A repeated report must not free capacity twice.
          item.onFinished(end)
        }
        if (end === 'pruned') sent.sentState()
        expect([sent.queued.local, sent.queuedBytes, sent.lateBytes]).toEqual([0, 0, 0])
        expect(await flushed).toBe(end !== 'pruned')
      }
    },
  )

  it.each(['answered', 'aborted'])('retries an exchange of states until it is %s', async (end) => {
    const { sent, asked } = setUp()
    const [system, abort] = [new VirtualSystem(), new AbortController()]
    const exchange = watched(
      sent.exchange(['a', 'b'], abort.signal, Object.assign(system, { random: () => 0 })).then(() => 'done'),
    )
    sent.answered('a')
    await system.advance(500)
    expect([asked, exchange]).toEqual([['a', 'b', 'b'], {}])
    if (end === 'answered') sent.answered('b')
    else abort.abort()
    await system.settle()
    expect([exchange.value, system.armedTimers]).toEqual(['done', 0])
  })
})

it('the backlog is free again after its changes were superseded, dropped, sent or stopped', () => {
  const backlog = new Backlog()
  const payload = new Uint8Array(MAX_WAITING_CHANGE_BYTES / 4)
  for (let round = 0; round < 2; round++) {
    const ends: string[] = []
    for (const key of 'aabcde')
      backlog.add({ ...change(key, payload), onFinished: (end) => ends.push(`${key} ${end}`) })
    expect(backlog.next()?.key).toBe('e')
    backlog.resetNewBytes()
    backlog.clear('stopped')
    expect([ends, backlog.newBytes]).toEqual([['a superseded', 'a pruned', 'b stopped', 'c stopped', 'd stopped'], 0])
  }
})

it('the table of recent changes is free again after they were evicted, taken or have expired', () => {
  const recent = new RecentChanges()
  const changes = keys(4).map((key, index) => change(key, new Uint8Array(MAX_RECENT_BYTES / 4 + index)))
  for (const now of [0, 5000]) {
    for (const each of changes) recent.add(each, now)
    expect(recent.take(changes[2]!.payload, now)?.key).toBe('2')
    expect(recent.all(now + 4999).map(({ key }) => key)).toEqual(['1', '3'])
    expect(recent.all(now + 5000).length).toBe(0)
  }
})

it.each(['merged', 'rejected'])('the receiver accepts a large state again once the last one is %s', async (outcome) => {
  const [system, counters, queue] = [new VirtualSystem(), new Counters(), new PairQueue()]
  const receiver = new Receiver(queue, {
    system,
    counters,
    sliceMs: 4,
    reading: () => undefined,
    merge: (batch) => (outcome === 'merged' ? [] : batch),
    reject() {},
  })
  const pair = { codecId: 'c', value: Uint8Array.of(1), deleted: false, updateTimeMs: asUnixMs(0) }
  // More pairs than one step reads. An invalid length follows them, so the rest of the memory is never touched.
  const state = new Uint8Array(MAX_STATE_BYTES / 2 + 1)
  state.set([...encodeFullState(keys(300).map((key) => encodePair({ ...pair, key }))), 0xff])
  for (const round of [1, 2]) {
    for (const member of ['first', 'second']) receiver.pairs(state, { source: 'repair', member })
    await system.settle()
    expect([counters.peerMessagesDropped, queue.size, queue.bytes]).toEqual([round, 0, 0])
  }
})

it.each([
  ['keys', { maxKeys: 5 }, '', 'custom'],
  ['bytes', { maxStateBytes: 5000 }, '', 'custom'],
  ['bytes for rings', { maxStateBytes: 5000 }, '', 'ringDesc'],
  ['bytes for published state', { maxStateBytes: 5000 }, PUBLISHED_PREFIX, 'custom'],
])('a store has all its %s again after refused writes and purged deletions', async (_, limit, prefix, codecId) => {
  const type = { ...stickyType, codecId }
  const { store, system } = new StorePeer({ ...limit, types: [type], logger: false })
  for (const round of [1, 2]) {
    const codes: string[] = []
    for (const key of keys(7))
      codes.push(await codeOf(store.update(prefix + round + key, type, (map) => map.set('a', 'x'.repeat(800)))))
    expect(codes).toEqual([...Array(5).fill('none'), 'STORE_FULL', 'STORE_FULL'])
    for (const key of store.keys()) await store.delete(key)
    await system.advance(3_600_000)
    expect(store.stateBytes).toBe(0)
  }
})

it.each<[string, (pairs: UnappliedPairs) => void]>([
  ['its key changes', (pairs) => pairs.accepted('k')],
  ["its sender's value is accepted", (pairs) => pairs.accepted('k', 'sender')],
  [
    'a request for it is not answered',
    (pairs) => {
      pairs.requested(() => true)
      pairs.review(1)
    },
  ],
])('a rejected value is forgotten when %s', (_, end) => {
  const pairs = new UnappliedPairs()
  pairs.rejected('k', { member: 'sender', codecId: 'c', awaits: 'capacity' })
  pairs.accepted('k', 'another member')
  pairs.review(1)
  expect([pairs.hasRejections, pairs.wanted.size]).toEqual([true, 1])
  end(pairs)
  expect([pairs.hasRejections, pairs.wanted.size]).toEqual([false, 0])
})

describe('the record of departures', () => {
  it('forgets a failed member that is the oldest of too many, returns, leaves, or failed ten minutes ago', async () => {
    const system = new VirtualSystem()
    const departures = new Departures(system, () => 1)
    const names = keys(MAX_MISSING_MEMBERS + 1)
    for (const name of names) departures.memberChanged('fail', name, '')
    departures.memberChanged('join', '1', '')
    departures.memberChanged('leave', '2', '')
    await system.advance(599_999)
    expect(departures.missing().map(({ member }) => member)).toEqual(names.slice(3))
    await system.advance(1)
    expect(departures.missing()).toEqual([])
  })

  it.each(['fail', 'leave', 'restart'] as const)('keeps the leave notice of a member until the event %s', (event) => {
    let incarnation = 1
    const departures = new Departures(new VirtualSystem(), () => incarnation)
    departures.noticeArrived('peer')
    expect([departures.isLeaving('peer'), departures.isLeaving('unknown')]).toEqual([true, false])
    if (event === 'restart') incarnation++
    else departures.memberChanged(event, 'peer', '')
    expect(departures.isLeaving('peer')).toBe(false)
  })
})
