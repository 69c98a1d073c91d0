// Tests counters against the deletion log, in every order of exchanges.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { KvStore } from '../src/store/kv-store.ts'
import { counter } from '../src/values/counter.ts'
import { ABSENCE_MS, stores } from './deletion-log-fixtures.ts'

describe('a store with a deletion log', () => {
  it.each([
    ['clear', 1000],
    ['clear', 3 * 60_000],
    ['clear', ABSENCE_MS],
    ['delete', ABSENCE_MS],
  ])(
    'preserves a counter increment exactly once if it was concurrent with a %s %i ms ago, in every exchange order',
    async (how, awayMs) => {
      const meetings = fc.array(fc.tuple(fc.nat(3), fc.nat(3)), { maxLength: 8 })
      await fc.assert(
        fc.property(meetings, async (order) => {
          const { system, make, tell } = stores()
          const all = [make(), make(), make(), make()]
          const [clearer, witness, away, neighbour] = all as [KvStore, KvStore, KvStore, KvStore]
          const [backup, values] = [make(), () => all.map((store) => store.get('c', counter)?.value ?? 0)]
          const meetAll = async () => {
            for (const from of [...all, ...all]) for (const to of all) await tell(from, to)
          }
          await away.update('c', counter, (state) => state.add(10).add(-1))
          await meetAll()
          await system.advance(10)
          await (how === 'clear' ? clearer.update('c', counter, (state) => state.clear()) : clearer.delete('c'))
          await tell(clearer, witness)
          await away.update('c', counter, (state) => state.add(2))
          await tell(away, neighbour)
          await away.update('c', counter, (state) => state.add(3))
          await tell(away, backup)
          await system.advance(awayMs)
          for (const [from, to] of order) await tell(all[from]!, all[to]!)
          await meetAll()
          expect(values()).toEqual([5, 5, 5, 5])

          // A second clear must remove the preserved increment permanently, even if a copy from before the first clear
          // arrives.
          await system.advance(awayMs)
          await witness.update('c', counter, (state) => state.clear())
          await meetAll()
          await system.advance(ABSENCE_MS)
          all.push(backup)
          await meetAll()
          expect(values()).toEqual([0, 0, 0, 0, 0])
        }),
        { numRuns: 25 },
      )
    },
  )
})
