import { expect, it } from 'vitest'
import { type ClaimFacts, type ClaimOutcome, judgeClaim } from '../src/status/takeover/judge-claim.ts'

const newerClaim: ClaimFacts = {
  status: 'alive',
  statusForMs: 1000,
  listedIncarnation: 5,
  claimedIncarnation: 6,
  deadNodeReclaimMs: 0,
  provenTakeover: true,
  isAuthenticated: false,
}
const left = { status: 'left' } as const
const unproven = { provenTakeover: false }

it.each<[ClaimOutcome, string, Partial<ClaimFacts>]>([
  ['refuse-and-probe', 'it is newer than an alive holder', {}],
  ['refuse-and-probe', 'it is authenticated but the holder is alive', { isAuthenticated: true }],
  ['refuse-and-probe', 'the holder is suspect beyond the reclaim time', { status: 'suspect', deadNodeReclaimMs: 1 }],
  ['refuse-and-probe', 'the holder is dead and there is no reclaim time', { status: 'dead' }],
  ['refuse-and-probe', 'the holder is dead for exactly the reclaim time', { status: 'dead', deadNodeReclaimMs: 1000 }],
  ['refuse', 'it has the incarnation of the holder', { claimedIncarnation: 5 }],
  ['refuse', 'it is older than the holder', { claimedIncarnation: 0 }],
  ['ignore', 'the name is free but the incarnation is 0', { ...left, claimedIncarnation: 0 }],
  ['check-old-address', 'the holder has left', left],
  ['check-old-address', 'it is older than a holder that has left', { ...left, claimedIncarnation: 1 }],
  ['move', 'the holder has left and messages are authenticated', { ...left, isAuthenticated: true }],
  ['move', 'the holder is dead beyond the reclaim time', { status: 'dead', deadNodeReclaimMs: 999 }],
  ['refuse-and-report', 'the name is held and provenTakeover is off', unproven],
  ['move', 'the name is free and provenTakeover is off', { ...left, ...unproven, claimedIncarnation: 0 }],
])('the outcome of a claim is %s if %s', (outcome, _, facts) => {
  expect(judgeClaim({ ...newerClaim, ...facts })).toBe(outcome)
})
