/** Whole nodes in the simulator that share a ring, publish state and answer requests. */
import { createNode, type HearsayNode, type NodeOptions, type Ring, type RingOptions } from '@hearsay/node'
import { Host, type HostProcess, World } from '@hearsay/simulator'
import type { MemoryNetwork } from '@hearsay/transport'
import { advance, finish, runUntil } from '../../../kit/simulation/time.ts'

export const KEYS = Array.from({ length: 128 }, (_, index) => index * 2 ** 25)

export interface Worker {
  readonly process: HostProcess
  readonly node: HearsayNode
  readonly ring: Ring
}

export interface WorkerOptions {
  readonly name: string
  readonly node?: NodeOptions
  readonly ring?: RingOptions
  /** If false, the process neither joins the ring nor answers requests. */
  readonly works?: boolean
}

export class RingCluster {
  readonly world: World
  readonly network: MemoryNetwork
  readonly hosts: readonly Host[]
  /** The workers, by host number. */
  readonly workers = new Map<number, Worker>()
  /** The body of each request that a handler has run. */
  readonly handled: unknown[] = []

  constructor(seed = 1) {
    this.world = new World({ seed })
    this.network = this.world.network({ delayMs: 1 })
    this.hosts = [1, 2, 3, 4].map((host) => new Host(this.world, this.network, `10.0.0.${host}:7946`))
  }

  /** Starts three workers, and waits until they have settled. */
  static async of(optionsOf: (host: number) => WorkerOptions, seed = 1): Promise<RingCluster> {
    const cluster = new RingCluster(seed)
    for (const host of [0, 1, 2]) await cluster.start(host, optionsOf(host))
    await cluster.advance(5000)
    return cluster
  }

  get running(): Worker[] {
    return [...this.workers.values()]
  }

  async start(host: number, { name, works = true, ...options }: WorkerOptions): Promise<Worker> {
    const process = this.hosts[host]!.spawn()
    const join = host === 0 ? [] : [this.hosts[0]!.address]
    const node = await this.finish(createNode({ ...options.node, ...process.options, name, join, logger: false }))
    const worker = { process, node, ring: node.ring('workers', options.ring) }
    this.workers.set(host, worker)
    if (works) await this.work(worker)
    return worker
  }

  async work({ node, ring }: Worker): Promise<void> {
    node.handle('run', (body) => {
      this.handled.push(body)
      return node.name
    })
    await this.finish(ring.join({ tokens: 32 }))
  }

  crash(host: number): void {
    this.workers.get(host)!.process.crash()
    this.workers.delete(host)
  }

  /** Keys that do not have exactly one joined owner, or for which some member names another one. */
  misownedKeys(): number[] {
    return KEYS.filter((key) => {
      const owners = this.running.filter(({ ring }) => ring.owns(key))
      if (owners.length !== 1 || !owners[0]!.ring.isJoined) return true
      return this.running.some(({ ring }) => ring.owner(key)?.instance.id !== owners[0]!.ring.instance.id)
    })
  }

  /** Waits until every member lists exactly the running members. */
  async membershipSettled(): Promise<void> {
    const isSettled = (): boolean =>
      this.running.every(
        ({ node }) =>
          node.members().filter(({ status }) => status === 'alive' || status === 'suspect').length ===
            this.workers.size &&
          this.running.every((other) =>
            node.members().some(({ name, status }) => name === other.node.name && status === 'alive'),
          ),
      )
    if (!(await runUntil(this.world, isSettled, 35_000))) throw new Error('membership did not settle')
  }

  advance(durationMs: number): Promise<void> {
    return advance(this.world, durationMs)
  }

  finish<T>(promise: Promise<T>): Promise<T> {
    return finish(this.world, 'a call', promise)
  }
}
