/** Removes the records of dead and left members after a while, and remembers for longer what they must outbid to come back. */
import { OrderedMap } from '@hearsay/runtime'
import type { Dead } from '@hearsay/wire'
import type { Context } from './context.ts'
import { deadlineOrder, NEVER } from './deadlines.ts'
import { isLive, type PeerIndex } from './members.ts'

/** A record is kept for longer than `gossip.toTheDeadMs`, not exactly as long. */
const LONGER_MS = 1
/** How much longer than the record a tombstone is kept. */
const TOMBSTONE_FACTOR = 10
/** Tombstones of removed members. Above the limit, the oldest is evicted. */
export const MAX_TOMBSTONES = 65_536

/** What is remembered of a member after its record was removed, so that an outdated alive message does not bring it back. */
export interface Tombstone {
  readonly endpoint: string
  /** Highest incarnation of any message about it. */
  readonly evidence: number
  readonly hasLeft: boolean
  readonly untilMs: number
}

/** Removes old records. */
export class Reaper {
  /** By name, in order of `untilMs`. */
  readonly tombstones = new OrderedMap<string, Tombstone>()
  readonly #context: Context
  readonly #beforeRemoval: (peer: PeerIndex) => void
  /** When records are to be removed, unless their members are back. In order of time. */
  readonly #removals = new Map<PeerIndex, number>()
  #notBefore = Number.NEGATIVE_INFINITY
  #nextAt = NEVER

  constructor(context: Context, beforeRemoval: (peer: PeerIndex) => void) {
    this.#context = context
    this.#beforeRemoval = beforeRemoval
  }

  /** A member became dead or left. */
  note(peer: PeerIndex, now: number): void {
    const at = now + this.#context.tuning.gossip.toTheDeadMs + LONGER_MS
    this.#removals.delete(peer)
    this.#removals.set(peer, at)
    // mutant: forget-the-dead
    if (this.#nextAt === NEVER) this.#tickNext(Math.max(this.#notBefore, at))
  }

  stop(): void {
    this.#removals.clear()
    this.#tickNext(NEVER)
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

/** Remembers something about a name. Drops what is over, and the oldest if there is too much. `untilMs` must never decrease. */
export function remember<Entry extends { readonly untilMs: number }>(
  entries: OrderedMap<string, Entry>,
  name: string,
  entry: Entry,
  now: number,
): void {
  entries.set(name, entry)
  for (const [oldest, { untilMs }] of entries) {
    if (untilMs > now && entries.size <= MAX_TOMBSTONES) break
    entries.delete(oldest)
  }
}

/** The message that made a tombstone, for its member to refute. */
export const deadMessageOf = (name: string, { evidence, hasLeft }: Tombstone, accuser: string): Dead => ({
  type: 'dead',
  incarnation: evidence,
  node: name,
  from: hasLeft ? name : accuser,
})
