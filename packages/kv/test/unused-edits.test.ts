// An update that discards the result of an edit is rejected, and one that decides to change nothing is not.
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import type { KvStore } from '../src/store/kv-store.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { type Counter, counter } from '../src/values/counter.ts'
import { type LastWriterMap, lastWriterMap } from '../src/values/last-writer-map.ts'
import { type OrSet, orSet } from '../src/values/or-set.ts'
import { type Register, register } from '../src/values/register.ts'
import { Stores } from './stores.ts'

type AnyMap = LastWriterMap<unknown>
const map: AnyValueType = lastWriterMap
const discarded = { code: 'VALUE_INVALID', message: expect.stringContaining('discarded the result') }

const contents = new Map<AnyValueType, unknown>([
  [register, register.empty().set(1)],
  [lastWriterMap, lastWriterMap.empty().set('old', 1)],
  [orSet, orSet.empty().add('old')],
  [counter, counter.empty().add(1)],
])

/** Runs `act` on a store in which 'k' holds a value of the type. */
async function on<Result>(type: AnyValueType, act: (store: KvStore) => Promise<Result>): Promise<Result> {
  const store = new Stores().start('a')
  await store.mergeIn('k', type, contents.get(type))
  return act(store)
}

describe.each<[string, AnyValueType, (state: never) => unknown]>([
  ['register.set', register, (r: Register<number>) => r.set(2)],
  ['register.clear', register, (r: Register<number>) => r.clear()],
  ['map.set', lastWriterMap, (m: AnyMap) => m.set('a', 1).set('b', 2)],
  ['map.delete', lastWriterMap, (m: AnyMap) => m.delete('old')],
  ['set.add', orSet, (s: OrSet<string>) => s.add('a').add('b')],
  ['set.delete', orSet, (s: OrSet<string>) => s.delete('old')],
  ['counter.add', counter, (c: Counter) => c.add(1).add(2)],
  ['counter.clear', counter, (c: Counter) => c.clear()],
])('the result of %s', (_, type, edit) => {
  const discard = (state: unknown): unknown => {
    edit(state as never)
    return state
  }
  const later = (fn: (state: never) => unknown) => (state: unknown) => Promise.resolve(state as never).then(fn)

  it('fails an update that returns its argument instead, synchronously or asynchronously', async () => {
    const awaited = async (state: unknown) => {
      await edit(state as never)
      return state
    }
    const printed = (state: unknown) => inspect(edit(state as never)) && state
    for (const fn of [discard, later(discard), awaited, printed])
      await expect(on(type, (store) => store.update('k', type, fn))).rejects.toMatchObject(discarded)
  })

  it('fails an update or a cas that returns nothing', async () => {
    const fn = (state: unknown): undefined => void edit(state as never)
    await expect(on(type, (store) => store.update('k', type, fn))).rejects.toMatchObject(discarded)
    await expect(on(type, (store) => store.cas('k', type, fn))).rejects.toMatchObject({ cause: discarded })
  })

  it('is stored when it is returned', async () => {
    for (const fn of [(state: unknown) => edit(state as never), later(edit)])
      expect(await on(type, (store) => store.update('k', type, fn))).toMatchObject({ changed: true })
  })
})

it.each([
  ['the argument', (m: AnyMap) => m],
  ['empty()', (): AnyMap => lastWriterMap.empty()],
])('a discarded edit of %s fails an update that returns another one', async (_, start) => {
  const fn = (m: AnyMap): AnyMap => {
    start(m).set('a', 1)
    return start(m).set('b', 2)
  }
  await on(map, async (store) => {
    await expect(store.update('k', map, fn)).rejects.toMatchObject(discarded)
    expect([...store.get('k', lastWriterMap)!]).toEqual([['old', 1]])
  })
})

describe('an update succeeds', () => {
  const unlessTooMany = (c: Counter): Counter => {
    const next = c.add(1)
    return next.value > 1 ? c : next
  }
  const unlessTooLarge = (m: AnyMap): AnyMap => {
    const next = m.set('a', 1)
    return next.size > 1 ? m : next
  }

  it.each<[string, AnyValueType, (state: never) => unknown]>([
    ['returning the input', map, (m: AnyMap) => m],
    ['setting the same value', map, (m: AnyMap) => m.set('old', 1)],
    ['deleting what is not there', orSet, (s: OrSet<string>) => s.delete('none')],
    ['adding 0', counter, (c: Counter) => c.add(0)],
    ['deciding against a count', counter, unlessTooMany],
    ['deciding against an entry', map, unlessTooLarge],
  ])('for %s', async (_, type, fn) => {
    const unchanged = (store: KvStore) =>
      expect(store.update('k', type, (state) => fn(state as never))).resolves.toMatchObject({ changed: false })
    await on(type, unchanged)
  })

  it('for a custom type that holds a counter in its state', async () => {
    const boxed: AnyValueType = {
      ...counter,
      codecId: 'boxed',
      empty: () => counter.empty(),
      merge: (state, incoming, wallNow, writer) => counter.merge(state, incoming.box, wallNow, writer),
    }
    const act = (store: KvStore) => {
      store.declare(boxed)
      return store.update('other', boxed, (c: Counter) => ({ box: c.add(1) }) as never)
    }
    expect(await on(counter, act)).toMatchObject({ changed: true })
  })

  it('for an edit made by a concurrent update of the same value', async () => {
    const slowly = async (m: AnyMap): Promise<AnyMap> => {
      await null
      const next = m.set('a', 1)
      for (let turn = 0; turn < 10; turn++) await null
      return next
    }
    const both = (store: KvStore) =>
      Promise.all([store.update('k', map, async (m) => m), store.update('k', map, slowly)])
    expect(await on(map, both)).toMatchObject([{ changed: false }, { changed: true }])
  })

  it.each([0, 1])(
    'for an edit that could belong to either of two suspended updates, made by number %i',
    async (editor) => {
      const update = (store: KvStore, index: number) =>
        store.update('k', counter, async (c) => {
          await null
          const next = index === editor ? c.add(1) : c
          for (let turn = 0; turn < (index === editor ? 20 : 5); turn++) await null
          return next
        })
      const results = await on(counter, (store) => Promise.all([update(store, 0), update(store, 1)]))
      expect(results[editor]!.value.value).toBe(2)
    },
  )
})
