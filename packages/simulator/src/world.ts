/** Virtual time: a clock that jumps from event to event, and random numbers from one seed. */
import type { NodeSystem } from '@hearsay/membership'
import { grown } from '@hearsay/membership/internal'
import { Fifo } from '@hearsay/runtime'
import { type MemoryNetwork, type MemoryNetworkOptions, memoryNetwork } from '@hearsay/transport'
import { SimulatorError } from './errors.ts'
import { demandOptions, worldChecks } from './options.ts'
import { labelled } from './random.ts'
import { afterPromises } from './system.ts'

/** Times are whole multiples of a 65,536th of a millisecond: sums are exact, and traces hash whole numbers. */
export const TICKS_PER_MS = 65_536

/** Wall time at the start of every world. */
const WORLD_EPOCH_MS = Date.UTC(2026, 0, 1)

/** Longest virtual time, and longest delay: beyond it, ticks are no whole numbers any more. */
const MAX_MS = 2 ** 52 / TICKS_PER_MS

export class World {
  readonly seed: number
  /** Monotonic milliseconds since the start. Only the world itself may set it. */
  now = 0
  /** Events that happened: deliveries, timers, and whatever was scheduled. */
  eventCount = 0
  /** What `system(…).resolver` finds; other names do not exist. */
  readonly names = new Map<string, readonly string[]>()
  readonly services = new Map<string, readonly { readonly host: string; readonly port: number }[]>()
  readonly #heap = new EventHeap()
  /** What waits until nothing more arrives at this instant. */
  readonly #soon = new Fifo<() => void>()
  #running = false

  constructor(options: { readonly seed?: number | undefined } = {}) {
    demandOptions(options, worldChecks)
    this.seed = options.seed ?? 1
  }

  /** Events that are still to come, timers among them. */
  get pendingCount(): number {
    return this.#heap.size + this.#soon.length
  }

  /** Runs something `delayMs` from now, after what was scheduled for then before. Returns a function that cancels it. */
  schedule(delayMs: number, run: () => void): () => void {
    this.post(delayMs, run)
    const heap = this.#heap
    const { lastSlot, lastOrder } = heap
    return () => heap.cancel(lastSlot, lastOrder)
  }

  /** The same for what is never cancelled. */
  post(delayMs: number, task: Task | (() => void)): void {
    this.postAt(this.due(delayMs), task)
  }

  /** The same for a time that {@link due} gave. */
  postAt(at: number, task: Task | (() => void)): void {
    this.#heap.push(at, task)
  }

  /** The time of something that is scheduled now, in whole ticks. Any delay makes it later than now, or a timer could be set again forever. */
  due(delayMs: number): number {
    if (delayMs <= 0) return this.now
    const soonest = this.now + 1 / TICKS_PER_MS
    const at = Math.max(soonest, Math.ceil((this.now + delayMs) * TICKS_PER_MS) / TICKS_PER_MS)
    if (!(at <= MAX_MS)) throw new SimulatorError('BAD_TIME', `a delay of ${delayMs} ms cannot be kept`)
    return at
  }

  /** Runs something at this instant, after everything else that happens at it. */
  afterIo(run: () => void): void {
    this.#soon.push(run)
  }

  /** Numbers from 0 to below 1, by seed and labels: draws elsewhere do not change them. */
  random(...labels: readonly (string | number)[]): () => number {
    return labelled(this.seed, ...labels)
  }

  /** Lets time pass until `untilMs`, that instant included. Throws `BAD_TIME`. */
  run(untilMs: number): void {
    demandTime(untilMs)
    this.#guarded(() => {
      while (this.#step(untilMs));
      this.now = Math.max(this.now, untilMs)
    })
  }

  /** Lets time pass until something holds, which is checked after each event. False when it does not by `limitMs`, or no event is left. */
  runUntil(holds: () => boolean, limitMs: number): boolean {
    demandLimit(limitMs)
    return this.#guarded(() => {
      while (!holds()) {
        if (this.#step(limitMs)) continue
        this.#pass(limitMs)
        return holds()
      }
      return true
    })
  }

  /** For whole applications: lets `durationMs` pass, and settles promises before each event. */
  async advance(durationMs: number): Promise<void> {
    const end = this.now + demandTime(durationMs)
    demandTime(end)
    for (;;) {
      await afterPromises()
      if (!this.#guarded(() => this.#step(end))) break
    }
    this.now = Math.max(this.now, end)
  }

  /** Lets time pass until something holds. Rejects with `TIMED_OUT` after `limitMs`, or when that is `Infinity` and no event is left. */
  async until(holds: () => boolean, limitMs = 60_000): Promise<void> {
    const end = this.now + demandLimit(limitMs)
    for (;;) {
      await afterPromises()
      if (holds()) return
      if (this.#guarded(() => this.#step(end))) continue
      this.#pass(end)
      const why = end === Number.POSITIVE_INFINITY ? 'and nothing is left to happen' : `within ${limitMs} virtual ms`
      throw new SimulatorError('TIMED_OUT', `it did not come true ${why}`)
    }
  }

  /** Lets time pass until a promise is settled, and returns it. Rejects with `TIMED_OUT` as `until` does. */
  async finish<T>(promise: Promise<T>, limitMs = 60_000): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    await this.until(() => isSettled, limitMs)
    return promise
  }

  /** Clock, timers, event loop, random numbers and name resolution for the drivers of production. */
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

  /** A network for transports of production, in this world's time and from its seed. */
  network(options: MemoryNetworkOptions = {}): MemoryNetwork {
    return memoryNetwork({
      random: this.random('memory-network'),
      ...options,
      schedule: (delayMs, run) => this.schedule(delayMs, run),
    })
  }

  /** The next thing, if it is due by `untilMs`. */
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

  /** Nothing more happened until then. */
  #pass(untilMs: number): void {
    if (untilMs < Number.POSITIVE_INFINITY) this.now = Math.max(this.now, untilMs)
  }

  #guarded<T>(run: () => T): T {
    if (this.#running)
      throw new SimulatorError('RUNNING', 'the world is running: it cannot be run from inside an event')
    this.#running = true
    try {
      return run()
    } finally {
      this.#running = false
    }
  }
}

/** A time that a world can reach; throws `BAD_TIME` otherwise. */
function demandTime(ms: number): number {
  if (typeof ms !== 'number' || !(Math.abs(ms) <= MAX_MS))
    throw new SimulatorError('BAD_TIME', `${ms} ms is no time to run until`)
  return ms
}

/** The same, or `Infinity`. */
const demandLimit = (ms: number): number => (ms === Number.POSITIVE_INFINITY ? ms : demandTime(ms))

function found<T>(table: ReadonlyMap<string, T>, name: string): T {
  const entry = table.get(name)
  if (entry === undefined) throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' })
  return entry
}

/** The monotonic clock of a process. It shows the world's time until its rate is changed, and never jumps. */
export class Clock {
  rate = 1
  readonly #world: World
  #shown = 0
  #setAt = 0

  constructor(world: World) {
    this.#world = world
  }

  /** Milliseconds. */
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

/** An event. An object that is used again costs less than a function for each event. */
export interface Task {
  fire(): void
}

const CHILDREN = 4
const INITIAL_SLOTS = 1024

/** Events by time, then by order of scheduling: a heap of numbers beside a table of tasks, so that nothing is allocated for an event. */
export class EventHeap {
  #size = 0
  #live = 0
  #asked = 0
  /** The heap: time, order of asking, and the slot of the task. */
  #at = new Float64Array(INITIAL_SLOTS)
  #order = new Float64Array(INITIAL_SLOTS)
  #slot = new Int32Array(INITIAL_SLOTS)
  /** By slot. */
  #orderOf = new Float64Array(INITIAL_SLOTS)
  readonly #tasks: (Task | (() => void) | undefined)[] = []
  #free = new Int32Array(INITIAL_SLOTS)
  #freeCount = 0

  /** Events that were not cancelled. */
  get size(): number {
    return this.#live
  }

  /** When the next event is due; `Infinity` when there is none. */
  get nextAt(): number {
    while (this.#size > 0) {
      const slot = this.#slot[0]!
      if (this.#tasks[slot] !== undefined) return this.#at[0]!
      this.#removeFirst()
      this.#free[this.#freeCount++] = slot
    }
    return Number.POSITIVE_INFINITY
  }

  /** Slot and order number of the last `push`: they name the event for {@link cancel}. */
  lastSlot = 0
  lastOrder = 0

  push(at: number, task: Task | (() => void)): void {
    if (this.#size === this.#at.length) this.#grow()
    const slot = this.#freeCount > 0 ? this.#free[--this.#freeCount]! : this.#tasks.length
    const order = ++this.#asked
    this.#tasks[slot] = task
    this.#orderOf[slot] = order
    this.lastSlot = slot
    this.lastOrder = order
    this.#live++
    this.#siftUp(this.#size++, at, order, slot)
  }

  /** Does nothing when the event has happened. Its number stays in the heap until it comes up. */
  cancel(slot: number, order: number): void {
    if (this.#orderOf[slot] !== order || this.#tasks[slot] === undefined) return
    this.#tasks[slot] = undefined
    this.#live--
  }

  /** Removes the next event; there must be one, see {@link nextAt}. */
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
