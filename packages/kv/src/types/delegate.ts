/** The interface between a store and a membership layer. `@hearsay/membership` declares the same for its side. */
import type { AnyValueType } from './value-type.ts'

/** Why a change left the gossip queue. */
export type KvBroadcastEnd = 'transmitted' | 'superseded' | 'pruned' | 'stopped'

/** A change for the gossip queue. */
export interface QueuedBroadcast extends KvBroadcast {
  /** Must be called when the change leaves the queue. */
  readonly onFinished: (end: KvBroadcastEnd) => void
  /** @internal Checked before each transmission. An obsolete change ends as `superseded`. */
  readonly isObsolete?: (() => boolean) | undefined
}

/** Persistent connections to other members' stores. Messages to the same member are delivered in order. */
export interface KvPeers {
  /** Names of the live members that may accept such connections. The store selects its peers from them. */
  names(): readonly string[]
  /**
   * Sends `payload`, connecting first if necessary. Resolves once the receiver's `onPeerMessage` has returned. Rejects
   * if delivery is uncertain, or with the code `NOT_SUPPORTED` if the member supports only the memberlist protocol.
   */
  send(member: string, payload: Uint8Array): Promise<void>
  /**
   * Identifies the open connection to a member, if there is one. With it, the store does not mistake the wait for a new
   * connection for a slow network, and `whenPropagated` does not send a large value twice. An id must not be reused.
   */
  connectionId?(member: string): number | undefined
  /** Called when a live member has been unreachable for 30 seconds, and again after each further attempt. */
  onUnreachable?(member: string, reason: string): void
}

/** The services that the membership layer provides to a store. */
export interface KvHost {
  /**
   * The name of the local member. Without it the store does not relay changes, and sends its own to at most 64 members
   * directly.
   */
  readonly name?: string | undefined
  /** Queues a change for gossip. */
  broadcast(item: QueuedBroadcast): void
  /** Number of alive or suspect members, including the local one. */
  memberCount(): number
  /** Names of the other members that are alive or suspect. */
  memberNames?(): readonly string[]
  /**
   * Returns a member's incarnation, which changes when it restarts. A memberlist process may keep its incarnation if it
   * restarts before its failure is detected. Without this method, the store cannot detect restarts.
   */
  incarnationOf?(member: string): number | undefined
  /** Schedules a full-state exchange with a member, unless it has left or failed. */
  exchangeWith?(member: string): void
  /** Schedules full-state exchanges with `peerCount` peers. Called when a type is declared after startup. */
  requestPushPull?(peerCount: number): void
  /**
   * Sends a key-value pair to one member as a packet, if it fits. This is the first fallback when the connection to
   * that member fails. With `isReliable`, a stream carries the pair, whatever its size.
   */
  sendPacket?(member: string, payload: Uint8Array, isReliable?: boolean): void
  /** Returns whether a large state is arriving for a join. Anti-entropy waits for it. */
  isReceivingState?(): boolean
  /** @internal Returns the dskit members that are alive or suspect. Set only if the transport is dskit's. */
  readonly dskitMembers?: (() => readonly { readonly name: string; readonly isAlive: boolean }[]) | undefined
  /** Direct connections. Without them, the store replicates only by gossip and push/pull. */
  readonly peers?: KvPeers | undefined
  /** @internal Treats every member like a Go member, and leaves bursts to the periodic push/pulls. */
  readonly isGossipOnly?: boolean | undefined
}

/**
 * What is known about the recipient of a push/pull state: `unknown` for a request, and `dskit` for a reply to a member
 * that has dskit members in its cluster.
 */
export type StateRecipient = 'unknown' | 'dskit'

/** @internal The other side of a push/pull. */
export interface StatePeer {
  /** Whether the member lists prove that it runs hearsay. */
  runsHearsay(): boolean
  /** The application state of its request, if it has sent one. Borrowed. */
  readonly state?: Uint8Array
}

/** The origin of a received message or state. */
export interface KvSource {
  readonly from: string
  readonly channel: 'packet' | 'stream'
  /** The sending member, if known for certain. */
  readonly member?: string | undefined
  /** @internal Set for the state that a first join fetches, if the other members have it already. */
  readonly isDisseminated?: boolean
}

/** The store's memberlist delegate, which the membership layer calls. */
export interface KvDelegate {
  attach(host: KvHost): void
  /** Handles a broadcast from a peer. `payload` is valid only during the call. */
  onMessage(payload: Uint8Array, source: KvSource): void
  /** The local state for a push/pull. */
  localState(join: boolean, recipient?: StateRecipient): Uint8Array
  /** @internal Replaces `localState`, for a state that depends on the peer. */
  localStateFor?(join: boolean, recipient: StateRecipient | undefined, peer: StatePeer | undefined): Uint8Array
  /** @internal How long the tombstones of dskit's rings last. */
  readonly tombstoneLifetimeMs?: number
  /** @internal Called before `localState` for the reply to a dskit member that joins through this one. */
  onServerJoin?(): void
  /** Merges a peer's full state. `state` is valid only during the call. */
  mergeRemoteState(state: Uint8Array, join: boolean, source: KvSource): void
  /** Handles a message received over a direct connection (`KvHost.peers`). `payload` is valid only during the call. */
  onPeerMessage?(payload: Uint8Array, member: string): void
  /** Notifies the store that the result of `KvHost.peers.names()` has changed. */
  peersChanged?(): void
  /** Whether a member is replicated to directly, so that periodic push/pulls with it can omit the store's state. */
  keepsUp?(member: string): boolean
  /**
   * Whether the store holds only a stale snapshot so far. A join should then fetch the state of every seed, because
   * some seeds may be equally stale.
   */
  needsState?(): boolean
}

/** A change for the gossip queue, in the broadcast format of `@hearsay/membership`. */
export interface KvBroadcast {
  readonly key: string
  /** Names of the changed parts. The change supersedes a queued one whose names are all among these. */
  readonly names: readonly string[]
  readonly version: number
  /** `local` for a local edit; `relayed` for a peer's change or a deletion. */
  readonly class: 'local' | 'relayed'
  /** The encoded pair, containing only the delta. */
  readonly payload: Uint8Array
  /**
   * The unencoded change, for coalescing with a later change to the same key. `undefined` for deletions and dskit
   * types.
   */
  readonly part?: ChangedPart | undefined
}

/** A change before it is encoded. */
export interface ChangedPart {
  readonly type: AnyValueType
  readonly state: unknown
}
