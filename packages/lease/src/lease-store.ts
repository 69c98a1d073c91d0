/** Where leases are kept. The store decides who has a lease: it needs consensus, or a single primary. */

/** A lease, as its store has it at one moment. */
export interface LeaseState {
  /** Who has it; `undefined`: nobody. */
  readonly holder: string | undefined
  /** The fencing number of the holder: greater than that of every holder before. 0: there was none yet. */
  readonly fence: number
  /** After this time others may take the lease, if it is not renewed. 0 when nobody has it. */
  readonly expiresInMs: number
  /**
   * By the clocks of others the lease has ended already, and one of them may be wrong. Whoever does not want to wait for a holder waits until
   * `expiresInMs` have passed, since this one is probably gone.
   */
  readonly isOverdue?: boolean
  /** The store has just started and may have forgotten a holder, so it grants the lease to nobody until `expiresInMs` have passed. */
  readonly isStarting?: boolean
}

/** What a request to a store is about. */
export interface ReadRequest {
  /** The name of the lease. */
  readonly lease: string
  /** Aborts when nobody waits for the answer any more. What was sent may still arrive. */
  readonly signal: AbortSignal
}

/** Gives a lease back. */
export interface ReleaseRequest extends ReadRequest {
  /** Who asks. Each attempt to get a lease has a holder of its own, also within one process. */
  readonly holder: string
}

/** Asks for a lease. */
export interface AcquireRequest extends ReleaseRequest {
  /** The holder has the lease for so long, from the moment at which the store decides. */
  readonly durationMs: number
}

/** Asks for more time. */
export interface RenewRequest extends AcquireRequest {
  /** The number that came with the lease. */
  readonly fence: number
}

/** Maximum size of a record, in bytes of UTF-8. */
export const MAX_RECORD_BYTES = 1024

/** Replaces the record of a lease if it still has the expected value. */
export interface SwapRecordRequest extends ReadRequest {
  /** The value that the caller last read. `undefined`: no record exists yet. */
  readonly expected: string | undefined
  /** The new value: printable ASCII, not empty, and at most {@link MAX_RECORD_BYTES} long. */
  readonly value: string
}

/**
 * A store of leases. Requests may arrive late, twice, or after a newer one of the same holder. A store rejects with a `LeaseError` of the code
 * `STORE_UNUSABLE` when no later attempt can succeed, as with a table of another shape; after any other error the request is tried again.
 */
export interface LeaseStore {
  /** For messages: `PostgreSQL`. */
  readonly name: string
  /**
   * Gives the lease to the holder if nobody else has it, in one atomic step, and returns who has it then. A holder that has it already keeps it for
   * `durationMs` from now, with the same fence or a greater one.
   */
  acquire(request: AcquireRequest): Promise<LeaseState>
  /** Extends the lease if the holder still has it, and returns who has it then. The fence stays as it is. */
  renew(request: RenewRequest): Promise<LeaseState>
  /** Gives the lease back if the holder has it. */
  release(request: ReleaseRequest): Promise<void>
  /** Who has the lease. */
  read(request: ReadRequest): Promise<LeaseState>
  /**
   * Calls back with the state of a lease when it begins to listen, and after each change, renewals included. Resolves when `signal` aborts, and
   * rejects when changes cannot be heard any more. A store that cannot tell of changes leaves this method out.
   */
  watch?(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void>
  /**
   * Reads the record of a lease: a small durable value that outlives every holder, in which scheduled jobs keep their last tick. The read is
   * linearizable. A store without records leaves this method and {@link swapRecord} out.
   */
  readRecord?(request: ReadRequest): Promise<string | undefined>
  /** Atomic compare-and-swap of the record. Returns the record afterwards, whether it was replaced or not. The write is durable when it resolves. */
  swapRecord?(request: SwapRecordRequest): Promise<string | undefined>
  /**
   * Removes names that have not been used for some time, except those with a record. Later fences of a removed name must still be greater. Called in
   * the background after the first release. Returns the milliseconds until the next call, or `Infinity` for none.
   */
  removeUnused?(signal: AbortSignal): Promise<number>
  /** Why this store cannot have a lease of this name; `undefined`: it can. */
  problemOf?(lease: string): string | undefined
}
