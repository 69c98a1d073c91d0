// Goal: `changes({ of: 'replicas' })` reports exactly the keys whose replicas change.
// Method: the replicas that lookups find for each key, in random small rings and on real members on virtual time.
import { inspect } from 'node:util'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Ring } from '../src/api/ring.ts'
import { fnv1a32, ignoreUnhealthyReplication, operations, rangesInclude } from '../src/index.ts'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { followRanges, RingChange } from '../src/lookup/ring-changes.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { Members } from './members.ts'
import { at } from './rings.ts'

const COUNT = 6

it('reports the difference between the replicas that lookups find', async () => {
  const entry = fc.record({
    slots: fc.uniqueArray(fc.nat(5), { maxLength: 3 }),
    zone: fc.constantFrom('', 'x', 'y', 'z'),
  })
  const entries = fc.array(fc.option(entry, { freq: 4 }), { minLength: COUNT, maxLength: COUNT })
  const edits = fc.array(fc.tuple(fc.nat(COUNT - 1), fc.option(entry, { freq: 2 })), { maxLength: 3 })
  const anyRules = fc.record({ replicationFactor: fc.integer({ min: 1, max: 4 }), zoneAwareness: fc.boolean() })
  const tokens = [...Array.from({ length: 6 * COUNT + 1 }, (_, token) => token), 2 ** 32 - 1]
  await fc.assert(
    fc.property(entries, edits, anyRules, (first, changes, rules) => {
      const [before, now] = [first, Object.assign([...first], Object.fromEntries(changes))].map(
        (list: typeof first) => {
          const instances = list.flatMap((each, id) => {
            const own = Uint32Array.from(each?.slots ?? [], (slot) => slot * COUNT + id).sort()
            return each ? [[`${id}`, new InstanceDesc({ zone: each.zone, tokens: own, timestamp: 1000 })] as const] : []
          })
          const view = new RingView(RingDesc.of(instances), at(1000), {
            ...rules,
            strategy: ignoreUnhealthyReplication,
          })
          return { view, alive: view }
        },
      )
      const rangesOf = followRanges('replicas', rules)
      rangesOf(before!.view)
      const change = new RingChange(before!, now!, '0', { joined: [], left: [], changed: [] }, rangesOf(now!.view))
      for (const token of tokens) {
        const [old, next] = [before!, now!].map(({ view }) =>
          view.tokenCount === 0 ? [] : view.get({ token }, operations.reporting).instances.map(({ id }) => id),
        )
        const [from, to] = [old!.filter((id) => !next!.includes(id)), next!.filter((id) => !old!.includes(id))]
        const moves = change.moved.filter(({ start, end }) => start <= token && token <= end)
        expect(moves.flatMap((move) => move.from ?? []).sort()).toEqual(from.sort())
        expect(moves.flatMap((move) => move.to ?? []).sort()).toEqual(to.sort())
        expect([change.hasLost({ token }), change.hasGained({ token })]).toEqual([from.includes('0'), to.includes('0')])
        expect(change.moveOf({ token })).toBe(moves.find((move) => move.from === '0' || move.to === '0') ?? moves[0])
      }
    }),
    { numRuns: runs(1000) },
  )
})

const keys = Array.from({ length: 300 }, (_, id) => `key-${id}`)
const settings = { replicationFactor: 3 }
const replicatedBy = (ring: Ring, id: string): string[] =>
  keys.filter((key) => ring.replicas(key, { op: 'reporting' }).instances.some((instance) => instance.id === id))

async function setUp() {
  const members = new Members()
  const start = async (name: string, state: 'ACTIVE' | 'JOINING' = 'ACTIVE') => {
    const member = await members.start(name)
    const ring = member.rings.get('r', settings)
    await members.finish(ring.join({ tokens: 16, state, keepOnLeave: true }))
    await members.wait(2000)
    return { ...member, ring }
  }
  const [a, b] = [await start('a'), await start('b')]
  await start('c')
  const held = new Set<string>()
  const follow = async () => {
    for await (const change of a.ring.changes({ of: 'replicas' }))
      for (const key of keys) {
        if (change.hasGained(key)) held.add(key)
        if (change.hasLost(key)) held.delete(key)
      }
  }
  void follow()
  const heldAfter = async (ms: number): Promise<string[]> => {
    await members.wait(ms)
    return keys.filter((key) => held.has(key))
  }
  return { members, start, a, b, heldAfter }
}

it('a JOINING instance takes keys only once it is ACTIVE, and none if it leaves before', async () => {
  const { members, start, a, heldAfter } = await setUp()
  const [d, e] = [await start('d', 'JOINING'), await start('e', 'JOINING')]
  await members.finish(e.ring.leave())
  expect(await heldAfter(2000)).toEqual(keys)
  await members.finish(a.ring.forget('e', { evenIfHealthy: true }))
  await members.finish(d.ring.setState('ACTIVE'))
  const held = await heldAfter(2000)
  expect(held).toEqual(replicatedBy(a.ring, 'a'))
  expect(held.length).toBeLessThan(keys.length)
  const ranges = a.ring.view().tokenRanges('a')
  expect(keys.filter((key) => rangesInclude(ranges, fnv1a32(key)))).toEqual(held)
})

it('an instance keeps its keys while it is stopped, restarts or is dead, until it is forgotten', async () => {
  const { members, start, a, b, heldAfter } = await setUp()
  await start('d')
  const held = await heldAfter(0)
  expect(held.length).toBeLessThan(keys.length)
  await members.finish(b.ring.leave())
  expect(await heldAfter(2000)).toEqual(held)
  await members.finish(b.ring.join({ tokens: 16, state: 'JOINING', keepOnLeave: true }))
  expect(await heldAfter(2000)).toEqual(held)
  b.process.crash()
  expect(await heldAfter(120_000)).toEqual(held)
  await members.finish(a.ring.forget('b'))
  expect(await heldAfter(2000)).toEqual(keys)
})

it('a ring that asks for replicas reports ranges only if the call states which', async () => {
  const { members, a } = await setUp()
  const first = async (options: object): Promise<RingChange> =>
    (await members.finish(a.ring.changes(options).next())).value
  const change = await first({})
  expect(change.joined).toEqual(['a', 'b', 'c'])
  expect([inspect(change), JSON.stringify(change)].join()).not.toContain('gained')
  for (const name of ['gained', 'lost', 'moved'] as const) expect(() => change[name]).toThrow(/of: 'replicas'/)
  for (const name of ['hasGained', 'hasLost', 'moveOf'] as const)
    expect(() => change[name]('key')).toThrow(/of: 'owner'/)
  const ofOwner = await first({ of: 'owner' })
  expect(keys.filter((key) => ofOwner.hasGained(key))).toEqual(keys.filter((key) => a.ring.owns(key)))
  await expect(first({ of: 'replica' })).rejects.toMatchObject({ code: 'OPTION_INVALID' })
})
