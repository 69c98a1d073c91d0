import { brandError } from '@hearsay/runtime/internal'

/** Stable codes of {@link MemberlistError}. */
export type MemberlistErrorCode =
  /** The member was not started. Fix: await `start()` first. */
  | 'NOT_STARTED'
  /**
   * `start` or a stream's `receive` was called twice, or `use` was called after `start`. Fix: call each only once, and
   * call `use` before `start`.
   */
  | 'ALREADY_STARTED'
  /** This member was closed. Fix: create a new one. */
  | 'CLOSED'
  /** This member has left the cluster. Fix: call `rejoin` first. */
  | 'LEFT'
  /** `rejoin` was called on a member that has not left. Fix: no action is needed. */
  | 'NOT_LEFT'
  /** The call was aborted by its signal. Fix: no action is needed. */
  | 'ABORTED'
  /** An argument is invalid; the message names it. Fix: correct the argument. */
  | 'INVALID_ARGUMENT'
  /** The metadata exceeds 512 bytes. Fix: keep large state in the key-value store. */
  | 'META_TOO_LONG'
  /** The incarnation has reached its maximum, so peers would ignore the change. Fix: give the member another name. */
  | 'INCARNATION_EXHAUSTED'
  /** No live member has this name. Fix: choose a member whose `status` is `alive`. */
  | 'UNKNOWN_MEMBER'
  /**
   * The payload exceeds the size limit given in the error message. Fix: send a smaller payload, or use
   * `reliable: true`.
   */
  | 'TOO_LARGE'
  /** An empty message cannot be sent over a stream. Fix: send at least one byte. */
  | 'EMPTY'
  /** The message could not be sent; see `cause` or the error message. Fix: retry when the member is reachable. */
  | 'SEND_FAILED'
  /** The member did not acknowledge a ping. Fix: retry, since packets can be lost. */
  | 'NO_ANSWER'
  /** A stream to the member could not be opened, or the member did not reply on it. Fix: open its port for TCP. */
  | 'CONNECT_FAILED'
  /** Reading or writing the incarnation store failed. Fix: resolve the error in `cause`. */
  | 'INCARNATION_STORE'
  /**
   * Most seeds of `start({ join })` have another encryption key or TLS CA, or its `SeedJoiner` has `requireJoin` and
   * reached too few members. Fix: check `cause.seeds` for the reason each seed failed.
   */
  | 'JOIN_FAILED'
  /** `start({ join })` found another live member with this name. Fix: give each member a unique name, or none. */
  | 'NAME_IN_USE'

/** An error thrown by a `Memberlist` operation. */
export class MemberlistError extends Error {
  static {
    brandError(MemberlistError, 'MemberlistError')
  }

  readonly code: MemberlistErrorCode

  constructor(code: MemberlistErrorCode, message: string, options?: { readonly cause?: unknown | undefined }) {
    super(message, options)
    this.name = 'MemberlistError'
    this.code = code
  }
}

export const aborted = (): MemberlistError => new MemberlistError('ABORTED', 'the operation was aborted')
export const closed = (): MemberlistError => new MemberlistError('CLOSED', 'this member was closed')
export const notStarted = (): MemberlistError => new MemberlistError('NOT_STARTED', 'call start() first')
