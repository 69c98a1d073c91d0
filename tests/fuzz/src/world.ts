/** A virtual clock, timers and event loop, which make runs deterministic and independent of real time. */
import type { NodeSystem } from '@hearsay/membership'
import { type MemoryNetwork, memoryNetwork } from '@hearsay/transport'
import { Random } from './random.ts'

interface Task {
  readonly at: number
  /** Insertion order, which breaks ties between tasks that are due at the same time. */
  readonly order: number
  run: (() => void) | undefined
}

/** Simulates the clock, timers, the event loop and the network with a single task queue. */
export class World {
  nowMs = 0
  /** Number of clock reads in the current task. A turn reads the clock once for each input that it handles. */
  looks = 0
  readonly #tasks: Task[] = []
  readonly #random: Random
  #order = 0

  constructor(seed: number) {
    this.#random = new Random(seed)
  }

  /** Creates a network that drops and duplicates some packets. */
  network(): MemoryNetwork {
    return memoryNetwork({
      schedule: this.schedule,
      delayMs: 0.5,
      loss: 0.01,
      duplicate: 0.01,
      random: () => this.#random.u32() / 2 ** 32,
    })
  }

  /** Creates the `NodeSystem` for a `Memberlist`. */
  system(): NodeSystem {
    return {
      now: () => {
        this.looks++
        return this.nowMs
      },
      wallNow: () => Date.UTC(2026, 0, 1) + this.nowMs,
      random: () => this.#random.u32() / 2 ** 32,
      arm: this.schedule,
      afterIo: (callback) => void this.schedule(0, callback),
      resolver: { addresses: async () => [], services: async () => [] },
    }
  }

  readonly schedule = (delayMs: number, run: () => void): (() => void) => {
    const task: Task = { at: this.nowMs + Math.max(0, delayMs), order: this.#order++, run }
    this.#insert(task)
    return () => {
      task.run = undefined
    }
  }

  /** Runs the tasks that are due within `durationMs` in order, and calls `after` after each one. */
  async pass(durationMs: number, after: () => void): Promise<void> {
    const end = this.nowMs + durationMs
    for (;;) {
      // Pending promises settle before the clock moves; opening a stream takes a few of them.
      for (let step = 0; step < 3; step++) await undefined
      const task = this.#tasks[0]
      if (!task || task.at > end) break
      this.#removeFirst()
      this.nowMs = Math.max(this.nowMs, task.at)
      this.looks = 0
      if (!task.run) continue
      task.run()
      after()
    }
    this.nowMs = end
  }

  #insert(task: Task): void {
    const tasks = this.#tasks
    let at = tasks.push(task) - 1
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (isBefore(tasks[parent]!, task)) break
      tasks[at] = tasks[parent]!
      at = parent
    }
    tasks[at] = task
  }

  #removeFirst(): void {
    const tasks = this.#tasks
    const last = tasks.pop()!
    if (tasks.length === 0) return
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= tasks.length) break
      if (child + 1 < tasks.length && isBefore(tasks[child + 1]!, tasks[child]!)) child++
      if (isBefore(last, tasks[child]!)) break
      tasks[at] = tasks[child]!
      at = child
    }
    tasks[at] = last
  }
}

const isBefore = (a: Task, b: Task): boolean => a.at < b.at || (a.at === b.at && a.order < b.order)
