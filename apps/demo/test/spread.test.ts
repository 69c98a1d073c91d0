// Tests that the measurement of a ring change counts only that change, in whatever order the members report it.
import { expect, it } from 'vitest'
import type { Route } from '../src/messages.ts'
import { Spread } from '../src/spread.ts'

const stored = (at: number, route: Route | 'local', timestamp: number, readOnly: boolean) =>
  ({ type: 'ring-stored', at, route, entries: { ada: { timestamp, readOnly } } }) as const
const newSpread = (): Spread => new Spread('ada', { timestamp: 10, readOnly: false }, ['ada', 'bob'])

it("a ring change is timed from the writer's store, even if another member reports first", () => {
  const spread = newSpread()
  spread.stored('bob', stored(1040, 'gossip', 11, true))
  expect(spread.lastAfterMs).toBeUndefined()
  spread.stored('ada', stored(1000, 'local', 11, true))
  spread.stored('bob', stored(5000, 'push-pull', 12, true))
  spread.killed('bob')
  expect(spread.arrivals).toEqual([
    { member: 'ada', route: 'local', afterMs: 0 },
    { member: 'bob', route: 'gossip', afterMs: 40 },
  ])
  expect(spread.lastAfterMs).toBe(40)
})

it.each([
  ['an earlier change to the same flag', 9, true],
  ['a heartbeat from just before the change', 11, false],
])('%s is not the arrival of a ring change', (_name, timestamp, readOnly) => {
  const spread = newSpread()
  spread.stored('ada', stored(1000, 'local', 12, true))
  spread.stored('bob', stored(1040, 'gossip', timestamp, readOnly))
  expect(spread.arrivals[1]).toEqual({ member: 'bob', route: 'waiting' })
})
