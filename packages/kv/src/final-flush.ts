/** The last changes of a member that leaves. */
import { type Timers, withTimeout } from '@hearsay/runtime/internal'
import { hasUnspreadRepair, type KvStore } from './kv-store.ts'

/** How long gossip alone may take to send the last changes. In a second these are some hundreds. */
const GOSSIP_ONLY_MS = 1000

/**
 * Sends local changes that were not sent yet. When they are many, or one is too large for gossip, some members get the whole store, and pass
 * it on. So they do after a large repair, whose source may be leaving too.
 */
export async function flushBeforeLeaving(
  store: KvStore,
  otherMembers: () => readonly string[],
  timers: Timers,
  signal: AbortSignal,
): Promise<void> {
  const [isFlushed, isRepairPending] = await withTimeout(timers, GOSSIP_ONLY_MS, signal, (gossipOnly) =>
    Promise.all([store.flushed(gossipOnly), hasUnspreadRepair(store, gossipOnly)]),
  )
  if (isRepairPending) return store.sendTo(otherMembers(), signal)
  if (isFlushed) return
  const sent = store.sendTo(otherMembers(), signal)
  // A member that does not answer holds up nobody when gossip was enough.
  await Promise.race([sent, store.flushed(signal).then((isComplete) => (isComplete ? undefined : sent))])
}
