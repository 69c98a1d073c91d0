/** The events of a node: those for listeners, and diagnostics channels. */
import { channel } from 'node:diagnostics_channel'
import type { KvChange } from '@hearsay/kv'
import type { TaggedMemberEvent } from '@hearsay/membership/internal'
import type { GapEvent, NodeMessage, RejoinEvent } from '@hearsay/messaging/internal'
import type { HearsayNode, SeedStatus } from './node.ts'

export { MAX_WAITING_MESSAGES } from '@hearsay/messaging/internal'
export type { GapEvent, NodeMessage, RejoinEvent }

/** The events of a node, by name. */
export interface NodeEvents {
  /** What another member sent or broadcast. */
  message: NodeMessage
  /** A change of a member, with evidence. */
  member: TaggedMemberEvent
  /** Broadcasts of a member may have been lost. Reload whatever depends on them. */
  gap: GapEvent
  /** This node had been declared dead, and is a member again. */
  rejoin: RejoinEvent
}

/** What the nodes of a process publish with `node:diagnostics_channel`, by channel. It costs nothing without subscribers. */
export interface Diagnostics {
  /** A node listens and has tried its seeds. */
  'hearsay:start': { readonly node: HearsayNode }
  /** A node was closed. */
  'hearsay:close': { readonly node: HearsayNode }
  /** A change of a member, as this node saw it. */
  'hearsay:member': { readonly node: HearsayNode; readonly event: TaggedMemberEvent }
  /** A key of the store has changed. */
  'hearsay:kv': { readonly node: HearsayNode; readonly change: KvChange }
  /** The outcome of joining a seed. */
  'hearsay:seed': { readonly node: HearsayNode; readonly status: SeedStatus }
}

/** Publishing on a channel without subscribers does nothing. */
export const diagnostics: { readonly [Name in keyof Diagnostics]: { publish(message: Diagnostics[Name]): void } } = {
  'hearsay:start': channel('hearsay:start'),
  'hearsay:close': channel('hearsay:close'),
  'hearsay:member': channel('hearsay:member'),
  'hearsay:kv': channel('hearsay:kv'),
  'hearsay:seed': channel('hearsay:seed'),
}
