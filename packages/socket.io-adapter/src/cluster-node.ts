/** The part of a hearsay node that this package uses. */

import type { HearsayNode } from '@hearsay/node'
import { codeOf } from '@hearsay/runtime/internal'

/**
 * The subset of a hearsay node that an adapter or emitter uses. Without `announce`, `members` and `on`, broadcasts may
 * be missed right after startup and while a server is paused.
 */
export type ClusterNode = Pick<
  HearsayNode,
  'name' | 'handle' | 'notify' | 'request' | 'publish' | 'unpublish' | 'published' | 'watchPublished'
> &
  Partial<Pick<HearsayNode, 'announce' | 'members' | 'on' | 'off'>>

/** Whether the node retains notifications for a member that is declared dead, and emits `gap` and `rejoin`. */
export const canResume = (node: ClusterNode): boolean => typeof node.announce === 'function'

/** Sends a notification that survives a pause of its receiver, if the node supports that. */
export const notifyRetained = (node: ClusterNode, member: string, name: string, body: unknown): Promise<void> =>
  canResume(node) ? node.notify(member, name, body, { retain: true }) : node.notify(member, name, body)

const GONE_CODES: ReadonlySet<unknown> = new Set(['MEMBER_GONE', 'UNKNOWN_MEMBER', 'NO_HANDLER'])

/** Whether a call failed because its receiver no longer exists. */
export const isGone = (error: unknown): boolean => GONE_CODES.has(codeOf(error))
