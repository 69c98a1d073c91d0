/** The node that `createNode` returns. */

import type { SeedStatus } from '@hearsay/discovery'
import type { NameLookupMetrics } from '@hearsay/discovery/internal'
import type { KvMetrics, KvStore, Publishing } from '@hearsay/kv'
import type {
  JoinResult,
  MemberlistMetrics,
  MemberProblem,
  SpreadResult,
  TaggedMember,
  TaggedMemberEvent,
  ZoneRoutingMetrics,
} from '@hearsay/membership'
import type {
  Abortable,
  BroadcastResult,
  MessagingMethods,
  MessagingMetrics,
  NotifyOptions,
  RequestContext,
  RequestHandler,
  RequestOptions,
} from '@hearsay/messaging'
import type { DefinedRingOptions, PartitionRing, Ring, RingDefinition } from '@hearsay/ring'
import type { DelayMetrics, NodeRingOptions as RingOptions } from '@hearsay/ring/internal'
import type { SerfNode } from '@hearsay/serf/internal'
import type { TransportStats } from '@hearsay/transport'
import type { Keyring } from '@hearsay/wire'
import type { NodeEvents, NodeMessage } from './events.ts'

export type { RingInstanceOptions } from '@hearsay/ring'
export type { NodeRingOptions as RingOptions } from '@hearsay/ring/internal'
export type { Abortable, BroadcastResult, NotifyOptions, RequestContext, RequestHandler, RequestOptions, SeedStatus }

/** A snapshot of the node's counters and gauges, grouped by component. */
export interface NodeMetrics {
  readonly membership: MemberlistMetrics
  readonly transport: TransportStats
  readonly kv: KvMetrics
  readonly messaging: MessagingMetrics
  readonly nameLookups: NameLookupMetrics
  /** Present only if the `propagationDelayTracker` option is set. */
  readonly propagationDelay?: DelayMetrics
  /** Present only if the `zoneAwareRouting` option is set. */
  readonly zoneRouting?: ZoneRoutingMetrics & { readonly zone: string; readonly role: 'member' | 'bridge' }
}

/** Options of `node.leave`. */
export interface LeaveOptions {
  /** Timeout for the entire call. Default: no limit. */
  readonly timeoutMs?: number | undefined
  /** When aborted, the node abandons the remaining steps, and leaves and closes immediately. */
  readonly signal?: AbortSignal | undefined
}

/**
 * A running cluster member, with access to membership, messaging, the key-value store and hash rings. Created by
 * `createNode`.
 */
export interface HearsayNode extends MessagingMethods, Publishing {
  /** This member's name, which is unique in the cluster. */
  readonly name: string
  /** The advertised address, as `ip:port`, at which other members reach this node. */
  readonly address: string
  /** An ID that changes on every start. Store versions are comparable only within the same boot ID. */
  readonly bootId: string
  /** Whether the node has joined a cluster and received its store. True from the start if no seeds are configured. */
  readonly joined: boolean
  /**
   * Returns all known members with their status and incarnation, including this node and recently dead or departed
   * members.
   */
  members(): readonly TaggedMember[]
  /**
   * Returns a member by name, or `undefined` if it is unknown. Like `members()`, it includes recently dead and departed
   * ones: check `status`.
   */
  member(name: string): TaggedMember | undefined
  /** Serf's tags, user events and queries. `undefined` unless the profile is `serf`. */
  readonly serf: SerfNode | undefined
  /** Yields subsequent membership events until the node closes or `signal` aborts. */
  events(options?: Abortable): AsyncIterableIterator<TaggedMemberEvent>
  /** The replicated key-value store. Reads are local and eventually consistent. */
  readonly kv: KvStore
  /** Returns whether the store is replicated to other members, which `kvTraffic` and the profile decide. */
  sends(): boolean
  /**
   * The encryption keys of this process. To rotate a key without losing messages, add the new key on every member, then
   * use it on every member, then remove the old key. The next start uses `encryptionKeys`, so change their source
   * first.
   */
  readonly keyring: Keyring
  /**
   * Whether incoming messages must be encrypted and whether outgoing messages are encrypted. Both apply only once the
   * keyring has a key.
   */
  readonly encryption: { readonly verifyIncoming: boolean; readonly verifyOutgoing: boolean }
  /** Returns the hash ring that `defineRing` describes. `options` describe this node's instance, such as its zone. */
  ring(definition: RingDefinition, options?: DefinedRingOptions): Ring
  /**
   * Returns the hash ring stored under `key`. Lookups need no registration; call `ring.join()` to register this node as
   * an instance.
   *
   * The same key and options return the same object until it is closed. Without options, it returns the ring with this
   * key that the node has joined, or else the most recently created one.
   */
  ring(key: string, options?: RingOptions): Ring
  /** Returns the keys of the hash rings in the store. */
  rings(): readonly string[]
  /** Returns the Mimir or Tempo partition ring stored under `key`, for reading and editing. */
  partitionRing(key: string): PartitionRing
  /** @internal Returns the keys of the partition rings in the store. */
  partitionRingKeys(): readonly string[]
  /**
   * Adds a listener for one of the {@link NodeEvents}: `message`, `member`, `gap` or `rejoin`. Errors thrown by the
   * listener are logged.
   */
  on<Type extends keyof NodeEvents>(type: Type, listener: (event: NodeEvents[Type]) => void): this
  /** Like `on`, but removes the listener after the first event. */
  once<Type extends keyof NodeEvents>(type: Type, listener: (event: NodeEvents[Type]) => void): this
  /** Removes a listener that was added with `on` or `once`. */
  off<Type extends keyof NodeEvents>(type: Type, listener: (event: NodeEvents[Type]) => void): this
  /**
   * Yields subsequent messages, like `on('message')`, until the node closes or `signal` aborts. A slow reader applies
   * backpressure to senders.
   */
  messages(options?: Abortable): AsyncIterableIterator<NodeMessage>
  /**
   * Joins the cluster through the given seeds immediately. If this node was alone, it then waits like `createNode`
   * until every live member knows it.
   */
  join(seeds: readonly string[], options?: Abortable): Promise<JoinResult>
  /** Returns the result of the latest join attempt for each configured seed. */
  seeds(): readonly SeedStatus[]
  /**
   * Returns the known problems that prevent other members from reaching this node, or this node from accepting their
   * messages, clocks that disagree, a `dataDir` that cannot be written, and the problems of its sharded states. Empty
   * if there are none.
   */
  problems(): readonly MemberProblem[]
  /**
   * Replaces this member's metadata. The result reports whether the change was gossiped within 10 s; it keeps
   * propagating either way. Rejects with `CONFIG_INVALID` if the node has `tags`, because the call would erase them.
   */
  updateMeta(meta: Uint8Array, options?: Abortable): Promise<SpreadResult>
  /** Returns a snapshot of the node's counters and gauges. */
  metrics(): NodeMetrics
  /**
   * Shuts down gracefully: leaves the rings, finishes running handlers and flushes pending store changes and messages
   * (for up to `flushTimeoutMs`), finishes transfers of the store that are making progress, announces the leave to the
   * cluster (for up to `goodbyeTimeoutMs`), and closes the node.
   *
   * Once `timeoutMs` elapses or `signal` aborts, the remaining steps run without waiting. There is no overall timeout
   * by default. If leaving a ring fails, the other steps still run and the call then rejects with the `RingError`.
   * Invalid options reject with `CONFIG_INVALID` and have no effect.
   *
   * The node closes, and then rejects with `WRITES_UNCONFIRMED`, if other members or a `dataDir` were meant to have its
   * writes to `kv`, and they are neither confirmed nor saved.
   */
  leave(options?: LeaveOptions): Promise<void>
  /**
   * Stops the node without announcing a leave, so other members will declare it dead. Idempotent. Use `leave` for a
   * graceful shutdown.
   */
  close(): Promise<void>
  /**
   * Leaves for at most 5 s, and then closes, so that `await using` keeps the node's writes. It throws
   * `WRITES_UNCONFIRMED` like `leave`, and logs other failures. A node with the `system` option only closes.
   */
  [Symbol.asyncDispose](): Promise<void>
}
