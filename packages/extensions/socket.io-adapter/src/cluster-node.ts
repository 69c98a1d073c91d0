/** The part of a hearsay node that this package uses. */

import type { HearsayNode } from '@hearsay/node'
import type { ComposedMember } from '@hearsay/runtime'
import { asNode, codeOf } from '@hearsay/runtime/internal'

export type ClusterNode = Pick<
  HearsayNode,
  | 'name'
  | 'handle'
  | 'notify'
  | 'request'
  | 'publish'
  | 'unpublish'
  | 'published'
  | 'watchPublished'
  | 'members'
  | 'on'
  | 'off'
>

/** Returns a node as it is, and the `Memberlist` of a composed member as a node. */
export const clusterNodeOf = (member: ClusterNode | ComposedMember, caller: string): ClusterNode =>
  asNode(member, { messaging: 'new Messaging(memberlist)', store: 'replicate(store, { memberlist })' }, caller)

/** Sends a notification that survives a pause of its receiver. */
export const notifyRetained = (node: ClusterNode, member: string, name: string, body: unknown): Promise<void> =>
  node.notify(member, name, body, { retain: true })

const GONE_CODES: ReadonlySet<unknown> = new Set(['MEMBER_GONE', 'UNKNOWN_MEMBER', 'NO_HANDLER'])

/** Whether a call failed because its receiver no longer exists. */
export const isGone = (error: unknown): boolean => GONE_CODES.has(codeOf(error))
