import { brandError } from '@hearsay/runtime/internal'

/** Stable codes of {@link MemberlistError}. */
export type MemberlistErrorCode =
  /** The member was not started. Fix: await `start()` first. */
  | 'NOT_STARTED'
  /**
   * `start`, or `receive` of a stream, was called twice, or `use` after `start`. Fix: call each once, and `use`
   * first.
   */
  | 'ALREADY_STARTED'
  /** This member was closed. Fix: create another one. */
  | 'CLOSED'
  /** This member has left the cluster. Fix: call `rejoin` first. */
  | 'LEFT'
  /** `rejoin` was called for a member that has not left. Fix: nothing to do. */
  | 'NOT_LEFT'
  /** The signal aborted the call. Fix: nothing to do. */
  | 'ABORTED'
  /** An argument that no call could use; the message names it. Fix: correct the argument. */
  | 'INVALID_ARGUMENT'
  /** The metadata have more than 512 bytes. Fix: put large state into the store. */
  | 'META_TOO_LONG'
  /**
   * The incarnation is the highest possible, so that others would not believe the change. Fix: give the member
   * another name.
   */
  | 'INCARNATION_EXHAUSTED'
  /** No live member has this name. Fix: take a name from `members()`. */
  | 'UNKNOWN_MEMBER'
  /**
   * A message is larger than what can be sent in this way; the message of the error has the limit. Fix: send less, or
   * with `reliable: true`.
   */
  | 'TOO_LARGE'
  /** An empty message is not delivered on a stream. Fix: send at least one byte. */
  | 'EMPTY'
  /**
   * The message could not be delivered; the `cause` or the message says why. Fix: try again when the member can be
   * reached.
   */
  | 'SEND_FAILED'
  /** The member did not answer a ping. Fix: try again: packets get lost. */
  | 'NO_ANSWER'
  /** No stream to the member could be opened, or it did not answer on it. Fix: open its port for TCP. */
  | 'CONNECT_FAILED'
  /** The incarnation store could be neither read nor written; its error is the `cause`. Fix: correct the store. */
  | 'INCARNATION_STORE'

/** A local failure of a `Memberlist`. */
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

export const aborted = (): MemberlistError => new MemberlistError('ABORTED', 'the operation was called off')
export const closed = (): MemberlistError => new MemberlistError('CLOSED', 'this member was closed')
export const notStarted = (): MemberlistError => new MemberlistError('NOT_STARTED', 'call start() first')
