/**
 * Prevents the API and the page from forgetting an instance when this member's clock is too far ahead to timestamp the
 * removal.
 */
import type { MemberFacts, RingFacts } from './facts.ts'
import { memberFinder } from './member-finder.ts'

/** Maximum age of a heartbeat that `Ring.forget` uses to timestamp a removal. Equal to its `MAX_BACKDATING_MS`. */
const OLD_HEARTBEAT_MS = 4 * 60_000

/**
 * Returns an error message if this member's clock seems far ahead, or `undefined`. A tombstone with the cluster's time
 * would then expire immediately in the local store, and one with the local time would prevent the instance from
 * registering again.
 */
export function whyClockSeemsAhead(ring: RingFacts, otherMembers: readonly MemberFacts[]): string | undefined {
  const memberOf = memberFinder(ring, otherMembers)
  const running = ring.view.instances.filter((instance) => memberOf(instance) !== undefined)
  const isOld = running.every(({ heartbeatAtMs }) => ring.view.wallNow - heartbeatAtMs > OLD_HEARTBEAT_MS)
  if (running.length === 0 || !isOld) return undefined
  return 'even the running instances have old heartbeats, so the clock of this member may be ahead, and the removal would keep the instance from starting again. Correct the clock, run hearsay forget with a seed'
}
