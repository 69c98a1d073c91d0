import { brandError } from '@hearsay/runtime/internal'

/** The codes of {@link MessagingError}. They do not change, so programs can branch on them. */
export type MessagingErrorCode =
  /** No live member has this name. Nothing was sent. Fix: take a name from `members()`. */
  | 'UNKNOWN_MEMBER'
  /** The member cannot be connected. Nothing was sent. Fix: if it does not come back, open its port for TCP. */
  | 'UNREACHABLE'
  /**
   * The member speaks only memberlist's protocol, as Go programs and older releases do. Fix: `send` bytes, which
   * these understand.
   */
  | 'NOT_SUPPORTED'
  /**
   * The send queue for the member is full (64 MiB), or the member has consumed no message for 30 s. Fix: await each
   * call to apply backpressure, and see `problems()` of that member.
   */
  | 'MEMBER_SLOW'
  /**
   * The member died or left before it answered or confirmed. It may have done what was asked. Fix: ask another
   * member, if twice does no harm.
   */
  | 'MEMBER_GONE'
  /**
   * The connection broke before the other side answered or acknowledged, and could not be resumed. It may have done
   * what was asked. Fix: retry if the call is idempotent. The next call connects again.
   */
  | 'CONNECTION_LOST'
  /**
   * The other member has no handler for requests of this name. Fix: compare the names. An older version of your
   * program may lack it.
   */
  | 'NO_HANDLER'
  /**
   * The handler threw. `cause` has the name, code and message of its error. Fix: see `cause`, and the log of the
   * member.
   */
  | 'HANDLER_FAILED'
  /**
   * The body does not match the schema of the request on the receiving member, so the handler did not run; or it does
   * not match the schema of the topic, so nothing was published. Fix: correct the fields that the message lists.
   */
  | 'BODY_INVALID'
  /**
   * The handler ran, but its answer does not match the schema of the request or cannot be decoded. Fix: correct the fields
   * that the message lists, or upgrade this member if the other one is newer.
   */
  | 'ANSWER_INVALID'
  /**
   * No answer came within `timeoutMs`. The member may have done what was asked. Fix: give work that takes longer a
   * longer `timeoutMs`.
   */
  | 'TIMEOUT'
  /** Too many requests wait for this member, or for its handlers to end. Fix: await some before the next. */
  | 'TOO_MANY_REQUESTS'
  /** A body or an answer has more than 20 MiB. Fix: send it in parts, or send where it can be fetched. */
  | 'TOO_LARGE'
  /** The signal aborted. The member may have done what was asked. Fix: nothing to do. */
  | 'ABORTED'
  /** This node was closed. Fix: nothing to do. */
  | 'CLOSED'
  /** An argument is wrong, or not plain data. Fix: see the message. */
  | 'INVALID_ARGUMENT'
  /** There is a handler for requests of this name already. Fix: call the function that the first `handle` returned. */
  | 'HANDLER_EXISTS'
  /**
   * The `meta` of a presence entry exceeds 4 KiB, or this member would track more than 250,000 entries or 32 MiB. Fix:
   * use smaller `meta`, untrack entries that are no longer needed, or add members.
   */
  | 'PRESENCE_LIMIT'
  /** The member has reached its limit of 500,000 subscriptions. Fix: unsubscribe from topics that are no longer used. */
  | 'TOO_MANY_SUBSCRIPTIONS'

/** A message was not confirmed, or a request was not answered. */
export class MessagingError extends Error {
  static {
    brandError(MessagingError, 'MessagingError')
  }

  readonly code: MessagingErrorCode

  constructor(code: MessagingErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'MessagingError'
    this.code = code
  }
}
