// Tests the contents of a ring snapshot.
import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { operations } from '../src/lookup/operations.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { anyRing, at, I, NOW, ring } from './rings.ts'

describe('RingView instances', () => {
  it('exclude tombstones, are sorted in byte order, and use the entry name as their id', () => {
    const view = new RingView(ring({ b: I(1, 'PENDING', [], { id: '' }), a: I(1), c: I(1, 'LEFT') }), at(1))
    expect(view.instances.map(({ id, state }) => [id, state])).toEqual([
      ['a', 'ACTIVE'],
      ['b', 'PENDING'],
    ])
    expect(view.instance('b')?.id).toBe('b')
    expect(view.instance('c')).toBeUndefined()
  })

  it('list only the tokens that they hold after conflict resolution', () => {
    const view = new RingView(ring({ a: I(1, 'LEAVING', [1, 2]), b: I(1, 'ACTIVE', [2]) }), at(1))
    expect(view.instances.map(({ tokens }) => [...tokens])).toEqual([[1], [2]])
    expect(view.tokenCount).toBe(2)
  })

  it('are omitted if their zone is excluded', () => {
    const two = ring({ a: I(1, 'ACTIVE', [1], { zone: 'x' }), b: I(1, 'ACTIVE', [2], { zone: 'y' }) })
    const view = new RingView(two, at(1), { excludedZones: ['x'] })
    expect(view.instances.map(({ id }) => id)).toEqual(['b'])
    expect(view.zones).toEqual(['y'])
  })

  it('have their zones listed in byte order, including the unnamed zone', () => {
    const zones = { a: '\u{1F600}', b: '\uFB00', c: '', d: '' }
    const view = new RingView(
      RingDesc.of(Object.entries(zones).map(([name, zone]) => [name, I(1, 'ACTIVE', [], { zone })])),
      at(1),
    )
    expect(view.zones).toEqual(['', '\uFB00', '\u{1F600}'])
  })
})

describe('RingView heartbeats', () => {
  const healthy = (timestamp: number | bigint, seconds: number): boolean =>
    new RingView(ring({ a: I(timestamp) }), at(seconds), { heartbeatTimeoutMs: 60_000 }).instances[0]!
      .isHeartbeatHealthy

  it('are healthy up to and including the timeout', () => {
    expect(healthy(100, 160)).toBe(true)
    expect(healthy(100, 160.001)).toBe(false)
  })

  it('are healthy when dated slightly ahead, but not in the far future', () => {
    expect(healthy(130, 100)).toBe(true)
    expect(healthy(100 + 3600, 100)).toBe(true)
    expect(healthy(100 + 3601, 100)).toBe(false)
    expect(healthy(2n ** 62n, 100)).toBe(false)
  })

  it('must be healthy for an instance to serve an operation, in addition to its state', () => {
    const view = new RingView(ring({ a: I(100), b: I(30), c: I(100, 'LEAVING') }), at(100))
    expect(view.instances.map((instance) => instance.serves(operations.write))).toEqual([true, false, false])
    expect(view.instances.map((instance) => instance.serves(operations.read))).toEqual([true, false, true])
  })

  it('keep their health until validUntil, and not longer', async () => {
    const options = { heartbeatTimeoutMs: 1_000 }
    const healthOf = (any: RingDesc, wallNow: typeof NOW) =>
      new RingView(any, wallNow, options).instances.map(({ isHeartbeatHealthy }) => isHeartbeatHealthy)
    await fc.assert(
      fc.property(anyRing, fc.integer({ min: -5_000_000, max: 5_000_000 }), (any, shift) => {
        const wallNow = (NOW + shift) as typeof NOW
        const { validUntil } = new RingView(any, wallNow, options)
        expect(validUntil).toBeGreaterThanOrEqual(wallNow)
        if (validUntil === Number.POSITIVE_INFINITY) {
          expect(healthOf(any, (wallNow + 10_000_000_000) as typeof NOW)).toEqual(healthOf(any, wallNow))
          return
        }
        // Beyond 2^51 milliseconds, floating-point precision is too low for this check.
        if (validUntil > 2 ** 51) return
        if (validUntil > wallNow)
          expect(healthOf(any, (validUntil - 0.5) as typeof NOW)).toEqual(healthOf(any, wallNow))
        expect(healthOf(any, (validUntil + 0.5) as typeof NOW)).not.toEqual(healthOf(any, wallNow))
      }),
    )
  })
})

describe('a RingView derived from a previous view', () => {
  it('equals a view built from scratch', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, fc.integer({ min: 0, max: 14 }), (before, after, key) => {
        const mixed = before.with([...after].slice(0, 2))
        const fresh = new RingView(mixed, NOW)
        const reused = new RingView(mixed, NOW, {}, new RingView(before, NOW))
        expect(reused.hash()).toBe(fresh.hash())
        expect(reused.instances).toEqual(fresh.instances)
        expect(reused.owner({ token: key })).toEqual(fresh.owner({ token: key }))
        expect(reused.ownership()).toEqual(fresh.ownership())
      }),
    )
  })
})

describe('a RingView derived from a previous view with unchanged tokens', () => {
  const [a, b] = [I(1, 'ACTIVE', [1, 2], { zone: 'x' }), I(1, 'ACTIVE', [2, 3], { zone: 'x' })]
  const before = new RingView(ring({ a, b }), at(1), { zoneAwareness: true, replicationFactor: 1 })
  const then = (after: RingDesc): RingView =>
    new RingView(after, at(1), { zoneAwareness: true, replicationFactor: 1 }, before)

  it('reflects a changed zone', () => {
    expect(then(ring({ a, b: b.with({ zone: 'y' }) })).zones).toEqual(['x', 'y'])
  })

  it('reflects a changed instance name', () => {
    expect(then(ring({ a, c: b })).owner({ token: 2 })!.instance.id).toBe('c')
    expect([
      ...then(ring({ a, c: b }))
        .ownership()
        .keys(),
    ]).toEqual(['a', 'c'])
    expect(then(ring({ c: a, b })).instance('b')!.tokens).toEqual(Uint32Array.of(2, 3))
  })

  it('reassigns a contested token when its holder starts leaving', () => {
    expect(before.owner({ token: 1 })!.instance.id).toBe('a')
    expect(then(ring({ a: a.with({ state: 1 }), b })).owner({ token: 1 })!.instance.id).toBe('b')
  })
})

describe('RingView ownership', () => {
  const share = (desc: RingDesc) =>
    Object.fromEntries(
      [...new RingView(desc, at(1)).ownership()].map(([id, { ring, zone }]) => [id, [ring * 2 ** 32, zone * 2 ** 32]]),
    )

  it('is the distance from the preceding token, in the ring and in the zone', () => {
    const z = { zone: 'z' }
    expect(
      share(ring({ a: I(1, 'ACTIVE', [10, 40], z), b: I(1, 'ACTIVE', [20], z), c: I(1, 'ACTIVE', [30]), d: I(1) })),
    ).toEqual({
      a: [2 ** 32 - 30 + 10, 2 ** 32 - 30 + 20].map((owned, index) => (index === 0 ? owned : 2 ** 32 - 40 + 10 + 20)),
      b: [10, 10],
      c: [10, 2 ** 32],
      d: [0, 0],
    })
  })

  it('is the whole ring for a single token', () => {
    expect(share(ring({ a: I(1, 'ACTIVE', [0]) }))).toEqual({ a: [2 ** 32, 2 ** 32] })
  })

  it('equals the fraction of keys that each instance owns', async () => {
    await fc.assert(
      fc.property(anyRing, (any) => {
        const view = new RingView(any, NOW)
        const shares = view.ownership()
        const total = [...shares.values()].reduce((sum, { ring }) => sum + ring, 0)
        expect(total).toBe(view.tokenCount === 0 ? 0 : 1)
        // Random tokens lie below 13; from there up all keys belong to the owner of the first token.
        const owned = new Map<string, number>()
        for (let key = 0; key < 13; key++) {
          const id = view.owner({ token: key })?.instance.id
          if (id !== undefined) owned.set(id, (owned.get(id) ?? 0) + 1)
        }
        const last = view.owner({ token: 13 })?.instance.id
        for (const [id, { ring }] of shares)
          expect(ring * 2 ** 32).toBe((owned.get(id) ?? 0) + (id === last ? 2 ** 32 - 13 : 0))
      }),
    )
  })
})

describe('the ring fingerprint', () => {
  const base = { a: I(1, 'ACTIVE', [1, 2], { addr: 'a:1', zone: 'z' }), b: I(1, 'JOINING') }
  const hash = (entries: Record<string, ReturnType<typeof I>>): string => new RingView(ring(entries), at(1)).hash()

  it('is computed as documented', () => {
    const u32 = (...numbers: number[]) =>
      Buffer.concat(numbers.map((n) => Buffer.from(n.toString(16).padStart(8, '0'), 'hex')))
    const text = (value: string) => Buffer.concat([u32(value.length), Buffer.from(value)])
    const a = [text('a'), text('a:1'), text('z'), u32(0, 2, 1, 2)]
    const b = [text('b'), text(''), text(''), u32(3, 0)]
    const sha = createHash('sha256')
      .update(Buffer.concat([...a, ...b]))
      .digest('hex')
    expect(hash(base)).toBe(sha.slice(0, 32))
  })

  it('does not depend on heartbeats, tombstones and registrations', () => {
    const later = { ...base, a: base.a.with({ timestamp: 9, registeredTimestamp: 5 }), c: I(9, 'LEFT') }
    expect(hash(later)).toBe(hash(base))
  })

  it.each([
    ['id', { ...base, c: I(1) }],
    ['address', { ...base, a: base.a.with({ addr: 'a:2' }) }],
    ['zone', { ...base, a: base.a.with({ zone: 'y' }) }],
    ['state', { ...base, a: base.a.with({ state: 1 }) }],
    ['tokens', { ...base, a: base.a.with({ tokens: [1, 3] }) }],
  ])('changes with a different %s', (_what, entries) => {
    expect(hash(entries)).not.toBe(hash(base))
  })
})

describe('RingView options', () => {
  it.each([
    { replicationFactor: 0 },
    { replicationFactor: 1.5 },
    { heartbeatTimeoutMs: 0 },
    { heartbeatTimeoutMs: Number.NaN },
  ])('rejects %j', (options) => {
    expect(() => new RingView(RingDesc.empty, at(1), options)).toThrow(
      expect.objectContaining({ code: 'OPTION_INVALID' }),
    )
  })
})
