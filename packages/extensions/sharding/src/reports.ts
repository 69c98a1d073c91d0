/** The warnings of a sharded state. Those about lost changes are not throttled, so that the log names every key. */
import type { ProblemFields } from '@hearsay/runtime'
import { stackOf } from '@hearsay/runtime/internal'
import type { Settings } from './options.ts'

/** Maximum number of keys named in one warning of a sharded state. */
export const MAX_LOGGED_KEYS = 1000

export class Reports {
  readonly #settings: Settings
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
    this.discardedCount++
    const message =
      'a key was changed in two places, and one copy was discarded; merge them in onConflict, or provide save'
    this.#warn(message, { key, code: 'HEARSAY_SHARDING_CONFLICT' })
  }

  loss(key: string, error: unknown): void {
    this.discardedCount++
    const message = 'a key was dropped without being handed over or saved, so its unsaved changes are lost'
    this.#warn(message, { key, error: stackOf(error), code: 'HEARSAY_SHARDING_STATE_LOST' })
  }

  degraded(key: string, error: unknown): void {
    const message = 'a key is handed over without its functions, and with its class instances converted to JSON'
    this.#warn(message, { key, error: stackOf(error), code: 'HEARSAY_SHARDING_STATE_LOST' })
  }

  /** Reports the changed keys that are lost when a host without `save` stops. */
  stoppedWith(keys: readonly string[]): void {
    this.discardedCount += keys.length
    const message =
      'no other host takes over these keys, so their state ends with this process; provide save to keep it'
    for (let at = 0; at < keys.length; at += MAX_LOGGED_KEYS)
      this.#warn(message, {
        keys: keys.slice(at, at + MAX_LOGGED_KEYS).join(', '),
        code: 'HEARSAY_SHARDING_STATE_LOST',
      })
  }

  #warn(message: string, fields: ProblemFields): void {
    const { logger, name } = this.#settings
    logger.warn(message, { state: name, ...fields })
  }
}
