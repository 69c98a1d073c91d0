// Checks the key ranges that moved between two random small rings, by comparing the owner of each key around a token.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { movedRanges } from '../src/lookup/key-ranges.ts'
import { RingChange } from '../src/lookup/ring-changes.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { anyRing, at, I, NOW, ring } from './rings.ts'

const view = (entries: Parameters<typeof ring>[0]) => new RingView(ring(entries), at(1000))
const keys = [...Array.from({ length: 16 }, (_, key) => key), 2 ** 31, 2 ** 32 - 2, 2 ** 32 - 1]

describe('moved ranges', () => {
  it('agree with the owner of every key', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, (a, b) => {
        const [before, after] = [new RingView(a, NOW), new RingView(b, NOW)]
        const moved = movedRanges(before.instances, after.instances)
        for (const key of keys) {
          const range = moved.find(({ start, end }) => start <= key && key <= end)
          const [from, to] = [before.preferred({ token: key })[0]?.id, after.preferred({ token: key })[0]?.id]
          if (range === undefined) expect(from).toBe(to)
          else expect({ from: range.from, to: range.to }).toEqual({ from, to })
        }
        for (const [index, range] of moved.entries()) {
          expect(range.from).not.toBe(range.to)
          expect(range.end).toBeGreaterThanOrEqual(range.start)
          if (index > 0) expect(range.start).toBeGreaterThan(moved[index - 1]!.end)
        }
      }),
      { numRuns: runs(2000) },
    )
  })

  it('are the same if only the tokens around the changed instances are compared', async () => {
    const entry = fc.record({
      tokens: fc.uniqueArray(fc.oneof(fc.nat(60), fc.constant(2 ** 32 - 1)), { maxLength: 4 }),
      state: fc.constantFrom(0, 0, 0, 1),
    })
    const ringOf = (entries: readonly ({ tokens: number[]; state: number } | null)[]) =>
      RingDesc.of(
        entries.flatMap((each, at) =>
          each
            ? [
                [
                  `i${at}`,
                  new InstanceDesc({ ...each, tokens: Uint32Array.from(each.tokens).sort(), timestamp: 1000 }),
                ] as const,
              ]
            : [],
        ),
      )
    const edits = fc.array(fc.tuple(fc.nat(11), fc.option(entry, { freq: 3 })), { maxLength: 3 })
    await fc.assert(
      fc.property(fc.array(entry, { minLength: 10, maxLength: 10 }), edits, fc.nat(20), (entries, changes, dead) => {
        const edited = Object.assign([...entries], Object.fromEntries(changes))
        const [before, after] = [new RingView(ringOf(entries), at(1000)), new RingView(ringOf(edited), at(1000))]
        const { instances } = after.without(new Set([`i${dead}`]))
        expect(movedRanges(before.instances, instances, after.roster.topology)).toEqual(
          movedRanges(before.instances, instances),
        )
      }),
      { numRuns: runs(2000) },
    )
  })

  it('report for each string or numeric key whether it was gained or lost', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, fc.string(), (a, b, text) => {
        const [before, after] = [new RingView(a, NOW), new RingView(b, NOW)]
        for (const { id } of [...before.instances, ...after.instances]) {
          const ids = { joined: [], left: [], changed: [] }
          const change = new RingChange({ view: before, alive: before }, { view: after, alive: after }, id, ids)
          for (const key of [...keys.map((token) => ({ token })), text]) {
            const [from, to] = [before.preferred(key)[0]?.id, after.preferred(key)[0]?.id]
            const move = change.moveOf(key)
            expect(move && [move.from, move.to]).toEqual(from === to ? undefined : [from, to])
            expect(change.hasGained(key)).toBe(to === id && from !== id)
            expect(change.hasLost(key)).toBe(from === id && to !== id)
          }
        }
      }),
      { numRuns: runs(200) },
    )
  })

  it('are merged when they are adjacent', () => {
    const alone = view({ a: I(1000, 'ACTIVE', [10, 20, 30]) })
    const shared = view({ a: I(1000, 'ACTIVE', [10, 20, 30]), b: I(1000, 'ACTIVE', [15, 18, 40]) })
    expect(movedRanges(alone.instances, shared.instances)).toEqual([
      { start: 10, end: 17, from: 'a', to: 'b' },
      { start: 30, end: 39, from: 'a', to: 'b' },
    ])
    expect(movedRanges([], alone.instances)).toEqual([{ start: 0, end: 2 ** 32 - 1, from: undefined, to: 'a' }])
    expect(movedRanges(shared.instances, shared.instances)).toEqual([])
  })
})
