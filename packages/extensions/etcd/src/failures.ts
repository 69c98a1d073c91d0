/** Classifies the failure of one attempt, which decides whether the request may be sent again. */
import { EtcdError } from './errors.ts'

export type FailureKind =
  /** The member did not process the request, so any request may be sent again. */
  | 'refused'
  /** The TLS handshake failed, so the member did not process the request. */
  | 'tls'
  /** The request may or may not have been processed. */
  | 'indeterminate'
  /** The member did not process the request because the token is missing, expired or outdated. */
  | 'token'
  /** A login was attempted, but the cluster has authentication disabled. */
  | 'auth-disabled'

/** A failure from which the client may recover by itself. It never reaches the caller. */
export class AttemptFailure extends Error {
  readonly kind: FailureKind

  constructor(kind: FailureKind, message: string) {
    super(message)
    this.kind = kind
  }
}

export const isFailure = (error: unknown, ...kinds: readonly FailureKind[]): error is AttemptFailure =>
  error instanceof AttemptFailure && kinds.includes(error.kind)

export const hasCode = (error: unknown, ...codes: readonly EtcdError['code'][]): error is EtcdError =>
  error instanceof EtcdError && codes.includes(error.code)

/** Maximum number of characters of the server's message quoted in an error. */
const MAX_SHOWN_LENGTH = 500

/**
 * gRPC's CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, ABORTED, INTERNAL and UNAVAILABLE, which leave open whether a write was
 * applied.
 */
const INDETERMINATE_STATUSES: readonly number[] = [1, 2, 4, 10, 13, 14]

/** Classifies a gRPC status other than OK. etcd uses one status for unrelated errors, so its messages decide first. */
export function failureOf(status: number, fullMessage: string): AttemptFailure | EtcdError {
  const message = fullMessage.slice(0, MAX_SHOWN_LENGTH)
  if (/invalid auth token|revision (of auth store|in header) is old|user name is empty/.test(message))
    return new AttemptFailure('token', message)
  if (/authentication is not enabled/.test(message)) return new AttemptFailure('auth-disabled', message)
  if (/etcdserver: (no leader|too many requests|not capable|rpc not supported for learner)$/.test(message))
    return new AttemptFailure('refused', message)
  if (/authentication failed/.test(message))
    return new EtcdError('AUTH_FAILED', `etcd rejected the login (${message}). Check \`username\` and \`password\`.`)
  if (/permission denied/.test(message))
    return new EtcdError(
      'PERMISSION_DENIED',
      "etcd denied access. Grant permission for these keys to one of the user's roles.",
    )
  if (/lease not found/.test(message))
    return new EtcdError('LEASE_NOT_FOUND', 'the etcd lease has expired or was revoked. Grant a new one.')
  if (/database space exceeded/.test(message))
    return new EtcdError(
      'NO_SPACE',
      'the etcd database has reached its quota. Compact and defragment it, then run `etcdctl alarm disarm`.',
    )
  if (/request is too large|message larger than max/.test(message))
    return new EtcdError(
      'TOO_LARGE',
      `the request is too large for etcd (${message}). Write less at once, or raise its --max-request-bytes.`,
    )
  if (INDETERMINATE_STATUSES.includes(status)) return new AttemptFailure('indeterminate', message)
  return new EtcdError('REJECTED', `etcd rejected the request with gRPC status ${status}: ${message}`)
}
