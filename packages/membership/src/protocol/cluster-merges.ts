/** Notices that two clusters become one, which may be a mistake: without labels, one member that knows both is enough. */
import { startedAtMs } from './clock-incarnation.ts'
import type { Context } from './context.ts'
import { deadlineOrder, NEVER } from './deadlines.ts'
import { indices, isLive } from './members.ts'

/** Two clusters hear of each other within this time, after which it is judged what has happened. */
const MEETING_MS = 2000
/** Younger members may be unknown since they have just joined. */
const ESTABLISHED_MS = 2000
/** Members of one cluster may take so long to find each other, where names of new members are slow to resolve. */
const STARTING_MS = 60_000
/** After a partition, members that joined the other side meanwhile may be heard of so much later than the lost ones. */
const HEALING_MS = 60_000
/** In a large cluster, news of a few new members may be late. Another cluster is at least this share of all. */
const LEAST_SHARE = 0.25
/** Member names listed in a cluster merge warning. */
const MAX_NAMED = 5

/** Another cluster that has merged with the local member's. */
export interface OtherCluster {
  readonly memberCount: number
  /** A sample of its member names. */
  readonly members: readonly string[]
  /** Whether either cluster has just started, in which case the merge is most likely intended. */
  readonly isStarting: boolean
}

/**
 * In one cluster everybody knows those that have been there for a while, and after a partition the lost ones are remembered. So several old
 * members that nobody here has heard of are another cluster. The age of members that run memberlist is unknown, and they do not count.
 * Who joined during a partition cannot tell the other side from another cluster.
 */
export class ClusterMerges {
  readonly #context: Context
  /** Old members that are new here, since {@link #sinceMs}. */
  #count = 0
  #oldCount = 0
  #names: string[] = []
  #sinceMs = NEVER
  #returnedAt = Number.NEGATIVE_INFINITY

  constructor(context: Context) {
    this.#context = context
  }

  /** A member joins that was never heard of. */
  joined(name: string, incarnation: number, now: number): void {
    if (!this.#isOlder(incarnation, ESTABLISHED_MS, now)) return
    if (this.#sinceMs === NEVER) this.#begin(now)
    this.#count++
    this.#oldCount += Number(this.#isOlder(incarnation, STARTING_MS, now))
    if (this.#names.length < MAX_NAMED) this.#names.push(name)
  }

  /** A lost member is back. */
  returned(now: number): void {
    this.#returnedAt = now
  }

  /** The clusters had their time to meet. */
  expire(): void {
    const [memberCount, oldCount, members, sinceMs] = [this.#count, this.#oldCount, this.#names, this.#sinceMs]
    this.stop()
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

  stop(): void {
    this.#count = 0
    this.#oldCount = 0
    this.#names = []
    this.#sinceMs = NEVER
    this.#context.deadlines.set(deadlineOrder['clusters-meet'], NEVER)
  }

  #begin(now: number): void {
    this.#sinceMs = now
    this.#context.deadlines.set(deadlineOrder['clusters-meet'], now + MEETING_MS)
  }

  #isOlder(incarnation: number, ageMs: number, now: number): boolean {
    const startedAt = startedAtMs(incarnation)
    return startedAt !== undefined && now + this.#context.wallOffsetMs() - startedAt >= ageMs
  }
}
