/** What is known about one member: its process, its session, its connections, and whether it is away. */

import { Flow } from '../wire/frames.ts'
import type { Connection } from './connection.ts'
import type { ConnectionsEffect, SendProblem } from './inputs-effects.ts'
import { isMessage, type Segment } from './outbox.ts'
import { Session } from './session.ts'

/** Why the calls of a session fail. */
export interface Failure {
  readonly problem: SendProblem
  readonly detail?: string
  /** Whether broadcasts stay queued for the return of the same process. */
  readonly retains: boolean
  /** Whether what was queued during the current attempt to connect stays queued. */
  readonly keepsLate?: boolean
}

/** What the connections have shown of the process of another member. */
export interface RemoteProcess {
  readonly run: string
  /** When it closed its last connection without being idle, as a crash does. `undefined` if there has been a connection since. */
  readonly closedAtMs: number | undefined
  /** Whether it is known to send messages. */
  readonly hasSent: boolean
}

export interface ReplacedProcess extends RemoteProcess {
  /** Whether broadcasts or topic messages for it are discarded with its session. */
  readonly lacksBroadcasts: boolean
}

interface Replacement<Call> {
  readonly attempt: number
  readonly dialledAtMs: number
  /** Once it is open. It takes over at `dueAtMs` if the current connection is still silent. */
  connection?: Connection<Call>
  dueAtMs?: number
}

export class Peer<Call> {
  readonly name: string
  /** What is sent goes here. */
  session: Session<Call>
  /** The connection that writes {@link session}. */
  current: Connection<Call> | undefined
  readonly open = new Set<Connection<Call>>()
  /** The connection that is being opened. */
  attempt: number | undefined
  /** The last attempt that was made because {@link current} had fallen silent. */
  replacement: Replacement<Call> | undefined
  /** Known once a connection was tried, until the member restarts. */
  memberlistOnlyUntilMs = 0
  /** The process that the last connection led to; empty if there was none. */
  run = ''
  /** See {@link RemoteProcess}. */
  closedAtMs: number | undefined
  /** The highest epoch that a release without sessions has named. */
  epoch = 0
  /** Whether this side accepts its messages. */
  flow: Flow = Flow.open
  /** Connections that broke, and that were replaced for their silence, since the last acknowledgement. */
  losses = 0
  replacements = 0
  /** A connection has stalled, and none has opened or acknowledged anything since. */
  hasStalled = false
  /** A connection ended or was replaced while an acknowledgement was overdue, and the process has acknowledged nothing since. */
  wasSilent = false
  /** Its connection broke. Calls fail unless another one is open by then. */
  resumeByMs: number | undefined
  /** The next attempt to deliver what is retained. */
  retryAtMs: number | undefined
  retries = 0
  /** When retained broadcasts are discarded. */
  retainUntilMs: number | undefined
  /** It was declared dead, and broadcasts are still retained for it. */
  isAbsent = false
  hasLeft = false
  /** It has joined again and not been connected since, so it may be another process. The value is the number of broadcasts until then. */
  joinedAfter: number | undefined
  /** It could not be connected after it had joined again. If it is another process, that one has missed the broadcasts since. */
  hasFailedSinceJoin = false
  /** Whether a broadcast was ever queued for its process. */
  wasIncluded = false
  /** It is dead, and broadcasts no longer include it. The value is the number of broadcasts until then. */
  excludedAfter: number | undefined

  constructor(name: string) {
    this.name = name
    this.session = new Session(name)
  }

  /** `undefined` unless a handshake has shown a process with sessions. Others retain nothing. */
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

  /** Whether the record waits for nothing, and is only kept to recognize the member later. */
  get isDormant(): boolean {
    return this.open.size === 0 && this.attempt === undefined && this.nextDeadlineMs === Number.POSITIVE_INFINITY
  }
}

/** Calls that fail, by the problem that they are told. */
class FailedCalls<Call> {
  readonly #calls = new Map<SendProblem, Call[]>()

  /** Takes the calls away from a segment. */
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

/** Ends the calls and requests of a session that has no connection. Only retained broadcasts and late frames stay queued. */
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

/** The member consumes no messages. Their senders would wait without end, perhaps while the member waits for them. Broadcasts stay queued. */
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

/** What {@link restartSession} will leave behind; `undefined` as for {@link Peer.process}. */
export function replacedProcess<Call>({ process, session }: Peer<Call>): ReplacedProcess | undefined {
  const isLost = (segment: Segment<Call>): boolean => segment.traffic === 'retained' && !suitsSuccessor(segment)
  return process && { ...process, lacksBroadcasts: session.has(isLost) }
}

const suitsSuccessor = ({ traffic, sequence, offset, isStale }: Segment<unknown>): boolean =>
  sequence + offset === 0 && traffic !== 'reply' && !isStale

/** Another process has the name of the member. It gets only what is still queued and was not meant for its predecessor alone. */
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

/** `asked` get no answer, and the requests of the other side need none. */
export function endRequests<Call>(
  session: Session<Call>,
  asked: readonly number[],
  isGone: boolean,
): ConnectionsEffect<Call> {
  for (const id of asked) session.asked.delete(id)
  session.answering.clear()
  return { kind: 'lost', session, isGone, asked }
}

/** A request that never left this process fails with a problem that says so: it can safely be sent elsewhere. */
function problemOf({ traffic, sequence }: Segment<unknown>, cause: SendProblem): SendProblem {
  if (sequence > 0) return cause === 'gone' ? 'gone' : 'connection-lost'
  if (traffic !== 'request') return cause
  return cause === 'gone' ? 'unknown-member' : cause === 'connection-lost' ? 'unreachable' : cause
}
