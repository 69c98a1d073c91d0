// The function of an update runs once unless another write interferes, so its caller sees the run that was stored.
import { describe, expect, it, vi } from 'vitest'
import { defineKey, type KvStore, lastWriterMap, MultiClient, orSet, prefixed, register } from '../src/index.ts'
import { Stores } from './stores.ts'

type Claim = { owner: string }
type Choose = (current: Claim | undefined) => Claim

const claims = lastWriterMap<Claim>()
const anySchema = { '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) } } as const

describe.each<[string, (store: KvStore, choose: Choose) => Promise<unknown>]>([
  ['key.update', (store, choose) => store.key(defineKey<Claim>('k')).update(choose)],
  ['an async key.update', (store, choose) => store.key(defineKey<Claim>('k')).update(async (claim) => choose(claim))],
  ['a schema', (store, choose) => store.key(defineKey('k', { value: anySchema })).update((v) => choose(v as Claim))],
  ['a register', (store, choose) => store.update('k', register<Claim>(), (state) => state.set(choose(state.value)))],
  ['a map', (store, choose) => store.update('k', claims, (map) => map.set('a', choose(map.get('a'))))],
  ['a set', (store, choose) => store.update('k', orSet<Claim>(), (set) => set.add(choose([...set][0])))],
  ['cas', (store, choose) => store.cas('k', claims, (map = claims.empty()) => map.set('a', choose(map.get('a'))))],
  ['a prefix', (store, choose) => prefixed(store, 'p/').update('k', claims, (m) => m.set('a', choose(m.get('a'))))],
  [
    'a mirror',
    (a, choose) =>
      new MultiClient({ stores: { a, b: new Stores().start('b') }, primary: 'a', mirror: true }).update(
        'k',
        claims,
        (map) => map.set('a', choose(map.get('a'))),
      ),
  ],
])('with %s', (_, update) => {
  it('a function that keeps the stored object runs once', async () => {
    const store = new Stores().start('a')
    const seen: unknown[] = []
    for (const owner of ['first', 'second'])
      await update(store, (claim) => {
        seen.push(claim?.owner)
        return claim ?? { owner }
      })
    expect(seen).toEqual([undefined, 'first'])
  })
})

it('the id that a function picks beside an unchanged entry is the one that is stored', async () => {
  const key = new Stores().start('a').key(defineKey('k', { type: claims }))
  await key.update((map) => map.set('kept', { owner: 'a' }))
  let id = 0
  await key.update((map) => map.set('kept', map.get('kept')!).set(`job ${++id}`, { owner: 'a' }))
  expect([...key.get()].map(([name]) => name)).toEqual([`job ${id}`, 'kept'])
})

it('a retry gets a new copy, without the changes of the attempt that conflicted', async () => {
  const store = new Stores().start('a')
  const key = store.key(defineKey('k', { default: { list: [] as number[] } }))
  const map = store.key(defineKey('m', { type: lastWriterMap<number[]>() }))
  await map.update((lists) => lists.set('a', []))
  let runs = 0
  const results = await Promise.all(
    [1, 2].flatMap((item) => [
      key.update(async (value) => {
        runs++
        value.list.push(item)
        return value
      }),
      map.update(async (lists) => {
        runs++
        lists.get('a')!.push(item)
        return lists.set('a', lists.get('a')!)
      }),
    ]),
  )
  expect([key.get().list, map.get().get('a')]).toEqual([
    [1, 2],
    [1, 2],
  ])
  expect([results.map(({ attempts }) => attempts), runs]).toEqual([[1, 1, 2, 2], 6])
})

it('an unchanged copy writes nothing, even if its value was converted when it was stored', async () => {
  const store = new Stores().start('a')
  const [key, map] = [store.key(defineKey('k')), store.key(defineKey('m', { type: lastWriterMap<unknown>() }))]
  await key.set({ n: 5n })
  await map.update((entries) => entries.set('a', { n: 5n }))
  const before = store.snapshot()
  expect(await key.update((value) => value)).toMatchObject({ changed: false })
  expect(await map.update((entries) => (entries.get('a') ? entries : entries.delete('a')))).toMatchObject({
    changed: false,
  })
  expect(store.snapshot()).toEqual(before)
})

it('an update of one entry neither decodes nor replaces the others', async () => {
  const key = new Stores().start('a').key(defineKey('k', { type: claims }))
  await key.update((map) => map.set('a', { owner: 'a' }).set('other', { owner: 'a' }))
  const other = key.get().written.get('other')!
  let reads = 0
  const { bytes } = other
  Object.defineProperty(bytes, 'length', { get: () => ++reads && bytes!.byteLength })
  await key.update((map) => {
    const claim = map.get('a')!
    claim.owner = 'b'
    const next = map.set('a', claim)
    expect(reads).toBe(0)
    map.get('other')
    expect(reads).toBeGreaterThan(0)
    return next
  })
  expect(key.get().written.get('other')).toBe(other)
})

describe('a function that changes its argument', () => {
  // biome-ignore lint/suspicious/noExplicitAny: the functions are those of a JavaScript program
  type Case = [stored: unknown, fn: (value: any) => unknown, expected?: unknown]
  const settings = { users: [{ id: 1 }, { id: 2 }], limits: { a: 1 } }
  const keyWith = async (stored: unknown) => {
    const key = new Stores().start('a').key(defineKey<unknown>('k'))
    await key.set(stored)
    return key
  }

  it.each<Case>([
    [['a', 'b', 'c'], (list) => list.splice(1, 1)],
    [['a', 'b', 'c'], (list) => list.splice(1, 0, 'x')],
    [settings, (value) => value.users.splice(1, 1)],
    [settings, (value) => value.users.pop()],
    [settings, (value) => value.users.reverse()],
    [settings, (value) => Object.assign(value.limits, { a: 2 })],
    [settings, (value) => (value.limits = { a: 2 })],
    [settings, (value) => (value.limits = { a: 1 })],
    [settings, (value) => value.users.sort()],
    [{ users: [1] }, (value) => value.users.reverse()],
    [['a'], (list) => list.splice(5, 1)],
    [[{ id: 1 }], (list) => list.splice(0, 1)[0]],
    [[{ id: 1 }], (list) => list.shift()],
    [['a'], (list) => list.pop()],
    [['a'], (list) => list.push('b')],
  ])('must not return a piece of it: %j, %s', async (stored, fn) => {
    const key = await keyWith(stored)
    await expect(key.update(fn)).rejects.toThrow(/nothing was written.*Return the changed value/)
    expect(key.get()).toEqual(stored)
  })

  it.each<Case>([
    [[3, 1, 2], (list) => ({ sorted: list.sort() }), { sorted: [1, 2, 3] }],
    [[3, 1, 2], (list) => ({ least: list.sort()[0] }), { least: 1 }],
    [[3, 1, 2], (list) => list.sort().filter((n: number) => n > 1), [2, 3]],
    [[1, 2], (list) => list.push(3) && list.slice(-2), [2, 3]],
    [[1, 2], (list) => (list.push(3) > 2 ? [] : list), []],
    [[1, 2], (list) => list.splice(0, 1) && list.map((n: number) => n - 1), [1]],
    [[1, 1], (list) => list.splice(0, 1) && [...list], [1]],
    [[1, 2], (list) => list.splice(0, 1) && list, [2]],
    [[1, 2], (list) => [...list.splice(1)], [2]],
    [{ count: 1 }, (value) => value.count++ && { ...value }, { count: 2 }],
    [settings, (value) => ({ ...value.limits }), { a: 1 }],
  ])('may return a value that it builds: %j, %s', async (stored, fn, expected) => {
    expect((await (await keyWith(stored)).update(fn)).value).toEqual(expected)
  })

  it('gets the same copy for each read of an entry, in any order', async () => {
    const key = new Stores().start('a').key(defineKey('k', { type: lastWriterMap<number[]>() }))
    await key.update((map) => map.set('a', []).set('b', []).set('c', []))
    await key.update((map) => {
      const [b, first, second] = [map.get('b'), new Map(map), new Map(map)]
      expect(first.get('b')).toBe(b)
      for (const [name, list] of first) {
        expect(second.get(name)).toBe(list)
        expect(map.get(name)).toBe(list)
      }
      return map
    })
  })

  it('must not change a part of its copy that the last set has stored', async () => {
    const key = new Stores().start('a').key(defineKey('k', { type: lastWriterMap<{ tags: string[] }>() }))
    await key.update((map) => map.set('a', { tags: [] }))
    const update = (setsAgain: boolean) =>
      key.update((map) => {
        const value = map.get('a')!
        const next = map.set('a', { ...value })
        value.tags.push('x')
        return setsAgain ? next.set('b', { ...value }) : next
      })
    await expect(update(false)).rejects.toThrow('did not set it afterwards')
    expect(Object.fromEntries((await update(true)).value)).toEqual({ a: { tags: [] }, b: { tags: ['x'] } })
  })
})

const at = new Date(0)
const history = { previous: { list: [{ id: 1 }], count: 2, none: null, at, bytes: Uint8Array.of(1) }, big: 5n }

it.each<[fn: (value: typeof history) => unknown, expected: unknown]>([
  [(value) => value.previous, history.previous],
  [async (value) => value.previous, history.previous],
  [(value) => value.previous.list, [{ id: 1 }]],
  [(value) => value.previous.list.find(({ id }) => id === 1), { id: 1 }],
  [(value) => value.previous.list.toSorted()[0], { id: 1 }],
  [(value) => value.previous.at, at],
  [(value) => value.previous.bytes, Uint8Array.of(1)],
  [(value) => value.previous.count, 2],
  [(value) => value.previous.none, null],
])('a function may return a part of its unchanged argument: %s', async (fn, expected) => {
  const key = new Stores().start('a').key(defineKey<unknown>('k'))
  await key.set(history)
  await key.update(fn as (value: unknown) => unknown)
  expect(key.get()).toEqual(expected)
})

it('an update that iterates a map copies no bytes for each entry', async () => {
  const key = new Stores().start('a').key(defineKey('k', { type: claims }))
  const names = Array.from({ length: 1000 }, (_, index) => `e${index}`)
  await key.update((map) => names.reduce((next, name) => next.set(name, { owner: name }), map))
  using slice = vi.spyOn(Uint8Array.prototype, 'slice')
  await key.update((map) => map.set('count', { owner: String([...map].length) }))
  expect(slice.mock.calls.length).toBeLessThan(100)
})
