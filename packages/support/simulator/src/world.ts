/** Virtual time: a clock that jumps from event to event, and random numbers from one seed. */

import type { NodeSystem } from '@hearsay/membership'
import { grown } from '@hearsay/membership/internal'
import { type Checks, Fifo, must } from '@hearsay/runtime/internal'
import { type MemoryNetwork, type MemoryNetworkOptions, memoryNetwork } from '@hearsay/transport'
import { SimulatorError } from './errors.ts'
import { assertValidOptions } from './options.ts'
import { labelled } from './random.ts'
import { afterPromises } from './system.ts'

/** Time resolution. All times are multiples of 1/65,536 ms, so that sums are exact and traces can hash integers. */
export const TICKS_PER_MS = 65_536

/** Wall time at the start of every world. */
const WORLD_EPOCH_MS = Date.UTC(2026, 0, 1)

/** Maximum virtual time and delay. Beyond it, ticks can no longer be represented exactly. */
const MAX_MS = 2 ** 52 / TICKS_PER_MS

export const worldChecks: Checks<{ readonly seed?: number }> = {
  seed: must('a number', Number.isFinite),
}

export class World {
  readonly seed: number
  /** Monotonic milliseconds since the start. Do not modify it. */
  now = 0
  /** Number of events processed: deliveries, timers and scheduled callbacks. */
  eventCount = 0
  /** The DNS records that `system(…).resolver` returns. Other names do not resolve. */
  readonly names = new Map<string, readonly string[]>()
  readonly services = new Map<string, readonly { readonly host: string; readonly port: number }[]>()
  readonly #heap = new EventHeap()
  /** `afterIo` callbacks, which run after all other events at the current instant. */
  readonly #soon = new Fifo<() => void>()
  #running = false
  /** Number of pending calls of `advance` and `until`. */
  #advancingCalls = 0

  constructor(options: { readonly seed?: number | undefined } = {}) {
    assertValidOptions(options, worldChecks)
    this.seed = options.seed ?? 1
  }

  /** Number of pending events, including timers. */
  get pendingCount(): number {
    return this.#heap.size + this.#soon.length
  }

  /**
   * Schedules `run` after `delayMs`. Events due at the same time run in the order in which they were scheduled. Returns
   * a function that cancels it.
   */
  schedule(delayMs: number, run: () => void): () => void {
    this.post(delayMs, run)
    const heap = this.#heap
    const { lastSlot, lastOrder } = heap
    return () => heap.cancel(lastSlot, lastOrder)
  }

  /** Like {@link schedule}, but cannot be cancelled. */
  post(delayMs: number, task: Task | (() => void)): void {
    this.postAt(this.due(delayMs), task)
  }

  /** Like {@link post}, for an absolute time returned by {@link due}. */
  postAt(at: number, task: Task | (() => void)): void {
    this.#heap.push(at, task)
  }

  /**
   * Returns the time `delayMs` from now, rounded to whole ticks. Any positive delay yields a later time, so that a
   * timer cannot be rescheduled forever at one instant.
   */
  due(delayMs: number): number {
    if (delayMs <= 0) return this.now
    const soonest = this.now + 1 / TICKS_PER_MS
    const at = Math.max(soonest, Math.ceil((this.now + delayMs) * TICKS_PER_MS) / TICKS_PER_MS)
    if (!(at <= MAX_MS)) throw new SimulatorError('BAD_TIME', `invalid delay: ${delayMs} ms`)
    return at
  }

  /** Schedules `run` at the current instant, after all other events at that instant. */
  afterIo(run: () => void): void {
    this.#soon.push(run)
  }

  /**
   * Returns a generator of numbers in [0, 1), derived from the seed and `labels`. It is independent of all other
   * generators.
   */
  random(...labels: readonly (string | number)[]): () => number {
    return labelled(this.seed, ...labels)
  }

  /** Advances time up to and including `untilMs`. Throws `BAD_TIME`. */
  run(untilMs: number): void {
    assertValidTime(untilMs)
    this.#guarded(() => {
      while (this.#step(untilMs));
      this.now = Math.max(this.now, untilMs)
    })
  }

  /**
   * Advances time until `holds` returns true, checking after each event. Returns false if `limitMs` is reached or no
   * events remain.
   */
  runUntil(holds: () => boolean, limitMs: number): boolean {
    assertValidLimit(limitMs)
    return this.#guarded(() => {
      while (!holds()) {
        if (this.#step(limitMs)) continue
        this.#pass(limitMs)
        return holds()
      }
      return true
    })
  }

  /** Advances time by `durationMs`, letting promises settle before each event. Use it for whole applications. */
  async advance(durationMs: number): Promise<void> {
    const end = this.now + assertValidTime(durationMs)
    assertValidTime(end)
    this.#advancingCalls++
    try {
      do await afterPromises()
      while (this.#guarded(() => this.#step(end)))
    } finally {
      this.#advancingCalls--
    }
    this.now = Math.max(this.now, end)
  }

  /**
   * Advances time until `holds` returns true. Rejects with `TIMED_OUT` after `limitMs`, or if the limit is `Infinity`
   * and no events remain.
   */
  async until(holds: () => boolean, limitMs = 60_000): Promise<void> {
    const end = this.now + assertValidLimit(limitMs)
    this.#advancingCalls++
    try {
      do {
        await afterPromises()
        if (holds()) return
      } while (this.#guarded(() => this.#step(end)))
    } finally {
      this.#advancingCalls--
    }
    this.#pass(end)
    const why = end === Number.POSITIVE_INFINITY ? 'and no events remain' : `within ${limitMs} virtual ms`
    throw new SimulatorError('TIMED_OUT', `the condition was not met ${why}`)
  }

  /** Advances time until `promise` settles, and returns its result. Rejects with `TIMED_OUT` like `until`. */
  async finish<T>(promise: Promise<T>, limitMs = 60_000): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    await this.until(() => isSettled, limitMs)
    return promise
  }

  /**
   * Runs `test`, and returns its result. Rejects with `NOT_ADVANCING` as soon as the test waits while no call of
   * `finish`, `until` or `advance` is pending. It must therefore await no real timer or I/O.
   */
  async supervise<T>(test: () => Promise<T>): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    const result = Promise.try(test)
    result.then(settle, settle)
    // A test goes from one of those calls to the next within promise callbacks, so no clock takes part in this check.
    do await afterPromises()
    while (!isSettled && this.#advancingCalls > 0)
    if (isSettled) return result
    throw new SimulatorError(
      'NOT_ADVANCING',
      `the test is waiting at ${this.now} virtual ms, but nothing advances the time: ` +
        'write `await world.finish(call)` instead of `await call`, and await real timers and I/O outside `supervise`',
    )
  }

  /** Returns a virtual clock, timers, event loop, random source and DNS resolver for production code. */
  system(label: string | number): NodeSystem {
    return {
      now: () => this.now,
      wallNow: () => WORLD_EPOCH_MS + this.now,
      random: this.random('system', label),
      arm: (delayMs, callback) => this.schedule(delayMs, callback),
      afterIo: (callback) => this.afterIo(callback),
      resolver: {
        addresses: async (host) => found(this.names, host),
        services: async (name) => found(this.services, name),
      },
    }
  }

  /** Creates a memory network for production code that uses this world's time and seed. */
  network(options: MemoryNetworkOptions = {}): MemoryNetwork {
    return memoryNetwork({
      random: this.random('memory-network'),
      ...options,
      schedule: (delayMs, run) => this.schedule(delayMs, run),
    })
  }

  /** Runs the next event if it is due by `untilMs`. Returns whether it ran one. */
  #step(untilMs: number): boolean {
    const at = this.#heap.nextAt
    if (at > this.now) {
      if (this.#soon.length > 0) {
        this.#soon.shift()!()
        return true
      }
      if (at > untilMs || at === Number.POSITIVE_INFINITY) return false
      this.now = at
    }
    const task = this.#heap.pop()
    this.eventCount++
    if (typeof task === 'function') task()
    else task.fire()
    return true
  }

  /** Advances the clock to `untilMs`, if finite, when no event is due before then. */
  #pass(untilMs: number): void {
    if (untilMs < Number.POSITIVE_INFINITY) this.now = Math.max(this.now, untilMs)
  }

  #guarded<T>(run: () => T): T {
    if (this.#running)
      throw new SimulatorError('RUNNING', 'the world is already running: it cannot be run from inside an event')
    this.#running = true
    try {
      return run()
    } finally {
      this.#running = false
    }
  }
}

/** Returns `ms` if it is a valid virtual time. Throws `BAD_TIME` otherwise. */
function assertValidTime(ms: number): number {
  if (typeof ms !== 'number' || !(Math.abs(ms) <= MAX_MS))
    throw new SimulatorError('BAD_TIME', `invalid time to run until: ${ms} ms`)
  return ms
}

/** Validates a time limit, which is a valid virtual time or `Infinity`. */
const assertValidLimit = (ms: number): number => (ms === Number.POSITIVE_INFINITY ? ms : assertValidTime(ms))

function found<T>(table: ReadonlyMap<string, T>, name: string): T {
  const entry = table.get(name)
  if (entry === undefined) throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' })
  return entry
}

/** The monotonic clock of a process. It follows world time until its rate is changed, and never jumps. */
export class Clock {
  rate = 1
  readonly #world: World
  #shown = 0
  #setAt = 0

  constructor(world: World) {
    this.#world = world
  }

  /** The current time in milliseconds. */
  get now(): number {
    if (this.rate === 1 && this.#shown === this.#setAt) return this.#world.now
    return this.#shown + (this.#world.now - this.#setAt) * this.rate
  }

  setRate(rate: number): void {
    this.#shown = this.now
    this.#setAt = this.#world.now
    this.rate = rate
  }
}

/** A scheduled event. Reusing a task object is cheaper than allocating a closure per event. */
export interface Task {
  fire(): void
}

const CHILDREN = 4
const INITIAL_SLOTS = 1024

/**
 * A priority queue of events, by time and then by scheduling order. Typed arrays and a task table avoid allocation per
 * event.
 */
export class EventHeap {
  #size = 0
  #live = 0
  /** The heap, as parallel arrays: due time, scheduling order, and task slot. */
  #at = new Float64Array(INITIAL_SLOTS)
  #order = new Float64Array(INITIAL_SLOTS)
  #slot = new Int32Array(INITIAL_SLOTS)
  /** The scheduling order of the event in each slot. */
  #orderOf = new Float64Array(INITIAL_SLOTS)
  readonly #tasks: (Task | (() => void) | undefined)[] = []
  #free = new Int32Array(INITIAL_SLOTS)
  #freeCount = 0

  /** Number of pending events, excluding cancelled ones. */
  get size(): number {
    return this.#live
  }

  /** The due time of the next event, or `Infinity` if there is none. */
  get nextAt(): number {
    while (this.#size > 0) {
      const slot = this.#slot[0]!
      if (this.#tasks[slot] !== undefined) return this.#at[0]!
      this.#removeFirst()
      this.#free[this.#freeCount++] = slot
    }
    return Number.POSITIVE_INFINITY
  }

  /** Slot and order number of the last `push`, which identify the event for {@link cancel}. */
  lastSlot = 0
  lastOrder = 0

  push(at: number, task: Task | (() => void)): void {
    if (this.#size === this.#at.length) this.#grow()
    const slot = this.#freeCount > 0 ? this.#free[--this.#freeCount]! : this.#tasks.length
    const order = ++this.lastOrder
    this.#tasks[slot] = task
    this.#orderOf[slot] = order
    this.lastSlot = slot
    this.#live++
    this.#siftUp(this.#size++, at, order, slot)
  }

  /** Cancels an event unless it has already run. Its heap entry is removed when it reaches the top. */
  cancel(slot: number, order: number): void {
    if (this.#orderOf[slot] !== order || this.#tasks[slot] === undefined) return
    this.#tasks[slot] = undefined
    this.#live--
  }

  /** Removes and returns the next event. The queue must not be empty; see {@link nextAt}. */
  pop(): Task | (() => void) {
    const slot = this.#slot[0]!
    const task = this.#tasks[slot]!
    this.#tasks[slot] = undefined
    this.#free[this.#freeCount++] = slot
    this.#live--
    this.#removeFirst()
    return task
  }

  #siftUp(start: number, at: number, order: number, slot: number): void {
    let place = start
    while (place > 0) {
      const parent = (place - 1) >> 2
      const parentAt = this.#at[parent]!
      if (parentAt < at || (parentAt === at && this.#order[parent]! < order)) break
      this.#at[place] = parentAt
      this.#order[place] = this.#order[parent]!
      this.#slot[place] = this.#slot[parent]!
      place = parent
    }
    this.#at[place] = at
    this.#order[place] = order
    this.#slot[place] = slot
  }

  #removeFirst(): void {
    const last = --this.#size
    if (last === 0) return
    const heapAt = this.#at
    const heapOrder = this.#order
    const heapSlot = this.#slot
    const at = heapAt[last]!
    const order = heapOrder[last]!
    let place = 0
    for (;;) {
      const first = place * CHILDREN + 1
      if (first >= last) break
      let best = first
      let bestAt = heapAt[first]!
      const end = Math.min(first + CHILDREN, last)
      for (let child = first + 1; child < end; child++) {
        const childAt = heapAt[child]!
        if (childAt > bestAt || (childAt === bestAt && heapOrder[child]! > heapOrder[best]!)) continue
        best = child
        bestAt = childAt
      }
      if (bestAt > at || (bestAt === at && heapOrder[best]! > order)) break
      heapAt[place] = bestAt
      heapOrder[place] = heapOrder[best]!
      heapSlot[place] = heapSlot[best]!
      place = best
    }
    heapAt[place] = at
    heapOrder[place] = order
    heapSlot[place] = heapSlot[last]!
  }

  #grow(): void {
    const size = this.#at.length * 2
    this.#at = grown(this.#at, new Float64Array(size))
    this.#order = grown(this.#order, new Float64Array(size))
    this.#slot = grown(this.#slot, new Int32Array(size))
    this.#orderOf = grown(this.#orderOf, new Float64Array(size))
    this.#free = grown(this.#free, new Int32Array(size))
  }
}
