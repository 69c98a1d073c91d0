/** The warnings of a sharded state. Those about lost changes are not throttled, so that the log names every key. */
import { stackOf } from '@hearsay/runtime/internal'
import type { Settings } from './options.ts'

/** Maximum number of keys named in one warning of a sharded state. */
export const MAX_LOGGED_KEYS = 1000

export class Reports {
  readonly #settings: Settings
  readonly #possibleConflicts = new Set<string>()
  #conflictEpoch = Number.POSITIVE_INFINITY
  /** Number of copies that were discarded with unsaved changes, and not merged by `onConflict`. */
  discardedCount = 0

  constructor(settings: Settings) {
    this.#settings = settings
  }

  callback(callback: string, key: string, error: unknown): void {
    const { log, name } = this.#settings
    const fields = { state: name, key, error: stackOf(error), code: 'HEARSAY_SHARDING_CALLBACK_FAILED' } as const
    log.warn(callback, `${callback} of a sharded state failed`, fields)
  }

  conflict(key: string): void {
    const { logger, name } = this.#settings
    this.discardedCount++
    logger.warn(
      'a key was changed in two places, and one copy was discarded; merge them in onConflict, or set durable',
      {
        state: name,
        key,
        code: 'HEARSAY_SHARDING_CONFLICT',
      },
    )
  }

  possibleOverwrite(key: string): void {
    const { logger, name } = this.#settings
    logger.warn(
      "a key may overwrite another writer's changes, because its row does not show who wrote it; save in one transaction that checks a version",
      { state: name, key, code: 'HEARSAY_SHARDING_CONFLICT' },
    )
  }

  overwritten(key: string): void {
    const { logger, name } = this.#settings
    this.discardedCount++
    logger.warn(
      "a key's row has lost saved changes; unless you have edited it, a failed host has overwritten it, so make save conditional",
      { state: name, key, code: 'HEARSAY_SHARDING_CONFLICT' },
    )
  }

  /** Defers a warning until the epoch has ended, since a missing host that never returns has presumably crashed. */
  possibleConflict(key: string, epoch: number): void {
    if (this.#possibleConflicts.size < this.#settings.maxKeys) this.#possibleConflicts.add(key)
    this.#conflictEpoch = Math.min(this.#conflictEpoch, epoch)
  }

  flush(epoch: number): void {
    if (epoch <= this.#conflictEpoch) return
    const { logger, name } = this.#settings
    const message = 'another holder may have made the same change to a key, which then counts only once; set durable'
    for (const key of this.#possibleConflicts)
      logger.warn(message, { state: name, key, code: 'HEARSAY_SHARDING_SAME_CHANGE' })
    this.#possibleConflicts.clear()
    this.#conflictEpoch = Number.POSITIVE_INFINITY
  }

  loss(key: string, error: unknown): void {
    const { logger, name } = this.#settings
    const fields = { state: name, key, error: stackOf(error), code: 'HEARSAY_SHARDING_STATE_LOST' } as const
    this.discardedCount++
    logger.warn('a key was dropped without being handed over or saved, so its unsaved changes are lost', fields)
  }

  unsettled(key: string): void {
    const { logger, name } = this.#settings
    const message =
      'a key was saved and dropped, but an earlier save that failed, or one of a failed host, may overwrite its row; make save conditional'
    logger.warn(message, { state: name, key, code: 'HEARSAY_SHARDING_CALLBACK_FAILED' })
  }

  degraded(key: string, error: unknown): void {
    const { logger, name } = this.#settings
    const fields = { state: name, key, error: stackOf(error), code: 'HEARSAY_SHARDING_STATE_LOST' } as const
    logger.warn('a key is handed over without its functions, and with its class instances converted to JSON', fields)
  }

  /** Reports the changed keys with which a host without `save` stops. */
  stoppedWith(keys: readonly string[]): void {
    const { logger, name } = this.#settings
    this.discardedCount += keys.length
    for (let at = 0; at < keys.length; at += MAX_LOGGED_KEYS)
      logger.warn(
        'no other host takes over these keys, so their state ends with this process; provide save to keep it',
        {
          state: name,
          keys: keys.slice(at, at + MAX_LOGGED_KEYS).join(', '),
          code: 'HEARSAY_SHARDING_STATE_LOST',
        },
      )
  }
}
