/**
 * Detects the merge of two clusters, which may be accidental: without labels, one member that knows both is enough to
 * cause it.
 */

import { startedAtMs } from '@hearsay/runtime/internal'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import { indices, isLive } from '../types/members.ts'
import type { Context } from './context.ts'

/** Time for two merging clusters to discover each other's members. The merge is evaluated at the end of this window. */
const MERGE_WINDOW_MS = 2000
/**
 * Minimum age of a member that counts towards a merge. A younger one may be unknown only because it has just joined.
 */
const ESTABLISHED_MS = 2000
/** Time that members of a starting cluster may need to find each other when new DNS names are slow to resolve. */
const STARTING_MS = 60_000
/**
 * After a partition heals, members that joined the other side may be discovered up to this long after the lost members.
 */
const HEALING_MS = 60_000
/**
 * Minimum fraction of live members that counts as another cluster. In a large cluster, gossip about a few new members
 * may lag.
 */
const LEAST_SHARE = 0.25
/** Member names listed in a cluster merge warning. */
const MAX_NAMED = 5

/**
 * Detects cluster merges. Within one cluster, every member knows all established members, and members lost in a
 * partition are remembered. Several established but unknown members therefore indicate another cluster. Go members are
 * not counted, because their age is unknown. A member that joined during a partition cannot distinguish the other side
 * from another cluster.
 */
export class ClusterMerges {
  readonly #context: Context
  // Invariant: `#oldCount` and the number of `#names` are at most `#count`, which is 0 exactly while no window is open.
  /** Number of established members discovered since {@link #sinceMs}. */
  #count = 0
  #oldCount = 0
  #names: string[] = []
  #sinceMs = NEVER
  #returnedAt = Number.NEGATIVE_INFINITY
  /**
   * The least that the peers' clocks are ahead of `now`, since each had started when it joined. It keeps a local clock
   * that is ahead from making the new members of a deploy look established.
   */
  #peerOffsetMs = Number.NEGATIVE_INFINITY

  constructor(context: Context) {
    this.#context = context
  }

  /** Records the join of a previously unknown member. */
  joined(name: string, incarnation: number, now: number): void {
    this.#peerOffsetMs = Math.max(this.#peerOffsetMs, (startedAtMs(incarnation) ?? Number.NEGATIVE_INFINITY) - now)
    if (!this.#isOlder(incarnation, ESTABLISHED_MS, now)) return
    if (this.#sinceMs === NEVER) this.#begin(now)
    this.#count++
    this.#oldCount += Number(this.#isOlder(incarnation, STARTING_MS, now))
    if (this.#names.length < MAX_NAMED) this.#names.push(name)
  }

  /** Records that a member that was declared dead has rejoined. */
  returned(now: number): void {
    this.#returnedAt = now
  }

  /** Ends the observation window and reports a merge if there was one. */
  expire(): void {
    const [memberCount, oldCount, members, sinceMs] = [this.#count, this.#oldCount, this.#names, this.#sinceMs]
    this.#reset()
    const { table, out } = this.#context
    if (memberCount < 2 || memberCount < LEAST_SHARE * table.liveCount || this.#returnedAt > sinceMs - HEALING_MS)
      return
    let [ownCount, ownOldCount] = [0, 0]
    for (const peer of indices(table)) {
      if (!isLive(table, peer) || table.statusSinceMs(peer) >= sinceMs) continue
      ownCount += Number(this.#isOlder(table.incarnation(peer), ESTABLISHED_MS, sinceMs))
      ownOldCount += Number(this.#isOlder(table.incarnation(peer), STARTING_MS, sinceMs))
    }
    if (ownCount < 2) return
    out.push({ kind: 'clusters-merged', other: { memberCount, members, isStarting: oldCount < 2 || ownOldCount < 2 } })
  }

  #reset(): void {
    this.#count = 0
    this.#oldCount = 0
    this.#names = []
    this.#sinceMs = NEVER
    this.#context.deadlines.set(deadlineOrder['clusters-meet'], NEVER)
  }

  #begin(now: number): void {
    this.#sinceMs = now
    this.#context.deadlines.set(deadlineOrder['clusters-meet'], now + MERGE_WINDOW_MS)
  }

  #isOlder(incarnation: number, ageMs: number, now: number): boolean {
    const startedAt = startedAtMs(incarnation)
    const offsetMs = Math.min(this.#context.wallOffsetMs(), this.#peerOffsetMs)
    return startedAt !== undefined && now + offsetMs - startedAt >= ageMs
  }
}
