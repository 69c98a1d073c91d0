import { brandError } from '@hearsay/runtime/internal'

/** The codes of {@link KvError}. They are stable, so programs can branch on them. */
export type KvErrorCode =
  /** The key is empty or not a string. Fix: pass a non-empty string. */
  | 'KEY_EMPTY'
  /** The key does not exist. Fix: check the key, and check that this member has joined the cluster. */
  | 'KEY_UNKNOWN'
  /**
   * A prefix watch was not read while more than 262,144 of its keys were changed and purged. Fix: watch again and
   * reread the keys. Close watches that are no longer read.
   */
  | 'WATCH_OVERFLOW'
  /**
   * The key was recently deleted and its custom type has no `writtenAfter`, or a value of a custom type has entries
   * from before a deletion. Fix: retry after the purge, use another key, or write the entries anew.
   */
  | 'KEY_DELETED'
  /**
   * The key holds a ring that is in use, and deleting it would empty the ring on every member. Fix: skip the keys in
   * `kv.ringKeys()`, or first let the instances leave and forget those that have stopped.
   */
  | 'RING_IN_USE'
  /** The value type was not declared. Fix: add it to `types` of a `KvStore`, or to `values` of `createNode`. */
  | 'CODEC_UNKNOWN'
  /** The stored value has a different type than the one given. Fix: use the stored value's type, or another key. */
  | 'CODEC_MISMATCH'
  /**
   * A value or value type comes from an incompatible version of hearsay loaded in the same process. Fix: install the
   * same version of all `@hearsay` packages; `npm ls` shows which dependency requires the other one.
   */
  | 'COPY_INCOMPATIBLE'
  /** A value cannot be merged, encoded or decoded; see `cause`. Fix: correct the value. */
  | 'VALUE_INVALID'
  /** The stored version differs from `expectVersion`. Fix: read the value again and retry. */
  | 'PRECONDITION_FAILED'
  /** Every attempt conflicted with a concurrent write. Fix: retry later, or use a type whose writes merge. */
  | 'CAS_EXHAUSTED'
  /** The write would not change the stored value. Fix: no action is needed. */
  | 'CAS_NO_CHANGE'
  /** The update function threw an error; see `cause`. Fix: correct the function. */
  | 'CAS_FAILED'
  /**
   * The snapshot is corrupt, or is not a store snapshot. Fix: restore another snapshot, or let the other members
   * replicate the values.
   */
  | 'SNAPSHOT_DAMAGED'
  /**
   * The store has reached its key limit or its size limit; the message says which. Fix: write short-lived data with
   * `ttlMs`, delete keys, or keep large values elsewhere.
   */
  | 'STORE_FULL'
  /**
   * The wait for propagation was aborted, or nobody has the change and every peer refuses connections. The change keeps
   * replicating, and `reached` lists the members that have it. Fix: wait longer, or for fewer members; check the peers.
   */
  | 'NOT_PROPAGATED'
  /**
   * The member has left or its `DataDir` has closed, but its writes are neither saved nor confirmed by another member, so they may be lost. The
   * message says why. Fix: repeat the writes on a member that has joined; check the seeds, the label and the keys;
   * allow `leave()` more time; or use a `dataDir` that is writable and has free space.
   */
  | 'WRITES_UNCONFIRMED'
  /**
   * `snapshot()` was called on a member that has not received the store from its seeds. Fix: check the seeds and set
   * `requireJoin`, or pass `{ local: true }` to get only what this member has.
   */
  | 'NOT_JOINED'
  /**
   * The store is not attached to a membership layer that lists the members. Fix: call `replicate` and start the
   * `Memberlist`, or enable `kvTraffic` of `createNode`.
   */
  | 'NO_HOST'
  /** The store was closed. Fix: no action is needed. */
  | 'STOPPED'
  /** An option is invalid. Fix: correct the option named in the message. */
  | 'OPTION_INVALID'

export interface KvErrorOptions extends ErrorOptions {
  readonly reached?: Propagation | undefined
}

/** An invalid call or a failed write. Data received from the network never causes this error. */
export class KvError extends Error {
  static {
    brandError(KvError, 'KvError')
  }

  /** A stable code that identifies the error. */
  readonly code: KvErrorCode
  /** For NOT_PROPAGATED: which members have confirmed the change. */
  readonly reached: Propagation | undefined

  /** `message` is human-readable, and `options.cause` is the underlying error. */
  constructor(code: KvErrorCode, message: string, options: KvErrorOptions = {}) {
    super(message, options)
    this.name = 'KvError'
    this.code = code
    this.reached = options.reached
  }
}

/** How far a value has propagated. */
export interface Propagation {
  /** Members confirmed to have the value or a newer one. A Go member confirms a deletion by lacking the key. */
  readonly proven: readonly string[]
  /** The remaining alive or suspect members. */
  readonly unproven: readonly string[]
}
