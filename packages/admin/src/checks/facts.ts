/** The input of the checks. */
import type { Member } from '@hearsay/membership'
import type { PartitionRingDesc, RingView } from '@hearsay/ring'
import type { AdminRingView } from '../admin-node.ts'

export type MemberFacts = Pick<Member, 'name' | 'address' | 'status' | 'incarnation'>

/** One ring at one moment. */
export interface RingFacts {
  readonly key: string
  /** Quorum is judged only if the view can look replicas up. */
  readonly view: AdminRingView & Partial<Pick<RingView, 'get' | 'replicationSet' | 'without'>>
  /** Whether lookups are known to need only one owner for each key. */
  readonly isOwnerOnly?: boolean | undefined
  /** As the configuration says. `undefined`: the view assumes one. */
  readonly replicationFactor?: number | undefined
  /** As the configuration says. `undefined`: the view assumes it if there are zones. */
  readonly zoneAwareness?: boolean | undefined
  /** The zone of each instance that was removed a short time ago, perhaps for a restart. `undefined`: not known. */
  readonly removedFromZones?: readonly string[] | undefined
  /** As configured, or the default. The view may use a longer one if it is assumed. `undefined`: dskit's default. */
  readonly heartbeatTimeoutMs?: number | undefined
  /** The settings that were assumed, as the options of `doctor` that set them. */
  readonly assumed?: readonly string[] | undefined
  /** The partitions that the instances of this ring own. */
  readonly partitionRing?: PartitionRingFacts | undefined
  /** Whether the configuration sends writes only to partitions. `undefined`: it does not say. */
  readonly ingestStorage?: boolean | undefined
}

export interface PartitionRingFacts {
  readonly key: string
  readonly desc: PartitionRingDesc
}

/** An entry of a ring as one member has it. */
export interface EntryFacts {
  readonly heartbeatAtMs: number
  readonly isRemoved: boolean
}

/** What the member at one address answered. */
export interface MemberView {
  /** The address if the member does not list itself there, as behind a forwarded port. */
  readonly name: string
  readonly address: string
  /** Whether it lists itself at this address. */
  readonly isIdentified: boolean
  /** Whether it answered only a request without the cluster label. */
  readonly lacksLabel: boolean
  readonly members: readonly MemberFacts[]
  /** The names of the members that it cannot connect to directly. */
  readonly brokenLinks?: readonly string[] | undefined
  /** Entries by ring and id. `undefined` for a member that shares no store. */
  readonly rings: ReadonlyMap<string, ReadonlyMap<string, EntryFacts>> | undefined
}

/** An address that gave no view of this cluster. */
export interface Silence {
  readonly address: string
  readonly reason: string
  readonly isSeed: boolean
  /** Something listens there, and refused the request. */
  readonly isRefusal: boolean
}

/** A ring as the survey found it. */
export interface SurveyedRing extends RingFacts {
  /** `memberlist` for the merged views of all members, or the name of the store that it was read from. */
  readonly store: string
  readonly heartbeatTimeoutMs: number
  /** Whether the timeout is only a default, which a flag of the servers may have changed. */
  readonly isTimeoutAssumed: boolean
  /** Entries by id, with tombstones. */
  readonly entries: ReadonlyMap<string, EntryFacts>
}

/** The stores of `multi` that are taken as primary, because the runtime configuration that selects them cannot be read. */
export interface AssumedPrimary {
  readonly stores: readonly string[]
  readonly reason: string
  readonly remedy: string
}

/** Everything that was learned by asking all members. */
export interface Survey {
  readonly nowMs: number
  readonly label: string
  /** Whether a member is a Go program that uses dskit's transport. */
  readonly hasDskit: boolean
  readonly views: readonly MemberView[]
  readonly silences: readonly Silence[]
  /** Whether the seeds come from a file that keeps its rings outside of memberlist, so that nothing needs to listen there. */
  readonly areSeedsUnused: boolean
  /** Addresses that were not asked because there are too many. */
  readonly unaskedCount: number
  readonly rings: readonly SurveyedRing[]
  /** Keys of the rings that must exist. */
  readonly expectedRings: readonly string[]
  /** Rings that the configuration places outside of memberlist: the name of the store by key. */
  readonly otherStores: ReadonlyMap<string, string>
  /** Why a ring could not be read, by key. */
  readonly unreadableRings: ReadonlyMap<string, string>
  readonly assumedPrimary?: AssumedPrimary | undefined
}
