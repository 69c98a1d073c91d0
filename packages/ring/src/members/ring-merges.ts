/** Detects from ring contents that a cluster of Go members has merged with another cluster. */
import type { Disarm } from '@hearsay/runtime'
import type { Timers } from '@hearsay/runtime/internal'
import { runsHearsay } from '@hearsay/runtime/internal'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import type { MemberEvent } from './dead-members.ts'

/** Time after its registration by which an instance is assumed to be known to every member of its own cluster. */
const OLD_INSTANCE_SECONDS = 60
/**
 * Time after the first peer joins by which its rings are assumed to have arrived. Until then, unknown instances are
 * expected.
 */
const SETTLED_MS = 5000
/** Window in which another cluster's members and instances arrive. Rings may lag until a heartbeat or a push/pull. */
const MERGE_WINDOW_MS = 60_000
/** Delay before the warning. If a failed member returns meanwhile, the event is treated as a healed partition. */
const WARNING_DELAY_MS = 2000
/**
 * Minimum fraction of all members that must be new to report a merge. In a large cluster, gossip about a few may just
 * be late.
 */
const LEAST_SHARE = 0.25
/**
 * Maximum number of failed members remembered in order to distinguish a healed partition from a merge with another
 * cluster. The oldest are discarded first.
 */
export const MAX_LOST_MEMBERS = 10_000
/** Maximum number of instances listed in the cluster-merge warning. */
const MAX_NAMED = 5

export interface RingMergesOptions {
  /** The name of the local member. */
  readonly name: string
  readonly system: Timers
  /** Logs that two clusters have merged. `instances` lists some instances of the other cluster. */
  readonly warnOfMerge: (message: string, fields: { readonly instances: string }) => void
}

/** Evidence of a cluster merge, collected since {@link MergeEvidence.sinceMs}. */
interface MergeEvidence {
  readonly sinceMs: number
  /**
   * Whether the local cluster had been running for a while. A group that has just started is expected to find an older
   * one.
   */
  readonly wasEstablished: boolean
  goMemberCount: number
  /** Long-registered instances that were unknown locally, at most {@link MAX_NAMED}. */
  readonly instances: Set<string>
  isReported: boolean
}

/**
 * Detects cluster merges from rings. Membership recognizes another cluster by the age of its members, which Go members
 * do not advertise. If several new Go members arrive together with unknown instances that registered long ago, they
 * come from another cluster. An instance's age is measured against its own heartbeat, so clock skew does not matter.
 */
export class RingMerges {
  readonly #options: RingMergesOptions
  readonly #rings = new Map<string, RingDesc>()
  /** When each live member joined, oldest first. */
  readonly #joinedAt = new Map<string, number>()
  readonly #lost = new Set<string>()
  #returnedAt = Number.NEGATIVE_INFINITY
  // Invariant: each `#evidence` causes at most one warning, which names 2 to `MAX_NAMED` instances. At most one timer
  // is set, and none once `#isClosed`.
  #evidence: MergeEvidence | undefined
  #disarm: Disarm | undefined
  #isClosed = false

  constructor(options: RingMergesOptions) {
    this.#options = options
  }

  memberChanged({ type, member: { name, incarnation } }: MemberEvent): void {
    const { system } = this.#options
    if (name === this.#options.name) return
    if (type === 'fail' || type === 'leave') this.#joinedAt.delete(name)
    if (type === 'fail') this.#lost.add(name)
    if (this.#lost.size > MAX_LOST_MEMBERS) this.#lost.delete(this.#lost.values().next().value!)
    if (type !== 'join') return
    if (this.#lost.delete(name)) this.#returnedAt = system.now()
    else if (!runsHearsay(incarnation) && this.#isSettled) this.#currentEvidence().goMemberCount++
    this.#joinedAt.set(name, system.now())
    this.#scheduleWarning()
  }

  storeChanged(key: string, ring: RingDesc | undefined): void {
    if (ring === undefined) return void this.#rings.delete(key)
    const before = this.#rings.get(key) ?? RingDesc.empty
    // Heartbeats, which are nearly all changes, add no instance.
    if (ring.size > before.size && this.#isSettled) {
      const unknownIds: string[] = []
      ring.forEachUnlike(before, (id, instance, known) => {
        if (known === undefined && isOld(instance) && unknownIds.length < MAX_NAMED) unknownIds.push(id)
      })
      if (unknownIds.length > 0) {
        const { instances } = this.#currentEvidence()
        for (const id of unknownIds) if (instances.size < MAX_NAMED) instances.add(id)
        this.#scheduleWarning()
      }
    }
    this.#rings.set(key, ring)
  }

  close(): void {
    this.#isClosed = true
    this.#disarm?.()
  }

  get #isSettled(): boolean {
    const [oldest = Number.POSITIVE_INFINITY] = this.#joinedAt.values()
    return this.#options.system.now() - oldest >= SETTLED_MS
  }

  #hasOldInstance(): boolean {
    for (const ring of this.#rings.values()) for (const [, instance] of ring) if (isOld(instance)) return true
    return false
  }

  #currentEvidence(): MergeEvidence {
    const now = this.#options.system.now()
    if (!this.#evidence || now - this.#evidence.sinceMs > MERGE_WINDOW_MS)
      this.#evidence = {
        sinceMs: now,
        wasEstablished: this.#hasOldInstance(),
        goMemberCount: 0,
        instances: new Set(),
        isReported: false,
      }
    return this.#evidence
  }

  #scheduleWarning(): void {
    const evidence = this.#evidence
    if (!evidence?.wasEstablished || evidence.isReported || this.#disarm || this.#isClosed) return
    if (evidence.instances.size < 2 || evidence.goMemberCount < Math.max(2, LEAST_SHARE * this.#joinedAt.size)) return
    this.#disarm = this.#options.system.arm(WARNING_DELAY_MS, () => {
      this.#disarm = undefined
      evidence.isReported = true
      if (this.#returnedAt > evidence.sinceMs - MERGE_WINDOW_MS) return
      this.#options.warnOfMerge(
        `this cluster has merged with another cluster of ${evidence.goMemberCount} members, and the rings contain the instances of both. ` +
          'If that is unintended, stop the members of one cluster, restart them with their own label (-memberlist.cluster-label), and ' +
          'forget their instances',
        { instances: [...evidence.instances].join(', ') },
      )
    })
  }
}

const isOld = ({ timestamp, registeredTimestamp }: InstanceDesc): boolean =>
  registeredTimestamp > 0 && Number(timestamp) - Number(registeredTimestamp) >= OLD_INSTANCE_SECONDS
