/** Notices from the rings that a cluster of Go members has become one with another. */
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import type { Disarm, RingSystem } from '../system.ts'
import type { MemberEvent } from './dead-members.ts'

/** An instance that has been registered this long is known throughout its cluster. Members of one cluster may need this long to meet. */
const OLD_INSTANCE_SECONDS = 60
/** A member that has been known this long has sent its rings. Until then, every instance is new here. */
const SETTLED_MS = 5000
/** Members and instances of another cluster arrive within this time of each other: rings may wait for a heartbeat or a push/pull. */
const MEETING_MS = 60_000
/** Wait before the warning, in which the return of a lost member shows that a partition has healed. */
const VERDICT_DELAY_MS = 2000
/** In a large cluster, news of a few members may be late. Another cluster is at least this share of all. */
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
  readonly runsHearsay: (incarnation: number) => boolean
  readonly system: Pick<RingSystem, 'now' | 'arm'>
  /** Logs that two clusters have merged. `instances`: some of the other cluster. */
  readonly warnOfMerge: (message: string, fields: { readonly instances: string }) => void
}

/** What has arrived since {@link Meeting.sinceMs}. */
interface Meeting {
  readonly sinceMs: number
  /** Whether the local cluster had been running for a while. A group that has just started is expected to find an older one. */
  readonly wasEstablished: boolean
  goMemberCount: number
  /** Old instances that were unknown here, at most {@link MAX_NAMED}. */
  readonly instances: Set<string>
  isReported: boolean
}

/**
 * Membership recognises another cluster by the age of its members, which Go members do not tell. Their rings do: when several new Go members
 * arrive together with instances that registered long ago and were never seen here, they come from another cluster. An instance's age is
 * taken from its own heartbeat, so that clocks need not agree.
 */
export class RingMerges {
  readonly #options: RingMergesOptions
  readonly #rings = new Map<string, RingDesc>()
  /** When each live member joined, oldest first. */
  readonly #joinedAt = new Map<string, number>()
  readonly #lost = new Set<string>()
  #returnedAt = Number.NEGATIVE_INFINITY
  #meeting: Meeting | undefined
  #disarm: Disarm | undefined
  #isClosed = false

  constructor(options: RingMergesOptions) {
    this.#options = options
  }

  memberChanged({ type, member: { name, incarnation } }: MemberEvent): void {
    const { system, runsHearsay } = this.#options
    if (name === this.#options.name) return
    if (type === 'fail' || type === 'leave') this.#joinedAt.delete(name)
    if (type === 'fail') this.#lost.add(name)
    if (this.#lost.size > MAX_LOST_MEMBERS) this.#lost.delete(this.#lost.values().next().value!)
    if (type !== 'join') return
    if (this.#lost.delete(name)) this.#returnedAt = system.now()
    else if (!runsHearsay(incarnation) && this.#isSettled) this.#currentMeeting().goMemberCount++
    this.#joinedAt.set(name, system.now())
    this.#planVerdict()
  }

  storeChanged({
    key,
    value,
    deleted,
  }: {
    readonly key: string
    readonly value: unknown
    readonly deleted?: boolean
  }): void {
    if (deleted || !(value instanceof RingDesc)) return void this.#rings.delete(key)
    const before = this.#rings.get(key) ?? RingDesc.empty
    // Heartbeats, which are nearly all changes, add no instance.
    if (value.size > before.size && this.#isSettled) {
      const strangers: string[] = []
      value.forEachUnlike(before, (id, instance, known) => {
        if (known === undefined && isOld(instance) && strangers.length < MAX_NAMED) strangers.push(id)
      })
      if (strangers.length > 0) {
        const { instances } = this.#currentMeeting()
        for (const id of strangers) if (instances.size < MAX_NAMED) instances.add(id)
        this.#planVerdict()
      }
    }
    this.#rings.set(key, value)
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

  #currentMeeting(): Meeting {
    const now = this.#options.system.now()
    if (!this.#meeting || now - this.#meeting.sinceMs > MEETING_MS)
      this.#meeting = {
        sinceMs: now,
        wasEstablished: this.#hasOldInstance(),
        goMemberCount: 0,
        instances: new Set(),
        isReported: false,
      }
    return this.#meeting
  }

  #planVerdict(): void {
    const meeting = this.#meeting
    if (!meeting?.wasEstablished || meeting.isReported || this.#disarm || this.#isClosed) return
    if (meeting.instances.size < 2 || meeting.goMemberCount < Math.max(2, LEAST_SHARE * this.#joinedAt.size)) return
    this.#disarm = this.#options.system.arm(VERDICT_DELAY_MS, () => {
      this.#disarm = undefined
      meeting.isReported = true
      if (this.#returnedAt > meeting.sinceMs - MEETING_MS) return
      this.#options.warnOfMerge(
        `this cluster has merged with another cluster of ${meeting.goMemberCount} members, and the rings contain the instances of both. ` +
          'If that is unintended, stop the members of one cluster, restart them with their own label (-memberlist.cluster-label), and ' +
          'forget their instances',
        { instances: [...meeting.instances].join(', ') },
      )
    })
  }
}

const isOld = ({ timestamp, registeredTimestamp }: InstanceDesc): boolean =>
  registeredTimestamp > 0 && Number(timestamp) - Number(registeredTimestamp) >= OLD_INSTANCE_SECONDS
