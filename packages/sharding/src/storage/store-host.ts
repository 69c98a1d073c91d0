/** What the storage of one key needs from its host and from the key's entry. */
import type { Copy } from '../copies/copy.ts'
import type { Settings } from '../options.ts'
import type { PartitionWatch } from '../placement/partition-watch.ts'
import type { Rivals } from '../placement/rivals.ts'
import type { Reports } from '../reports.ts'
import type { Stamps } from './stamps.ts'

export interface StoreHost {
  readonly settings: Settings
  readonly reports: Reports
  readonly partitions: PartitionWatch
  readonly rivals: Rivals
  readonly stamps: Stamps
  /** The objects whose latest save has failed. A `load` with a cache may return one. */
  readonly unsavedStates: WeakSet<object>
  readonly checkpoints: { saveMs: number }
  readonly isDraining: boolean
  /** When the latest successful save of any key started, which shows that the database worked after that time. */
  savedAtMs: number
  refusedAtMs: number
  /** Whether a save leaves a row that differs from the state, so that it has to be read. Unknown before the first. */
  readsBack: boolean | undefined
  /** Whether a row that was read back had other values than its save, for example rounded ones. */
  altersValues: boolean
  /** Whether a key has been saved twice with no load between, which rules out an ETag that only `load` renews. */
  savesWithoutLoad: boolean
  /** Until when a durable save with an unknown outcome may commit, and so outdate a copy that was loaded meanwhile. */
  unsettledUntilMs: number
}

export interface StoreEntry {
  readonly key: string
  /** Runs a callback of the application, within `methodTimeoutMs`. `edited` keeps its row version. */
  callBack<T>(callback: () => T | PromiseLike<T>, edited?: Copy): Promise<T>
}
