/** How long the tombstones inside a value are kept. */
import type { AnyValueType } from '../contract/value-type.ts'
import { DEFAULT_TOMBSTONE_TIMEOUT_MS } from './merge.ts'

/**
 * Returns the tombstone timeout of a value type; 0 keeps tombstones forever.
 *
 * dskit's types follow `leftIngestersTimeoutMs`, as in dskit. Types with `writtenAfter` follow
 * `obsoleteEntriesTimeoutMs`, like deleted keys. A `leftIngestersTimeoutMs` above its default extends that, because
 * programs raise it to have these deletions remembered for longer.
 */
export function tombstoneTimeouts(leftIngestersMs: number, obsoleteEntriesMs: number): (type: AnyValueType) => number {
  const raisedMs = leftIngestersMs > DEFAULT_TOMBSTONE_TIMEOUT_MS ? leftIngestersMs : 0
  const datedMs = leftIngestersMs === 0 || obsoleteEntriesMs === 0 ? 0 : Math.max(obsoleteEntriesMs, raisedMs)
  return (type) => (type.writtenAfter ? datedMs : leftIngestersMs)
}
