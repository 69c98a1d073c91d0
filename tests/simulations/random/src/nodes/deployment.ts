/** The replicas of a service on simulated hosts, as an orchestrator starts and stops them. */

import type { Host, World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
import { type Ending, runEnding } from '../harness/ending.ts'
import type { NodesCase } from './case.ts'
import type { Ledger } from './ledger.ts'
import type { Role } from './service.ts'
import { Service } from './service.ts'

const DNS_NAME = 'members.internal'
const PORT = 7946
const ENDING_LIMIT_MS = 600_000

export class Deployment {
  /** The host of each replica, by index. */
  readonly hosts: Host[]
  readonly #services: (Service | undefined)[] = []
  readonly #world: World
  readonly #case: NodesCase
  readonly #ledger: Ledger
  readonly #pool: Hosts
  readonly #onLeak: (what: string) => void
  #processCount = 0
  #clockOffsetMs = 0

  /** `onLeak` is called when a process still holds a resource after its node has left. */
  constructor(world: World, each: NodesCase, ledger: Ledger, onLeak: (what: string) => void) {
    const random = world.random('delays')
    this.#world = world
    this.#case = each
    this.#ledger = ledger
    this.#onLeak = onLeak
    this.#pool = new Hosts(world, { delayMs: () => 0.1 + random() * each.maxDelayMs })
    this.hosts = Array.from({ length: each.size }, () => this.#newHost())
  }

  get running(): Service[] {
    return this.#services.filter((service) => service !== undefined)
  }

  service(replica: number): Service {
    const service = this.#services[replica]
    if (service === undefined) throw new Error(`replica ${replica} does not run`)
    return service
  }

  /** Starts all replicas at one instant. Their addresses can be looked up only after `dnsLagMs`. */
  async startAll(dnsLagMs: number): Promise<void> {
    this.#world.names.delete(DNS_NAME)
    const starting = Promise.all(this.hosts.map((_, replica) => this.#start(replica)))
    starting.catch(() => {})
    if (dnsLagMs > 0) await advance(this.#world, dnsLagMs)
    this.#updateDns()
    await finish(this.#world, 'the start', starting)
  }

  start(replica: number): Promise<void> {
    return finish(this.#world, 'a start', this.#start(replica))
  }

  /** Stops replicas at one instant, as after SIGTERM. */
  stop(...replicas: readonly number[]): Promise<void> {
    return this.#leave(replicas.map((replica) => this.#take(replica)))
  }

  crash(replica: number): void {
    const service = this.#take(replica)
    service.process.crash()
    this.#ledger.crashed(service)
  }

  /** Stops all replicas in turn, under the faults of an ending. */
  end(ending: Ending): Promise<void> {
    const running = new Set(this.running)
    for (const service of running) service.rest()
    const ended = runEnding<Service>(
      this.#world,
      this.#ledger,
      {
        running: () => [...running],
        startJob: () => this.#spawn(this.#newHost(), 'job', 'job'),
        stop: (service) => {
          running.delete(service)
          return this.#leaveAndExit(service)
        },
        lose: (service, loss) => {
          if (loss !== 'silence') service.process.crash()
          else for (const { address } of this.#pool.all) this.#pool.network.cut(service.host.address, address, 'both')
          this.#ledger.writes.ended(service, loss === 'silence' ? 'silent' : 'exited')
        },
      },
      ending,
    )
    return finish(this.#world, 'the full stop', ended, ENDING_LIMIT_MS)
  }

  /** A fixed name is free only after its process has left. Otherwise the new process starts first, on a new host. */
  async replace(replica: number): Promise<void> {
    if (this.#case.hasFixedNames) {
      await this.stop(replica)
      return this.start(replica)
    }
    const old = this.#take(replica)
    this.move(replica)
    await this.start(replica)
    await this.#leave([old])
  }

  /** Gives a replica a new host, with another address and an empty disk. */
  move(replica: number): void {
    this.hosts[replica] = this.#newHost()
    this.#updateDns()
  }

  /** Steps the wall clocks of all hosts, including hosts created later. */
  jumpClocks(byMs: number): void {
    this.#clockOffsetMs += byMs
    for (const host of this.hosts) host.jumpClock(byMs)
  }

  async #start(replica: number): Promise<void> {
    this.#services[replica] = await this.#spawn(this.hosts[replica]!, 'seed', `worker-${replica}`)
  }

  #spawn(host: Host, role: Role, fixedName: string): Promise<Service> {
    const { hasDataDir, hasFixedNames, hasSeedProvider } = this.#case
    const provider = (): string[] => (this.#world.names.get(DNS_NAME) ?? []).map((ip) => `${ip}:${PORT}`)
    const id = ++this.#processCount
    const options = {
      join: [hasSeedProvider ? provider : `dns+${DNS_NAME}:${PORT}`],
      // A default name would contain the name of the real machine.
      name: hasFixedNames ? fixedName : `worker-${id.toString(16).padStart(8, '0')}`,
      dataDir: hasDataDir ? '/var/lib/service' : undefined,
    }
    return Service.start({ id, host, role, options }, this.#ledger)
  }

  async #leave(services: readonly Service[]): Promise<void> {
    await finish(this.#world, 'leaving', Promise.all(services.map((service) => this.#leaveAndExit(service))))
  }

  async #leaveAndExit(service: Service): Promise<void> {
    service.rest()
    await this.#ledger.writes.leave(service)
    const held = Object.entries(service.process.resources()).filter(([, count]) => count > 0)
    if (held.length > 0)
      this.#onLeak(`${service.node.name} has left, and holds ${JSON.stringify(Object.fromEntries(held))}`)
    service.process.crash()
  }

  #take(replica: number): Service {
    const service = this.service(replica)
    this.#services[replica] = undefined
    return service
  }

  #newHost(): Host {
    const host = this.#pool.add()
    host.jumpClock(this.#clockOffsetMs)
    return host
  }

  #updateDns(): void {
    this.#world.names.set(
      DNS_NAME,
      this.hosts.map(({ address }) => address.replace(`:${PORT}`, '')),
    )
  }
}
