import { brandError } from '@hearsay/runtime/internal'
import type { Propagation } from './propagation.ts'

/** The codes of {@link KvError}. They do not change, so programs can branch on them. */
export type KvErrorCode =
  /** A key is not a string with at least one character. Fix: correct the key. */
  | 'KEY_EMPTY'
  /** Not thrown by this version, which replaces half a surrogate pair in a key by U+FFFD. Fix: nothing to do. */
  | 'KEY_INVALID'
  /** Nothing is stored under the key. Fix: check the key, and whether this member has joined. */
  | 'KEY_UNKNOWN'
  /**
   * The key was deleted a short time ago, and its type accepts no writes until that is forgotten
   * (`refusesDeletedKeys`). Fix: write later, or under another key.
   */
  | 'KEY_DELETED'
  /** The value type was not declared. Fix: add it to the option `values`. */
  | 'CODEC_UNKNOWN'
  /**
   * The key holds a value of another type than the one given. Fix: use the type of the stored value, or another key.
   */
  | 'CODEC_MISMATCH'
  /**
   * A value or its type is from another version of hearsay in the same process, and the two cannot be mixed. Fix: install one version of all
   * `@hearsay` packages; `npm ls` shows who brings the other one.
   */
  | 'COPY_INCOMPATIBLE'
  /** A value cannot be merged, encoded or decoded; see `cause`. Fix: correct the value. */
  | 'VALUE_INVALID'
  /** The stored version is not the expected one. Fix: read the value again, and decide again. */
  | 'PRECONDITION_FAILED'
  /** Another writer was faster in each attempt. Fix: try again later, or use a type whose writes merge. */
  | 'CAS_EXHAUSTED'
  /** The new value changes nothing. Fix: nothing to do. */
  | 'CAS_NO_CHANGE'
  /** The function that returns the new value threw; see `cause`. Fix: correct the function. */
  | 'CAS_FAILED'
  /** The bytes are not a snapshot of a store. Fix: restore another snapshot. Other members have the values, too. */
  | 'SNAPSHOT_DAMAGED'
  /**
   * The store has its maximum number of keys, or of bytes; the message says which. Fix: write short-lived data with
   * `ttlMs`, delete keys, or keep large values elsewhere.
   */
  | 'STORE_FULL'
  /**
   * The wait for propagation ended early. `reached` says who has the change, which still travels. Fix: wait longer,
   * or for fewer members.
   */
  | 'NOT_PROPAGATED'
  /**
   * The store is not used by a membership that knows the members. Fix: give `store.delegate()` to a `Memberlist`, or
   * use `createNode`.
   */
  | 'NO_HOST'
  /** The store was closed. Fix: nothing to do. */
  | 'STOPPED'
  /** An option is out of range. Fix: see the message. */
  | 'OPTION_INVALID'

export interface KvErrorOptions extends ErrorOptions {
  readonly reached?: Propagation | undefined
}

/** Local misuse, or a write that could not be done. Never thrown because of bytes from the network. */
export class KvError extends Error {
  static {
    brandError(KvError, 'KvError')
  }

  /** Stable reason, for programs. */
  readonly code: KvErrorCode
  /** Of NOT_PROPAGATED: how far it got. */
  readonly reached: Propagation | undefined

  /** `message` is for people; `options.cause` keeps what lay beneath. */
  constructor(code: KvErrorCode, message: string, options: KvErrorOptions = {}) {
    super(message, options)
    this.name = 'KvError'
    this.code = code
    this.reached = options.reached
  }
}
