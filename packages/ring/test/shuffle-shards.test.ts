// Checks that a tenant's shuffle shard is the same for every reader, matches dskit, and changes little when the ring
// changes.
import { describe, expect, it } from 'vitest'
import { MAX_RING_INSTANCES } from '../src/instances/decode.ts'
import { InstanceDesc, type InstanceInit } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { SpreadTable, spreadMinimizingTokens } from '../src/tokens/tokens.ts'
import { at, I, ring } from './rings.ts'

const now = at(1000)
const zoneList = ['zone-a', 'zone-b', 'zone-c']
const zoneAware = { zoneAwareness: true }
const ids = (view: RingView): string[] => view.instances.map(({ id }) => id)

/** Creates a ring with the given number of instances in each zone, using spread-minimizing tokens. */
function evenRing(perZone: readonly number[], besides: InstanceInit = {}): RingDesc {
  const entries = zoneList.flatMap((zone, zoneIndex) =>
    Array.from({ length: perZone[zoneIndex]! }, (_, index): [string, InstanceDesc] => {
      const id = `ingester-${zone}-${index}`
      const tokens = spreadMinimizingTokens(id, zone, zoneList).generate(512, { has: () => false })
      return [id, new InstanceDesc({ timestamp: 1000, zone, tokens, addr: id, ...besides })]
    }),
  )
  return RingDesc.of(entries)
}

describe('a shuffle shard', () => {
  const four = evenRing([4, 4, 4])
  const short = (view: RingView): string =>
    ids(view)
      .map((id) => id.replace(/ingester-zone-(.)-/, '$1'))
      .join(' ')

  it.each([
    ['tenant-1', 1, 'a1 b0 c0'],
    ['tenant-1', 3, 'a1 b0 c0'],
    ['tenant-1', 4, 'a1 a3 b0 b2 c0 c2'],
    ['tenant-1', 6, 'a1 a3 b0 b2 c0 c2'],
    ['tenant-1', 9, 'a1 a2 a3 b0 b1 b2 c0 c1 c2'],
    ['tenant-2', 3, 'a0 b2 c2'],
    ['tenant-2', 6, 'a0 a1 b0 b2 c0 c2'],
  ])('of %s with size %i in a zone-aware ring matches dskit', (tenant, size, members) => {
    expect(short(new RingView(four, now, zoneAware).shard(tenant, size))).toBe(members)
  })

  it.each([
    [1, 'a0'],
    [3, 'a0 a1 a3'],
    [4, 'a0 a1 a3 b1'],
    [6, 'a0 a1 a3 b0 b1 c0'],
    [9, 'a0 a1 a3 b0 b1 b3 c0 c1 c3'],
  ])('of size %i in a ring that is not zone-aware matches dskit', (size, members) => {
    expect(short(new RingView(four, now).shard('tenant-1', size))).toBe(members)
  })

  it('has equally many instances from each zone, or all of a smaller zone', () => {
    const view = new RingView(evenRing([3, 2, 1]), now, zoneAware)
    const perZone = (size: number) => zoneList.map((zone) => view.shard('tenant-1', size).counts(zone).instances)
    expect(perZone(6)).toEqual([2, 2, 1])
    expect(perZone(9)).toEqual([3, 2, 1])
    expect(perZone(0)).toEqual([3, 2, 1])
  })

  it('excludes a read-only instance, but adds it as an extra if it was writable within the lookback window', () => {
    const readOnly = (readOnlyUpdatedTimestamp: number) =>
      four.with(
        ['ingester-zone-a-1', 'ingester-zone-b-0'].map((id) => [
          id,
          four.get(id)!.with({ readOnly: true, readOnlyUpdatedTimestamp }),
        ]),
      )
    const view = new RingView(readOnly(900), now, zoneAware)
    for (const size of [0, 1, 3, 6, 12, 100]) {
      expect(ids(view.shard('tenant-1', size))).not.toContain('ingester-zone-a-1')
      expect(ids(view.shard('tenant-1', size))).not.toContain('ingester-zone-b-0')
    }
    const lasting = view.shard('tenant-1', 3)
    expect(lasting.counts().instances).toBe(3)
    const since = (seconds: number) => view.shard('tenant-1', 3, { since: at(seconds) })
    expect(ids(since(900))).toEqual([...ids(lasting), 'ingester-zone-a-1', 'ingester-zone-b-0'].sort())
    expect(ids(since(901))).toEqual(ids(lasting))
    // An unknown change time is treated as within the lookback window.
    expect(ids(new RingView(readOnly(0), now, zoneAware).shard('tenant-1', 3, { since: at(901) }))).toHaveLength(5)
  })

  it('with lookback includes both a new instance and the one that it displaced', () => {
    const old = evenRing([4, 4, 4], { registeredTimestamp: 100 })
    const without = old.with([['ingester-zone-a-1', undefined]])
    const newcomer = old.get('ingester-zone-a-1')!.with({ registeredTimestamp: 950 })
    const view = new RingView(without.with([['ingester-zone-a-1', newcomer]]), now, zoneAware)
    const before = new RingView(without, now, zoneAware).shard('tenant-1', 3)
    expect(ids(view.shard('tenant-1', 3))).toContain('ingester-zone-a-1')
    expect(ids(view.shard('tenant-1', 3, { since: at(950) }))).toEqual([...ids(before), 'ingester-zone-a-1'].sort())
    expect(ids(view.shard('tenant-1', 3, { since: at(951) }))).toEqual(ids(view.shard('tenant-1', 3)))
  })

  it('is cached until instances or tokens change, with current heartbeats and states', () => {
    const first = new RingView(four, now, zoneAware)
    const shard = first.shard('tenant-1', 3)
    expect(first.shard('tenant-1', 3)).toBe(shard)
    const leaving = four.with([
      ['ingester-zone-a-1', four.get('ingester-zone-a-1')!.with({ timestamp: 1001, state: 1 })],
    ])
    const second = new RingView(leaving, at(1001), zoneAware, first)
    expect(second.shard('tenant-1', 3).instance('ingester-zone-a-1')!.state).toBe('LEAVING')
    expect(shard.instance('ingester-zone-a-1')!.state).toBe('ACTIVE')
    const third = new RingView(leaving.with([['ingester-zone-a-1', undefined]]), at(1001), zoneAware, second)
    expect(ids(third.shard('tenant-1', 3))).not.toContain('ingester-zone-a-1')
    expect(third.shard('tenant-1', 3).counts().instances).toBe(3)
  })

  it('gains an instance when the lookback window includes the registration of one of its instances', () => {
    const young = four.with([['ingester-zone-a-1', four.get('ingester-zone-a-1')!.with({ registeredTimestamp: 500 })]])
    const view = new RingView(young, now, zoneAware)
    const since = (seconds: number) => view.shard('tenant-1', 3, { since: at(seconds) })
    expect(since(501)).toBe(since(999))
    expect(since(500)).not.toBe(since(501))
    expect(since(500).counts().instances).toBe(4)
  })

  it('depends on the zone-awareness of each reader of the same ring', () => {
    const careless = new RingView(four, now)
    const tenants = Array.from({ length: 20 }, (_, index) => `tenant-${index}`)
    const shardsIn = (view: RingView) => tenants.map((tenant) => ids(view.shard(tenant, 3)))
    const without = shardsIn(careless)
    const within = shardsIn(new RingView(four, now, zoneAware, careless))
    expect(within).toEqual(shardsIn(new RingView(four, now, zoneAware)))
    expect(within).not.toEqual(without)
  })

  it('can be computed with lookback in a ring of the maximum size', () => {
    const entry = new InstanceDesc({ timestamp: 1000, registeredTimestamp: 100 })
    const entries = Array.from({ length: MAX_RING_INSTANCES }, (_, index): [string, InstanceDesc] => [
      `i${index}`,
      entry,
    ])
    const view = new RingView(RingDesc.of(entries), now)
    expect(view.shard('tenant-1', 3, { since: at(500) }).counts().instances).toBe(0)
  })

  it('changes by at most one instance, in one zone, when one joins or leaves', () => {
    const five = evenRing([5, 4, 4])
    const [before, after] = [new RingView(four, now, zoneAware), new RingView(five, now, zoneAware)]
    let changed = 0
    for (let tenant = 0; tenant < 2000; tenant++) {
      const [then, next] = [before, after].map((view) => new Set(ids(view.shard(`tenant-${tenant}`, 6))))
      const gone = [...then!].filter((id) => !next!.has(id))
      expect(gone.length).toBeLessThanOrEqual(1)
      if (gone.length === 1) expect(next).toContain('ingester-zone-a-4')
      changed += gone.length
    }
    // The zone contributes two of its five instances, so the new one is in about 40% of the shards.
    expect(changed / 2000).toBeGreaterThan(0.3)
    expect(changed / 2000).toBeLessThan(0.5)
  })

  it("overlaps little with another tenant's shard", () => {
    const table = new SpreadTable(0)
    const fifty = Array.from({ length: 50 }, (_, index): [string, InstanceDesc] => {
      const tokens = table.tokensOf(index)
      return [`i-${index}`, new InstanceDesc({ timestamp: 1000, tokens })]
    })
    const view = new RingView(RingDesc.of(fifty), now)
    const shards = Array.from({ length: 1000 }, (_, tenant) => ids(view.shard(`tenant-${tenant}`, 4)))
    const shared = [0, 0, 0, 0, 0]
    for (let a = 0; a < shards.length; a++)
      for (let b = 0; b < a; b++) shared[shards[a]!.filter((id) => shards[b]!.includes(id)).length]!++
    const share = shared.map((count) => count / (500 * 999))
    for (const [members, expected] of [0.71, 0.26, 0.027].entries()) {
      expect(share[members]!).toBeGreaterThan(expected * 0.9)
      expect(share[members]!).toBeLessThan(expected * 1.1)
    }
    expect(share[3]!).toBeLessThan(0.002)
  })

  it('is itself a ring view that supports lookups and shards', () => {
    const shard = new RingView(four, now, zoneAware).shard('tenant-1', 6)
    const members = new Set(ids(shard))
    for (let key = 0; key < 2 ** 32; key += 2 ** 27)
      for (const { id } of shard.get({ token: key }).instances) expect(members).toContain(id)
    expect(shard.shard('tenant-2', 3).counts().instances).toBe(3)
  })

  it('is empty in a ring without tokens, and is the whole ring if all instances registered within the lookback window', () => {
    expect(ids(new RingView(ring({ a: I(1000) }), now).shard('t', 1))).toEqual([])
    const young = new RingView(evenRing([2, 2, 2], { registeredTimestamp: 990 }), now, zoneAware)
    expect(young.shard('t', 3, { since: at(900) })).toBe(young)
  })
})
