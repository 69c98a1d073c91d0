// Tests the resolution of tokens that several instances claim.
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { InstanceDesc, InstanceState } from '../src/instances/instance-desc.ts'
import type { RingDesc } from '../src/instances/ring-desc.ts'
import { OwnEntry } from '../src/lifecycler/own-entry.ts'
import { resolveTokens, type TokenOwnership } from '../src/lookup/topology.ts'
import { anyRing, I, NOW, names, ring } from './rings.ts'

/** Tokens of each live instance after resolution. */
const held = (any: RingDesc): Record<string, number[]> => {
  const live = [...any].filter(([, entry]) => !entry.isTombstone)
  const { held } = resolveTokens(live.map(([, entry]) => entry))
  return Object.fromEntries(live.map(([name], index) => [name, [...held[index]!]]))
}

describe('a token conflict between instances', () => {
  it('is won by the instance that is not LEAVING, and the loser keeps its other tokens', () => {
    expect(held(ring({ a: I(1, 'ACTIVE', [30, 40]), b: I(1, 'LEAVING', [30, 50]) }))).toEqual({ a: [30, 40], b: [50] })
    expect(held(ring({ a: I(1, 'LEAVING', [30, 40]), b: I(1, 'ACTIVE', [30, 50]) }))).toEqual({ a: [40], b: [30, 50] })
  })

  it('is won by the smaller name when both instances are LEAVING, or neither is', () => {
    const three = ring({ a: I(1, 'LEAVING', [5]), b: I(2, 'JOINING', [5]), c: I(2, 'ACTIVE', [5]) })
    expect(held(three)).toEqual({ a: [], b: [5], c: [] })
    expect(held(ring({ a: I(1, 'LEAVING', [5]), b: I(2, 'LEAVING', [5]) }))).toEqual({ a: [5], b: [] })
  })

  it('is resolved by comparing names in byte order, not in UTF-16 order', () => {
    expect('\u{1F600}' < '\uFB00').toBe(true)
    expect(held(ring({ '\u{1F600}': I(9, 'ACTIVE', [5]), '\uFB00': I(1, 'ACTIVE', [5]) }))).toEqual({
      '\uFB00': [5],
      '\u{1F600}': [],
    })
  })

  it('is resolved independently of timestamps, ids and addresses', () => {
    const two = ring({ a: I(1, 'ACTIVE', [5], { id: 'z', addr: 'z' }), b: I(9, 'ACTIVE', [5], { id: 'a', addr: 'a' }) })
    expect(held(two)).toEqual({ a: [5], b: [] })
  })

  it("is re-evaluated when only an instance's state changes, unlike in dskit", () => {
    expect(held(ring({ a: I(2, 'LEAVING', [5]), b: I(1, 'ACTIVE', [5]) }))).toEqual({ a: [], b: [5] })
  })

  it('is resolved without copying the token list of an instance that lost no token', () => {
    const a = I(1, 'ACTIVE', [30, 40])
    expect(resolveTokens([a]).held[0]).toBe(a.tokens)
  })

  it('has the same winner as a naive pairwise comparison, for random rings', () => {
    fc.assert(
      fc.property(anyRing, (any) => {
        const live = [...any].filter(([, entry]) => !entry.isTombstone)
        const claims = live.flatMap(([name, entry]) => Array.from(entry.tokens, (token) => ({ token, name, entry })))
        const beats = (x: { name: string; entry: InstanceDesc }, y: { name: string; entry: InstanceDesc }): boolean => {
          const leaves = (entry: InstanceDesc): boolean => entry.state === InstanceState.LEAVING
          if (leaves(x.entry) !== leaves(y.entry)) return leaves(y.entry)
          return Buffer.compare(Buffer.from(x.name), Buffer.from(y.name)) < 0
        }
        const expected = claims
          .filter(
            (claim) => !claims.some((other) => other.token === claim.token && other !== claim && beats(other, claim)),
          )
          .sort((x, y) => x.token - y.token)
        const { tokens, owners, held } = resolveTokens(live.map(([, entry]) => entry))
        expect(Array.from(tokens, (token, index) => [token, live[owners[index]!]![0]])).toEqual(
          expected.map(({ token, name }) => [token, name]),
        )
        for (const [index, [name]] of live.entries())
          expect([...held[index]!]).toEqual(expected.filter((claim) => claim.name === name).map(({ token }) => token))
      }),
    )
  })

  it('makes the lifecycler of each losing instance drop the token from its entry', () => {
    fc.assert(
      fc.property(anyRing, anyRing, (one, other) => {
        for (const id of names) {
          const generator = { generate: () => new Uint32Array(0) }
          const own = new OwnEntry({ instance: { id, address: '' }, tokenCount: 0, generator, heartbeatPeriodMs: 1000 })
          // The same `OwnEntry` is used for several rings, which exercises its cache of token comparisons.
          for (const any of [one, other, one])
            if (any.get(id)?.isTombstone === false)
              expect([...own.renewed(any, false, NOW).get(id)!.tokens]).toEqual(held(any)[id])
        }
      }),
    )
  })

  it('has the same winner after an incremental update as after a full rebuild', () => {
    // Most tokens are unchanged, a few move and some conflict, which exercises the incremental update.
    const instance = fc.record({
      tokens: fc.uniqueArray(fc.integer({ min: 0, max: 60_000 }), { minLength: 20, maxLength: 40 }),
      state: fc.constantFrom(0, 0, 1),
    })
    const shapes = { shifted: 0, contested: 0 }
    fc.assert(
      fc.property(
        fc.array(instance, { minLength: 30, maxLength: 40 }),
        fc.array(fc.tuple(fc.nat(39), fc.option(instance)), { maxLength: 3 }),
        (before, changes) => {
          const nameOf = (index: number): string => `i-${String(index).padStart(2, '0')}`
          const entryOf = ({ tokens, state }: (typeof before)[0]) => new InstanceDesc({ timestamp: 1, tokens, state })
          const then = before.map((one, index) => ({ name: nameOf(index), entry: entryOf(one) }))
          const changed = new Map(changes.map(([index, one]) => [nameOf(index), one]))
          const now = then.filter(({ name }) => changed.get(name) !== null)
          for (const [name, one] of changed)
            if (one !== null) {
              const at = now.findIndex((other) => other.name >= name)
              now.splice(at < 0 ? now.length : at, Number(now[at]?.name === name), { name, entry: entryOf(one) })
            }
          const entries = now.map(({ entry }) => entry)
          const former = {
            ownership: resolveTokens(then.map(({ entry }) => entry)),
            positions: Int32Array.from(now, ({ name }) => then.findIndex((other) => other.name === name)),
          }
          const comparable = ({ lost, change: _, ...settled }: TokenOwnership) => ({
            ...settled,
            // The instances that lost a conflict over one token may be in any order.
            lost: Array.from(lost.tokens, (token, index) => `${token} ${lost.owners[index]}`).sort(),
          })
          const derived = resolveTokens(entries, former)
          expect(comparable(derived)).toEqual(comparable(resolveTokens(entries)))
          if (derived.change) {
            const { removed, added } = derived.change
            const kept = former.ownership.tokens.filter((token) => !removed.includes(token))
            expect(Uint32Array.from([...kept, ...added]).sort()).toEqual(derived.tokens)
          }
          shapes.shifted += Number(now.length !== then.length)
          shapes.contested += Number(former.ownership.lost.tokens.length > 0)
        },
      ),
      // Shrinking rings with a thousand tokens would take too long.
      { endOnFailure: true },
    )
    expect(shapes.shifted).toBeGreaterThan(5)
    expect(shapes.contested).toBeGreaterThan(5)
  })
})
