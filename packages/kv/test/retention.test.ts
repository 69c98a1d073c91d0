// Tests which option determines the retention of tombstones inside a value.
import { describe, expect, it } from 'vitest'
import { KvStore } from '../src/store/kv-store.ts'
import type { KvStoreOptions } from '../src/types/options.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { counter } from '../src/values/counter.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { VirtualSystem } from './virtual-system.ts'

const MINUTE = 60_000
const DAY = 24 * 60 * MINUTE

/** A type without `writtenAfter`, like a ring. */
const { writtenAfter: _, ...undated } = { ...lastWriterMap, codecId: 'undated' }

/** Whether a store keeps a tombstone that arrives at this age. */
async function keeps(options: KvStoreOptions, type: AnyValueType, state: unknown, ageMs: number): Promise<boolean> {
  const system = new VirtualSystem()
  const writer = new KvStore({ system, types: [undated], leftIngestersTimeoutMs: 0, obsoleteEntriesTimeoutMs: 0 })
  await writer.update('k', type, () => state)
  await writer.update('k', type, () => type.empty())
  const removed = writer.entry('k')!.state
  await system.advance(ageMs)
  const store = new KvStore({ system, types: [undated], ...options })
  await store.mergeIn('k', type, removed)
  // Readers do not see a key that has only tombstones.
  return store.metrics().storeCount > 0
}

describe.each<[string, AnyValueType, unknown]>([
  ['map.delete', lastWriterMap, lastWriterMap.empty().set('x', 1)],
  ['orSet.delete', orSet, orSet.empty().add('x')],
  ['counter.clear', counter, counter.empty().add(1)],
  ['register.clear', register, register.empty().set(1)],
])('the tombstone of %s', (_name, type, state) => {
  it.each<[KvStoreOptions, number]>([
    [{}, 5 * MINUTE],
    [{ obsoleteEntriesTimeoutMs: DAY }, DAY],
    [{ obsoleteEntriesTimeoutMs: MINUTE }, MINUTE],
    [{ leftIngestersTimeoutMs: MINUTE }, 5 * MINUTE],
    [{ leftIngestersTimeoutMs: DAY }, DAY],
    [{ leftIngestersTimeoutMs: DAY, obsoleteEntriesTimeoutMs: 2 * DAY }, 2 * DAY],
  ])('with %j is kept for %i ms', async (options, keptMs) => {
    expect(await keeps(options, type, state, keptMs - 1000)).toBe(true)
    expect(await keeps(options, type, state, keptMs + 1000)).toBe(false)
  })

  it.each([{ obsoleteEntriesTimeoutMs: 0 }, { leftIngestersTimeoutMs: 0 }])(
    'with %j is kept forever',
    async (options) => {
      expect(await keeps(options, type, state, 400 * DAY)).toBe(true)
    },
  )
})

it('the tombstones of dskit’s types follow leftIngestersTimeoutMs alone', async () => {
  const options = { leftIngestersTimeoutMs: MINUTE, obsoleteEntriesTimeoutMs: DAY }
  const state = lastWriterMap.empty().set('x', 1)
  expect(await keeps(options, undated, state, MINUTE - 1000)).toBe(true)
  expect(await keeps(options, undated, state, MINUTE + 1000)).toBe(false)
})
