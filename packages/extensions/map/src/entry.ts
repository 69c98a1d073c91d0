/** The state of one key, and the order in which replicas merge it. */

/** Identifies one `set` or `delete` of a key. */
export interface Version {
  readonly key: string
  /** A Lamport timestamp: higher than that of every write that had been acknowledged when this one began. */
  readonly counter: number
  /** A random number, which decides between concurrent writes. */
  readonly nonce: number
}

export interface Lifetime extends Version {
  /** The number of times that `expire` has changed the deadline of this version. */
  readonly extension: number
  /** Unix time in milliseconds. */
  readonly deadlineMs: number | null
}

export interface Entry extends Lifetime {
  /** The encoded value, or `null` in the marker of a key that was deleted or has expired. */
  readonly value: Uint8Array | null
}

/** An entry without its key, in the compact form in which SQLite returns it. */
export type State = readonly [
  counter: number,
  nonce: number,
  extension: number,
  deadlineMs: number | null,
  value: Uint8Array | null,
]

/** Replicas compare items by their encoding, so the properties always have this order. */
export const entryOf = (key: string, state: State): Entry => ({
  key,
  counter: state[0],
  nonce: state[1],
  extension: state[2],
  deadlineMs: state[3],
  value: state[4],
})

/** What decides between two entries of a key. Of `value`, it only matters whether that is null. */
export interface Rank extends Omit<Lifetime, 'key'> {
  readonly value: unknown
}

/** What an entry counts towards `maxBytes` beyond its key and its value. */
export const ENTRY_OVERHEAD_BYTES = 64

export const sizeOf = (key: string, valueBytes: number): number =>
  Buffer.byteLength(key) + valueBytes + ENTRY_OVERHEAD_BYTES

export const markerOf = ({ key, counter, nonce }: Version): Entry => ({
  key,
  counter,
  nonce,
  extension: 0,
  deadlineMs: null,
  value: null,
})

const lifetimeOf = ({ deadlineMs }: Rank): number => deadlineMs ?? Number.MAX_SAFE_INTEGER

/** Whether `a` replaces `b`. The marker of an expired version replaces all of its extensions. */
export function isNewer(a: Rank | null, b: Rank | null): boolean {
  if (a === null || b === null) return a !== null
  const byVersion = a.counter - b.counter || a.nonce - b.nonce
  const byMarker = Number(a.value === null) - Number(b.value === null) // mutant: map-marker-wins
  return (byVersion || byMarker || a.extension - b.extension || lifetimeOf(a) - lifetimeOf(b)) > 0
}
