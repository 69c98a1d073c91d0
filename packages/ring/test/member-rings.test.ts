// Goal: `MemberRings` gives a member's rings their defaults, and routes their requests. Method: real members on virtual
// time.
import { defineRequest } from '@hearsay/messaging'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { MemberRings } from '../src/api/member-rings.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { Roster } from '../src/lookup/roster.ts'
import { listed, Members, savedTokens, working } from './members.ts'
import { I } from './rings.ts'

describe('MemberRings', () => {
  it('must be created before the memberlist starts', async () => {
    const members = new Members()
    const { memberlist, store } = members.parts('a')
    await members.join(memberlist)
    expect(() => new MemberRings({ memberlist, store })).toThrow(/before memberlist.start\(\)/)
  })

  it('names an instance after its member, unless the options say otherwise', async () => {
    const { rings, memberlist } = await new Members().start('a')
    const instance = { id: 'mine', address: '10.0.0.9:80', zone: 'east' }
    expect(rings.get('jobs').instance).toEqual({ id: 'a', address: memberlist.address, zone: '' })
    expect(rings.get('jobs', { instance }).instance).toEqual(instance)
    expect(rings.get('jobs', { instanceId: 'mine', address: '10.0.0.9:80', zone: 'east' }).instance).toEqual(instance)
  })

  it('builds no view for joins and heartbeats until the ring is read', async () => {
    const members = new Members()
    const [a, b] = [await members.start('a'), await members.start('b')]
    const ring = a.rings.get('jobs')
    await members.finish(ring.join())
    const unread = ring.changes()
    const built = vi.spyOn(Roster, 'of')
    onTestFinished(() => built.mockRestore())
    await members.finish(b.rings.get('jobs').join())
    await members.wait(20_000)
    expect(built).not.toHaveBeenCalled()
    expect(listed(ring)).toEqual(['a', 'b'])
    expect(built).toHaveBeenCalledTimes(1)
    await unread.return?.()
  })

  it('rejects invalid ring options', async () => {
    const members = new Members()
    const { rings } = await members.start('a')
    for (const [name, value] of Object.entries({ zoen: 'a', instanceId: '', replicationFactor: 0, tokensFile: 'f' }))
      expect(() => rings.get('jobs', { [name]: value })).toThrow(name)
  })

  it("replaces a wildcard host with the member's", async () => {
    const { rings, memberlist } = await new Members().start('a')
    const registered = (address: string) => rings.get('jobs', { address }).instance.address
    const [host] = memberlist.address.split(':')
    for (const address of ['0.0.0.0:80', '[::]:80', ':::80']) expect(registered(address)).toBe(`${host}:80`)
    for (const address of ['10.0.0.0:80', '[::1]:80', '::1']) expect(registered(address)).toBe(address)
  })

  it.each([{}, { instanceId: 'mine' }])("shares a registration with %j among a ring's objects", async (options) => {
    const members = new Members()
    const { rings } = await members.start('a')
    const other = rings.get('jobs', { replicationFactor: 1 })
    const joiner = rings.get('jobs', { ...options, zone: 'east', replicationFactor: 1 })
    await members.finish(joiner.join())
    expect([other.isJoined, other.owns('job'), other.owner('job')?.isLocal]).toEqual([true, true, true])
    expect(other.instance).toEqual(joiner.instance)
    expect(rings.get('jobs')).toBe(joiner)
    await expect(rings.get('jobs', { ...options, zone: 'west' }).join()).rejects.toMatchObject({
      code: 'ALREADY_JOINED',
    })
    await members.finish(other.setState('JOINING'))
    expect(joiner.instances()).toMatchObject([{ state: 'JOINING' }])
    await members.finish(other.leave())
    expect([joiner.isJoined, joiner.instances(), members.warnings]).toEqual([false, [], []])
  })

  it.each([['onDrain'], ['onLeaving'], ['onFlush'], ['onLeaving', 'onFlush']])(
    'leaves, and then rejects with the error of a failed %s hook',
    async (...hooks) => {
      const members = new Members()
      const ring = (await members.start('a')).rings.get('jobs')
      const failing = hooks.map((hook) => [hook, () => Promise.reject(new Error(hook))])
      await members.finish(ring.join(Object.fromEntries(failing)))
      const error = await members.finish(ring.leave().catch((error: unknown) => error))
      expect(error).toMatchObject({ code: 'HOOK_FAILED', cause: { message: hooks.at(-1) } })
      expect(ring.instances()).toEqual([])
      await members.finish(ring.join())
      await members.finish(ring.leave())
    },
  )

  it('keeps the registrations of different instance ids apart, and closes only that of the joiner', async () => {
    const members = new Members()
    const { rings } = await members.start('a')
    const [own, second] = [rings.get('jobs', { zone: 'east' }), rings.get('jobs', { instanceId: 'second' })]
    await members.finish(Promise.all([own.join(), second.join()]))
    for (const ring of [own, own, rings.get('jobs', { instanceId: 'third' })]) await members.finish(ring.leave())
    await rings.get('jobs', { instanceId: 'second', zone: 'west' }).close()
    expect([second.isJoined, second.instances().map(({ id }) => id)]).toEqual([true, ['second']])
  })

  it('returns one ring for equal options, and without options the joined ring, or else the newest', async () => {
    const members = new Members()
    const { rings } = await members.start('a')
    const first = rings.get('jobs', { zone: 'a', replicationFactor: 1 })
    const second = rings.get('jobs', { zone: 'b' })
    expect(rings.get('jobs', { replicationFactor: 1, address: undefined, zone: 'a' })).toBe(first)
    expect(rings.get('other', { zone: 'b' })).not.toBe(second)
    expect(rings.get('jobs')).toBe(second)
    await members.finish(first.join())
    expect(rings.get('jobs')).toBe(first)
    expect(rings.partitionRing('partitions')).toBe(rings.partitionRing('partitions'))
  })

  it.each([
    [false, 'a'],
    [true, '(default)'],
  ])('loads saved tokens under an id that the next process knows (random name: %s)', async (hasRandomName, id) => {
    const members = new Members()
    const tokenStore = vi.fn(() => savedTokens([1, 2]))
    const { rings, store } = await members.start('a', { tokenStore, node: { hasRandomName } })
    await members.finish(rings.get('jobs').join({ tokens: 2 }))
    expect(tokenStore).toHaveBeenCalledWith('jobs', id)
    expect([...store.get('jobs', ringDesc)!.get('a')!.tokens]).toEqual([1, 2])
  })

  it.each([
    [false, ['a']],
    [true, ['a', 'b']],
  ])('forgets a crashed instance after ten timeouts, except like Mimir: %s', async (followsMimir, remaining) => {
    const members = new Members()
    const [a, b] = [await members.start('a', { node: { followsMimir } }), await members.start('b')]
    for (const { rings } of [a, b]) await members.finish(rings.get('jobs', { heartbeatTimeoutMs: 4000 }).join())
    await members.wait(1000)
    b.process.crash()
    await members.wait(36_000)
    expect([working(a.rings.get('jobs')), listed(a.rings.get('jobs'))]).toEqual([['a'], ['a', 'b']])
    await members.wait(10_000)
    expect(listed(a.rings.get('jobs'))).toEqual(remaining)
  })

  it("gives a restarted member with a random name its predecessor's tokens", async () => {
    const members = new Members()
    await members.start('seed')
    const run = async (name: string) => {
      const { rings, store, process } = await members.start(name, { host: 'web', node: { hasRandomName: true } })
      await members.finish(rings.get('jobs').join({ tokens: 4 }))
      const joined = store.get('jobs', ringDesc)!
      expect(joined.names()).toEqual([name])
      await members.wait(1000)
      process.crash()
      return joined.get(name)!.tokens
    }
    expect(await run('web-00000001')).toEqual(await run('web-00000002'))
    expect(members.warnings).toEqual([])
  })

  it('leaves every ring within the limit of memberlist.leave(), even if a hook hangs', async () => {
    const members = new Members()
    const { rings, memberlist, store } = await members.start('a')
    const [slow, quick] = [rings.get('slow'), rings.get('quick')]
    await members.finish(Promise.all([slow.join({ onDrain: () => new Promise(() => {}) }), quick.join()]))
    const names = () => ['slow', 'quick'].flatMap((key) => store.get(key, ringDesc)?.names())
    expect(names()).toEqual(['a', 'a'])
    await members.finish(memberlist.leave({ timeoutMs: 4000 }), 3500)
    expect(names()).toEqual([])
  })

  it('makes memberlist.leave() reject, after it has closed the member, if a ring cannot be left', async () => {
    const members = new Members()
    const { rings, memberlist, store } = await members.start('a')
    await members.finish(rings.get('jobs').join())
    store.close()
    await expect(members.finish(memberlist.leave({ timeoutMs: 4000 }))).rejects.toMatchObject({ code: 'LEAVE_FAILED' })
    expect(memberlist.phase).toBe('closed')
  })

  it('keeps the entries and leaves no timer when it is closed', async () => {
    const members = new Members()
    const { rings, store, messaging, memberlist, process } = await members.start('a')
    await members.finish(rings.get('jobs').join())
    await members.finish(rings.close())
    expect(listed(rings.get('jobs'))).toEqual(['a'])
    await members.finish(Promise.all([store.close(), messaging.close(), memberlist.close()]))
    expect(process.resources().timers).toBe(0)
  })

  it('routes requests to the member that runs the owner of a key', async () => {
    const members = new Members()
    const [a, b] = [await members.start('a'), await members.start('b')]
    for (const { rings, messaging, memberlist } of [a, b]) {
      const instanceId = `on-${memberlist.name}`
      await members.finish(rings.get('jobs', { instanceId, address: 'app:80' }).join())
      messaging.handle('who', (body) => [instanceId, body])
    }
    const ring = a.rings.get('jobs')
    await members.until(() => [a, b].every(({ rings }) => working(rings.get('jobs')).length === 2), 5000)
    const who = ring.rpc(defineRequest<number, unknown>('who'))
    for (let token = 2 ** 28; token < 2 ** 32; token += 2 ** 28)
      expect(await members.finish(who.request({ token }, token))).toEqual([ring.owner({ token })?.instance.id, token])
    expect(() => ring.rpc('who' as never)).toThrow(/defineRequest/)
  })

  it('retries a request until the receiver owns the key in its own copy of the ring', async () => {
    const members = new Members()
    const stale = members.externalStore()
    const [a, b] = [await members.start('a', { node: { ringStore: stale } }), await members.start('b')]
    const entry = (state: 'ACTIVE' | 'JOINING') =>
      I(Math.floor(b.system.wallNow() / 1000), state, [1], { addr: b.memberlist.address })
    const write = (store: typeof stale, state: 'ACTIVE' | 'JOINING') =>
      members.finish(store.update('jobs', ringDesc, (ring) => ring.with([['worker', entry(state)]])))
    await write(stale, 'ACTIVE')
    await write(b.store, 'JOINING')
    const handler = vi.fn(() => 'done')
    b.messaging.handle('work', handler)
    const answer = a.rings.get('jobs').request('key', 'work')
    await members.wait(1000)
    expect(handler).not.toHaveBeenCalled()
    await write(b.store, 'ACTIVE')
    expect(await members.finish(answer)).toBe('done')
  })
})
