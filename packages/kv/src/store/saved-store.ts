/** Access to a store for `@hearsay/persistence`, which saves the deletion log apart from the values. */
import type { Snapshot } from '../replication/codec.ts'
import type { DeletionLog } from '../replication/deletion-log.ts'

export interface SavedStore {
  readonly log: DeletionLog
  /** Like `KvStore.snapshot`, but writes `logPair` instead of the deletion log. */
  snapshot(logPair: Uint8Array): Uint8Array
  /** Merges a saved log in steps. */
  mergeLog(encoded: Uint8Array): Iterable<void>
  /** Like `KvStore.restore`. */
  restore(snapshot: Snapshot): void
}
