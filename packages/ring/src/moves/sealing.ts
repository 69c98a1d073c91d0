/** Keeps a caller with a move's layout from reading a key without the writes of the next layout. */
import type { RingLink } from './link.ts'
import { type Group, type Placement, quorumOf } from './placement.ts'

/** Whether a quorum of the future replicas can leave out a whole quorum of the current ones, as from one to three. */
const isOutgrown = ({ current, future }: Group): boolean => quorumOf(current) + quorumOf(future) <= future.length

/**
 * Either the replicas that lose a key stop serving it, or so many others stop that no quorum is left. Resolves with the
 * instances for lack of which neither has happened.
 */
export async function seal(link: RingLink, { layout, movedGroups }: Placement): Promise<string[]> {
  const stop = async (ids: readonly string[], isWhole: boolean): Promise<string[]> => {
    const unique = [...new Set(ids)]
    const results = await Promise.allSettled(unique.map((id) => link.call(id, 'seal', { isWhole }, layout)))
    return unique.filter((_, at) => results[at]!.status === 'fulfilled')
  }
  const sealed = await stop(
    movedGroups.flatMap(({ outgoing }) => outgoing),
    false,
  )
  const isOpen = (group: Group): boolean => group.outgoing.some((id) => !sealed.includes(id)) || isOutgrown(group) // mutant: seal-outgrown
  const open = movedGroups.filter(isOpen) // mutant: seal-survivors
  const stopped = await stop(
    open.flatMap(({ current, outgoing }) => current.filter((id) => !outgoing.includes(id))),
    true,
  )
  return open.flatMap(({ current, outgoing }) => {
    const serving = current.filter((id) => !stopped.includes(id) && !(outgoing.includes(id) && sealed.includes(id)))
    return serving.length >= quorumOf(current) ? serving : []
  })
}
