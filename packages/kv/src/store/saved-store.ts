/** Access to a store for `@hearsay/persistence`, which saves the deletion log apart from the values. */
import { asUnixMs, type KvSystem, type UnixMs } from '../contract/system.ts'
import { type EncodedPair, encodePair, type KvPair, type Snapshot, STEP_BYTES } from '../replication/codec.ts'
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
  /** Returns a counter that increases whenever the restored pairs that have not been merged change. */
  unmergedRevision(): number
  /** Captures the pairs of a snapshot, without the deletion log. */
  captureAll(): CapturedValues
  /** Captures one pair for each key. That of a key which a snapshot would omit satisfies {@link isRemoval}. */
  capture(keys: Iterable<string>): CapturedValues
}

/** Values as of one moment. Entries are immutable, so later changes to the store do not affect them. */
export interface CapturedValues {
  readonly takenAt: UnixMs
  /** Encodes the pairs in steps. A value that cannot be encoded is reported as a `type-failed` event. */
  encode(): Generator<unknown, EncodedPair[]>
}

/** Whether a captured pair stands for an absent key. No value type has an empty codec id. */
export const isRemoval = ({ codecId }: KvPair): boolean => codecId === ''

const removalOf = (key: string): Uint8Array =>
  encodePair({ key, codecId: '', value: new Uint8Array(0), deleted: false, updateTimeMs: asUnixMs(0) })

export function savedValues(machine: KvMachine, subscribers: Subscribers, system: KvSystem): SavedValues {
  function encodeEntry(entry: Entry): EncodedPair | undefined {
    try {
      return entry.encoded
    } catch (cause) {
      subscribers.note({ kind: 'type-failed', failure: { key: entry.key, codecId: entry.type.codecId, cause } })
      subscribers.flush()
      return undefined
    }
  }
  return {
    keyListeners: machine.keyListeners,
    unmergedRevision: () => machine.unmerged.revision,
    captureAll() {
      const entries = [...machine.entries()]
      const unmerged = machine.unmerged.all
      return {
        takenAt: system.wallNow(),
        *encode() {
          const pairs = yield* encodeEach(entries, encodeEntry, (entry) => entry)
          return pairs.concat(yield* encodeEach(unmerged, encodePair, () => undefined))
        },
      }
    },
    capture(keys) {
      const found = Array.from(keys, (key) => ({ key, entry: machine.entry(key) }))
      return {
        takenAt: system.wallNow(),
        encode: () =>
          encodeEach(
            found,
            ({ key, entry }) => (entry && encodeEntry(entry)) ?? removalOf(key),
            ({ entry }) => entry,
          ),
      }
    },
  }
}

/** Encodes items, and yields after every {@link STEP_BYTES} and within large entries. */
function* encodeEach<Item>(
  items: readonly Item[],
  encode: (item: Item) => EncodedPair | undefined,
  entryOf: (item: Item) => Entry | undefined,
): Generator<unknown, EncodedPair[]> {
  const pairs: EncodedPair[] = []
  let stepBytes = 0
  for (const item of items) {
    const entry = entryOf(item)
    if (entry && entry.sentBytes >= STEP_BYTES) yield* entry.encodeInSteps()
    const pair = encode(item)
    if (pair === undefined) continue
    pairs.push(pair)
    stepBytes += pair.length
    if (stepBytes < STEP_BYTES) continue
    stepBytes = 0
    yield
  }
  return pairs
}
