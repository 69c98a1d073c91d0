// Goal: a copy never counts as complete without its source. Method: the plan of a spread with one replica.
import { expect, it } from 'vitest'
import { Placement } from '../src/moves/placement.ts'
import { copiesOf, missingSources } from '../src/moves/plan.ts'

it('a spread lacks its source even if that is no replica of the keys', () => {
  const seats = ['a', 'b'].map((id, at) => ({ id, zone: '', tokens: [at], member: id, since: 0, isLacking: false }))
  const move = { kind: 'spread', id: 'a', driver: 'a', run: 1, acceptsLoss: false } as const
  const layout = { lineage: 1, epoch: 1, stamp: 1, replicationFactor: 1, zoneAwareness: false, seats, move }
  expect(copiesOf(Placement.of(layout)).map((copy) => missingSources(copy, (id) => id !== 'a'))).toEqual([['a']])
})
