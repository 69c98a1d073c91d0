// A live member's published state stays readable, and a departed member's is removed. The member list is a stand-in.
import { describe, expect, it } from 'vitest'
import { PublishedState } from '../src/published/published-state.ts'
import { PUBLISHED_PREFIX } from '../src/replica/reserves.ts'
import { mapType } from './machine-peer.ts'
import { watched } from './peer-network.ts'
import { Stores } from './stores.ts'

const MINUTE = 60_000
const KEY = `${PUBLISHED_PREFIX}load`

const listing = (members: () => { name: string; status: string }[]) => ({
  members,
  member: (wanted: string) => members().find(({ name }) => name === wanted),
})

/** Starts two members, of which `a` has published the value 1. */
async function setUp() {
  const stores = new Stores()
  const { system } = stores
  const member = { name: 'a', status: 'alive' }
  const start = (name: string, bootId = name) => {
    const kv = stores.start(bootId)
    const members = () => [name === 'a' ? { name, status: 'alive' } : member, { name: 'b', status: 'alive' }]
    const state = new PublishedState({ name, bootId, kv, ...listing(members) }, system)
    kv.on('change', (change) => state.storeChanged(change))
    return { kv, state, read: () => Object.fromEntries(state.published('load')) }
  }
  const [a, b] = [start('a'), start('b')]
  await a.state.publish('load', 1)
  await stores.send(a.kv, b.kv)
  return { stores, system, member, start, a, b }
}

describe('published state', () => {
  it('rejects the frozen object that it already has, to which an assignment may have been ignored', async () => {
    const { a } = await setUp()
    await a.state.publish('load', { cpu: 1 })
    const own = a.state.published<{ cpu: number }>('load').get('a')!
    await expect(a.state.publish('load', own)).rejects.toMatchObject({ code: 'VALUE_INVALID' })
    await a.state.publish('load', { ...own, cpu: 2 })
    expect(a.read()).toEqual({ a: { cpu: 2 } })
  })

  it.each([
    ['alive', true],
    ['suspect', true],
    ['dead', false],
    ['left', false],
  ])('of a member that is %s is readable and kept: %s', async (status, isKept) => {
    const { system, member, a, b } = await setUp()
    a.state.close()
    member.status = status
    expect(b.read()).toEqual(isKept ? { a: 1 } : {})
    await system.advance(13 * MINUTE)
    expect(b.kv.get(KEY, mapType)?.size ?? 0).toBe(isKept ? 1 : 0)
  })

  it('is sorted by member name, whatever the order of the member list', async () => {
    const { stores, a, b } = await setUp()
    await b.state.publish('load', 2)
    await stores.send(b.kv, a.kv)
    const members = () => ['b', 'a'].map((name) => ({ name, status: 'alive' }))
    const reader = new PublishedState({ name: 'c', bootId: 'c', kv: a.kv, ...listing(members) }, stores.system)
    expect([...reader.published('load').keys()]).toEqual(['a', 'b'])
  })

  it('survives repeated absences of less than ten minutes', async () => {
    const { system, member, a, b } = await setUp()
    a.state.close()
    for (member.status of ['dead', 'alive', 'dead', 'alive']) await system.advance(9 * MINUTE)
    expect(b.read()).toEqual({ a: 1 })
  })

  it('is restored to the last accepted value after each removal, at most once a second', async () => {
    const { system, a } = await setUp()
    await expect(a.state.publish('load', Symbol() as never)).rejects.toThrow()
    for (let round = 0; round < 2; round++) {
      for (const expected of [{ a: 1 }, {}]) {
        await a.kv.update(KEY, mapType, (map) => map.delete('a'))
        await system.advance(10)
        expect(a.read()).toEqual(expected)
      }
      await system.advance(3000)
      expect(a.read()).toEqual({ a: 1 })
    }
  })

  it('of an earlier process is removed by its successor', async () => {
    const { stores, start, b } = await setUp()
    await stores.exchange(b.kv, start('a', 'second boot').kv)
    expect(b.read()).toEqual({})
  })

  it('stays removed once it is unpublished', async () => {
    const { system, a } = await setUp()
    await a.state.unpublishAll()
    await system.advance(3000)
    expect(a.read()).toEqual({})
  })

  it('is written again after a clock jump', async () => {
    const { system, a } = await setUp()
    await system.advance(10)
    a.state.clockJumped()
    await system.settle()
    expect([a.read(), a.kv.get(KEY, mapType)?.written.get('a')?.timestampMs]).toEqual([{ a: 1 }, system.wallNow()])
  })

  it('wakes a watcher only when its view changes, and leaves no watcher or timer after a close', async () => {
    const { system, member, a, b } = await setUp()
    const views = b.state.watch('load')
    const seen: unknown[] = []
    const collect = async () => {
      for await (const view of views) seen.push(Object.fromEntries(view))
      return 'ended'
    }
    const watcher = watched(collect())
    for (member.status of ['suspect', 'dead', 'alive']) {
      b.state.memberChanged()
      await system.settle()
    }
    for (const value of [2, 3]) {
      await b.state.publish('load', value)
      await system.settle()
    }
    for (const part of [a.state, a.kv, b.state, b.kv]) part.close()
    await system.settle()
    expect(seen).toEqual([{ a: 1 }, {}, { a: 1 }, { a: 1, b: 2 }, { a: 1, b: 3 }])
    expect([watcher.value, system.armedTimers]).toEqual(['ended', 0])
  })
})
