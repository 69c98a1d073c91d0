/** Whole nodes in the simulator that share a ring, publish state and answer requests. */
import { createNode, type HearsayNode, type NodeOptions, type Ring, type RingOptions } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'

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

export class RingCluster extends Simulation {
  /** The workers, by host number. */
  readonly workers = new Map<number, Worker>()
  /** The body of each request that a handler has run. */
  readonly handled: unknown[] = []

  constructor(seed = 1) {
    super(seed, 1)
    for (let count = 0; count < 4; count++) this.hosts.add()
  }

  /** Starts three workers, and waits until they have settled. */
  static async of(optionsOf: (host: number) => WorkerOptions, seed = 1): Promise<RingCluster> {
    const cluster = new RingCluster(seed)
    for (const host of [0, 1, 2]) await cluster.start(host, optionsOf(host))
    await cluster.wait(5000)
    return cluster
  }

  get running(): Worker[] {
    return [...this.workers.values()]
  }

  async start(host: number, { name, works = true, ...options }: WorkerOptions): Promise<Worker> {
    const process = this.hosts.all[host]!.spawn()
    const join = host === 0 ? [] : [this.hosts.all[0]!.address]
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
      const owners = this.running.filter(({ ring }) => ring.owns({ token: key }))
      if (owners.length !== 1 || !owners[0]!.ring.isJoined) return true
      return this.running.some(({ ring }) => ring.owner({ token: key })?.instance.id !== owners[0]!.ring.instance.id)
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
    await this.until(isSettled, 35_000)
  }
}
