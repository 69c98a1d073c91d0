// Goal: each decision about a connection has the documented outcome. Method: one table row for each case.
import { expect, it } from 'vitest'
import { judgeFailedDial } from '../src/sessions/dialer.ts'
import { judgeBreak, roleOf } from '../src/sessions/liveness.ts'

const direct = { isRelayed: false }
const relayed = { isRelayed: true }

it.each([
  { opened: relayed, current: undefined, wasDialledToReplace: true, role: 'first' },
  { opened: relayed, current: direct, wasDialledToReplace: true, role: 'new-route' },
  { opened: direct, current: relayed, wasDialledToReplace: false, role: 'new-route' },
  { opened: direct, current: direct, wasDialledToReplace: true, role: 'replacement' },
  { opened: relayed, current: relayed, wasDialledToReplace: false, role: 'spare' },
])('a new connection $opened beside $current has the role $role', ({ opened, current, wasDialledToReplace, role }) => {
  expect(roleOf(opened, current, wasDialledToReplace)).toBe(role)
})

it.each([
  [{}, 'crash'],
  [{ isClosing: true }, 'expected'],
  [{ isRelayed: true }, 'relayed'],
  [{ open: { size: 1 } }, 'still-connected'],
  [{ wasSilent: true }, 'was-silent'],
])('a broken connection with %j is judged as %s', (difference, verdict) => {
  const facts = { isClosing: false, isRelayed: false, open: { size: 0 }, wasSilent: false, ...difference }
  expect(judgeBreak(facts, facts)).toBe(verdict)
})

it.each([
  ['unreachable', { hasLeft: true, excludedAfter: 0 }, 'retry'],
  ['unknown-member', { hasLeft: false, excludedAfter: undefined }, 'await-join'],
  ['unknown-member', { hasLeft: true, excludedAfter: undefined }, 'discard'],
  ['unknown-member', { hasLeft: false, excludedAfter: 0 }, 'discard'],
  ['memberlist-only', { hasLeft: false, excludedAfter: undefined }, 'discard'],
] as const)('a dial that fails as %s for a member with %j is judged as %s', (problem, peer, verdict) => {
  expect(judgeFailedDial(problem, peer)).toBe(verdict)
})
