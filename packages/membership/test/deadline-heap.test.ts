// Entries are removed in time order, ties in insertion order, and the deadline always tracks the first entry. The heap
// is compared with a sorted array.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { DeadlineHeap, Deadlines, deadlineOrder, type Timed } from '../src/table/deadlines.ts'

interface Ticket extends Timed {
  readonly item: number
}

interface Entry {
  at: number
  readonly order: number
  readonly ticket: Ticket
}

const operation = fc.record({
  kind: fc.constantFrom('add', 'add', 'add', 'move', 'remove', 'shift', 'again', 'clear'),
  at: fc.oneof(
    { weight: 4, arbitrary: fc.nat(6) },
    { weight: 6, arbitrary: fc.nat(1000) },
    { weight: 1, arbitrary: fc.constant(Number.POSITIVE_INFINITY) },
  ),
  which: fc.nat(1000),
})

describe('DeadlineHeap', () => {
  it('matches a sorted array under random operations', async () => {
    await fc.assert(
      fc.property(fc.array(operation, { maxLength: 150, size: 'max' }), (operations) => {
        const deadlines = new Deadlines()
        const heap = new DeadlineHeap<Ticket>(deadlines, deadlineOrder.relay)
        let model: Entry[] = []
        const gone: Ticket[] = []
        let order = 0
        for (const { kind, at, which } of operations) {
          const entry = model[which % Math.max(1, model.length)]
          if (kind === 'add') {
            const ticket: Ticket = { at, item: order, heapNode: undefined }
            heap.add(ticket)
            model.push({ at, order, ticket })
            order++
          } else if (kind === 'clear' && which % 40 === 0) {
            heap.clear()
            gone.push(...model.map(({ ticket }) => ticket))
            model = []
          } else if (kind === 'again' && gone.length > 0) {
            // Operations on a removed entry have no effect.
            heap.move(gone[which % gone.length]!, at)
            heap.remove(gone[which % gone.length]!)
          } else if (kind === 'shift') {
            expect(heap.shift()?.item).toBe(model[0]?.order)
            if (model[0]) gone.push(model.shift()!.ticket)
          } else if (entry && kind === 'move') {
            heap.move(entry.ticket, at)
            entry.at = at
          } else if (entry && kind === 'remove') {
            heap.remove(entry.ticket)
            model.splice(model.indexOf(entry), 1)
            gone.push(entry.ticket)
          }
          model.sort((a, b) => (a.at === b.at ? a.order - b.order : a.at - b.at))
          expect(new Set(model.map(({ ticket }) => ticket.heapNode?.position))).toEqual(new Set(model.keys()))
          expect(heap.nextAt).toBe(model[0]?.at ?? Number.POSITIVE_INFINITY)
          expect(deadlines.next?.at ?? Number.POSITIVE_INFINITY).toBe(heap.nextAt)
          expect(heap.first?.item).toBe(model[0]?.order)
          expect(model.every(({ ticket, at: due }) => ticket.at === due)).toBe(true)
        }
        expect(model.map(() => heap.shift()?.item)).toEqual(model.map((each) => each.order))
        expect(heap.shift()).toBeUndefined()
      }),
      { numRuns: runs(150) },
    )
  })
})
