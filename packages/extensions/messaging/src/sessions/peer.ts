/** The state kept for one remote member: its process, session, connections and absence. */

import { Flow } from '../wire/frames.ts'
import type { Connection } from './connection.ts'
import type { RemoteProcess } from './remote-process.ts'
import { Session } from './session.ts'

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
  replacement: number | undefined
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

  /** The remote process, or `undefined` before the first handshake. */
  get process(): RemoteProcess | undefined {
    const { run, closedAtMs, session } = this
    return run !== '' ? { run, closedAtMs, hasSent: session.hasSent } : undefined
  }

  get nextDeadlineMs(): number {
    const never = Number.POSITIVE_INFINITY
    return Math.min(this.resumeByMs ?? never, this.retryAtMs ?? never, this.retainUntilMs ?? never)
  }

  /** Whether the record has no connection, attempt or deadline, and is kept only to recognize the member later. */
  get isDormant(): boolean {
    return this.open.size === 0 && this.attempt === undefined && this.nextDeadlineMs === Number.POSITIVE_INFINITY
  }
}
