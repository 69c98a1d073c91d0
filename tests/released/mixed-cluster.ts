/** Whole nodes of today and of releases in one cluster, on virtual time. */
import * as today from '../../apps/node/src/index.ts'
import type { HostProcess } from '../../packages/simulator/src/index.ts'
import { importReleased, type Release } from '../kit/releases.ts'
import { Simulation } from '../kit/simulation/simulation.ts'

export type Version = Release | 'today'

export class MixedCluster extends Simulation {
  readonly #addresses: string[] = []
  readonly #processes = new Map<string, HostProcess>()

  /** Starts a member, which joins `seed` or the first one. `prepare` may instrument its transport. */
  async start(
    name: string,
    version: Version,
    seed?: today.HearsayNode,
    prepare?: (transport: HostProcess['options']['transport']) => void,
  ): Promise<today.HearsayNode> {
    const { createNode } = version === 'today' ? today : await importReleased<typeof today>(version, 'node')
    const join = seed ? [seed.address] : this.#addresses.slice(0, 1)
    const host = this.hosts.add()
    this.#addresses.push(host.address)
    const process = host.spawn()
    this.#processes.set(name, process)
    prepare?.(process.options.transport)
    return this.finish(createNode({ name, join, logger: false, ...process.options }))
  }

  processOf(name: string): HostProcess {
    return this.#processes.get(name)!
  }

  crash(name: string): void {
    this.#processes.get(name)!.crash()
  }
}
