// A write that is computed from an expiring value keeps its deadline, on whichever member it is made.
import { expect, it } from 'vitest'
import { counter, defineKey, type KvStore, type LastWriterMap, lastWriterMap, orSet, register } from '../src/index.ts'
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
const incrementAll =
  (entriesOf: (map: LastWriterMap<number>) => Iterable<readonly [string, number]>): Write =>
  (store) =>
    map(store).update((m) => {
      for (const [name, value] of entriesOf(m)) m = m.set(name, value + 1)
      return m
    })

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
  ['an entry in a for-of loop', setEntry, incrementAll((m) => m), '{"a":2}', true],
  ['an entry from entries()', setEntry, incrementAll((m) => m.entries()), '{"a":2}', true],
  ['an entry from a native copy', setEntry, incrementAll((m) => new Map(m)), '{"a":2}', true],
  [
    'an entry that is only looked up and printed',
    setEntry,
    (store) => map(store).update((m) => (m.has('a') && `${m}` ? m.set('a', 2) : m)),
    '{"a":2}',
    false,
  ],
  [
    'an element in a loop',
    addElement,
    (store) => set(store).update((s) => [...s].reduce((next, value) => next.add(value).add(value), s)),
    '[1]',
    true,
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
