// A write keeps, clears or renews a deadline as its function states, on whichever member it is made.
import { expect, it } from 'vitest'
import {
  counter,
  defineKey,
  type KvStore,
  type LastWriterMap,
  lastWriterMap,
  type OrSet,
  orSet,
  register,
} from '../src/index.ts'
import { Stores } from './stores.ts'

const ttl = { ttlMs: 60_000 }
const plain = (store: KvStore) => store.key(defineKey<number>('k'))
const map = (store: KvStore) => store.key(defineKey('k', { type: lastWriterMap<number>() }))
const held = (store: KvStore) => store.key(defineKey('k', { type: register<number>() }))
const count = (store: KvStore) => store.key(defineKey('k', { type: counter }))
const set = (store: KvStore) => store.key(defineKey('k', { type: orSet<number>() }))

type Write = (store: KvStore) => Promise<unknown>
const setKey: Write = (store) => plain(store).set(1, ttl)
const setEntry: Write = (store) => map(store).update((m) => m.set('a', 1, ttl))
const addElement: Write = (store) => set(store).update((s) => s.add(1, ttl))
const editMap =
  (edit: (map: LastWriterMap<number>) => LastWriterMap<number>): Write =>
  (store) =>
    map(store).update(edit)
const editSet =
  (edit: (set: OrSet<number>) => OrSet<number>): Write =>
  (store) =>
    set(store).update(edit)

it.each<[string, first: Write, second: Write, json: string, isKept: boolean]>([
  ['key.update', setKey, (store) => plain(store).update((n) => n! + 1), '2', true],
  ['key.set', setKey, (store) => plain(store).set(2), '2', false],
  ['a register that is read', setKey, (store) => held(store).update((r) => r.set(r.value! + 1)), '2', true],
  ['a register that is only set', setKey, (store) => held(store).update((r) => r.set(2)), '2', false],
  [
    'an entry that is read',
    setEntry,
    (store) => map(store).update((m) => m.set('a', m.get('a')! + 1)),
    '{"a":2}',
    true,
  ],
  ['an entry that is only set', setEntry, (store) => map(store).update((m) => m.set('a', 2)), '{"a":2}', false],
  ['an entry that is counted with size', setEntry, editMap((m) => m.set('a', m.size + 1)), '{"a":2}', false],
  ['an entry that is serialized', setEntry, editMap((m) => m.set('a', JSON.stringify(m).length)), '{"a":7}', false],
  [
    'an entry that is read in a loop',
    setEntry,
    editMap((m) => [...m].reduce((next, [name]) => next.set(name, m.get(name)! + 1), m)),
    '{"a":2}',
    true,
  ],
  [
    'an entry that is read before a loop',
    setEntry,
    editMap((m) => m.set('a', m.get('a')! + [...m].length)),
    '{"a":2}',
    true,
  ],
  [
    'an entry that is deleted and set in a loop',
    setEntry,
    editMap((m) =>
      [...m].reduce(
        (next, [name, n]) =>
          next
            .delete(name)
            .set(name, 0)
            .set(name, n + 1),
        m,
      ),
    ),
    '{"a":2}',
    false,
  ],
  [
    'an entry that is renewed in a loop',
    setEntry,
    editMap((m) => [...m].reduce((next, [name, n]) => next.set(name, n + 1, ttl), m)),
    '{"a":2}',
    false,
  ],
  [
    'an entry that is only looked up and printed',
    setEntry,
    (store) => map(store).update((m) => (m.has('a') && `${m}` ? m.set('a', 2) : m)),
    '{"a":2}',
    false,
  ],
  [
    'an element that is counted and left alone',
    addElement,
    editSet((s) => ([...s].length > 9 || s.has(1) ? s : s.add(1))),
    '[1]',
    true,
  ],
  [
    'an element that is deleted and added in a loop',
    addElement,
    editSet((s) => [...s].reduce((next, value) => next.delete(value).add(value).add(value), s)),
    '[1]',
    false,
  ],
  [
    'an element that is renewed in a loop',
    addElement,
    editSet((s) => [...s].reduce((next, value) => next.add(value, ttl), s)),
    '[1]',
    false,
  ],
  [
    'an element that is counted with size, looked up and printed',
    addElement,
    editSet((s) => (s.size > 0 && s.has(1) && `${s}` && JSON.stringify(s) ? s.add(1) : s)),
    '[1]',
    false,
  ],
  ['an element that is only added', addElement, (store) => set(store).update((s) => s.add(1)), '[1]', false],
  [
    'a counter with a TTL',
    (store) => count(store).update((c) => c.add(5, ttl)),
    (store) => count(store).update((c) => c.add(-1)),
    '4',
    true,
  ],
  [
    'a counter with a window',
    (store) => count(store).update((c) => c.add(5, { windowMs: 60_000 })),
    (store) => count(store).update((c) => c.add(-1)),
    '4',
    true,
  ],
])('%s on another member: case %#', async (_, first, second, json, isKept) => {
  const stores = new Stores()
  const [a, b] = [stores.start('a'), stores.start('b')]
  await stores.system.advance(60_000 - (stores.system.wallNow() % 60_000))
  await first(a)
  await stores.exchange(a, b)
  await stores.system.advance(30_000)
  await second(b)
  await stores.exchange(a, b)
  await stores.system.advance(29_000)
  const reads = () => [a, b].map((store) => JSON.stringify(store.get('k')))
  expect(reads()).toEqual([json, json])
  await stores.system.advance(2000)
  expect(reads()).toEqual(isKept ? [undefined, undefined] : [json, json])
})

it.each<[string, (collection: LastWriterMap<number> | OrSet<number>) => unknown]>([
  ['spread', (all) => [...all].length],
  ['destructuring', ([first]) => first],
  ['a native copy', (all) => new Set<unknown>(all)],
  [
    'an iterator method',
    (all) => Iterator.from<unknown>('entries' in all ? all.entries() : all.values()).forEach(() => {}),
  ],
  ['several iterations', (all) => [...all, ...all]],
])('after %s, a write of an expiring entry without a stated deadline rejects', async (_, iterate) => {
  const stores = new Stores()
  const [a, b] = [stores.start('a'), stores.start('b')]
  await Promise.all([setEntry(a), addElement(b)])
  const before = [a.snapshot(), b.snapshot()]
  const rejection = (remedies: RegExp) => ({ code: 'VALUE_INVALID', message: expect.stringMatching(remedies) })
  await expect(
    map(a).update(async (m) => {
      iterate(m)
      await null
      return m.set('b', 1).set('a', 2)
    }),
  ).rejects.toMatchObject(rejection(/"a".*map\.get\(name\).*map\.delete\(name\)\.set\(name, value\).*ttlMs/))
  await expect(
    set(b).update((s) => {
      iterate(s)
      return s.has(1) ? s.add(1) : s
    }),
  ).rejects.toMatchObject(rejection(/set\.has\(value\).*set\.delete\(value\)\.add\(value\).*ttlMs/))
  expect([a.snapshot(), b.snapshot()]).toEqual(before)
})

it('a loop may prune expiring entries, rewrite permanent ones and add new ones', async () => {
  const stores = new Stores()
  const [a, b] = [stores.start('a'), stores.start('b')]
  await map(a).update((m) => m.set('pruned', 0, ttl).set('expiring', 1, ttl).set('permanent', 2))
  await set(b).update((s) => s.add(0, ttl).add(1, ttl).add(2))
  await map(a).update((m) => {
    for (const [name, n] of m) m = n === 0 ? m.delete(name) : n === 2 ? m.set(name, 3) : m
    return m.set('new', 4)
  })
  await set(b).update((s) => {
    for (const n of s) s = n === 0 ? s.delete(n) : n === 2 ? s.add(n) : s
    return s.add(4)
  })
  const reads = () => [Object.fromEntries(map(a).get()), [...set(b).get()]]
  expect(reads()).toEqual([{ expiring: 1, permanent: 3, new: 4 }, [1, 2, 4]])
  await stores.system.advance(61_000)
  expect(reads()).toEqual([{ permanent: 3, new: 4 }, [2, 4]])
})

it('an entry that an iteration has not reached becomes permanent', async () => {
  const stores = new Stores()
  const key = map(stores.start('a'))
  await key.update((m) => m.set('a', 1, ttl).set('b', 2, ttl))
  await key.update((m) => {
    const [first] = m
    return m.set('b', first![1])
  })
  await stores.system.advance(61_000)
  expect(Object.fromEntries(key.get())).toEqual({ b: 1 })
})

it('an iteration over numbers reaches them by their value', async () => {
  const key = set(new Stores().start('a'))
  await key.update((s) => s.add(-300, ttl).add(2, ttl).add(1000, ttl))
  const addAfterTwo = (value: number) => key.update((s) => (Iterator.from(s).find((n) => n === 2) ? s.add(value) : s))
  await expect(addAfterTwo(-300)).rejects.toThrow('only iterated')
  await expect(addAfterTwo(2)).rejects.toThrow('only iterated')
  await expect(addAfterTwo(1000)).resolves.toMatchObject({ changed: true })
})
