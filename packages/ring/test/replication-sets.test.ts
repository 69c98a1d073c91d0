// Tests which instances a query over all keys must call, and how many may fail.
import { describe, expect, it } from 'vitest'
import type { InstanceDesc } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { operations } from '../src/lookup/operations.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import type { RingViewOptions } from '../src/lookup/view-options.ts'
import { at, I, ring } from './rings.ts'

const now = at(1000)

/** Instances `a-0`, `a-1`, `b-0` …, of which some are not healthy. */
const zoned = (perZone: Readonly<Record<string, number>>, unhealthy: readonly string[] = []): RingDesc =>
  RingDesc.of(
    Object.entries(perZone).flatMap(([zone, count], zoneIndex) =>
      Array.from({ length: count }, (_, index): [string, InstanceDesc] => [
        `${zone}-${index}`,
        I(unhealthy.includes(`${zone}-${index}`) ? 1 : 1000, 'ACTIVE', [index * 10 + zoneIndex], { zone }),
      ]),
    ),
  )

const setOf = (desc: RingDesc, options: RingViewOptions) => {
  const { instances, ...bounds } = new RingView(desc, now, options).replicationSet(operations.read)
  return { ids: instances.map(({ id }) => id), ...bounds }
}

describe('the replication set of a whole ring', () => {
  const three = { zoneAwareness: true, replicationFactor: 3 }

  it('leaves out a zone with an unhealthy instance', () => {
    expect(setOf(zoned({ a: 2, b: 2, c: 2 }), three)).toMatchObject({ maxErrors: 0, maxUnavailableZones: 1 })
    expect(setOf(zoned({ a: 2, b: 2, c: 2 }, ['b-0', 'b-1']), three)).toEqual({
      ids: ['a-0', 'a-1', 'c-0', 'c-1'],
      maxErrors: 0,
      maxUnavailableZones: 0,
    })
    expect(setOf(zoned({ a: 1, b: 1 }, ['a-0']), { zoneAwareness: true, replicationFactor: 2 })).toEqual({
      ids: ['b-0'],
      maxErrors: 0,
      maxUnavailableZones: 0,
    })
  })

  it('throws an error that names the unhealthy instances when too many zones have one', () => {
    expect(() => setOf(zoned({ a: 2, b: 2, c: 2 }, ['a-1', 'b-0']), three)).toThrow(/a-1, b-0/)
    expect(() => setOf(zoned({ a: 1, b: 1, c: 1 }, ['a-0']), { zoneAwareness: true, replicationFactor: 1 })).toThrow(
      expect.objectContaining({ code: 'NOT_ENOUGH_REPLICAS' }),
    )
  })

  it('guarantees each key a majority in a ring that is not zone-aware', () => {
    const five = (unhealthy: readonly string[]) => setOf(zoned({ a: 5 }, unhealthy), { replicationFactor: 3 })
    expect(five([]).maxErrors).toBe(1)
    expect(five(['a-1'])).toEqual({ ids: ['a-0', 'a-2', 'a-3', 'a-4'], maxErrors: 0 })
    expect(() => five(['a-1', 'a-2'])).toThrow(/4 of 5/)
    expect(setOf(zoned({ a: 2 }), { replicationFactor: 3 })).toMatchObject({ maxErrors: 0 })
  })

  it('cannot be computed for a ring without tokens, whereas allHealthy can', () => {
    const tokenless = new RingView(ring({ b: I(1000), a: I(1000), c: I(1), d: I(1000, 'LEAVING') }), now)
    expect(() => tokenless.replicationSet(operations.read)).toThrow(expect.objectContaining({ code: 'EMPTY_RING' }))
    const ids = (op?: number) => tokenless.allHealthy(op).instances.map(({ id }) => id)
    expect(ids()).toEqual(['a', 'b', 'd'])
    expect(ids(operations.write)).toEqual(['a', 'b'])
    expect(() => new RingView(RingDesc.empty, now).allHealthy()).toThrow(
      expect.objectContaining({ code: 'EMPTY_RING' }),
    )
  })
})

describe('a subring', () => {
  it('contains the instances whose state serves an operation, regardless of heartbeats', () => {
    const view = new RingView(
      ring({ a: I(1, 'ACTIVE', [1]), b: I(1000, 'LEAVING', [2]), c: I(1000, 'JOINING', [3]) }),
      now,
      { replicationFactor: 1 },
    )
    const writable = view.subring(operations.write)
    expect(writable.instances.map(({ id, isHeartbeatHealthy }) => [id, isHeartbeatHealthy])).toEqual([['a', false]])
    expect(view.subring(operations.read).owner({ token: 1 })!.instance.id).toBe('b')
    expect(view.subring(operations.read).owner({ token: 2 })!.instance.id).toBe('a')
  })
})

describe('instance counts', () => {
  it('report total, token-holding and writable instances for one zone or the whole ring', () => {
    const z = { zone: 'z' }
    const view = new RingView(
      ring({ a: I(1, 'ACTIVE', [1], z), b: I(1, 'ACTIVE', [], z), c: I(1, 'ACTIVE', [2], { readOnly: true }) }),
      now,
    )
    expect(view.counts()).toEqual({ instances: 3, withTokens: 2, writable: 1 })
    expect(view.counts('z')).toEqual({ instances: 2, withTokens: 1, writable: 1 })
    expect(view.counts('')).toEqual({ instances: 1, withTokens: 1, writable: 0 })
    expect(view.counts('y')).toEqual({ instances: 0, withTokens: 0, writable: 0 })
  })
})
