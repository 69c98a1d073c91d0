/** The interface between a store and membership. `@hearsay/membership` declares the same; neither package imports the other. */
import { whenAborted } from '@hearsay/runtime'
import { Backlog } from './backlog.ts'
import type { Counters } from './metrics.ts'
import type { KvBroadcast } from './replication/inputs-effects.ts'
import { type Disarm, type KvSystem, randomBelow } from './system.ts'

/** Why a change left the gossip queue. */
export type KvBroadcastEnd = 'transmitted' | 'superseded' | 'pruned' | 'stopped'

/** A change for the gossip queue. */
export interface QueuedBroadcast extends KvBroadcast {
  /** Must be called when the change leaves the queue. */
  readonly onFinished: (end: KvBroadcastEnd) => void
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
   * connection for a slow network.
   */
  connectionId?(member: string): number | undefined
  /** Called when a live member has been unreachable for 30 seconds, and again after each further attempt. */
  onUnreachable?(member: string, reason: string): void
}

/** The services that the membership layer provides to a store. */
export interface KvHost {
  /** The name of the local member. Without it the store does not relay changes, and sends its own to at most 64 members directly. */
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
   * that member fails.
   */
  sendPacket?(member: string, payload: Uint8Array): void
  /** Returns whether a large state is arriving for a join. Anti-entropy waits for it. */
  isReceivingState?(): boolean
  /** Direct connections. Without them, the store replicates only by gossip and push/pull. */
  readonly peers?: KvPeers | undefined
}

/** Where a message or a state came from. */
export interface KvSource {
  readonly from: string
  readonly channel: 'packet' | 'stream'
  /** The sending member, if known for certain. */
  readonly member?: string | undefined
}

/** The store's memberlist delegate, which the membership layer calls. */
export interface KvDelegate {
  attach(host: KvHost): void
  /** Handles a broadcast from a peer. `payload` is valid only during the call. */
  onMessage(payload: Uint8Array, source: KvSource): void
  /** The local state for a push/pull. */
  localState(join: boolean): Uint8Array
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

/** Maximum number of members sent the full state when gossip is too slow. In a larger cluster, they forward it. */
export const MAX_STATE_RECEIVERS = 8

/** At most {@link MAX_STATE_RECEIVERS} of the members, beginning with a random one. */
export function stateReceivers(members: readonly string[], random?: () => number): string[] {
  const first = randomBelow(members.length, random)
  return [...members.slice(first), ...members.slice(0, first)].slice(0, MAX_STATE_RECEIVERS)
}

/** Until a member that has not answered is asked for another exchange. */
const ASK_AGAIN_MS = 500

/** The changes of this store that are in the gossip queue, or wait for room there. */
export class SentChanges {
  readonly #counters: Counters
  /** By class of broadcast. */
  readonly #queued = { local: 0, relayed: 0 }
  readonly #backlog = new Backlog()
  readonly #maxGossipedBytes: number
  /** Of the changes that are in the gossip queue. */
  #gossipedBytes = 0
  #whenFlushed: (() => void)[] = []
  /** Exchanges that somebody waits for. */
  readonly #exchanges = new Set<{ readonly members: Set<string>; readonly done: () => void }>()
  /** Whether gossip could not send some local change, which is then only in the full state. */
  #hasDropped = false
  /** Bytes of such changes since the state was sent. */
  #droppedBytes = 0
  queuedBytes = 0
  /** Called when a local change waits until others are sent. */
  onWaiting: (() => void) | undefined
  /** Without a host nothing is sent: peers get everything by push/pull later. */
  host: KvHost | undefined

  /**
   * `maxGossipedBytes`: changes that are in the gossip queue at the same time. The queue sends long ones first, so that a short one would wait
   * behind thousands of others.
   */
  constructor(counters: Counters, maxGossipedBytes: number) {
    this.#counters = counters
    this.#maxGossipedBytes = maxGossipedBytes
  }

  send(item: KvBroadcast): void {
    if (this.host === undefined) return
    const { key, names, version, class: broadcastClass, payload } = item
    this.#queued[broadcastClass]++
    this.queuedBytes += payload.length
    let isQueued = true
    const onFinished = (end: KvBroadcastEnd): void => {
      if (!isQueued) return
      isQueued = false
      this.#queued[broadcastClass]--
      this.queuedBytes -= payload.length
      if (end === 'pruned') this.#dropped(broadcastClass, payload.length)
      if (this.#queued.local === 0) for (const resolve of this.#whenFlushed.splice(0)) resolve()
    }
    const queued = { key, names, version, class: broadcastClass, payload, onFinished }
    if (!this.isSaturated) this.#gossip(queued)
    else {
      this.#backlog.add(queued)
      if (broadcastClass === 'local') this.onWaiting?.()
    }
  }

  /** Whether a further change has to wait for room in the gossip queue. */
  get isSaturated(): boolean {
    return this.#gossipedBytes >= this.#maxGossipedBytes
  }

  /** Gossip cannot send a change: it is larger than members take in one message, or there are too many. */
  #dropped(broadcastClass: KvBroadcast['class'], sizeBytes: number): void {
    this.#counters.messagesToBroadcastDropped++
    if (broadcastClass !== 'local') return
    this.#hasDropped = true
    this.#droppedBytes += sizeBytes
    this.onWaiting?.()
  }

  #gossip(item: QueuedBroadcast): void {
    // One that is larger than a packet goes on a stream, beside the others.
    const sizeBytes = Math.min(item.payload.length, this.#maxGossipedBytes / 4)
    this.#gossipedBytes += sizeBytes
    let isGossiped = true
    const onFinished = (end: KvBroadcastEnd): void => {
      if (!isGossiped) return
      isGossiped = false
      this.#gossipedBytes -= sizeBytes
      item.onFinished(end)
      if (end === 'stopped') return this.#backlog.clear(end)
      while (this.#gossipedBytes < this.#maxGossipedBytes) {
        const next = this.#backlog.next()
        if (!next) return
        this.#gossip(next)
      }
    }
    this.host?.broadcast({ ...item, onFinished })
  }

  /** Bytes of new local changes for which gossip will take seconds: it sends each change several times before the next. */
  get lateBytes(): number {
    const newBytes = this.#backlog.newBytes + this.#droppedBytes
    return newBytes > this.#maxGossipedBytes ? newBytes : 0
  }

  /** The changes that wait now are sent with the whole state. */
  sentState(): void {
    this.#backlog.countNewOnes()
    this.#droppedBytes = 0
  }

  /** Number of queued changes, by the names that metrics have for the classes. */
  get queued(): { readonly local: number; readonly gossip: number } {
    return { local: this.#queued.local, gossip: this.#queued.relayed }
  }

  /** Resolves when no local change is queued any more, or the signal aborts. True: none is queued. */
  async flushed(signal?: AbortSignal): Promise<boolean> {
    if (this.#queued.local > 0 && !signal?.aborted)
      await new Promise<void>((resolve) => {
        const stopListening = signal && whenAborted(signal, resolve)
        this.#whenFlushed.push(() => {
          stopListening?.()
          resolve()
        })
      })
    return this.#queued.local === 0 && !this.#hasDropped
  }

  /**
   * Exchanges full states with some of the members, and resolves when all of these have answered, or the signal aborts. The answer of a member whose store was empty is
   * not reported, so that it is asked again.
   */
  async exchange(
    members: readonly string[],
    signal: AbortSignal,
    { arm, random }: Pick<KvSystem, 'arm' | 'random'>,
  ): Promise<void> {
    if (members.length === 0 || signal.aborted) return
    await new Promise<void>((resolve) => {
      const exchange = {
        members: new Set(stateReceivers(members, random)),
        done: () => {
          this.#exchanges.delete(exchange)
          stopListening()
          disarm()
          resolve()
        },
      }
      const stopListening = whenAborted(signal, exchange.done)
      this.#exchanges.add(exchange)
      let disarm: Disarm = () => {}
      const ask = (): void => {
        disarm = arm(ASK_AGAIN_MS, ask, true)
        for (const member of exchange.members) this.host?.exchangeWith?.(member)
      }
      ask()
    })
  }

  /** A member has sent its state, and so has received the local one. */
  answered(member: string): void {
    for (const { members, done } of this.#exchanges) if (members.delete(member) && members.size === 0) done()
  }
}
