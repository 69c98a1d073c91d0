/** Whole nodes of today and of releases in one cluster, on virtual time. */
import * as today from '../../apps/node/src/index.ts'
import { Host, type HostProcess, World } from '../../packages/simulator/src/index.ts'
import { importReleased, type Release } from '../kit/releases.ts'
import { advance, finish } from '../kit/simulation/time.ts'

export type Version = Release | 'today'

export class MixedCluster {
  readonly world = new World({ seed: 1 })
  readonly #random = this.world.random('delays')
  readonly network = this.world.network({ delayMs: () => 0.2 + this.#random() })
  readonly #addresses: string[] = []
  readonly #processes = new Map<string, HostProcess>()

  /** Starts a member, which joins `seed` or the first one. */
  async start(name: string, version: Version, seed?: today.HearsayNode): Promise<today.HearsayNode> {
    const { createNode } = version === 'today' ? today : await importReleased<typeof today>(version, 'node')
    const join = seed ? [seed.address] : this.#addresses.slice(0, 1)
    const address = `10.0.0.${this.#addresses.length + 1}:7946`
    this.#addresses.push(address)
    const process = new Host(this.world, this.network, address).spawn()
    this.#processes.set(name, process)
    return this.finish(createNode({ name, join, logger: false, ...process.options }))
  }

  processOf(name: string): HostProcess {
    return this.#processes.get(name)!
  }

  crash(name: string): void {
    this.#processes.get(name)!.crash()
  }

  finish<T>(promise: Promise<T>): Promise<T> {
    return finish(this.world, 'a call', promise)
  }

  wait(ms: number): Promise<void> {
    return advance(this.world, ms)
  }
}
