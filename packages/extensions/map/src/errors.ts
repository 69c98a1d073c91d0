import { brandError } from '@hearsay/runtime/internal'

/** Stable codes of {@link MapError}. */
export type MapErrorCode =
  /**
   * An option or argument of `replicatedMap` is invalid, or the name is in use on this node. Fix: correct what the message
   * names.
   */
  | 'CONFIG_INVALID'
  /** A key, a TTL or an option of a call is invalid. Nothing was changed. Fix: correct it. */
  | 'INVALID_ARGUMENT'
  /**
   * The value is not plain data, or the schema rejects it. From `get` or `entries`, it is the stored value. Fix: correct
   * the value, or let the schema accept what earlier versions have stored.
   */
  | 'VALUE_INVALID'
  /** The encoded value has more than 1 MiB. Nothing was changed. Fix: store it elsewhere, or divide it among keys. */
  | 'VALUE_TOO_LARGE'
  /**
   * A replica of the key has reached its `maxBytes`. Nothing was changed, unless the error has a `cause`. Fix: delete keys, shorten their TTLs, raise
   * `maxBytes`, or add members.
   */
  | 'MAP_FULL'
  /**
   * The call's time ran out before it had changed anything. Fix: await some calls before making more, and check the
   * members of the map.
   */
  | 'TIMED_OUT'
  /** The map's file cannot be opened, or has a later format. Fix: see the message and `cause`. */
  | 'STORAGE_FAILED'

/** An error of `replicatedMap` or of a call, with a stable `code`. */
export class MapError extends Error {
  static {
    brandError(MapError, 'MapError')
  }

  readonly code: MapErrorCode

  constructor(code: MapErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'MapError'
    this.code = code
  }
}
