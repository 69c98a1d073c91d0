// A value that readers would reject is rejected on write, with the limit in the message, so that no accepted write is
// lost.
import { MAX_VALUE_FIELDS } from '@hearsay/encoding/internal'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { KvStore } from '../src/store/kv-store.ts'
import { asUnixMs } from '../src/types/system.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { decodeValue, MAX_VALUE_ITEMS, type PlainValue } from '../src/values/msgpack.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'

const source = { from: 'peer', channel: 'stream' } as const
const limit = new RegExp(`${MAX_VALUE_ITEMS}`)

/** Returns a new store that has merged the full state of `from`. */
async function received(from: KvStore): Promise<KvStore> {
  const to = new KvStore()
  to.delegate().mergeRemoteState(from.delegate().localState(true), true, source)
  await to.idle()
  return to
}

describe('a value with more items than the decoder accepts', () => {
  const all = <T>(part: T) => Object.fromEntries(Array.from({ length: 210_000 }, (_, at) => [`name ${at}`, part]))

  it('is rejected in a map, which stays unchanged', async () => {
    const store = new KvStore()
    await store.update('k', lastWriterMap, (map) => map.set('first', 1))
    const fill = store.update('k', lastWriterMap, () => lastWriterMap.fromJson({ entries: all({ value: 1 }) }))
    await expect(fill).rejects.toMatchObject({ code: 'VALUE_INVALID', message: expect.stringMatching(limit) })
    expect((await received(store)).get('k', lastWriterMap)?.size).toBe(1)
  })

  it('is rejected in a set', async () => {
    const store = new KvStore()
    const fill = store.update('k', orSet, () => orSet.fromJson({ elements: all({}) }))
    await expect(fill).rejects.toMatchObject({ code: 'VALUE_INVALID', message: expect.stringMatching(limit) })
    expect(store.keys()).toEqual([])
  })

  it('is rejected in a register', () => {
    const list = new Array<number>(MAX_VALUE_FIELDS + 1).fill(1)
    expect(() => register.empty().set(list)).toThrow(`more than ${MAX_VALUE_FIELDS} properties and array elements`)
    expect(() => register.empty().set(list.slice(1))).not.toThrow()
  })

  it('is detected without encoding, because maps and sets count their items', async () => {
    const edits = fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c'), fc.constantFrom('add', 'remove', 'ttl')))
    const counts = (type: AnyValueType, change: (state: never, name: string, how: string) => unknown) =>
      fc.property(edits, (steps) => {
        let state = type.empty()
        for (const [at, [name, how]] of steps.entries()) {
          const next = change(state as never, name, how)
          state = type.replace(state, next, asUnixMs(1e12 + at), `writer ${at % 2}`).state
          expect(state.itemCount + 1).toBe(itemsOf(decodeValue(type.encode(state))))
        }
      })
    const elementOf = (name: string): PlainValue => ({ b: { x: 1, y: 2 }, c: { y: 2, x: 1 } })[name] ?? name
    const ttl = (how: string) => (how === 'ttl' ? { ttlMs: 1e6 } : {})
    await fc.assert(
      counts(lastWriterMap, (map: ReturnType<typeof lastWriterMap.empty>, name, how) =>
        how === 'remove' ? map.delete(name) : map.set(name, 1, ttl(how)),
      ),
    )
    await fc.assert(
      counts(orSet, (set: ReturnType<typeof orSet.empty>, name, how) =>
        how === 'remove' ? set.delete(elementOf(name)) : set.add(elementOf(name), ttl(how)),
      ),
    )
  })
})

const itemsOf = (value: PlainValue): number =>
  Array.isArray(value) ? value.reduce((total: number, item: PlainValue) => total + itemsOf(item), 1) : 1
