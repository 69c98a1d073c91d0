// The cost of changing a map or a set depends on the change, not on the size. The tests count accesses to 10,000
// entries, and use the naive algorithm, which visits every entry, as the oracle.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { KvStore } from '../src/store/kv-store.ts'
import { asUnixMs } from '../src/types/system.ts'
import { ChunkedMap } from '../src/values/chunked-map.ts'
import { type LastWriterMap, lastWriterMap } from '../src/values/last-writer-map.ts'
import { encodeValue, type PlainValue } from '../src/values/msgpack.ts'
import { type OrSet, orSet } from '../src/values/or-set.ts'
import { withParts } from '../src/values/part-map.ts'

type Any = LastWriterMap<PlainValue> & OrSet<PlainValue>
const kinds = [
  ['a map', lastWriterMap, (state: Any, name: string) => state.set(name, 1)],
  ['a set', orSet, (state: Any, name: string) => state.add(name)],
] as const

const SIZE = 10_000
const source = { from: 'peer', channel: 'stream' } as const
afterEach(() => vi.restoreAllMocks())

/** Counts every call of a method of an entry. */
function countAccesses(state: Any): () => number {
  const [[, part]] = state.parts.entries() as unknown as Iterable<[string, object]> & [[string, object]]
  const prototype = Object.getPrototypeOf(part) as Record<string, () => unknown>
  const methods = ['newsFor', 'with', 'removalBy', 'expiryAt', 'withoutTombstones', 'writtenAfter', 'encode'] as const
  const spies = methods.filter((name) => name in prototype).map((name) => vi.spyOn(prototype, name))
  const walks = vi.spyOn(ChunkedMap.prototype, 'entries')
  let before = 0
  return () => {
    expect((walks.mock.contexts as ChunkedMap<object>[]).filter(({ size }) => size > SIZE / 2)).toEqual([])
    const all = spies.reduce((total, { mock }) => total + mock.calls.length, 0)
    const looks = all - before
    before = all
    return looks
  }
}

describe.each(kinds)('%s of ten thousand entries', (_, codec, edit) => {
  const type = codec as unknown as typeof lastWriterMap
  const add = edit as unknown as (state: LastWriterMap<PlainValue>, name: string) => LastWriterMap<PlainValue>

  async function filled() {
    const store = new KvStore({ writer: 'me' })
    const sent: Uint8Array[] = []
    store.delegate().attach({ broadcast: ({ payload }) => sent.push(payload), memberCount: () => 2 })
    // Cover a key that was deleted and written again, with some entries removed.
    await store.update('key', type, (state) => add(state, 'first'))
    await store.delete('key')
    await store.update('key', type, (state) => {
      let next = state
      for (let at = 0; at < SIZE; at++) next = add(next, `entry ${at}`)
      return next
    })
    for (let at = 0; at < 50; at++) await store.update('key', type, (state) => state.delete(`entry ${at}`))
    store.snapshot()
    return { store, sent }
  }

  it('is changed, sent, encoded and merged without visiting unchanged entries', async () => {
    const { store, sent } = await filled()
    const other = new KvStore()
    other.delegate().mergeRemoteState(store.delegate().localState(false), false, source)
    await other.idle()
    const looks = countAccesses(store.get('key', type) as Any)
    for (const name of ['one more', 'another one']) {
      await store.update('key', type, (state) => add(state, name))
      expect(looks()).toBeLessThan(50)
      expect(sent.at(-1)!.length).toBeLessThan(200)
      other.delegate().onMessage(sent.at(-1)!, source)
      await other.idle()
      expect(looks()).toBeLessThan(50)
      expect(other.get('key', type)!.has(name)).toBe(true)
    }
    await store.update('key', type, (state) => state.delete('one more'))
    expect(looks()).toBeLessThan(50)
    store.delegate().localState(false)
    expect(looks()).toBeLessThan(200)
    expect(store.get('key', type)!.size).toBe(SIZE - 50 + 1)
  })
})

describe('the incremental algorithm for large maps and sets', () => {
  const name = fc.nat(200).map((at) => `n${at}`)
  const names = fc.array(name, { maxLength: 60 })

  it.each(kinds)('gives the same result as the naive one for %s', async (_, codec, edit) => {
    const type = codec as unknown as typeof lastWriterMap
    const add = edit as unknown as (state: LastWriterMap<PlainValue>, name: string) => LastWriterMap<PlainValue>
    const step = fc.record({ added: names, removed: names, isStale: fc.boolean() })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
        let [state, earlier] = [type.empty(), type.empty()]
        for (const [index, { added, removed, isStale }] of steps.entries()) {
          const now = asUnixMs(1000 * (index + 1))
          let next = isStale ? earlier : type.dropTombstones(state, undefined).state
          for (const each of added) next = add(next, each)
          for (const each of removed) next = next.delete(each)
          // A rebuilt map shares no structure with the original, which forces a comparison of every entry.
          const plain = withParts(type.empty(), [...next.parts.entries()] as never) as typeof next
          const expected = type.replace(state, plain, now, 'me')
          const fast = type.replace(state, next, now, 'me')
          expect(type.toJson(fast.state)).toEqual(type.toJson(expected.state))
          expect(fast.change && type.toJson(fast.change)).toEqual(expected.change && type.toJson(expected.change))
          earlier = type.dropTombstones(state, undefined).state
          state = fast.state
          const items = Array.from(state.parts.entries(), (entry) =>
            type.encode(withParts(type.empty(), [entry] as never)).subarray(1),
          )
          const header = encodeValue(items.map(() => null)).subarray(0, -items.length || undefined)
          expect(Buffer.from(type.encode(state))).toEqual(Buffer.concat([header, ...items]))
          expect(type.toJson(type.decode(type.encode(state)))).toEqual(type.toJson(state))
          const shown = [...type.dropTombstones(state, undefined).state.parts.entries()].map(([each]) => each)
          const visible = [...state.parts.entries()].filter(([, part]) => part.isVisible).map(([each]) => each)
          expect(shown.sort()).toEqual(visible.sort())
        }
      }),
      { numRuns: runs(100) },
    )
  })
})
