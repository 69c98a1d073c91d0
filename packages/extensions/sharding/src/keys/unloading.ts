/** Unloads the keys that are idle, and the least recently used near `maxKeys`. */
import type { Shards } from './shards.ts'

/** Fractions of `maxKeys` at which unloading starts and stops. */
const HIGH_WATER = 0.9
const LOW_WATER = 0.8

export class Unloading {
  readonly #shards: Shards
  /** Whether a full host will have capacity again soon. */
  readonly canFreeCapacity: boolean

  constructor(shards: Shards) {
    this.#shards = shards
    this.canFreeCapacity = shards.settings.save !== undefined
  }

  keyAdded(): void {
    if (this.#isFull) this.run()
  }

  run(): void {
    const { byLastUse, keyCount, settings } = this.#shards
    const { idleMs, maxKeys, system } = settings
    let excess = this.#isFull ? keyCount - Math.floor(LOW_WATER * maxKeys) : 0
    const chosen = []
    for (const [entry, { isServing }] of byLastUse) {
      if (excess <= 0 && system.now() - entry.usedAtMs < idleMs) break
      if (!isServing || entry.isBusy || entry.waitingCount > 0 || entry.store.copy?.isInherited) continue
      chosen.push(entry)
      excess--
    }
    for (const entry of chosen) {
      entry.store.copy = undefined
      entry.advance()
    }
  }

  get #isFull(): boolean {
    const { save, maxKeys } = this.#shards.settings
    return save !== undefined && this.#shards.keyCount >= Math.floor(HIGH_WATER * maxKeys)
  }
}
