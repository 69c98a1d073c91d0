import { brandError } from '@hearsay/runtime/internal'

/** The codes of {@link EtcdError}. They are stable, so programs can branch on them. */
export type EtcdErrorCode =
  /** An option or an argument is invalid. Fix: see the message. */
  | 'CONFIG_INVALID'
  /**
   * No member served the call within `timeoutMs`. A write was not applied, unless it was `repeatable`. Fix: check the
   * endpoints and that the cluster has a quorum; the message has the last failure of each endpoint.
   */
  | 'UNAVAILABLE'
  /**
   * A write was sent but got no result, so it may or may not be applied. Fix: read the key, or pass `repeatable` if a
   * duplicate is harmless.
   */
  | 'OUTCOME_UNKNOWN'
  /**
   * The TLS handshake failed with every endpoint. Fix: check `ca`, `serverName`, `cert` and `key` in the `tls` option.
   */
  | 'TLS_FAILED'
  /** etcd requires a user, or rejected the credentials. Fix: check `username` and `password`. */
  | 'AUTH_FAILED'
  /** The user is not permitted to access these keys. Fix: grant the permission to one of the user's roles. */
  | 'PERMISSION_DENIED'
  /** The lease given for a key has expired or was revoked. Fix: grant a new lease. */
  | 'LEASE_NOT_FOUND'
  /**
   * The database has reached its quota, and etcd refuses writes. Fix: compact and defragment it, then run
   * `etcdctl alarm disarm`.
   */
  | 'NO_SPACE'
  /**
   * A request exceeds the server's size limit, or a response exceeds the client's. Fix: write smaller values, or read
   * fewer keys.
   */
  | 'TOO_LARGE'
  /** etcd rejected the request for another reason. Fix: see the message. */
  | 'REJECTED'
  /** The call was aborted. A write may still be applied. Fix: no action is needed. */
  | 'ABORTED'
  /** The client was closed. Fix: await all calls before `close()`. */
  | 'CLOSED'

/** A call to etcd failed. */
export class EtcdError extends Error {
  static {
    brandError(EtcdError, 'EtcdError')
  }

  readonly code: EtcdErrorCode

  constructor(code: EtcdErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'EtcdError'
    this.code = code
  }
}
