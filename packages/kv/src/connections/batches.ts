/**
 * Packs changes into batches. Changes of one key are merged by the sender, so that not every receiver has to merge each
 * of them.
 */

import { encodeFullState, encodePair } from '../replica/codec.ts'
import { NEVER } from '../rules/type-rules.ts'
import type { ChangedPart } from '../types/delegate.ts'
import type { UnixMs } from '../types/system.ts'

/** Maximum bytes of changes in one batch, unless a single change is larger. */
export const MAX_BATCH_BYTES = 64 * 1024

/** An encoded pair. If `part` is set, it can be coalesced with other changes to its key. */
export interface Packable {
  readonly key: string
  readonly payload: Uint8Array
  readonly part?: ChangedPart | undefined
}

export interface Packed<Change> {
  readonly changes: readonly Change[]
  /** The pairs, encoded in the full-state layout. */
  readonly pairs: Uint8Array
  /** For each change, the position of its pair. */
  readonly positions: readonly number[]
}

/** Splits changes into batches of bounded size, preserving their order. */
export function* packBatches<Change extends Packable>(
  all: readonly Change[],
  wallNow: UnixMs,
): Iterable<Packed<Change>> {
  for (let start = 0, end = 0; start < all.length; start = end) {
    let bytes = all[end++]!.payload.length
    while (end < all.length && bytes + all[end]!.payload.length <= MAX_BATCH_BYTES) bytes += all[end++]!.payload.length
    const changes = all.slice(start, end)
    const { payloads, positions } = mergedOrSeparate(changes, wallNow)
    yield { changes, pairs: encodeFullState(payloads), positions }
  }
}

interface Pairs {
  readonly payloads: readonly Uint8Array[]
  readonly positions: readonly number[]
}

function mergedOrSeparate(changes: readonly Packable[], wallNow: UnixMs): Pairs {
  try {
    return mergeByKey(changes, wallNow)
  } catch {
    // The value type failed to merge its own changes, so send them separately.
    return { payloads: changes.map(({ payload }) => payload), positions: changes.map((_, index) => index) }
  }
}

function mergeByKey(changes: readonly Packable[], wallNow: UnixMs): Pairs {
  const pairs: { key: string; payload: Uint8Array | undefined; part: ChangedPart | undefined }[] = []
  const byKey = new Map<string, number>()
  const positions = changes.map(({ key, payload, part }) => {
    const position = part && byKey.get(key)
    const known = position === undefined ? undefined : pairs[position]
    if (part && known?.part?.type === part.type) {
      known.part = { type: part.type, state: part.type.merge(known.part.state, part.state, wallNow).state }
      known.payload = undefined
      return position!
    }
    if (part) byKey.set(key, pairs.length)
    return pairs.push({ key, payload, part }) - 1
  })
  return { payloads: pairs.map(({ key, payload, part }) => payload ?? encodeChange(key, part!)), positions }
}

const encodeChange = (key: string, { type, state }: ChangedPart): Uint8Array =>
  encodePair({ key, value: type.encode(state), codecId: type.codecId, deleted: false, updateTimeMs: NEVER })
