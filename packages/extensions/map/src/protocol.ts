/** The ring and the requests of one map, and the times on which all of its members rely. */
import { defineRequest } from '@hearsay/messaging'
import { defineRing, type RingDefinition } from '@hearsay/ring'
import type { RequestDefinition } from '@hearsay/runtime/internal'
import type { Entry, Lifetime, State, Version } from './entry.ts'

/** Maximum time from the first request of a call to the last response, in milliseconds. */
export const CALL_MS = 30_000
/** How long after its deadline an entry may still get an extension that began in time. It then becomes a marker. */
export const EXPIRY_GRACE_MS: number = CALL_MS + 5000
/** How long a replica keeps a marker that all replicas have. It outlasts every call and every batch of a copy. */
export const MARKER_DELAY_MS = 120_000
/** A larger value gets a request of its own, so that it neither delays nor fails the calls of other keys. */
export const MAX_SHARED_VALUE_BYTES = 32 * 1024
/** Number of keys in a full response to `list`. */
export const LIST_PAGE_KEYS = 512

/** The clocks of a replica. */
export interface Clocks {
  /** The highest counter of any write of its keys, including those whose markers are gone. */
  readonly counter: number
  readonly wallMs: number
}

export interface Read extends Clocks {
  /** One for each key: `null` if it has no entry, and `false` if its value is too large for this kind of request. */
  readonly states: readonly (State | null | false)[]
}

/** A `set` that is about to be sent. */
export type Intent = readonly [key: string, valueBytes: number]

export interface Prepared extends Clocks {
  /** The indexes of the values for which the replica has no capacity. */
  readonly full: readonly number[]
  readonly maxBytes: number
}

/** An item of the handover: an entry, or the counter of the source. */
export type Item = Entry | number

export interface Protocol {
  readonly ring: RingDefinition
  /** Returns the entries of keys. */
  readonly read: RequestDefinition<readonly string[], Read>
  /** Like `read`, for a value beyond {@link MAX_SHARED_VALUE_BYTES}. */
  readonly fetch: RequestDefinition<readonly string[], Read>
  /** The first step of a `set`, which needs no entry. */
  readonly prepare: RequestDefinition<readonly Intent[], Prepared>
  /** Merges entries, and responds when they are durable. */
  readonly merge: RequestDefinition<readonly Entry[], void>
  /** Returns the indexes of the entries that the replica has with another deadline. */
  readonly inspect: RequestDefinition<readonly Lifetime[], Clocks & { readonly extended: readonly number[] }>
  /** Says that all replicas have these markers. */
  readonly settle: RequestDefinition<readonly Version[], void>
  /** Returns the next keys with a value or a marker, ordered by their hashes and then by their bytes. */
  readonly list: RequestDefinition<{ readonly after: string | null }, readonly string[]>
}

export function protocolOf(name: string): Protocol {
  const key = `map/${name}`
  const request = (verb: string): never => defineRequest(`${key}/${verb}`) as never
  return {
    ring: defineRing(key, { replicationFactor: 3 }),
    read: request('read'),
    fetch: request('fetch'),
    prepare: request('prepare'),
    merge: request('merge'),
    inspect: request('inspect'),
    settle: request('settle'),
    list: request('list'),
  }
}
