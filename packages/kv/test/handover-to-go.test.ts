// The handover to a Go member, which confirms only by push/pull. The store and the members are stand-ins.
import type { Memberlist } from '@hearsay/membership'
import type { TimeLimit } from '@hearsay/runtime/internal'
import { expect, it, vi } from 'vitest'
import { asUnixMs } from '../src/contract/system.ts'
import type { DirectReplicator, HandoverObserver } from '../src/direct/direct-replicator.ts'
import { StoreHandover } from '../src/handover/store-handover.ts'
import type { KvStore } from '../src/index.ts'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { OwnWrites } from '../src/store/own-writes.ts'
import { VirtualSystem } from './virtual-system.ts'

it.each([
  { peer: 'a Go member', pushPulls: [1, 0], isLost: false },
  { peer: 'a hearsay member, which must answer again', incarnation: 2 ** 30, pushPulls: [1, 1], isLost: false },
  { peer: 'a Go member, with a late edit', lateEdits: 1, pushPulls: [1, 1], isLost: false },
  { peer: 'a Go member that does not answer', answers: false, pushPulls: [2, 0], isLost: true },
  { peer: 'a Go member without the codec', hasCodec: false, pushPulls: [2, 0], isLost: true },
  { peer: 'a Go member, of a value rejected elsewhere', rejecting: ['other'], pushPulls: [1, 0], isLost: true },
])('the handover to $peer', async (row) => {
  const { incarnation = 1, lateEdits = 0, answers = true, hasCodec = true, rejecting = [] } = row
  const [done, none, codecs] = [async () => {}, () => [], () => ['ringDesc']]
  const timers = new VirtualSystem()
  const pair = { key: 'ring', value: new Uint8Array(), codecId: 'ringDesc', deleted: false, updateTimeMs: asUnixMs(0) }
  const replicator = {
    bulkBytes: 0,
    system: timers,
    memberNames: () => ['peer', ...rejecting],
    links: { overlay: { has: (name: string) => name !== 'peer', peerNames: none }, find: () => undefined },
    dissemination: { editCount: 0 },
    departures: { missing: none, isLeaving: () => false },
    holders: none,
    hadStore: () => false,
    compareNow: done,
    beginHandover(observer: HandoverObserver) {
      observer.pushPullAnswered('peer', encodeFullState(hasCodec ? [encodePair(pair)] : []))
      for (const member of rejecting) observer.observe(member, 'deletion-rejected')
    },
  }
  const store = {
    closing: { aborted: false },
    stateBytes: 1,
    replicatedCodecIds: codecs,
    codecIdsOfData: codecs,
    flushed: done,
    idle: done,
    rejectWrites: done,
    link: { ownWrites: new OwnWrites(), isOnlyForHearsay: () => false },
  } as unknown as KvStore
  const [before, after] = [vi.fn(async () => answers), vi.fn(async () => answers)]
  const members = {
    mayBeJoined: false,
    stateTransfers: none,
    exchangeWith: before,
    exchangeAfterLeave: after,
    member: () => ({ status: 'alive', incarnation }) as ReturnType<Memberlist['member']>,
  }
  const limit = { timers, atMost: (ms: number) => ms, allows: done } as unknown as TimeLimit
  const handover = new StoreHandover(store, replicator as unknown as DirectReplicator, members, limit)
  await Promise.all([handover.wait(), timers.advance(100)])
  replicator.dissemination.editCount += lateEdits
  await Promise.all([handover.finish(), timers.advance(100)])
  expect([before.mock.calls.length, after.mock.calls.length]).toEqual(row.pushPulls)
  expect(handover.unconfirmed(() => true) !== undefined).toBe(row.isLost)
})
