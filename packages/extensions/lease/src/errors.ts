import type { OptionProblems } from '@hearsay/runtime/internal'
import {
  asSentences,
  brandError,
  type Checks,
  checkOptions,
  type ErrorFactory,
  hasMethods,
  throwIfAny,
} from '@hearsay/runtime/internal'

/** The codes of {@link LeaseError}. They are stable, so programs can branch on them. */
export type LeaseErrorCode =
  /** An option or argument is invalid. Fix: see the message. */
  | 'CONFIG_INVALID'
  /**
   * The lease name is empty, too long, or not allowed by this store. Fix: use a name that meets the rule in the
   * message.
   */
  | 'NAME_INVALID'
  /**
   * Another process held the lease for all of `waitMs`, so the work was not run. Fix: usually nothing, because the
   * holder does the work.
   */
  | 'HELD'
  /**
   * The calling work holds the lease itself, or holds one that the lease's holder in this process waits for. Fix: pass
   * the lease to the inner code, and acquire several leases in the same order everywhere. If the work does not await
   * the call, make it in `leases.detach`.
   */
  | 'DEADLOCK'
  /** The store did not respond within `waitMs` or `storeTimeoutMs`. Fix: check that it is running and reachable. */
  | 'STORE_UNREACHABLE'
  /**
   * The store responds but cannot hold leases, for example because it may evict them or a permission is missing.
   * Fix: apply the remedy in the message.
   */
  | 'STORE_UNUSABLE'
  /**
   * The lease was lost while the work was running, so another process may have done the same work. Fix: stop when
   * `signal` aborts, and protect writes with the fencing token.
   */
  | 'LOST'
  /** The operation was aborted through its signal. Fix: nothing to do. */
  | 'ABORTED'
  /** `leases.close()` was called. Fix: nothing to do. */
  | 'CLOSED'

/** A lease could not be acquired or kept. */
export class LeaseError extends Error {
  static {
    brandError(LeaseError, 'LeaseError')
  }

  readonly code: LeaseErrorCode

  constructor(code: LeaseErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'LeaseError'
    this.code = code
  }
}

/** Returns the error for a cycle of leases, listed from the wanted one to the one that the caller holds. */
export function deadlock([wanted, ...others]: readonly string[]): LeaseError {
  const reason =
    others.length === 0
      ? 'the calling work holds it, and leases are not reentrant. Pass the lease to the inner code.'
      : `its holder waits for ${others.join(', whose holder waits for ')}, which the calling work holds. Acquire leases in the same order everywhere.`
  const unawaited =
    'If the work does not await this call, as in an event listener, queue it with leases.detach(() => leases.run(name, work)).'
  return new LeaseError('DEADLOCK', `waiting for the lease ${wanted} would deadlock: ${reason} ${unawaited}`)
}

/**
 * Records a problem unless `client` has the given methods. The message omits the value, which may be a URL with a
 * password.
 */
export function requireClient(
  problems: OptionProblems,
  client: unknown,
  path: string,
  methods: readonly string[],
  what: string,
): boolean {
  const message = hasMethods(client, 'then') ? 'is a promise: await it first' : `must be ${what}`
  return problems.require(hasMethods(client, ...methods), path, message)
}

/** Returns an error factory for invalid options. `caller`, if given, is prefixed to the message. */
export const invalidOptions =
  (caller?: string): ErrorFactory =>
  (_message, problems) =>
    new LeaseError('CONFIG_INVALID', `${caller ? `${caller}: ` : ''}${asSentences(problems)}`)

/** Throws one error that lists all invalid options of `caller`, plus the `problems` found in its other arguments. */
export function assertValidOptions<Options>(
  caller: string,
  options: Options,
  checks: Checks<Options>,
  problems: OptionProblems,
): void {
  checkOptions(problems, options, checks)
  throwIfAny(problems, invalidOptions(caller))
}
