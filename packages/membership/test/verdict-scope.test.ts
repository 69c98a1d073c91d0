import { expect, it } from 'vitest'
import { type VerdictFacts, type VerdictScope, verdictScope } from '../src/status/verdict-scope.ts'

/** Members by status. `alive` includes the local member, and `suspect` the member that is declared dead. */
function members({ alive = 8, suspect = 1, dead = 0, left = 0 }) {
  const recordCount = alive + suspect + dead + left
  return { recordCount, aliveCount: alive, suspectCount: suspect, peakSuspectCount: suspect, deadCount: () => dead }
}

const oneCrash: VerdictFacts = {
  ...members({}),
  isShortened: false,
  keepsDoubtfulVerdictsLocal: true,
  wasIsolated: false,
  hasAliveOrSuspectGoMember: () => false,
  hasAliveGoMember: () => false,
}
const suspectGo = { hasAliveOrSuspectGoMember: () => true }
const aliveGo = { ...suspectGo, hasAliveGoMember: () => true }
const unguarded = { keepsDoubtfulVerdictsLocal: false }

it.each<[VerdictScope, string, Partial<VerdictFacts>]>([
  ['cluster', 'one of nine members is suspect', {}],
  ['refusals-only', 'refusals ended the suspicion early', { isShortened: true }],
  ['refusals-only', 'refusals ended it early, even with verifiedDeaths off', { isShortened: true, ...unguarded }],
  ['cluster', 'verifiedDeaths is off', { ...members({ alive: 1, dead: 3 }), ...suspectGo, ...unguarded }],
  ['go-members', 'no Go member is alive but one is suspect', suspectGo],
  ['go-members', 'the only peer is a Go member', { ...members({ alive: 1 }), ...suspectGo }],
  ['go-members', 'a Go member is alive and there were two suspects', { ...aliveGo, peakSuspectCount: 2 }],
  ['cluster', 'a Go member is alive and there was one suspect', aliveGo],
  ['cluster', 'there are two members, even in isolation', { ...members({ alive: 1 }), wasIsolated: true }],
  ['outnumbered', 'half of the members are suspect', members({ alive: 2, suspect: 2 })],
  ['outnumbered', 'half of the members are suspect or dead', members({ alive: 2, dead: 1 })],
  ['outnumbered', 'the third member has left', members({ alive: 1, left: 1 })],
  ['cluster', 'most of the members that have not left are alive', members({ alive: 3, dead: 1, left: 5 })],
  ['partition', 'a quarter of the members are suspect', members({ alive: 6, suspect: 2 })],
  ['partition', 'a quarter were suspect at once', { ...members({ alive: 6, dead: 1 }), peakSuspectCount: 2 }],
  ['cluster', 'less than a quarter are suspect', members({ alive: 7, suspect: 2 })],
  ['cluster', 'a single suspect is a third of the members', members({ alive: 2 })],
  ['isolated', 'no member answered for a part of the suspicion', { wasIsolated: true }],
])('the scope of a verdict is %s if %s', (scope, _, facts) => {
  expect(verdictScope({ ...oneCrash, ...facts })).toBe(scope)
})
