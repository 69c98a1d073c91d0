import { brandError } from '@hearsay/runtime/internal'

/** Stable codes of {@link MessagingError}. */
export type MessagingErrorCode =
  /**
   * No live member has this name, or it is leaving. The call was not handled. Fix: choose a member whose `status` is
   * `alive`.
   */
  | 'UNKNOWN_MEMBER'
  /**
   * No connection to the member could be opened. Nothing was sent. Fix: if it persists, allow TCP traffic to the
   * member's port.
   */
  | 'UNREACHABLE'
  /**
   * The member does not support this kind of call, for example because it is a Go program. Fix: use `send` with bytes,
   * or upgrade the member if it runs hearsay.
   */
  | 'NOT_SUPPORTED'
  /**
   * The send queue for the member or the queue of a topic listener is full (64 MiB), or the member has consumed no
   * message for 30 s. After `publish`, `missed` names the members. Fix: await each call to apply backpressure, and see
   * `problems()` of that member.
   */
  | 'MEMBER_SLOW'
  /**
   * The member died or left before it answered or acknowledged. It may have processed the call. Fix: retry on another
   * member if the call is idempotent.
   */
  | 'MEMBER_GONE'
  /**
   * The connection broke before the member answered or acknowledged, and could not be resumed. The member may have
   * processed the call. Fix: retry if the call is idempotent. The next call reconnects.
   */
  | 'CONNECTION_LOST'
  /**
   * The member has no handler for this request name. Fix: check the name, and whether the member runs an older version
   * of your program.
   */
  | 'NO_HANDLER'
  /**
   * Until `ring.request` timed out, the member that the caller sees as the key's owner did not own it in its own view.
   * The handler did not run. Fix: retry. If it persists, check the members' clocks and their access to the ring's
   * store.
   */
  | 'NOT_OWNER'
  /** The handler threw. `cause` has the name, code and message of its error. Fix: see `cause` and the member's log. */
  | 'HANDLER_FAILED'
  /**
   * The body does not match the schema of the request on the receiving member, so the handler did not run; or it does
   * not match the schema of the topic, so nothing was published. Fix: correct the fields that the message lists.
   */
  | 'BODY_INVALID'
  /**
   * The handler ran, but its answer does not match the schema of the request or cannot be decoded. Fix: correct the
   * fields that the message lists, or upgrade this member if the other one is newer.
   */
  | 'ANSWER_INVALID'
  /**
   * No answer arrived within `timeoutMs`. The member may have processed the request. Fix: increase `timeoutMs` for slow
   * handlers.
   */
  | 'TIMEOUT'
  /**
   * Too many requests to the member are in flight, or its handler has too many unfinished calls. Fix: await some
   * requests before sending more.
   */
  | 'TOO_MANY_REQUESTS'
  /**
   * This member has opened 8,192 streams that are still open, or the other one has accepted as many that are open or
   * being handled. Fix: end or destroy each stream on both sides, see `problems()` of that member, or add members.
   */
  | 'TOO_MANY_STREAMS'
  /**
   * The other end was destroyed before the stream was complete. `cause` has the code and message of its error, such as
   * that of its handler. Fix: see `cause`, and repeat the whole transfer if that is safe.
   */
  | 'STREAM_CLOSED'
  /**
   * A body or answer exceeds 20 MiB, or the headers exceed their limits. Fix: split the data, or send a reference to
   * it.
   */
  | 'TOO_LARGE'
  /** The call was aborted. The member may have processed it. Fix: no action is needed. */
  | 'ABORTED'
  /** This node is closed. Fix: no action is needed. */
  | 'CLOSED'
  /** An argument is invalid or is not plain data. Fix: correct the argument named in the message. */
  | 'INVALID_ARGUMENT'
  /** This request name already has a handler. Fix: remove it first by calling the function that `handle` returned. */
  | 'HANDLER_EXISTS'
  /**
   * The `meta` of a presence entry exceeds 4 KiB, or this member would track more than 250,000 entries or 32 MiB. Fix:
   * use smaller `meta`, untrack entries that are no longer needed, or add members.
   */
  | 'PRESENCE_LIMIT'
  /**
   * The member has reached its limit of 500,000 subscriptions. Fix: unsubscribe from topics that are no longer used.
   */
  | 'TOO_MANY_SUBSCRIPTIONS'

/** An error from a message, request, topic or presence call, with a stable `code`. */
export class MessagingError extends Error {
  static {
    brandError(MessagingError, 'MessagingError')
  }

  readonly code: MessagingErrorCode
  /** If `publish` rejects with MEMBER_SLOW, the members on which a listener may have missed the message. */
  declare readonly missed?: readonly string[]

  constructor(code: MessagingErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'MessagingError'
    this.code = code
  }
}

export const invalidArgument = (message: string): MessagingError => new MessagingError('INVALID_ARGUMENT', message)

/** Whether a system request failed because the member is a Go program, or does not run that service. */
export const isUnsupported = ({ code }: MessagingError): boolean => code === 'NOT_SUPPORTED' || code === 'NO_HANDLER'
