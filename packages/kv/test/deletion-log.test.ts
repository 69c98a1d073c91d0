// Tests the deletion log: its merge, its size limit, its replication, and its effect on stored values.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { DeletionLog, RECORDS_PER_STEP } from '../src/replica/deletion-log.ts'
import { NEVER } from '../src/rules/type-rules.ts'
import { asUnixMs, MAX_CLOCK_SKEW_MS } from '../src/types/system.ts'
import { counter } from '../src/values/counter.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { ABSENCE_MS, hasLog, names, pairsOf, set, stores, unset } from './deletion-log-fixtures.ts'
import { START } from './machine-peer.ts'
import { PeerNetwork } from './peer-network.ts'

const NOW = asUnixMs(START)

function logOf(removals: readonly (readonly [name: number, atMs: number])[], maxSize?: number): DeletionLog {
  const log = new DeletionLog(maxSize)
  for (const [name, atMs] of removals) log.add('k', { part: `${name}`, upTo: atMs, atMs }, NOW)
  return log
}

describe('the deletion log', () => {
  it('converges to the latest removal of each part, and to the same digests, in every merge order', async () => {
    const removals = fc.array(fc.tuple(fc.nat(300), fc.integer({ min: 1, max: 50 })), { size: 'medium' })
    await fc.assert(
      fc.property(removals, removals, (left, right) => {
        const [a, b] = [logOf(left), logOf(right)]
        for (const part of a.encodeUnlike(b.sums(), 200)) b.merge(part, NOW)
        a.merge(a.withoutKnown(b.encode()), NOW)
        expect(a.withoutKnown(b.encode())).toHaveLength(6)
        const latest = new Map([...left, ...right].sort(([, x], [, y]) => x - y))
        expect(a.sums()).toEqual(b.sums())
        expect(b.size).toBe(latest.size)
        for (const [name, atMs] of latest) expect(b.find('k', `${name}`)).toEqual({ upTo: atMs, atMs })
        expect(b.find('other', '0')).toBeUndefined()
      }),
      { numRuns: 20 },
    )
  })

  it('evicts the oldest records when full, and propagates the eviction to other logs on merge', () => {
    const removals = Array.from({ length: 81 }, (_, index) => [index, index + 1] as const)
    const [full, other] = [logOf(removals, 80), logOf(removals.slice(0, 20))]
    expect([full.size, full.horizonMs]).toEqual([70, 11])
    expect([full.find('k', '10'), full.find('k', '11')]).toEqual([undefined, { upTo: 12, atMs: 12 }])
    full.merge(other.encode(), NOW)
    other.merge(full.encode(), NOW)
    expect(other.size).toBe(70)
    expect(other.sums()).toEqual(full.sums())
  })

  it('chooses the same eviction cutoff time as sorting the records would', async () => {
    const times = fc.array(fc.oneof(fc.integer({ min: 1, max: NOW }), fc.integer({ min: NOW - 9, max: NOW })), {
      minLength: 17,
      maxLength: 17,
    })
    await fc.assert(
      fc.property(times, (all) => {
        const log = logOf([...all.entries()], 16)
        const horizonMs = all.toSorted((a, b) => a - b)[2]!
        expect(log.horizonMs).toBe(horizonMs)
        expect(all.map((_, name) => log.find('k', `${name}`)?.atMs)).toEqual(
          all.map((atMs) => (atMs > horizonMs ? atMs : undefined)),
        )
      }),
      { numRuns: 20 },
    )
  })

  it('finds the record of every key while it grows and evicts, whichever way the records arrived', () => {
    const [added, patched, synced, restored] = Array.from({ length: 4 }, () => new DeletionLog(400))
    const times = Array.from({ length: 1000 }, (_, index) => index + 1)
    for (const atMs of times) {
      added!.add(`key-${atMs}`, { part: '', upTo: atMs, atMs }, NOW)
      patched!.merge(added!.takeChanges() ?? added!.encode(), NOW)
      expect([added, patched].map((log) => log!.find(`key-${atMs}`, '')?.atMs)).toEqual([atMs, atMs])
      if (atMs % 100 > 0) continue
      for (const part of added!.encodeUnlike(synced!.sums(), 2000)) synced!.merge(part, NOW)
      restored!.merge(restored!.withoutKnown(added!.encode()), NOW)
      const kept = times.slice(added!.horizonMs, atMs)
      for (const log of [added, patched, synced, restored])
        expect(times.filter((each) => log!.find(`key-${each}`, ''))).toEqual(kept)
    }
    expect(added!.horizonMs).toBeGreaterThan(0)
  })

  it.each([1, 1000, 5000])('rules out most other keys after %i deletions, also once it has evicted some', (count) => {
    const log = new DeletionLog(1024)
    for (let atMs = 1; atMs <= count; atMs++) log.add(`key-${atMs}`, { part: '', upTo: atMs, atMs }, NOW)
    const others = Array.from({ length: 10_000 }, (_, index) => `other-${index}`)
    // At most an eighth of the bits are set. The rest is a margin for the sample.
    expect(others.filter((key) => log.mayHave(key)).length).toBeLessThan(others.length / 7)
  })

  it('rejects malformed bytes and records from the far future', () => {
    const future = new DeletionLog()
    const atMs = asUnixMs(NOW + MAX_CLOCK_SKEW_MS + 1)
    future.add('k', { part: '', upTo: atMs, atMs }, atMs)
    const log = new DeletionLog()
    expect(log.merge(future.encode().subarray(1), NOW)).toBeUndefined()
    expect(log.merge(new Uint8Array(0), NOW)).toBeUndefined()
    expect(log.merge(future.encode(), NOW)).toEqual(new Set())
    expect([future.size, log.size]).toEqual([1, 0])
  })
})

describe('a store with a deletion log', () => {
  it('logs nothing for values that expire', async () => {
    const { system, make, tell } = stores()
    const [a, b] = [make(), make()]
    const soon = { ttlMs: 2000 }
    for (let round = 0; round < 4; round++) {
      await a.update('register', register, (state) => state.set(round, soon))
      await a.update('map', lastWriterMap, (state) => state.set('x', round, soon))
      await a.update('set', orSet, (state) => state.add('x', soon))
      await a.update('counter', counter, (state) => state.add(1, soon))
      await tell(a, b)
      await system.advance(round % 2 === 0 ? 1000 : 3000)
      await tell(a, b)
    }
    expect([hasLog(a), hasLog(b)]).toEqual([false, false])
    await set(a, 'x')
    await unset(a, 'x')
    expect(hasLog(a)).toBe(true)
  })

  it('does not revert a count that was cleared and restarted in one edit', async () => {
    const { system, make, tell } = stores()
    const [a, away] = [make(), make()]
    await a.update('c', counter, (state) => state.add(5))
    await tell(a, away)
    await a.update('c', counter, (state) => state.clear().add(1, { ttlMs: 1000 }))
    await system.advance(ABSENCE_MS)
    const successor = make()
    await tell(a, successor)
    await tell(away, successor)
    await tell(successor, away)
    expect([successor, away].map((store) => store.get('c', counter)?.value ?? 0)).toEqual([0, 0])
  })

  // From 2.5 to 5 minutes after a clear, both its tombstones and its records in the log are in effect.

  it('keeps an overwritten value visible until the newer write arrives', async () => {
    const { system, make, tell } = stores()
    const [a, away] = [make(), make()]
    await set(a, 'x')
    await tell(a, away)
    await system.advance(1000)
    await a.update('k', lastWriterMap, (map) => map.set('x', 2, { ttlMs: 2 * ABSENCE_MS }))
    await system.advance(ABSENCE_MS)
    const seen: unknown[] = []
    away.on('change', () => seen.push(away.get('k', lastWriterMap)?.get('x')))
    await tell(a, away)
    expect(seen).toEqual([2])
  })

  it('merges a large log in bounded steps before the values and before idle resolves', async () => {
    const { system, make } = stores()
    const [a, away] = [make(), make()]
    await set(a, 'x')
    await away.update('deleted', register, (state) => state.set(1))
    const stale = away.delegate().localState(true)
    const { log } = a.savedStore()
    for (let name = 0; name < 10 * RECORDS_PER_STEP; name++) log.add('old', { part: `${name}`, upTo: 1, atMs: 1 }, NOW)
    log.add('deleted', { part: '', upTo: NOW + 1, atMs: NOW + 1 }, NOW)
    const state = a.delegate().localState(true)

    const turns: (() => void)[] = []
    const clock = { now: () => 0, wallNow: () => system.wallNow(), arm: () => () => {} }
    const joiner = make({ mergeSliceMs: 0, system: { ...clock, afterIo: (run) => void turns.push(run) } })
    const merged = joiner.savedStore().log
    const sizesAtChanges: number[] = []
    const receive = async (bytes: Uint8Array): Promise<void> => {
      let isIdle = false
      turns.push(() => {
        joiner.delegate().mergeRemoteState(bytes, true, { from: 'x', channel: 'stream' })
        void joiner.idle().then(() => {
          isIdle = true
        })
      })
      while (!isIdle) {
        const before = merged.size
        await turns.shift()!()
        expect(merged.size - before).toBeLessThanOrEqual(RECORDS_PER_STEP)
      }
    }
    await receive(stale)
    joiner.on('change', () => sizesAtChanges.push(merged.size))
    await receive(state)
    expect(merged.sums()).toEqual(log.sums())
    expect([names(joiner), joiner.get('deleted')]).toEqual([['x'], undefined])
    expect(sizesAtChanges).toEqual([log.size, log.size])
  })

  it('does not send the log if only dskit types may be sent', async () => {
    const store = stores().make({ maySend: (codecId) => codecId === 'ringDesc' })
    await set(store, 'x')
    await store.delete('k')
    expect(pairsOf(store)).toEqual([])
  })

  it.each(['entry', 'key'])(
    "keeps a write made after the logged deletion of the %s, even if the writer's clock is behind",
    async (what) => {
      const { system, make, tell } = stores()
      const a = make()
      await set(a, 'x')
      await (what === 'key' ? a.delete('k') : unset(a, 'x'))
      await system.advance(ABSENCE_MS)
      await set(a, 'y')
      const slow = make({
        system: {
          now: () => system.now(),
          wallNow: () => asUnixMs(system.wallNow() - 2 * ABSENCE_MS),
          arm: (delayMs, run) => system.arm(delayMs, run),
          afterIo: (run) => system.afterIo(run),
        },
      })
      await tell(a, slow)
      await set(slow, 'x')
      await tell(slow, a)
      expect(names(a)).toEqual(['x', 'y'])
    },
  )

  it('omits a stale snapshot from full states until the join has finished, and restores types that are declared late', async () => {
    const { system, make } = stores()
    const app = { ...lastWriterMap, codecId: 'app' }
    const a = make({ types: [app] })
    await set(a, 'x')
    await a.update('late', app, (map) => map.set('x', 1))
    const saved = a.snapshot()
    await system.advance(ABSENCE_MS)
    const back = make()
    back.restore(saved)
    back.declare(app)
    expect([back.keys(), back.hints(), pairsOf(back)]).toEqual([['k', 'late'], [], []])
    back.finishJoin()
    expect(pairsOf(back).map(({ key }) => key)).toEqual(['k', 'late'])
  })

  it('keeps the values of a snapshot that is older than the log, and warns', async () => {
    const { system, make, receive, warnings } = stores()
    const a = make()
    await set(a, 'x')
    const saved = a.snapshot()
    await system.advance(ABSENCE_MS)
    const back = make()
    back.restore(saved)
    const deletionLog = logOf(
      [1, 2, 3].map((name) => [name, START + name]),
      2,
    ).encode()
    const pair = { key: 'log', codecId: '', value: new Uint8Array(0), deleted: true, updateTimeMs: NEVER, deletionLog }
    for (let count = 0; count < 2; count++) await receive(back, encodeFullState([encodePair(pair)]))
    expect(names(back)).toEqual(['x'])
    const fields = { code: 'HEARSAY_DELETIONS_UNKNOWN', logBeginsAt: new Date(START + 2).toISOString() }
    expect(warnings).toEqual([
      { ...fields, reason: 'snapshot-older-than-log' },
      { ...fields, reason: 'log-overflow' },
    ])
  })

  it('receives the log over connections, including records of keys that it never had', async () => {
    const network = new PeerNetwork()
    const { system } = network
    const a = network.add('a')
    await set(a, 'x')
    const saved = a.snapshot()
    await a.delete('k')
    await system.advance(ABSENCE_MS)
    const b = network.add('b')
    await system.advance(5000)
    network.remove('a')
    const back = network.add('back')
    back.restore(saved)
    expect(names(back)).toEqual(['x'])
    await system.advance(5000)
    expect([names(back), b.keys()]).toEqual([[], []])
    // Equal logs cost no further messages.
    network.passed.length = 0
    await system.advance(120_000)
    expect(network.passed.filter(({ payload }) => payload[0]! >= 8)).toEqual([])
  })
})

it('the deletion log hands out each unsaved record once, and needs a full save after a removal', () => {
  const log = logOf([])
  expect(log.takeChanges()).toBeUndefined()
  for (const name of [1, 2]) {
    const change = logOf([[name, NOW]]).encode()
    log.merge(change, NOW)
    expect(log.takeChanges()).toEqual(change)
  }
  log.remove('k', '1')
  expect([log.takeChanges(), log.size, log.sizeBytes]).toEqual([undefined, 1, log.encode().length])
})
