/** The parts of a node that the handler uses, as a structural interface that the result of `createNode()` satisfies. */
import type { HistogramCounts, KvMetrics, KvStore } from '@hearsay/kv'
import type { Member, MemberEvent, MemberlistMetrics, MemberProblem, ZoneRoutingMetrics } from '@hearsay/membership'
import type { PartitionOwner, PartitionRingEditor, PartitionRingView, Ring, RingView } from '@hearsay/ring'
import type { Keyring } from '@hearsay/wire'

/** The latest result of joining one configured seed. */
export interface SeedStatus {
  readonly seed: string
  readonly outcome: 'pending' | 'joined' | 'failed'
  readonly reason?: string
  /** `NAME_IN_USE`: another live member has this node's name. */
  readonly code?: 'NAME_IN_USE'
}

export type AdminKv = Pick<
  KvStore,
  | 'entries'
  | 'entry'
  | 'tombstones'
  | 'get'
  | 'type'
  | 'undeclared'
  | 'mergeIn'
  | 'cas'
  | 'delete'
  | 'watch'
  | 'history'
  | 'remembered'
  | 'ringKeys'
> & {
  /** @internal */
  readonly scan: KvStore['scan']
  /** @internal */
  readonly listedCount: number
  /** @internal */
  readonly isListed: KvStore['isListed']
  /** @internal */
  readonly latestKeys: KvStore['latestKeys']
  /** @internal */
  readonly indexKeys: KvStore['indexKeys']
  /** @internal */
  readonly keysAfter: KvStore['keysAfter']
  /** @internal */
  readonly futureEntries: KvStore['futureEntries']
  /** @internal */
  readonly info: KvStore['info']
  /** @internal */
  readonly idle: KvStore['idle']
  /** @internal */
  readonly hasRestoredData: boolean
}

/** A snapshot of a ring. */
export type AdminRingView = Pick<
  RingView,
  | 'wallNow'
  | 'instances'
  | 'zones'
  | 'tokenCount'
  | 'owner'
  | 'ownership'
  | 'get'
  | 'replicationSet'
  | 'shard'
  | 'without'
  | 'preferred'
>

export interface AdminRing
  extends Pick<
    Ring,
    'replicas' | 'forget' | 'lifecyclerMetrics' | 'moveMetrics' | 'moveStatus' | 'shutdown' | 'reading'
  > {
  /** Returns a snapshot. With `followsMembership`, instances whose process is known to be dead count as unhealthy. */
  view(reading?: {
    readonly followsMembership?: boolean | undefined
    readonly zoneAwareness?: boolean | undefined
    readonly replicationFactor?: number | undefined
    readonly heartbeatTimeoutMs?: number | undefined
  }): AdminRingView
}

export interface AdminPartitionRing {
  /** Returns a snapshot, which is the same object until the ring changes. */
  view(): PartitionRingView
  /** The partitions that this node owns. */
  owners(): readonly Pick<PartitionOwner, 'metrics'>[]
  readonly editor: Pick<PartitionRingEditor, 'changeState' | 'setStateChangeLock'>
}

export type AdminKeyring = Pick<Keyring, 'size' | 'keys' | 'fingerprints' | 'add' | 'use' | 'remove'>

/** Transport counters since startup. */
export interface TransportCounters {
  readonly packetsSent: number
  readonly packetsReceived: number
  readonly packetBytesSent: number
  readonly packetBytesReceived: number
  readonly streamsOpened: number
  readonly streamsAccepted: number
  /** Dropped packets and streams, by reason. */
  readonly drops: Readonly<Partial<Record<string, number>>>
  /** Counters specific to dskit's TCP transport, under dskit's names. */
  readonly detail?: Readonly<Record<string, number>>
}

/** Counters for persistent connections since startup. */
export interface MessagingCounters {
  readonly openConnections: number
  readonly messagesSent: number
  readonly messagesReceived: number
  readonly requestsSent: number
  readonly requestsReceived: number
  readonly topicMessagesPublished: number
  readonly topicMessagesDelivered: number
  readonly topicGaps: number
  readonly subscriptions: number
  readonly bytesSent: number
  readonly bytesReceived: number
  /** Rejected input and connections that closed early, by reason. */
  readonly drops: ReadonlyMap<string, number>
  /** Failed calls, by error code. */
  readonly failures: ReadonlyMap<string, number>
  /** Requests sent by this member, by name. */
  readonly sentByName: ReadonlyMap<string, RequestCounts>
  /** Calls of this member's handlers, by name. */
  readonly handledByName: ReadonlyMap<string, RequestCounts>
  /** Clock offset in milliseconds of each member whose clock is skewed; positive means ahead. */
  readonly clockSkewsMs?: ReadonlyMap<string, number>
  /** Members that cannot be connected to directly. */
  readonly brokenLinks: readonly { readonly member: string }[]
  readonly relayedConnections: number
  readonly bytesRelayed: number
}

/** The durations of the finished requests of one name, and how many of them failed. */
export interface RequestCounts extends HistogramCounts {
  readonly errors: number
}

/** Histogram of the propagation delay of beacons. */
export interface DelayMetrics extends HistogramCounts {
  readonly beaconsPublished: number
  readonly beaconsReceived: number
}

/** Counters of every layer. */
export interface AdminNodeMetrics {
  readonly membership: MemberlistMetrics
  readonly transport: TransportCounters
  readonly kv: KvMetrics
  /** Present only when the node uses persistent connections. */
  readonly messaging?: MessagingCounters
  /** DNS lookups of seeds. */
  readonly nameLookups?: {
    readonly lookups: number
    readonly failures: number
    /** Number of results in the latest DNS response, by seed. */
    readonly results: ReadonlyMap<string, number>
  }
  /** Present only when propagation delay is measured. */
  readonly propagationDelay?: DelayMetrics
  /** Present only with zone-aware routing. */
  readonly zoneRouting?: ZoneRoutingMetrics & { readonly zone: string; readonly role: 'member' | 'bridge' }
}

export interface AdminNode {
  readonly name: string
  /** The advertised address, as `ip:port`. */
  readonly address: string
  /** Changes on every start. Store versions are comparable only within one boot ID. */
  readonly bootId: string
  /** True once the node has joined a seed, or immediately if it has no seeds. */
  readonly joined: boolean
  members(): readonly Member[]
  /** Membership events from now on, until `signal` aborts. */
  events(options: { readonly signal: AbortSignal }): AsyncIterable<MemberEvent>
  seeds(): readonly SeedStatus[]
  /** Problems that an operator must fix, such as an unreachable address or a wrong clock. */
  problems(): readonly MemberProblem[]
  readonly kv: AdminKv
  /** Whether the store is replicated to other members. */
  sends(): boolean
  readonly keyring: AdminKeyring
  /** Whether encryption is required for incoming messages and applied to outgoing ones, once a key is installed. */
  readonly encryption: { readonly verifyIncoming: boolean; readonly verifyOutgoing: boolean }
  /** Keys of the rings in the store. */
  rings(): readonly string[]
  ring(key: string): AdminRing
  /** Absent if the member has no rings. */
  partitionRing?(key: string): AdminPartitionRing
  /** @internal Keys of the partition rings in the store. Absent if the member has no rings. */
  partitionRingKeys?(): readonly string[]
  metrics(): AdminNodeMetrics
}
