/** Whole nodes of today and of releases in one cluster, on virtual time. */
import * as today from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { importReleased, type Release } from '@hearsay/test-kit/releases.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'

export type Version = Release | 'today'

export class MixedCluster extends Simulation {
  readonly #addresses: string[] = []
  readonly #processes = new Map<string, HostProcess>()
  readonly #warnings = new Map<string, object[]>()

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
    const warnings: object[] = []
    this.#warnings.set(name, warnings)
    const warn = (_message: string, fields: object = {}): void => void warnings.push(fields)
    const logger = { debug() {}, info() {}, warn, error: warn }
    return this.finish(createNode({ name, join, logger, ...process.options }))
  }

  /** Returns the fields of the warnings and errors that a member has logged. */
  warningsOf(name: string): readonly object[] {
    return this.#warnings.get(name)!
  }

  processOf(name: string): HostProcess {
    return this.#processes.get(name)!
  }

  crash(name: string): void {
    this.#processes.get(name)!.crash()
  }
}
