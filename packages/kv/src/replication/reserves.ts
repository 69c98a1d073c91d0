/** Capacity reserved for rings and for published state, so that a store full of application data does not lock them out. */

/** The prefix of the store keys that hold published state. */
export const PUBLISHED_PREFIX = 'hearsay/published/'

/** Number of keys reserved for rings in a full store. Published state has a separate reserve of the same size. */
export const MAX_RESERVED_KEYS = 4096

/** The fraction of `maxStateBytes` reserved for rings in a full store. Published state has a separate reserve of the same size. */
export const RESERVED_SHARE = 0.25

/** The reserves are separate, because an application can publish without bound, which must not lock out rings. */
export type Reserve = 'rings' | 'published'

/** The reserve that a key may use; `undefined` for application data. */
export function reserveOf(key: string, codecId: string): Reserve | undefined {
  if (codecId === 'ringDesc' || codecId === 'partitionRingDesc') return 'rings'
  return key.startsWith(PUBLISHED_PREFIX) ? 'published' : undefined
}
