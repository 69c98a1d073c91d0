/** The machines, addresses and volumes of a simulated Kubernetes cluster. */
import { Host, type World } from '@hearsay/simulator'
import type { Hosts } from '../hosts.ts'
import { Pod, type PodSpec } from './pod.ts'

/** How long a machine is silent before its pods count as not ready (`node-monitor-grace-period`). */
const UNREACHABLE_AFTER_MS = 50_000
/** How long a pod tolerates an unreachable machine before it is evicted. */
const TOLERATION_MS = 300_000
/** How long the network of a pod outlasts the pod, so that the last packets of its process arrive. */
const TEARDOWN_MS = 500
export const PORT = 7946

export interface PlatformOptions {
  /** Pods are spread over these, as by a topology spread constraint for each revision. */
  readonly zones?: readonly string[]
  readonly podsPerMachine?: number
  /** The longest time from the scheduling of a pod to the start of its container. */
  readonly maxStartMs?: number
  /** Whether the address of a removed pod refuses connections. By default it drops everything. */
  readonly refusesRemoved?: boolean
  readonly trace?: (text: string) => void
}

/** What Kubernetes calls a node. That word means a member here. */
export interface Machine {
  readonly zone: string | undefined
  isLost: boolean
}

/** A persistent volume. It outlasts its pods, and binds them to its zone. */
export interface PersistentVolume {
  readonly name: string
  /** Holds the files. It is on no network. */
  readonly disk: Host
  zone: string | undefined
  /** How long its next attachment takes. Its pod has no address until then. */
  attachMs: number
}

export class Platform {
  readonly world: World
  readonly hosts: Hosts
  readonly options: PlatformOptions
  readonly random: () => number
  /** The pods that the API server has, including terminating ones, oldest first. */
  readonly pods = new Set<Pod>()
  readonly #machines: Machine[] = []
  readonly #watchers = new Set<() => void>()
  readonly #addresses: string[] = []
  readonly #silent = new Set<string>()
  readonly #barriers = new Set<(a: Pod, b: Pod) => boolean>()
  #volumeCount = 0

  constructor(world: World, hosts: Hosts, options: PlatformOptions = {}) {
    this.world = world
    this.hosts = hosts
    this.options = options
    this.random = world.random('orchestrator')
  }

  /** Calls a listener after every change of a pod. */
  watch(listener: () => void): void {
    this.#watchers.add(listener)
  }

  /** Traces a change of a pod, and tells the controllers. */
  report(text: string): void {
    this.options.trace?.(text)
    for (const listener of this.#watchers) listener()
  }

  createVolume(claim: string, zone?: string): PersistentVolume {
    const number = ++this.#volumeCount
    const disk = new Host(this.world, this.hosts.network, addressOf(2, number))
    return { name: `${claim}.v${number}`, disk, zone, attachMs: 0 }
  }

  createPod(spec: PodSpec): Pod {
    const zone = spec.volume?.zone ?? spec.zone ?? this.#emptiestZone(spec)
    if (spec.volume) spec.volume.zone = zone
    const pod = new Pod(this, spec, this.#machineIn(zone))
    this.pods.add(pod)
    this.report(`${pod.name} is created${zone ? ` in ${zone}` : ''}`)
    return pod
  }

  /** Gives a pod an address that no other has had. */
  connect(pod: Pod): Host {
    const host = this.hosts.add(addressOf(1, this.#addresses.length + 1))
    this.#addresses.push(host.address)
    for (const address of this.#silent) this.hosts.network.cut(host.address, address, 'both')
    for (const other of this.pods)
      if (other.host && [...this.#barriers].some((isBetween) => isBetween(pod, other) || isBetween(other, pod)))
        this.hosts.network.cut(host.address, other.host.address, 'both')
    return host
  }

  remove(pod: Pod): void {
    if (!this.pods.delete(pod)) return
    if (!this.options.refusesRemoved) this.world.schedule(TEARDOWN_MS, () => this.#silence(pod))
    this.report(`${pod.name} is removed`)
  }

  /** Drops all traffic between the matching pods, also between later ones. Returns the function that ends this. */
  separate(isBetween: (a: Pod, b: Pod) => boolean): () => void {
    const links = (): (readonly [string, string])[] => {
      const pods = [...this.pods].filter(({ host }) => host && !this.#silent.has(host.address))
      return pods.flatMap((a) => pods.flatMap((b) => (isBetween(a, b) ? [[a.host!.address, b.host!.address]] : [])))
    }
    this.#barriers.add(isBetween)
    for (const [a, b] of links()) this.hosts.network.cut(a, b, 'both')
    return () => {
      this.#barriers.delete(isBetween)
      for (const [a, b] of links()) this.hosts.network.heal(a, b, 'both')
    }
  }

  /**
   * A machine loses its power. No kubelet confirms the end of its pods, so they stay in the API server until the
   * machine is deleted from it.
   */
  lose(machine: Machine, deletedAfterMs: number): void {
    const pods = this.podsOn(machine)
    machine.isLost = true
    for (const pod of pods) this.#silence(pod)
    for (const pod of pods) pod.crash()
    const later = (delayMs: number, change: (pod: Pod) => void): void =>
      void this.world.schedule(delayMs, () => pods.filter((pod) => this.pods.has(pod)).forEach(change))
    later(UNREACHABLE_AFTER_MS, (pod) => pod.setReady(false))
    later(UNREACHABLE_AFTER_MS + TOLERATION_MS, (pod) => pod.delete())
    later(deletedAfterMs, (pod) => this.remove(pod))
  }

  podsOn(machine: Machine): Pod[] {
    return [...this.pods].filter((pod) => pod.machine === machine)
  }

  #silence({ host }: Pod): void {
    if (!host) return
    this.#silent.add(host.address)
    for (const other of this.#addresses) if (other !== host.address) this.hosts.network.cut(host.address, other, 'both')
  }

  #emptiestZone({ template }: PodSpec): string | undefined {
    const peers = [...this.pods].filter((pod) => !pod.isTerminating && pod.template === template)
    const countIn = (zone: string): number => peers.filter((pod) => pod.zone === zone).length
    return this.options.zones?.toSorted((a, b) => countIn(a) - countIn(b))[0]
  }

  #machineIn(zone: string | undefined): Machine {
    const hasRoom = (machine: Machine): boolean =>
      machine.zone === zone && !machine.isLost && this.podsOn(machine).length < (this.options.podsPerMachine ?? 1)
    if (!this.#machines.some(hasRoom)) this.#machines.push({ zone, isLost: false })
    return this.#machines.find(hasRoom)!
  }
}

const addressOf = (network: number, number: number): string =>
  `10.${network}.${Math.floor(number / 250)}.${(number % 250) + 1}:${PORT}`
