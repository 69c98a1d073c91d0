/**
 * Saves and unloads keys: those that are idle, the least recently used near `maxKeys`, and all of them on the last
 * host.
 */
import type { Entry } from './entry.ts'
import type { Settings } from './options.ts'
import { HANDOVER_TIMEOUT_MS } from './protocol.ts'
import type { Shard, Shards } from './shards.ts'

/** Maximum number of concurrent `save` calls for the idle keys of a sharded state. */
export const MAX_CONCURRENT_SAVES = 32
/** Fractions of `maxKeys` at which unloading starts and stops. */
const HIGH_WATER = 0.9
const LOW_WATER = 0.8

export class Unloading {
  readonly #settings: Settings
  readonly #shards: Shards
  #isRunning = false
  /** Whether the last run failed to get below the high-water mark, in which case the next run waits for the timer. */
  #isStuck = false

  constructor(settings: Settings, shards: Shards) {
    this.#settings = settings
    this.#shards = shards
  }

  keyAdded(): void {
    if (this.#isFull && !this.#isStuck) void this.run()
  }

  async run(): Promise<void> {
    const { idleMs, maxKeys, system } = this.#settings
    const { all, keyCount } = this.#shards
    if (this.#isRunning || (idleMs === Number.POSITIVE_INFINITY && !this.#isFull)) return
    const startMs = system.now()
    const excess = this.#isFull ? keyCount - Math.floor(LOW_WATER * maxKeys) : 0
    const isIdle = ({ usedAtMs }: Entry): boolean => startMs - usedAtMs >= idleMs
    const candidates: Entry[] = []
    for (const { entries } of all)
      for (const entry of entries.values()) if (!entry.isBusy && (excess > 0 || isIdle(entry))) candidates.push(entry)
    const chosen = candidates
      .sort((a, b) => a.usedAtMs - b.usedAtMs)
      .filter((entry, at) => at < excess || isIdle(entry))
    this.#isRunning = true
    await inParallel(chosen, async (entry) => (entry.usedAtMs <= startMs ? entry.unload() : undefined))
    this.#isRunning = false
    this.#isStuck = this.#shards.keyCount >= keyCount && this.#isFull
  }

  /**
   * Saves and releases shards that no member can accept. A new host cannot acquire them until they are saved, so it
   * never loads stale state.
   */
  async retire(shards: readonly Shard[]): Promise<void> {
    for (const shard of shards) {
      shard.isFrozen = true
      shard.setHeld(false)
      shard.refuseWaiting({ refused: 'moved' })
    }
    const { system } = this.#settings
    let savedAtMs = system.now()
    const retire = async (shard: Shard): Promise<void> => {
      for (const entry of shard.liveEntries())
        if (await entry.retire(savedAtMs + HANDOVER_TIMEOUT_MS)) savedAtMs = system.now()
      shard.isFrozen = false
    }
    // Idle shards are released separately, because a running method may be awaiting a key in one of them, which a new
    // host can then serve.
    const busy = new Set(shards.filter((shard) => shard.liveEntries().some(({ isBusy }) => isBusy)))
    const idle = shards.filter((shard) => !busy.has(shard))
    await Promise.all([inParallel(idle, retire), inParallel(Array.from(busy), retire)])
  }

  get #isFull(): boolean {
    const { save, maxKeys } = this.#settings
    return save !== undefined && this.#shards.keyCount >= Math.floor(HIGH_WATER * maxKeys)
  }
}

async function inParallel<Item>(items: readonly Item[], run: (item: Item) => Promise<void>): Promise<void> {
  let next = 0
  const work = async (): Promise<void> => {
    while (next < items.length) await run(items[next++]!)
  }
  await Promise.all(Array.from({ length: Math.min(items.length, MAX_CONCURRENT_SAVES) }, work))
}
