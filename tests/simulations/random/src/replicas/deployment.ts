/** The machines of a replicated store, and the starts and stops of their processes. */
import type { Logger, Ring } from '@hearsay/node'
import type { Host, HostProcess } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { ZONES } from './case.ts'
import { type Member, startMember } from './member.ts'
import type { Scene } from './scene.ts'
import { ringOf, Store } from './store.ts'
import { Volume } from './volume.ts'

/** An orchestrator kills a process this long after it has asked it to stop. */
const GRACE_MS = 30_000
/** The time allowed for a join, and for anything that a fault or another's crash holds up. */
const HANG_MS = 180_000
const LATE_CALLER = 'late-caller'
const MAX_LOAD_MS = 2000
/** How long it takes to copy a volume, during which its process is frozen. */
const FREEZE_MS = 10

/** A place in the deployment, which outlasts its processes. Its id is the name of its member and of its instance. */
export interface Machine {
  readonly id: string
  readonly role: 'instance' | 'caller'
  readonly zone: string | undefined
  host: Host
  volume: Volume
  /** `isRecognizable`: whether the instance has had a chance to tell others that it has run since the copy. */
  backup?: { readonly volume: Volume; isRecognizable: boolean } | undefined
  running?: Running | undefined
}

export interface Running {
  readonly process: HostProcess
  /** Resolves when the process has ended, after which none of its calls settles. */
  readonly ended: Promise<void>
  readonly end: () => void
  member?: Member
  /** Set once the process accepts calls of its users. */
  ring?: Ring | undefined
  /** The calls of its users that have not settled. */
  callCount: number
}

/** `interrupted`: the process has crashed meanwhile. */
export type Outcome = 'done' | 'failed' | 'interrupted'

/** Ends a run, whose further steps would only repeat the violation. */
export class Abandoned extends Error {}

export class Deployment {
  readonly hosts: Hosts
  machines: Machine[] = []
  readonly #scene: Scene
  /** The ids of the machines whose last process has crashed, or has left while a fault could hide that. */
  readonly #vanished = new Set<string>()
  #instanceCount = 0
  #volumeCount = 0

  constructor(scene: Scene) {
    const { maxDelayMs, lateMs } = scene.case
    const random = scene.world.random('delays')
    this.#scene = scene
    this.hosts = new Hosts(scene.world, {
      delayMs: (_, to) => 0.1 + maxDelayMs * random() + (to === late.host.address ? lateMs : 0),
    })
    this.#add('caller', 'caller', undefined)
    const late = this.#add(LATE_CALLER, 'caller', undefined)
  }

  get instances(): Machine[] {
    return this.machines.filter(({ role }) => role === 'instance')
  }

  get callers(): Machine[] {
    return this.machines.filter(({ role }) => role === 'caller')
  }

  /** Adds the machine of an instance, by default in a zone that has none. */
  add(wanted?: string): Machine {
    const scene = this.#scene
    const zone = scene.case.hasZones ? (wanted ?? this.emptyZones()[0] ?? scene.pick(ZONES)) : undefined
    return this.#add(`${zone ?? 'store'}-${this.#instanceCount++}`, 'instance', zone)
  }

  emptyZones(): string[] {
    return this.#scene.case.hasZones ? ZONES.filter((zone) => !this.instances.some((each) => each.zone === zone)) : []
  }

  remove(machine: Machine): void {
    this.machines = this.machines.filter((other) => other !== machine)
    this.#scene.ledger.volumes.delete(machine.volume)
  }

  /**
   * Starts a process, and joins the ring. With `whileJoining`, an instance without `handover` is JOINING, and has not
   * loaded its data, until that function resolves.
   */
  async start(machine: Machine, whileJoining?: () => Promise<void>): Promise<Outcome> {
    const { ledger } = this.#scene
    const process = machine.host.spawn()
    let end!: () => void
    const ended = new Promise<void>((resolve) => {
      end = resolve
    })
    const running: Running = { process, ended, end, callCount: 0 }
    machine.running = running
    ledger.mount(machine.volume)
    this.#vanished.delete(machine.id)
    const outcome = await this.attempt(machine, 'start', HANG_MS, () => this.#run(machine, running, whileJoining))
    if (outcome === 'done' && machine.backup && !ledger.fault.isOn) machine.backup.isRecognizable = true
    if (outcome !== 'failed') return outcome
    // The program exits with the error, and is started again.
    this.crash(machine)
    await this.#scene.sleep(1000)
    return this.start(machine, whileJoining)
  }

  /** Stops a process as after SIGTERM. An instance that is not kept gives up its place in the ring. */
  async stop(machine: Machine): Promise<Outcome> {
    const { member } = machine.running!
    const { ledger, case: each } = this.#scene
    machine.running!.ring = undefined
    if (!each.isKept && !each.hasHandover) ledger.giveUp(machine.volume)
    const outcome = await this.attempt(machine, 'leave', GRACE_MS, () => member!.leave())
    if (outcome !== 'interrupted') this.#exit(machine, outcome === 'done')
    return outcome
  }

  /** Takes an instance out of the ring, as often as it takes, and then stops its process. */
  async moveOut(machine: Machine): Promise<Outcome> {
    const { ring } = machine.running!
    if (!this.#scene.case.hasHandover) this.#scene.ledger.giveUp(machine.volume)
    let outcome: Outcome = 'failed'
    while (outcome === 'failed') {
      outcome = await this.attempt(machine, 'move out', GRACE_MS, () => ring!.leave({ keepEntry: false }))
      if (outcome === 'failed') await this.#scene.sleep(1000)
    }
    if (outcome === 'interrupted' || !machine.running) return 'interrupted'
    // The ring has said that it no longer needs these copies, so their end excuses nothing.
    this.#scene.ledger.volumes.delete(machine.volume)
    this.#mount(machine, this.#newVolume(machine))
    return this.stop(machine)
  }

  crash(machine: Machine): void {
    if (!machine.running) return
    this.#scene.ledger.trace(`${machine.id} crashes`)
    this.#scene.ledger.count('crashes')
    this.#vanished.add(machine.id)
    this.#scene.stir(3)
    this.#exit(machine, false)
  }

  /** Gives a stopped instance an empty volume. */
  wipe(machine: Machine): void {
    this.#scene.ledger.destroy(machine.volume, this.#scene.case.hasHandover)
    this.#mount(machine, this.#newVolume(machine))
  }

  /** Copies an instance's volume, whether it runs or not. */
  async backUp(machine: Machine): Promise<void> {
    machine.running?.process.pause(FREEZE_MS)
    const volume = await machine.volume.copy(machine.host, this.#newVolume(machine).name)
    this.#scene.ledger.trace(`${machine.volume.name} is copied to ${volume.name}`)
    machine.backup = { volume, isRecognizable: false }
  }

  /** Gives a stopped instance another address. Its volume follows it. */
  async relocate(machine: Machine): Promise<void> {
    const host = this.hosts.add()
    await machine.volume.moveFiles(machine.host, host)
    // A copy from a run has the lock of a process that the new host cannot see, and so could not start at once.
    machine.backup = undefined
    machine.host = host
    this.#scene.ledger.trace(`${machine.id} gets the address ${host.address}`)
  }

  /** Gives a stopped instance the earlier copy of its volume. */
  restore(machine: Machine): void {
    const { ledger, case: each } = this.#scene
    const { volume, isRecognizable } = machine.backup!
    ledger.trace(`${machine.id} gets the old ${volume.name}, which is ${isRecognizable ? '' : 'not '}recognizable`)
    ledger.count(`old volumes${isRecognizable ? '' : ', not recognizable'}`)
    ledger.destroy(machine.volume, each.hasHandover && isRecognizable, volume)
    machine.backup = undefined
    this.#mount(machine, volume)
  }

  /** Runs an operation of a process. It must end in time, and may reject only because of a fault. */
  async attempt(machine: Machine, what: string, limitMs: number, task: () => Promise<unknown>): Promise<Outcome> {
    const { ledger, world } = this.#scene
    const startedAtMs = world.now
    const { ended } = machine.running!
    const title = `${machine.id}: ${what}`
    ledger.trace(what === 'start' ? `${title} on ${machine.volume.name}` : title)
    this.#scene.stir(2)
    let cancel!: () => void
    const hung = new Promise<'hung'>((resolve) => {
      cancel = world.schedule(limitMs, () => {
        if (ledger.fault.heldSince(startedAtMs)) cancel = world.schedule(HANG_MS, () => resolve('hung'))
        else resolve('hung')
      })
    })
    const settled = task().then(
      () => 'done' as const,
      (error: unknown) => ({ error }),
    )
    const result = await Promise.race([settled, hung, ended.then(() => 'interrupted' as const)])
    cancel()
    if (result === 'done' || result === 'interrupted') {
      ledger.trace(`${title} is ${result}`)
      ledger.count(`${what.replace(/ \S+-\d+/, '')}: ${result}`)
      this.#scene.stir(2)
      return result
    }
    if (result === 'hung') ledger.violate('no-hang', `${title} has not ended in ${(world.now - startedAtMs) / 1000} s`)
    else if (!ledger.fault.heldSince(startedAtMs)) ledger.violate('no-failed-move', `${title}: ${textOf(result.error)}`)
    else {
      ledger.trace(`${title} fails: ${textOf(result.error)}`)
      ledger.count('moves that a fault has failed')
      return 'failed'
    }
    throw new Abandoned()
  }

  async #run(machine: Machine, running: Running, whileJoining: (() => Promise<void>) | undefined): Promise<void> {
    const scene = this.#scene
    const { kind, isKept, hasSpareDataDirs, hasHandover, tokens } = scene.case
    const { id, role, zone, volume } = machine
    const { process } = running
    const member = await startMember(process, {
      isComposed: kind === 'mixed' ? scene.chance(0.5) : kind === 'composed',
      isGossipOnly: id === LATE_CALLER && scene.case.lateMs > 0,
      name: id,
      seeds: this.machines.filter((other) => other !== machine).map(({ host }) => host.address),
      dataDir: role === 'instance' && isKept ? volume.path : hasSpareDataDirs ? '/data' : undefined,
      logger: this.#loggerOf(id, running),
    })
    running.member = member
    const ring = member.ring(ringOf(scene.case), { zone })
    if (role === 'instance') {
      const store = new Store(scene, process, volume)
      const options = { tokens, keepOnLeave: isKept }
      const founding = isKept && { mayFound: /-0$/.test(id) }
      const loadsLate = !hasHandover && (whileJoining !== undefined || (volume.data.size > 0 && scene.chance(0.5)))
      store.isLoading = loadsLate
      store.serve(member)
      if (loadsLate) {
        await ring.join({ ...options, state: 'JOINING' })
        await whileJoining?.()
        await new Promise<void>((resolve) => process.options.system.arm(MAX_LOAD_MS * scene.random(), resolve))
        store.isLoading = false
        await ring.setState('ACTIVE')
      } else await ring.join({ ...options, ...(hasHandover && { handover: store.handover, ...founding }) })
    }
    running.ring = ring
  }

  #exit(machine: Machine, hasLeft: boolean): void {
    const { ledger, case: each } = this.#scene
    machine.running!.process.crash()
    machine.running!.end()
    machine.running = undefined
    if (ledger.fault.isOn) this.#vanished.add(machine.id)
    if (machine.role === 'caller' || each.isKept) return
    // Its data was in memory. After a leave with `handover`, others must have it.
    if (hasLeft && each.hasHandover) ledger.volumes.delete(machine.volume)
    else ledger.destroy(machine.volume, each.hasHandover)
    this.#mount(machine, this.#newVolume(machine))
  }

  #loggerOf(id: string, running: Running): Logger {
    const scene = this.#scene
    const { ledger } = scene
    const line = (message: string, fields: unknown): string => `${id} logs "${message}" ${JSON.stringify(fields ?? {})}`
    const detail = (message: string, fields?: unknown): void => scene.detail(() => line(message, fields))
    const warn = (message: string, fields?: Record<string, unknown>): void => {
      const reportsCalls = fields?.code === 'HEARSAY_LEAVE_CUT_SHORT' && running.callCount > 0
      const reportsLoss = fields?.code === 'HEARSAY_RING_DATA_LOST' && ledger.totalLoss.isOn
      if (ledger.fault.isOn || reportsCalls || reportsLoss || this.#reportsVanished(fields))
        ledger.trace(line(message, fields))
      else ledger.violate('no-warning', line(message, fields))
    }
    return { debug: detail, info: detail, warn, error: warn }
  }

  /** The manual announces two warnings about such a process: that it has not confirmed a leave, and its expiry. */
  #reportsVanished({ code, peers, forgotten }: Record<string, unknown> = {}): boolean {
    if (code === 'HEARSAY_RING_INSTANCE_FORGOTTEN') return this.#vanished.has(`${forgotten}`)
    return code === 'HEARSAY_STORE_NOT_TRANSFERRED' && `${peers}`.split(/, ?/).every((peer) => this.#vanished.has(peer))
  }

  #add(id: string, role: Machine['role'], zone: string | undefined): Machine {
    const machine = { id, role, zone, host: this.hosts.add(), volume: this.#newVolume({ id, zone }) }
    this.machines.push(machine)
    return machine
  }

  #newVolume({ id, zone }: Pick<Machine, 'id' | 'zone'>): Volume {
    return new Volume(`${id}.v${this.#volumeCount++}`, zone ?? id)
  }

  #mount(machine: Machine, volume: Volume): void {
    machine.volume = volume
    this.#scene.ledger.mount(volume)
  }
}

export const textOf = (error: unknown): string => `${(error as { code?: string }).code} ${error}`
