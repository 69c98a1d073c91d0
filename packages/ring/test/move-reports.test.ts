// Tests the report of moves that a member sends to observers.
import { expect, it } from 'vitest'
import { decodeMoveReport, encodeMoveReport } from '../src/api/move-reports.ts'

const move = {
  kind: 'join',
  instance: 'd\n',
  instances: ['d\n', 'f'],
  member: 'd',
  progress: { items: 1, bytes: 2, share: 0.5 },
} as const
const status = { move, waiting: ['e'], unavailable: [], behind: ['a'], copies: { count: 2, most: 3 } }

it('leaves out a ring whose status is too large, and keeps the others', () => {
  const report = encodeMoveReport([
    ['large', { ...status, waiting: ['x'.repeat(70_000)] }],
    ['small', status],
  ])
  expect([...decodeMoveReport(report)]).toEqual([['small', status]])
})

it.each([
  { ring: 1 },
  { waiting: 'e' },
  { unavailable: [null] },
  { behind: 'a' },
  { copies: {} },
  { move: {} },
  { move: { ...move, progress: {} } },
])('skips a line with %j', (fault) =>
  expect(decodeMoveReport(`{\n${JSON.stringify({ ring: 'a', ...status, ...fault })}`).size).toBe(0),
)
