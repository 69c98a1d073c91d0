/** The warnings of a sharded state. */
import { stackOf } from '@hearsay/runtime/internal'
import type { Settings } from './options.ts'

export function reportCallback({ log, name }: Settings, callback: string, key: string, error: unknown): void {
  const fields = { state: name, key, error: stackOf(error), code: 'HEARSAY_SHARDING_CALLBACK_FAILED' } as const
  log.warn(callback, `${callback} of a sharded state failed`, fields)
}

export function reportConflict({ log, name }: Settings, key: string, remedy: string): void {
  const fields = { state: name, key, code: 'HEARSAY_SHARDING_CONFLICT' } as const
  log.warn('conflict', `a key had two copies, and the older one was discarded; ${remedy}`, fields)
}

/** Logs the loss of a key's state. The warning is not throttled, so that the log names every key. */
export function reportLoss({ logger, name }: Settings, key: string, error: unknown): void {
  const fields = { state: name, key, error: stackOf(error), code: 'HEARSAY_SHARDING_STATE_LOST' } as const
  logger.warn('the state of a key could be neither handed over nor saved, so its unsaved changes are lost', fields)
}
