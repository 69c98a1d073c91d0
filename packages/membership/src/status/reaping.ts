/**
 * Reaps the records of dead and left members, and keeps tombstones with the incarnation that they must exceed to
 * rejoin.
 */
import { invariant, OrderedMap } from '@hearsay/runtime/internal'
import type { Dead } from '@hearsay/wire'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import { indices, isLive, type PeerIndex } from '../types/members.ts'
import type { Context } from './context.ts'

/** Margin that keeps a record strictly longer than `gossip.toTheDeadMs`. */
const LONGER_MS = 1
/** Lifetime of a tombstone, as a multiple of `gossip.toTheDeadMs`. */
const TOMBSTONE_FACTOR = 10
/** Tombstones of removed members. Above the limit, the oldest is evicted. */
export const MAX_TOMBSTONES = 65_536

/** The state kept after a member's record is reaped, so that a stale alive message does not resurrect it. */
export interface Tombstone {
  readonly endpoint: string
  /** Highest incarnation seen in any message about the member. */
  readonly evidence: number
  readonly hasLeft: boolean
  readonly untilMs: number
}

/** Removes the records of dead and left members after the retention period. */
export class Reaper {
  /** Tombstones by member name, in order of `untilMs`. */
  readonly tombstones = new OrderedMap<string, Tombstone>()
  readonly #context: Context
  readonly #beforeRemoval: (peer: PeerIndex) => void
  /** Removal time of each dead or left record, in ascending order. Members that have rejoined by then are kept. */
  readonly #removals = new Map<PeerIndex, number>()
  #notBefore = Number.NEGATIVE_INFINITY
  #nextAt = NEVER

  constructor(context: Context, beforeRemoval: (peer: PeerIndex) => void) {
    this.#context = context
    this.#beforeRemoval = beforeRemoval
  }

  /** @internal */
  assertInvariants(): void {
    const { table, deadlines } = this.#context
    for (const peer of indices(table))
      invariant(
        peer === table.selfIndex || isLive(table, peer) || this.#removals.has(peer),
        'departed peers have a removal',
      )
    invariant(this.#removals.size === 0 || deadlines.at(deadlineOrder.reap) !== NEVER, 'removals have a deadline')
  }

  /** Schedules the removal of a member that has died or left. */
  note(peer: PeerIndex, now: number): void {
    const at = now + this.#context.tuning.gossip.toTheDeadMs + LONGER_MS
    this.#removals.delete(peer)
    this.#removals.set(peer, at)
    if (this.#nextAt === NEVER) this.#tickNext(Math.max(this.#notBefore, at))
  }

  tick(now: number): void {
    const { toTheDeadMs } = this.#context.tuning.gossip
    let next = NEVER
    for (const [peer, at] of this.#removals) {
      if (at > now) {
        next = at
        break
      }
      this.#removals.delete(peer)
      this.#remove(peer, now)
      this.#notBefore = now + Math.max(1000, toTheDeadMs / 4)
    }
    this.#tickNext(Math.max(this.#notBefore, next))
  }

  #tickNext(at: number): void {
    this.#nextAt = at
    this.#context.deadlines.set(deadlineOrder.reap, at)
  }

  #remove(peer: PeerIndex, now: number): void {
    const { table, out, queue, tuning, policy } = this.#context
    if (!table.has(peer) || peer === table.selfIndex || isLive(table, peer)) return // mutant: keep-the-living
    out.event('reap', peer, { source: 'self' })
    if (policy.evidenceMemory) {
      const tombstone = {
        endpoint: table.endpoint(peer),
        evidence: table.evidence(peer),
        hasLeft: table.status(peer) === 'left',
        untilMs: now + TOMBSTONE_FACTOR * tuning.gossip.toTheDeadMs,
      }
      remember(this.tombstones, table.name(peer), tombstone, now)
    }
    this.#beforeRemoval(peer)
    queue.dropControl(peer)
    table.remove(peer)
  }
}

/**
 * Stores an entry under a key, then evicts expired entries and the oldest ones above the limit. `untilMs` must never
 * decrease.
 */
export function remember<Key, Entry extends { readonly untilMs: number }>(
  entries: OrderedMap<Key, Entry>,
  key: Key,
  entry: Entry,
  now: number,
): void {
  entries.set(key, entry)
  for (const [oldest, { untilMs }] of entries) {
    if (untilMs > now && entries.size <= MAX_TOMBSTONES) break
    entries.delete(oldest)
  }
}

/** Reconstructs the dead or leave message for a tombstone, so that its member can refute it. */
export const deadMessageOf = (name: string, { evidence, hasLeft }: Tombstone, accuser: string): Dead => ({
  type: 'dead',
  incarnation: evidence,
  node: name,
  from: hasLeft ? name : accuser,
})
