/** Dials members, redials after a lost connection or a failed attempt, and fails their calls if that does not help. */
import type { Failure } from './failures.ts'
import type { ConnectionsEffect, InputOf, NotOpened } from './inputs-effects.ts'
import { STALL_MS } from './liveness.ts'
import type { Peer } from './peer.ts'
import type { Retention } from './retention.ts'
import { Session } from './session.ts'

/** Calls fail when a session has had no connection for this long. */
const RESUME_MS = 3000
/** Delay before the first retries. It then grows by half of this with each retry, up to {@link STALL_MS}. */
const RETRY_MS = 1000
/** Consecutive connections that may break or stall without an acknowledgement before calls fail. */
export const MAX_FRUITLESS_CONNECTIONS = 3
/**
 * Delay before redialling a member that supported only the memberlist protocol. It may have been upgraded, or have
 * learned of this member.
 */
const MEMBERLIST_ONLY_MS = 10_000

/** Decides what becomes of the broadcasts for a member that could not be dialled. */
export function judgeFailedDial(
  problem: NotOpened,
  { hasLeft, excludedAfter }: Pick<Peer<unknown>, 'hasLeft' | 'excludedAfter'>,
): 'retry' | 'await-join' | 'discard' {
  // The cause may be a pause or a short partition.
  if (problem === 'unreachable') return 'retry'
  // An unlisted member may rejoin, unless it has left or broadcasts already exclude it.
  return problem === 'unknown-member' && !hasLeft && excludedAfter === undefined ? 'await-join' : 'discard'
}

export class Dialer<Call> {
  readonly #retention: Retention<Call>
  readonly #emit: (effect: ConnectionsEffect<Call>) => void
  readonly #checkBy: (atMs: number) => void
  #attempts = 0

  constructor(
    retention: Retention<Call>,
    emit: (effect: ConnectionsEffect<Call>) => void,
    checkBy: (atMs: number) => void,
  ) {
    this.#retention = retention
    this.#emit = emit
    this.#checkBy = checkBy
  }

  connect(peer: Peer<Call>, isForBroadcast = false): void {
    peer.attempt = ++this.#attempts
    peer.retryAtMs = undefined
    const { name: member, attempt } = peer
    this.#emit({ kind: 'connect', member, attempt, ...(isForBroadcast && { isForBroadcast }) })
  }

  notOpened(peer: Peer<Call>, { problem, detail, incarnation }: InputOf<Call, 'not-opened'>, now: number): void {
    peer.attempt = undefined
    peer.hasFailedDial = true
    // The member has opened an inbound connection in the meantime.
    if (peer.current) return
    if (problem === 'memberlist-only') {
      peer.memberlistOnlyUntilMs = now + MEMBERLIST_ONLY_MS
      peer.isMemberlistOnly = true
      peer.run = ''
    }
    this.#retention.unreached(peer, incarnation)
    const verdict = judgeFailedDial(problem, peer)
    this.fail(peer, { problem, detail, retains: verdict !== 'discard', keepsLate: verdict === 'retry' }, now)
    if (problem === 'memberlist-only') {
      peer.session.writes?.close()
      peer.session = new Session(peer.name)
    }
    if (peer.session.takeLate()) this.connect(peer)
    else if (verdict === 'retry') this.#retry(peer, now)
  }

  /** Reconnects a session that has lost its connection, if it has work in flight. */
  resume(peer: Peer<Call>, hasStalled: boolean, now: number): void {
    if (peer.session.isQuiet) return
    if (hasStalled || ++peer.losses >= MAX_FRUITLESS_CONNECTIONS) {
      this.fail(peer, { problem: 'connection-lost', retains: true }, now)
      this.#retry(peer, now)
    } else {
      peer.resumeByMs ??= now + RESUME_MS
      if (peer.attempt === undefined) this.connect(peer)
    }
  }

  fail(peer: Peer<Call>, failure: Failure, now: number): void {
    peer.resumeByMs = undefined
    this.#retention.fail(peer, failure, now)
    this.#checkBy(peer.nextDeadlineMs)
  }

  #retry(peer: Peer<Call>, now: number): void {
    if (!peer.session.hasPendingData || peer.attempt !== undefined) return
    peer.retryAtMs = now + Math.min(STALL_MS, RETRY_MS * Math.max(1, peer.retries++ / 2))
    this.#checkBy(peer.retryAtMs)
  }
}
