/** Bounds the memory of a member's calls to replicas. A running call takes about ten times as much as one that waits. */
import type { Disarm } from '@hearsay/runtime'
import { type Timers, whenAborted } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { DEFAULT_TIMEOUT_MS } from '../options/ask-instance.ts'

/**
 * Total weight of a member's running calls to replicas. A call weighs 1, plus 1 for each instance that it may call.
 * Further calls wait in order.
 * @limit
 */
export const MAX_RUNNING_CALL_WEIGHT = 32_768
/**
 * Calls to replicas that wait for as long as earlier ones succeed. Further ones wait for at most 30 s, so that a
 * lasting overload cannot grow the queue for ever.
 * @limit
 */
export const MAX_UNTIMED_CALLS = 131_072
/** The spare capacity that each stall adds. The calls have stalled if less weight than this settles in a second. */
const SPARE_WEIGHT = 1024
/** A second is counted in ticks, so that a blocked event loop is not mistaken for a stall. */
const TICK_MS = 100
const TICKS_PER_STALL = 10
/** How long a call without a timeout waits while no call succeeds. */
const TICKS_PER_OUTAGE = DEFAULT_TIMEOUT_MS / TICK_MS
/** Making the errors of a whole backlog at once would keep the member from answering probes. */
const MAX_ENDED_PER_TICK = 1024

/** A capacity, and the weight of the running calls that use it. */
export interface Lane {
  capacity: number
  weight: number
}

interface Waiter {
  readonly weight: number
  /** The tick in which it began to wait, or `undefined` if it has a timeout. */
  readonly sinceTick: number | undefined
  readonly resolve: (lane: Lane | undefined) => void
  readonly reject: (error: unknown) => void
  disarm: Disarm | undefined
  stopListening: Disarm | undefined
  older: Waiter | undefined
  newer: Waiter | undefined
}

const hasCapacity = ({ weight, capacity }: Lane): boolean => weight < capacity

/**
 * Running calls may depend on waiting ones, as when a handler calls the ring. So a stall opens a spare lane, which takes
 * the newest calls first: a handler's call is newer than the backlog that its own request came from.
 */
export class CallQueue {
  // Invariant: while a call waits, neither lane has capacity, and the watch is armed.
  // Invariant: `#untimedCount` is the number of waiters with a `sinceTick`, which ascends from the oldest.
  readonly #timers: Timers
  readonly #main: Lane = { capacity: MAX_RUNNING_CALL_WEIGHT, weight: 0 }
  readonly #spare: Lane = { capacity: 0, weight: 0 }
  #oldest: Waiter | undefined
  #newest: Waiter | undefined
  #untimedCount = 0
  #settledWeight = 0
  #tick = 0
  #succeededInTick = 0
  #disarmWatch: Disarm | undefined
  #onEmpty: (() => void) | undefined

  constructor(timers: Timers) {
    this.#timers = timers
  }

  get hasWaiting(): boolean {
    return this.#oldest !== undefined
  }

  /** Returns the lane in which a call may run now, if any. The caller must {@link release} it. */
  tryAcquire(weight: number): Lane | undefined {
    const lane = hasCapacity(this.#main) ? this.#main : hasCapacity(this.#spare) ? this.#spare : undefined
    if (lane) lane.weight += weight
    return lane
  }

  /**
   * Waits for a lane after {@link tryAcquire} has found none. Resolves with `undefined` at the timeout, or without
   * one when no call has succeeded for the default timeout. Rejects with the signal's reason, or with {@link RingError}
   * CLOSED.
   */
  acquire(weight: number, timeoutMs: number | undefined, signal: AbortSignal | undefined): Promise<Lane | undefined> {
    const isUntimed = timeoutMs === undefined && this.#untimedCount < MAX_UNTIMED_CALLS
    const { promise, resolve, reject } = Promise.withResolvers<Lane | undefined>()
    const waiter: Waiter = {
      weight,
      sinceTick: isUntimed ? this.#tick : undefined,
      resolve,
      reject,
      disarm: undefined,
      stopListening: undefined,
      older: this.#newest,
      newer: undefined,
    }
    if (this.#newest) this.#newest.newer = waiter
    else this.#watch(0, this.#settledWeight)
    this.#oldest ??= waiter
    this.#newest = waiter
    if (isUntimed) this.#untimedCount++
    else if (timeoutMs !== Number.POSITIVE_INFINITY)
      waiter.disarm = this.#timers.arm(timeoutMs ?? DEFAULT_TIMEOUT_MS, () => this.#remove(waiter).resolve(undefined))
    waiter.stopListening = signal && whenAborted(signal, () => this.#remove(waiter).reject(signal.reason))
    return promise
  }

  release(lane: Lane, weight: number, hasSucceeded: boolean): void {
    if (hasSucceeded) this.#succeededInTick = this.#tick
    lane.weight -= weight
    this.#settledWeight += weight
    if (this.#oldest) this.#admit()
    else if (this.#main.weight < MAX_RUNNING_CALL_WEIGHT / 2) this.#spare.capacity = 0
  }

  /** Resolves when no call waits, or when the signal aborts. It serves one caller at a time. */
  async whenEmpty(signal: AbortSignal): Promise<void> {
    if (!this.#oldest || signal.aborted) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#onEmpty = resolve
    await promise.finally(whenAborted(signal, resolve))
  }

  /** Rejects the waiting calls. */
  close(): void {
    while (this.#oldest)
      this.#remove(this.#oldest).reject(new RingError('CLOSED', 'the request was not sent: the member was closed'))
  }

  #admit(): void {
    while (this.#oldest && hasCapacity(this.#main)) this.#start(this.#oldest, this.#main)
    while (this.#newest && hasCapacity(this.#spare)) this.#start(this.#newest, this.#spare)
  }

  #start(waiter: Waiter, lane: Lane): void {
    lane.weight += waiter.weight
    this.#remove(waiter).resolve(lane)
  }

  #remove(waiter: Waiter): Waiter {
    const { older, newer } = waiter
    if (older) older.newer = newer
    else this.#oldest = newer
    if (newer) newer.older = older
    else this.#newest = older
    if (waiter.sinceTick !== undefined) this.#untimedCount--
    waiter.disarm?.()
    waiter.stopListening?.()
    if (this.#oldest === undefined) {
      this.#disarmWatch?.()
      this.#onEmpty?.()
    }
    return waiter
  }

  /** `settledBefore` is the weight that had settled `ticks` ticks ago. */
  #watch(ticks: number, settledBefore: number): void {
    this.#disarmWatch = this.#timers.arm(TICK_MS, () => {
      this.#tick++
      const isStalled = this.#settledWeight - settledBefore < SPARE_WEIGHT
      if (isStalled && ticks + 1 < TICKS_PER_STALL) this.#watch(ticks + 1, settledBefore)
      else {
        this.#watch(0, this.#settledWeight)
        if (isStalled) this.#spare.capacity += SPARE_WEIGHT
      }
      this.#admit()
      this.#endWaitsInOutage()
    })
  }

  #endWaitsInOutage(): void {
    const startTick = this.#tick - TICKS_PER_OUTAGE
    if (this.#succeededInTick > startTick) return
    for (let waiter = this.#oldest, count = 0; waiter && count < MAX_ENDED_PER_TICK; waiter = waiter.newer) {
      if (waiter.sinceTick === undefined) continue
      if (waiter.sinceTick > startTick) return
      this.#remove(waiter).resolve(undefined)
      count++
    }
  }
}
