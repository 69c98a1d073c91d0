/** What the benchmark needs from a replicated store. */

export type Kind = 'register' | 'map' | 'counter' | 'ttl'

/** A counter holds a number, and every other kind a string. */
export type Value = string | number

/** The name of the only entry in a map. */
export const ENTRY = 'entry'
/** A TTL longer than any run, so that nothing expires. */
export const TTL_MS = 3_600_000

export interface Replica {
  /** The address to which other replicas connect. */
  readonly address: string
  write(key: string, value: Value): Promise<unknown> | undefined
  read(key: string): unknown
  delete(key: string): unknown
  /** Whether the replica has `count` keys. Called only after the last write has arrived. */
  isComplete(count: number): boolean
}

/** Opens a replica for one kind of value. With a `seed`, it connects to that replica and receives its state. */
export type Open = (kind: Kind, seed: string | undefined) => Promise<Replica>
