/**
 * Decides between two value types that members have written to one key concurrently. The order is fixed, because
 * members that compared timestamps or sizes would see different versions, and could each pick the other's type.
 */

import { SOFT_STATE_CODECS } from '../types/dskit-codecs.ts'
import type { AnyValueType } from '../types/value-type.ts'

/** Collections come first, because they lose more. Custom types come last, because not every member may know them. */
const BUILT_IN_CODECS: readonly string[] = [
  'hearsay.lastWriterMap',
  'hearsay.orSet',
  'hearsay.counter',
  'hearsay.register',
]

function rankOf(codecId: string): number {
  if (SOFT_STATE_CODECS.includes(codecId)) return -1
  const rank = BUILT_IN_CODECS.indexOf(codecId)
  return rank < 0 ? BUILT_IN_CODECS.length : rank
}

/** Whether a value of type `a` replaces one of type `b`. As on a Go member, nothing replaces a value of dskit. */
export function outranks({ codecId: a }: AnyValueType, { codecId: b }: AnyValueType): boolean {
  const [rankA, rankB] = [rankOf(a), rankOf(b)]
  return rankB >= 0 && (rankA === rankB ? a < b : rankA < rankB)
}
