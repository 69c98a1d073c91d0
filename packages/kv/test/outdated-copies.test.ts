// A value that was read cannot be edited, and storing it again never removes later writes.
import { describe, expect, it } from 'vitest'
import { counter, defineKey, type KvStore, lastWriterMap, MultiClient, orSet, register } from '../src/index.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { Stores } from './stores.ts'

// biome-ignore lint/suspicious/noExplicitAny: one table for the states of every type
type Any = any

const invalid = (text: string) =>
  expect.objectContaining({ code: 'VALUE_INVALID', message: expect.stringContaining(text) })

describe.each<[string, AnyValueType, (state: Any, name: string) => Any]>([
  ['a map', lastWriterMap, (map, name) => map.set(name, 1)],
  ['a set', orSet, (set, name) => set.add(name)],
  ['a counter', counter, (count) => count.add(1)],
  ['a register', register, (state, name) => state.set(name)],
])('%s', (_, type, add) => {
  const keyOf = (store: KvStore): Any => store.key(defineKey('k', { type: type as never }))

  it.each<[string, (store: KvStore) => Any]>([
    ['key.get()', (store) => keyOf(store).get()],
    ['kv.get()', (store) => store.get('k')],
    ['kv.entry()', (store) => store.entry('k')!.state],
    ['a missing key', (store) => store.key(defineKey('none', { type: type as never })).get()],
    ['key.watch()', async (store) => (await keyOf(store).watch().next()).value],
    ['the result of an update', async (store) => (await keyOf(store).update((state: Any) => state)).value],
    [
      'a change',
      async (store) => {
        const changes = store.watch('k')
        await store.delete('k')
        return (await changes.next()).value.value
      },
    ],
    [
      'an update that has ended',
      async (store) => {
        let kept: Any
        await store.update('k', type, (state) => (kept = state))
        return kept
      },
    ],
  ])('from %s cannot be edited', async (_, read) => {
    const store = new Stores().start('a')
    await store.update('k', type, (state) => add(state, 'old'))
    const copy = await read(store)
    expect(() => add(copy, 'new')).toThrow(invalid('cannot be edited'))
    await expect(store.update('k', type, () => add(copy, 'new'))).rejects.toEqual(invalid('cannot be edited'))
  })

  it('is not replaced by an edit of the argument of another key', async () => {
    const store = new Stores().start('a')
    const nested = store.update('other', type, async (other) => {
      await store.update('k', type, () => add(other, 'new'))
      return other
    })
    await expect(nested).rejects.toEqual(invalid('another call'))
  })

  it('is not emptied by a copy that was read before its first write', async () => {
    const key = keyOf(new Stores().start('a'))
    const copy = key.get()
    const { value } = await key.update((state: Any) => add(state, 'new'))
    await expect(key.update(() => copy)).rejects.toEqual(invalid('kv.mergeIn'))
    expect(key.get()).toBe(value)
  })

  it('is restored after its deletion by returning a saved value', async () => {
    const key = keyOf(new Stores().start('a'))
    const { value: saved } = await key.update((state: Any) => add(state, 'old'))
    await key.delete()
    await key.update(() => saved)
    expect(JSON.stringify(key.get())).toBe(JSON.stringify(saved))
  })

  if (type !== register)
    it('keeps the later writes of others when a saved value or its JSON form is returned', async () => {
      const stores = new Stores()
      const [a, b] = [stores.start('a'), stores.start('b')]
      const { value: saved } = await a.update('k', type, (state) => add(state, 'old'))
      await b.update('k', type, (state) => add(state, 'later'))
      await stores.exchange(a, b)
      for (const copy of [saved, type.fromJson(type.toJson(saved))]) {
        await expect(a.update('k', type, () => copy)).rejects.toEqual(invalid('kv.mergeIn'))
        await expect(a.cas('k', type, () => copy)).rejects.toMatchObject({ cause: invalid('kv.mergeIn') })
      }
      const stored = keyOf(a).get()
      expect(stored.size ?? stored.value).toBe(2)
    })
})

it('a mirror gets the removal of an entry', async () => {
  const stores = new Stores()
  const [a, b] = [stores.start('a'), stores.start('b')]
  const client = new MultiClient({ stores: { a, b }, primary: 'a', mirror: true })
  await client.update('k', lastWriterMap, (map) => map.set('x', 1).set('y', 2))
  await client.update('k', lastWriterMap, (map) => map.delete('x'))
  expect([...b.get('k', lastWriterMap)!]).toEqual([['y', 2]])
})

it('the type of a value that was read has no edits, and can be passed as a state', () => {
  const map = new Stores()
    .start('a')
    .key(defineKey('k', { type: lastWriterMap }))
    .get()
  // @ts-expect-error: only the argument of an update can be edited
  expect(() => map.set('a', 1)).toThrow()
  expect(lastWriterMap.toJson(map)).toEqual({ entries: {} })
})
