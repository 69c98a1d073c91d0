/** Decides who copies which keys from whom, in a layout's move or in a repair. */
import type { KeyRanges } from '../lookup/range-set.ts'
import { blockingCountOf, type Group, type Placement } from './placement.ts'

/** The keys of one group that one instance has to copy. */
export interface Copy {
  readonly group: Group
  readonly target: string
  /** The source that is enough by itself: the replica that the target replaces, or the one that spreads its data. */
  readonly preferred: string | undefined
  /** The sources if there is no such instance, or it is gone. */
  readonly others: readonly string[]
  /** How many of `others` it takes to have every acknowledged write. */
  readonly neededCount: number
}

const hasData = ({ seats }: Placement, id: string): boolean => !seats.get(id)!.isLacking

function copyOf(placement: Placement, group: Group, target: string, replaced?: string): Copy {
  const peers = group.current.filter((each) => each !== target)
  const ownCount = Number(peers.length < group.current.length && hasData(placement, target))
  // mutant: all-survivors
  const neededCount = Math.min(blockingCountOf(group.current) - ownCount, peers.length)
  const preferred = replaced !== undefined && neededCount > 0 && hasData(placement, replaced) ? replaced : undefined
  return { group, target, preferred, others: peers.filter((id) => hasData(placement, id)), neededCount }
}

/** Returns the copies of one group. `absent` names the instances that cannot make theirs. */
function copiesIn(placement: Placement, group: Group, absent: readonly string[]): Copy[] {
  const { kind, id } = placement.layout.move!
  const { current, future, outgoing } = group
  if (kind === 'refill') return [copyOf(placement, group, id)]
  if (kind === 'spread')
    return current.flatMap((target) =>
      target === id ? [] : { group, target, preferred: id, others: [], neededCount: 1 },
    )
  const incoming = future.filter((each) => !current.includes(each))
  // If each replica that goes has a successor of its own, every write keeps its number of copies.
  const isReplaced = incoming.length >= outgoing.length && !incoming.some((each) => absent.includes(each)) // mutant: one-successor-each
  if (isReplaced || outgoing.length === 0)
    return incoming.map((target, at) => copyOf(placement, group, target, outgoing[at]))
  return future.map((target) => copyOf(placement, group, target, outgoing.length === 1 ? outgoing[0] : undefined))
}

/** Returns all copies of the layout's move, including those whose target is absent. */
export const copiesOf = (placement: Placement, absent: readonly string[] = []): Copy[] =>
  placement.movedGroups.flatMap((group) => copiesIn(placement, group, absent))

/** Returns the copies after which a replica has every acknowledged write of these keys. */
export const repairsOf = (placement: Placement, id: string, keys: KeyRanges): Copy[] =>
  placement.groupsIn(keys.within(placement.rangesOf(id))).map((group) => copyOf(placement, group, id))

/**
 * Returns the instances for lack of which the move must not end without the absent ones. Those would have to refill,
 * and so each of their keys must keep enough other replicas to copy from, or as many as `neededOf` returns.
 */
export function missingTargets(placement: Placement, absent: readonly string[], neededOf = blockingCountOf): string[] {
  const { current, future: anyFuture } = placement.replicasOf(0)
  if (anyFuture.length === 0) return [...current]
  const isLacking = (id: string): boolean => absent.includes(id) || !hasData(placement, id)
  return placement.groupsIn(placement.rangesOf(...absent)).flatMap(({ future }) => {
    const lacking = future.filter(isLacking)
    const canRefill = future.length - lacking.length >= neededOf(future) // mutant: absent-refills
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
