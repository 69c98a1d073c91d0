// Tests the resolution of tokens that several instances claim.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { InstanceDesc, InstanceState } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { OwnEntry } from '../src/lifecycler/own-entry.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { anyRing, I, NOW, names, ring } from './rings.ts'

/** Tokens of each live instance after resolution. */
const held = (any: RingDesc): Record<string, number[]> =>
  Object.fromEntries(new RingView(any, NOW).instances.map(({ id, tokens }) => [id, [...tokens]]))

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
    expect(new RingView(ring({ a }), NOW).instance('a')!.tokens).toBe(a.tokens)
  })

  it('has the same winner as a naive pairwise comparison, for random rings', async () => {
    await fc.assert(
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
        const { tokens, owners, held } = new RingView(any, NOW).roster.topology
        expect(Array.from(tokens, (token, index) => [token, live[owners[index]!]![0]])).toEqual(
          expected.map(({ token, name }) => [token, name]),
        )
        for (const [index, [name]] of live.entries())
          expect([...held[index]!]).toEqual(expected.filter((claim) => claim.name === name).map(({ token }) => token))
      }),
    )
  })

  it('makes the lifecycler of each losing instance drop the token from its entry', async () => {
    await fc.assert(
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

  it('has the same winner, zones and token index after each of many small changes as after a full rebuild', async () => {
    // Most tokens are unchanged, a few move and some conflict, which exercises the incremental update.
    const fields = {
      tokens: fc.uniqueArray(fc.nat(30_000), { maxLength: 12 }).map((list) => list.map((token) => token * 143_000)),
      state: fc.constantFrom(InstanceState.ACTIVE, InstanceState.ACTIVE, InstanceState.LEAVING, InstanceState.LEFT),
      zone: fc.constantFrom('a', 'b', 'b', 'c', ''),
      readOnly: fc.boolean(),
    }
    const edit = fc.tuple(fc.nat(59), fc.option(fc.record(fields, { requiredKeys: [] })))
    const nameOf = (index: number): string => `i-${index}`
    const described = ({ roster: { topology }, instances }: RingView): string => {
      const { names, tokens, owners, zones, zoneOf, isReadOnly, index } = topology
      const found = Array.from(tokens, (token) => index.after(token))
      const views = instances.map(({ id, zone, state, tokens }) => `${id} ${zone} ${state} ${tokens}`)
      return [names, tokens, owners, zones, zoneOf, isReadOnly, found, views].join('\n')
    }
    // Random tokens rarely conflict, so one turn of each run claims this token of instance 7.
    const contested = 7 * 143_000
    const turns = fc.array(fc.array(edit, { minLength: 1, maxLength: 3 }), { minLength: 12, maxLength: 12 })
    const property = fc.property(turns, fc.nat(59), fc.nat(11), (turns, claimant, claimAt) => {
      const own = (index: number): number[] => Array.from({ length: 10 }, (_, at) => (at * 2999 + index) * 143_000)
      let desc = RingDesc.of(Array.from({ length: 40 }, (_, index) => [nameOf(index), I(1, 'ACTIVE', own(index))]))
      let view = new RingView(desc, NOW)
      for (const [turn, edits] of turns.entries()) {
        const claims: typeof edits = turn === claimAt ? [[claimant, { tokens: [contested] }]] : []
        for (const [index, changes] of [...edits, ...claims]) {
          const entry = desc.get(nameOf(index)) ?? new InstanceDesc({ timestamp: 1, tokens: own(index) })
          desc = desc.with([[nameOf(index), changes ? entry.with(changes) : undefined]])
        }
        view = new RingView(desc, NOW, {}, view)
        expect(described(view)).toBe(described(new RingView(RingDesc.of([...desc]), NOW)))
      }
    })
    // Shrinking rings with hundreds of tokens would take too long.
    await fc.assert(property, { endOnFailure: true, numRuns: 60 })
  })
})
