/** Chooses a member's initial incarnation and persists it across restarts. */

import { messageOf, shown, stringOf, TimeLimit } from '@hearsay/runtime/internal'
import { MemberlistError } from '../errors.ts'
import type { MemberlistSettings } from '../options/options.ts'
import type { IncarnationStore } from '../types/incarnation-store.ts'
import { MAX_INCARNATION } from '../types/tuning.ts'
import type { Counters } from './metrics.ts'

/** How often a changed incarnation is saved. */
export const SAVE_INTERVAL_MS = 5000
/**
 * How far ahead of the current incarnation the saved value is. The margin avoids a write per change and survives a
 * crash.
 */
export const INCARNATIONS_AHEAD = 256
/** Timeout for the final save of the incarnation on close. */
const CLOSING_SAVE_MS = 5000

/**
 * Persists the incarnation. The incarnation starts above the previously saved value and stays below the currently saved
 * one, unless it changes more than {@link INCARNATIONS_AHEAD} times within {@link SAVE_INTERVAL_MS}. `close` saves the
 * exact value.
 */
export class IncarnationKeeper {
  readonly #store: IncarnationStore
  readonly #settings: Pick<MemberlistSettings, 'logger' | 'system'>
  readonly #counters: Counters
  #current: (() => number) | undefined
  #saved = 0
  // Invariant: at most one save is in flight, and `#saved` is the latest that has succeeded.
  #saving: Promise<void> | undefined
  #disarm: (() => void) | undefined
  #closed = false

  constructor(store: IncarnationStore, settings: Pick<MemberlistSettings, 'logger' | 'system'>, counters: Counters) {
    this.#store = store
    this.#settings = settings
    this.#counters = counters
  }

  /**
   * Chooses the first incarnation, above the saved one and at least `floor`, and saves it before announcing it.
   * Rejects with `INCARNATION_STORE` if the store fails, or returns something other than an incarnation.
   */
  async first(floor: number): Promise<number> {
    const { logger } = this.#settings
    const saved = await this.#attempt('read', async () => {
      // Most databases return `null` for a missing value.
      const loaded = (await this.#store.load()) ?? undefined
      if (loaded === undefined || (Number.isInteger(loaded) && loaded >= 0 && loaded <= MAX_INCARNATION)) return loaded
      throw new TypeError(
        `load() must return undefined or an integer from 0 to ${MAX_INCARNATION}, not ${shown(loaded)}`,
      )
    })
    const first = Math.min(MAX_INCARNATION, saved === undefined ? floor : Math.max(saved + 1, floor))
    if (first === MAX_INCARNATION)
      logger?.error(
        'the incarnation numbers for this name are exhausted, so peers will ignore its updates; choose another name',
        {
          code: 'HEARSAY_INCARNATION_EXHAUSTED',
        },
      )
    await this.#attempt('written', () => this.#store.save(ahead(first)))
    this.#saved = ahead(first)
    return first
  }

  /** Starts saving the incarnation returned by `current` periodically. */
  follow(current: () => number): void {
    this.#current = current
    if (!this.#closed) this.#arm()
  }

  /** Saves the final incarnation, waiting at most {@link CLOSING_SAVE_MS}. A failure is logged. */
  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#disarm?.()
    const saveLast = async (): Promise<void> => {
      await this.#saving
      if (this.#current) await this.#save(this.#current())
    }
    await new TimeLimit(this.#settings.system, CLOSING_SAVE_MS).allows(saveLast())
  }

  #arm(): void {
    this.#disarm = this.#settings.system.arm(SAVE_INTERVAL_MS, () => {
      const incarnation = this.#current?.() ?? 0
      // Never start a second write while one is in flight, as can happen on a slow disk.
      if (!this.#saving && incarnation > this.#saved - INCARNATIONS_AHEAD / 2) void this.#save(ahead(incarnation))
      this.#arm()
    })
  }

  #save(incarnation: number): Promise<void> {
    if (incarnation === this.#saved) return Promise.resolve()
    this.#saving = this.#attempt('written', () => this.#store.save(incarnation))
      .then(
        () => {
          this.#saved = incarnation
        },
        (error: unknown) => {
          this.#counters.incarnationSaveErrors++
          this.#settings.logger?.warn('the incarnation could not be saved', {
            incarnation,
            error: stringOf(error),
            code: 'HEARSAY_INCARNATION_UNSAVED',
          })
        },
      )
      .finally(() => {
        this.#saving = undefined
      })
    return this.#saving
  }

  async #attempt<T>(deed: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (error) {
      const message = `the saved incarnation cannot be ${deed}: ${messageOf(error)}`
      throw new MemberlistError('INCARNATION_STORE', message, { cause: error })
    }
  }
}

const ahead = (incarnation: number): number => Math.min(MAX_INCARNATION, incarnation + INCARNATIONS_AHEAD)
