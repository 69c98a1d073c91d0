/**
 * The calls of `publish` that wait for a paused topic. Two kinds of pause would never end, so the members that pause a
 * topic are polled:
 *
 * - The member has become unreachable. Its pauses are ignored until it responds again.
 * - The caller is a listener, and the pause lasts until that listener finishes, directly or through other listeners and
 *   members. Each member reports which topics its listeners wait for, and a wait that forms a cycle is released. This
 *   needs the listener's asynchronous context; `PauseLimit` covers calls made outside that context.
 */
import { type Deferred, deferred } from '@hearsay/runtime/internal'
import { CONSUMER_STALL_MS } from '../calls/inbox.ts'
import { TOPIC_SYNC_MS, type TopicsHost } from './host.ts'
import type { Blockers } from './pause-limits.ts'
import { decodeWaits, UpdateFlag, type Wait } from './wire.ts'

/** The delay of the first poll after a listener has begun to wait. It doubles up to {@link SLOWEST_POLL_MS}. */
const FASTEST_POLL_MS = 2
const SLOWEST_POLL_MS = 500
/** The `origin` of a `publish` call made outside any listener. It is not a valid topic name. */
const NO_LISTENER = ''

export interface Pauses {
  isPaused(topic: string): boolean
  isPausedHere(topic: string): boolean
  /** The responsive members that pause any topic. */
  pausingMembers(): readonly string[]
  unresponsive(member: string): void
  expired(topic: string): void
}

interface Waiter extends Deferred {
  readonly disarm: () => void
  /** The number of calls that share this wait. */
  calls: number
  /** The bytes that those callers are expected to publish once they are released. */
  expectedBytes: number
}

export class PauseWaits {
  readonly #host: TopicsHost
  readonly #pauses: Pauses
  /** The waiters, keyed by paused topic and then by the topic of the waiting listener. */
  readonly #waiters = new Map<string, Map<string, Waiter>>()
  /** For each topic that is paused here, the topics for which its listeners must not wait. */
  readonly #cycles = new Map<string, Set<string>>()
  readonly #remoteWaits = new Map<string, readonly Wait[]>()
  /** Members with a poll in flight. */
  readonly #polled = new Set<string>()
  /** When a call outside any listener last stopped waiting, by topic. Two topics suffice to find one that differs. */
  readonly #hiddenWaitEndsMs = new Map<string, number>()
  #pollDelayMs = SLOWEST_POLL_MS
  #disarmPoll: (() => void) | undefined

  constructor(host: TopicsHost, pauses: Pauses) {
    this.#host = host
    this.#pauses = pauses
  }

  /**
   * Resolves when no subscriber pauses the topic. The wait is bounded, since the update that resumes it may never
   * arrive.
   *
   * @param expectedBytes The bytes that the caller is expected to publish before it waits again.
   * @param origin The topic whose listener is publishing.
   */
  resumed(topic: string, expectedBytes: number, origin: string = NO_LISTENER): Promise<void> | undefined {
    if (this.#cycles.get(origin)?.has(topic)) return undefined
    const waiters = this.#waiters.get(topic) ?? new Map<string, Waiter>()
    let waiter = waiters.get(origin)
    if (waiter) {
      waiter.calls++
      waiter.expectedBytes += expectedBytes
      return waiter.promise
    }
    const disarm = this.#host.system.arm(CONSUMER_STALL_MS, () => {
      this.#release(topic, origin)
      this.#pauses.expired(topic)
    })
    waiter = { ...deferred(), disarm, calls: 1, expectedBytes }
    this.#waiters.set(topic, waiters.set(origin, waiter))
    this.#pollWithin(origin === NO_LISTENER ? SLOWEST_POLL_MS : FASTEST_POLL_MS)
    return waiter.promise
  }

  /** Called when a local or remote subscriber has subscribed to, unsubscribed from, paused or resumed a topic. */
  changed(topic: string): void {
    if (this.#cycles.has(topic) && !this.#pauses.isPausedHere(topic)) this.#cycles.delete(topic)
    if (this.#waiters.has(topic) && !this.#pauses.isPaused(topic)) this.#releaseAll(topic)
  }

  /** Returns the wait-for edges of the listeners whose own topics are paused on this member. */
  localWaits(): Wait[] {
    const waits: Wait[] = []
    for (const [topic, waiters] of this.#waiters)
      for (const origin of waiters.keys()) if (this.#pauses.isPausedHere(origin)) waits.push([origin, topic])
    return waits
  }

  /**
   * Returns the waiting calls that may be blocking a listener of the topic, although the asynchronous context does not
   * show it.
   */
  hiddenBlockersOf(topic: string): Blockers | undefined {
    for (const waiters of this.#waiters.values()) if (waiters.has(topic)) return undefined
    let ownPublishes = 0
    for (const { calls } of this.#waiters.get(topic)?.values() ?? []) ownPublishes += calls
    return this.#waiters.size > 0 ? { ownPublishes } : undefined
  }

  /** Returns the bytes that the waiting calls are expected to publish next, to one topic or to all. */
  expectedBytes(topic?: string): number {
    let bytes = 0
    for (const each of topic === undefined ? this.#waiters.keys() : [topic])
      for (const { expectedBytes } of this.#waiters.get(each)?.values() ?? []) bytes += expectedBytes
    return bytes
  }

  /** Whether a call outside any listener has waited since `sinceMs`, for any topic but the given one. */
  hasHiddenWait(exceptTopic: string, sinceMs: number): boolean {
    for (const [topic, endMs] of this.#hiddenWaitEndsMs) if (topic !== exceptTopic && endMs > sinceMs) return true
    for (const [topic, waiters] of this.#waiters) if (topic !== exceptTopic && waiters.has(NO_LISTENER)) return true
    return false
  }

  close(): void {
    for (const topic of Array.from(this.#waiters.keys())) this.#releaseAll(topic)
  }

  #pollWithin(delayMs: number): void {
    if (this.#disarmPoll && this.#pollDelayMs <= delayMs) return
    this.#disarmPoll?.()
    this.#pollDelayMs = delayMs
    this.#disarmPoll = this.#host.system.arm(delayMs, () => {
      this.#disarmPoll = undefined
      this.#pollWithin(Math.min(2 * delayMs, SLOWEST_POLL_MS))
      this.#breakCycles()
      if (this.#waiters.size > 0) for (const member of this.#pauses.pausingMembers()) this.#poll(member)
    })
  }

  #poll(member: string): void {
    if (this.#polled.has(member)) return
    this.#polled.add(member)
    this.#host.ask(member, Uint8Array.of(UpdateFlag.wantsWaits), TOPIC_SYNC_MS, (reply, bytes) => {
      this.#polled.delete(member)
      if (typeof reply !== 'number') return this.#pauses.unresponsive(member)
      if (this.#waiters.size === 0) return
      this.#remoteWaits.set(member, decodeWaits(bytes!))
      this.#breakCycles()
    })
  }

  #breakCycles(): void {
    const local = this.localWaits()
    if (local.length === 0) return
    const remote = this.#pauses.pausingMembers().flatMap((member) => this.#remoteWaits.get(member) ?? [])
    const awaited = new Map<string, Set<string>>()
    for (const [origin, topic] of local.concat(remote)) addTo(awaited, origin, topic)
    for (const [origin, topic] of local) {
      if (!leadsTo(awaited, topic, origin)) continue
      addTo(this.#cycles, origin, topic)
      this.#release(topic, origin)
    }
  }

  #releaseAll(topic: string): void {
    for (const origin of Array.from(this.#waiters.get(topic)!.keys())) this.#release(topic, origin)
  }

  #hiddenWaitEnded(topic: string): void {
    const ends = this.#hiddenWaitEndsMs
    ends.delete(topic)
    ends.set(topic, this.#host.system.now())
    if (ends.size > 2) ends.delete(ends.keys().next().value!)
  }

  #release(topic: string, origin: string): void {
    if (origin === NO_LISTENER) this.#hiddenWaitEnded(topic)
    const waiters = this.#waiters.get(topic)!
    const { disarm, resolve } = waiters.get(origin)!
    disarm()
    resolve()
    waiters.delete(origin)
    if (waiters.size === 0) this.#waiters.delete(topic)
    if (this.#waiters.size > 0) return
    this.#disarmPoll?.()
    this.#disarmPoll = undefined
    this.#remoteWaits.clear()
  }
}

function addTo(sets: Map<string, Set<string>>, key: string, value: string): void {
  sets.getOrInsertComputed(key, () => new Set()).add(value)
}

function leadsTo(edges: ReadonlyMap<string, ReadonlySet<string>>, from: string, to: string): boolean {
  const reached = new Set([from])
  for (const topic of reached) for (const next of edges.get(topic) ?? []) reached.add(next)
  return reached.has(to)
}
