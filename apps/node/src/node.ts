/** The node that `createNode` returns. */

import type { SeedStatus } from '@hearsay/discovery'
import type { NameLookupMetrics } from '@hearsay/discovery/internal'
import type { KvMetrics, KvStore, PlainArgument, PlainValue } from '@hearsay/kv'
import type {
  JoinResult,
  MemberlistMetrics,
  MemberProblem,
  SpreadResult,
  ZoneRoutingMetrics,
} from '@hearsay/membership'
import type { TaggedMember, TaggedMemberEvent } from '@hearsay/membership/internal'
import type { MessagingMetrics } from '@hearsay/messaging'
import type {
  Abortable,
  BroadcastResult,
  MemberMessaging,
  NotifyOptions,
  RequestContext,
  RequestHandler,
  RequestOptions,
} from '@hearsay/messaging/internal'
import type { PartitionRing, Ring } from '@hearsay/ring'
import type { DelayMetrics, NodeRingOptions as RingOptions } from '@hearsay/ring/internal'
import type { SerfNode } from '@hearsay/serf/internal'
import type { TransportStats } from '@hearsay/transport'
import type { Keyring } from '@hearsay/wire'
import type { NodeEvents, NodeMessage } from './events.ts'

export type { RingInstanceOptions } from '@hearsay/ring'
export type { NodeRingOptions as RingOptions } from '@hearsay/ring/internal'
export type { Abortable, BroadcastResult, NotifyOptions, RequestContext, RequestHandler, RequestOptions, SeedStatus }

/** Counters of every layer. */
export interface NodeMetrics {
  readonly membership: MemberlistMetrics
  readonly transport: TransportStats
  readonly kv: KvMetrics
  readonly messaging: MessagingMetrics
  readonly nameLookups: NameLookupMetrics
  /** Only with `propagationDelayTracker`. */
  readonly propagationDelay?: DelayMetrics
  /** Only with `zoneAwareRouting`. */
  readonly zoneRouting?: ZoneRoutingMetrics & { readonly zone: string; readonly role: 'member' | 'bridge' }
}

/** How long leaving may take as a whole. */
export interface LeaveOptions {
  /** For all steps together. Default: no limit. */
  readonly timeoutMs?: number | undefined
  /** When it aborts, unfinished steps are given up, and the node leaves and closes at once. */
  readonly signal?: AbortSignal | undefined
}

/** A member of a cluster, with its view of the other members, its store and its rings. */
export interface HearsayNode extends MemberMessaging {
  readonly name: string
  /** `ip:port` that other members use. */
  readonly address: string
  /** Different after each start. Versions of the store can only be compared within one. */
  readonly bootId: string
  /** True once a seed was joined, or from the start when there are no seeds. */
  readonly joined: boolean
  /** All known members, with status and incarnation. */
  members(): readonly TaggedMember[]
  /** Returns a member by name, or `undefined` if it is unknown. Like `members()`, it includes recently dead and departed ones: check `status`. */
  member(name: string): TaggedMember | undefined
  /** Tags, user events and queries of Serf; only under the profile `serf`. */
  readonly serf: SerfNode | undefined
  /** Membership events from now on, until the node closes or `signal` aborts. */
  events(options?: Abortable): AsyncIterableIterator<TaggedMemberEvent>
  readonly kv: KvStore
  /** Whether values of a codec are sent to others: under `mimir` only dskit's own, under `serf` and `alertmanager` none. */
  sends(codecId: string): boolean
  /** The encryption keys. To replace one without losing messages: add the new key everywhere, use it everywhere, then remove the old one. */
  readonly keyring: Keyring
  /** Whether received messages have to be encrypted, and sent ones are, once there is a key. */
  readonly encryption: { readonly verifyIncoming: boolean; readonly verifyOutgoing: boolean }
  /**
   * A ring by its key. Reading needs no registration; `join` takes part. The same key and options return the same object. Without options, it
   * is the ring of that key in which we take part, or else the newest one.
   */
  ring(key: string, options?: RingOptions): Ring
  /** Keys of the rings in the store. */
  rings(): readonly string[]
  /** A partition ring of Mimir or Tempo by its key, to be read and edited. */
  partitionRing(key: string): PartitionRing
  /**
   * Publishes state of this member, of any size. Others can read it until this member leaves or is found dead, and again if that was a mistake.
   * It must be plain data (see `encodeValue`). Under `mimir` it needs `allowForeignCodecs`, and rejects with `CODEC_NOT_SENT` otherwise.
   */
  publish<Value>(key: string, value: PlainArgument<Value>): Promise<void>
  publish(key: string, value: PlainValue): Promise<void>
  /** Removes what this member publishes under a key. */
  unpublish(key: string): Promise<void>
  /** What the members of the cluster publish under a key, by name. */
  published<T = PlainValue>(key: string): ReadonlyMap<string, T>
  /** The same as it is now, and again whenever it differs, until the node closes or `signal` aborts. */
  watchPublished<T = PlainValue>(key: string, options?: Abortable): AsyncIterableIterator<ReadonlyMap<string, T>>
  /** Calls back for each of the {@link NodeEvents}: `message`, `member`, `gap` or `rejoin`. Errors of a listener are logged. */
  on<Type extends keyof NodeEvents>(type: Type, listener: (event: NodeEvents[Type]) => void): this
  /** The same, for the next event only. */
  once<Type extends keyof NodeEvents>(type: Type, listener: (event: NodeEvents[Type]) => void): this
  off<Type extends keyof NodeEvents>(type: Type, listener: (event: NodeEvents[Type]) => void): this
  /** Messages from now on, as for `on('message')`, until the node closes or `signal` aborts. A slow reader slows its senders down. */
  messages(options?: Abortable): AsyncIterableIterator<NodeMessage>
  /** Joins seeds now. */
  join(seeds: readonly string[], options?: Abortable): Promise<JoinResult>
  /** The last outcome of each configured seed. */
  seeds(): readonly SeedStatus[]
  /** What keeps other members from seeing this one, or this one from taking their messages; empty when nothing is known to be wrong. */
  problems(): readonly MemberProblem[]
  /**
   * Replaces this member's metadata. The result says whether it was gossiped within 10 s; it spreads in any case. Rejects with CONFIG_INVALID
   * if the node has `tags`, which it would erase.
   */
  updateMeta(meta: Uint8Array, options?: Abortable): Promise<SpreadResult>
  metrics(): NodeMetrics
  /**
   * Leaves the rings, sends local changes that were not sent yet (at most `flushTimeoutMs`), leaves the cluster (at most `goodbyeTimeoutMs`),
   * and closes. After `timeoutMs`, or when `signal` aborts, no step waits any longer; default: no such limit. When a ring could not be left,
   * it does the rest and then rejects with the `RingError`. With wrong options it rejects with CONFIG_INVALID and does nothing.
   */
  leave(options?: LeaveOptions): Promise<void>
  /** Stops without leaving: others will find this member dead. Further calls do nothing. */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}
