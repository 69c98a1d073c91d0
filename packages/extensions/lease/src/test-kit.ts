/** Conformance tests for lease stores, usable with any test runner. */
import assert from 'node:assert/strict'
import { nodeClock } from '@hearsay/runtime/internal'
import { type AcquireRequest, type LeaseState, type LeaseStore, MAX_RECORD_BYTES } from './lease-store.ts'
import { sleep, uniqueText } from './system.ts'

/** One conformance test, to be registered as `it(name, run)`. */
export interface LeaseStoreTest {
  readonly name: string
  readonly run: () => Promise<void>
}

/** Options of {@link leaseStoreTests}. */
export interface LeaseStoreTestOptions {
  /** Returns a new client on each call. All clients must share one store. */
  readonly open: () => LeaseStore | Promise<LeaseStore>
  /** The shortest lease duration that the store supports. Default 1,000. */
  readonly shortestMs?: number | undefined
}

/** Prefix of the names of all leases that the tests use. */
const PREFIX = 'test-kit-'
/**
 * Maximum number of attempts at a step that must finish before a short lease expires, which can fail on a busy machine.
 */
const ATTEMPTS = 10

/**
 * Retries a failed attempt only if it outlasted the lease, which may then have expired legitimately. Other failures are
 * rethrown.
 */
async function inTime<T>(leaseMs: number, attempt: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    const startedAt = nodeClock.now()
    try {
      return await attempt()
    } catch (error) {
      if (tries === ATTEMPTS || nodeClock.now() - startedAt < leaseMs) throw error
    }
  }
}

/** Returns the conformance tests for a lease store. Register each one with your test runner. */
export function leaseStoreTests({ open, shortestMs = 1000 }: LeaseStoreTestOptions): readonly LeaseStoreTest[] {
  const { signal } = new AbortController()
  const longMs = 30 * shortestMs
  const ask = (lease: string, holder: string, durationMs = longMs): AcquireRequest => ({
    lease,
    holder,
    durationMs,
    signal,
  })
  /** Waits until the lease is free by the clock of the store. */
  const expired = async (store: LeaseStore, lease: string): Promise<void> => {
    for (;;) {
      const { holder, expiresInMs } = await store.read({ lease, signal })
      if (holder === undefined) return
      await sleep(Math.max(10, Math.min(expiresInMs, shortestMs)))
    }
  }
  const test = (name: string, run: (store: LeaseStore, lease: string) => Promise<void>): LeaseStoreTest => ({
    name,
    run: async () => run(await open(), `${PREFIX}${uniqueText()}`),
  })
  /** Defines a test of the optional `readRecord` and `swapRecord` methods. It passes if the store has neither. */
  const recordTest = (
    name: string,
    run: (store: Required<LeaseStore>, lease: string) => Promise<void>,
  ): LeaseStoreTest =>
    test(name, async (store, lease) => {
      assert.equal(typeof store.readRecord, typeof store.swapRecord, 'a store needs both readRecord and swapRecord')
      if (store.readRecord) await run(store as Required<LeaseStore>, lease)
    })

  return [
    test('grants a free lease and reports its holder to every client', async (store, lease) => {
      assert.equal((await store.read({ lease, signal })).holder, undefined)
      const state = await store.acquire(ask(lease, 'a'))
      assert.equal(state.holder, 'a')
      assert.ok(Number.isSafeInteger(state.fence) && state.fence > 0, `a fence of ${state.fence}`)
      assert.ok(state.expiresInMs > 0 && state.expiresInMs <= longMs + 1000, `free in ${state.expiresInMs} ms`)
      const other = await open()
      const seen = await other.read({ lease, signal })
      assert.deepEqual([seen.holder, seen.fence], ['a', state.fence])
      const refused = await other.acquire(ask(lease, 'b'))
      assert.deepEqual([refused.holder, refused.fence], ['a', state.fence])
      assert.ok(refused.expiresInMs > 0 && refused.expiresInMs <= longMs + 1000, `free in ${refused.expiresInMs} ms`)
    }),
    test('accepts a repeated acquire from the holder', async (store, lease) => {
      const first = await store.acquire(ask(lease, 'a'))
      const second = await store.acquire(ask(lease, 'a'))
      assert.equal(second.holder, 'a')
      assert.ok(second.fence >= first.fence, `${second.fence} after ${first.fence}`)
    }),
    test('grants a lease to exactly one of many concurrent requests', async (store, lease) => {
      const stores = [store, await open(), await open()]
      const holders = Array.from({ length: 30 }, (_, index) => `holder-${index}`)
      const states = await Promise.all(holders.map((holder, index) => stores[index % 3]!.acquire(ask(lease, holder))))
      const granted = holders.filter((holder, index) => states[index]!.holder === holder)
      assert.equal(granted.length, 1, `${granted.length} holders were granted the lease`)
      assert.equal((await store.read({ lease, signal })).holder, granted[0])
    }),
    test('renews a lease only for its holder', async (store, lease) => {
      const fence = await inTime(shortestMs, async () => {
        const { fence } = await store.acquire(ask(lease, 'a', shortestMs))
        const renewed = await store.renew({ ...ask(lease, 'a'), fence })
        assert.deepEqual([renewed.holder, renewed.fence], ['a', fence])
        assert.ok(renewed.expiresInMs > shortestMs, `free in ${renewed.expiresInMs} ms`)
        return fence
      })
      await sleep(shortestMs + 100)
      const other = await (await open()).acquire(ask(lease, 'b'))
      assert.equal(other.holder, 'a', 'the renewed lease did not last')
      const refused = await store.renew({ ...ask(lease, 'b'), fence })
      assert.equal(refused.holder, 'a')
    }),
    test('grants an expired lease to a new holder, with a greater fence', async (store, lease) => {
      const former = await inTime(shortestMs, () => store.acquire(ask(lease, 'a', shortestMs)))
      const other = await open()
      await expired(other, lease)
      const next = await other.acquire(ask(lease, 'b'))
      assert.equal(next.holder, 'b')
      assert.ok(next.fence > former.fence, `${next.fence} after ${former.fence}`)
      const late = await store.renew({ ...ask(lease, 'a'), fence: former.fence })
      assert.deepEqual([late.holder, late.fence], ['b', next.fence])
      await store.release({ lease, holder: 'a', signal })
      assert.equal((await store.read({ lease, signal })).holder, 'b', 'a former holder was able to release the lease')
    }),
    test('frees a released lease immediately, and keeps fences increasing', async (store, lease) => {
      let last = 0
      for (const holder of ['a', 'b', 'a', 'c', 'a']) {
        const { holder: got, fence } = await store.acquire(ask(lease, holder))
        assert.equal(got, holder)
        assert.ok(fence > last, `${fence} after ${last}`)
        last = fence
        await store.release({ lease, holder, signal })
        await store.release({ lease, holder, signal })
        assert.equal((await store.read({ lease, signal })).holder, undefined)
      }
    }),
    test('does not renew a released lease', async (store, lease) => {
      const { fence } = await store.acquire(ask(lease, 'a'))
      await store.release({ lease, holder: 'a', signal })
      assert.notEqual((await store.renew({ ...ask(lease, 'a'), fence })).holder, 'a')
      assert.equal((await store.acquire(ask(lease, 'b'))).holder, 'b')
    }),
    test('reports changes, including renewals', async (store, lease) => {
      if (!store.watch) return
      const states: LeaseState[] = []
      const stop = new AbortController()
      const watching = store.watch(lease, (state) => states.push(state), stop.signal)
      const heard = async (holder: string | undefined, more = (_: LeaseState) => true): Promise<void> => {
        for (let waits = 0; waits < 6000; waits++) {
          const last = states.at(-1)
          if (last && last.holder === holder && more(last)) return
          await sleep(10)
        }
        assert.fail(`received only ${JSON.stringify(states)}`)
      }
      await heard(undefined)
      const other = await open()
      const { fence } = await other.acquire(ask(lease, 'a'))
      await heard('a', (state) => state.fence === fence && state.expiresInMs > 0)
      await other.renew({ ...ask(lease, 'a', 4 * longMs), fence })
      await heard('a', (state) => state.expiresInMs > 2 * longMs)
      await other.release({ lease, holder: 'a', signal })
      await heard(undefined)
      stop.abort()
      await watching
      const count = states.length
      await other.acquire(ask(lease, 'b'))
      await sleep(100)
      assert.equal(states.length, count, 'changes were reported after the signal aborted')
    }),
    test('keeps leases apart, whatever their names', async (store, lease) => {
      const others = [`${lease}.2`, `${lease}-2`, lease.slice(0, -1), `${lease}/Å'"%_\\ 2`, `${lease}:`]
      const allowed = others.filter((name) => store.problemOf?.(name) === undefined)
      await store.acquire(ask(lease, 'a'))
      for (const name of allowed) assert.equal((await store.acquire(ask(name, name))).holder, name)
      for (const name of allowed) assert.equal((await store.read({ lease: name, signal })).holder, name)
    }),
    recordTest('replaces a record only if it has the expected value', async (store, lease) => {
      const swap = (expected: string | undefined, value: string) => store.swapRecord({ lease, expected, value, signal })
      assert.equal(await store.readRecord({ lease, signal }), undefined)
      assert.equal(await swap('missing', 'one'), undefined)
      assert.equal(await swap(undefined, 'one'), 'one')
      assert.equal(await swap(undefined, 'two'), 'one')
      assert.equal(await swap('ONE', 'two'), 'one')
      const longest = ` {"a":'\\%_$1'} `.padEnd(MAX_RECORD_BYTES, '~')
      assert.equal(await swap('one', longest), longest)
      const other = await open()
      assert.equal(await other.readRecord?.({ lease, signal }), longest)
      assert.equal(await other.readRecord?.({ lease: `${lease}-2`, signal }), undefined)
      assert.equal(await other.swapRecord?.({ lease, expected: longest, value: 'three', signal }), 'three')
      assert.equal(await swap(longest, 'four'), 'three', 'the store compared against a cached value')
    }),
    recordTest('lets one of many concurrent swaps of a record succeed', async (store, lease) => {
      const stores = [store, await open(), await open()]
      let expected: string | undefined
      for (const round of ['create', 'replace']) {
        const values = Array.from({ length: 12 }, (_, index) => `${round}-${index}`)
        const results = await Promise.all(
          values.map((value, index) => stores[index % 3]!.swapRecord?.({ lease, expected, value, signal })),
        )
        const winners = values.filter((value, index) => results[index] === value)
        expected = await store.readRecord({ lease, signal })
        assert.deepEqual(winners, [expected])
      }
    }),
    recordTest('keeps a record and its lease independent of each other', async (store, lease) => {
      await store.swapRecord({ lease, expected: undefined, value: 'one', signal })
      assert.equal((await store.read({ lease, signal })).holder, undefined)
      const { holder, fence } = await store.acquire(ask(lease, 'a'))
      assert.equal(holder, 'a')
      const other = await open()
      assert.equal(await other.swapRecord?.({ lease, expected: 'one', value: 'two', signal }), 'two')
      const renewed = await store.renew({ ...ask(lease, 'a'), fence })
      assert.deepEqual([renewed.holder, renewed.fence], ['a', fence])
      await store.release({ lease, holder: 'a', signal })
      assert.ok((await other.acquire(ask(lease, 'b', shortestMs))).fence > fence)
      await expired(other, lease)
      assert.equal(await store.readRecord({ lease, signal }), 'two')
    }),
  ]
}
