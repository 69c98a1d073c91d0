/** The arguments and results of calls between members, as applications see them. */
import type { Message } from '@hearsay/membership'
import type { MessageHeaders } from '../wire/headers.ts'

/** A message received from another member. */
export interface NodeMessage extends Message {
  /**
   * The bytes or plain data that the member sent. Bytes may be a view into a larger buffer, as with Node.js sockets.
   * `payload` has its own buffer, at the cost of a copy.
   */
  readonly data: unknown
}

export interface Abortable {
  /** Aborts the call. */
  readonly signal?: AbortSignal | undefined
}

/** The delivery result of a broadcast to all members. */
export interface BroadcastResult {
  /** Members that acknowledged the message. A Go member cannot, and counts once the message has been written. */
  readonly reached: readonly string[]
  /** Members that did not acknowledge the message. They may still have received it. */
  readonly missed: readonly string[]
  /**
   * Members that were declared dead within the last minute. Each receives the message if its process returns in time,
   * or a `gap` event if it returns later. Present only if there are such members.
   */
  readonly retained?: readonly string[]
}

export interface NotifyOptions extends Abortable {
  /**
   * Gives the notification the delivery guarantees of a broadcast. While the member is declared dead or unreachable,
   * the call resolves and the notification is retained for a minute. If it is then discarded, the member receives a
   * `gap` event. Default false.
   */
  readonly retain?: boolean | undefined
  /**
   * Metadata for the handler's `context.headers`. Default: none.
   */
  readonly headers?: MessageHeaders | undefined
}

/** Broadcasts from a member may have been lost. Reload any state that depends on them, such as a cache. */
export interface GapEvent {
  /** The sender, or a Go member through which an unknown sender may have come and gone. */
  readonly member: string
}

/** This member was declared dead, for example after a long GC pause or a partition, and has rejoined the cluster. */
export interface RejoinEvent {
  /** The first member that reported this one as dead. */
  readonly member: string
}

/** The second argument of a request handler. */
export interface RequestContext {
  /** The name of the calling member. */
  readonly from: string
  /** Aborts when the answer is no longer needed: the request was aborted or timed out, or the caller died or left. */
  readonly signal: AbortSignal
  /**
   * The caller's headers, including its trace context. Always set by hearsay, and optional only so that tests can build
   * a context without it.
   */
  readonly headers?: MessageHeaders
  /** The id of the ring instance that the request is for. Set only by a ring's `quorum`, `batch` and `all`. */
  readonly instance?: string | undefined
}

/** The second argument of a handler that is registered through `rpc()`. */
export interface HandlerContext extends RequestContext {
  /**
   * The caller's headers, including its trace context. The object has no prototype, and is empty if there are no
   * headers.
   */
  readonly headers: MessageHeaders
}

/** Handles a request and returns the answer. If it throws, the caller's request rejects with the error as `cause`. */
export type RequestHandler<Asked = unknown> = (body: Asked, context: RequestContext) => unknown

export interface RequestOptions extends Abortable {
  /** How long to wait for the answer. Default 30 s; `Infinity` waits until the member dies or leaves. */
  readonly timeoutMs?: number | undefined
  /**
   * Metadata for the handler's `context.headers`. Default: none.
   */
  readonly headers?: MessageHeaders | undefined
}
