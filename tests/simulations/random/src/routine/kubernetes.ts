/** Runs the application in the pods of a Deployment or a StatefulSet, as docs/deployment.md describes it. */
import type { World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import type { Controller } from '@hearsay/test-kit/simulation/orchestrator/controller.ts'
import { Deployment } from '@hearsay/test-kit/simulation/orchestrator/deployment.ts'
import { Platform } from '@hearsay/test-kit/simulation/orchestrator/platform.ts'
import type { Container } from '@hearsay/test-kit/simulation/orchestrator/pod.ts'
import { HeadlessService } from '@hearsay/test-kit/simulation/orchestrator/service.ts'
import { StatefulSet } from '@hearsay/test-kit/simulation/orchestrator/stateful-set.ts'
import { Application, type Environment } from './application.ts'
import type { Ledger } from './ledger.ts'
import { JOIN_TIMEOUT_MS, SILENT_SEED_MS } from './orchestrator.ts'

export interface Manifests {
  readonly controller: 'Deployment' | 'OrderedReady' | 'Parallel'
  readonly hasShardedState: boolean
  readonly dnsLagMs: number
  readonly probeMs: number
  readonly refusesRemoved: boolean
  readonly maxDelayMs: number
}

export class Kubernetes implements Environment {
  readonly ledger: Ledger
  readonly controller: Controller
  readonly hasShardedState: boolean
  readonly hasMessaging = true
  readonly replication = 'direct'
  /** Whether the replicas generate traffic. The first ones have to find each other before that. */
  isOpen = false
  readonly #applications: Application[] = []
  readonly #service: HeadlessService
  readonly #hasPodNames: boolean

  constructor(world: World, each: Manifests, ledger: Ledger) {
    const random = world.random('network')
    const platform = new Platform(world, new Hosts(world, { delayMs: () => 0.1 + random() * each.maxDelayMs }), {
      refusesRemoved: each.refusesRemoved,
      trace: (text) => ledger.trace(text),
    })
    const template = { probeMs: each.probeMs, program: (container: Container) => this.#run(container) }
    this.ledger = ledger
    this.hasShardedState = each.hasShardedState
    this.#hasPodNames = each.controller !== 'Deployment'
    this.controller =
      each.controller === 'Deployment'
        ? new Deployment(platform, 'app', template)
        : new StatefulSet(platform, 'app', template, { policy: each.controller })
    this.#service = new HeadlessService(platform, this.controller, {
      publishNotReadyAddresses: true,
      lagMs: each.dnsLagMs,
    })
  }

  readonly serving = (): Application[] => this.#applications.filter(({ state }) => state === 'serving')

  readonly starting = (): Application[] => this.#applications.filter(({ state }) => state === 'starting')

  readonly named = (name: string): Application[] => this.#applications.filter(({ node }) => node?.name === name)

  readonly isTrue: Environment['isTrue'] = (_, code, { forgotten }) =>
    code === 'HEARSAY_RING_INSTANCE_FORGOTTEN' &&
    this.named(`${forgotten}`).some(({ label }) => this.ledger.crashes.has(label))

  isOnlySeed(): boolean {
    return false
  }

  get seedWaitMs(): number {
    const { addresses } = this.#service
    return this.serving().some(({ host }) => addresses.includes(host.address)) ? SILENT_SEED_MS : JOIN_TIMEOUT_MS
  }

  #run(container: Container): void {
    const { pod, process } = container
    const application = new Application(`p${this.#applications.length}`, 'node', pod.host!, this, process)
    this.#applications.push(application)
    const options = { name: this.#hasPodNames ? pod.name : undefined, join: [this.#service.seed] }
    const started = application.start(options, false).then(() => {
      container.isReady = true
      if (this.isOpen) application.work()
    })
    container.onSigterm = () => void started.then(() => application.stop()).then(container.exit)
    container.onEnd = (ending) => {
      if (ending === 'kill') this.ledger.violate('no-slow-call', `${application.label} is killed during its leave`)
      if (ending !== 'exit') application.crash()
    }
  }
}
