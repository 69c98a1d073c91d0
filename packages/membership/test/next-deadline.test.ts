// The next deadline of a machine is the earliest one. When several are equal, the first in `deadlineOrder` comes first.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type DeadlineKind, type DeadlineReason, Deadlines, deadlineOrder } from '../src/table/deadlines.ts'

const reasons = Object.keys(deadlineOrder) as DeadlineReason[]

it('the next deadline is always the earliest one after any sequence of changes', async () => {
  const at = fc.oneof(fc.nat(5), fc.constant(Number.POSITIVE_INFINITY))
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.constantFrom(...reasons), at), { maxLength: 60 }), (changes) => {
      const deadlines = new Deadlines()
      const times = new Map<DeadlineReason, number>()
      for (const [reason, time] of changes) {
        deadlines.set(deadlineOrder[reason] as DeadlineKind, time)
        times.set(reason, time)
        const first = Math.min(...times.values())
        const due = reasons.find((each) => times.get(each) === first)
        expect(deadlines.next).toEqual(first === Number.POSITIVE_INFINITY ? undefined : { at: first, reason: due })
      }
    }),
  )
})
