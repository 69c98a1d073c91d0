// Tests of the store wrappers `prefixed` and `MultiClient`.
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { KvStore } from '../src/store/kv-store.ts'
import type { KvChange } from '../src/store/subscribers.ts'
import { KvError } from '../src/types/errors.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { type KvClient, MultiClient, prefixed } from '../src/wrappers.ts'

const names = (client: { get: KvStore['get'] }, key: string) =>
  [...(client.get(key, lastWriterMap) ?? [])].map(([name]) => name)
const set = (client: { update: KvStore['update'] }, key: string, name: string) =>
  client.update(key, lastWriterMap, (map) => map.set(name, 1))

/** The keys that a watch reports. */
function follow(changes: AsyncIterable<KvChange>): string[] {
  const seen: string[] = []
  void (async () => {
    for await (const { key } of changes) seen.push(key)
    seen.push('end')
  })()
  return seen
}
const settle = () => new Promise((resolve) => setImmediate(resolve))

describe('the prefix of a prefixed client', () => {
  it('is added to the keys of writes, reads, lists and watches, and removed from the results', async () => {
    const store = new KvStore()
    const collectors = prefixed(store, 'collectors/')
    const [one, all] = [follow(collectors.watch('ring')), follow(collectors.watch(''))]
    const sub = follow(collectors.watch('sub/'))
    await set(collectors, 'ring', 'x')
    await collectors.cas('ring', lastWriterMap, (map) => map?.set('y', 1))
    await collectors.mergeIn('sub/set', orSet, orSet.empty().add('z'))
    await set(store, 'other', 'x')
    await settle()
    expect(store.keys()).toEqual(['collectors/ring', 'collectors/sub/set', 'other'])
    expect(collectors.keys()).toEqual(['ring', 'sub/set'])
    expect(collectors.keys('sub/')).toEqual(['sub/set'])
    expect(names(collectors, 'ring')).toEqual(['x', 'y'])
    expect(collectors.get('other')).toBeUndefined()
    await collectors.delete('ring')
    expect(store.entry('collectors/ring')?.deleted).toBe(true)
    store.close()
    await settle()
    expect(one).toEqual(['ring', 'ring', 'ring', 'end'])
    expect(all).toEqual(['ring', 'ring', 'sub/set', 'ring', 'end'])
    expect(sub).toEqual(['sub/set', 'end'])
  })
})

describe('an invalid key', () => {
  it.each([undefined, null, '', 5, {}])(
    'is rejected by writes, and by reads unless it is empty, with or without a prefix: %j',
    async (key) => {
      const store = new KvStore({ logger: false })
      for (const client of [store, prefixed(store, 'p/')]) {
        const writes = [
          set(client, key as never, 'x'),
          client.cas(key as never, lastWriterMap, () => lastWriterMap.empty()),
          client.mergeIn(key as never, lastWriterMap, lastWriterMap.empty().set('x', 1)),
          client.delete(key as never),
        ]
        // Attach all handlers at once: the store may delay one result, and the other rejections would be unhandled
        // until then.
        await Promise.all(
          writes.map((write) => expect(write).rejects.toMatchObject({ name: 'KvError', code: 'KEY_EMPTY' })),
        )
        if (key) expect(() => client.get(key as never)).toThrow('takes a string')
        else expect(client.get(key as never)).toBeUndefined()
        if (key !== '')
          for (const options of [{}, { prefix: true }])
            expect(() => client.watch(key as never, options)).toThrow(expect.objectContaining({ code: 'KEY_EMPTY' }))
      }
      expect(store.keys()).toEqual([])
    },
  )
})

describe('MultiClient', () => {
  function two(more: object = {}) {
    const stores = { consul: new KvStore(), memberlist: new KvStore() }
    const lines: string[] = []
    const client = new MultiClient({
      stores,
      primary: 'consul',
      mirror: true,
      logger: { warn: (message) => lines.push(message) },
      ...more,
    })
    return { client, ...stores, lines }
  }

  it('mirrors writes but not deletions, and continues a watch after the primary is switched', async () => {
    const { client, consul, memberlist } = two()
    const seen = follow(client.watch('k'))
    await set(client, 'k', 'a')
    expect([names(consul, 'k'), names(memberlist, 'k')]).toEqual([['a'], ['a']])
    expect(memberlist.entry('k')!.state).toEqual(consul.entry('k')!.state)
    // An entry that only the other store has is removed there, because it is missing from the written value.
    await set(memberlist, 'k', 'stray')
    await set(client, 'k', 'b')
    expect([names(consul, 'k'), names(memberlist, 'k')]).toEqual([
      ['a', 'b'],
      ['a', 'b'],
    ])
    await client.cas('k', lastWriterMap, (map) => map!.delete('a'))
    expect([names(consul, 'k'), names(memberlist, 'k')]).toEqual([['b'], ['b']])
    await set(client, 'gone', 'a')
    await client.delete('gone')
    expect([consul.entry('gone')?.deleted, memberlist.entry('gone')?.deleted]).toEqual([true, false])
    await settle()
    expect(seen).toEqual(['k', 'k', 'k'])

    client.configure({ primary: 'memberlist', mirror: false })
    await settle()
    await set(consul, 'k', 'unseen')
    await set(client, 'k', 'c')
    await settle()
    expect(seen).toEqual(['k', 'k', 'k', 'k'])
    expect([names(client, 'k'), client.keys()]).toEqual([
      ['b', 'c'],
      ['gone', 'k'],
    ])
    expect(names(consul, 'k')).not.toContain('c')
    expect(client.metrics()).toEqual({
      primary: 'memberlist',
      isMirroring: false,
      mirrorWrites: 4,
      mirrorWriteErrors: 0,
    })
    memberlist.close()
    await settle()
    expect(seen.at(-1)).toBe('end')
  })

  it('reports changes from the moment watch is called, and ends the watch when its reader stops', async () => {
    const { client } = two()
    const changes = client.watch('k')
    await set(client, 'k', 'a')
    expect((await changes.next()).value).toMatchObject({ key: 'k' })
    const next = changes.next()
    await changes.return?.()
    expect(await next).toMatchObject({ done: true })
  })

  it('does not mirror a write that changed nothing', async () => {
    const { client } = two()
    await set(client, 'k', 'a')
    await client.cas('k', lastWriterMap, () => undefined)
    await set(client, 'k', 'a')
    expect(client.metrics().mirrorWrites).toBe(1)
  })

  it('keeps a write that cannot be mirrored, and counts and logs the failure', async () => {
    const { client, consul, memberlist, lines } = two()
    memberlist.close()
    expect(await set(client, 'k', 'a')).toMatchObject({ changed: true })
    expect(names(consul, 'k')).toEqual(['a'])
    expect(client.metrics()).toMatchObject({ mirrorWrites: 1, mirrorWriteErrors: 1 })
    expect(lines).toEqual(['failed to mirror a write'])
  })

  it('does not mirror a write that the primary rejects, and refuses a switch to an unknown store', async () => {
    const { client, memberlist, lines } = two()
    await expect(client.update('', lastWriterMap, (map) => map)).rejects.toMatchObject({ code: 'KEY_EMPTY' })
    expect(memberlist.keys()).toEqual([])
    expect(() => client.configure({ primary: 'etcd', mirror: false })).toThrow(/primary: .*consul.*etcd/)
    client.configure({ primary: '' })
    expect(client.metrics()).toMatchObject({ primary: 'consul', isMirroring: true })
    expect(lines).toEqual([])
  })

  it('rejects invalid options with one error that lists all of them', () => {
    const make = () => new MultiClient({ stores: { a: new KvStore() }, primary: 'b', mirrorTimeoutMs: -1 })
    expect(make).toThrowError(KvError)
    expect(make).toThrowError(/stores: .*primary: .*mirrorTimeoutMs: /)
  })
})

it('update through prefixed or MultiClient returns the new value, even if the primary store does not', async () => {
  const [first, second] = [new KvStore(), new KvStore()]
  const add = async (client: Pick<KvStore, 'update'>, element: string) => [
    ...(await client.update('set', orSet, (set) => set.add(element))).value,
  ]
  expect(await add(prefixed(first, 'p/'), 'a')).toEqual(['a'])
  const withoutValue: KvClient = {
    ...prefixed(second, ''),
    update: async (...args) => ({ ...(await second.update(...args)) }),
  }
  const multi = new MultiClient({ stores: { first, withoutValue }, primary: 'first' })
  expect(await add(multi, 'b')).toEqual(['b'])
  multi.configure({ primary: 'withoutValue' })
  expect(await add(multi, 'c')).toEqual(['c'])
  await Promise.all([first.close(), second.close()])
})

it.each([
  [undefined, 2000],
  [50, 50],
  [0, undefined],
])('MultiClient with mirrorTimeoutMs %s abandons a mirrored write after %s ms', async (mirrorTimeoutMs, expectedMs) => {
  // Fake timers do not reach AbortSignal.timeout, so this stand-in expires at once.
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(AbortSignal.abort())
  onTestFinished(() => timeout.mockRestore())
  const stores = { a: new KvStore(), b: new KvStore() }
  await set(new MultiClient({ stores, primary: 'a', mirror: true, mirrorTimeoutMs, logger: false }), 'k', 'x')
  expect([timeout.mock.lastCall?.[0], names(stores.b, 'k')]).toEqual([expectedMs, expectedMs ? [] : ['x']])
})
