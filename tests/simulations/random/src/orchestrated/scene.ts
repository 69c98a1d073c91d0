/** What all parts of one run share: the world, the orchestrator, the running processes and the ledger. */
import { World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import type { Controller } from '@hearsay/test-kit/simulation/orchestrator/controller.ts'
import { Deployment } from '@hearsay/test-kit/simulation/orchestrator/deployment.ts'
import { type PersistentVolume, Platform } from '@hearsay/test-kit/simulation/orchestrator/platform.ts'
import type { Container, Template } from '@hearsay/test-kit/simulation/orchestrator/pod.ts'
import { HeadlessService } from '@hearsay/test-kit/simulation/orchestrator/service.ts'
import { StatefulSet } from '@hearsay/test-kit/simulation/orchestrator/stateful-set.ts'
import { sleep } from '@hearsay/test-kit/simulation/time.ts'
import { pick } from '../harness/pick.ts'
import type { OrchestratedCase } from './case.ts'
import type { Instance } from './instance.ts'
import { type Copy, Ledger } from './ledger.ts'

const POLL_MS = 250
const START_MS = 120_000

export interface Mode {
  readonly verbose?: boolean | undefined
  /** Set if the packages are those of a commit, which may not have the option `mayFound`. */
  readonly commit?: string | undefined
}

export type Role = 'instance' | 'instance without hooks' | 'caller'

/** Ends a run, whose further steps would only repeat the violation. */
export class Abandoned extends Error {}

export class Scene {
  readonly case: OrchestratedCase
  readonly mode: Mode
  readonly world: World
  readonly ledger: Ledger
  readonly random: () => number
  readonly keys: readonly string[]
  readonly platform: Platform
  readonly controller: Controller
  readonly service: HeadlessService
  /** The running processes, oldest first. */
  readonly instances = new Set<Instance>()
  caller: Instance | undefined
  readonly volumes = new Map<PersistentVolume, Copy>()
  /** What `read` takes for each item while the disks are slow. */
  slowItemMs: number | undefined
  /** The most copies that the ring may have had, also for a moment in a deploy. */
  peakCopies = 0
  onStart: (instance: Instance) => void = () => {}
  onJoin: (instance: Instance) => void = () => {}
  onRead: (key: string) => void = () => {}
  readonly #run: (container: Container, role: Role) => void

  constructor(each: OrchestratedCase, mode: Mode, run: (scene: Scene, container: Container, role: Role) => void) {
    const world = new World({ seed: each.seed })
    const delays = world.random('delays')
    this.case = each
    this.mode = mode
    this.world = world
    this.ledger = new Ledger(world)
    this.random = world.random('orchestrated')
    this.keys = Array.from({ length: each.keyCount }, (_, at) => `key-${at * 7919}`)
    this.#run = (container, role) => run(this, container, role)
    this.platform = new Platform(world, new Hosts(world, { delayMs: () => 0.1 + each.maxDelayMs * delays() }), {
      ...(each.zoneCount > 0 && { zones: Array.from({ length: each.zoneCount }, (_, at) => `zone-${at}`) }),
      podsPerMachine: each.podsPerMachine,
      refusesRemoved: each.refusesRemoved,
      trace: (text) => this.ledger.trace(text),
    })
    const template = this.template(each.hasHooks ? 'instance' : 'instance without hooks')
    this.controller =
      each.controller === 'Deployment'
        ? new Deployment(this.platform, 'store', template)
        : new StatefulSet(this.platform, 'store', template, { policy: each.controller, hasVolumes: each.hasVolumes })
    this.service = new HeadlessService(this.platform, this.controller, {
      publishNotReadyAddresses: each.publishesNotReady,
      lagMs: each.dnsLagMs,
    })
  }

  template(role: Role): Template {
    return { probeMs: this.case.probeMs, program: (container) => this.#run(container, role) }
  }

  /** Starts the caller, on a machine of its own. */
  async startCaller(): Promise<void> {
    const callers = new StatefulSet(this.platform, 'caller', this.template('caller'))
    callers.nextZones.set('caller-0', 'callers')
    callers.scale(1)
    await this.until(() => callers.isSettled, START_MS)
  }

  get size(): number {
    return this.controller.replicas
  }

  /** The processes that have joined, and have not been told to stop. */
  get serving(): Instance[] {
    return [...this.instances].filter(({ state }) => state === 'serving')
  }

  /** The processes whose calls must succeed. */
  get callers(): Instance[] {
    return this.caller ? [...this.serving, this.caller] : this.serving
  }

  /** How many copies of each key these instances can have. */
  copiesOn(instances: readonly Instance[] = this.serving): number {
    return Math.min(this.case.replicationFactor, new Set(instances.map(({ pod }) => pod.zone ?? pod)).size)
  }

  /** Traces a line of the verbose trace. */
  detail(text: () => string): void {
    if (this.mode.verbose) this.ledger.trace(text(), true)
  }

  chance(probability: number): boolean {
    return this.random() < probability
  }

  pick<const Item>(items: readonly Item[]): Item {
    return pick(this.random, items)
  }

  /** A whole number from `min` to `max`. */
  between(min: number, max: number): number {
    return min + Math.floor(this.random() * (max - min + 1))
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.world, durationMs)
  }

  /** Resolves with whether the condition came to hold in time. */
  async until(isMet: () => boolean, limitMs: number): Promise<boolean> {
    const untilMs = this.world.now + limitMs
    while (!isMet() && this.world.now < untilMs) await this.sleep(POLL_MS)
    return isMet()
  }
}
