/** Saves and unloads the keys that are idle, and the least recently used near `maxKeys`. */
import { MAX_CONCURRENT_SAVES } from '../storage/checkpoints.ts'
import { timeSlices } from '../time-limit.ts'
import type { Entry } from './entry.ts'
import type { Shards } from './shards.ts'

/** Fractions of `maxKeys` at which unloading starts and stops. */
const HIGH_WATER = 0.9
const LOW_WATER = 0.8
/** Minimum time before all keys are scanned again, after a run that has unloaded none. */
const RESCAN_MS = 50

export class Unloading {
  readonly #shards: Shards
  #isRunning = false
  #nextRunAtMs = 0
  /** Whether a full host will have capacity again soon. */
  canFreeCapacity: boolean

  constructor(shards: Shards) {
    this.#shards = shards
    this.canFreeCapacity = shards.settings.save !== undefined
  }

  keyAdded(): void {
    if (this.#isFull && this.#shards.settings.system.now() >= this.#nextRunAtMs) void this.run()
  }

  async run(): Promise<void> {
    const { byLastUse, keyCount, checkpoints, settings } = this.#shards
    const { idleMs, maxKeys, system } = settings
    if (this.#isRunning || (idleMs === Number.POSITIVE_INFINITY && !this.#isFull)) return
    const startMs = system.now()
    const excess = this.#isFull ? keyCount - Math.floor(LOW_WATER * maxKeys) : 0
    const isIdle = ({ usedAtMs }: Entry): boolean => startMs - usedAtMs >= idleMs
    const mayGo = (entry: Entry): boolean => !checkpoints.isFailing(entry) && !entry.store.isNeeded
    const chosen: Entry[] = []
    for (const [entry, { isServing }] of byLastUse) {
      if (chosen.length >= excess && !isIdle(entry)) break
      if (isServing && !entry.isBusy && mayGo(entry)) chosen.push(entry)
    }
    const queue = chosen.values()
    const yieldIfBusy = timeSlices(system)
    let unloadedCount = 0
    const work = async (): Promise<void> => {
      for (const entry of queue) {
        const isUnused = (): boolean => entry.usedAtMs <= startMs && !this.#shards.closed.aborted
        if (isUnused()) await entry.checkpoint(isUnused).catch((error: unknown) => checkpoints.failed(entry, error))
        if (entry.store.copy === undefined) unloadedCount++
        await yieldIfBusy()
      }
    }
    this.#isRunning = true
    await Promise.all(Array.from({ length: Math.min(chosen.length, MAX_CONCURRENT_SAVES) }, work))
    this.#isRunning = false
    this.#nextRunAtMs = unloadedCount > 0 ? 0 : system.now() + RESCAN_MS
    if (settings.save) this.canFreeCapacity = !excess || unloadedCount > 0 || checkpoints.unsaved().failingCount === 0
  }

  get #isFull(): boolean {
    const { save, maxKeys } = this.#shards.settings
    return save !== undefined && this.#shards.keyCount >= Math.floor(HIGH_WATER * maxKeys)
  }
}
