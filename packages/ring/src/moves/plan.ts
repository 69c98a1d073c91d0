/** Decides who copies which keys from whom in a layout's move. */
import type { Group, Placement } from './placement.ts'

/** The keys of one group that one instance has to copy. */
export interface Copy {
  readonly group: Group
  readonly target: string
  /** The source that is enough by itself: the replica that is replaced, or the one that spreads its data. */
  readonly preferred: string | undefined
  /** The sources if there is no such instance, or it is gone. All that can be reached are read. */
  readonly others: readonly string[]
  /** How many of `others` it takes to have every acknowledged write. */
  readonly neededCount: number
}

/** Returns the instances that copy a group's keys. `absent` names those that cannot. */
function targetsOf({ layout }: Placement, group: Group, absent: readonly string[]): readonly string[] {
  const { kind, id } = layout.move!
  const { current, future, outgoing } = group
  if (kind === 'refill') return current.includes(id) ? [id] : []
  if (kind === 'spread') return current.filter((each) => each !== id)
  const incoming = future.filter((each) => !current.includes(each))
  // Without a successor, the keys go to the replicas that remain.
  const isReplaced = incoming.some((each) => !absent.includes(each))
  return outgoing === undefined || isReplaced ? incoming : future
}

/** Returns all copies of the layout's move, including those whose target is absent. */
export function copiesOf(placement: Placement, absent: readonly string[] = []): Copy[] {
  const { kind, id } = placement.layout.move!
  const hasData = (each: string): boolean => !placement.seats.get(each)!.isLacking
  return placement.groups.flatMap((group) =>
    targetsOf(placement, group, absent).map((target): Copy => {
      if (kind === 'spread') return { group, target, preferred: id, others: [], neededCount: 1 }
      const peers = group.current.filter((each) => each !== target)
      const ownCount = Number(peers.length < group.current.length && hasData(target))
      // mutant: all-survivors
      const neededCount = Math.min(placement.blockingCount(group.current) - ownCount, peers.length)
      const preferred = group.outgoing !== undefined && hasData(group.outgoing) ? group.outgoing : undefined
      return { group, target, preferred, others: peers.filter(hasData), neededCount }
    }),
  )
}

/**
 * Returns the instances for lack of which the move must not end without the absent ones. Those would have to refill,
 * and so each of their keys must keep enough other replicas to copy from.
 */
export function missingTargets(placement: Placement, absent: readonly string[]): string[] {
  const isLacking = (id: string): boolean => absent.includes(id) || placement.seats.get(id)!.isLacking
  return placement.groups.flatMap(({ current, future }) => {
    if (future.length === 0) return current
    const lacking = future.filter(isLacking)
    const canRefill = future.length - lacking.length >= placement.blockingCount(future) // mutant: absent-refills
    return canRefill || !future.some((id) => absent.includes(id)) ? [] : lacking
  })
}

/** Returns the instances for lack of which a copy could miss acknowledged writes. */
export function missingSources({ group, target, preferred, others, neededCount }: Copy, isUp: (id: string) => boolean) {
  const available = others.filter(isUp)
  if ((preferred !== undefined && isUp(preferred)) || available.length >= neededCount) return []
  // An instance that spreads its data need not be a replica of the group.
  const sources = new Set(preferred === undefined ? group.current : [preferred, ...group.current])
  return [...sources].filter((id) => id !== target && !available.includes(id))
}
