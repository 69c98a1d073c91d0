/** The processes, network and database of one run. */

import { World } from '@hearsay/simulator'
import { Hosts, hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { advance, finish, runUntil } from '@hearsay/test-kit/simulation/time.ts'
import type { MemoryNetwork } from '@hearsay/transport'
import { pick } from '../harness/pick.ts'
import { Database } from './database.ts'
import { Ledger } from './ledger.ts'
import { type Environment, Service } from './service.ts'
import { type Level, randomSetup, type Setup } from './setup.ts'
import { type Shape, shapes } from './shapes.ts'

const SHARD_COUNT = 1024
const TIMEOUT_MS = 180_000
const POLL_MS = 500

export class Cluster implements Environment {
  readonly setup: Setup
  readonly ledger: Ledger
  readonly database: Database
  readonly shape: Shape
  readonly network: MemoryNetwork
  readonly random: () => number
  readonly #hosts: Hosts
  readonly #world: World
  readonly #services: Service[] = []
  onDelivery: Environment['onDelivery']

  constructor(level: Level, seed: number) {
    this.#world = new World({ seed })
    this.random = this.#world.random(level)
    this.setup = randomSetup(level, this.random, this.#world.random('rows'))
    this.shape = shapes[this.setup.shape]()
    const maxDelayMs = this.pick([1, 5, 20])
    const delays = this.#world.random('delays')
    this.#hosts = new Hosts(this.#world, { delayMs: () => 0.1 + delays() * maxDelayMs })
    this.network = this.#hosts.network
    this.ledger = new Ledger(this.#world, this.setup)
    this.database = new Database(this.#world, this.ledger)
  }

  get running(): Service[] {
    return this.#services.filter(({ isStopping }) => !isStopping)
  }

  /** The latest process of the first member, which is a seed of all others. */
  get seed(): Service {
    return this.processOf('m0')
  }

  readonly processOf = (name: string): Service => this.#services.findLast((service) => service.name === name)!

  /** Starts a process, with the name and address of `predecessor` if there is one. */
  async start(predecessor?: Service): Promise<Service> {
    const number = this.#services.length
    const host = predecessor?.host ?? this.#hosts.add(hostAddress(number + 1))
    const name = predecessor?.name ?? `m${number}`
    const service = new Service(this, host, name, `${name}#${number}`)
    this.#services.push(service)
    const isSeedless = service === this.seed && this.setup.seeds === 'first, which has none'
    if (isSeedless && this.running.length > 1) this.ledger.startedAlone(service)
    const seeds = isSeedless ? [] : this.setup.seeds === 'all' ? this.running : [this.seed]
    await service.start(seeds.map(({ host }) => host.address))
    return service
  }

  /** Waits until the members agree, and each shard has one holder. */
  async converge(): Promise<void> {
    const { running } = this
    const agrees = ({ node }: Service): boolean =>
      node.members().filter(({ status }) => status === 'alive' || status === 'suspect').length === running.length &&
      running.every(({ name }) => node.member(name)?.status === 'alive')
    const held = (): number => running.reduce((sum, { rooms }) => sum + rooms.metrics().shards, 0)
    for (let waitedMs = 0, calmCount = 0; calmCount < 2; waitedMs += POLL_MS) {
      if (waitedMs > TIMEOUT_MS) return this.ledger.require(false, 'converges', () => `${held()} shards are held`)
      await this.advance(POLL_MS)
      calmCount = running.every(agrees) && held() === SHARD_COUNT ? calmCount + 1 : 0
    }
  }

  advance(durationMs: number): Promise<void> {
    return advance(this.#world, durationMs)
  }

  /** Advances time until keys are in transit. Resolves with their sender and receiver, or with none after a timeout. */
  async nextDelivery(timeoutMs: number): Promise<Service[]> {
    let parties: Service[] = []
    this.onDelivery = (from, to) => {
      parties = [from, to]
    }
    await runUntil(this.#world, () => parties.length > 0, timeoutMs)
    this.onDelivery = undefined
    return parties
  }

  /** Advances time until the promise settles. */
  finish<T>(what: string, promise: Promise<T>): Promise<T> {
    return finish(this.#world, what, promise, TIMEOUT_MS)
  }

  drain(): Promise<unknown> {
    return this.finish('the calls', Promise.all(this.running.map((service) => service.drain())))
  }

  /** Lets all members leave at once. */
  stop(): Promise<unknown> {
    this.ledger.fullStop()
    return this.finish('the full stop', Promise.all(this.running.map((service) => service.leave())))
  }

  pick<const Item>(items: readonly Item[]): Item {
    return pick(this.random, items)
  }
}
