/** Saves and unloads keys: those that are idle, the least recently used near `maxKeys`, and all of them on the last host. */
import type { Entry } from './entry.ts'
import type { Settings } from './options.ts'
import { HANDOVER_TIMEOUT_MS } from './protocol.ts'
import type { Shard, Shards } from './shards.ts'

/** Calls of `save` that are in flight at once. */
export const MAX_CONCURRENT_SAVES = 32
/** Unloading starts at the first share of `maxKeys`, and goes down to the second. */
const HIGH_WATER = 0.9
const LOW_WATER = 0.8

export class Unloading {
  readonly #settings: Settings
  readonly #shards: Shards
  #isRunning = false
  /** The last run did not get below the high-water mark, so the next waits for the timer. */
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

  /** Saves shards that no member can take, and releases them. Until then, a new host cannot claim them and load stale state. */
  async retire(shards: readonly Shard[]): Promise<void> {
    for (const shard of shards) {
      shard.isFrozen = true
      shard.setHeld(false)
      shard.refuseWaiting({ refused: 'moved' })
    }
    const { system } = this.#settings
    let savedAtMs = system.now()
    const retire = async (entry: Entry): Promise<void> => {
      if (await entry.retire(savedAtMs + HANDOVER_TIMEOUT_MS)) savedAtMs = system.now()
    }
    await inParallel(
      shards.flatMap((shard) => shard.liveEntries()),
      retire,
    )
    for (const shard of shards) shard.isFrozen = false
  }

  get #isFull(): boolean {
    const { save, maxKeys } = this.#settings
    return save !== undefined && this.#shards.keyCount >= Math.floor(HIGH_WATER * maxKeys)
  }
}

async function inParallel(entries: readonly Entry[], run: (entry: Entry) => Promise<void>): Promise<void> {
  let next = 0
  const work = async (): Promise<void> => {
    while (next < entries.length) await run(entries[next++]!)
  }
  await Promise.all(Array.from({ length: Math.min(entries.length, MAX_CONCURRENT_SAVES) }, work))
}
