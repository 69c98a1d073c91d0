import { asSentences, brandError, type ErrorFactory } from '@hearsay/runtime/internal'

/** The codes of {@link RingStoreError}. They are stable, so programs can branch on them. */
export type RingStoreErrorCode =
  /** An option or a `kvstore` setting is invalid. Fix: see the message. */
  | 'CONFIG_INVALID'
  /**
   * The store did not answer in time, or has no leader. A write may still be applied. Fix: check its address and its
   * health.
   */
  | 'UNAVAILABLE'
  /** The TLS handshake failed. Fix: check the certificate authority, the server name and the client certificate. */
  | 'TLS_FAILED'
  /**
   * The store rejected the ACL token or the credentials, or they do not cover the key. Fix: grant access to the prefix
   * of the rings.
   */
  | 'ACCESS_DENIED'
  /**
   * The stored value is not a ring. It is never overwritten. Fix: check the key and its prefix. Remove the value only
   * if it is a damaged ring.
   */
  | 'VALUE_INVALID'
  /**
   * The key holds a different kind of ring, or the value type is not a ring type. Fix: use a separate key for each
   * ring.
   */
  | 'CODEC_MISMATCH'
  /** The store does not support this key name. Fix: see the message. */
  | 'KEY_INVALID'
  /**
   * A ring exceeds the store's value size limit, or a prefix contains too much data. Fix: use fewer tokens, or a longer
   * prefix.
   */
  | 'TOO_LARGE'
  /** Every attempt conflicted with a concurrent write. Fix: use a longer heartbeat period. */
  | 'CAS_EXHAUSTED'
  /**
   * The server rejected the request for another reason, or is not the expected kind of server. Fix: see the message.
   */
  | 'REJECTED'
  /** The store was closed. Fix: leave the rings before `close()`. */
  | 'STOPPED'

/** A ring could not be read from its store, or written to it. The message never contains a token or a password. */
export class RingStoreError extends Error {
  static {
    brandError(RingStoreError, 'RingStoreError')
  }

  readonly code: RingStoreErrorCode

  constructor(code: RingStoreErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'RingStoreError'
    this.code = code
  }
}

export const invalidOptions: ErrorFactory = (_message, problems) =>
  new RingStoreError('CONFIG_INVALID', asSentences(problems))
