/** The interface of a lease store. The store decides who holds a lease, so it needs consensus or a single primary. */

/** A snapshot of a lease in its store. */
export interface LeaseState {
  /** The current holder, or `undefined` if the lease is free. */
  readonly holder: string | undefined
  /** The holder's fencing token, greater than that of every previous holder. 0 if the lease has never been held. */
  readonly fence: number
  /** Time until others may acquire the lease unless it is renewed. 0 if the lease is free. */
  readonly expiresInMs: number
  /**
   * The lease has already expired according to other machines' clocks, which may be wrong. The holder is probably dead,
   * so even a caller that does not want to wait for a holder waits for `expiresInMs`.
   */
  readonly isOverdue?: boolean
  /**
   * The store has just started and may have lost track of a holder, so it grants the lease to no one for `expiresInMs`.
   */
  readonly isStarting?: boolean
}

/** Fields common to all requests to a store. */
export interface ReadRequest {
  /** The name of the lease. */
  readonly lease: string
  /** Aborts when the caller no longer needs the response. A request that was already sent may still take effect. */
  readonly signal: AbortSignal
}

/** A request to release a lease. */
export interface ReleaseRequest extends ReadRequest {
  /** Identifies the requester. Every acquisition uses a distinct holder, even within one process. */
  readonly holder: string
}

/** A request to acquire a lease. */
export interface AcquireRequest extends ReleaseRequest {
  /** Duration of the lease, measured from the moment the store grants it. */
  readonly durationMs: number
}

/** A request to extend a lease. */
export interface RenewRequest extends AcquireRequest {
  /** The fencing token that was issued with the lease. */
  readonly fence: number
}

/** Maximum size of a lease's record, in bytes. @limit */
export const MAX_RECORD_BYTES = 1024

/** Replaces the record of a lease if it still has the expected value. */
export interface SwapRecordRequest extends ReadRequest {
  /** The value that the caller last read, or `undefined` if no record exists yet. */
  readonly expected: string | undefined
  /** The new value: printable ASCII, not empty, and at most {@link MAX_RECORD_BYTES} long. */
  readonly value: string
}

/**
 * A storage backend for leases. It must tolerate requests that are delayed, duplicated or reordered.
 *
 * Reject with a `LeaseError` with code `STORE_UNUSABLE` when no retry can succeed, for example because of a wrong table
 * schema. A request that fails with any other error is retried.
 */
export interface LeaseStore {
  /** The name used in messages, such as `PostgreSQL`. */
  readonly name: string
  /**
   * Atomically grants the lease to `holder` unless someone else holds it, and returns the resulting state. If `holder`
   * already holds it, extends it to `durationMs` from now, with the same or a greater fencing token.
   */
  acquire(request: AcquireRequest): Promise<LeaseState>
  /**
   * Extends the lease if `holder` still holds it, and returns the resulting state. The fencing token does not change.
   */
  renew(request: RenewRequest): Promise<LeaseState>
  /** Releases the lease if `holder` holds it. */
  release(request: ReleaseRequest): Promise<void>
  /** Returns the current state of the lease. */
  read(request: ReadRequest): Promise<LeaseState>
  /**
   * Calls `onChange` with the initial state and after every change, including renewals. Resolves when `signal` aborts,
   * and rejects when changes can no longer be received. Omit this method if the store has no change notifications.
   */
  watch?(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void>
  /**
   * Reads the record of a lease: a small durable value that outlives every holder, in which scheduled jobs keep their
   * last tick. The read is linearizable. A store without records leaves this method and {@link swapRecord} out.
   */
  readRecord?(request: ReadRequest): Promise<string | undefined>
  /**
   * Atomic compare-and-swap of the record. Returns the record afterwards, whether it was replaced or not. The write is
   * durable when it resolves.
   */
  swapRecord?(request: SwapRecordRequest): Promise<string | undefined>
  /**
   * Removes names that have not been used for some time, except those with a record. Later fences of a removed name
   * must still be greater. Called in the background after the first release. Returns the milliseconds until the next
   * call, or `Infinity` for none.
   */
  removeUnused?(signal: AbortSignal): Promise<number>
  /** Returns why this store cannot use the lease name, or `undefined` if the name is valid. */
  problemOf?(lease: string): string | undefined
}
