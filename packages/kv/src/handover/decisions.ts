/** The decisions of a handover, as pure functions. In each, the first case that applies is the outcome. */
import type { PeerLink } from '../direct/peer-link.ts'

/** Time without progress after which the handover is abandoned. */
export const STALL_MS = 10_000
/** Time without progress after which data no longer counts as in flight, nor keeps a push/pull from starting. */
export const QUIET_MS = 2000
/** Replaces {@link QUIET_MS} once a member has answered a push/pull, because it gossips the rest itself. */
export const QUIET_WITH_KEEPER_MS = 1000
/** A connected member that has sent no store message for this long has no store (`kvTraffic: false`). */
export const NO_STORE_AFTER_MS = 2000
/** Number of incomplete repairs after which a leave gives up on a member. The first may be due to a full queue. */
export const INCOMPLETE_REPAIRS = 2

/** Decides how a member can confirm the store. */
export function judgeRoute(facts: {
  readonly isInOverlay: boolean
  readonly link: Pick<PeerLink, 'status' | 'firstUpAt' | 'hasStore'> | undefined
  readonly hasGossipOnlyMember: boolean
  readonly now: number
}): 'push-pull' | 'no-store' | 'comparison' {
  const { link } = facts
  if (!facts.isInOverlay || link?.status === 'unsupported') return 'push-pull'
  // Among Go members, one that was never reached is probably a Go member too, which never compares stores.
  if (link?.firstUpAt === undefined)
    return link?.status === 'down' && facts.hasGossipOnlyMember ? 'push-pull' : 'comparison'
  return !link.hasStore && facts.now - link.firstUpAt >= NO_STORE_AFTER_MS ? 'no-store' : 'comparison'
}

/** Decides what a member's copy of the store counts as. */
export function judgeCopy(facts: {
  /** Whether it has rejected the deletion of data that it still has. */
  readonly hasRejectedDeletion: boolean
  /** The number of consecutive repairs after which it still lacked a value. */
  readonly incompleteRepairs: number
  /** Whether its current process has received the whole store, and has missed no change since. */
  readonly hadStore: boolean
  /** The number of transfers of the deletion log that it has not acknowledged in full. */
  readonly logTransfers: number
  /** The number of local edits that it has confirmed during the leave, if it has confirmed the store. */
  readonly confirmedEdits: number | undefined
  readonly editCount: number
}): 'rejecting' | 'unconfirmed' | 'trailing' | 'current' {
  // It would reject the same data again, so waiting for it cannot help.
  if (facts.hasRejectedDeletion || facts.incompleteRepairs >= INCOMPLETE_REPAIRS) return 'rejecting'
  // A confirmation does not cover a restart, a dropped change or the deletion log.
  if (facts.confirmedEdits === undefined || !facts.hadStore || facts.logTransfers > 0) return 'unconfirmed'
  return facts.confirmedEdits === facts.editCount ? 'current' : 'trailing'
}

/** Decides whether this member can leave without losing data. Only `not-held` means that it cannot. */
export function judgeStore(facts: {
  /** Whether the store has no values and no deletions, and each local change has reached another member. */
  readonly isEmpty: boolean
  /** Whether the leave has been announced, and writes are rejected. */
  readonly isFinal: boolean
  /** Whether there are current copies, whose members together have declared every type in use. */
  readonly isCurrentEnough: boolean
  /** The same for the current and the trailing copies together. */
  readonly isTrailingEnough: boolean
  readonly isRejected: boolean
  /** Whether a member has answered a push/pull with every type in use, and a member without a connection stays. */
  readonly hasKeeper: boolean
}): 'empty' | 'confirmed' | 'confirmed-earlier' | 'pushed' | 'not-held' {
  if (facts.isEmpty) return 'empty'
  if (facts.isCurrentEnough) return 'confirmed'
  // While writes continue, a member may never catch up, so one that lacks only the latest writes counts too.
  if (!facts.isFinal && facts.isTrailingEnough) return 'confirmed-earlier'
  // A Go member does not report what it rejects, so it cannot vouch for a value that another member has rejected.
  return facts.hasKeeper && !facts.isRejected ? 'pushed' : 'not-held'
}

/** What one poll of a waiting handover has found. */
export interface Poll {
  /** Whether other members have all of the store; see {@link judgeStore}. */
  readonly isHeld: boolean
  readonly hasKeeper: boolean
  readonly hasOnlyBuiltInTypes: boolean
  /** Whether a large push/pull is worth waiting for. */
  readonly isTransferring: boolean
  /** Time since a large transfer last made progress, or `Infinity` if none has. */
  readonly idleMs: number
  /** Whether a peer has yet to confirm the store, and whether one of these peers does not refuse connections. */
  readonly isPeerAwaited: boolean
  readonly isPeerReachable: boolean
  /** Time since the latest push/pull in flight started, if there is one. */
  readonly pushPullAgeMs: number | undefined
  /** Whether earlier writes have not been sent yet, and a member stays that could receive them. */
  readonly hasUnsentWrites: boolean
  readonly mayBeJoined: boolean
}

/** Decides whether a confirmation is due. The outcomes that end with `due` say by which route. */
export function judgeConfirmation(poll: Poll): 'needless' | 'pass-due' | 'push-pull-due' | 'unavailable' {
  if (poll.isHeld) return 'needless'
  // A member that refuses connections has probably crashed, unless a transfer has just been interrupted.
  if (poll.isPeerAwaited && (poll.isPeerReachable || poll.idleMs < QUIET_MS)) return 'pass-due'
  return poll.pushPullAgeMs === undefined ? 'unavailable' : 'push-pull-due'
}

/** Decides whether to offer the store to a member without a connection. `waitedMs` is the age of the current wait. */
export function judgePushPull(poll: Poll, waitedMs: number): 'needless' | 'link-busy' | 'pass-first' | 'start' {
  // A Go member cannot keep hearsay's own types, but should get its own even if a hearsay member holds them.
  if (poll.hasKeeper || (poll.isHeld && poll.hasOnlyBuiltInTypes)) return 'needless'
  // Transfers, earlier push/pulls and passes get the link first.
  if (poll.isTransferring || (poll.pushPullAgeMs ?? Infinity) < QUIET_MS) return 'link-busy'
  return judgeConfirmation(poll) === 'pass-due' && Math.min(waitedMs, poll.idleMs) < QUIET_MS ? 'pass-first' : 'start'
}

/**
 * Decides whether to keep waiting. The outcomes that begin with `await` do. `elapsedMs` is the time since a
 * confirmation became due or, if none is due, since the handover began.
 */
export function judgeWait(
  poll: Poll,
  elapsedMs: number,
): 'await-transfer' | 'await-confirmation' | 'await-data' | 'stalled' | 'quiet' | 'done' {
  // A large push/pull has its own timeout.
  if (poll.isTransferring) return 'await-transfer'
  const quietMs = Math.min(elapsedMs, poll.idleMs)
  if (judgeConfirmation(poll).endsWith('due')) return quietMs >= STALL_MS ? 'stalled' : 'await-confirmation'
  // The only member that could take over the store may have connected without having sent its request yet.
  const isInFlight = poll.pushPullAgeMs !== undefined || (poll.isHeld ? poll.hasUnsentWrites : poll.mayBeJoined)
  if (!isInFlight) return 'done'
  return quietMs >= (poll.hasKeeper ? QUIET_WITH_KEEPER_MS : QUIET_MS) ? 'quiet' : 'await-data'
}

/** Decides whether to report a loss. Only `lost` is reported. */
export function judgeLoss(facts: {
  readonly isHeld: boolean
  /** Whether a member stays or has recently failed, and has not been replaced. */
  readonly mayHaveSurvivor: boolean
  /** Whether a member confirmed all local edits by a push/pull before the leave was announced. */
  readonly hadKeeper: boolean
  /** Whether some members are listed as staying, and each of them has since failed all its push/pulls. */
  readonly haveAllFailed: boolean
  readonly isRejected: boolean
}): 'held' | 'last-member' | 'full-stop' | 'lost' {
  if (facts.isHeld) return 'held'
  if (!facts.mayHaveSurvivor) return 'last-member'
  // The others have stopped too, which a member that has left is not always told.
  return facts.hadKeeper && facts.haveAllFailed && !facts.isRejected ? 'full-stop' : 'lost'
}
