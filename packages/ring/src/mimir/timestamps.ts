import type { ImplausibleEntry, UnixMs } from '@hearsay/kv/contract'
import type { Int64 } from '../instances/instance-desc.ts'
import { MAX_SKEW_MS } from '../instances/merge-and-tombstones.ts'

/** Reports the latest of a value's timestamps if it is too far in the future. */
export function implausibleTimes(
  name: string,
  times: Partial<Record<'receivedAt' | 'deletedAt' | 'electedAt' | 'publishedAt', Int64>>,
  wallNow: UnixMs,
): ImplausibleEntry[] {
  const { receivedAt = 0, deletedAt = 0, electedAt = 0, publishedAt = 0 } = times
  const timestampMs = Math.max(...[receivedAt, deletedAt, electedAt, publishedAt].map(Number))
  return timestampMs > wallNow + MAX_SKEW_MS ? [{ name, writer: name, timestampMs }] : []
}

/** Whether `a` is greater than `b` in the first of `fields` in which they differ. */
export function isGreater<Value>(a: Value, b: Value, fields: readonly (keyof Value)[]): boolean {
  const field = fields.find((each) => a[each] !== b[each])
  return field !== undefined && a[field] > b[field]
}
