/**
 * Capacity reserved for rings and for published state, so that a store full of application data does not lock them out.
 */
import { isRing } from '../types/dskit-codecs.ts'

/** The prefix of the store keys that hold published state. */
export const PUBLISHED_PREFIX = 'hearsay/published/'

/** Number of keys reserved for rings in a full store. Published state has a separate reserve of the same size. */
export const MAX_RESERVED_KEYS = 4096

/**
 * The fraction of `maxStateBytes` reserved for rings in a full store. Published state has a separate reserve of the
 * same size.
 */
export const RESERVED_SHARE = 0.25

/**
 * The classes of reserved capacity. They are separate, so that unbounded published state cannot use up the capacity for
 * rings.
 */
export type Reserve = 'rings' | 'published'

/** Returns the class of reserved capacity that a key may use, or `undefined` for application data. */
export function reserveOf(key: string, codecId: string): Reserve | undefined {
  if (isRing(codecId)) return 'rings'
  return key.startsWith(PUBLISHED_PREFIX) ? 'published' : undefined
}
