/** Quorum writes and reads, which the instances make for their users. */
import { get, type Instance, put } from './instance.ts'
import { story, textOf } from './ledger.ts'
import type { Scene } from './scene.ts'

/** The pause between calls grows with the time since a pod last changed, because calls are costly. */
const PAUSE = { minMs: 300, maxMs: 10_000, share: 0.15 }
/** These keys get half of the writes, so that their items change while they are compared and copied. */
const HOT_KEYS = 2
const READS_AFTER_JOIN = 3

export class Traffic {
  readonly #scene: Scene
  #changedAtMs = 0
  #cancel: (() => void) | undefined

  constructor(scene: Scene) {
    this.#scene = scene
  }

  start(): void {
    const scene = this.#scene
    scene.platform.watch(() => this.stir())
    scene.onJoin = (instance) => {
      for (let count = 0; count < READS_AFTER_JOIN; count++) void this.read(instance, scene.pick(scene.keys))
      void this.write(instance, this.#anyKey())
    }
    // A write just after its key was read is the one that a copy can miss.
    scene.onRead = (key) => {
      const isHot = scene.keys.indexOf(key) < HOT_KEYS
      if (scene.serving.length > 0 && scene.chance(isHot ? 0.5 : 0.05)) void this.write(scene.pick(scene.serving), key)
    }
    this.stir()
  }

  /** Returns to the full rate. */
  stir(): void {
    const { world } = this.#scene
    const isSlow = this.#cancel === undefined || this.#pauseMs() > 2 * PAUSE.minMs
    this.#changedAtMs = world.now
    if (isSlow) this.#arm()
  }

  async write(instance: Instance, key: string): Promise<void> {
    const { ledger } = this.#scene
    const write = ledger.begin(key)
    if (!(await this.#call(instance, `write of ${key}`, instance.ring!.rpc(put).quorum(key, { key, id: write.id }))))
      return
    write.isAcknowledged = true
    ledger.note(write.id, 'acknowledged')
    ledger.count('acknowledged writes')
  }

  async read(instance: Instance, key: string): Promise<void> {
    const { ledger } = this.#scene
    const due = ledger.due(key)
    const responses = await this.#call(
      instance,
      `read of ${key}`,
      instance.ring!.rpc(get).quorum(key, key, { op: 'read' }),
    )
    if (!responses) return
    const found = new Set(responses.flat())
    const missing = due.filter(({ id, isExcused }) => !found.has(id) && !isExcused)
    ledger.count('checked reads')
    if (missing.length === 0) return
    const what = `a read by ${instance.pod.name} lacks ${missing.length} of ${due.length} writes`
    ledger.violate('quorum-read', `${what}, such as ${story(missing[0]!)}`)
  }

  #pauseMs(): number {
    const quietMs = this.#scene.world.now - this.#changedAtMs
    return Math.min(PAUSE.maxMs, Math.max(PAUSE.minMs, PAUSE.share * quietMs))
  }

  #arm(): void {
    const scene = this.#scene
    this.#cancel?.()
    this.#cancel = scene.world.schedule(2 * this.#pauseMs() * scene.random(), () => {
      this.#arm()
      // An instance that is still joining may fail a call, but must not answer it wrongly.
      const callers = [...scene.callers, ...scene.instances.values().filter(({ state }) => state === 'joining')]
      if (callers.length === 0) return
      const call = scene.chance(0.6) ? this.write : this.read
      void call.call(this, scene.pick(callers), this.#anyKey())
    })
  }

  #anyKey(): string {
    const scene = this.#scene
    return scene.pick(scene.chance(0.5) ? scene.keys.slice(0, HOT_KEYS) : scene.keys)
  }

  /** Resolves with `undefined` if the call fails. */
  async #call<Result>(instance: Instance, what: string, call: Promise<Result>): Promise<Result | undefined> {
    const scene = this.#scene
    const { ledger } = scene
    const mayFail = (): boolean => instance.state !== 'serving' || ledger.allows('failedCalls')
    const mightFail = mayFail()
    instance.callCount++
    try {
      const result = await call
      scene.detail(() => `${instance.pod.name}: ${what} resolves`)
      return result
    } catch (error) {
      const text = `${instance.pod.name}: ${what} rejects: ${textOf(error)}`
      ledger.count('failed calls')
      if (mightFail || mayFail()) scene.detail(() => text)
      else ledger.violate('no-failed-call', text)
      return undefined
    } finally {
      instance.callCount--
    }
  }
}
