/**
 * The pair that passes remembered entries to a joining hearsay member. A dskit member would read it as the deletion of
 * an unknown key at time 0, which has no effect.
 */

import {
  decodeFullState,
  type EncodedPair,
  encodeFullState,
  encodePair,
  type KvPair,
  MAX_STATE_PAIRS,
} from '../replica/codec.ts'
import { NEVER } from '../rules/type-rules.ts'

/** Wraps pairs in a full state of one pair. `codecId` should be one that the recipient knows. */
export function encodeRemembered(codecId: string, pairs: readonly EncodedPair[]): Uint8Array {
  const deletion = { key: 'hearsay/remembered', codecId, value: new Uint8Array(0), deleted: true, updateTimeMs: NEVER }
  return encodeFullState([encodePair({ ...deletion, remembered: encodeFullState(pairs) })])
}

/** Returns copies of a full state's wrapped pairs, if they are well-formed. Only the deletion log precedes them. */
export function decodeRemembered(state: Uint8Array): readonly KvPair[] | undefined {
  const wrapped = decodeFullState(state, 2).pairs.find(({ remembered }) => remembered)?.remembered
  if (wrapped === undefined) return undefined
  const { pairs, fault } = decodeFullState(new Uint8Array(wrapped), MAX_STATE_PAIRS)
  return fault ? undefined : pairs
}
