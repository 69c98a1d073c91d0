/** The callbacks through which the sender of a frame receives its result. */
import type { MessagingError } from '../errors.ts'

/** Receives the result of sending a frame: an acknowledgement or an error. */
export interface Call {
  /** The request name, if the call is a request. */
  readonly name?: string
  /** Whether the call is an application message or notification. Failures of those are counted in the metrics. */
  readonly isMessage?: boolean
  /** If set, later messages may be batched into this call, and their senders receive this promise. */
  readonly promise?: Promise<void>
  /** The number of messages batched into this call. */
  count?: number
  resolve(): void
  reject(error: MessagingError): void
}

/** Receives the result of a broadcast for one member. */
export interface RetainedCall extends Call {
  /** Called when the member cannot acknowledge the broadcast now. It stays queued until the member returns. */
  retained(): void
  /**
   * Called if sending fails after {@link retained} has already released the caller because the member was unresponsive.
   */
  failedLater?(error: MessagingError): void
}
