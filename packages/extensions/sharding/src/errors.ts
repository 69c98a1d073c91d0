import { brandError } from '@hearsay/runtime/internal'

/** Stable codes of {@link ShardingError}. */
export type ShardingErrorCode =
  /**
   * An option or argument of `shardedState` is invalid, the name is in use on this node, the node lacks direct
   * replication, or the table of the ready-made storage is unsafe to use. Fix: correct what the message names.
   */
  | 'CONFIG_INVALID'
  /**
   * The key is not a string of 1 to 512 characters, or an argument is not plain data or is too large. The method did
   * not run. Fix: correct it.
   */
  | 'INVALID_ARGUMENT'
  /**
   * The method threw, or its result cannot be sent or its state stored, and its changes are undone. `cause` has the
   * name, code and message of the error. Fix: see `cause` and the holder's log.
   */
  | 'METHOD_FAILED'
  /**
   * The key's holder has no such method, or cannot delete keys, so nothing ran. Fix: deploy a new method, or the
   * `delete` option, on every host before calling it.
   */
  | 'UNKNOWN_METHOD'
  /**
   * `load` or `restore` threw or timed out, so the method did not run. The next call tries again. Fix: see the holder's
   * log.
   */
  | 'LOAD_FAILED'
  /**
   * The key is waiting for the method that made this call, so the call did not run. Fix: call a plain function instead
   * of the key.
   */
  | 'CALL_CYCLE'
  /**
   * `maxQueuedCalls` calls are waiting for the key, or a method that has timed out still uses its state, so this call
   * did not run. Fix: await calls before making more, speed up the callbacks, or provide `snapshot`.
   */
  | 'KEY_BUSY'
  /**
   * The holder has `maxKeys` live keys and no `save`, so the method did not run. Fix: provide `save`, raise `maxKeys`,
   * or add members.
   */
  | 'TOO_MANY_KEYS'
  /**
   * No member could serve the key within `callTimeoutMs`. The method did not run. Fix: see the message; retrying is
   * safe.
   */
  | 'UNAVAILABLE'
  /**
   * The holder crashed or was cut off, the call or method timed out, or `save` failed. The call may
   * have taken effect. Fix: retry only if it is idempotent.
   */
  | 'OUTCOME_UNKNOWN'
  /** The call had no effect, because the row had changed, or could not be checked or encoded. Fix: retrying is safe. */
  | 'NOT_SAVED'
  /** `methodContext()` was used while no method was running. Fix: from a timer or a listener, call the key. */
  | 'NOT_IN_METHOD'
  /** The node is closed, and the call was not sent. Fix: await calls before leaving. */
  | 'CLOSED'

/** An error of `shardedState` or of a call, with a stable `code`. */
export class ShardingError extends Error {
  static {
    brandError(ShardingError, 'ShardingError')
  }

  readonly code: ShardingErrorCode

  constructor(code: ShardingErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'ShardingError'
    this.code = code
  }
}

/**
 * The code prefix of the holder's own errors. It distinguishes them from a `ShardingError` that a method rethrows after
 * it has run.
 */
const HOLDER_PREFIX = 'SHARDING_'

/** An error for the request handler to throw. The caller gets it as a {@link ShardingError}. */
export const holderError = (code: ShardingErrorCode | 'MALFORMED', message: string): Error =>
  Object.assign(new Error(message), { code: HOLDER_PREFIX + code })

/** Converts the `cause` of a request whose handler threw. */
export function fromHandler(cause: Error & { readonly code?: unknown }, where: string): ShardingError {
  const { code, message } = cause
  if (typeof code !== 'string' || !code.startsWith(HOLDER_PREFIX))
    return new ShardingError('METHOD_FAILED', `${where} failed: ${message}`, { cause })
  const own = code.slice(HOLDER_PREFIX.length)
  return new ShardingError(
    own === 'MALFORMED' ? 'INVALID_ARGUMENT' : (own as ShardingErrorCode),
    `${where}: ${message}`,
  )
}

/** Works across two copies of this package. */
const UNWRITTEN = Symbol.for('hearsay.sharding.unwritten')

/** Marks an error that stops a save before it writes. Do not pass a driver's error, which other saves may share. */
export function markUnwritten<Thrown>(error: Thrown): Thrown {
  Reflect.defineProperty(Object(error), UNWRITTEN, { value: true })
  return error
}

export const isUnwritten = (error: unknown): boolean => UNWRITTEN in Object(error)
