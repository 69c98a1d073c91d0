/**
 * Tracks the changes that the store has queued for gossip, and falls back to full-state exchanges when gossip is too
 * slow.
 */

import { invariant, pause, whenAborted } from '@hearsay/runtime/internal'
import type { Counters } from '../telemetry/metrics.ts'
import type { KvBroadcast, KvBroadcastEnd, KvHost, QueuedBroadcast } from '../types/delegate.ts'
import { type KvSystem, randomBelow } from '../types/system.ts'
import { Backlog } from './backlog.ts'

/** Maximum number of members sent the full state when gossip is too slow. In a larger cluster, they forward it. */
export const MAX_STATE_RECEIVERS = 8

/** Picks at most {@link MAX_STATE_RECEIVERS} consecutive members, starting at a random position. */
export function stateReceivers(members: readonly string[], random?: () => number): string[] {
  const first = randomBelow(members.length, random)
  return [...members.slice(first), ...members.slice(0, first)].slice(0, MAX_STATE_RECEIVERS)
}

/** Retry interval for a full-state exchange that a member has not answered. */
const EXCHANGE_RETRY_MS = 500

/** Tracks this store's changes in the gossip queue and in its backlog. */
export class SentChanges {
  // Invariants: `#queued` and `queuedBytes` count the changes in the gossip queue and in the backlog. The backlog is
  // empty unless the queue is saturated, and callers wait for a flush only while a local change is queued.
  readonly #counters: Counters
  /** Number of queued changes by broadcast class. */
  readonly #queued = { local: 0, relayed: 0 }
  readonly #backlog = new Backlog()
  maxGossipedBytes: number
  /** Total size of the changes in the gossip queue, excluding the backlog. */
  #gossipedBytes = 0
  #whenFlushed: (() => void)[] = []
  /** Full-state exchanges that a caller is awaiting. */
  readonly #exchanges = new Set<{ readonly members: Set<string>; readonly done: () => void }>()
  /** Whether gossip has dropped a local change, which then replicates only with the full state. */
  #hasDropped = false
  /** Bytes of local changes that gossip has dropped since the full state was last sent. */
  #droppedBytes = 0
  queuedBytes = 0
  /** Called when a local change is added to the backlog or dropped. */
  onWaiting: (() => void) | undefined
  /** The membership layer. Until it is attached nothing is sent, and peers catch up by push/pull. */
  host: KvHost | undefined

  /**
   * `maxGossipedBytes` limits the total size of the changes in the gossip queue. The queue sends long messages first,
   * so without a limit a short one could wait behind thousands of others.
   */
  constructor(counters: Counters, maxGossipedBytes: number) {
    this.#counters = counters
    this.maxGossipedBytes = maxGossipedBytes
  }

  send(item: KvBroadcast, isObsolete?: () => boolean): void {
    if (this.host === undefined) return // mutant: queue-gossip
    const { key, names, version, class: broadcastClass, payload } = item
    this.#queued[broadcastClass]++
    this.queuedBytes += payload.length
    const onFinished = (end: KvBroadcastEnd): void => {
      this.#queued[broadcastClass]--
      this.queuedBytes -= payload.length
      if (end === 'pruned') this.#dropped(broadcastClass, payload.length)
      if (this.#queued.local === 0) for (const resolve of this.#whenFlushed.splice(0)) resolve()
    }
    const queued = {
      key,
      names,
      version,
      class: broadcastClass,
      payload,
      onFinished,
      ...(isObsolete && { isObsolete }),
    }
    if (!this.isSaturated) this.#gossip(queued)
    else {
      this.#backlog.add(queued)
      if (broadcastClass === 'local') this.onWaiting?.()
    }
  }

  /** Whether the gossip queue is full, so that further changes go to the backlog. */
  get isSaturated(): boolean {
    return this.#gossipedBytes >= this.maxGossipedBytes
  }

  /** @internal */
  assertInvariants(): void {
    const backlog = this.#backlog.assertInvariants()
    const { local, relayed } = this.#queued
    const [gossipedCount, bytes] = [local + relayed - backlog.count, this.queuedBytes - backlog.bytes]
    invariant(Math.min(local, relayed, gossipedCount) >= 0, '#queued includes the backlog')
    invariant(this.#gossipedBytes >= 0 && this.#gossipedBytes <= bytes, '#gossipedBytes counts only gossiped changes')
    invariant(gossipedCount > 0 || bytes === 0, 'queuedBytes counts only queued changes')
    invariant(backlog.count === 0 || this.isSaturated, 'changes wait only while the gossip queue is saturated')
  }

  /** Records a change that gossip dropped because it exceeds the message size limit or the queue overflowed. */
  #dropped(broadcastClass: KvBroadcast['class'], sizeBytes: number): void {
    this.#counters.messagesToBroadcastDropped++
    if (broadcastClass !== 'local') return
    this.#hasDropped = true
    this.#droppedBytes += sizeBytes
    this.onWaiting?.()
  }

  #gossip(item: QueuedBroadcast): void {
    // Cap the counted size, because a change larger than a packet is sent on a stream and does not block the others.
    const sizeBytes = Math.min(item.payload.length, this.maxGossipedBytes / 4)
    this.#gossipedBytes += sizeBytes
    let isGossiped = true
    const onFinished = (end: KvBroadcastEnd): void => {
      if (!isGossiped) return
      isGossiped = false
      this.#gossipedBytes -= sizeBytes
      item.onFinished(end)
      if (end === 'stopped') return this.#backlog.clear(end)
      while (this.#gossipedBytes < this.maxGossipedBytes) {
        const next = this.#backlog.next()
        if (!next) return
        if (next.isObsolete?.()) next.onFinished('superseded')
        else this.#gossip(next)
      }
    }
    this.host?.broadcast({ ...item, onFinished })
  }

  /**
   * Bytes of new local changes that are in the backlog or were dropped, or 0 if they would fit into the gossip queue.
   */
  get lateBytes(): number {
    const newBytes = this.#backlog.newBytes + this.#droppedBytes
    return newBytes > this.maxGossipedBytes ? newBytes : 0
  }

  /** Records that a full state is being sent, which includes all changes now in the backlog. */
  sentState(): void {
    this.#backlog.resetNewBytes()
    this.#droppedBytes = 0
  }

  /** Number of queued changes, keyed by the class names used in metrics. */
  get queued(): { readonly local: number; readonly gossip: number } {
    return { local: this.#queued.local, gossip: this.#queued.relayed }
  }

  /**
   * Waits until no local change is queued or the signal aborts. Resolves to true if none is queued and none was
   * dropped.
   */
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
   * Exchanges full states with some of the members, and resolves when all of them have responded or the signal aborts.
   * The response of a member with an empty store is not reported, so the exchange is retried.
   */
  async exchange(members: readonly string[], signal: AbortSignal, system: KvSystem): Promise<void> {
    if (members.length === 0 || signal.aborted) return
    const ended = new AbortController()
    const exchange = { members: new Set(stateReceivers(members, system.random)), done: () => ended.abort() }
    const stopListening = whenAborted(signal, exchange.done)
    this.#exchanges.add(exchange)
    while (!ended.signal.aborted) {
      for (const member of exchange.members) this.host?.exchangeWith?.(member)
      await pause(system, EXCHANGE_RETRY_MS, ended.signal)
    }
    this.#exchanges.delete(exchange)
    stopListening()
  }

  /** Records that a member has sent its state, which implies that it has received the local one. */
  answered(member: string): void {
    for (const { members, done } of this.#exchanges) if (members.delete(member) && members.size === 0) done()
  }
}
