/**
 * Keeps rejoins from harming dskit members. They never reconnect by default, so without hearsay the survivor of a
 * replaced cluster would not bring its outdated rings to the new one.
 */
import { isClockIncarnation } from '@hearsay/runtime/internal'
import type { PushPull } from '@hearsay/wire'
import type { Context } from './context.ts'
import { isAlivePeer, NO_PEER, StateNumber } from './members.ts'

/** Returns the names of the dskit members that a state lists as alive or suspect. */
export function dskitMembersIn({ isDskitTransport }: Context, { nodes }: Pick<PushPull, 'nodes'>): string[] {
  if (!isDskitTransport) return []
  const isLive = (state: number): boolean => state === StateNumber.alive || state === StateNumber.suspect
  return [...nodes].flatMap(({ name, state, incarnation }) =>
    isLive(state) && !isClockIncarnation(incarnation) ? name : [],
  )
}

export const dskitPeers = (context: Context): string[] =>
  context.isDskitTransport ? dskitMembersIn(context, { nodes: context.table.states() }) : []

/** Returns whether joining the sender of a state would connect two groups of dskit members that should stay apart. */
export function isHarmfulBridge(context: Context, state: PushPull): boolean {
  const theirs = dskitMembersIn(context, state)
  if (theirs.length === 0 || dskitPeers(context).length === 0) return false
  if (!state.membersOnly) return !context.mayBridge(state.userState)
  // A hearsay member answers an inquiry without its rings. The dskit members of a separate group are retried too.
  const { table } = context
  return !theirs.some((name) => table.find(name) !== NO_PEER && isAlivePeer(table, table.find(name)))
}
