import { areIncompatible, brandError, type ErrorFactory, INCOMPATIBLE_COPY } from '@hearsay/runtime/internal'

/** What {@link RingError.code} may say. Stable: programs may branch on it. */
export type RingErrorCode =
  /** No instance has tokens. Fix: join the ring with an instance, and compare the key of the ring. */
  | 'EMPTY_RING'
  /**
   * There are fewer healthy replicas than a quorum needs. Fix: start more instances, or look why some are unhealthy.
   */
  | 'NOT_ENOUGH_REPLICAS'
  /**
   * The replication factor of the call is above that of the ring, with a strategy that cannot expand. Fix: use the
   * factor of the ring.
   */
  | 'REPLICATION_FACTOR_UNSUPPORTED'
  /** No instance has this id. Fix: take an id from the ring. */
  | 'INSTANCE_UNKNOWN'
  /** A healthy instance cannot be removed: its next heartbeat would bring it back. Fix: stop its process first. */
  | 'INSTANCE_HEALTHY'
  /** This instance has joined the ring already. Fix: call `leave` before the next `join`. */
  | 'ALREADY_JOINED'
  /** This instance has not joined the ring. Fix: call `join` first. */
  | 'NOT_JOINED'
  /** The store refused the entry of this instance in every attempt; `cause` is the last failure. Fix: see `cause`. */
  | 'JOIN_FAILED'
  /**
   * The store refused the removal of the entry, which others ignore after the heartbeat timeout; see `cause`. Fix:
   * none is needed.
   */
  | 'LEAVE_FAILED'
  /**
   * An ingester cannot change from the one state to the other; the message names both. Fix: go through the states in
   * between.
   */
  | 'STATE_CHANGE_REFUSED'
  /** A wait timed out; the message says for what. Fix: wait longer. */
  | 'WAIT_TIMED_OUT'
  /** The ring was closed. Fix: nothing to do. */
  | 'CLOSED'
  /** Options are wrong; the message names each. Fix: correct them. */
  | 'OPTION_INVALID'
  /**
   * A ring is from another version of hearsay in the same process, and the two cannot be mixed. Fix: install one version of all
   * `@hearsay` packages; `npm ls` shows who brings the other one.
   */
  | 'COPY_INCOMPATIBLE'
  /** The JSON of a ring is invalid. The message begins with the path of the first problem. Fix: correct the JSON. */
  | 'JSON_INVALID'
  /**
   * Spread-minimizing tokens need an instance id that ends in `-<number>`, and a configured zone. Fix: correct the id
   * or the zone, or use random tokens.
   */
  | 'TOKENS_IMPOSSIBLE'
  /**
   * A tokens file cannot be read; the message says where the problem is. Fix: remove the file. The instance takes new
   * tokens.
   */
  | 'TOKENS_FILE_DAMAGED'
  /** A tokens file is of another instance; the message names both. Fix: give each instance its own file. */
  | 'TOKENS_FILE_FOREIGN'
  /**
   * The result of the call is no longer needed. It is the reason of the aborted signal of that call. Fix: nothing to do.
   */
  | 'RESULT_NOT_NEEDED'
  /** The health check of a server timed out. Fix: check the server. */
  | 'HEALTH_TIMEOUT'
  /** No partition is Active. Fix: activate one, or look why none is. */
  | 'NO_ACTIVE_PARTITION'
  /** There is no such partition. Fix: take a number from the ring. */
  | 'PARTITION_UNKNOWN'
  /** A partition cannot change from its state to the one that was asked for. Fix: go through the states in between. */
  | 'PARTITION_STATE_REFUSED'
  /** The state of the partition is locked. Fix: unlock it first. */
  | 'PARTITION_LOCKED'

/** Wrong use of this package, or a lookup without a result. Never thrown because of bytes from the network. */
export class RingError extends Error {
  static {
    brandError(RingError, 'RingError')
  }

  /** Stable reason, for programs. */
  readonly code: RingErrorCode

  constructor(code: RingErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'RingError'
    this.code = code
  }
}

/** The error for wrong options. `where` says whose options they are. */
export const invalidOptions =
  (where = ''): ErrorFactory =>
  (message) =>
    new RingError('OPTION_INVALID', message + where)

/** Throws {@link RingError} COPY_INCOMPATIBLE when a ring is from a version whose rings cannot be mixed with `ours`. */
export function demandCompatible(ring: unknown, ours: object): void {
  if (areIncompatible(ring, ours))
    throw new RingError('COPY_INCOMPATIBLE', `the ring cannot be read: ${INCOMPATIBLE_COPY}`)
}
