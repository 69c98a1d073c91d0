import { areIncompatible, brandError, type ErrorFactory, INCOMPATIBLE_COPY } from '@hearsay/runtime/internal'

/** The codes of {@link RingError}. They are stable, so programs can branch on them. */
export type RingErrorCode =
  /** No instance in the ring has tokens. Fix: join the ring with at least one instance, and check the ring's key. */
  | 'EMPTY_RING'
  /** Too few replicas are healthy to form a quorum. Fix: start more instances, or find out why some are unhealthy. */
  | 'NOT_ENOUGH_REPLICAS'
  /**
   * Too many replicas failed to answer a request. The others may have handled it. Fix: see `failures`, which has the
   * error of each instance, and retry if the request is idempotent.
   */
  | 'NO_QUORUM'
  /**
   * No live hearsay member runs the instance, so it counts as a failed replica. Its process has ended, or is a Go
   * program. Fix: restart the instance, or call a Go program through its own protocol, with `doBatch`.
   */
  | 'INSTANCE_UNREACHABLE'
  /**
   * The requested replication factor exceeds the ring's, and the replication strategy does not support that. Fix: use
   * the ring's replication factor.
   */
  | 'REPLICATION_FACTOR_UNSUPPORTED'
  /** No instance has this id. Fix: use the id of an instance in the ring. */
  | 'INSTANCE_UNKNOWN'
  /**
   * A healthy instance cannot be removed, because its next heartbeat would add it again. Fix: stop its process first.
   */
  | 'INSTANCE_HEALTHY'
  /**
   * The default instance id belongs to an entry that another program may have written. Fix: set `instanceId` or
   * `-ring.instance-id` to an unused id, or to the same id if the entry is this instance's own.
   */
  | 'INSTANCE_ID_TAKEN'
  /** This instance has already joined the ring. Fix: call `leave` before joining again. */
  | 'ALREADY_JOINED'
  /** This instance has not joined the ring. Fix: call `join` first. */
  | 'NOT_JOINED'
  /**
   * Every attempt to write this instance's entry failed, or lost to an entry dated ahead of the local clock. Fix: see
   * `cause`, which is the last failure. If there is none, check the clock.
   */
  | 'JOIN_FAILED'
  /**
   * The entry could not be removed from the store; see `cause`. Fix: no action is needed, because other instances
   * ignore the entry after the heartbeat timeout.
   */
  | 'LEAVE_FAILED'
  /**
   * The instance has left the ring, but `onDrain` or `onFlush` threw, or `onLeaving` did and there is no `onFlush`. Its
   * work or data may be lost. Fix: see `cause`, which is the hook's error.
   */
  | 'HOOK_FAILED'
  /**
   * The classic lifecycler does not allow this state transition; the message names both states. Fix: go through the
   * intermediate states.
   */
  | 'STATE_CHANGE_REFUSED'
  /** A wait timed out; the message names the condition. Fix: increase the timeout. */
  | 'WAIT_TIMED_OUT'
  /**
   * A request to replicas was not sent, because a running instance could lose its entry in a crash or a
   * deploy. Fix: share one `defineRing()` between all programs, and join with `keepOnLeave: true`.
   */
  | 'INSTANCE_NOT_KEPT'
  /**
   * A request to replicas was not sent, because a running instance has another `replicationFactor` or `zoneAwareness`.
   * Fix: share one `defineRing()` between all programs. To change these settings, move the data to a second ring.
   */
  | 'SETTINGS_DIFFER'
  /**
   * A request was not sent to a replica, which has yet to answer 32 MiB of requests whose calls have settled. It counts
   * as a failed replica. Fix: find out why its handler is slow, or write less.
   */
  | 'REPLICA_SLOW'
  /**
   * A hook of `handover` threw, or the move made no progress or ran out of time. The ring is as it was before. Fix: see
   * the message, which names the instance and the hook, and try again.
   */
  | 'MOVE_FAILED'
  /**
   * A move needs instances that are stopped, unreachable or empty, and the message names them. The ring is as it was
   * before. Fix: start them, or give up their data with `ring.forget(id, { acceptLoss: true })`.
   */
  | 'MOVE_BLOCKED'
  /**
   * The ring has instances with and without `handover`, so no data can move. Fix: pass `handover` in every program
   * that joins the ring. To add or remove the hooks, move the data to a ring with another key.
   */
  | 'MOVE_UNSUPPORTED'
  /** The ring was closed. Fix: no action is needed. */
  | 'CLOSED'
  /** One or more options are invalid. Fix: correct the options named in the message. */
  | 'OPTION_INVALID'
  /**
   * A ring comes from an incompatible version of hearsay loaded in the same process. Fix: install the same version of
   * all `@hearsay` packages; `npm ls` shows which dependency requires the other one.
   */
  | 'COPY_INCOMPATIBLE'
  /** A ring's JSON form is invalid. The message starts with the path of the first problem. Fix: correct the JSON. */
  | 'JSON_INVALID'
  /**
   * Spread-minimizing tokens need an instance id that ends in `-<number>`, and a configured zone. Fix: correct the id
   * or the zone, or use random tokens.
   */
  | 'TOKENS_IMPOSSIBLE'
  /**
   * A tokens file is corrupt; the message says where. Fix: delete the file, and the instance will generate new tokens.
   */
  | 'TOKENS_FILE_DAMAGED'
  /** A tokens file belongs to another instance; the message names both. Fix: give each instance its own file. */
  | 'TOKENS_FILE_FOREIGN'
  /** The abort reason for a call whose result is no longer needed. Fix: no action is needed. */
  | 'RESULT_NOT_NEEDED'
  /** A server's health check timed out. Fix: check the server. */
  | 'HEALTH_TIMEOUT'
  /** No partition is Active. Fix: activate one, or find out why none is active. */
  | 'NO_ACTIVE_PARTITION'
  /** The partition does not exist. Fix: use the id of a partition in the ring. */
  | 'PARTITION_UNKNOWN'
  /**
   * A partition has a token scheme that this version does not know, or derived tokens and an id above the limit. Fix:
   * upgrade hearsay, or have the servers store the tokens in the ring.
   */
  | 'PARTITION_TOKENS_UNKNOWN'
  /** The partition state transition is not allowed. Fix: go through the intermediate states. */
  | 'PARTITION_STATE_REFUSED'
  /** The partition's state is locked. Fix: unlock it first. */
  | 'PARTITION_LOCKED'

/** The failure of one replica's request. */
export interface ReplicaFailure {
  /** The instance's id. */
  readonly instance: string
  readonly error: unknown
}

/** An invalid call or a failed ring operation. Data received from the network never causes this error. */
export class RingError extends Error {
  static {
    brandError(RingError, 'RingError')
  }

  /** A stable code that identifies the error. */
  readonly code: RingErrorCode
  /** With NO_QUORUM, the replicas that had failed when the quorum became impossible. */
  declare readonly failures?: readonly ReplicaFailure[]

  constructor(code: RingErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'RingError'
    this.code = code
  }
}

/** Creates an EMPTY_RING error. `key` is `undefined` for a view that was created without one. */
export const emptyRing = (key: string | undefined, lack: string): RingError =>
  new RingError(
    'EMPTY_RING',
    `the ring ${key === undefined ? '' : `${key} `}has ${lack}. Check the ring's key, and call ring.join() on a member`,
  )

/** Creates the error factory for invalid options. `where` is appended to the message to identify their owner. */
export const invalidOptions =
  (where = ''): ErrorFactory =>
  (message) =>
    new RingError('OPTION_INVALID', message + where)

/**
 * Throws {@link RingError} COPY_INCOMPATIBLE if `ring` comes from a package version that is incompatible with `ours`.
 */
export function assertCompatible(ring: unknown, ours: object): void {
  if (areIncompatible(ring, ours))
    throw new RingError('COPY_INCOMPATIBLE', `the ring cannot be read: ${INCOMPATIBLE_COPY}`)
}
