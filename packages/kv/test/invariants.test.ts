// Goal: counters equal a recount, indexes agree, and pending work has a timer, after every step. Method: random
// histories of a small cluster on virtual time, of single tables with items large enough to reach their limits,
// and of the parts that such a cluster does not reach. A class without `assertInvariants` is checked from outside.
import { sumOf } from '@hearsay/runtime/internal'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { AntiEntropy } from '../src/anti-entropy/anti-entropy.ts'
import { UnappliedPairs } from '../src/anti-entropy/unapplied-pairs.ts'
import { AckTimeout } from '../src/connections/ack-timeout.ts'
import { PeerLink, type Pending } from '../src/connections/peer-link.ts'
import { Backlog, MAX_WAITING_CHANGE_BYTES } from '../src/gossip/backlog.ts'
import { asUnixMs, counter, KvError, type KvStoreOptions, lastWriterMap, orSet, register } from '../src/index.ts'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { DeletionLog } from '../src/replica/deletion-log.ts'
import { BucketDigests } from '../src/replica/digests.ts'
import { PUBLISHED_PREFIX } from '../src/replica/reserves.ts'
import { MAX_UNDECLARED_BYTES, UndeclaredPairs } from '../src/replica/unmerged-pairs.ts'
import { PairQueue, type QueuedPair } from '../src/store/pair-queue.ts'
import { Receiver } from '../src/store/receiver.ts'
import { MAX_LOGGED_BYTES, WriteLog } from '../src/sync/write-log.ts'
import { Counters } from '../src/telemetry/metrics.ts'
import { MAX_RECENT_BYTES, RecentChanges } from '../src/tree/recent-changes.ts'
import { Counter } from '../src/values/counter.ts'
import { isLive } from '../src/values/counts.ts'
import { type Part, PartMap } from '../src/values/part-map.ts'
import { ComposedMembers, type Member } from './composed-members.ts'
import { choose, type Steps, type Subject, subjects } from './invariant-subjects.ts'
import { START, stickyType } from './machine-peer.ts'

const history = (length: number) => fc.array(fc.tuple(fc.nat(), fc.nat()), { maxLength: length, size: 'max' })

/** Recounts the totals that a value keeps from one version to the next. */
function checkTotals(value: unknown): void {
  if (value instanceof Counter)
    expect(value.value).toBe(
      sumOf([...value.counts.values()].filter(isLive), (count) => count.added - count.subtracted),
    )
  if (!(value instanceof PartMap)) return
  const parts = Array.from(value.parts.entries(), ([, part]): Part<unknown> => part)
  expect([value.visibleCount, value.tombstoneCount, value.itemCount]).toEqual([
    sumOf(parts, ({ isVisible }) => Number(isVisible)),
    sumOf(parts, ({ tombstoneCount }) => tombstoneCount),
    sumOf(parts, ({ itemCount }) => itemCount),
  ])
  for (const { earliestWriteMs, latestWriteMs } of parts) {
    expect(earliestWriteMs).toBeGreaterThanOrEqual(value.earliestWriteMs)
    expect(latestWriteMs).toBeLessThanOrEqual(value.latestWriteMs)
  }
}

describe('a store in a cluster', () => {
  const map = lastWriterMap()
  const set = orSet()
  const ringLike = { ...stickyType, codecId: 'ringDesc' }
  const options: KvStoreOptions = {
    types: [ringLike],
    maxKeys: 8,
    maxStateBytes: 300_000,
    maxGossipedBytes: 2000,
    messageHistoryBytes: 5000,
    obsoleteEntriesTimeoutMs: 4000,
    leftIngestersTimeoutMs: 4000,
    hintGraceMs: 2000,
  }
  const keys = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', `${PUBLISHED_PREFIX}j`]

  /** Makes one of the writes. Most keys keep to one type, and `a` gets all of them. */
  function write({ store }: Member, pick: number): Promise<unknown> {
    const key = choose(keys, pick)
    const value = 'x'.repeat(choose([0, 1, 200, 900, 80_000], pick >> 4))
    const name = choose(['p', 'q', 'r'], pick >> 8)
    const lifetime = choose([{}, {}, { ttlMs: 300 }, { ttlMs: 3000 }], pick >> 10)
    const isRemoval = (pick >> 12) % 4 === 0
    const writes = [
      () => store.update(key, register, (old) => (isRemoval ? old.clear() : old.set(value, lifetime))),
      () => store.update(key, map, (old) => (isRemoval ? old.delete(name) : old.set(name, value, lifetime))),
      () => store.update(key, set, (old) => (isRemoval ? old.delete(name) : old.add(name, lifetime))),
      () => store.update(key, counter, (old) => old.add((pick % 7) - 3, lifetime)),
      () => store.update(key, ringLike, (old) => (isRemoval ? old.delete(name) : old.set(name, value))),
    ]
    return choose(writes, key === 'a' ? pick >> 14 : keys.indexOf(key))()
  }

  it('keeps its invariants through writes, deletions, faults, restarts and leaves', async () => {
    const property = fc.property(history(40), fc.nat(), async (steps, setup) => {
      const cluster = new ComposedMembers(setup % 4 > 0)
      const store = { ...options, notifyIntervalMs: choose([0, 500], setup >> 2) }
      const members = [await cluster.start('m0', undefined, { store })]
      const snapshots = [members[0]!.store.snapshot()]
      for (const name of ['m1', 'm2']) members.push(await cluster.start(name, members[0], { store }))
      // A full store, a type conflict and a stopped member reject calls, and must leave the invariants intact too.
      const attempt = (call: Promise<unknown>): void =>
        void call.catch((error: unknown) => expect(error).toBeInstanceOf(KvError))
      let member = members[0]!
      const burst = (pick: number): void => {
        for (let index = 1; index <= 12; index++) attempt(write(member, Math.imul(pick + index, 0x9e3779b1) >>> 1))
      }
      const actions: Steps = {
        write: (pick) => attempt(write(member, pick)),
        burst,
        burstElsewhere: (pick) => {
          for (member of members) burst(pick++)
        },
        delete: (pick) => attempt(member.store.delete(choose(keys, pick))),
        read: () => member.store.keys('a').map((key) => member.store.get(key)),
        watch: (pick) =>
          member.store.closing.aborted || member.store.watch(choose(keys, pick), { prefix: pick % 3 === 0 }),
        await: (pick) => attempt(member.store.whenPropagated(choose(keys, pick))),
        cut: (pick) => member.sidecar.stop(choose(['refused', 'dropped'] as const, pick), pick % 3 > 0),
        heal: () => member.sidecar.start(),
        save: () => snapshots.push(member.store.snapshot({ local: true })),
        leave: () => attempt(member.replication.leave()),
        restart: async (pick) => {
          member.process.crash()
          const index = members.indexOf(member)
          member = await cluster.start(
            `m${snapshots.push(member.store.snapshot({ local: true })) + 2}`,
            choose(members, index + 1),
            {
              store,
            },
          )
          member.store.restore(choose(snapshots, pick))
          members[index] = member
        },
      }
      // An element that expires leaves a larger tombstone.
      await cluster.finish(member.store.update('c', set, (old) => old.add('p', { ttlMs: 300 })))
      await cluster.finish(member.store.update('d', counter, (old) => old.add(1)))
      await cluster.wait(400)
      member.store.keys('c')
      member.store.assertInvariants()
      for (const [step, pick] of steps) {
        member = choose(members, step >> 8)
        await choose(Object.values(actions), step)(pick)
        await cluster.wait(choose([0, 1, 3, 50, 700, 5000], step >> 12))
        for (const { store } of members) store.assertInvariants()
      }
      for (const { store } of members) for (const key of store.keys()) checkTotals(store.get(key))
    })
    await fc.assert(property, { numRuns: runs(50, 5), endOnFailure: true })
  }, 60_000)
})

describe('a table at its limits', () => {
  const pool = new Uint8Array(12 * 1024 * 1024)
  /** Returns bytes of a size from nothing to `mostBytes`. */
  const bytes = (pick: number, mostBytes: number) => pool.subarray(0, choose([0, 0.001, 0.3, 1], pick >> 4) * mostBytes)
  const keyOf = (pick: number): string => `k${pick % 5}`
  const pairOf = (pick: number, mostBytes: number) =>
    ({
      key: keyOf(pick),
      codecId: `c${pick % 2}`,
      value: bytes(pick, mostBytes),
      deleted: false,
      updateTimeMs: asUnixMs(0),
    }) as const
  const changeOf = (pick: number, mostBytes: number) =>
    ({
      key: keyOf(pick),
      names: [],
      version: 1,
      class: choose(['local', 'relayed'] as const, pick >> 8),
      payload: bytes(pick, mostBytes),
    }) as const

  const tables: Record<string, () => Subject> = {
    PeerLink() {
      const sent: Pending[] = []
      const link = new PeerLink('peer', new AckTimeout(), (pending) => sent.push(pending))
      let now = 0
      const send = (pick: number) =>
        link.send({ payload: bytes(pick, 3_000_000), receipt: pick % 3, relayHops: (pick >> 2) % 2 }, now)
      return [
        () => link.assertInvariants(),
        {
          send,
          sendMore: send,
          acknowledge: (pick) => sent.length > 0 && link.acknowledged(choose(sent, pick), now),
          receipt: (pick) => link.receiptArrived({ kind: 'receipt', receipt: pick % 3, refused: [] }, now),
          expire: (pick) => {
            now += choose([100, 20_000], pick)
            if (link.expire(now, now) === 'lost') link.fail('down')
          },
        },
      ]
    },
    WriteLog() {
      const log = new WriteLog({ size: 0, entry: () => undefined }, () => 1)
      log.keepWrites()
      const sizes: number[] = []
      const add = (pick: number): void => {
        const change = changeOf(pick, 1_100_000)
        log.add(change, 'c', 0)
        sizes.push(change.payload.length + 192)
      }
      // The log has exactly the latest writes that fit.
      const check = (): void => {
        for (let count = 0; count <= sizes.length; count++) {
          const later = sizes.slice(count)
          const fits = sumOf(later, (size) => size) <= MAX_LOGGED_BYTES
          expect(log.writesAfter(count)?.map(({ payload }) => payload.length + 192)).toEqual(fits ? later : undefined)
        }
      }
      return [check, { add }]
    },
    Backlog() {
      const backlog = new Backlog()
      const waiting = new Set<object & { payload: Uint8Array }>()
      const fresh = new Set<object>()
      const add = (pick: number): void => {
        const item = { ...changeOf(pick, pool.length), onFinished: (): void => void waiting.delete(item) }
        waiting.add(item)
        if (item.class === 'local') fresh.add(item)
        backlog.add(item)
      }
      const reset = (): void => {
        backlog.resetNewBytes()
        fresh.clear()
      }
      const check = (): void => {
        backlog.assertInvariants()
        expect(backlog.newBytes).toBe(sumOf(waiting, (item) => (fresh.has(item) ? item.payload.length : 0)))
        expect(sumOf(waiting, ({ payload }) => payload.length)).toBeLessThanOrEqual(MAX_WAITING_CHANGE_BYTES)
      }
      return [check, { add, addMore: add, next: () => backlog.next()?.onFinished('transmitted'), reset }]
    },
    RecentChanges() {
      const recent = new RecentChanges()
      let now = 0
      const add = (pick: number) => recent.add(changeOf(pick, MAX_RECENT_BYTES / 2), now)
      const take = (pick: number) => recent.take(bytes(pick, MAX_RECENT_BYTES / 2), now)
      const wait = (pick: number) => (now += choose([1, 600_000], pick))
      return [() => recent.assertInvariants(), { add, addMore: add, take, wait }]
    },
    UnappliedPairs() {
      const pairs = new UnappliedPairs()
      const memberOf = (pick: number): string => choose(['m0', 'm1'], pick >> 4)
      const reject = (pick: number): void =>
        pairs.rejected(keyOf(pick), { member: memberOf(pick), codecId: 'c', awaits: 'capacity' })
      return [
        () => pairs.assertInvariants(),
        {
          reject,
          rejectAndReview: (pick) => {
            reject(pick)
            pairs.review(2)
          },
          accept: (pick) => pairs.accepted(keyOf(pick), choose([memberOf(pick), undefined], pick >> 8)),
          expire: (pick) => pairs.expired(keyOf(pick)),
          review: (pick) => pairs.review(pick % 3),
          request: (pick) => pairs.requested((member) => member === memberOf(pick)),
        },
      ]
    },
    Receiver() {
      const slices: (() => void)[] = []
      let now = 0
      const receiver = new Receiver(new PairQueue(), {
        // Each reading of the clock takes a millisecond, so that a slice leaves input queued.
        system: {
          now: () => now++,
          afterIo: (slice) => void slices.push(slice),
          wallNow: () => asUnixMs(START),
          arm: () => () => {},
        },
        counters: new Counters(),
        sliceMs: 4,
        reading: () => undefined,
        mayRepeat: () => true,
        merge: (batch) => batch.filter(({ pair }) => pair.key === 'k0'),
        reject() {},
      })
      const encoded = (count: number, pick: number) =>
        Array.from({ length: count }, (_, index) => encodePair({ ...pairOf(0, 0), key: `k${(pick % 50) + index}` }))
      const drain = (): void => {
        while (slices.length > 0) slices.shift()!()
      }
      return [
        () => receiver.assertInvariants(),
        {
          gossip: (pick) => encoded(50, pick).map((message) => receiver.broadcast(message)),
          state: (pick) => receiver.fullState(encodeFullState(encoded(300, pick))),
          slice: () => slices.shift()?.(),
          drain,
        },
      ]
    },
    UndeclaredPairs() {
      const pairs = new UndeclaredPairs()
      const check = (): void => {
        expect(pairs.bytes).toBe(
          sumOf(pairs.byKey.values(), ({ key, codecId, value }) => 2 * (key + codecId).length + value.length + 128),
        )
        expect(pairs.bytes).toBeLessThanOrEqual(MAX_UNDECLARED_BYTES)
      }
      return [
        check,
        {
          set: (pick) => pairs.set(pairOf(pick, 1_100_000), asUnixMs(START)),
          setSmall: (pick) => pairs.set(pairOf(pick, 400_000), asUnixMs(START)),
          declare: (pick) => pairs.deleteCodec(`c${pick % 2}`),
        },
      ]
    },
    PairQueue() {
      const queue = new PairQueue(2, 3000)
      const unreleased = new Set<QueuedPair>()
      const held: QueuedPair[] = []
      const push = (pick: number): void => {
        const item = { pair: pairOf(pick, 1000), channel: 'broadcast', member: undefined } as const
        if (queue.push(item)) unreleased.add(item)
      }
      const release = (item: QueuedPair): void => {
        queue.release(item)
        expect(unreleased.delete(item)).toBe(true)
      }
      const take = (pick: number): void => {
        const item = queue.take()
        const isReady = ({ pair }: QueuedPair): boolean => held.every((each) => each.pair.key !== pair.key)
        expect(item ? isReady(item) : ![...unreleased].some(isReady)).toBe(true)
        if (item && pick % 2 === 0) release(item)
        else if (item) queue.hold(held[held.push(item) - 1]!)
      }
      const check = (): void => {
        queue.assertInvariants()
        const sizeBytes = sumOf(unreleased, ({ pair }) => pair.value.length + 2 * pair.key.length + 64)
        expect([queue.size, queue.bytes]).toEqual([unreleased.size, sizeBytes])
      }
      return [check, { push, pushMore: push, take, release: () => held.length > 0 && release(held.shift()!) }]
    },
    DeletionLog() {
      const [log, other] = [new DeletionLog(16), new DeletionLog(8)]
      const wallNow = asUnixMs(START + 1000)
      const add = (to: DeletionLog, pick: number): void => {
        for (const part of 'pqr')
          to.add(`k${pick % 23}`, { part, upTo: pick % 7, atMs: START + (pick % 1000) }, wallNow)
      }
      // A log that is built from the encoding has a new count, filter and digests.
      const check = (): void => {
        const rebuilt = new DeletionLog()
        rebuilt.merge(log.encode(), wallNow)
        const found = (each: DeletionLog) => Array.from({ length: 23 }, (_, index) => each.find(`k${index}`, 'q'))
        expect([log.size, log.sums().join(), found(log)]).toEqual([rebuilt.size, rebuilt.sums().join(), found(rebuilt)])
        expect(log.size).toBeLessThanOrEqual(16)
        expect(log.latestMs).toBeGreaterThanOrEqual(rebuilt.latestMs)
      }
      return [
        check,
        {
          add: (pick) => add(log, pick),
          addElsewhere: (pick) => add(other, pick),
          merge: () => log.merge(other.encode(), wallNow),
          remove: (pick) => log.remove(`k${pick % 23}`, 'p'),
        },
      ]
    },
    AntiEntropy() {
      const store = { entries: () => [], types: () => [], freeKeys: () => 1 }
      const parts = { digests: new BucketDigests(), log: new DeletionLog(), unapplied: new UnappliedPairs() }
      const machine = new AntiEntropy({ ...store, ...parts }, () => 0.5)
      const names = ['m0', 'm1', 'm2']
      let members: string[] = []
      let now = 0
      const input = (each: Parameters<AntiEntropy['handle']>[0]) => machine.handle(each, now, asUnixMs(START + now))
      return [
        () => expect(members.length === 0 || machine.nextDeadline() !== undefined).toBe(true),
        {
          members: (pick) => {
            members = names.filter((_, bit) => pick & (1 << bit))
            input({ kind: 'members', names: members })
          },
          fail: (pick) =>
            input({
              kind: choose(['lost', 'send-failed'] as const, pick),
              member: choose(names, pick >> 4),
            }),
          reply: (pick) =>
            input({ kind: 'message', member: choose(names, pick), message: { kind: 'buckets', types: new Map() } }),
          work: () => input({ kind: 'work' }),
          deadline: () => {
            now = Math.max(now, machine.nextDeadline()?.at ?? now)
            input({ kind: 'deadline' })
          },
        },
      ]
    },
  }

  it.each(Object.keys(tables))('%s keeps its invariants', async (name) => {
    const property = fc.property(history(40), (steps) => {
      const [check, actions] = tables[name]!()
      for (const [step, pick] of steps) {
        choose(Object.values(actions), step)(pick)
        check()
      }
    })
    await fc.assert(property, { numRuns: runs(80, 8) })
  })
})

describe('a part with stand-ins around it', () => {
  it.each(Object.keys(subjects))(
    'keeps the invariants of %s',
    async (name) => {
      const property = fc.property(history(30), async (steps) => {
        const [check, actions] = await subjects[name]!()
        check()
        for (const [step, pick] of steps) {
          await choose(Object.values(actions), step)(pick)
          check()
        }
      })
      await fc.assert(property, { numRuns: runs(50, 5), endOnFailure: true })
    },
    60_000,
  )
})
