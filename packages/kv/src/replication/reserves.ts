/** Room that is set aside for rings and for published state, so that a store full of application data does not lock them out. */

/** The keys of the store that hold published state begin with it. */
export const PUBLISHED_PREFIX = 'hearsay/published/'

/** Number of keys reserved for rings in a full store. Published state has a separate reserve of the same size. */
export const MAX_RESERVED_KEYS = 4096

/** The share of `maxStateBytes` that rings may have in a full store. Published state may have as much. */
export const RESERVED_SHARE = 0.25

/** Each has a reserve of its own: an application can publish without bound, and must not lock out rings that way. */
export type Reserve = 'rings' | 'published'

/** The reserve that a key may use; `undefined` for application data. */
export function reserveOf(key: string, codecId: string): Reserve | undefined {
  if (codecId === 'ringDesc' || codecId === 'partitionRingDesc') return 'rings'
  return key.startsWith(PUBLISHED_PREFIX) ? 'published' : undefined
}
