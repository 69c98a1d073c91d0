/** The state kept for one remote member: its process, session, connections and absence. */

import { Flow } from '../wire/frames.ts'
import type { Connection } from './connection.ts'
import type { ConnectionsEffect, SendProblem } from './inputs-effects.ts'
import { isMessage, type Segment } from './outbox.ts'
import { Session } from './session.ts'

/** Why the calls of a session fail. */
export interface Failure {
  readonly problem: SendProblem
  readonly detail?: string
  /** Whether broadcasts stay queued in case the same process rejoins. */
  readonly retains: boolean
  /** Whether frames that were queued during the current connection attempt stay queued. */
  readonly keepsLate?: boolean
}

/** The state of another member's process, as observed on its connections. */
export interface RemoteProcess {
  readonly run: string
  /** When the process closed its last connection abruptly, as in a crash, or `undefined` if it has connected since. */
  readonly closedAtMs: number | undefined
  /** Whether the process is known to send messages. */
  readonly hasSent: boolean
}

export interface ReplacedProcess extends RemoteProcess {
  /** Whether broadcasts or topic messages for the process are discarded along with its session. */
  readonly lacksBroadcasts: boolean
}

interface Replacement<Call> {
  readonly attempt: number
  readonly dialledAtMs: number
  /**
   * The replacement connection, once it is open. It takes over at `dueAtMs` if the current connection is still
   * unresponsive.
   */
  connection?: Connection<Call>
  dueAtMs?: number
}

export class Peer<Call> {
  readonly name: string
  /** The session in which new frames are queued. */
  session: Session<Call>
  /** The connection that writes {@link session}. */
  current: Connection<Call> | undefined
  readonly open = new Set<Connection<Call>>()
  /** The ID of the connection attempt in progress. */
  attempt: number | undefined
  /** The last connection attempt that was made because {@link current} had stopped responding. */
  replacement: Replacement<Call> | undefined
  /** Until this time, the member is assumed to support only the memberlist protocol. Reset when it restarts. */
  memberlistOnlyUntilMs = 0
  /** Whether the member's latest handshake showed only the memberlist protocol. */
  isMemberlistOnly = false
  /** Whether a connection attempt has ever failed. */
  hasFailedDial = false
  /** The ID of the most recently connected process, or an empty string if there was none. */
  run = ''
  /** See {@link RemoteProcess}. */
  closedAtMs: number | undefined
  /** The highest epoch received from a release without sessions. */
  epoch = 0
  /** Whether this side accepts the member's messages. */
  flow: Flow = Flow.open
  /**
   * The number of connections that broke, and of unresponsive ones that were replaced, since the last acknowledgement.
   */
  losses = 0
  replacements = 0
  /**
   * When the acknowledgement that an earlier connection awaited was due, if none has arrived since. A new connection
   * alone does not show that data gets through.
   */
  overdueSinceMs: number | undefined
  /**
   * Whether a connection ended or was replaced while an acknowledgement was overdue, and the process has acknowledged
   * nothing since.
   */
  wasSilent = false
  /** The deadline for reconnecting after a broken connection. Pending calls fail when it expires. */
  resumeByMs: number | undefined
  /** The time of the next attempt to deliver retained frames. */
  retryAtMs: number | undefined
  retries = 0
  /** When retained broadcasts are discarded. */
  retainUntilMs: number | undefined
  /** Whether the member was declared dead and broadcasts are still retained for it. */
  isAbsent = false
  hasLeft = false
  /**
   * The broadcast count when the member rejoined. Set until the next connection shows whether it is the same process.
   */
  joinedAfter: number | undefined
  /**
   * Whether connecting has failed since the member rejoined. If it is a new process, it has missed the broadcasts since
   * then.
   */
  hasFailedSinceJoin = false
  /** Whether a broadcast was ever queued for the member's current process. */
  wasIncluded = false
  /** The broadcast count at which the dead member stopped being included in broadcasts. */
  excludedAfter: number | undefined
  /**
   * The incarnation at which the member was last unreachable or declared dead, if it had never connected by then. No
   * {@link run} identifies that process, so gaps name this incarnation instead.
   */
  unreachedIncarnation: number | undefined

  constructor(name: string) {
    this.name = name
    this.session = new Session(name)
  }

  /**
   * The remote process, or `undefined` unless a handshake has shown session support. Processes without sessions retain
   * nothing.
   */
  get process(): RemoteProcess | undefined {
    const { run, closedAtMs, session } = this
    return run !== '' && session.isResumable ? { run, closedAtMs, hasSent: session.hasSent } : undefined
  }

  get nextDeadlineMs(): number {
    const never = Number.POSITIVE_INFINITY
    return Math.min(
      this.resumeByMs ?? never,
      this.retryAtMs ?? never,
      this.retainUntilMs ?? never,
      this.replacement?.dueAtMs ?? never,
    )
  }

  /** Whether the record has no connection, attempt or deadline, and is kept only to recognize the member later. */
  get isDormant(): boolean {
    return this.open.size === 0 && this.attempt === undefined && this.nextDeadlineMs === Number.POSITIVE_INFINITY
  }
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
    if (traffic === 'retained' && retains && (session.hasHeaders || !segment.needsHeaders)) {
      segment.isStale = true
      failed.add('retained', segment)
      return true
    }
    hasLostReplies ||= traffic === 'reply'
    failed.add(problemOf(segment, problem), segment) // mutant: tell-lost
    return false
  })
  const effects = failed.effects(session.member, detail)
  const asked = Array.from(session.asked).flatMap(([id, segment]) => (kept.has(segment) ? [] : [id]))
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
  const asked = Array.from(session.asked).flatMap(([id, segment]) => (kept.has(segment) ? [] : [id]))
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
