/** Starts and stops the processes of the service, and keeps its seeds up to date. */
import type { NodeOptions } from '@hearsay/node'
import { type Host, LoadBalancer, type World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { Application, type Environment } from './application.ts'
import type { RoutineCase } from './case.ts'
import type { ClusterMember } from './composed-member.ts'
import type { Ledger } from './ledger.ts'

const DNS_NAME = 'members.internal'
const BALANCER = '10.0.1.1:7946'
/** An address at which connections are refused. */
const SPARE = '10.0.1.2:7946'
/** The addresses of deleted hosts, which drop everything. */
const STALE = ['10.0.1.3:7946', '10.0.1.4:7946']
/** docs/reference/membership.md, "Seeds": the waits for a silent address, with and without a member that answers. */
export const SILENT_SEED_MS = 1500
export const JOIN_TIMEOUT_MS = 10_000
/** docs/reference/membership.md, "Unreachable seeds". */
const SEED_START_MS = 60_000

export class Orchestrator implements Environment {
  readonly ledger: Ledger
  /** The hosts of the first replicas. */
  readonly firstHosts: readonly Host[]
  /** The largest number of processes that have run at once. */
  peakSize = 0
  readonly #applications: Application[] = []
  readonly #replicas = new Set<Application>()
  readonly #world: World
  readonly #case: RoutineCase
  readonly #hosts: Hosts
  /** The name that the processes of a host take over from another host. */
  readonly #movedNames = new Map<Host, string>()

  constructor(world: World, each: RoutineCase, ledger: Ledger) {
    const random = world.random('network')
    this.ledger = ledger
    this.#world = world
    this.#case = each
    this.#hosts = new Hosts(world, { delayMs: () => 0.1 + random() * each.maxDelayMs })
    this.firstHosts = Array.from({ length: each.size }, () => this.newHost())
    new LoadBalancer(this.#hosts.network, BALANCER, () => {
      const backends = this.#addresses()
      return backends[Math.floor(random() * backends.length)]
    })
  }

  readonly serving = (): Application[] => this.#applications.filter(({ state }) => state === 'serving')

  readonly starting = (): Application[] => this.#applications.filter(({ state }) => state === 'starting')

  readonly named = (name: string): Application[] => this.#applications.filter(({ node }) => node?.name === name)

  /** Compares a warning with its meaning in docs/reference/errors.md. */
  readonly isTrue = (
    source: Application,
    code: string,
    { seed, reason, forgotten }: Readonly<Record<string, unknown>>,
  ): boolean => {
    if (code === 'HEARSAY_RING_INSTANCE_FORGOTTEN') return this.#crashed().some(({ node }) => node.name === forgotten)
    if (code.endsWith('_UNSAVED')) return source.host.diskFault !== undefined
    if (code === 'HEARSAY_STORE_NOT_TRANSFERRED')
      return this.serving().length === 0 && this.ledger.writes.exitedPeers(source).length > 0
    if (code === 'HEARSAY_SHARDING_UNAVAILABLE') return this.serving().length === 1 && !this.serving()[0]!.node.joined
    const isBehindSeed = ({ host }: Application): boolean => seed === BALANCER || String(reason).includes(host.address)
    const others = this.serving().filter((each) => each !== source)
    const isOverdue = this.ledger.now >= source.startedAtMs + SEED_START_MS
    const stopsAlone = source.state === 'stopping' && !source.hasSeenPeer
    return code === 'HEARSAY_SEED_UNREACHABLE' && (isOverdue || stopsAlone) && !others.some(isBehindSeed)
  }

  /** Returns the serving nodes that should have reported the spare seed by now, and have not. */
  silentAboutSpare(): Application[] {
    if (this.#case.seedKind !== 'static with a spare') return []
    const isOverdue = ({ readyAtMs }: Application): boolean => this.ledger.now > readyAtMs + SEED_START_MS + 1000
    return this.serving().filter((each) => each.wholeNode && isOverdue(each) && !each.reportedSeeds.has(SPARE))
  }

  get hasShardedState(): boolean {
    return this.#case.hasShardedState
  }

  get replication(): RoutineCase['replication'] {
    return this.hasMessaging ? this.#case.replication : 'gossip'
  }

  get hasMessaging(): boolean {
    return !this.#case.kinds.includes('composed without messaging')
  }

  get hasStaticSeeds(): boolean {
    return this.#case.seedKind.startsWith('static')
  }

  isOnlySeed(host: Host): boolean {
    return this.hasStaticSeeds && this.#seedHosts().every((each) => each === host)
  }

  get seedWaitMs(): number {
    if (this.#case.seedKind !== 'dns with stale addresses') return 0
    const hasLiveSeed = this.#addresses().some((address) => address !== this.#applications.at(-1)!.host.address)
    return hasLiveSeed ? SILENT_SEED_MS : JOIN_TIMEOUT_MS
  }

  newHost(): Host {
    const host = this.#hosts.add()
    for (const address of STALE) this.#hosts.network.cut(host.address, address, 'both')
    return host
  }

  /** Returns a new host whose processes have the name of this replica. */
  newHostFor({ node }: Application): Host {
    const host = this.newHost()
    this.#movedNames.set(host, node.name)
    return host
  }

  async start(host: Host, isJob = false, onCreated?: (node: ClusterMember) => void): Promise<Application> {
    const { kinds, names, replication, hasDataDir } = this.#case
    const index = this.#applications.length
    const application = new Application(`p${index}`, kinds[index % kinds.length]!, host, this)
    this.#applications.push(application)
    const running = this.#applications.filter(({ state }) => state !== 'stopped')
    this.peakSize = Math.max(this.peakSize, running.length)
    if (!isJob) this.#replicas.add(application)
    const stale = this.#case.seedKind === 'dns with stale addresses' ? STALE : []
    this.#world.names.set(
      DNS_NAME,
      [...stale, ...this.#addresses()].map((address) => address.split(':')[0]!),
    )
    const name =
      this.#movedNames.get(host) ??
      { default: undefined, fixed: `at-${host.address}`, unique: application.label }[names]
    const options = { name, replication, join: this.#seeds(), dataDir: hasDataDir ? '/data' : undefined }
    await application.start(options, isJob, onCreated)
    return application
  }

  /** Whether a crashed replica has no successor that takes over its ring entry. */
  get hasAbandonedEntry(): boolean {
    const replicas = [...this.#replicas]
    const hasSuccessor = (crashed: Application): boolean =>
      replicas.findLast(({ host, node }) =>
        this.#case.names === 'default' ? host === crashed.host : node.name === crashed.node.name,
      ) !== crashed
    return !this.#crashed().every(hasSuccessor)
  }

  #crashed(): Application[] {
    return [...this.#replicas].filter(({ label }) => this.ledger.crashes.has(label))
  }

  #seedHosts(): readonly Host[] {
    return this.#case.seedKind === 'static with one seed' ? this.firstHosts.slice(0, 1) : this.firstHosts
  }

  #seeds(): NodeOptions['join'] {
    const { seedKind } = this.#case
    if (this.hasStaticSeeds)
      return [
        ...this.#seedHosts().map(({ address }) => address),
        ...(seedKind === 'static with a spare' ? [SPARE] : []),
      ]
    if (seedKind === 'provider') return [() => this.#addresses()]
    return [seedKind === 'balancer' ? BALANCER : `dns+${DNS_NAME}:7946`]
  }

  #addresses(): string[] {
    return [...this.#replicas].flatMap(({ state, host }) => (state === 'stopped' ? [] : [host.address]))
  }
}
