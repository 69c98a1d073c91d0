/**
 * Runs complete `Memberlist`s on virtual time. One task queue, ordered by time and then by insertion, serves as the
 * members' clock, timers and event loop, and as the links of a memory network.
 */
import { type MemoryNetwork, type MemoryNetworkOptions, memoryNetwork, seededRandom } from '@hearsay/transport'
import { lan, type Tuning } from '../src/contract/tuning.ts'
import type { MemberlistOptions } from '../src/io/options.ts'
import type { NodeSystem } from '../src/io/system.ts'
import { Memberlist } from '../src/node/memberlist.ts'

/** Tuning with a tenth of memberlist's LAN intervals and timeouts. */
export const brisk: Tuning = {
  ...lan,
  probe: { ...lan.probe, intervalMs: 100, timeoutMs: 50 },
  gossip: { ...lan.gossip, intervalMs: 20, toTheDeadMs: 3000 },
  pushPull: { intervalMs: 3000, nodes: 1 },
  streamTimeoutMs: 1000,
}

interface Task {
  readonly at: number
  readonly order: number
  readonly run: () => void
  isCancelled: boolean
}

const isBefore = (a: Task, b: Task): boolean => a.at < b.at || (a.at === b.at && a.order < b.order)

/** A binary heap of tasks, since a burst of packets creates tens of thousands of them. */
class Tasks {
  readonly #heap: Task[] = []

  /** The earliest task. */
  get first(): Task | undefined {
    while (this.#heap[0]?.isCancelled) this.take()
    return this.#heap[0]
  }

  get count(): number {
    return this.#heap.filter(({ isCancelled }) => !isCancelled).length
  }

  add(task: Task): void {
    const heap = this.#heap
    let at = heap.length
    for (let parent = (at - 1) >> 1; at > 0 && isBefore(task, heap[parent]!); parent = (at - 1) >> 1) {
      heap[at] = heap[parent]!
      at = parent
    }
    heap[at] = task
  }

  /** Removes the earliest task. */
  take(): void {
    const heap = this.#heap
    const last = heap.pop()
    if (!last || heap.length === 0) return
    let at = 0
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++
      if (!isBefore(heap[child]!, last)) break
      heap[at] = heap[child]!
      at = child
    }
    heap[at] = last
  }
}

/** A virtual clock and event loop that advances only on request. */
export class World {
  now = 0
  readonly #tasks = new Tasks()
  #taskCount = 0
  /** DNS names and their addresses. All other names fail to resolve. */
  readonly names = new Map<string, readonly string[]>()
  readonly services = new Map<string, readonly { readonly host: string; readonly port: number }[]>()

  /** Number of pending tasks, including timers. */
  get pendingCount(): number {
    return this.#tasks.count
  }

  readonly schedule = (delayMs: number, run: () => void): (() => void) => {
    const task = { at: this.now + Math.max(0, delayMs), order: this.#taskCount++, run, isCancelled: false }
    this.#tasks.add(task)
    return () => {
      task.isCancelled = true
    }
  }

  network(options: MemoryNetworkOptions = {}): MemoryNetwork {
    return memoryNetwork({ schedule: this.schedule, ...options })
  }

  system(seed = 1): NodeSystem {
    return {
      now: () => this.now,
      wallNow: () => Date.UTC(2026, 0, 1) + this.now,
      random: seededRandom(seed),
      arm: this.schedule,
      afterIo: (callback) => void this.schedule(0, callback),
      resolver: {
        addresses: async (host) => this.#lookUp(this.names, host),
        services: async (name) => this.#lookUp(this.services, name),
      },
    }
  }

  /** Creates a member without starting it. */
  member(name: string, network: MemoryNetwork, options: Partial<MemberlistOptions> = {}): Memberlist {
    const seed = [...name].reduce((sum, letter) => sum * 31 + letter.charCodeAt(0), 7)
    return new Memberlist({
      name,
      transport: network.transport(),
      tuning: brisk,
      system: this.system(seed),
      ...options,
    })
  }

  /** Starts members and joins each to the first. */
  async cluster(names: readonly string[], network: MemoryNetwork): Promise<Memberlist[]> {
    const members = names.map((name) => this.member(name, network))
    for (const member of members) await this.finish(member.start())
    for (const member of members.slice(1)) await this.finish(member.join([members[0]!.address]))
    return members
  }

  /** Advances virtual time by `durationMs`. */
  async pass(durationMs: number): Promise<void> {
    const end = this.now + durationMs
    for (;;) {
      await flushPromises()
      const task = this.#tasks.first
      if (!task || task.at > end) break
      this.#do(task)
    }
    this.now = end
  }

  /** Advances virtual time until `holds` returns true. Fails after `limitMs`. */
  async until(holds: () => boolean, limitMs = 20_000): Promise<void> {
    const end = this.now + limitMs
    for (;;) {
      await flushPromises()
      if (holds()) return
      const task = this.#tasks.first
      if (!task || task.at > end) throw new Error(`it did not come true within ${limitMs} ms`)
      this.#do(task)
    }
  }

  /** Advances virtual time until a promise settles, and returns its result. */
  async finish<T>(promise: Promise<T>, limitMs = 20_000): Promise<T> {
    let settled = false
    const note = (): void => {
      settled = true
    }
    promise.then(note, note)
    await this.until(() => settled, limitMs)
    return promise
  }

  #do(task: Task): void {
    this.#tasks.take()
    this.now = Math.max(this.now, task.at)
    task.run()
  }

  #lookUp<T>(table: ReadonlyMap<string, T>, name: string): T {
    const found = table.get(name)
    if (!found) throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' })
    return found
  }
}

/** Runs pending promise callbacks, so that they complete before the clock advances. */
const flushPromises = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
