// One row for each case of the handover's decisions. Each row changes a few facts of an ordinary situation.
import { expect, it } from 'vitest'
import {
  INCOMPLETE_REPAIRS,
  judgeConfirmation,
  judgeCopy,
  judgeLoss,
  judgePushPull,
  judgeRoute,
  judgeStore,
  judgeWait,
  NO_STORE_AFTER_MS,
  type Poll,
  QUIET_MS,
  QUIET_WITH_KEEPER_MS,
  STALL_MS,
} from '../src/handover/decisions.ts'

type Row<Judge extends (facts: never) => string> = [string, ReturnType<Judge>, Partial<Parameters<Judge>[0]>]

const up = { status: 'up', firstUpAt: 0, hasStore: true } as const
const silent = { ...up, hasStore: false }
const unreached = { status: 'down', firstUpAt: undefined, hasStore: false } as const

it.each<Row<typeof judgeRoute>>([
  ['a connected member', 'comparison', {}],
  ['a member outside the overlay', 'push-pull', { isInOverlay: false }],
  ['a member that speaks only memberlist', 'push-pull', { link: { ...unreached, status: 'unsupported' } }],
  ['a member never reached, among Go members', 'push-pull', { link: unreached, hasGossipOnlyMember: true }],
  ['a member never reached, among hearsay members', 'comparison', { link: unreached }],
  ['a member not dialled yet, among Go members', 'comparison', { link: undefined, hasGossipOnlyMember: true }],
  [
    'a member reached earlier, among Go members',
    'comparison',
    { link: { ...up, status: 'down' }, hasGossipOnlyMember: true },
  ],
  ['a member that may still send a store message', 'comparison', { link: silent, now: NO_STORE_AFTER_MS - 1 }],
  ['a member that has sent no store message in time', 'no-store', { link: silent }],
])('the route to %s is %s', (_, outcome, facts) => {
  const ordinary = { isInOverlay: true, link: up, hasGossipOnlyMember: false, now: NO_STORE_AFTER_MS }
  expect(judgeRoute({ ...ordinary, ...facts })).toBe(outcome)
})

it.each<Row<typeof judgeCopy>>([
  ['has confirmed every edit', 'current', {}],
  ['has rejected a deletion', 'rejecting', { hasRejectedDeletion: true }],
  [
    'lacks a value after repeated repairs',
    'rejecting',
    { incompleteRepairs: INCOMPLETE_REPAIRS, confirmedEdits: undefined },
  ],
  ['lacks a value after one repair', 'unconfirmed', { incompleteRepairs: 1, confirmedEdits: undefined }],
  ['has restarted since it confirmed', 'unconfirmed', { hadStore: false }],
  ['is still receiving the deletion log', 'unconfirmed', { logTransfers: 1 }],
  ['confirmed before the latest edit', 'trailing', { editCount: 1 }],
])('the copy of a member that %s is %s', (_, outcome, facts) => {
  const ordinary = { hasRejectedDeletion: false, incompleteRepairs: 0, hadStore: true, logTransfers: 0 }
  expect(judgeCopy({ ...ordinary, confirmedEdits: 0, editCount: 0, ...facts })).toBe(outcome)
})

it.each<Row<typeof judgeStore>>([
  ['data that nobody has confirmed', 'not-held', {}],
  ['no data', 'empty', { isEmpty: true }],
  ['a current copy', 'confirmed', { isCurrentEnough: true }],
  ['a current copy and a rejecting one', 'confirmed', { isCurrentEnough: true, isRejected: true }],
  ['a trailing copy, before the announcement', 'confirmed-earlier', { isTrailingEnough: true, isFinal: false }],
  ['a trailing copy, after the announcement', 'not-held', { isTrailingEnough: true }],
  ['an answered push/pull', 'pushed', { hasKeeper: true }],
  ['an answered push/pull and a rejecting copy', 'not-held', { hasKeeper: true, isRejected: true }],
])('a store with %s is %s', (_, outcome, facts) => {
  const ordinary = { isEmpty: false, isFinal: true, isCurrentEnough: false, isTrailingEnough: false }
  expect(judgeStore({ ...ordinary, isRejected: false, hasKeeper: false, ...facts })).toBe(outcome)
})

/** A row for a decision of one poll. Its last value is the decision's time in milliseconds. Default 0. */
type PollRow<Judge extends (poll: Poll, ms: number) => string> = [string, ReturnType<Judge>, Partial<Poll>, number?]

/** Nobody has the store, and nothing is in flight. */
const idle: Poll = {
  isHeld: false,
  hasKeeper: false,
  hasOnlyBuiltInTypes: true,
  isTransferring: false,
  idleMs: Infinity,
  isPeerAwaited: false,
  isPeerReachable: false,
  pushPullAgeMs: undefined,
  hasUnsentWrites: false,
  mayBeJoined: false,
}
const reachablePeer = { isPeerAwaited: true, isPeerReachable: true }

it.each<Row<typeof judgeConfirmation>>([
  ['a held store', 'needless', { ...reachablePeer, isHeld: true, pushPullAgeMs: 0 }],
  ['a reachable peer', 'pass-due', reachablePeer],
  ['a reachable peer and a push/pull in flight', 'pass-due', { ...reachablePeer, pushPullAgeMs: 0 }],
  ['a refusing peer, just after progress', 'pass-due', { isPeerAwaited: true, idleMs: QUIET_MS - 1 }],
  ['a refusing peer, without progress', 'unavailable', { isPeerAwaited: true, idleMs: QUIET_MS }],
  ['a push/pull in flight', 'push-pull-due', { pushPullAgeMs: STALL_MS }],
  ['progress, but nobody to ask', 'unavailable', { idleMs: 0 }],
])('a confirmation with %s is %s', (_, outcome, facts) => {
  expect(judgeConfirmation({ ...idle, ...facts })).toBe(outcome)
})

it.each<PollRow<typeof judgePushPull>>([
  ['no peer to wait for', 'start', {}],
  ['a keeper', 'needless', { hasKeeper: true }],
  ['a held store of built-in types', 'needless', { isHeld: true }],
  ['a held store with other types', 'start', { ...reachablePeer, isHeld: true, hasOnlyBuiltInTypes: false }],
  ['a large transfer', 'link-busy', { isTransferring: true }],
  ['a recent push/pull in flight', 'link-busy', { pushPullAgeMs: QUIET_MS - 1 }],
  ['an old push/pull in flight', 'start', { pushPullAgeMs: QUIET_MS }],
  ['a pass due, early in the wait', 'pass-first', reachablePeer, QUIET_MS - 1],
  ['a pass that makes progress', 'pass-first', { ...reachablePeer, idleMs: QUIET_MS - 1 }, STALL_MS],
  ['a pass without progress', 'start', reachablePeer, QUIET_MS],
])('the decision on a push/pull with %s is %s', (_, outcome, facts, waitedMs = 0) => {
  expect(judgePushPull({ ...idle, ...facts }, waitedMs)).toBe(outcome)
})

it.each<PollRow<typeof judgeWait>>([
  ['a large transfer', 'await-transfer', { ...reachablePeer, isTransferring: true }, STALL_MS],
  ['a pass due', 'await-confirmation', reachablePeer, STALL_MS - 1],
  ['a push/pull due', 'await-confirmation', { pushPullAgeMs: 0 }, STALL_MS - 1],
  ['a slow pass that makes progress', 'await-confirmation', { ...reachablePeer, idleMs: STALL_MS - 1 }, STALL_MS],
  ['a confirmation overdue', 'stalled', reachablePeer, STALL_MS],
  ['nobody to hand over to', 'done', { hasUnsentWrites: true }],
  ['a possible joiner, and a store that is not held', 'await-data', { mayBeJoined: true }],
  ['a possible joiner, and a held store', 'done', { mayBeJoined: true, isHeld: true }],
  ['unsent writes, and a held store', 'await-data', { hasUnsentWrites: true, isHeld: true }],
  ['a push/pull in flight', 'await-data', { pushPullAgeMs: 0, isHeld: true }, QUIET_MS - 1],
  ['an idle push/pull', 'quiet', { pushPullAgeMs: 0, isHeld: true }, QUIET_MS],
  ['idle writes and a keeper', 'quiet', { hasUnsentWrites: true, isHeld: true, hasKeeper: true }, QUIET_WITH_KEEPER_MS],
])('a wait with %s gives %s', (_, outcome, facts, elapsedMs = 0) => {
  expect(judgeWait({ ...idle, ...facts }, elapsedMs)).toBe(outcome)
})

it.each<Row<typeof judgeLoss>>([
  ['a survivor that lacks the store', 'lost', {}],
  ['a held store', 'held', { isHeld: true }],
  ['no survivor', 'last-member', { mayHaveSurvivor: false }],
  ['an earlier keeper, after which all members fail', 'full-stop', { hadKeeper: true, haveAllFailed: true }],
  ['an earlier keeper, and a member that has not failed', 'lost', { hadKeeper: true }],
  ['members that have failed from the start', 'lost', { haveAllFailed: true }],
  ['a full stop after a rejection', 'lost', { hadKeeper: true, haveAllFailed: true, isRejected: true }],
])('a leave with %s ends as %s', (_, outcome, facts) => {
  const ordinary = { isHeld: false, mayHaveSurvivor: true, hadKeeper: false, haveAllFailed: false, isRejected: false }
  expect(judgeLoss({ ...ordinary, ...facts })).toBe(outcome)
})
