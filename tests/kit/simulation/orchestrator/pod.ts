/** A pod with one container, as its kubelet runs it: probes, restarts, SIGTERM and SIGKILL. */
import type { Host, HostProcess } from '@hearsay/simulator'
import type { Machine, PersistentVolume, Platform } from './platform.ts'

/** The default of `terminationGracePeriodSeconds`. */
export const GRACE_MS = 30_000
/** The default of a probe's `periodSeconds`. */
const PROBE_MS = 10_000
const MAX_START_MS = 2000
/** The first restart is immediate. The delays of further ones double from the minimum to the maximum. */
const BACK_OFF = { minMs: 10_000, maxMs: 300_000, resetAfterMs: 600_000 }

/** `exit`: by itself, or by a SIGTERM without a listener. `kill`: after the grace period. `crash`: by a fault. */
export type Ending = 'exit' | 'kill' | 'crash'

/** One run of a pod's program. */
export interface Container {
  readonly pod: Pod
  /** Its disk is the pod's volume, if it has one. */
  readonly process: HostProcess
  /** What the readiness probe finds. */
  isReady: boolean
  onSigterm?: () => void
  onEnd?: (ending: Ending) => void
  exit(): void
}

/** A pod template. Each such object is a revision. */
export interface Template {
  readonly program: (container: Container) => void
  readonly probeMs?: number
}

export interface PodSpec {
  readonly name: string
  readonly template: Template
  readonly volume?: PersistentVolume | undefined
  readonly zone?: string | undefined
}

export class Pod {
  readonly name: string
  readonly template: Template
  readonly volume: PersistentVolume | undefined
  readonly machine: Machine
  /** Set once the pod has an address, which all its containers share. */
  host: Host | undefined
  container: Container | undefined
  isReady = false
  isTerminating = false
  readonly #platform: Platform
  #backOffMs = 0
  #startedAtMs = 0
  /** Cancels the next start or probe. */
  #cancel: () => void

  constructor(platform: Platform, { name, template, volume }: PodSpec, machine: Machine) {
    this.name = name
    this.template = template
    this.volume = volume
    this.machine = machine
    this.#platform = platform
    const delayMs = (volume?.attachMs ?? 0) + this.#startMs()
    if (volume) volume.attachMs = 0
    this.#cancel = platform.world.schedule(delayMs, () => this.#start())
  }

  get zone(): string | undefined {
    return this.machine.zone
  }

  /** As `kubectl delete pod`: SIGTERM at once, and SIGKILL after the grace period. */
  delete(): void {
    if (this.isTerminating) return
    const { container } = this
    this.isTerminating = true
    this.#cancel()
    this.#platform.report(`${this.name} is terminating`)
    if (this.machine.isLost) return
    if (!container) return this.#platform.remove(this)
    this.#platform.world.schedule(GRACE_MS, () => this.#end(container, 'kill'))
    if (container.onSigterm) container.onSigterm()
    else container.exit()
  }

  /** Ends the container without a signal that it could handle, as when it runs out of memory. */
  crash(): void {
    this.#cancel()
    if (this.container) this.#end(this.container, 'crash')
    else if (!this.machine.isLost && !this.isTerminating) this.#restartAfter(this.#backOffMs)
  }

  setReady(isReady: boolean): void {
    if (isReady === this.isReady) return
    this.isReady = isReady
    this.#platform.report(`${this.name} is ${isReady ? 'ready' : 'not ready'}`)
  }

  #startMs(): number {
    return (this.#platform.options.maxStartMs ?? MAX_START_MS) * (0.1 + 0.9 * this.#platform.random())
  }

  #restartAfter(delayMs: number): void {
    this.#cancel = this.#platform.world.schedule(delayMs + this.#startMs(), () => this.#start())
  }

  #start(): void {
    const platform = this.#platform
    this.host ??= platform.connect(this)
    const process = this.volume ? withDisk(this.host.spawn(), this.volume.disk.spawn()) : this.host.spawn()
    const container: Container = { pod: this, process, isReady: false, exit: () => this.#end(container, 'exit') }
    this.container = container
    this.#startedAtMs = platform.world.now
    const periodMs = this.template.probeMs ?? PROBE_MS
    const probe = (): void => {
      this.#cancel = platform.world.schedule(periodMs, probe)
      this.setReady(container.isReady)
    }
    this.#cancel = platform.world.schedule(periodMs * platform.random(), probe)
    platform.report(`${this.name} starts at ${this.host.address}`)
    this.template.program(container)
  }

  #end(container: Container, ending: Ending): void {
    if (container !== this.container) return
    const platform = this.#platform
    this.#cancel()
    this.container = undefined
    container.process.crash()
    platform.report(`${this.name} ends: ${ending}`)
    container.onEnd?.(ending)
    if (this.machine.isLost) return
    this.setReady(false)
    if (this.isTerminating) return platform.remove(this)
    if (platform.world.now - this.#startedAtMs >= BACK_OFF.resetAfterMs) this.#backOffMs = 0
    this.#restartAfter(this.#backOffMs)
    this.#backOffMs = Math.min(BACK_OFF.maxMs, Math.max(BACK_OFF.minMs, 2 * this.#backOffMs))
  }
}

/** Joins a process with the one through which it reaches its volume, so that they pause and end together. */
function withDisk(process: HostProcess, mount: HostProcess): HostProcess {
  const { system, transport } = process.options
  return {
    options: { transport, system: { ...system, disk: mount.options.system.disk } },
    get state() {
      return process.state
    },
    resources: () => ({ ...process.resources(), files: mount.resources().files }),
    pause(durationMs) {
      process.pause(durationMs)
      mount.pause(durationMs)
    },
    crash() {
      process.crash()
      mount.crash()
    },
    dropConnections: () => process.dropConnections(),
  }
}
