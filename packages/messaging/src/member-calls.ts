/** The arguments and results of calls between members, as applications see them. */
import type { Message } from '@hearsay/membership'
import type { MessageHeaders } from './headers.ts'

/** A message of another member. */
export interface NodeMessage extends Message {
  /**
   * The bytes or the plain data that the member sent. Bytes may be a part of a larger buffer, as those of Node's sockets are; those of `payload`
   * are not, and take longer to make.
   */
  readonly data: unknown
}

export interface Abortable {
  /** Ends the call when it aborts. */
  readonly signal?: AbortSignal | undefined
}

/** Who got a message for all members. */
export interface BroadcastResult {
  readonly reached: readonly string[]
  /** Members that did not confirm it. They may have it all the same. */
  readonly missed: readonly string[]
  /**
   * Members that were declared dead within the last minute. Each gets the message if its process returns in time, and a `gap` event if it
   * returns later. Only present if there are any.
   */
  readonly retained?: readonly string[]
}

export interface NotifyOptions extends Abortable {
  /**
   * Gives the notification the guarantees of a broadcast: it is retained for a minute while the member is declared dead or cannot be
   * connected, and the call resolves then. If it is discarded, the member gets a `gap` event. Default false.
   */
  readonly retain?: boolean | undefined
  /** Metadata for the handler's `context.headers`. The call fails with NOT_SUPPORTED if the member's release has no headers. Default: none. */
  readonly headers?: MessageHeaders | undefined
}

/** Broadcasts of a member may have been lost on their way to this one. State that depends on them, such as a cache, has to be reloaded. */
export interface GapEvent {
  /** The sender. */
  readonly member: string
}

/** This member has learned that it had been declared dead, as happens after a long GC pause or a partition. It is a member again. */
export interface RejoinEvent {
  /** The first member from which it has learned that. */
  readonly member: string
}

/** What a handler learns beside the body of a request. */
export interface RequestContext {
  /** The member that asks. */
  readonly from: string
  /** Aborts when the answer is no longer wanted: the request was cancelled or timed out, or its member is gone. */
  readonly signal: AbortSignal
  /** The caller's headers, and those of its trace context. An object without a prototype, which is empty if there are none. */
  readonly headers: MessageHeaders
}

/** Answers requests. What it throws comes back to the caller as an error. */
export type RequestHandler<Asked = unknown> = (body: Asked, context: RequestContext) => unknown

export interface RequestOptions extends Abortable {
  /** How long to wait for the answer. Default 30 s; `Infinity` waits as long as the member lives. */
  readonly timeoutMs?: number | undefined
  /** Metadata for the handler's `context.headers`. The call fails with NOT_SUPPORTED if the member's release has no headers. Default: none. */
  readonly headers?: MessageHeaders | undefined
}
