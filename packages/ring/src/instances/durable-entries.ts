/**
 * An entry that is kept, or whose instance has `handover`, says where data is. It is restored from a snapshot of any
 * age, so its removal must outlast its tombstone, and is recorded in the store's deletion log.
 */
import type { FindRemoval, Removal } from '@hearsay/kv/contract'
import { type InstanceDesc, InstanceState, sameTokens } from './instance-desc.ts'
import { isDurable } from './marks.ts'
import { RingDesc } from './ring-desc.ts'

const isLiveAndDurable = (entry: InstanceDesc | undefined): boolean =>
  entry !== undefined && !entry.isTombstone && isDurable(entry.versions)

/** Returns the durable entries of a ring, without tombstones, or `undefined` if it has none. */
export function onlyDurable(ring: RingDesc): RingDesc | undefined {
  const durable = [...ring].filter(([, entry]) => isLiveAndDurable(entry))
  return durable.length === 0 ? undefined : RingDesc.of(durable)
}

/**
 * Returns the durable entries that `incoming` removes. `upTo` is in Unix seconds. An entry that stops being durable
 * counts as removed up to that moment, because its later tombstone no longer shows what it was.
 */
export function durableRemovals(incoming: RingDesc, before: RingDesc): Removal[] {
  const removals: Removal[] = []
  incoming.forEachUnlike(before, (part, entry, former) => {
    const upTo = Number(entry.timestamp) - (entry.isTombstone ? 0 : 1)
    const isRemoval = isDurable(entry.versions)
      ? entry.isTombstone
      : isLiveAndDurable(former) && former!.timestamp <= upTo
    if (isRemoval) removals.push({ part, upTo, atMs: upTo * 1000 })
  })
  return removals
}

/** Returns tombstones for the durable entries that the log records as removed, or `undefined` if there are none. */
export function durableTombstones(ring: RingDesc, find: FindRemoval): RingDesc | undefined {
  const tombstones: [string, InstanceDesc][] = []
  ring.forEach((name, entry) => {
    const upTo = isLiveAndDurable(entry) ? find(name)?.upTo : undefined
    if (upTo !== undefined && entry.timestamp <= upTo)
      tombstones.push([name, entry.with({ state: InstanceState.LEFT, timestamp: upTo })])
  })
  return tombstones.length === 0 ? undefined : RingDesc.of(tombstones)
}

/** Whether a durable entry has appeared, disappeared or changed its tokens between two rings without tombstones. */
export function movesDurableEntry(before: RingDesc, now: RingDesc): boolean {
  let isMoved = false
  const compare = (_: string, entry: InstanceDesc, other: InstanceDesc | undefined): void => {
    isMoved ||= isLiveAndDurable(entry) && !(isLiveAndDurable(other) && sameTokens(entry.tokens, other!.tokens))
  }
  now.forEachUnlike(before, compare)
  before.forEachUnlike(now, compare)
  return isMoved
}
