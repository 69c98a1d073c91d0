/** The writes and reads of the store's users, which the ledger judges. */
import type { Ring } from '@hearsay/node'
import { timeText } from '../harness/trace.ts'
import { type Deployment, type Machine, textOf } from './deployment.ts'
import type { Write } from './ledger.ts'
import type { Scene } from './scene.ts'
import { get, put } from './store.ts'

/** Keys that differ only in their last character have hashes that are close together. */
export const KEYS = Array.from({ length: 16 }, (_, index) => `${index}/key`)
const BATCH_SIZE = 4
const TIMEOUT_MS = 10_000
const options = { timeoutMs: TIMEOUT_MS }
/** The calls that a change asks for are spread over this time. */
const STIR_MS = 600
const MAX_STIRRED = 8
/** The mean pause between calls. It grows with the time since the last change. */
const IDLE_MS = 1000
const SHARD_SIZE = 3

export class Traffic {
  /** Whether writes extend their replicas past instances that are not ACTIVE. */
  extendsWrites = false
  readonly #scene: Scene
  readonly #deployment: Deployment
  #isOn = false
  #stirredAtMs = 0
  #stirredCount = 0
  #readCount = 0

  constructor(scene: Scene, deployment: Deployment) {
    this.#scene = scene
    this.#deployment = deployment
    scene.stir = (callCount) => this.#stir(callCount)
  }

  async run(): Promise<void> {
    const scene = this.#scene
    this.#isOn = true
    while (this.#isOn) {
      this.#callAny()
      await scene.sleep(2 * scene.random() * Math.max(IDLE_MS, (scene.world.now - this.#stirredAtMs) / 4))
    }
  }

  stop(): void {
    this.#isOn = false
  }

  async write(caller: Machine, keys: readonly string[]): Promise<void> {
    const scene = this.#scene
    const writes = keys.map((key) => scene.ledger.begin(key))
    const items = writes.map(({ key, id }) => ({ key, id }))
    const all = { ...options, ...(this.extendsWrites && scene.chance(0.5) && { op: 'write' as const }) }
    const isDone = await this.#call(caller, `write ${items.map(({ id }) => id)} of ${keys}`, async (ring) => {
      if (keys.length === 1) await ring.rpc(put).quorum(keys[0]!, items, all)
      else await ring.rpc(put).batch(items, { ...all, key: ({ key }) => key })
      for (const write of writes) scene.ledger.acknowledge(write)
    })
    // The last replica may still lack the write, so this is the read that is most likely to miss it.
    if (isDone && this.#isOn && scene.chance(0.5)) await this.#readAny(keys[0]!)
  }

  /** Without `handover`, data does not move, so a quorum read has a write only while its key keeps its replicas. */
  async read(caller: Machine, key: string): Promise<void> {
    const { ledger, case: each } = this.#scene
    const { era } = ledger
    const due = ledger.due().filter((write) => write.key === key && (each.hasHandover || write.era === era))
    const readId = this.#readCount++
    await this.#call(caller, `read ${readId} of ${key}`, async (ring, title) => {
      const responses = await ring.rpc(get).quorum(key, { readId, key }, { ...options, op: 'read' })
      if (each.hasHandover || (era !== undefined && era === ledger.era))
        ledger.checkRead('quorum-read', title, due, responses)
    })
  }

  async readAll(caller: Machine): Promise<void> {
    const { ledger, case: each } = this.#scene
    const readId = this.#readCount++
    await this.#call(caller, `read ${readId} of all`, async (ring, title) => {
      // Without `handover`, nothing tells a caller about an instance that has only just become ACTIVE.
      const isUnknown = ({ id, running }: Machine): boolean => {
        const state = ring.view().instance(id)?.state
        return state === undefined || (state === 'JOINING' && running?.ring !== undefined)
      }
      const unknown = each.hasHandover ? [] : this.#deployment.instances.filter(isUnknown)
      const due = ledger.due().filter(({ key, id }) => !unknown.some(({ volume }) => volume.has(key, id)))
      const view = ring.instances().map(({ id, state }) => (state === 'ACTIVE' ? id : `${id}:${state}`))
      const responses = await ring.rpc(get).all({ readId }, options)
      ledger.checkRead('all-read', `${title} in a view of [${view.join(' ')}],`, due, responses)
    })
  }

  /** Writes every key to a tenant's shard. Resolves with a function that reads the writes from that shard. */
  async writeToShard(caller: Machine, tenant: string): Promise<() => Promise<unknown>> {
    const { ledger } = this.#scene
    // They are not on their keys' replicas in the whole ring, so they belong to no era.
    const writes = KEYS.map((key): Write => Object.assign(ledger.begin(key), { era: undefined }))
    await this.#call(caller, `write to the shard ${tenant}`, async (ring) => {
      const items = writes.map(({ key, id }) => ({ key, id }))
      const shard = ring.shard(tenant, SHARD_SIZE)
      await shard.rpc(put).batch(items, { ...options, key: ({ key }) => key })
      for (const write of writes) ledger.acknowledge(write)
    })
    return () => {
      const readId = this.#readCount++
      const due = writes.filter(({ isAcknowledged }) => isAcknowledged)
      return this.#call(caller, `read ${readId} of the shard ${tenant}`, async (ring, title) => {
        const responses = await ring.shard(tenant, SHARD_SIZE).rpc(get).all({ readId }, options)
        ledger.checkRead('shard-read', title, due, responses)
      })
    }
  }

  #stir(callCount: number): void {
    const scene = this.#scene
    this.#stirredAtMs = scene.world.now
    for (let count = 0; count < callCount && this.#isOn && this.#stirredCount < MAX_STIRRED; count++) {
      this.#stirredCount++
      scene.world.schedule(STIR_MS * scene.random() ** 2, () => {
        this.#stirredCount--
        if (this.#isOn) this.#callAny()
      })
    }
  }

  #callAny(): void {
    const scene = this.#scene
    const [caller, key] = [this.#anyCaller(), scene.pick(KEYS)]
    if (caller === undefined) return
    if (scene.chance(0.3)) void this.#readAny(key)
    else void this.write(caller, scene.chance(0.5) ? [key] : scene.shuffled(KEYS).slice(0, BATCH_SIZE))
  }

  async #readAny(key: string): Promise<void> {
    const scene = this.#scene
    const caller = this.#anyCaller()
    if (caller) await (scene.chance(scene.case.hasHandover ? 0.3 : 0.6) ? this.readAll(caller) : this.read(caller, key))
  }

  /** An instance makes calls too, as in a store whose members all accept their users' requests. */
  #anyCaller(): Machine | undefined {
    const { callers, instances } = this.#deployment
    const ready = (this.#scene.chance(0.25) ? instances : callers).filter(({ running }) => running?.ring)
    return ready.length === 0 ? undefined : this.#scene.pick(ready)
  }

  /** Resolves with whether the call has succeeded. */
  async #call(caller: Machine, what: string, call: (ring: Ring, title: string) => Promise<void>): Promise<boolean> {
    const scene = this.#scene
    const { ledger, world } = scene
    const { running } = caller
    if (!running?.ring || running.process.state !== 'running') return false
    const startedAtMs = world.now
    const title = `${caller.id}'s ${what}, sent at ${timeText(startedAtMs)},`
    scene.detail(() => `${caller.id} sends ${what}`)
    const cancel = running.process.options.system.arm(2 * TIMEOUT_MS, () => {
      if (!ledger.fault.heldSince(startedAtMs)) ledger.violate('no-hang', `${title} has outlasted its timeout`)
    })
    running.callCount++
    try {
      await call(running.ring, title)
      scene.detail(() => `${title} succeeds`)
      ledger.count('calls')
      return true
    } catch (error) {
      const isStopping = caller.running !== running || running.ring === undefined
      ledger.count('calls that failed')
      if (isStopping || ledger.outage.heldSince(startedAtMs)) scene.detail(() => `${title} fails: ${textOf(error)}`)
      else ledger.violate('no-failed-call', `${title} fails: ${textOf(error)}`)
      return false
    } finally {
      running.callCount--
      cancel()
    }
  }
}
