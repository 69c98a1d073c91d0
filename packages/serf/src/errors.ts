import { brandError } from '@hearsay/runtime/internal'

/** Stable codes of {@link SerfError}. */
export type SerfErrorCode =
  /** A tag is not a string, or all tags together have more than 512 bytes. Fix: correct or shorten the tags. */
  | 'TAGS_INVALID'
  /** A user event has no name, or too many bytes; the message has the limit. Fix: name it, or send less. */
  | 'EVENT_INVALID'
  /** An answer to a query has more bytes than can be sent. Fix: answer with less. */
  | 'RESPONSE_TOO_LARGE'
  /** The events are not connected with a member yet. Fix: give `delegate()` to a `Memberlist` first. */
  | 'NO_HOST'

/** The caller passed something wrong. Never thrown because of received bytes. */
export class SerfError extends Error {
  static {
    brandError(SerfError, 'SerfError')
  }

  readonly code: SerfErrorCode

  constructor(code: SerfErrorCode, message: string) {
    super(message)
    this.name = 'SerfError'
    this.code = code
  }
}
