/** Whole nodes in one ring that is large enough for its heartbeats to pause. */
import type { HearsayNode, NodeOptions, Ring, RingOptions } from '@hearsay/node'
import { ringDesc } from '@hearsay/ring'
import { ByteCounter } from '@hearsay/test-kit/simulation/byte-counter.ts'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'

export interface Worker extends Member {
  readonly ring: Ring
}

export class LargeRing extends Cluster {
  readonly workers: Worker[] = []
  readonly bytes = new ByteCounter()

  /** Resolves once every instance has had the time to notice the ring's size. */
  static async of(size: number, seed = 1, ring: RingOptions = {}, node: NodeOptions = {}): Promise<LargeRing> {
    const cluster = new LargeRing(seed)
    for (const _ of upTo(size)) {
      await cluster.add(ring, node)
      await cluster.wait(100)
    }
    await cluster.wait(20_000)
    return cluster
  }

  async add(options: RingOptions = {}, node: NodeOptions = {}): Promise<Worker> {
    const member = await this.start(`w${this.workers.length}`, this.workers[0], { ...node, sidecar: this.bytes })
    const worker = { ...member, ring: member.node.ring('workers', options) }
    await this.finish(worker.ring.join())
    this.workers.push(worker)
    return worker
  }

  /** The age of the oldest heartbeat that is really stored, as dskit would read it. */
  oldestWrittenMs({ node, process }: Member): number {
    const ages = [...storedRing(node)].map(
      ([, { timestamp }]) => process.options.system.wallNow() - Number(timestamp) * 1000,
    )
    return Math.max(...ages)
  }

  /** Returns how long it takes until a condition holds, to within half a second. */
  async timeUntil(condition: () => boolean, limitMs: number): Promise<number> {
    for (let ms = 0; ms <= limitMs; ms += 500) {
      if (condition()) return ms
      await this.wait(500)
    }
    return Number.POSITIVE_INFINITY
  }
}

const storedRing = (node: HearsayNode) => node.kv.get('workers', ringDesc)!

/** The ids of the instances that a lookup of replicas counts as healthy. */
export const healthyIn = (ring: Ring): string[] =>
  ring.instances().flatMap(({ id, isHeartbeatHealthy }) => (isHeartbeatHealthy ? id : []))
