import type { OptionProblems } from '@hearsay/runtime'
import {
  asSentences,
  brandError,
  type Checks,
  checkOptions,
  type ErrorFactory,
  hasMethods,
  throwIfAny,
} from '@hearsay/runtime/internal'

/** The codes of {@link LeaseError}. They do not change, so programs can branch on them. */
export type LeaseErrorCode =
  /** An option or an argument is wrong. Fix: see the message. */
  | 'CONFIG_INVALID'
  /**
   * The name of the lease is empty, too long, or not allowed in this store. Fix: use a name that the message allows.
   */
  | 'NAME_INVALID'
  /**
   * Somebody else had the lease for all of `waitMs`. Nothing was run. Fix: nothing to do: the other one does the
   * work.
   */
  | 'HELD'
  /** The store did not answer for all of `waitMs`, or of `storeTimeoutMs`. Fix: check whether it runs. */
  | 'STORE_UNREACHABLE'
  /**
   * The store answers, but cannot keep leases: its table has another shape, or a permission is missing. Fix: do what
   * the message says.
   */
  | 'STORE_UNUSABLE'
  /**
   * The lease ended while the function ran, and another member may have done the same work. Fix: stop when `signal`
   * aborts, and write with the fence.
   */
  | 'LOST'
  /** The signal aborted. Fix: nothing to do. */
  | 'ABORTED'
  /** The leases were closed. Fix: nothing to do. */
  | 'CLOSED'

/** A lease could not be had or kept. */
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

/** Notes what is not a client with these methods. It is not shown, since a URL may have a password. */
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

/** The error for wrong options. `caller` names the function, where that is not obvious. */
export const invalidOptions =
  (caller?: string): ErrorFactory =>
  (_message, problems) =>
    new LeaseError('CONFIG_INVALID', `${caller ? `${caller}: ` : ''}${asSentences(problems)}`)

/** Throws an error that lists everything that is wrong with the options of `caller`, and the `problems` of its other arguments. */
export function refuseWrongOptions<Options>(
  caller: string,
  options: Options,
  checks: Checks<Options>,
  problems: OptionProblems,
): void {
  checkOptions(problems, options, checks)
  throwIfAny(problems, invalidOptions(caller))
}
