/** `replicate`, the public call that attaches a store to a memberlist: its types, and the validation of its input. */
import type { Memberlist } from '@hearsay/membership'
import {
  assertOptions,
  type Checks,
  checkedLater,
  hasMethods,
  internal,
  mustWithoutValue,
  number,
  required,
} from '@hearsay/runtime/internal'
import type { KvStore } from '../store/kv-store.ts'
import type { KvDelegate } from '../types/delegate.ts'
import { KvError } from '../types/errors.ts'
import { invalidOptions } from '../types/options.ts'
import type { StoreMessaging } from './messaging-port.ts'
import { type NodeRole, type Replication, StoreReplication } from './store-replication.ts'

/** Options of {@link replicate}. */
export interface ReplicateOptions {
  /** A `Memberlist` from `@hearsay/membership` that has not been started. */
  readonly memberlist: { use(delegate: KvDelegate): unknown }
  /**
   * That memberlist's `Messaging` from `@hearsay/messaging`, which is also used if it is omitted. Without one, changes
   * spread by gossip and push/pull, as in dskit.
   */
  readonly messaging?: { send(member: string, body: never): Promise<void> } | undefined
  /**
   * How long `leave` waits for pending messages, requests and handlers, in milliseconds; 0 means no limit. Default:
   * 10 000, and no limit for a transfer of the store that is making progress.
   */
  readonly flushTimeoutMs?: number | undefined
  /** @internal Set by `createNode`. */
  readonly node?: NodeRole | undefined
}

const SAME_VERSION = 'of the same version as @hearsay/kv'
const checks: Checks<ReplicateOptions> = {
  memberlist: required(mustWithoutValue(`a Memberlist ${SAME_VERSION}`, (value) => hasMethods(value, 'storeSupport'))),
  messaging: mustWithoutValue(`a Messaging ${SAME_VERSION}`, (value) => hasMethods(value, 'connectStore')),
  flushTimeoutMs: number(0),
  node: internal(checkedLater),
}

/**
 * Replicates a store among the members of a memberlist. Call it before `memberlist.start()`.
 *
 * The store's messages are kept apart from the application's. Unless the store has its own `maxGossipedBytes` and
 * `maxStateBytes`, they are derived from the transport and from the encryption keys at the start.
 *
 * Throws {@link KvError} OPTION_INVALID for invalid arguments, and for calls in the wrong order.
 */
export function replicate(store: KvStore, options: ReplicateOptions): Replication {
  if (!hasMethods(store, 'useLimits'))
    throw new KvError('OPTION_INVALID', 'the first argument must be a KvStore: call replicate(store, { memberlist })')
  assertOptions(options, checks, invalidOptions)
  store.closing.throwIfAborted()
  // The published option types cannot name these classes, because their packages may not be installed.
  const memberlist = options.memberlist as Memberlist
  const problem = orderProblem(store, memberlist) ?? messagingProblem(options.messaging, memberlist)
  if (problem) throw new KvError('OPTION_INVALID', problem)
  return new StoreReplication(store, { ...options, memberlist })
}

function messagingProblem(passed: object | undefined, { parts }: Memberlist): string | undefined {
  const own = parts.messaging?.api as StoreMessaging | undefined
  if (passed && passed !== own) return 'messaging belongs to another memberlist. Pass new Messaging(memberlist).'
  return own?.isClosed ? 'messaging is closed. Close it only after the member has left.' : undefined
}

function orderProblem(store: KvStore, { phase, parts }: Memberlist): string | undefined {
  if (phase === 'closed') return 'the memberlist is closed. Create a new one, and call replicate() before its start().'
  if (phase !== 'new') return 'the memberlist has already been started. Call replicate() before memberlist.start().'
  if (store.shutdown || store.isAttached)
    return 'the store is already replicated. Call replicate() once, and give each memberlist its own KvStore.'
  return parts.store && 'the memberlist already has a store. Share that one, and keep its users apart by key prefixes.'
}
