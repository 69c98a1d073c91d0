// A call that changes nothing has no effect, through every entry point and whatever state its key is in.
import { describe, expect, it } from 'vitest'
import { defineKey, type KvStore, MultiClient, prefixed, register } from '../src/index.ts'
import { Stores } from './stores.ts'

const TTL_MS = 60_000
const withDefault = {
  '~standard': {
    version: 1,
    vendor: 'test',
    validate: (value: unknown) => ({ value: typeof value === 'object' ? { n: 0, ...value } : value }),
  },
} as const
const plain = (store: KvStore) => store.key(defineKey('app/k'))
const validated = (store: KvStore) => store.key(defineKey('app/k', { value: withDefault }))
const same = <T>(value: T): T => value

const states: Record<string, (store: KvStore) => Promise<unknown>> = {
  absent: async () => {},
  permanent: (store) => plain(store).set({ a: 1 }),
  'an expiring number': (store) => plain(store).set(1, { ttlMs: TTL_MS }),
  'an expiring object': (store) =>
    plain(store).set({ a: [5n, -0, new Date(1), Buffer.of(1)], 2: '\ud83d' }, { ttlMs: TTL_MS }),
  expired: (store) => plain(store).set(1, { ttlMs: 5 }),
  deleted: (store) =>
    plain(store)
      .set(1)
      .then(() => plain(store).delete()),
  cleared: (store) =>
    plain(store)
      .set(1)
      .then(() => store.update('app/k', register, (state) => state.clear())),
}

async function setUp(state: string) {
  const stores = new Stores()
  const store = stores.start('a')
  await states[state]!(store)
  await stores.system.advance(1000)
  return { stores, store }
}

async function expectNoEffect(store: KvStore, call: (store: KvStore) => Promise<{ changed: boolean }>) {
  const before = store.snapshot()
  const changes: unknown[] = []
  store.on('change', (change) => changes.push(change))
  expect((await call(store)).changed).toBe(false)
  expect([store.snapshot(), changes]).toEqual([before, []])
}

describe.each(Object.keys(states))('a key that is %s', (state) => {
  const multi = (store: KvStore) =>
    new MultiClient({ stores: { store, other: prefixed(store, 'mirror/') }, primary: 'store', mirror: true })

  it.each(
    Object.entries<(store: KvStore) => Promise<{ changed: boolean }>>({
      'key.update': (store) => plain(store).update(same),
      'an async key.update': (store) => plain(store).update(async (value) => value, { attempts: 1 }),
      'key.update with a schema': (store) => validated(store).update(same),
      'kv.update': (store) => store.update('app/k', register, same),
      'a key with a type': (store) => store.key(defineKey('app/k', { type: register })).update(same),
      prefixed: (store) => prefixed(store, 'app/').update('k', register, same),
      MultiClient: (store) => multi(store).update('app/k', register, same),
      mergeIn: (store) => store.mergeIn('app/k', register, store.get('app/k', register) ?? register.empty()),
    }),
  )('is not written when its own value is returned to %s', async (_, call) => {
    await expectNoEffect((await setUp(state)).store, call)
  })
})

describe('key.update', () => {
  it.each(['absent', 'expired', 'deleted', 'cleared'])('with ttlMs does not create a key that is %s', async (state) => {
    await expectNoEffect((await setUp(state)).store, (store) => plain(store).update(same, { ttlMs: TTL_MS }))
  })

  it.each([
    ['keeps the deadline with a new value', (n: unknown) => Number(n) + 1, {}, undefined],
    ['keeps the deadline with an equal constant', () => 1, {}, undefined],
    ['renews the TTL of its argument with ttlMs', same, { ttlMs: TTL_MS }, 1],
    ['keeps the TTL of its argument without ttlMs', same, {}, undefined],
  ])('%s', async (_, fn, options, afterFirstDeadline) => {
    const { stores, store } = await setUp('an expiring number')
    await plain(store).update(fn, options)
    await stores.system.advance(TTL_MS - 500)
    expect(plain(store).get()).toBe(afterFirstDeadline)
  })

  it('stores a schema’s output that was changed in place', async () => {
    const { store } = await setUp('permanent')
    await validated(store).update((value) => Object.assign(value as object, { n: 1 }))
    expect(plain(store).get()).toEqual({ a: 1, n: 1 })
  })

  it.each<(value: { a?: number; b?: number }) => unknown>([
    (value) => value.a!++,
    (value) => delete value.a,
    async (value) => value.a!++,
  ])('says to return the changed value instead of the result of %s', async (fn) => {
    const { store } = await setUp('permanent')
    for (const options of [{}, { ttlMs: TTL_MS }])
      await expect(plain(store).update(fn as never, options)).rejects.toThrow('Return the changed value')
    expect(plain(store).get()).toEqual({ a: 1 })
  })

  it('rejects the result of push and pop, and stores another kind of value if the argument is unchanged', async () => {
    const key = (await setUp('absent')).store.key(defineKey('list'))
    await key.set([{ id: 1 }])
    await expect(key.update((list) => (list as unknown[]).push(2))).rejects.toThrow('returned a primitive')
    await expect(key.update((list) => (list as unknown[]).pop())).rejects.toThrow('what it removed')
    await key.update((list) => ({ list }))
    expect(key.get()).toEqual({ list: [{ id: 1 }] })
  })

  it.each([new TypeError('the account is read only'), new (class extends TypeError {})('not extensible')])(
    "rejects with the application's own error: %s",
    async (error) => {
      const { store } = await setUp('permanent')
      await expect(plain(store).update(() => Promise.reject(error))).rejects.toBe(error)
    },
  )

  it('passes a copy that shares no part with what get() returns', async () => {
    const key = (await setUp('absent')).store.key(defineKey<{ id: number }[]>('list'))
    await key.set([{ id: 1 }, { id: 2 }])
    const [first] = key.get()!
    await key.update((list = []) => {
      expect(list).not.toContain(first)
      return list.filter((item) => item.id !== first!.id)
    })
    expect(key.get()).toEqual([{ id: 2 }])
  })

  it('points to delete() if its function returns undefined for a value', async () => {
    const { store } = await setUp('permanent')
    await expect(plain(store).update(() => undefined)).rejects.toMatchObject({
      code: 'VALUE_INVALID',
      message: expect.stringContaining('call delete()'),
    })
  })
})

it('deleting an expired key removes it from a member whose clock is slower', async () => {
  const [fast, slow] = [new Stores(), new Stores()]
  const [a, b] = [fast.start('a'), slow.start('b')]
  await plain(a).set(1, { ttlMs: TTL_MS })
  await slow.send(a, b)
  await fast.system.advance(TTL_MS + 1)
  expect([plain(a).get(), plain(b).get()]).toEqual([undefined, 1])
  await plain(a).delete()
  await slow.send(a, b)
  expect(plain(b).get()).toBeUndefined()
})
