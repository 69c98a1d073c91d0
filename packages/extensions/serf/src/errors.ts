import { brandError } from '@hearsay/runtime/internal'

/** Stable codes of {@link SerfError}. */
export type SerfErrorCode =
  /** A tag value is not a string, or the encoded tags exceed 512 bytes. Fix: correct or shorten the tags. */
  | 'TAGS_INVALID'
  /**
   * A user event has no name, has an unknown option or exceeds the size limit given in the message, or the payload of
   * an event or a response is not bytes. Fix: correct what the message names.
   */
  | 'EVENT_INVALID'
  /** A query response exceeds the size limit. Fix: send a smaller response. */
  | 'RESPONSE_TOO_LARGE'
  /** The `Serf` instance is not attached to a member yet. Fix: pass `delegate()` to `Memberlist.use` first. */
  | 'NO_HOST'

/** An invalid call to the Serf API. Never thrown because of received data. */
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
