/** Decides which of a session's frames survive a failure, and fails the calls of the others. */
import type { ConnectionsEffect, SendProblem } from './inputs-effects.ts'
import { isMessage, type Segment } from './outbox.ts'
import type { Peer, ReplacedProcess } from './peer.ts'
import type { Session } from './session.ts'

/** Why the calls of a session fail. */
export interface Failure {
  readonly problem: SendProblem
  readonly detail?: string
  /** Whether broadcasts stay queued in case the same process rejoins. */
  readonly retains: boolean
  /** Whether frames that were queued during the current connection attempt stay queued. */
  readonly keepsLate?: boolean
}

/** Failed calls, grouped by the problem to report. */
class FailedCalls<Call> {
  readonly #calls = new Map<SendProblem, Call[]>()

  /** Moves the calls of a segment into this collection. */
  add(problem: SendProblem, segment: Segment<Call>): void {
    if (segment.calls.length === 0) return
    const calls = this.#calls.get(problem) ?? []
    for (const call of segment.calls.splice(0)) calls.push(call)
    this.#calls.set(problem, calls)
  }

  effects(member: string, detail = ''): ConnectionsEffect<Call>[] {
    return Array.from(this.#calls, ([problem, calls]) => ({ kind: 'not-taken', calls, member, problem, detail }))
  }
}

/**
 * Fails the calls and requests of a disconnected session. Only retained broadcasts and frames marked `isLate` may stay
 * queued.
 */
export function failSession<Call>(session: Session<Call>, failure: Failure): ConnectionsEffect<Call>[] {
  const { problem, detail, retains, keepsLate = false } = failure
  const failed = new FailedCalls<Call>()
  const kept = new Set<Segment<Call>>()
  let hasLostReplies = false
  session.filter((segment) => {
    const { traffic, sequence, offset } = segment
    if (keepsLate && segment.isLate && sequence + offset === 0 && traffic !== 'reply') {
      kept.add(segment)
      return true
    }
    if (traffic === 'retained' && retains && (session.features.hasHeaders || !segment.needsHeaders)) {
      segment.isStale = true
      failed.add('retained', segment)
      return true
    }
    hasLostReplies ||= traffic === 'reply'
    failed.add(problemOf(segment, problem), segment) // mutant: tell-lost
    return false
  })
  const effects = failed.effects(session.member, detail)
  const asked = session.requestIds((segment) => !kept.has(segment))
  const hasRequests = asked.length + session.answering.size > 0
  if (hasRequests || hasLostReplies) session.addNotice({ resetAt: session.received }) // mutant: tell-reset
  if (hasRequests) effects.push(endRequests(session, asked, problem === 'gone'))
  return effects
}

/**
 * Fails the queued messages for a stalled member. Their senders would otherwise wait forever, and could deadlock with
 * it. Broadcasts stay queued.
 */
export function failQueuedMessages<Call>(session: Session<Call>): ConnectionsEffect<Call>[] {
  const failed = new FailedCalls<Call>()
  session.filter((segment) => {
    if (segment.sequence > 0 || !isMessage(segment.traffic)) return true
    segment.isStale = segment.traffic === 'retained'
    failed.add(segment.isStale ? 'retained' : 'stalled', segment)
    return segment.isStale
  })
  return failed.effects(session.member)
}

/** Discards the queued frames that must not arrive without their headers, and fails their calls. */
export function failCallsWithHeaders<Call>(session: Session<Call>): ConnectionsEffect<Call>[] {
  const failed = new FailedCalls<Call>()
  const discarded = new Set<Segment<Call>>()
  session.filter((segment) => {
    if (!segment.needsHeaders) return true
    discarded.add(segment)
    failed.add('no-headers', segment)
    return false
  })
  for (const id of session.requestIds((segment) => discarded.has(segment))) session.asked.delete(id)
  return failed.effects(session.member)
}

/**
 * Describes the process that {@link restartSession} is about to replace. Returns `undefined` if there is no
 * {@link Peer.process}.
 */
export function replacedProcess<Call>({ process, session }: Peer<Call>): ReplacedProcess | undefined {
  const isLost = (segment: Segment<Call>): boolean => segment.traffic === 'retained' && !suitsSuccessor(segment)
  return process && { ...process, lacksBroadcasts: session.has(isLost) }
}

const suitsSuccessor = ({ traffic, sequence, offset, isStale }: Segment<unknown>): boolean =>
  sequence + offset === 0 && traffic !== 'reply' && !isStale

/**
 * Resets a session for a new process of the member. Keeps only unsent frames that were not meant specifically for the
 * previous process.
 */
export function restartSession<Call>(session: Session<Call>): ConnectionsEffect<Call>[] {
  const failed = new FailedCalls<Call>()
  const kept = new Set<Segment<Call>>()
  session.filter((segment) => {
    const keeps = suitsSuccessor(segment)
    if (keeps) kept.add(segment)
    else failed.add(problemOf(segment, 'connection-lost'), segment)
    return keeps
  })
  session.restart()
  const asked = session.requestIds((segment) => !kept.has(segment))
  return [...failed.effects(session.member), endRequests(session, asked, false)]
}

/** Fails the outgoing requests in `asked`, and abandons the session's incoming requests. */
export function endRequests<Call>(
  session: Session<Call>,
  asked: readonly number[],
  isGone: boolean,
): ConnectionsEffect<Call> {
  for (const id of asked) session.asked.delete(id)
  session.answering.clear()
  return { kind: 'lost', session, isGone, asked }
}

/**
 * Chooses the problem to report. An unsent request gets a distinct one, so that the caller knows that it can safely
 * retry elsewhere.
 */
function problemOf({ traffic, sequence }: Segment<unknown>, cause: SendProblem): SendProblem {
  if (sequence > 0) return cause === 'gone' ? 'gone' : 'connection-lost'
  if (traffic !== 'request') return cause
  return cause === 'gone' ? 'unknown-member' : cause === 'connection-lost' ? 'unreachable' : cause
}
