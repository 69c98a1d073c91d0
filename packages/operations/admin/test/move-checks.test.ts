import { expect, it } from 'vitest'
import type { RingFacts } from '../src/checks/facts.ts'
import { checkCopies } from '../src/checks/move-checks.ts'
import { describeMoves } from '../src/move-text.ts'

it.each([
  [{ count: 3, most: 3 }, [], undefined],
  [{ count: 0, most: 0 }, [], undefined],
  [{ count: 2, most: 3 }, [], 'warning'],
  [{ count: 2, most: 3 }, ['c'], 'note'],
])('copies %j, while %j wait to join, are reported as %s', (copies, waiting, severity) => {
  const moves = { copies, waiting, unavailable: [], behind: [] }
  const ring = { key: 'store', moves, reading: { zoneAwareness: false } } as unknown as RingFacts
  expect(checkCopies(ring)[0]?.severity).toBe(severity)
  expect(describeMoves(moves).includes('Each key has 2 of the 3 copies that it has had.')).toBe(severity !== undefined)
})
