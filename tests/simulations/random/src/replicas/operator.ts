/** The procedures from which the steps are made, as the manual tells an operator to carry them out. */
import type { InstanceView } from '@hearsay/ring'
import { REPLICATION_FACTOR } from './case.ts'
import { Abandoned, type Deployment, type Machine } from './deployment.ts'
import type { Scene } from './scene.ts'

/** The time allowed for news to reach every member, and for the verdict on a crashed one. */
const NEWS_MS = 60_000
const FORGET_MS = 60_000

export class Operator {
  readonly #scene: Scene
  readonly #deployment: Deployment

  constructor(scene: Scene, deployment: Deployment) {
    this.#scene = scene
    this.#deployment = deployment
  }

  /** Returns up to `count` instances without which every key still has all its replicas. */
  spare(count: number): Machine[] {
    let staying = this.#deployment.instances
    const chosen: Machine[] = []
    for (const machine of this.#scene.shuffled(staying)) {
      const others = staying.filter((other) => other !== machine)
      if (chosen.length === count || others.length < REPLICATION_FACTOR) break
      if (!others.some(({ zone }) => zone === machine.zone)) continue
      chosen.push(machine)
      staying = others
    }
    return chosen
  }

  /** Adds instances until every key has all its replicas. */
  async replenish(): Promise<void> {
    const deployment = this.#deployment
    const added: Machine[] = []
    while (deployment.instances.length < REPLICATION_FACTOR || deployment.emptyZones().length > 0)
      added.push(deployment.add())
    await Promise.all(added.map((machine) => this.join(machine)))
  }

  async join(machine: Machine): Promise<void> {
    this.#scene.ledger.endEra()
    await this.#deployment.start(machine)
  }

  /** Removes a running instance for good, unless it crashes first. */
  async retire(machine: Machine): Promise<void> {
    if ((await this.vacate(machine)) !== 'interrupted') this.#deployment.remove(machine)
  }

  /** Gives up an instance's place in the ring, and stops it. */
  vacate(machine: Machine): ReturnType<Deployment['stop']> {
    const scene = this.#scene
    const { isKept, hasFaults } = scene.case
    scene.ledger.endEra()
    // A process that exits after its leave has failed would be a second fault.
    const isBySignal = !isKept && !hasFaults && scene.chance(0.5)
    return isBySignal ? this.#deployment.stop(machine) : this.#deployment.moveOut(machine)
  }

  /** Stops a kept instance, which can then tell the others that all copies of its volume are old. */
  async shutDown(machine: Machine): Promise<void> {
    const { ledger } = this.#scene
    const startedAtMs = ledger.now
    const outcome = await this.#deployment.stop(machine)
    if (outcome === 'done' && machine.backup && !ledger.fault.heldSince(startedAtMs))
      machine.backup.isRecognizable = true
  }

  /** Draws the volume with which a stopped instance returns, and gives it to the instance. */
  changeVolume(machine: Machine): void {
    const scene = this.#scene
    if (machine.role === 'caller' || !scene.case.isKept) return
    const choice = machine.backup && scene.chance(0.6) ? 'old' : scene.pick(['own', 'empty'])
    scene.ledger.count(`returns: ${choice} volume`)
    if (choice === 'old') this.#deployment.restore(machine)
    if (choice === 'empty') this.#deployment.wipe(machine)
    if (choice !== 'own') scene.ledger.endEra()
  }

  /** Gives up crashed instances and their volumes. A process that stays in the deployment forgets them. */
  async forget(dead: readonly Machine[], by: Machine, acceptLoss: boolean): Promise<void> {
    const [scene, deployment] = [this.#scene, this.#deployment]
    const { member, ring } = by.running!
    scene.ledger.endEra()
    for (const machine of dead) deployment.wipe(machine)
    for (const machine of dead) deployment.remove(machine)
    const isRunning = ({ id }: Machine): boolean => ['alive', 'suspect'].includes(member!.member(id)?.status ?? '')
    await scene.until(() => !dead.some(isRunning), NEWS_MS)
    const options = acceptLoss && scene.case.hasHandover ? { acceptLoss } : undefined
    const forget = (id: string): Promise<unknown> =>
      ring!.forget(id, options).catch((error: { code?: string }) => {
        // It may have crashed before it had an entry, or after it had removed it.
        if (error.code !== 'INSTANCE_UNKNOWN') throw error
      })
    for (const { id } of dead) await deployment.attempt(by, `forget ${id}`, FORGET_MS, () => forget(id))
  }

  /**
   * A readiness check for rings without `handover`, whose calls depend on each caller's view: waits until every process
   * sees exactly the running instances, each with its latest process.
   */
  async awaitViews(): Promise<void> {
    const scene = this.#scene
    const { ledger } = scene
    if (scene.case.hasHandover) return
    // A process that has the name and the address of its predecessor may have the same entry too.
    await scene.sleep(500 + 2 * scene.case.lateMs)
    await scene.until(() => !ledger.fault.isOn, Number.POSITIVE_INFINITY)
    if (await scene.until(() => this.#staleView() === undefined, NEWS_MS)) return
    ledger.violate('placement', this.#staleView()!)
    throw new Abandoned()
  }

  #staleView(): string | undefined {
    const serving = this.#deployment.machines.filter(({ running }) => running?.ring)
    const entryText = ({ id, state, memberMark }: InstanceView): string => `${id} (${state}, mark ${memberMark})`
    const own = serving.flatMap(({ id, running }) => running!.ring!.view().instance(id) ?? []).map(entryText)
    for (const { id, running } of serving) {
      const seen = running!.ring!.instances().map(entryText)
      const [surplus, lacking] = [
        seen.filter((each) => !own.includes(each)),
        own.filter((each) => !seen.includes(each)),
      ]
      if (surplus.length + lacking.length > 0) return `the ring of ${id} still has [${surplus}], and lacks [${lacking}]`
    }
    return undefined
  }
}
