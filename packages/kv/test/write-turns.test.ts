// A program that writes in a loop must not keep its member from answering probes.
import { describe, expect, it } from 'vitest'
import { KvStore } from '../src/store/kv-store.ts'
import { WRITE_TURN_MS } from '../src/store/write-turns.ts'
import { counter } from '../src/values/counter.ts'
import { VirtualSystem } from './virtual-system.ts'

/** Runs pending microtasks without running I/O callbacks. */
async function microtasks(): Promise<void> {
  for (let i = 0; i < 5_000; i++) await Promise.resolve()
}

const ways: Record<string, (store: KvStore, index: number) => Promise<unknown>> = {
  update: (store) => store.update('k', counter, (count) => count.add(1)),
  cas: (store) => store.cas('k', counter, (count) => (count ?? counter.empty()).add(1)),
  mergeIn: (store, index) => store.mergeIn(`k${index}`, counter, counter.empty().add(1)),
  delete: (store) => store.delete('k'),
  'an update that fails': (store) =>
    store
      .update('k', counter, () => {
        throw new Error('no')
      })
      .catch(() => {}),
}

describe('a loop of writes', () => {
  it.each(Object.entries(ways))('yields to I/O every few milliseconds: %s', async (_, write) => {
    const system = new VirtualSystem()
    const store = new KvStore({ system })
    // Each write reads the clock, which advances the time.
    system.costPerClockReadMs = 0.1
    let count = 0
    const loop = (async () => {
      for (; count < 1_000; count++) await write(store, count)
    })()
    await microtasks()
    for (let turn = 0; turn < 3; turn++) {
      const before = { count, now: system.now() }
      await microtasks()
      expect(count).toBe(before.count)
      system.io()
      await microtasks()
      expect(count).toBeGreaterThan(before.count)
      expect(system.now() - before.now).toBeLessThan(2 * WRITE_TURN_MS)
    }
    while (count < 1_000) await system.settle()
    await loop
  })

  it('is not delayed while it stays within the time budget', async () => {
    const system = new VirtualSystem()
    const store = new KvStore({ system })
    let count = 0
    const writes = (async () => {
      for (; count < 100; count++) await store.update('k', counter, (state) => state.add(1))
    })()
    await microtasks()
    expect(count).toBe(100)
    await writes
  })
})
