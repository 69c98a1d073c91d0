/**
 * Keeps rejoins from harming dskit members. They never reconnect by default, so without hearsay the survivor of a
 * replaced cluster would not bring its outdated rings to the new one.
 */
import { isClockIncarnation } from '@hearsay/runtime/internal'
import type { PushPull } from '@hearsay/wire'
import type { Context } from './context.ts'
import { StateNumber } from './members.ts'

/** Returns the names of the dskit members that a state lists as alive or suspect. */
export function dskitMembersIn({ isDskitTransport }: Context, { nodes }: Pick<PushPull, 'nodes'>): string[] {
  if (!isDskitTransport) return []
  const isLive = (state: number): boolean => state === StateNumber.alive || state === StateNumber.suspect
  return [...nodes].flatMap(({ name, state, incarnation }) =>
    isLive(state) && !isClockIncarnation(incarnation) ? name : [],
  )
}

/** Returns whether joining the sender of a state would connect two groups of dskit members that should stay apart. */
export function isHarmfulBridge(context: Context, state: PushPull): boolean {
  const theirs = new Set(dskitMembersIn(context, state))
  if (theirs.size === 0) return false
  const ours = dskitMembersIn(context, { nodes: context.table.states() })
  if (ours.length === 0 || ours.some((name) => theirs.has(name))) return false
  // A hearsay member answers an inquiry without its rings. The dskit members of its group are retried too.
  return state.membersOnly === true || !context.mayBridge(state.userState)
}
