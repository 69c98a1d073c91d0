/** The events that store invariants observe. */
import type { Contents, Mark, Reading, Removal } from './reading.ts'

/** One store, in one process of one member. */
export interface StoreView {
  readonly member: string
  /** Number of times that the member has restarted. */
  readonly life: number
  /** The writer id that the store uses in counters. */
  readonly writer: string
  /** Whether the process is running, not stalled, and a regular cluster member. */
  readonly isUp: boolean
  /** The process's monotonic clock. */
  readonly clockMs: number
  /** Whether some member has to get the changes of this store by gossip. */
  isGossiping(): boolean
  keys(): readonly string[]
  read(key: string): Reading | undefined
  depths(): Depths
}

/** The queue depths of a store. */
export interface Depths {
  /** Number of changes queued for gossip. */
  readonly local: number
  readonly relayed: number
  readonly queuedBytes: number
  /** Number of key-value pairs queued for merging. */
  readonly inboxPairs: number
  readonly inboxBytes: number
}

/** An edit that a store has made. */
export interface Edit {
  readonly store: StoreView
  readonly key: string
  /** The contents that the writer saw before the edit. */
  readonly seen: Contents
  /** The delta that the edit produced. */
  readonly change: Contents
  /** The entry names that the edit was meant to write or remove. */
  readonly names: ReadonlySet<string>
  readonly removes: boolean
}

/** A change of a key's value in one store. */
export interface Change {
  readonly store: StoreView
  readonly key: string
  readonly origin: 'local' | 'remote' | 'expiry' | 'snapshot'
  readonly change: Contents
  readonly reading: Reading
}

/** A change that a store has queued for gossip. */
export interface Queued {
  readonly store: StoreView
  readonly key: string
  readonly version: number
  readonly class: 'local' | 'relayed'
  /** The entry names that a newer change must cover to supersede this one. */
  readonly names: readonly string[]
}

/** A successful result of `whenPropagated`. */
export interface Confirmation {
  readonly store: StoreView
  readonly key: string
  readonly fraction: number
  /** The writes and removals whose propagation was awaited. `isDeletion` is set if the key's deletion was awaited. */
  readonly marks: readonly Mark[]
  readonly removals: readonly Removal[]
  readonly isDeletion: boolean
  /** Time of the key's deletion, if that was awaited. */
  readonly deletedAtMs?: number | undefined
  /** Virtual time at which the wait began. */
  readonly sinceMs: number
  /**
   * The current stores of the members reported to have the change. `isKnown`: the waiting member knows that store's
   * process.
   */
  readonly proven: readonly { readonly store: StoreView; readonly isKnown: boolean }[]
  readonly unprovenCount: number
}

/** Receives all events of a run, in order. */
export interface KvObserver {
  edited?(edit: Edit): void
  /** Called when the workload has deleted a key in a store. */
  deleted?(store: StoreView, key: string): void
  queued?(queued: Queued): void
  changed?(change: Change): void
  /** Called when a store has purged a deleted key, together with its tombstones. */
  purged?(store: StoreView, key: string): void
  confirmed?(confirmation: Confirmation): void
  /** Called periodically to inspect a store. */
  looked?(store: StoreView): void
  /** Called at the end of the run, with the stores of the running members. */
  end?(stores: readonly StoreView[]): void
}
