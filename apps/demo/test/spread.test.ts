// Tests that the measurement of a ring change counts only that change, in whatever order the members report it.
import { expect, it } from 'vitest'
import type { Route } from '../src/messages.ts'
import { Spread } from '../src/spread.ts'

const stored = (at: number, route: Route | 'local', timestamp: number, readOnly: boolean) =>
  ({ type: 'ring-stored', at, route, entries: { ada: { timestamp, readOnly } } }) as const
const newSpread = (members = ['ada', 'bob']): Spread =>
  new Spread('ada', { timestamp: 10, readOnly: false }, members, 990)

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

it.each([
  ['is killed', (spread: Spread) => spread.killed('bob')],
  ['stores a newer entry without it', (spread: Spread) => spread.stored('bob', stored(2000, 'gossip', 12, false))],
])('a ring change is lost when its last holder %s', (_name, lose) => {
  const spread = newSpread(['ada', 'bob', 'cleo'])
  spread.stored('ada', stored(1000, 'local', 11, true))
  spread.stored('bob', stored(1040, 'gossip', 11, true))
  spread.killed('ada')
  expect(spread.isLost).toBe(false)
  lose(spread)
  expect(spread).toMatchObject({ isLost: true, lastAfterMs: undefined })
  expect(spread.arrivals[2]).toEqual({ member: 'cleo', route: 'lost' })
})

it('a ring change that its writer sent just before it was killed is timed from the request', () => {
  const spread = newSpread()
  spread.killed('ada')
  expect(spread.isLost).toBe(true)
  spread.stored('bob', stored(1040, 'direct', 11, true))
  expect(spread).toMatchObject({ isLost: false, lastAfterMs: 50 })
})

it('faults after the last arrival do not change a measurement', () => {
  const spread = newSpread(['ada'])
  spread.stored('ada', stored(1000, 'local', 11, true))
  spread.disturb('a stall')
  spread.killed('ada')
  expect(spread).toMatchObject({ isLost: false, lastAfterMs: 0, faults: new Set() })
})
