/**
 * Schedules the removal of unused names: those that this process has released, and those that a periodic scan finds.
 */
import { type Checks, count, flag, nodeClock } from '@hearsay/runtime/internal'

/** The operations that a store provides for removing its unused names. */
export interface NameRemover {
  /** Returns the next names of a scan of the whole store, and whether the scan is complete. */
  scan(signal: AbortSignal): Promise<{ readonly names: readonly string[]; readonly isComplete: boolean }>
  /**
   * Removes a lease name if it is unused. Returns the delay before the next check, or `undefined` to stop tracking the
   * name.
   */
  remove(name: string, signal: AbortSignal): Promise<number | undefined>
}

/** How a store removes the names of unused leases. */
export interface CleanupOptions {
  /** Whether the names of unused leases are removed. Default true. */
  readonly cleanup?: boolean | undefined
  /** A name is removed after its lease has been free for this long. At least 1,000. Default 60,000. */
  readonly keepUnusedMs?: number | undefined
}

/** Default of `keepUnusedMs`. */
const DEFAULT_KEEP_UNUSED_MS = 60_000
/** Maximum number of names that a process tracks for removal. A periodic scan finds the rest. */
const MAX_UNUSED_NAMES = 100_000
/** Maximum number of lease names that a process checks or removes concurrently. */
const REMOVAL_CONCURRENCY = 8
/** Minimum delay between two cleanup rounds. */
const MIN_PAUSE_MS = 1000
/**
 * The pause between two scans, as a multiple of `keepUnusedMs`. A scan finds what crashed processes
 * left behind.
 */
const SCAN_PAUSE_FACTOR = 10

export const cleanupChecks: Checks<CleanupOptions> = { cleanup: flag, keepUnusedMs: count(1000) }

export class UnusedNames {
  /** How long an unused name is kept, or `Infinity` if cleanup is disabled. */
  readonly keepMs: number
  readonly #remover: NameRemover
  /** The time of the next removal check for each name. */
  readonly #dueAt = new Map<string, number>()
  #scanAt = 0

  constructor(remover: NameRemover, { cleanup = true, keepUnusedMs = DEFAULT_KEEP_UNUSED_MS }: CleanupOptions) {
    this.#remover = remover
    this.keepMs = cleanup ? keepUnusedMs : Number.POSITIVE_INFINITY
  }

  released(name: string): void {
    if (Number.isFinite(this.keepMs)) this.#schedule(name, this.keepMs)
  }

  /** Runs one round of scanning and removal. Returns the delay until the next round. */
  async removeDue(signal: AbortSignal): Promise<number> {
    if (!Number.isFinite(this.keepMs)) return this.keepMs
    if (nodeClock.now() >= this.#scanAt) {
      const { names, isComplete } = await this.#remover.scan(signal)
      for (const name of names) if (!this.#dueAt.has(name)) this.#schedule(name, 0)
      if (isComplete) this.#scanAt = nodeClock.now() + SCAN_PAUSE_FACTOR * this.keepMs
    }
    const now = nodeClock.now()
    const due = [...this.#dueAt].filter(([, at]) => at <= now).map(([name]) => name)
    const work = async (): Promise<void> => {
      for (let name = due.pop(); name !== undefined; name = due.pop()) {
        this.#dueAt.delete(name)
        const againInMs = await this.#remover.remove(name, signal)
        if (againInMs !== undefined) this.#schedule(name, againInMs)
      }
    }
    await Promise.all(Array.from({ length: REMOVAL_CONCURRENCY }, work))
    let nextAt = Math.min(this.#scanAt, now + this.keepMs)
    for (const at of this.#dueAt.values()) nextAt = Math.min(nextAt, at)
    return Math.max(MIN_PAUSE_MS, nextAt - nodeClock.now())
  }

  #schedule(name: string, delayMs: number): void {
    if (this.#dueAt.size < MAX_UNUSED_NAMES || this.#dueAt.has(name)) this.#dueAt.set(name, nodeClock.now() + delayMs)
  }
}
