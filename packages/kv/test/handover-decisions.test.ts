// One row for each case of the handover's decisions. Each row changes a few facts of an ordinary situation.
import { expect, it } from 'vitest'
import {
  INCOMPLETE_REPAIRS,
  judgeCopy,
  judgeLoss,
  judgeRoute,
  judgeStore,
  judgeWait,
  NO_STORE_AFTER_MS,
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
  ['is still receiving the deletion log', 'unconfirmed', { isReceivingLog: true }],
  ['confirmed before the latest edit', 'trailing', { editCount: 1 }],
])('the copy of a member that %s is %s', (_, outcome, facts) => {
  const ordinary = { hasRejectedDeletion: false, incompleteRepairs: 0, hadStore: true, isReceivingLog: false }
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

it.each<Row<typeof judgeWait>>([
  ['a large transfer', 'await-transfer', { isTransferring: true, isConfirmationDue: true, quietMs: STALL_MS }],
  ['a confirmation due', 'await-confirmation', { isConfirmationDue: true, quietMs: STALL_MS - 1 }],
  ['a confirmation overdue', 'stalled', { isConfirmationDue: true, quietMs: STALL_MS }],
  ['nobody to hand over to', 'done', { hasUnsentWrites: true }],
  ['a possible joiner, and a store that is not held', 'await-data', { mayBeJoined: true }],
  ['a possible joiner, and a held store', 'done', { mayBeJoined: true, isHeld: true }],
  ['unsent writes, and a held store', 'await-data', { hasUnsentWrites: true, isHeld: true }],
  ['a push/pull in flight', 'await-data', { isExchanging: true, isHeld: true, quietMs: QUIET_MS - 1 }],
  ['an idle push/pull', 'quiet', { isExchanging: true, isHeld: true, quietMs: QUIET_MS }],
  [
    'idle writes and a keeper',
    'quiet',
    { hasUnsentWrites: true, isHeld: true, hasKeeper: true, quietMs: QUIET_WITH_KEEPER_MS },
  ],
])('a wait with %s gives %s', (_, outcome, facts) => {
  const idle = { isTransferring: false, isConfirmationDue: false, isExchanging: false, hasUnsentWrites: false }
  expect(judgeWait({ ...idle, quietMs: 0, isHeld: false, mayBeJoined: false, hasKeeper: false, ...facts })).toBe(
    outcome,
  )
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
