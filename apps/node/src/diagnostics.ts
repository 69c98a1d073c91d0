/** The diagnostics channels on which nodes publish. */
import { channel } from 'node:diagnostics_channel'
import type { KvChange } from '@hearsay/kv'
import type { TaggedMemberEvent } from '@hearsay/membership'
import type { HearsayNode, SeedStatus } from './node.ts'

/**
 * The messages that nodes publish on `node:diagnostics_channel`, by channel name. Channels without subscribers have no
 * overhead.
 */
export interface Diagnostics {
  /** A node is listening and has tried its seeds. */
  'hearsay:start': { readonly node: HearsayNode }
  /** A node was closed. */
  'hearsay:close': { readonly node: HearsayNode }
  /** A node observed a membership change. */
  'hearsay:member': { readonly node: HearsayNode; readonly event: TaggedMemberEvent }
  /** A key in the store changed. */
  'hearsay:kv': { readonly node: HearsayNode; readonly change: KvChange }
  /** An attempt to join a seed finished. */
  'hearsay:seed': { readonly node: HearsayNode; readonly status: SeedStatus }
}

/** Publishing on a channel without subscribers does nothing. */
export const diagnostics: {
  readonly [Name in keyof Diagnostics]: { readonly hasSubscribers: boolean; publish(message: Diagnostics[Name]): void }
} = {
  'hearsay:start': channel('hearsay:start'),
  'hearsay:close': channel('hearsay:close'),
  'hearsay:member': channel('hearsay:member'),
  'hearsay:kv': channel('hearsay:kv'),
  'hearsay:seed': channel('hearsay:seed'),
}
