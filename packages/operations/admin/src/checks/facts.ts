/** The input of the checks. */
import type { Member } from '@hearsay/membership'
import type { MoveStatus, PartitionRingDesc, Reading } from '@hearsay/ring'
import type { AdminRingView } from '../admin-node.ts'

export type MemberFacts = Pick<Member, 'name' | 'address' | 'status' | 'incarnation'>

/**
 * What the clients of a ring need: a majority of each key's replicas (`quorum`), one healthy replica, as most
 * components of Mimir, Loki and Tempo do (`auxiliary`), or the next healthy instance, as applications do (`owner`).
 */
export type RingRole = 'quorum' | 'auxiliary' | 'owner'

interface RingSettings {
  readonly heartbeatTimeoutMs: number
  readonly replicationFactor: number
  readonly zoneAwareness: boolean
}

/** The settings in the servers' configuration that are not options of a ring's reader. */
export interface ServerFacts {
  /** Whether writes go only to Kafka partitions. Default: true if the store has a partition ring of the ingesters. */
  readonly ingestStorage?: boolean | undefined
  /** Heartbeat periods by ring key, which limit the extension of an assumed timeout. Default two minutes. */
  readonly heartbeatPeriodsMs?: ReadonlyMap<string, number> | undefined
}

/** A snapshot of one ring and its settings, as returned by `evaluateRing`. */
export interface RingFacts {
  readonly key: string
  readonly view: AdminRingView
  readonly role: RingRole
  /** The settings that an option, the configuration or hearsay's instances provide. */
  readonly configured: Pick<Reading, keyof RingSettings>
  /** The settings and the time of `view`, whether configured or assumed. */
  readonly reading: Reading & RingSettings
  /** Returns the snapshot with the opposite zone awareness. Absent if that is configured, or there is only one zone. */
  readonly otherZoneView?: () => RingFacts['view']
  /** The configured or default heartbeat timeout, before any extension for slow heartbeats. */
  readonly baseTimeoutMs: number
  /** The assumed settings, each written as the `doctor` option that sets it. */
  readonly assumed: readonly string[]
  /** The zone of each recently removed instance, which may be restarting. */
  readonly removedFromZones: readonly string[]
  /** The partitions that the instances of this ring own. */
  readonly partitionRing?: PartitionRingFacts | undefined
  /** Whether the configuration sends writes only to partitions, or `undefined` if it does not specify this. */
  readonly ingestStorage?: boolean | undefined
  /** The entries that `view` lacks, or has in an older version, because a node has rejected their timestamps. */
  readonly rejected?: readonly Heartbeat[] | undefined
  /** The status of the moves of a ring with `handover`, if a member has reported it. */
  readonly moves?: MoveStatus | undefined
}

export interface Heartbeat {
  readonly id: string
  readonly address?: string
  readonly heartbeatAtMs: number
}

export interface PartitionRingFacts {
  readonly key: string
  readonly desc: PartitionRingDesc
}

/** An entry in one member's copy of a ring. */
export interface EntryFacts {
  readonly heartbeatAtMs: number
  readonly isRemoved: boolean
}

/** The cluster state that the member at one address returned. */
export interface MemberView {
  /** The member's name, or its address if it does not list itself at that address, as behind a forwarded port. */
  readonly name: string
  readonly address: string
  /** Whether the member lists itself at the queried address. */
  readonly isIdentified: boolean
  /** Whether the member responded only to a request without the cluster label. */
  readonly lacksLabel: boolean
  readonly members: readonly MemberFacts[]
  /** Names of the members that this member cannot connect to directly. */
  readonly brokenLinks?: readonly string[] | undefined
  /** The status of the moves in the rings that this member takes part in, by ring key. */
  readonly moves?: ReadonlyMap<string, MoveStatus> | undefined
  /** Ring entries by ring key and instance ID, or `undefined` if the member replicates no store. */
  readonly rings: ReadonlyMap<string, ReadonlyMap<string, EntryFacts>> | undefined
}

/** An address that did not return the state of this cluster. */
export interface Silence {
  readonly address: string
  readonly reason: string
  readonly isSeed: boolean
  /** Whether a process listens at the address but rejected the request. */
  readonly isRefusal: boolean
}

/** A ring with the data that the survey collected about it. */
export interface SurveyedRing extends RingFacts {
  /** The name of the store that the ring was read from, or `memberlist` for the merged copies of all members. */
  readonly store: string
  /** The ring's entries by instance ID, including tombstones. */
  readonly entries: ReadonlyMap<string, EntryFacts>
}

/**
 * The `multi` stores that are assumed to be primary, because the runtime configuration that selects them cannot be
 * read.
 */
export interface AssumedPrimary {
  readonly stores: readonly string[]
  readonly reason: string
  readonly remedy: string
}

/** The result of querying all members of a cluster. */
export interface Survey {
  readonly nowMs: number
  readonly label: string
  /** Whether a member is a Go program that uses dskit's transport. */
  readonly hasDskit: boolean
  readonly views: readonly MemberView[]
  readonly silences: readonly Silence[]
  /**
   * Whether the seeds come from a file that stores its rings outside memberlist, so that they are not expected to
   * respond.
   */
  readonly areSeedsUnused: boolean
  /** Number of addresses that were not queried because the address limit was reached. */
  readonly unaskedCount: number
  readonly rings: readonly SurveyedRing[]
  /** Keys of the rings that must exist. */
  readonly expectedRings: readonly string[]
  /** The store name, by ring key, of each ring that is configured outside memberlist. */
  readonly otherStores: ReadonlyMap<string, string>
  /** Why a ring could not be read, by key. */
  readonly unreadableRings: ReadonlyMap<string, string>
  readonly assumedPrimary?: AssumedPrimary | undefined
}
