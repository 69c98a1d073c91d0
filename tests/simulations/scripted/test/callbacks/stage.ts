/** The test fixture: two whole nodes on virtual time, plus any components that a table row adds. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'

/** The context of the application, as a web framework would set it for each request. */
export const tenant = new AsyncLocalStorage<string>()

export class Stage extends Simulation {
  a!: HearsayNode
  b!: HearsayNode
  #hostCount = 0
  /** The system of a separate process, for components that are used without a node. */
  readonly system = this.process().system
  readonly #owned: { close(): unknown }[] = []

  static async start(): Promise<Stage> {
    const stage = new Stage(1, 1)
    stage.a = await stage.finish(stage.node({ name: 'a' }))
    stage.b = await stage.finish(stage.node({ name: 'b', join: [stage.a.address] }))
    stage.#owned.length = 0
    await stage.finish(stage.b.announce())
    return stage
  }

  /** Returns an unused address on the simulated network. */
  address(): string {
    this.#hostCount++
    return `10.0.${this.#hostCount >> 8}.${this.#hostCount & 255}:7946`
  }

  process() {
    return this.hosts.add(this.address()).spawn().options
  }

  async node(options: NodeOptions): Promise<HearsayNode> {
    return this.own(await createNode({ name: this.address(), logger, ...this.process(), ...options }))
  }

  /** Closes a component with the next {@link closeOwned}. */
  own<T extends { close(): unknown }>(component: T): T {
    this.#owned.push(component)
    return component
  }

  closeOwned(): Promise<unknown> {
    return Promise.all(this.#owned.splice(0).map((component) => component.close()))
  }

  close(): Promise<unknown> {
    return Promise.all([this.closeOwned(), this.a.close(), this.b.close()])
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.world.schedule(ms, resolve))
  }

  override finish<T>(promise: Promise<T>): Promise<T> {
    return super.finish(promise, 120_000)
  }
}

/** A no-op logger rather than `false`, so that the code that formats errors runs. */
export const logger = { debug() {}, info() {}, warn() {}, error() {} }
