// Goal: the invariants that the stateful classes state beside their fields hold after every step. Method: random
// histories of a small cluster on virtual time, of single tables with items large enough to reach their limits,
// and of the parts that such a cluster does not reach.
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runs } from '../../../vitest.runs.ts'
import { AntiEntropy } from '../src/anti-entropy/anti-entropy.ts'
import { UnappliedPairs } from '../src/anti-entropy/unapplied-pairs.ts'
import { AckTimeout } from '../src/connections/ack-timeout.ts'
import { PeerLink, type Pending } from '../src/connections/peer-link.ts'
import { Backlog } from '../src/gossip/backlog.ts'
import { asUnixMs, counter, KvError, type KvStoreOptions, lastWriterMap, orSet, register } from '../src/index.ts'
import { DeletionLog } from '../src/replica/deletion-log.ts'
import { BucketDigests } from '../src/replica/digests.ts'
import { PrefixIndex } from '../src/replica/prefix-index.ts'
import { PUBLISHED_PREFIX } from '../src/replica/reserves.ts'
import { UndeclaredPairs } from '../src/replica/unmerged-pairs.ts'
import { PairQueue, type QueuedPair } from '../src/store/pair-queue.ts'
import { WriteLog } from '../src/sync/write-log.ts'
import { RecentChanges } from '../src/tree/recent-changes.ts'
import { ComposedMembers, type Member } from './composed-members.ts'
import { choose, type Steps, subjects } from './invariant-subjects.ts'
import { checkInvariants, checks } from './invariants.ts'
import { START, stickyType } from './machine-peer.ts'

const history = (length: number) => fc.array(fc.tuple(fc.nat(), fc.nat()), { maxLength: length, size: 'max' })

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
    const checked = new Set<string>()
    const property = fc.asyncProperty(history(40), fc.nat(), async (steps, setup) => {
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
        save: () => snapshots.push(member.store.snapshot()),
        leave: () => attempt(member.replication.leave()),
        restart: async (pick) => {
          member.process.crash()
          const index = members.indexOf(member)
          member = await cluster.start(`m${snapshots.push(member.store.snapshot()) + 2}`, choose(members, index + 1), {
            store,
          })
          member.store.restore(choose(snapshots, pick))
          members[index] = member
        },
      }
      // An element that expires leaves a larger tombstone. These values also make every run reach every class.
      await cluster.finish(member.store.update('c', set, (old) => old.add('p', { ttlMs: 300 })))
      await cluster.finish(member.store.update('d', counter, (old) => old.add(1)))
      await cluster.wait(400)
      member.store.keys('c')
      checkInvariants(member.replication, checked)
      for (const [step, pick] of steps) {
        member = choose(members, step >> 8)
        await choose(Object.values(actions), step)(pick)
        await cluster.wait(choose([0, 1, 3, 50, 700, 5000], step >> 12))
        checkInvariants(choose([member, ...members], step >> 16).replication, checked)
      }
    })
    await fc.assert(property, { numRuns: runs(50, 5), endOnFailure: true })
    const elsewhere = Object.keys(subjects).flatMap((names) => names.split(', '))
    expect(Object.keys(checks).filter((name) => !checked.has(name) && !elsewhere.includes(name))).toEqual([])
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

  const tables: Record<string, () => [table: object, steps: Steps]> = {
    PeerLink() {
      const sent: Pending[] = []
      const link = new PeerLink('peer', new AckTimeout(), (pending) => sent.push(pending))
      let now = 0
      const send = (pick: number) =>
        link.send({ payload: bytes(pick, 3_000_000), receipt: pick % 3, relayHops: (pick >> 2) % 2 }, now)
      return [
        link,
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
    RecentChanges() {
      const recent = new RecentChanges()
      let now = 0
      return [
        recent,
        {
          add: (pick) => recent.add(changeOf(pick, 1_000_000), now),
          addLarge: (pick) => recent.add(changeOf(pick, 3_000_000), now),
          take: (pick) => recent.take(bytes(pick, 1_000_000), now),
          wait: (pick) => (now += pick % 3000),
        },
      ]
    },
    WriteLog() {
      const log = new WriteLog({ size: 0, entry: () => undefined }, () => 1)
      log.keepWrites()
      const upTo = (pick: number): number => pick % (log.count + 1)
      return [
        log,
        {
          add: (pick) => log.add(changeOf(pick, 1_100_000), 'c', 0),
          read: (pick) => log.writesAfter(upTo(pick)),
          confirm: (pick) => log.confirmed(keyOf(pick), upTo(pick >> 4)),
          deliver(pick) {
            for (let index = pick % 700; index > 0; index--) log.delivered(`${pick} ${index}`, 0, upTo(pick))
          },
        },
      ]
    },
    Backlog() {
      const backlog = new Backlog()
      const add = (pick: number) => backlog.add({ ...changeOf(pick, pool.length), onFinished() {} })
      return [backlog, { add, addMore: add, next: () => backlog.next(), reset: () => backlog.resetNewBytes() }]
    },
    UndeclaredPairs() {
      const pairs = new UndeclaredPairs()
      return [
        pairs,
        {
          set: (pick) => pairs.set(pairOf(pick, 1_100_000), asUnixMs(START)),
          setSmall: (pick) => pairs.set(pairOf(pick, 400_000), asUnixMs(START)),
          declare: (pick) => pairs.deleteCodec(`c${pick % 2}`),
        },
      ]
    },
    PairQueue() {
      const queue = new PairQueue(2, 3000)
      const held: QueuedPair[] = []
      const push = (pick: number) => queue.push({ pair: pairOf(pick, 1000), channel: 'broadcast', member: undefined })
      const take = (pick: number): void => {
        const item = queue.take()
        if (item && pick % 2 === 0) queue.release(item)
        else if (item) queue.hold(held[held.push(item) - 1]!)
      }
      return [queue, { push, pushMore: push, take, release: () => held.length > 0 && queue.release(held.shift()!) }]
    },
    DeletionLog() {
      const [log, other] = [new DeletionLog(16), new DeletionLog(8)]
      const wallNow = asUnixMs(START + 1000)
      const add = (to: DeletionLog, pick: number): void => {
        for (const part of 'pqr')
          to.add(`k${pick % 23}`, { part, upTo: pick % 7, atMs: START + (pick % 1000) }, wallNow)
      }
      return [
        log,
        {
          add: (pick) => add(log, pick),
          addElsewhere: (pick) => add(other, pick),
          merge: () => log.merge(other.encode(), wallNow),
          remove: (pick) => log.remove(`k${pick % 23}`, 'p'),
          digest: () => log.sums(),
        },
      ]
    },
    PrefixIndex() {
      const index = new PrefixIndex()
      const stored = new Set<string>()
      const toggle = (pick: number): void => {
        for (let number = pick % 900; number < (pick % 900) + 200; number++) {
          const key = String(number)
          if (stored.delete(key)) index.delete(key)
          else if (stored.add(key)) index.add(key)
        }
      }
      return [index, { toggle }]
    },
    UnappliedPairs() {
      const pairs = new UnappliedPairs()
      return [
        pairs,
        {
          reject: (pick) => pairs.rejected(keyOf(pick), { member: `m${pick % 2}`, codecId: 'c', awaits: 'capacity' }),
          accept: (pick) => pairs.accepted(keyOf(pick), choose(['m0', undefined], pick)),
          review: (pick) => pairs.review(pick % 3),
          request: () => pairs.requested((member) => member === 'm0'),
        },
      ]
    },
    AntiEntropy() {
      const store = { entries: () => [], types: () => [], freeKeys: () => 1 }
      const parts = { digests: new BucketDigests(), log: new DeletionLog(), unapplied: new UnappliedPairs() }
      const machine = new AntiEntropy({ ...store, ...parts }, () => 0.5)
      const names = ['m0', 'm1', 'm2']
      let now = 0
      const input = (each: Parameters<AntiEntropy['handle']>[0]) => machine.handle(each, now, asUnixMs(START + now))
      return [
        machine,
        {
          members: (pick) => input({ kind: 'members', names: names.filter((_, bit) => pick & (1 << bit)) }),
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

  it.each(Object.keys(tables))('%s keeps its invariants', (name) => {
    const checked = new Set<string>()
    const property = fc.property(history(40), (steps) => {
      const [table, actions] = tables[name]!()
      for (const [step, pick] of steps) {
        choose(Object.values(actions), step)(pick)
        checkInvariants(table, checked)
      }
    })
    fc.assert(property, { numRuns: runs(80, 8) })
    expect(checked).toContain(name)
  })
})

describe('a part with stand-ins around it', () => {
  it.each(Object.keys(subjects))(
    'keeps the invariants of %s',
    async (names) => {
      const checked = new Set<string>()
      const property = fc.asyncProperty(history(30), async (steps) => {
        const [roots, actions] = await subjects[names]!()
        const check = (): void => {
          for (const root of roots()) checkInvariants(root, checked)
        }
        check()
        for (const [step, pick] of steps) {
          await choose(Object.values(actions), step)(pick)
          check()
        }
      })
      await fc.assert(property, { numRuns: runs(50, 5), endOnFailure: true })
      expect([...checked]).toEqual(expect.arrayContaining(names.split(', ')))
    },
    60_000,
  )
})
