/** The interface that a ring store requires from etcd or Consul: reads, compare-and-swap, and a change feed. */
import type { RingStoreError } from './errors.ts'

/** One key, or all keys that start with a prefix. */
export type Scope = { readonly key: string } | { readonly prefix: string }

export const covers = (scope: Scope, key: string): boolean =>
  'key' in scope ? scope.key === key : key.startsWith(scope.prefix)

/** The value and revision of a key at one point in time. */
export interface KeyState {
  readonly key: string
  /** The stored value, or `undefined` if the key does not exist. */
  readonly bytes: Uint8Array | undefined
  /** The revision of the last write. For a missing key, a revision at which it was missing. */
  readonly revision: number
  /** Whether the true revision may be higher, in which case this one cannot be used for compare-and-swap. */
  readonly isLowerBound?: boolean
}

/** All keys that exist in a {@link Scope} at one revision. */
export interface Snapshot {
  readonly revision: number
  readonly states: readonly KeyState[]
}

export type SwapResult =
  | { readonly isWritten: true; readonly state: KeyState }
  /** The compare-and-swap failed. `state` is the key's current value, if the server returns it. */
  | { readonly isWritten: false; readonly state?: KeyState }

export interface WatchListener {
  /** Receives the full state. `isRewound` means that the revision went backwards, as after a restore from a backup. */
  onSnapshot(snapshot: Snapshot, isRewound: boolean): void
  onChanges(states: readonly KeyState[]): void
  /** Reports whether the watch is caught up, so that the next change would be delivered without delay. */
  onLive(isLive: boolean): void
  /** Reports a failure. The watch keeps retrying. */
  onFailure(error: RingStoreError): void
}

/**
 * A client for etcd or Consul. Its calls reject with a {@link RingStoreError}, or with any error once their signal has
 * aborted.
 */
export interface Backend {
  /** The store's name in logs. Contains no secrets. */
  readonly name: string
  /** Returns data that is at least as new as every completed write. */
  read(scope: Scope, signal: AbortSignal): Promise<Snapshot>
  /** Writes unless the key has changed since `expected`. */
  swap(expected: KeyState, bytes: Uint8Array, signal: AbortSignal): Promise<SwapResult>
  /** Watches a scope until the signal aborts. Rejects if the watch fails. */
  watch(scope: Scope, listener: WatchListener, signal: AbortSignal): Promise<void>
  close(): void
}

export const stateIn = ({ states, revision }: Snapshot, key: string): KeyState =>
  states.find((state) => state.key === key) ?? { key, bytes: undefined, revision }
