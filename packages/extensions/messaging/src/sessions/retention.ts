/**
 * Retains broadcasts for a member that was declared dead or is unreachable, because the cause may be a GC pause or a
 * short partition. If the same process returns in time, it receives them in order. Discarded broadcasts are replaced by
 * a gap.
 *
 * A gap is for the process that missed the broadcasts, and not for a successor with its name. The handshake tells the
 * two apart. If the first never connected, the gap names its incarnation, and the receiver decides.
 */

import { type Failure, failSession } from './failures.ts'
import type { ConnectionsEffect } from './inputs-effects.ts'
import type { Peer } from './peer.ts'

/** How long broadcasts are retained for a member. */
export const RETENTION_MS = 60_000
/** Memory limit for the broadcasts retained for one member. @limit */
export const MAX_RETAINED_BYTES = 16 * 1024 * 1024
/** Memory limit for the broadcasts retained for all dead members, divided equally among them. @limit */
export const MAX_TOTAL_RETAINED_BYTES = 64 * 1024 * 1024

export class Retention<Call> {
  readonly #emit: (effect: ConnectionsEffect<Call>) => void
  readonly #absent = new Set<string>()
  #broadcasts = 0

  constructor(emit: (effect: ConnectionsEffect<Call>) => void) {
    this.#emit = emit
  }

  absent(): string[] {
    return Array.from(this.#absent)
  }

  countBroadcast(): void {
    this.#broadcasts++
  }

  /** Whether a member has not yet acknowledged a broadcast, or the gap notice that replaced it. */
  owes({ hasLeft, excludedAfter = this.#broadcasts, session }: Peer<Call>): boolean {
    return !hasLeft && (excludedAfter < this.#broadcasts || session.has(({ traffic }) => traffic === 'retained'))
  }

  /** Called when a member cannot be reached or is gone, before its calls fail. */
  unreached(peer: Peer<Call>, incarnation: number | undefined): void {
    if (peer.run === '') peer.unreachedIncarnation = incarnation ?? peer.unreachedIncarnation
  }

  /** Fails the calls of a member. Its broadcasts are retained only if its process can be recognized later. */
  fail(peer: Peer<Call>, failure: Failure, now: number): void {
    const { session, run } = peer
    peer.hasFailedSinceJoin = peer.joinedAfter !== undefined
    const hasBroadcasts = session.has(({ traffic }) => traffic === 'retained')
    const retains = failure.retains && run !== ''
    for (const effect of failSession(session, { ...failure, retains })) this.#emit(effect)
    const mayReturn = failure.retains || (failure.problem === 'unknown-member' && !peer.hasLeft)
    if (!hasBroadcasts || !mayReturn) return
    if (!retains) return this.discarded(peer, run === '' ? peer.unreachedIncarnation : undefined)
    this.hold(peer, now)
    this.limit(peer)
  }

  /** Starts the retention period, unless it is already running. */
  hold(peer: Peer<Call>, now: number): void {
    peer.retainUntilMs ??= now + RETENTION_MS
  }

  /** Discards a member's retained broadcasts if they exceed the memory limit. */
  limit(peer: Peer<Call>): void {
    const limit = Math.min(MAX_RETAINED_BYTES, MAX_TOTAL_RETAINED_BYTES / Math.max(1, this.#absent.size))
    if (peer.session.outbox.sizeBytes > limit) this.#discard(peer)
  }

  /** Queues a gap for a member whose broadcast was rejected or discarded. */
  discarded(peer: Peer<Call>, incarnation?: number): void {
    peer.session.addGap(incarnation) // mutant: tell-gap
    this.#emit({ kind: 'ignored', reason: 'broadcasts-discarded', count: 1 })
  }

  /** Resets a member's failure counters after an acknowledgement. */
  acknowledged(peer: Peer<Call>): void {
    peer.losses = 0
    peer.replacements = 0
    peer.overdueSinceMs = undefined
    peer.wasSilent = false
    peer.retries = 0
    if (!peer.isAbsent) peer.retainUntilMs = undefined
  }

  died(peer: Peer<Call>, incarnation: number | undefined, now: number): void {
    peer.session.addNotice({ deadIncarnation: incarnation })
    if (peer.run === '') {
      peer.excludedAfter ??= this.#broadcasts
      return
    }
    if (peer.isAbsent || peer.excludedAfter !== undefined) return
    this.#setAbsent(peer, true) // mutant: include-absent
    peer.retainUntilMs = now + RETENTION_MS
  }

  left(peer: Peer<Call>): void {
    peer.hasLeft = true
    this.#setAbsent(peer, false)
    this.#endExclusion(peer)
    peer.retainUntilMs = undefined
    peer.session.discardUnfinished()
  }

  /** Called when membership lists a member as alive again. */
  joined(peer: Peer<Call>): void {
    if ((peer.excludedAfter ?? this.#broadcasts) < this.#broadcasts) {
      this.discarded(peer, peer.unreachedIncarnation)
      if (peer.run !== '') this.#maybeReplaced(peer)
    }
    // Clears the close time of the process that left, which says nothing about the link to its successor.
    if (peer.hasLeft) peer.closedAtMs = undefined
    peer.hasLeft = false
    if (peer.current === undefined) peer.joinedAfter ??= this.#broadcasts
    this.#endExclusion(peer)
    this.#setAbsent(peer, false)
  }

  /** Called on the first connection to a member. If it is still listed as dead, its gap follows when it joins. */
  firstConnected(peer: Peer<Call>): void {
    if (peer.excludedAfter !== undefined) return
    if (peer.session.has(({ isStale }) => isStale)) this.#maybeReplaced(peer)
    peer.unreachedIncarnation = undefined
  }

  /**
   * Called when a member reports that it has rejoined. Queues a gap if this member started during its absence and
   * broadcast without it.
   */
  returned(peer: Peer<Call>, isListed: boolean): void {
    if (this.#broadcasts > 0 && !peer.wasIncluded && peer.excludedAfter === undefined) this.discarded(peer)
    peer.wasIncluded = true
    // Broadcasts keep skipping the member until membership lists it.
    if (!isListed && !peer.isAbsent) peer.excludedAfter ??= this.#broadcasts
  }

  /**
   * Called when a member's process has been replaced. The new process receives a gap only if it missed broadcasts after
   * it joined.
   */
  restarted(peer: Peer<Call>): void {
    if (peer.hasFailedSinceJoin && (peer.joinedAfter ?? this.#broadcasts) < this.#broadcasts) this.discarded(peer)
    this.#endExclusion(peer)
    peer.wasIncluded = peer.session.has(({ traffic }) => traffic === 'retained')
  }

  /** Called when a member's retention period expires. */
  expire(peer: Peer<Call>, now: number): void {
    if (peer.isAbsent) peer.excludedAfter = this.#broadcasts
    this.#setAbsent(peer, false)
    // Extends the retention period while a connection is open, because it will either deliver the retained frames or be
    // closed.
    peer.retainUntilMs = peer.current && peer.session.hasPendingData ? now + RETENTION_MS : undefined
    if (peer.current) return
    this.#discard(peer)
    peer.session.discardUnfinished()
  }

  #discard(peer: Peer<Call>): void {
    if (!peer.session.has(({ isStale }) => isStale)) return
    peer.session.filter(({ isStale }) => !isStale)
    this.discarded(peer)
  }

  /** A successor ignores the gap for its predecessor, so the host must tell it of broadcasts that it missed itself. */
  #maybeReplaced({ name, unreachedIncarnation }: Peer<Call>): void {
    if (unreachedIncarnation !== undefined) this.#emit({ kind: 'maybe-replaced', member: name })
  }

  #endExclusion(peer: Peer<Call>): void {
    peer.excludedAfter = undefined
    peer.unreachedIncarnation = undefined
  }

  #setAbsent(peer: Peer<Call>, isAbsent: boolean): void {
    peer.isAbsent = isAbsent
    if (isAbsent) this.#absent.add(peer.name)
    else this.#absent.delete(peer.name)
  }
}
