/** What the handler reads and changes of a node: a structural interface, which the result of `createNode()` satisfies. */
import type { HistogramCounts, KvMetrics, KvStore } from '@hearsay/kv'
import type { Member, MemberEvent, MemberlistMetrics, MemberProblem, ZoneRoutingMetrics } from '@hearsay/membership'
import type { PartitionOwner, PartitionRingEditor, Ring, RingView } from '@hearsay/ring'
import type { Keyring } from '@hearsay/wire'

/** The result for one configured seed so far. */
export interface SeedStatus {
  readonly seed: string
  readonly outcome: 'pending' | 'joined' | 'failed'
  readonly reason?: string
  /** `NAME_IN_USE`: another living member has this node's name. */
  readonly code?: 'NAME_IN_USE'
}

export type AdminKv = Pick<
  KvStore,
  'entries' | 'entry' | 'get' | 'type' | 'foreign' | 'mergeIn' | 'cas' | 'delete' | 'watch' | 'history'
>

/** A ring at one moment. */
export type AdminRingView = Pick<RingView, 'wallNow' | 'instances' | 'zones' | 'tokenCount' | 'owner' | 'ownership'>

export interface AdminRing extends Pick<Ring, 'replicas' | 'forget' | 'participation' | 'shutdown'> {
  /** Where the node knows which processes are dead, it tells with `followsMembership`. */
  view(reading?: {
    readonly followsMembership?: boolean | undefined
    readonly zoneAwareness?: boolean | undefined
  }): AdminRingView
}

export interface AdminPartitionRing {
  /** The partitions that this node owns. */
  owners(): readonly Pick<PartitionOwner, 'metrics'>[]
  readonly editor: Pick<PartitionRingEditor, 'changeState' | 'setStateChangeLock'>
}

export type AdminKeyring = Pick<Keyring, 'size' | 'keys' | 'fingerprints' | 'add' | 'use' | 'remove'>

/** Counters of the transport since the start. */
export interface TransportCounters {
  readonly packetsSent: number
  readonly packetsReceived: number
  readonly packetBytesSent: number
  readonly packetBytesReceived: number
  readonly streamsOpened: number
  readonly streamsAccepted: number
  /** By reason. */
  readonly drops: Readonly<Partial<Record<string, number>>>
  /** Counters of dskit's own transport, by its names. */
  readonly detail?: Readonly<Record<string, number>>
}

/** Counters of the connections that stay open, since the start. */
export interface MessagingCounters {
  readonly openConnections: number
  readonly messagesSent: number
  readonly messagesReceived: number
  readonly requestsSent: number
  readonly requestsReceived: number
  readonly bytesSent: number
  readonly bytesReceived: number
  /** By reason. */
  readonly drops: ReadonlyMap<string, number>
  /** By the code of the error. */
  readonly failures: ReadonlyMap<string, number>
  /** Requests of this member, by name. Nodes of earlier releases do not have it. */
  readonly sentByName?: ReadonlyMap<string, RequestCounts>
  /** Calls of this member's handlers, by name. Nodes of earlier releases do not have it. */
  readonly handledByName?: ReadonlyMap<string, RequestCounts>
}

/** The durations of the finished requests of one name, and how many of them failed. */
export interface RequestCounts extends HistogramCounts {
  readonly errors: number
}

/** How long beacons took to arrive. */
export interface DelayMetrics extends HistogramCounts {
  readonly beaconsPublished: number
  readonly beaconsReceived: number
}

/** Counters of every layer. */
export interface AdminNodeMetrics {
  readonly membership: MemberlistMetrics
  readonly transport: TransportCounters
  readonly kv: KvMetrics
  /** Only where members keep connections open. */
  readonly messaging?: MessagingCounters
  /** DNS lookups of seeds. */
  readonly nameLookups?: {
    readonly lookups: number
    readonly failures: number
    /** By seed: the size of the last answer. */
    readonly results: ReadonlyMap<string, number>
  }
  /** Only where the delay of beacons is measured. */
  readonly propagationDelay?: DelayMetrics
  /** Only with zone-aware routing. */
  readonly zoneRouting?: ZoneRoutingMetrics & { readonly zone: string; readonly role: 'member' | 'bridge' }
}

export interface AdminNode {
  readonly name: string
  /** `ip:port` that peers use. */
  readonly address: string
  /** Changes at every start. Versions of the store compare only within one. */
  readonly bootId: string
  /** True once a seed was joined, or at once when there are none. */
  readonly joined: boolean
  members(): readonly Member[]
  /** Membership events from now on, until `signal` aborts. */
  events(options: { readonly signal: AbortSignal }): AsyncIterable<MemberEvent>
  seeds(): readonly SeedStatus[]
  /** What an operator has to mend so that other members see this one. Default: nothing is known to be wrong. */
  problems?(): readonly MemberProblem[]
  readonly kv: AdminKv
  /** Whether values of a codec are sent to other members. Default: all are. */
  sends?(codecId: string): boolean
  readonly keyring: AdminKeyring
  /** Whether incoming messages must be encrypted, and outgoing ones are, once there is a key. */
  readonly encryption: { readonly verifyIncoming: boolean; readonly verifyOutgoing: boolean }
  /** Keys of the rings in the store. */
  rings(): readonly string[]
  ring(key: string): AdminRing
  partitionRing(key: string): AdminPartitionRing
  metrics(): AdminNodeMetrics
}

/** @deprecated Use {@link AdminNode}. */
export type AdminSource = AdminNode
/** @deprecated Use {@link SeedStatus}. */
export type SeedSource = SeedStatus
/** @deprecated Use {@link AdminKv}. */
export type KvSource = AdminKv
/** @deprecated Use {@link AdminRingView}. */
export type RingViewSource = AdminRingView
/** @deprecated Use {@link AdminRing}. */
export type RingSource = AdminRing
/** @deprecated Use {@link AdminPartitionRing}. */
export type PartitionRingSource = AdminPartitionRing
/** @deprecated Use {@link AdminKeyring}. */
export type KeyringSource = AdminKeyring
/** @deprecated Use {@link DelayMetrics}. */
export type DelaySource = DelayMetrics
/** @deprecated Use {@link AdminNodeMetrics}. */
export type SourceMetrics = AdminNodeMetrics
