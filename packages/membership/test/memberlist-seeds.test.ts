// A member finds its cluster again through its seeds, whether or not it is alone, even if their names now resolve to
// other addresses. Runs on virtual time with a resolver that counts lookups.
import { describe, expect, it, vi } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import type { MemberlistOptions } from '../src/options/options.ts'
import { lan, MAX_REMEMBERED_SEEDS, MAX_SEED_ADDRESSES } from '../src/types/tuning.ts'
import { brisk, World } from './virtual-world.ts'

const tuning = { ...brisk, rejoin: { intervalMs: 1000, forgetAfterMs: 2000 } }
const code = (error: unknown) => (error as { code: unknown }).code
const host = (member: Memberlist): string => member.address.split(':')[0]!
const others = (member: Memberlist): string[] =>
  member.members().flatMap(({ name, isSelf, status }) => (isSelf || status !== 'alive' ? [] : [name]))

function counting(world: World, seed = 3) {
  const system = world.system(seed)
  const asked: string[] = []
  const addresses = (name: string) => {
    asked.push(name)
    return system.resolver.addresses(name)
  }
  return { asked, system: { ...system, resolver: { ...system.resolver, addresses } } }
}

async function alone(options: Partial<MemberlistOptions> = {}) {
  const world = new World()
  const network = world.network()
  const { asked, system } = counting(world)
  const a = world.member('a', network, { tuning, system, ...options })
  await world.finish(a.start())
  return { world, network, a, asked }
}

describe('a member that is alone', () => {
  it('finds members that started after its join had failed', async () => {
    const { world, network, a } = await alone()
    expect((await world.finish(a.join(['members.internal']))).joinedCount).toBe(0)
    const b = world.member('b', network)
    await world.finish(b.start())
    world.names.set('members.internal', [host(b)])
    await world.until(() => others(a).includes('b') && others(b).includes('a'), 5000)
    expect(a.metrics().rejoins.successes).toBeGreaterThan(0)
  })

  it('finds its cluster again when the seed resolves to new addresses, long after all members were forgotten', async () => {
    const { world, network, a } = await alone()
    const b = world.member('b', network, { tuning: { ...tuning, rejoin: { intervalMs: 0, forgetAfterMs: 0 } } })
    await world.finish(b.start())
    world.names.set('members.internal', [host(b)])
    await world.finish(a.join(['dns+members.internal:7946']))
    expect(others(a)).toEqual(['b'])
    await world.finish(b.close())
    await world.until(() => a.members().length === 1, 60_000)
    const c = world.member('c', network)
    await world.finish(c.start())
    world.names.set('members.internal', [host(c)])
    await world.until(() => others(a).includes('c'), 5000)
  })

  it('uses the last known addresses when the names no longer resolve', async () => {
    const { world, network, a } = await alone()
    const b = world.member('b', network)
    await world.finish(b.start())
    world.names.set('members.internal', [host(b)])
    network.cut(a.address, b.address)
    await world.finish(a.join(['members.internal']))
    expect(others(a)).toEqual([])
    world.names.delete('members.internal')
    await world.until(() => a.metrics().seedLookupFailures > 0, 5000)
    network.heal(a.address, b.address)
    await world.until(() => others(a).includes('b'), 5000)
  })

  it('looks each seed up about once per interval', async () => {
    const { world, a, asked } = await alone()
    await world.finish(a.join(['one.internal', 'two.internal', 'one.internal']))
    asked.length = 0
    await world.pass(10_500)
    for (const name of ['one.internal', 'two.internal']) {
      const count = asked.filter((each) => each === name).length
      expect(count).toBeGreaterThanOrEqual(8)
      expect(count).toBeLessThanOrEqual(13)
    }
    expect(a.metrics()).toMatchObject({ seedLookups: asked.length, seedLookupFailures: asked.length })
  })

  it('does not query the resolver again while a lookup is in flight', async () => {
    const world = new World()
    let asked = 0
    const addresses = (): Promise<never> => {
      asked++
      return new Promise(() => {})
    }
    const system = { ...world.system(), resolver: { addresses, services: addresses } }
    const a = world.member('a', world.network(), { tuning, system })
    await world.finish(a.start())
    const stop = new AbortController()
    const joining = a.join(['slow.internal'], { signal: stop.signal }).catch(code)
    stop.abort()
    await world.finish(joining)
    await world.pass(20_000)
    expect(asked).toBe(1)
  })
})

describe('a member that is not alone', () => {
  // Minutes pass in these tests, and every timer costs a turn of the real event loop.
  const calm = {
    ...brisk,
    probe: lan.probe,
    gossip: { ...brisk.gossip, intervalMs: lan.gossip.intervalMs },
    rejoin: { intervalMs: 30_000, forgetAfterMs: 60_000 },
  }

  it('resolves a seed name every 30 s, and finds new members there within 35 s', async () => {
    const { world, network, a, asked } = await alone({ tuning: calm })
    const [b, c, d] = ['b', 'c', 'd'].map((name) => world.member(name, network, { tuning: calm })) as Memberlist[]
    for (const member of [b!, c!, d!]) await world.finish(member.start())
    world.names.set('members.internal', [host(b!)])
    await world.finish(a.join(['members.internal']))
    await world.finish(c!.join([d!.address]))
    asked.length = 0
    await world.pass(300_000)
    expect(asked.length).toBeGreaterThanOrEqual(9)
    expect(asked.length).toBeLessThanOrEqual(14)
    expect(others(a)).toEqual(['b'])
    world.names.set('members.internal', [b!, c!, d!].map(host))
    const all = () => [a, b!, c!, d!].every((member) => others(member).length === 3)
    await world.until(all, 35_000)
  })

  it('looks a name up again within seconds when its member is gone', async () => {
    const { world, network, a } = await alone({ tuning: calm })
    const [b, c, d] = ['b', 'c', 'd'].map((name) => world.member(name, network, { tuning: calm })) as Memberlist[]
    for (const member of [b!, c!, d!]) await world.finish(member.start())
    world.names.set('pod-0.internal', [host(b!)])
    await world.finish(a.join(['pod-0.internal', c!.address]))
    await world.finish(b!.leave())
    await world.finish(b!.close())
    await world.pass(60_000)
    world.names.set('pod-0.internal', [host(d!)])
    await world.until(() => others(a).includes('d') && others(d!).includes('c'), 5000)
  })
})

describe('seed lookups', () => {
  it('do not happen with a rejoin interval of 0, or after closing', async () => {
    const off = await alone({ tuning: { ...tuning, rejoin: { intervalMs: 0, forgetAfterMs: 0 } } })
    await off.world.finish(off.a.join(['members.internal']))
    off.asked.length = 0
    await off.world.pass(20_000)
    expect(off.asked).toEqual([])
    const closed = await alone()
    await closed.world.finish(closed.a.join(['members.internal']))
    closed.asked.length = 0
    await closed.world.finish(closed.a.close())
    await closed.world.pass(20_000)
    expect(closed.asked).toEqual([])
    expect(closed.world.pendingCount).toBe(0)
  })

  it('cover only a bounded number of the latest seeds', async () => {
    const { world, a, asked } = await alone()
    const seeds = Array.from({ length: MAX_REMEMBERED_SEEDS + 50 }, (_, index) => `m-${index}.internal`)
    await world.finish(a.join(seeds))
    asked.length = 0
    await world.pass(1300)
    expect(new Set(asked)).toEqual(new Set(seeds.slice(50)))
  })

  it('lead to retries of a bounded number of addresses, none of which is the local one', async () => {
    const { world, a } = await alone()
    const hosts = Array.from({ length: MAX_SEED_ADDRESSES + 50 }, (_, at) => `10.1.${at >> 8}.${at & 255}`)
    world.names.set('many.internal', [host(a), ...hosts])
    await world.finish(a.join(['many.internal']))
    const dial = vi.spyOn(a.settings.transport, 'dial')
    await world.pass(2000)
    const dialled = new Set(dial.mock.calls.map(([address]) => address.split(':')[0]))
    expect(dialled).toEqual(new Set(hosts.slice(0, MAX_SEED_ADDRESSES - 1)))
  })

  it('reject invalid seeds with a code', async () => {
    const { world, a } = await alone()
    for (const seeds of ['a,b', [7], null] as never[])
      expect(await world.finish(a.join(seeds).catch(code))).toBe('INVALID_ARGUMENT')
  })
})

it.each(['starting', 'running'])('close cancels the lookups of a member that is %s', async (phase) => {
  const world = new World()
  const cancel = vi.fn()
  const system = world.system()
  const a = world.member('a', world.network(), { system: { ...system, resolver: { ...system.resolver, cancel } } })
  const starting = a.start()
  if (phase === 'running') await world.finish(starting)
  expect(a.phase).toBe(phase)
  await world.finish(a.close())
  expect(cancel).toHaveBeenCalledOnce()
})
