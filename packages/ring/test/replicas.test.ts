// Checks replica lookups against results recorded from dskit, and against a naive implementation for random rings.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { RingError } from '../src/errors.ts'
import { InstanceDesc, InstanceState, type InstanceStateName } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { extendsIn, makeOperation, operations, servesIn } from '../src/lookup/operations.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import type { RingViewOptions } from '../src/lookup/view-options.ts'
import { ignoreUnhealthyReplication } from '../src/lookup/view-options.ts'
import { spreadMinimizingTokens } from '../src/tokens/tokens.ts'
import { type NaiveInstance, naiveGet } from './naive-get.ts'
import { at, I, ring } from './rings.ts'

const now = at(1000)
const ids = (instances: readonly { readonly id: string }[]): string[] => instances.map(({ id }) => id)
const codeOf = (act: () => unknown): string | undefined => {
  try {
    act()
    return undefined
  } catch (error) {
    return error instanceof RingError ? error.code : String(error)
  }
}

describe('ring operations', () => {
  it('have the same bit masks as dskit', () => {
    expect(operations).toEqual({ write: 0x001e0001, read: 0x001c0007, 'write-no-extend': 1, reporting: 0xffff })
    const isNot = (state: number) => (other: number) => other !== state
    expect(makeOperation([0], isNot(0))).toBe(operations.write)
    expect(makeOperation([0, 2, 1], (state) => [2, 3, 4].includes(state))).toBe(operations.read)
  })

  it('for read, let PENDING instances serve and extend the replica set, and JOINING instances only extend it', () => {
    expect([servesIn(operations.read, 2), extendsIn(operations.read, 2)]).toEqual([true, true])
    expect([servesIn(operations.read, 3), extendsIn(operations.read, 3)]).toEqual([false, true])
    expect([servesIn(operations.read, 1), extendsIn(operations.read, 1)]).toEqual([true, false])
  })

  it('let no instance with a state above 15 serve or extend the replica set', () => {
    for (const state of [16, 31, 32, -1])
      expect([servesIn(0xffff_ffff, state), extendsIn(0xffff_ffff, state)]).toEqual([false, false])
  })
})

describe('the owner of a key', () => {
  it('holds the first token strictly greater than the key, wrapping around the ring', () => {
    const view = new RingView(ring({ a: I(1000, 'ACTIVE', [3, 5]) }), now)
    expect([0, 3, 4, 5, 7, 2 ** 32 - 1].map((key) => view.owner({ token: key })!.token)).toEqual([3, 5, 5, 3, 3, 3])
  })

  it('is found with its token, in any state', () => {
    const view = new RingView(ring({ a: I(1, 'LEAVING', [3]), b: I(1000, 'ACTIVE', [5]) }), now)
    expect(view.owner({ token: 2 })).toMatchObject({ token: 3, instance: { id: 'a' } })
    expect(new RingView(RingDesc.empty, now).owner({ token: 2 })).toBeUndefined()
  })

  it('is determined by the FNV-1a hash for a string key', () => {
    // 0xe40c292c is the published hash of "a".
    const view = new RingView(ring({ a: I(1, 'ACTIVE', [0xe40c292c]), b: I(1, 'ACTIVE', [0xe40c292d]) }), now)
    expect(view.owner('a')).toMatchObject({ token: 0xe40c292d })
    expect(codeOf(() => view.owner({ token: 1.5 }))).toBe('OPTION_INVALID')
    expect(codeOf(() => view.owner({ token: 2 ** 32 }))).toBe('OPTION_INVALID')
  })
})

describe('the replicas of a key', () => {
  const zoneList = ['zone-a', 'zone-b', 'zone-c']

  it('match the results recorded from dskit', () => {
    const none = { has: () => false }
    const entries = zoneList.flatMap((zone) =>
      [0, 1, 2, 3].map((index): [string, InstanceDesc] => {
        const id = `ingester-${zone}-${index}`
        const tokens = spreadMinimizingTokens(id, zone, zoneList).generate(512, none)
        return [id, new InstanceDesc({ timestamp: 1000, zone, tokens, addr: id })]
      }),
    )
    const view = new RingView(RingDesc.of(entries), now, { replicationFactor: 3, zoneAwareness: true })
    const get = (key: number): string =>
      view
        .get({ token: key })
        .instances.map(({ id }) => id.replace(/ingester-zone-(.)-/, '$1'))
        .join(' ')
    expect(get(0)).toBe('b0 c0 a1')
    expect(get(1)).toBe('c0 a1 b1')
    expect(get(2)).toBe('a1 b1 c1')
    expect(get(3)).toBe('a1 b1 c1')
    expect(get(123456789)).toBe('a0 b0 c0')
    expect(get(2863311530)).toBe('a1 b1 c1')
    expect(get(4294967295)).toBe('a0 b0 c0')
  })

  const even = (perZone: number, stateOf: (zone: string, index: number) => InstanceStateName = () => 'ACTIVE') =>
    RingDesc.of(
      zoneList.flatMap((zone, zoneIndex) =>
        Array.from({ length: perZone }, (_, index): [string, InstanceDesc] => [
          `${zone}-${index}`,
          I(
            1000,
            stateOf(zone, index),
            [1, 2, 3].map((n) => (n * perZone + index) * 30 + zoneIndex),
            { zone },
          ),
        ]),
      ),
    )

  it('replace a LEAVING instance with one from the same zone for writes', () => {
    const leaving = even(2, (zone, index) => (zone === 'zone-c' && index === 0 ? 'LEAVING' : 'ACTIVE'))
    const view = new RingView(leaving, now, { zoneAwareness: true })
    // A lookup in a ring with only this zone shows whether the LEAVING instance is the zone's first candidate for the
    // key.
    const inZone = new RingView(RingDesc.of([...leaving].filter(([, { zone }]) => zone === 'zone-c')), now)
    let replaced = 0
    for (let key = 0; key < 300; key++) {
      const { instances, maxErrors } = view.get({ token: key })
      expect(new Set(instances.map(({ zone }) => zone))).toEqual(new Set(zoneList))
      expect(instances).toHaveLength(3)
      const isMet = inZone.owner({ token: key })!.instance.state === 'LEAVING'
      expect(maxErrors).toBe(isMet ? 0 : 1)
      replaced += Number(isMet)
    }
    expect(replaced).toBeGreaterThan(0)
    expect(replaced).toBeLessThan(300)
  })

  it('cannot form a quorum within a single zone if the ring is zone-aware, but can otherwise', () => {
    const one = RingDesc.of(
      Array.from({ length: 16 }, (_, index) => [`i-${index}`, I(1000, 'ACTIVE', [index], { zone: 'z' })]),
    )
    const aware = new RingView(one, now, { zoneAwareness: true })
    expect(() => aware.get({ token: 0 })).toThrow(
      'at least 2 live replicas required across different availability zones, could only find 1',
    )
    expect(codeOf(() => aware.get({ token: 0 }))).toBe('NOT_ENOUGH_REPLICAS')
    expect(new RingView(one, now).get({ token: 0 }).instances).toHaveLength(3)
  })

  it('still form a quorum while a whole zone is LEAVING', () => {
    const leaving = even(33, (zone) => (zone === 'zone-b' ? 'LEAVING' : 'ACTIVE'))
    const view = new RingView(leaving, now, { zoneAwareness: true })
    expect(codeOf(() => view.get({ token: 5 }, operations.write))).toBe('NOT_ENOUGH_REPLICAS')
    const { instances, maxErrors } = view.get({ token: 5 }, operations['write-no-extend'])
    expect([instances.map(({ zone }) => zone).sort(), maxErrors]).toEqual([['zone-a', 'zone-c'], 0])
    const lenient = new RingView(leaving, now, { zoneAwareness: true, strategy: ignoreUnhealthyReplication })
    expect(lenient.get({ token: 5 }).instances).toHaveLength(2)
  })

  it('can exceed the configured replication factor if the strategy supports it', () => {
    const options: RingViewOptions = { zoneAwareness: true }
    const strict = new RingView(even(4), now, options)
    expect(codeOf(() => strict.get({ token: 5 }, operations.write, { replicationFactor: 6 }))).toBe(
      'REPLICATION_FACTOR_UNSUPPORTED',
    )
    expect(() => strict.get({ token: 5 }, operations.write, { replicationFactor: 6 })).toThrow(/6.*3/)
    expect(strict.get({ token: 5 }, operations.write, { replicationFactor: 1 }).instances).toHaveLength(3)
    const lenient = new RingView(even(4), now, { ...options, strategy: ignoreUnhealthyReplication })
    const zones = lenient
      .get({ token: 5 }, operations.write, { replicationFactor: 6 })
      .instances.map(({ zone }) => zone)
    expect(zones.sort()).toEqual(['zone-a', 'zone-a', 'zone-b', 'zone-b', 'zone-c', 'zone-c'])
  })

  it('cannot be looked up in a ring without instances or without tokens', () => {
    expect(codeOf(() => new RingView(RingDesc.empty, now).get({ token: 0 }))).toBe('EMPTY_RING')
    expect(codeOf(() => new RingView(ring({ a: I(1000) }), now).get({ token: 0 }))).toBe('EMPTY_RING')
  })

  const anyInstances = fc
    .array(
      fc.record({
        zone: fc.constantFrom('', 'x', 'y', 'z', 'w'),
        state: fc.constantFrom(0, 0, 0, 1, 2, 3),
        tokens: fc.uniqueArray(fc.integer({ min: 0, max: 40 }), { maxLength: 5 }),
      }),
      { maxLength: 10 },
    )
    .map((instances): NaiveInstance[] => {
      const taken = new Set<number>()
      return instances.map((instance, index) => {
        const tokens = instance.tokens.filter((token) => !taken.has(token))
        for (const token of tokens) taken.add(token)
        return { ...instance, tokens, name: `i-${index}` }
      })
    })

  it('match a naive implementation for random rings', async () => {
    const shapes = { extended: 0, partial: 0 }
    await fc.assert(
      fc.property(
        anyInstances,
        fc.integer({ min: 0, max: 41 }),
        fc.integer({ min: 1, max: 3 }),
        fc.integer({ min: 1, max: 3 }),
        fc.boolean(),
        fc.constantFrom(...Object.values(operations)),
        (instances, key, configuredRf, factor, isZoneAware, operation) => {
          const rf = configuredRf * factor
          const live = instances.map(({ name, zone, state, tokens }): [string, InstanceDesc] => [
            name,
            new InstanceDesc({ timestamp: 1000, zone, state, tokens }),
          ])
          // Candidates are checked through their count and through the instances that serve.
          let candidates = 0
          const strategy = {
            supportsExpansion: true,
            needed: (_wanted: number, count: number) => {
              candidates = count
              return 0
            },
          }
          const view = new RingView(RingDesc.of(live), now, {
            replicationFactor: configuredRf,
            zoneAwareness: isZoneAware,
            strategy,
          })
          const extending = new Set([0, 1, 2, 3, 4].filter((state) => extendsIn(operation, state)))
          const expected = naiveGet(instances, { key, rf, configuredRf, isZoneAware, extending })
          const serving = expected.filter((id) => view.instance(id)!.serves(operation))
          if (view.tokenCount === 0) expect(codeOf(() => view.get({ token: key }, operation))).toBe('EMPTY_RING')
          else expect(ids(view.get({ token: key }, operation, { replicationFactor: rf }).instances)).toEqual(serving)
          expect(candidates).toBe(expected.length)
          shapes.extended += Number(expected.length > rf)
          shapes.partial += Number(expected.length > 0 && expected.length < rf)
        },
      ),
      { numRuns: runs(2000) },
    )
    // The random rings must have covered the difficult cases.
    expect(shapes.extended).toBeGreaterThan(20)
    expect(shapes.partial).toBeGreaterThan(20)
  })

  it('returned by preferred() are the same as in a ring that has only the ACTIVE instances', async () => {
    await fc.assert(
      fc.property(anyInstances, fc.integer({ min: 0, max: 41 }), fc.boolean(), (instances, key, zoneAwareness) => {
        const toRing = (some: readonly NaiveInstance[]) =>
          RingDesc.of(
            some.map(({ name, zone, state, tokens }) => [
              name,
              new InstanceDesc({ timestamp: 1000, zone, state, tokens }),
            ]),
          )
        const active = instances.filter(({ state }) => state === InstanceState.ACTIVE)
        const view = new RingView(toRing(instances), now, { zoneAwareness, replicationFactor: 2 })
        const without = new RingView(toRing(active), now, { zoneAwareness, replicationFactor: 2 })
        expect(ids(view.preferred({ token: key }))).toEqual(ids(without.preferred({ token: key })))
      }),
    )
  })
})

describe('the quorum', () => {
  // This operation lets PENDING instances serve and extend the replica set, which gives more candidates than the
  // replication factor.
  const op = makeOperation([InstanceState.ACTIVE, InstanceState.PENDING], (state) => state === InstanceState.PENDING)
  const view = (rf: number, healthy: number, unhealthy: number): RingView => {
    const total = healthy + unhealthy
    const entries = Array.from({ length: total }, (_, index): [string, InstanceDesc] => [
      `i-${index}`,
      I(index < healthy ? 1000 : 1, index < total - rf ? 'PENDING' : 'ACTIVE', [index + 1], { addr: `addr-${index}` }),
    ])
    return new RingView(RingDesc.of(entries), now, { replicationFactor: rf })
  }

  it.each([
    [1, 1, 0, 0],
    [3, 2, 0, 0],
    [3, 3, 0, 1],
    [3, 2, 1, 0],
    [3, 4, 0, 1],
    [3, 3, 1, 0],
  ])(
    'for replication factor %i with %i healthy and %i unhealthy instances tolerates %i errors',
    (rf, healthy, unhealthy, maxErrors) => {
      const found = view(rf, healthy, unhealthy).get({ token: 0 }, op)
      expect(found.maxErrors).toBe(maxErrors)
      expect(ids(found.instances)).toEqual(Array.from({ length: healthy }, (_, index) => `i-${index}`))
    },
  )

  it.each([
    [3, 1, 2, 'at least 2 live replicas required, could only find 1 - unhealthy instances: addr-1,addr-2'],
    [3, 2, 2, 'at least 3 live replicas required, could only find 2 - unhealthy instances: addr-2,addr-3'],
  ])(
    'for replication factor %i with %i healthy and %i unhealthy instances cannot be reached',
    (rf, healthy, unhealthy, message) => {
      expect(() => view(rf, healthy, unhealthy).get({ token: 0 }, op)).toThrow(message)
    },
  )
})
