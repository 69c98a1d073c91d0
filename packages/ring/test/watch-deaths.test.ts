// Goal: rings follow membership through `watchDeaths`. Method: real members on virtual time. Heartbeats time out after
// a minute, so only membership can move keys within a test.
import { register } from '@hearsay/kv'
import { describe, expect, it, vi } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { ENDED_MARK, markIn, markOfMember, withMark } from '../src/instances/marks.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { watchDeaths } from '../src/members/watch-deaths.ts'
import { Members, working } from './members.ts'
import { I, ring as ringOf } from './rings.ts'

async function startMember(members: Members, name: string) {
  const { process, ...parts } = members.parts(name)
  parts.store.declare(ringDesc)
  await members.join(parts.memberlist.use(parts.store.delegate()))
  await members.finish(parts.store.idle())
  return { process, parts }
}

/** Starts a member, then the watch, and joins the ring with an id and address unrelated to the member's. */
async function startInstance(members: Members, name: string, id: string, writesMarks = true) {
  const { process, parts } = await startMember(members, name)
  const { store, system } = parts
  const deaths = watchDeaths({ ...parts, writesMarks })
  const ring = new Ring({ key: 'workers', store, system, deaths, instance: { id, address: `${id}.internal:80` } })
  await members.finish(ring.join({ tokens: 4 }))
  return { ...parts, process, ring, deaths, entry: () => store.get('workers', ringDesc)!.get(id)! }
}

describe('watchDeaths', () => {
  it('reads only the rings of a store that has other keys too', async () => {
    const members = new Members()
    const { parts } = await startMember(members, 'member')
    const { store } = parts
    await members.finish(store.update('setting', register, (state) => state.set(1)))
    await members.finish(store.mergeIn('workers', ringDesc, ringOf({ one: I(1, 'ACTIVE', [1]) })))
    const [get, keys] = [vi.spyOn(store, 'get'), vi.spyOn(store, 'keys')]
    watchDeaths(parts)
    expect(get.mock.calls.map(([key]) => key)).toEqual(['workers'])
    expect(keys).not.toHaveBeenCalled()
  })

  it.each(['fail', 'leave'])("excludes a member's instance by the time of its %s event", async (event) => {
    const members = new Members()
    const { ring, memberlist } = await startInstance(members, 'survivor', 'one')
    const victim = await startInstance(members, 'victim', 'two')
    await members.until(() => working(ring).length === 2, 5000)
    const changed = ring.changes({ initial: false }).next()
    let atDeath: string[] | undefined
    memberlist.on('member', ({ type }) => {
      if (type === event) atDeath = working(ring)
    })
    if (event === 'fail') victim.process.crash()
    else void victim.memberlist.leave()
    await members.until(() => atDeath !== undefined, 30_000)
    expect(atDeath).toEqual(['one'])
    expect((await members.finish(changed, 10)).done).toBe(false)
  })

  it('maps instances to the members that joined before the call', async () => {
    const members = new Members()
    await startInstance(members, 'first', 'one')
    const { ring, deaths } = await startInstance(members, 'second', 'two')
    expect(ring.instances().map(deaths.memberOf)).toEqual(['first', 'second'])
  })

  it('keeps a live member with a slow clock healthy, and probes it while another member is suspect', async () => {
    const members = new Members()
    const { parts } = await startMember(members, 'watcher')
    const probe = vi.spyOn(parts.memberlist, 'probeMembers')
    const { store, system } = parts
    const instance = { id: 'reader', address: 'reader:80' }
    const ring = new Ring({ key: 'workers', store, system, deaths: watchDeaths(parts), instance })
    members.hosts.named('slow').jumpClock(-120_000)
    await startInstance(members, 'slow', 'one')
    await members.until(() => working(ring).includes('one'), 5000)
    ;(await startMember(members, 'paused')).process.pause(60_000)
    await members.until(() => probe.mock.calls.length > 0, 30_000)
    expect(probe).toHaveBeenCalledWith(['slow'])
  })

  it.each(['before', 'after'])("ends only the previous process's instances, if called %s the start", async (order) => {
    const members = new Members()
    const { memberlist, store, system } = members.parts('member')
    const mark = markOfMember({ name: 'member', address: members.hosts.named('member').address })
    const second = Math.floor(system.wallNow() / 1000) - 10
    const entry = (of?: number) => I(second, 'ACTIVE', [], { versions: withMark(undefined, of) })
    const stored = ringOf({ earlier: entry(mark), other: entry(7), unmarked: entry() })
    store.declare(ringDesc)
    await members.finish(store.mergeIn('workers', ringDesc, stored))
    if (order === 'before') watchDeaths({ memberlist, store, system })
    await members.wait(1000)
    await members.join(memberlist)
    if (order === 'after') watchDeaths({ memberlist, store, system })
    const entries = () => [...store.get('workers', ringDesc)!].sort(([a], [b]) => a.localeCompare(b))
    const marks = () => entries().map(([, { versions }]) => markIn(versions))
    await members.wait(400)
    expect(marks()).toEqual([mark, 7, undefined])
    await members.wait(200)
    expect(marks()).toEqual([ENDED_MARK, 7, undefined])
    expect(entries().map(([, { timestamp }]) => timestamp)).toEqual([second + 1, second, second])
  })

  it.each<[string, (ring: Ring) => Promise<unknown>]>([
    ['it is closed', (ring) => ring.close()],
    ['it leaves and keeps its entry', (ring) => ring.leave({ keepEntry: true })],
  ])('links an instance to its member until %s, despite a failed join with the same id', async (_, stop) => {
    const members = new Members()
    const { ring, entry, memberlist, store, system, deaths } = await startInstance(members, 'member', 'one')
    const fail = () => Promise.reject(new Error('unreadable'))
    const tokenStore = { load: fail, save: fail, remove: fail }
    const twin = new Ring({ key: 'workers', store, system, deaths, instance: ring.instance, tokenStore })
    await expect(members.finish(twin.join())).rejects.toMatchObject({ code: 'JOIN_FAILED' })
    await members.wait(1000)
    expect(markIn(entry().versions)).toBe(markOfMember(memberlist))
    await members.finish(stop(ring))
    await members.wait(1000)
    expect(markIn(entry().versions)).toBeUndefined()
  })

  it('writes no mark if writesMarks is off', async () => {
    expect((await startInstance(new Members(), 'member', 'one', false)).entry().versions.size).toBe(0)
  })

  it('unmarks closed instances in close(), and then neither writes nor follows members', async () => {
    const members = new Members()
    const { ring, deaths, entry } = await startInstance(members, 'member', 'one')
    await ring.close()
    deaths.close()
    await members.wait(1)
    const [before, { version }] = [entry(), deaths]
    expect(markIn(before.versions)).toBeUndefined()
    await members.finish((await startMember(members, 'other')).parts.memberlist.leave())
    await members.wait(1000)
    expect([entry().timestamp, deaths.version]).toEqual([before.timestamp, version])
  })

  it('rejects a second watch of one memberlist until the first is closed', async () => {
    const { parts } = await startMember(new Members(), 'member')
    const first = watchDeaths(parts)
    expect(() => watchDeaths(parts)).toThrow(/already watched. Call watchDeaths\(\) once/)
    first.close()
    watchDeaths(parts)
    first.close()
    expect(() => watchDeaths(parts)).toThrow(/already watched/)
  })

  it('and Ring reject components passed as the wrong option', () => {
    const { memberlist, store } = new Members().parts('member')
    expect(() => watchDeaths({ memberlist: store, store: memberlist } as never)).toThrow(
      'memberlist: must be a Memberlist; store: must be a KvStore',
    )
    const instance = { id: 'one', address: 'one:80' }
    expect(() => new Ring({ key: 'workers', store, instance, deaths: memberlist as never })).toThrow(
      'deaths: must be the result of watchDeaths()',
    )
  })

  it.each([
    { isUsed: false, startsFirst: true },
    { isUsed: false, startsFirst: false },
    { isUsed: true, startsFirst: true },
    { isUsed: true, startsFirst: false },
  ])('a ring refuses joins and lookups unless the store is replicated: %j', async ({ isUsed, startsFirst }) => {
    const members = new Members()
    await startMember(members, 'seed')
    const { memberlist, store, system } = members.parts('one')
    if (isUsed) memberlist.use(store.delegate())
    if (startsFirst) await members.join(memberlist)
    const deaths = watchDeaths({ memberlist, store, system })
    const ring = new Ring({ key: 'workers', store, system, deaths, instance: { id: 'one', address: 'one:80' } })
    if (!startsFirst) await members.join(memberlist)
    if (isUsed) {
      await members.finish(ring.join())
      expect(ring.owns('job')).toBe(true)
    } else {
      await expect(ring.join()).rejects.toThrow('Call replicate(')
      expect(() => ring.owns('job')).toThrow('Call replicate(')
    }
  })
})
