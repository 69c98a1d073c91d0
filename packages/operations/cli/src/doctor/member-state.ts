/** Decodes the push/pull response of one member. */
import type { EntryFacts, MemberFacts } from '@hearsay/admin/internal'
import { decodeFullState } from '@hearsay/kv/internal'
import { memberOf, statuses } from '@hearsay/membership/internal'
import { type PartitionRingDesc, partitionRingDesc, type RingDesc, ringDesc } from '@hearsay/ring'
import { decodeRing, pauseEndMs } from '@hearsay/ring/internal'
import type { PushPull } from '@hearsay/wire'

/** Maximum number of rings read from one member. */
const MAX_RINGS = 256

export const membersIn = ({ nodes }: PushPull): readonly MemberFacts[] =>
  Array.from(nodes, (node) => {
    const { name, address, status, incarnation } = memberOf(node, statuses[node.state] ?? 'dead')
    return { name, address, status, incarnation }
  })

/**
 * Returns a member's rings by key, with an error message in place of an unreadable ring, or `undefined` if the member
 * replicates no store. A `KvStore` is not used, because it rejects the future-dated entries that doctor must report.
 * Entries that are equal to those in `known` are reused instead of being decoded.
 */
export function ringsIn(
  { userState }: PushPull,
  known: ReadonlyMap<string, RingDesc>,
): ReadonlyMap<string, RingDesc | string> | undefined {
  const { pairs } = decodeFullState(userState)
  if (pairs.length === 0) return undefined
  const rings = pairs.filter(({ codecId, deleted }) => codecId === ringDesc.codecId && !deleted)
  return new Map(
    rings.slice(0, MAX_RINGS + 1).map(({ key, value }, index): [string, RingDesc | string] => {
      if (index === MAX_RINGS) return [key, `only the first ${MAX_RINGS} rings of a member are read`]
      try {
        return [key, decodeRing(value, known.get(key))]
      } catch (error) {
        return [key, (error as Error).message]
      }
    }),
  )
}

/** Returns a member's partition rings by key, with an error message in place of an unreadable ring. */
export function partitionRingsIn({ userState }: PushPull): readonly (readonly [string, PartitionRingDesc | string])[] {
  return decodeFullState(userState)
    .pairs.filter(({ codecId, deleted }) => codecId === partitionRingDesc.codecId && !deleted)
    .slice(0, MAX_RINGS)
    .map(({ key, value }) => {
      try {
        return [key, partitionRingDesc.decode(value)]
      } catch (error) {
        return [key, (error as Error).message]
      }
    })
}

export function entriesOf(ring: RingDesc): ReadonlyMap<string, EntryFacts> {
  const entries = new Map<string, EntryFacts>()
  ring.forEach((id, entry) => {
    // A copy is not outdated while the pause after its heartbeat lasts.
    entries.set(id, { heartbeatAtMs: pauseEndMs(entry), isRemoved: entry.isTombstone })
  })
  return entries
}
