/** Flushes a member's last changes before it leaves the cluster. */
import { pause, type Timers } from '@hearsay/runtime/internal'
import type { KvStore } from '../store/kv-store.ts'
import { wouldDelayHandover } from './store-handover.ts'

/**
 * How long a leaving member waits for gossip before it falls back to a full-state exchange. Gossip sends a few hundred
 * changes per second.
 */
const GOSSIP_ONLY_MS = 1000

/**
 * Sends local changes that are still queued. If there are many, or one is too large for gossip, the full state is sent
 * to a few members, which forward it. The same happens after a large repair, because the repair's source may be leaving
 * too.
 */
export async function flushBeforeLeaving(
  store: KvStore,
  otherMembers: () => readonly string[],
  timers: Timers,
  signal: AbortSignal,
): Promise<void> {
  const gossipOnly = new AbortController()
  void whileSendingBulk(store, timers, AbortSignal.any([signal, gossipOnly.signal])).then(() => gossipOnly.abort())
  const [isFlushed, isRepairPending] = await Promise.all([
    store.flushed(gossipOnly.signal),
    store.hasUnspreadRepair(gossipOnly.signal),
  ])
  gossipOnly.abort()
  if (isRepairPending) return store.sendTo(otherMembers(), signal)
  if (isFlushed || wouldDelayHandover(store)) return
  const sent = store.sendTo(otherMembers(), signal) // mutant: final-exchange
  // Stop waiting for an unresponsive member once gossip has sent everything.
  await Promise.race([sent, store.flushed(signal).then((isComplete) => (isComplete ? undefined : sent))])
}

/**
 * Waits for {@link GOSSIP_ONLY_MS}, and then for as long as connections drain a backlog. A full state would compete
 * with them for the same link.
 */
async function whileSendingBulk({ replicator }: KvStore, timers: Timers, signal: AbortSignal): Promise<void> {
  let bulkBytes: number | undefined
  do {
    bulkBytes = replicator?.bulkBytes
    await pause(timers, GOSSIP_ONLY_MS, signal)
  } while (!signal.aborted && bulkBytes !== replicator?.bulkBytes)
}
