/** Access to a store for `@hearsay/persistence`, which saves the deletion log apart from the values. */
import type { KvSystem, UnixMs } from '../contract/system.ts'
import type { EncodedPair, KvPair, Snapshot } from '../replication/codec.ts'
import type { DeletionLog } from '../replication/deletion-log.ts'
import type { Entry } from '../replication/entry.ts'
import type { KvMachine } from '../replication/machine.ts'
import type { Subscribers } from './subscribers.ts'

export interface SavedStore {
  readonly log: DeletionLog
  /** Missing if the store comes from an installed copy of an earlier release. */
  readonly values?: SavedValues
  /** Like `KvStore.snapshot`, but writes `logPair` instead of the deletion log. */
  snapshot(logPair: Uint8Array): Uint8Array
  /** Merges a saved log in steps. */
  mergeLog(encoded: Uint8Array): Iterable<void>
  /** Like `KvStore.restore`. */
  restore(snapshot: Snapshot): void
}

/** Access to single values, so that a save can write only those that changed. */
export interface SavedValues {
  /** Called with each key that is stored or purged, even if no event is emitted. */
  readonly keyListeners: Set<(key: string) => void>
  entry(key: string): Entry | undefined
  entries(): Iterable<Entry>
  /** Returns the restored pairs that have not been merged. Each keeps its identity until it is. */
  unmerged(): readonly KvPair[]
  /** Returns the pair of an entry, or emits `type-failed` and returns `undefined`. */
  encode(entry: Entry): EncodedPair | undefined
  wallNow(): UnixMs
}

export function savedValues(machine: KvMachine, subscribers: Subscribers, system: KvSystem): SavedValues {
  return {
    keyListeners: machine.keyListeners,
    entry: (key) => machine.entry(key),
    entries: () => machine.entries(),
    unmerged: () => machine.unmergedPairs,
    encode: (entry) => {
      try {
        return entry.encoded
      } catch (cause) {
        subscribers.note({ kind: 'type-failed', failure: { key: entry.key, codecId: entry.type.codecId, cause } })
        subscribers.flush()
        return undefined
      }
    },
    wallNow: () => system.wallNow(),
  }
}
