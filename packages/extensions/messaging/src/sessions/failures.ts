/** Decides which of a session's frames survive a failure, and fails the calls of the others. */
import type { ConnectionsEffect, SendProblem } from './inputs-effects.ts'
import { isMessage, type Segment } from './outbox.ts'
import type { Peer } from './peer.ts'
import type { ReplacedProcess } from './remote-process.ts'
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

/**
 * Fails the calls of each segment for which `problemFor` returns a problem, and discards the segment. If the problem is
 * `retained`, the segment instead stays queued for the same process. Returns one effect for each problem.
 */
function failSegments<Call>(
  session: Session<Call>,
  problemFor: (segment: Segment<Call>) => SendProblem | undefined,
  detail = '',
): ConnectionsEffect<Call>[] {
  const failed = new Map<SendProblem, Call[]>()
  session.filter((segment) => {
    const problem = problemFor(segment)
    if (problem === undefined) return true
    const calls = failed.get(problem) ?? []
    for (const call of segment.calls.splice(0)) calls.push(call)
    if (calls.length > 0) failed.set(problem, calls) // mutant: tell-lost
    if (problem === 'retained') segment.isStale = true
    return problem === 'retained'
  })
  const { member } = session
  return Array.from(failed, ([problem, calls]) => ({ kind: 'not-taken', calls, member, problem, detail }))
}

/**
 * Fails the calls and requests of a disconnected session. Only retained broadcasts and frames marked `isLate` may stay
 * queued.
 */
export function failSession<Call>(session: Session<Call>, failure: Failure): ConnectionsEffect<Call>[] {
  const { problem, detail, retains, keepsLate = false } = failure
  const awaitsNextDial = (segment: Segment<Call>): boolean => keepsLate && segment.isLate && isUnsentCall(segment)
  const problemFor = (segment: Segment<Call>): SendProblem | undefined => {
    if (awaitsNextDial(segment)) return undefined
    return segment.traffic === 'retained' && retains ? 'retained' : problemOf(segment, problem)
  }
  session.writes?.abandonSending()
  const losesReplies = session.has(({ traffic }) => traffic === 'reply')
  const effects = failSegments(session, problemFor, detail)
  const asked = session.requestIds((segment) => !awaitsNextDial(segment))
  const hasRequests = asked.length + session.answering.size > 0
  if (hasRequests || losesReplies) session.addNotice({ resetAt: session.received }) // mutant: tell-reset
  if (hasRequests) effects.push(endRequests(session, asked, problem === 'gone'))
  return effects
}

/**
 * Fails the queued messages for a stalled member. Their senders would otherwise wait forever, and could deadlock with
 * it. Broadcasts stay queued.
 */
export function failQueuedMessages<Call>(session: Session<Call>): ConnectionsEffect<Call>[] {
  return failSegments(session, ({ sequence, traffic }) => {
    if (sequence > 0 || !isMessage(traffic)) return undefined
    return traffic === 'retained' ? 'retained' : 'stalled'
  })
}

/**
 * Describes the process that {@link restartSession} is about to replace. Returns `undefined` if there is no
 * {@link Peer.process}.
 */
export function replacedProcess<Call>({ process, session }: Peer<Call>): ReplacedProcess | undefined {
  const isLost = (segment: Segment<Call>): boolean => segment.traffic === 'retained' && !suitsSuccessor(segment)
  return process && { ...process, lacksBroadcasts: session.has(isLost) }
}

/** Whether a segment is wholly unsent, and is not a reply. */
const isUnsentCall = ({ traffic, sequence, offset }: Segment<unknown>): boolean =>
  sequence + offset === 0 && traffic !== 'reply'

const suitsSuccessor = (segment: Segment<unknown>): boolean => isUnsentCall(segment) && !segment.isStale

/**
 * Resets a session for a new process of the member. Keeps only unsent frames that were not meant specifically for the
 * previous process.
 */
export function restartSession<Call>(session: Session<Call>): ConnectionsEffect<Call>[] {
  const effects = failSegments(session, (segment) =>
    suitsSuccessor(segment) ? undefined : problemOf(segment, 'connection-lost'),
  )
  session.restart()
  const asked = session.requestIds((segment) => !suitsSuccessor(segment))
  return [...effects, endRequests(session, asked, false)]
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
