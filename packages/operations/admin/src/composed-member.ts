/** Accepts a composed member in the place of a node. */
import type { ComposedMember } from '@hearsay/runtime'
import { asNode } from '@hearsay/runtime/internal'
import type { AdminNode } from './admin-node.ts'

/** Throws a `TypeError` with the code `CONFIG_INVALID` for a composed member without a store. */
export const adminNodeOf = (member: AdminNode | ComposedMember, caller: string): AdminNode =>
  asNode(member, { store: 'replicate(store, { memberlist })' }, caller)

/** Whether a composed member has yet to listen, so that it has no address. A node exists only after its start. */
export const isStarting = (member: AdminNode | ComposedMember): boolean =>
  ['new', 'starting'].includes(Object(member).phase)
