/** Waits until the live members have this member's latest changes, for a call whose effect they should all see. */
import type { Memberlist } from '@hearsay/membership'
import { runsHearsay, withTimeout } from '@hearsay/runtime/internal'
import type { DirectReplicator } from '../sync/direct-replicator.ts'

/** Maximum wait for a member that does not respond. A member's start has the same limit. */
const DELIVERY_TIMEOUT_MS = 3000

/**
 * @internal Follows the broadcast that carries the changes, and sends nothing again. It waits for no suspect, and for
 * no member that gets changes only by gossip. It never rejects, and does not confirm that a write is safe.
 */
export async function awaitDelivery(
  { dissemination, links }: DirectReplicator,
  memberlist: Memberlist,
  signal: AbortSignal,
): Promise<void> {
  const isAwaited = (name: string): boolean => {
    const member = memberlist.member(name)
    return member?.status === 'alive' && (runsHearsay(member.incarnation) || links.find(name)?.hasStore === true)
  }
  if (!links.overlay.members.some(isAwaited)) return
  const recheck = (): void => dissemination.checkWaits()
  memberlist.on('member', recheck)
  await withTimeout(memberlist.storeSupport().system, DELIVERY_TIMEOUT_MS, signal, (limit) =>
    dissemination.delivered(isAwaited, limit),
  )
  memberlist.off('member', recheck)
}
