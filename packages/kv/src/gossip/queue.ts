/** The store's side of the gossip queue, and the full-state exchanges that replace gossip when it is too slow. */
import { whenAborted } from '@hearsay/runtime'
import type { KvBroadcastEnd, KvHost, QueuedBroadcast } from '../delegate.ts'
import type { Counters } from '../metrics.ts'
import type { KvBroadcast } from '../replication/inputs-effects.ts'
import { type Disarm, type KvSystem, randomBelow } from '../system.ts'
import { Backlog } from './backlog.ts'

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
