// Tests acknowledged writes under clocks that are ahead, behind or corrected, and values written back after a deletion.
import { describe, expect, it } from 'vitest'
import { KvStore } from '../src/store/kv-store.ts'
import { asUnixMs } from '../src/types/system.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import type { WriteOptions } from '../src/values/common.ts'
import { type Counter, counter } from '../src/values/counter.ts'
import { type LastWriterMap, lastWriterMap } from '../src/values/last-writer-map.ts'
import { type OrSet, orSet } from '../src/values/or-set.ts'
import { type Register, register } from '../src/values/register.ts'
import { Stores } from './stores.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const RETENTION_MS = 4000
/** A delay long enough for every tombstone to be purged. */
const PURGE_MS = 3 * RETENTION_MS

interface Kind {
  readonly type: AnyValueType
  add(state: never, options?: WriteOptions): unknown
  remove(state: never): unknown
  count(state: never): number
}

const kinds = Object.entries<Kind>({
  register: {
    type: register,
    add: (state: Register<string>, options) => state.set('x', options),
    remove: (state: Register<string>) => state.clear(),
    count: (state: Register<string>) => Number(state.value !== undefined),
  },
  map: {
    type: lastWriterMap,
    add: (state: LastWriterMap<number>, options) => state.set('x', 1, options),
    remove: (state: LastWriterMap<number>) => state.delete('x'),
    count: (state: LastWriterMap<number>) => state.size,
  },
  set: {
    type: orSet,
    add: (state: OrSet<string>, options) => state.add('x', options),
    remove: (state: OrSet<string>) => state.delete('x'),
    count: (state: OrSet<string>) => state.size,
  },
  counter: {
    type: counter,
    add: (state: Counter, options) => state.add(1, options),
    remove: (state: Counter) => state.clear(),
    count: (state: Counter) => state.value,
  },
})

/** Stores with independent clocks that share one key of a given type. */
class Cluster {
  readonly #stores = new Stores()
  readonly #kind: Kind
  /** An offset added to every wall clock, so that hours can pass without running timers. */
  #skippedMs = 0

  constructor(kind: Kind) {
    this.#kind = kind
  }

  /** Starts a member. With `hasMajority`, it is also given the cluster time, as if most other clocks were correct. */
  start(writer: string, offsetMs = 0, hasMajority = false) {
    const base = this.#stores.system
    const { type, add, remove, count } = this.#kind
    const warnings: unknown[] = []
    const system = {
      now: () => base.now(),
      wallNow: () => asUnixMs(base.wallNow() + this.#skippedMs + member.offsetMs),
      arm: (delayMs: number, run: () => void) => base.arm(delayMs, run),
      afterIo: (run: () => void) => base.afterIo(run),
      clusterOffsetMs: () => (member.hasMajority ? -member.offsetMs : 0),
      isClockOutvoted: () => member.hasMajority,
    }
    const clock = { offsetMs, hasMajority }
    const member = Object.assign(clock, {
      warnings,
      store: undefined as unknown as KvStore,
      add: (options?: WriteOptions, key = 'k') => member.store.update(key, type, (now) => add(now as never, options)),
      remove: () => member.store.update('k', type, (now) => remove(now as never)),
      delete: () => member.store.delete('k'),
      count: (): number => count((member.store.get('k', type) ?? type.empty()) as never),
    })
    const logger = { warn: (_: string, fields?: Record<string, unknown>) => void warnings.push(fields?.code) }
    member.store = new KvStore({ system, writer, logger, obsoleteEntriesTimeoutMs: RETENTION_MS, types: [type] })
    return member
  }

  async pass(ms: number): Promise<void> {
    const timedMs = Math.min(ms, PURGE_MS)
    this.#skippedMs += ms - timedMs
    await this.#stores.system.advance(timedMs)
  }

  /** Exchanges full states with the deletion log, and returns what each member then reads. */
  async sync(...members: { store: KvStore; count(): number }[]): Promise<number[]> {
    await this.#stores.exchange(...members.map(({ store }) => store))
    return members.map((member) => member.count())
  }
}

const removals = [
  ['the key was deleted', 'delete'],
  ['it was removed', 'remove'],
] as const

describe.each(kinds)('a %s', (name, kind) => {
  const { type } = kind

  describe.each(removals)('after %s', (_, removal) => {
    it.each([1, PURGE_MS])(
      'persists when a saved copy is merged %i ms later, and merging the copy again changes nothing',
      async (waitMs) => {
        const cluster = new Cluster(kind)
        const [a, b] = [cluster.start('a'), cluster.start('b')]
        await a.add()
        const file = JSON.stringify(type.toJson(a.store.get('k')))
        await cluster.pass(1)
        await a[removal]()
        expect(await cluster.sync(a, b)).toEqual([0, 0])
        await cluster.pass(waitMs)
        expect((await b.store.mergeIn('k', type, type.fromJson(JSON.parse(file)))).changed).toBe(true)
        expect((await b.store.mergeIn('k', type, type.fromJson(JSON.parse(file)))).changed).toBe(false)
        await cluster.pass(PURGE_MS)
        expect(await cluster.sync(a, b)).toEqual([1, 1])
      },
    )

    it('keeps its expiry time when a saved copy is written back', async () => {
      const cluster = new Cluster(kind)
      const a = cluster.start('a')
      await a.add({ ttlMs: 3000 })
      const kept = a.store.get('k')
      await cluster.pass(1000)
      await a[removal]()
      await a.store.update('k', type, () => kept)
      await cluster.pass(1999)
      expect(a.count()).toBe(1)
      await cluster.pass(1)
      expect(a.count()).toBe(0)
    })

    it.each([false, true])(
      'persists when rewritten after a fast clock was corrected (restart: %s)',
      async (restarts) => {
        const cluster = new Cluster(kind)
        const correct = cluster.start('correct')
        let fast = cluster.start('fast', 2 * HOUR_MS)
        await correct.add()
        await cluster.sync(correct, fast)
        await fast[removal]()
        await cluster.sync(correct, fast)
        const snapshot = fast.store.snapshot()
        if (restarts) fast = cluster.start('restarted')
        if (restarts) fast.store.restore(snapshot)
        fast.offsetMs = 0
        await cluster.pass(1000)
        await correct.remove()
        await correct.add()
        expect(await cluster.sync(correct, fast)).toEqual([1, 1])
        await cluster.pass(3 * HOUR_MS)
        expect(await cluster.sync(correct, fast)).toEqual([1, 1])
        expect(fast.warnings).toContain('HEARSAY_CLOCK_SET_BACK')
      },
    )

    it.each([2 * HOUR_MS, -48 * HOUR_MS])('persists when rewritten while another clock stays %i ms off', async (ms) => {
      const cluster = new Cluster(kind)
      const [correct, wrong] = [cluster.start('correct'), cluster.start('wrong', ms, true)]
      await correct.add()
      await cluster.pass(1)
      expect(await cluster.sync(correct, wrong)).toEqual([1, 1])
      await wrong[removal]()
      expect(await cluster.sync(correct, wrong)).toEqual([0, 0])
      await correct.add()
      await cluster.pass(3 * HOUR_MS)
      expect(await cluster.sync(correct, wrong)).toEqual([1, 1])
    })

    it('persists when rewritten after a member has detected that its clock is ahead of the majority', async () => {
      const cluster = new Cluster(kind)
      const [correct, fast] = [cluster.start('correct'), cluster.start('fast', 2 * HOUR_MS)]
      await correct.add()
      await cluster.sync(correct, fast)
      await fast[removal]()
      await cluster.sync(correct, fast)
      fast.hasMajority = true
      await cluster.pass(1000)
      await correct.remove()
      await correct.add()
      expect(await cluster.sync(correct, fast)).toEqual([1, 1])
      await cluster.pass(3 * HOUR_MS)
      expect(await cluster.sync(correct, fast)).toEqual([1, 1])
    })

    it.each([1, PURGE_MS])(
      'lasts its full TTL when written %i ms after a member with a fast clock removed it',
      async (waitMs) => {
        const cluster = new Cluster(kind)
        const [correct, fast] = [cluster.start('correct'), cluster.start('fast', 30 * MINUTE_MS)]
        await correct.add()
        await cluster.sync(correct, fast)
        await fast[removal]()
        await cluster.sync(correct, fast)
        await cluster.pass(waitMs)
        await correct.add({ ttlMs: 10_000 })
        await cluster.pass(9999)
        expect(await cluster.sync(correct, fast)).toEqual([1, 0])
        await cluster.pass(1)
        expect(correct.count()).toBe(0)
      },
    )

    it('persists when rewritten by a member whose clock was set back', async () => {
      const cluster = new Cluster(kind)
      const [correct, stepped] = [cluster.start('correct'), cluster.start('stepped', 20 * MINUTE_MS)]
      await stepped.add()
      await cluster.sync(correct, stepped)
      await correct[removal]()
      await cluster.sync(correct, stepped)
      await cluster.pass(PURGE_MS)
      stepped.offsetMs = 0
      await stepped.add()
      expect(await cluster.sync(correct, stepped)).toEqual([1, 1])
      await cluster.pass(HOUR_MS)
      expect(await cluster.sync(correct, stepped)).toEqual([1, 1])
    })

    it('stays removed although it was written by a member with a faster clock', async () => {
      const cluster = new Cluster(kind)
      const [correct, fast] = [cluster.start('correct'), cluster.start('fast', 20 * MINUTE_MS)]
      await fast.add()
      await cluster.sync(correct, fast)
      await correct[removal]()
      await cluster.pass(PURGE_MS)
      fast.offsetMs = 0
      expect(await cluster.sync(fast, correct)).toEqual([0, 0])
    })
  })

  it('persists when it is copied from another key into a deleted one', async () => {
    const cluster = new Cluster(kind)
    const [a, b] = [cluster.start('a'), cluster.start('b')]
    await a.add({}, 'other')
    await a.add()
    await cluster.pass(1)
    await a.delete()
    await cluster.pass(PURGE_MS)
    await a.store.update('k', type, () => a.store.get('other'))
    expect(await cluster.sync(a, b)).toEqual([1, 1])
  })

  it.each([12_000, 8 * HOUR_MS])(
    "expires by each member's own clock when a reader's clock is %i ms ahead",
    async (aheadMs) => {
      const cluster = new Cluster(kind)
      const [writer, reader] = [cluster.start('writer'), cluster.start('reader', aheadMs, true)]
      await writer.add({ ttlMs: 10_000 })
      expect(await cluster.sync(writer, reader)).toEqual([1, 0])
      await cluster.pass(1000)
      reader.offsetMs = 0
      await cluster.pass(1000)
      expect(await cluster.sync(reader, writer)).toEqual([1, 1])
      await cluster.pass(8000)
      expect(await cluster.sync(writer, reader)).toEqual([0, 0])
    },
  )

  it('survives restarts and edits with a clock that is a day behind', async () => {
    const cluster = new Cluster(kind)
    let member = cluster.start('first', -48 * HOUR_MS)
    await member.add()
    await member.delete()
    member.offsetMs = 0
    await cluster.pass(PURGE_MS)
    await member.add()
    for (const offsetMs of [-24 * HOUR_MS, -24 * HOUR_MS, 0]) {
      const snapshot = member.store.snapshot()
      member = cluster.start(`at ${offsetMs}`, offsetMs)
      member.store.restore(snapshot)
      await member.store.update('k', type, (state) => state)
      expect(member.count()).toBe(1)
    }
  })

  // Counters are excluded, because the expiry of a count never moves earlier.
  if (name !== 'counter')
    it('stays expired after its TTL was shortened twice while a member was offline', async () => {
      const cluster = new Cluster(kind)
      const [writer, away] = [cluster.start('writer'), cluster.start('away')]
      await writer.add()
      await cluster.sync(writer, away)
      for (const ttlMs of [720 * HOUR_MS, MINUTE_MS]) await writer.add({ ttlMs })
      await cluster.pass(2 * MINUTE_MS)
      expect(await cluster.sync(away, writer)).toEqual([0, 0])
    })
})

it('a windowed counter expires by the local clock, even after a member with a fast clock deleted it', async () => {
  const cluster = new Cluster(kinds[3]![1])
  const [correct, fast] = [cluster.start('correct'), cluster.start('fast', 30 * MINUTE_MS)]
  await fast.add()
  await fast.delete()
  await cluster.sync(correct, fast)
  await correct.store.update('k', counter, (hits) => hits.add(1, { windowMs: 10_000 }))
  expect(correct.count()).toBe(1)
  await cluster.pass(10_000)
  expect(correct.count()).toBe(0)
})

it('a count that a fast clock expired early is restored if the counter is edited right after the clock is corrected', async () => {
  const cluster = new Cluster(kinds[3]![1])
  const [writer, reader] = [cluster.start('writer'), cluster.start('reader', 2 * MINUTE_MS)]
  await writer.add({ ttlMs: 118_000 })
  await reader.add()
  expect(await cluster.sync(writer, reader)).toEqual([2, 1])
  reader.offsetMs = 0
  await reader.add()
  expect(reader.count()).toBe(3)
})

it.each([10_001, 10_000 + PURGE_MS])(
  'a copy of a counter from before it got a TTL restores the expired count when merged %i ms later',
  async (waitMs) => {
    const cluster = new Cluster(kinds[3]![1])
    const [a, b] = [cluster.start('a'), cluster.start('b')]
    await a.add()
    const kept = a.store.get('k', counter)!
    await a.add({ ttlMs: 10_000 })
    await cluster.sync(a, b)
    await cluster.pass(waitMs)
    await b.store.mergeIn('k', counter, kept)
    expect(await cluster.sync(a, b)).toEqual([1, 1])
  },
)

it('counter windows expire on time again after a fast clock is corrected', async () => {
  const cluster = new Cluster(kinds[3]![1])
  const stepped = cluster.start('stepped', 20 * MINUTE_MS)
  const hit = () => stepped.store.update('k', counter, (hits) => hits.add(1, { windowMs: 10_000 }))
  await hit()
  stepped.offsetMs = 0
  await hit()
  await hit()
  expect(stepped.count()).toBe(3)
  await cluster.pass(10_000)
  expect(stepped.count()).toBe(1)
})

it('a saved counter can be written back in the millisecond of its removal, or after its writer has incremented again', async () => {
  const a = new Cluster(kinds[3]![1]).start('a')
  await a.store.update('other', counter, (hits) => hits.add(5))
  await a.store.update('k', counter, (hits) => hits.add(3))
  await a.remove()
  await a.store.update('k', counter, () => a.store.get('other', counter)!)
  expect(a.count()).toBe(5)

  const saved = a.store.get('other', counter)!
  await a.store.delete('other')
  await a.add({}, 'other')
  await a.store.mergeIn('other', counter, saved)
  expect(a.store.get('other', counter)?.value).toBe(6)
})

it('a slow update is retried if its key was purged and recreated in the meantime', async () => {
  const cluster = new Cluster(kinds[1]![1])
  const a = cluster.start('a')
  await a.store.update('k', lastWriterMap, (map) => map.set('old', 1))
  let resume = () => {}
  const paused = new Promise<void>((resolve) => {
    resume = resolve
  })
  const slow = a.store.update('k', lastWriterMap, (map) => paused.then(() => map.set('slow', 1)))
  await a.delete()
  await cluster.pass(PURGE_MS)
  await a.store.update('k', lastWriterMap, (map) => map.set('new', 1))
  resume()
  expect([...(await slow).value].map(([name]) => name)).toEqual(['new', 'slow'])
})

it('a stale copy of an overwritten value is removed when the newer write expires, even if that write was lost', async () => {
  const cluster = new Cluster(kinds[1]![1])
  const [writer, away] = [cluster.start('writer'), cluster.start('away')]
  await writer.add()
  await cluster.sync(writer, away)
  await writer.add({ ttlMs: 30_000 })
  writer.offsetMs = 72 * HOUR_MS
  await cluster.pass(PURGE_MS)
  writer.offsetMs = 0
  await cluster.sync(writer, away)
  for (let count = 0; count < 3; count++) await cluster.pass(PURGE_MS)
  expect([writer.count(), away.count()]).toEqual([0, 0])
})

it('the JSON form of a value preserves dates, bytes and NaN, even if other fields are edited', async () => {
  const { store } = new Cluster(kinds[0]![1]).start('a')
  const value = { at: new Date(5), list: [Uint8Array.of(1), Number.NaN, 2n ** 60n], note: 'before' }
  await store.update('register', register, (state) => state.set(value))
  await store.update('set', orSet, (state) => state.add(value))
  const edited = (type: AnyValueType, key: string) =>
    type.fromJson(JSON.parse(JSON.stringify(type.toJson(store.get(key))).replace('"before"', '"after"')))
  expect(edited(register, 'register').value).toEqual({ ...value, note: 'after' })
  expect([...edited(orSet, 'set')]).toEqual([{ ...value, note: 'after' }])
})

describe('a custom type that ignores the merge context', () => {
  const type: AnyValueType = {
    ...lastWriterMap,
    codecId: 'custom',
    merge: (state, incoming, wallNow, writer) => lastWriterMap.merge(state, incoming, wallNow, writer),
    replace: (state, next, wallNow, writer) => lastWriterMap.replace(state, next, wallNow, writer),
  }
  const kind = { ...kinds[1]![1], type }

  it.each([1, PURGE_MS])('rejects a value that is written back %i ms after its deletion', async (waitMs) => {
    const cluster = new Cluster(kind)
    const a = cluster.start('a')
    await a.add()
    const kept = a.store.get('k', type)!
    await a.delete()
    await cluster.pass(waitMs)
    await expect(a.store.mergeIn('k', type, kept)).rejects.toMatchObject({ code: 'KEY_DELETED' })
    await a.add()
    expect(await cluster.sync(a, cluster.start('b'))).toEqual([1, 1])
  })
})
