/** The program under test: the handlers and hooks of a replicated store, which take time. */
import { defineRequest, defineRing } from '@hearsay/node'
import type { Handover, KeyRanges } from '@hearsay/ring'
import type { HostProcess } from '@hearsay/simulator'
import { REPLICATION_FACTOR, type ReplicasCase } from './case.ts'
import type { Member } from './member.ts'
import type { Hook, Scene } from './scene.ts'
import type { Volume } from './volume.ts'

export interface Item {
  readonly key: string
  readonly id: number
}

export const put = defineRequest<Item[]>('put')
/** Responds with the ids of a key's writes, or without a key with those of all writes. */
export const get = defineRequest<{ readonly readId: number; readonly key?: string }, number[]>('get')

export const ringOf = ({ hasZones, heartbeatTimeoutMs }: ReplicasCase) =>
  defineRing('store', { replicationFactor: REPLICATION_FACTOR, zoneAwareness: hasZones, heartbeatTimeoutMs })

export class Store {
  /** While this is set, the data is not yet in memory, and a read finds nothing. */
  isLoading = false
  readonly #scene: Scene
  readonly #process: HostProcess
  readonly #volume: Volume
  /** When each request has last run. */
  readonly #handled = new Map<string, number>()

  constructor(scene: Scene, process: HostProcess, volume: Volume) {
    this.#scene = scene
    this.#process = process
    this.#volume = volume
  }

  serve(member: Member): void {
    const [scene, volume] = [this.#scene, this.#volume]
    member.rpc(put).handle(async (items) => {
      for (const { key, id } of items) this.#runOnce(`write ${id}`, key)
      await this.#work(scene.case.maxHandlerMs)
      for (const { key, id } of items) {
        volume.add(key, id)
        scene.ledger.stored(id, volume)
      }
    })
    member.rpc(get).handle(async ({ readId, key }) => {
      this.#runOnce(`read ${readId}`, key)
      await this.#work(scene.case.maxHandlerMs)
      if (scene.case.hasHandover && key !== undefined) scene.ledger.checkReplica(volume, key)
      const sets = key === undefined ? [...volume.data.values()] : [volume.data.get(key) ?? []]
      const ids = this.isLoading ? [] : sets.flatMap((set) => [...set])
      scene.detail(() => `${volume.name} answers read ${readId} with ${ids.length} writes`)
      await this.#work(scene.case.maxHandlerMs)
      return ids
    })
  }

  get handover(): Handover<Item> {
    return {
      read: (ranges) => this.#read(ranges),
      write: (items) => this.#write(items),
      drop: (ranges) => this.#drop(ranges),
    }
  }

  async *#read(ranges: KeyRanges): AsyncGenerator<Item> {
    const { data } = this.#volume
    const { maxHookMs } = this.#scene.case
    this.#scene.ledger.copying(ranges)
    this.#onHook('read', () => this.#keysIn(ranges))
    // Like a cursor of a database, it does not see what is stored after it has begun.
    const found = this.#keysIn(ranges).map((key) => [...data.get(key)!].map((id) => ({ key, id })))
    for (const items of found) {
      await this.#work(maxHookMs / 4)
      yield* items
    }
  }

  async #write(items: readonly Item[]): Promise<void> {
    const volume = this.#volume
    this.#onHook('write', () => [...new Set(items.map(({ key }) => key))])
    await this.#work(this.#scene.case.maxHookMs)
    for (const { key, id } of items) {
      if (!volume.has(key, id)) this.#scene.ledger.note(id, `copied to ${volume.name}`)
      volume.add(key, id)
    }
  }

  async #drop(ranges: KeyRanges): Promise<void> {
    const { data, name } = this.#volume
    this.#onHook('drop', () => this.#keysIn(ranges))
    await this.#work(this.#scene.case.maxHookMs)
    for (const key of this.#keysIn(ranges)) {
      for (const id of data.get(key)!) this.#scene.ledger.note(id, `dropped from ${name}`)
      data.delete(key)
    }
  }

  #keysIn(ranges: KeyRanges): string[] {
    return [...this.#volume.data.keys()].filter((key) => ranges.includes(key))
  }

  #onHook(hook: Hook, keys: () => string[]): void {
    this.#scene.detail(() => `${this.#volume.name}: hook ${hook} of ${keys().join(' ') || 'no stored key'}`)
    this.#scene.onHook(hook)
  }

  #runOnce(request: string, key: string | undefined): void {
    const { ledger, case: each } = this.#scene
    const firstAtMs = this.#handled.get(request)
    this.#handled.set(request, ledger.now)
    if (firstAtMs === undefined) return
    const what = `one process on ${this.#volume.name} runs ${request} twice`
    if (key !== undefined) ledger.repeated(what, key, firstAtMs)
    // A read of all keys is repeated on an instance that has gained some.
    else if (!each.hasHandover || !ledger.hasMovedSince(firstAtMs)) ledger.violate('at-most-once', what)
  }

  /** Takes no time in half of the cases. It never ends if the process crashes. */
  #work(maxMs: number): Promise<void> | undefined {
    const scene = this.#scene
    if (maxMs === 0 || scene.chance(0.5)) return undefined
    return new Promise((resolve) => this.#process.options.system.arm(maxMs * scene.random() ** 2, resolve))
  }
}
