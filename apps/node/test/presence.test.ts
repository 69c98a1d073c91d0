import { describe, expect, expectTypeOf, it, onTestFinished } from 'vitest'
import { createNode, memoryNetwork, type PresenceEntry } from '../src/index.ts'

interface Tab {
  device: string
}

async function start() {
  const node = await createNode({ name: 'a', transport: memoryNetwork() })
  onTestFinished(() => node.close())
  return { node, room: node.presence<Tab>('room') }
}

const phone: Tab = { device: 'phone' }
const laptop: Tab = { device: 'laptop' }
const coded = (code: string) => expect.objectContaining({ name: 'MessagingError', code })

describe('presence', () => {
  it('lists several entries for one key, only in the presence set that tracks them', async () => {
    const { node, room } = await start()
    const first = room.track('ann', phone)
    room.track('ann', laptop)
    const both = [phone, laptop].map((meta) => ({ member: 'a', meta }))
    const list = node.presence<Tab>('room').list()
    expect([room.size, room.has('ann'), room.get('ann'), node.presence('other').size]).toEqual([1, true, both, 0])
    first.untrack()
    first.untrack()
    first.update(laptop)
    expect([list, room.list()]).toEqual([new Map([['ann', both]]), new Map([['ann', both.slice(1)]])])
    expect([room.has('bob'), room.get('bob')]).toEqual([false, undefined])
    expectTypeOf(room.get('ann')).toEqualTypeOf<readonly PresenceEntry<Tab>[] | undefined>()
    // @ts-expect-error: not a Tab
    room.track('bob', { device: 1 })
  })

  it('copies the metadata passed to track(), and removes the entry when its handle is disposed', async () => {
    const { room } = await start()
    const meta = { ...phone }
    const handle = room.track('ann', meta)
    meta.device = 'changed'
    expect(room.get('ann')).toEqual([{ member: 'a', meta: phone }])
    handle[Symbol.dispose]()
    expect(room.size).toBe(0)
  })

  it("sets isFirst on a key's first join and isLast on its last leave, but neither on an update", async () => {
    const { room } = await start()
    const diffs = room.watch()
    const next = async () => (await diffs.next()).value
    const ann = { key: 'ann', member: 'a' }
    expect(await next()).toEqual({ joins: [], leaves: [] })
    const first = room.track('ann', phone)
    expect(await next()).toEqual({ joins: [{ ...ann, meta: phone, isFirst: true }], leaves: [] })
    const waiting = next()
    first.update(laptop)
    expect(await waiting).toEqual({
      joins: [{ ...ann, meta: laptop, isFirst: false }],
      leaves: [{ ...ann, meta: phone, isLast: false }],
    })
    const second = room.track('ann', phone)
    expect(await next()).toMatchObject({ joins: [{ isFirst: false }] })
    expect((await room.watch().next()).value).toMatchObject({ joins: [{ isFirst: true }, { isFirst: false }] })
    first.untrack()
    room.track('bob').untrack()
    second.untrack()
    expect(await next()).toMatchObject({ joins: [], leaves: [{ isLast: false }, { isLast: true }] })
  })

  it('ends watchers on abort and on close, and track() is the only method that throws after close', async () => {
    const { node, room } = await start()
    const handle = room.track('ann')
    const abort = new AbortController()
    const [aborted, closed] = [room.watch({ signal: abort.signal }), room.watch()]
    await Promise.all([aborted.next(), closed.next()])
    const waiting = [aborted.next(), closed.next()]
    abort.abort()
    expect(await waiting[0]).toMatchObject({ done: true })
    await node.close()
    expect([await waiting[1], await room.watch().next()]).toMatchObject([{ done: true }, { done: true }])
    handle.update(phone)
    handle.untrack()
    expect(room.size).toBe(0)
    expect(() => room.track('bob')).toThrow(coded('CLOSED'))
  })

  it('rejects invalid names, keys, meta and options', async () => {
    const { node } = await start()
    const room = node.presence('é'.repeat(127))
    for (const text of ['', 'é'.repeat(128), 7 as never]) {
      expect(() => node.presence(text)).toThrow(coded('INVALID_ARGUMENT'))
      expect(() => room.track(text)).toThrow(coded('INVALID_ARGUMENT'))
    }
    expect(() => room.has(7 as never)).toThrow(coded('INVALID_ARGUMENT'))
    expect(() => room.watch({ sinal: 1 } as never)).toThrow(coded('INVALID_ARGUMENT'))
    expect(() => room.track('ann', new Map())).toThrow(coded('INVALID_ARGUMENT'))
    expect(() => room.track('ann', 'x'.repeat(4096))).toThrow(coded('PRESENCE_LIMIT'))
    expect(() => room.track('bob', 1).update('x'.repeat(4096))).toThrow(coded('PRESENCE_LIMIT'))
    expect(room.list()).toEqual(new Map([['bob', [{ member: 'a', meta: 1 }]]]))
  })

  it.each([
    ['entries', 250_000, undefined],
    // Each entry takes 4 KiB, including the presence name, the key and the string header.
    ['bytes', 8192, 'x'.repeat(4091)],
  ])('enforces the per-member limit on %s, and frees capacity on untrack()', async (_, count, meta) => {
    const room = (await start()).node.presence('r')
    const handles = Array.from({ length: count }, () => room.track('k', meta))
    expect(() => room.track('k')).toThrow(coded('PRESENCE_LIMIT'))
    handles[0]!.untrack()
    room.track('k', meta)
    expect(room.get('k')).toHaveLength(count)
  })
})
