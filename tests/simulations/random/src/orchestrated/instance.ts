/** The program under test, as the manual describes it, and the judgement of its errors and warnings. */
import { createNode, defineRequest, defineRing, type HearsayNode, type Logger, type Ring } from '@hearsay/node'
import type { Container, Ending, Pod } from '@hearsay/test-kit/simulation/orchestrator/pod.ts'
import { ordinalOf } from '@hearsay/test-kit/simulation/orchestrator/stateful-set.ts'
import { Volume } from '../replicas/volume.ts'
import { withFixedHostName } from '../routine/host-name.ts'
import { type Copy, type KeysByCopy, textOf } from './ledger.ts'
import type { Role, Scene } from './scene.ts'
import { Storage } from './storage.ts'

export const put = defineRequest<{ readonly key: string; readonly id: number }>('put')
export const get = defineRequest<string, number[]>('get')

/** How long a join or a leave waits before it warns. */
export const WAITING_MS = 20_000

/** How long a member that has lost its seeds may take to look them up again. */
const LOOKUP_MS = 10_000

export class Instance {
  state: 'starting' | 'joining' | 'serving' | 'leaving' | 'ended' = 'starting'
  /** When the join or the leave began. */
  sinceMs = 0
  node: HearsayNode | undefined
  ring: Ring | undefined
  /** The calls of its users that have not settled. */
  callCount = 0
  hasFailedToLeave = false
  /** Set if a fault keeps it from handing its data over. */
  isDoomed = false
  /** Set if its leave cannot do without a hook that hangs. Giving up before the kill would save nothing. */
  needsHungHook = false
  readonly pod: Pod
  readonly container: Container
  readonly copy: Copy
  readonly storage: Storage
  readonly role: Role
  readonly warnings = new Set<string>()
  readonly #scene: Scene
  #keysAtLeave: KeysByCopy | undefined

  constructor(scene: Scene, container: Container, role: Role) {
    const { pod } = container
    const disk = scene.case.isOnDisk ? pod.volume : undefined
    const volume = new Volume(disk?.name ?? `${pod.name}@${Math.round(scene.world.now / 1000)}s`, pod.name)
    this.#scene = scene
    this.container = container
    this.pod = pod
    this.role = role
    this.copy = (disk && scene.volumes.get(disk)) ?? { volume, isJoined: false, dropping: new Set() }
    this.storage = new Storage(scene, container.process, this.copy)
  }

  get id(): string {
    return this.node?.name ?? this.pod.name
  }

  get problems(): string[] {
    return this.node?.problems().map(({ code }) => code) ?? []
  }

  /** Runs the program. It exits if it cannot start or join, and Kubernetes starts it again. */
  run(): void {
    const scene = this.#scene
    if (this.role !== 'caller') {
      if (scene.case.isOnDisk) scene.volumes.set(this.pod.volume!, this.copy)
      scene.ledger.copies.add(this.copy)
      scene.instances.add(this)
      this.container.onEnd = (ending) => this.onEnd(ending)
      scene.onStart(this)
    }
    this.#start().catch((error: unknown) => {
      // A leave ends a join that is still running.
      if (this.state === 'leaving' || this.state === 'ended') return
      this.#judge('join', error, scene.ledger.allows('failedJoins'))
      this.container.exit()
    })
  }

  async #start(): Promise<void> {
    const scene = this.#scene
    const { container, pod } = this
    const { hasPodNames } = scene.case
    const node = await withFixedHostName(() =>
      createNode({
        ...container.process.options,
        name: hasPodNames ? pod.name : undefined,
        join: [scene.service.seed],
        dataDir: pod.volume ? '/volume/hearsay' : undefined,
        logger: this.#logger(),
      }),
    )
    this.node = node
    if (!hasPodNames) scene.ledger.trace(`${pod.name} is named ${node.name}`)

    const ring = this.ringOf(node)
    this.ring = ring
    if (this.role === 'caller') {
      await this.startCalling(node)
      this.state = 'serving'
      container.isReady = true
      scene.caller = this
      return
    }
    container.onSigterm = () => void this.#leave(node, ring)
    this.#enter('joining')
    await this.join(node, ring, this.#mayFound())
    if (this.state !== 'joining') return
    this.#enter('serving')
    this.copy.isJoined = true
    container.isReady = true
    scene.onJoin(this)
  }

  protected ringOf(node: HearsayNode): Ring {
    const { replicationFactor, zoneCount } = this.#scene.case
    return node.ring(defineRing('store', { replicationFactor, zoneAwareness: zoneCount > 0 }), { zone: this.pod.zone })
  }

  /** DNS may not list the instances yet. */
  protected startCalling(node: HearsayNode): Promise<unknown> {
    return this.#scene.until(() => node.joined, Number.POSITIVE_INFINITY)
  }

  protected join(node: HearsayNode, ring: Ring, mayFound: boolean | undefined): Promise<unknown> {
    const { storage } = this
    const { case: each, mode } = this.#scene
    node.rpc(put).handle(({ key, id }) => storage.put(key, id))
    node.rpc(get).handle((key) => storage.get(key))
    const hooks = this.role === 'instance' && { handover: storage.handover }
    const options = { tokens: each.tokens, keepOnLeave: each.isOnDisk, ...hooks }
    return ring.join({ ...options, ...(mayFound !== undefined && { mayFound }) }).catch((error: unknown) => {
      const isUnknown = mode.commit && mayFound !== undefined && /^OPTION_INVALID.*mayFound/s.test(textOf(error))
      if (!isUnknown) throw error
      return ring.join(options)
    })
  }

  /** Without `publishNotReadyAddresses`, an operator lets one pod found a ring in memory, while there is none. */
  #mayFound(): boolean | undefined {
    const { case: each, controller, instances } = this.#scene
    if (this.role !== 'instance') return undefined
    if (each.isOnDisk) return this.pod.name === 'store-0'
    if (each.publishesNotReady) return undefined
    return (this.pod === controller.pods[0] && !instances.values().some(({ copy }) => copy.isJoined)) || undefined
  }

  async #leave(node: HearsayNode, ring: Ring): Promise<void> {
    const scene = this.#scene
    const fail = (error: unknown): void => {
      this.hasFailedToLeave = true
      this.#judge('leave', error, scene.ledger.allows('failedLeaves'))
    }
    this.#enter('leaving')
    this.#keysAtLeave = scene.ledger.keysByCopy()
    // The only instance of a StatefulSet has no successor while it stops.
    if (scene.case.controller !== 'Deployment' && scene.size === 1 && ordinalOf(this.pod) === 0) this.isDoomed = true
    // A program on disk learns from the size of its StatefulSet that it will not return.
    const isRetired = scene.case.isOnDisk && scene.size > 0 && ordinalOf(this.pod) >= scene.size
    if (isRetired) await ring.leave({ keepEntry: false }).then(() => (this.copy.isJoined = false), fail)
    await node.leave().catch(fail)
    this.container.exit()
  }

  #enter(state: Instance['state']): void {
    const scene = this.#scene
    this.state = state
    this.sinceMs = scene.world.now
    scene.ledger.trace(`${this.pod.name} is ${state}`)
    scene.ledger.count(`instances ${state}`)
    const placed = [...scene.instances].filter((each) => each.state !== 'starting')
    scene.peakCopies = Math.max(scene.peakCopies, scene.copiesOn(placed))
  }

  protected onEnd(ending: Ending): void {
    const { ledger, instances } = this.#scene
    this.state = 'ended'
    instances.delete(this)
    ledger.count(`ends: ${ending}`)
    this.hasFailedToLeave ||= ending === 'kill'
    if (ending === 'kill' && !this.needsHungHook)
      ledger.violate('leave-in-time', `${this.pod.name} is killed, because its leave has not ended`)
    if (!this.#scene.case.isOnDisk) ledger.destroy(this.copy, ending === 'crash' || this.isDoomed, this.#keysAtLeave)
  }

  #judge(what: 'join' | 'leave', error: unknown, isAllowed: boolean): void {
    const { ledger } = this.#scene
    const text = `the ${what} of ${this.pod.name} rejects: ${textOf(error)}`
    ledger.count(`${what} rejects: ${Object(error).code}`)
    if (isAllowed) ledger.trace(text)
    else ledger.violate('no-failed-move', text)
    this.#judgeAdvice(text)
  }

  #judgeAdvice(text: string): void {
    const { ledger } = this.#scene
    if (text.includes('acceptLoss') && !ledger.allows('advice'))
      ledger.violate('true-advice', `no fault has stopped an instance, but ${text}`)
  }

  #logger(): Logger {
    const scene = this.#scene
    const { ledger } = scene
    const line = (message: string, fields: unknown): string =>
      `${this.pod.name} logs "${message}" ${JSON.stringify(fields ?? {})}`
    const detail = (message: string, fields?: unknown): void => scene.detail(() => line(message, fields))
    const warn = (message: string, fields?: Record<string, unknown>): void => {
      if (this.state === 'ended') return
      const code = `${fields?.code}`
      this.warnings.add(code)
      ledger.warnedAtMs.set(code, ledger.now)
      ledger.count(`warning: ${code.replace('HEARSAY_', '')}`)
      if (ledger.allowsWarning(code) || this.#isTrue(code)) ledger.trace(line(message, fields))
      else ledger.violate('no-warning', line(message, fields))
      if (code !== 'HEARSAY_RING_DATA_LOST') this.#judgeAdvice(line(message, fields))
    }
    return { debug: detail, info: detail, warn, error: warn }
  }

  /** Whether a warning reports something that has happened, whichever step is running. */
  #isTrue(code: string): boolean {
    const scene = this.#scene
    const hasWaited = ({ state, sinceMs }: Instance): boolean =>
      (state === 'joining' || state === 'leaving') && scene.world.now - sinceMs >= WAITING_MS
    if (code === 'HEARSAY_RING_WAITING') return scene.instances.values().some(hasWaited)
    if (code === 'HEARSAY_RING_FEW_COPIES') return scene.copiesOn() < scene.peakCopies
    if (code === 'HEARSAY_RING_DATA_LOST') return scene.ledger.allows('loss')
    // A Service without endpoints has no name.
    const isUnlisted = scene.service.addresses.length === 0 || scene.world.now - scene.service.listedSinceMs < LOOKUP_MS
    if (code === 'HEARSAY_SEED_UNREACHABLE' && this.role === 'caller' && isUnlisted) return true
    // A member that stops before it has reached a seed says so at once.
    if (code === 'HEARSAY_SEED_UNREACHABLE') return this.state === 'leaving' && !this.node!.joined && scene.size <= 1
    if (code === 'HEARSAY_MEMBER_FLAPPING') return scene.ledger.allows('failedJoins')
    return code === 'HEARSAY_LEAVE_CUT_SHORT' && this.callCount > 0
  }
}
