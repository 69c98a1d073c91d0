/** Composes a sharded state from a node's ring, membership and requests. */
import type { HearsayNode, MessagingError, TaggedMemberEvent } from '@hearsay/node'
import type { ComposedMember } from '@hearsay/runtime'
import { asNode, detached, isIteration, type NodeInternals, shown } from '@hearsay/runtime/internal'
import { Caller } from '../calls/caller.ts'
import { accessOf, type TableAccess } from '../databases/table-access.ts'
import { ShardingError } from '../errors.ts'
import { listKeys } from '../keys/key-list.ts'
import {
  type Methods,
  type Settings,
  type ShardedClientOptions,
  type ShardedStateOptions,
  settingsOf,
} from '../options.ts'
import { Placement } from '../placement/placement.ts'
import { DELETE, MAX_KEY_LENGTH, UNLOAD } from '../protocol.ts'
import { Host } from './host.ts'
import type { CheckedName } from './plain-types.ts'
import { type Problem, seedWarning } from './problems.ts'
import { TableGuard } from './table-guard.ts'
import { refusingUncheckedStorage } from './unchecked-storage.ts'

/** The methods of one key, without their first parameter. Each rejects with a {@link ShardingError}. */
export type KeyMethods<M> = {
  readonly [Name in keyof M]: M[Name] extends (state: never, ...args: infer Arguments) => infer Result
    ? (...args: Arguments) => Promise<Awaited<Result>>
    : never
}

/** The keys and shards that this member currently holds. */
export interface ShardingMetrics {
  /** Number of keys in memory. */
  readonly keys: number
  /** Number of shards held, out of 1,024 in the cluster. */
  readonly shards: number
  /** Number of keys whose calls are waiting for the database. */
  readonly unsavedKeys: number
  /** Number of copies that were discarded with unsaved changes, other than through `onConflict`. */
  readonly discardedKeys: number
}

/** The result of {@link shardedState}. It closes with its node. */
export interface ShardedState<M> {
  /**
   * Returns the methods of a key, which run on the member that holds it. Throws a {@link ShardingError}
   * INVALID_ARGUMENT for an invalid key.
   */
  for(key: string): KeyMethods<M>
  /**
   * Removes a key from its holder's memory after this member's earlier calls, so that the next call loads it. Without
   * `save`, its state is gone. Rejects like a call.
   */
  unload(key: string): Promise<void>
  /**
   * Removes a key's row and its copy in memory, after this member's earlier calls to it. With `save`, it needs the
   * `delete` option, which the ready-made storage has. Rejects like a call; retrying is safe.
   */
  delete(key: string): Promise<void>
  /**
   * Returns the keys that any host has in memory, sorted. A key that moves meanwhile may be missing. Rejects with
   * UNAVAILABLE if a host does not respond.
   */
  keys(): Promise<string[]>
  metrics(): ShardingMetrics
}

/**
 * Requires each literal name in `reads` to be a method; other strings are checked at run time. `M` has no keys in the
 * compiler's first pass, before it has inferred the parameters of the methods.
 */
type CheckedReads<M, Read extends string> = { readonly reads?: readonly Read[] | undefined } & (string extends Read
  ? unknown
  : { readonly reads?: readonly ([keyof M] extends [never] ? string : NoInfer<keyof M>)[] | undefined })

/** Calls a sharded state that other members host. `M` is the type of their `methods`. */
export function shardedState<M extends object = Record<string, (state: never, ...args: unknown[]) => unknown>>(
  node: HearsayNode | ComposedMember,
  name: string,
  options: ShardedClientOptions & Partial<Record<'methods', undefined>>,
): Promise<ShardedState<M>>
/**
 * Keeps the state of each key in memory on one member, and moves it there when members join or leave. Call it with the
 * same name on every member that holds or uses the state. Rejects with a {@link ShardingError} CONFIG_INVALID, or with
 * the error of joining the ring. For a composed member, pass its started `Memberlist`.
 */
export function shardedState<
  State extends object,
  M extends object,
  Snapshot = State,
  Given extends keyof ShardedStateOptions<object> = 'save',
  Read extends string = string,
>(
  node: HearsayNode | ComposedMember,
  name: CheckedName<State, M, Given>,
  options: ShardedStateOptions<State, M & Methods<State>, Snapshot> & {
    readonly [Name in Given]?: unknown
  } & CheckedReads<M, Read>,
): Promise<ShardedState<M>>
export async function shardedState(
  member: HearsayNode | ComposedMember,
  name: string,
  options: object,
): Promise<ShardedState<object>> {
  const node = asNode(
    member,
    {
      messaging: 'new Messaging(memberlist)',
      store: 'replicate(store, { memberlist })',
      rings: 'new MemberRings({ memberlist, store })',
    },
    'shardedState',
    (message) => new ShardingError('CONFIG_INVALID', message),
  )
  // A key cannot be served while hosts disagree about the ring, which after a missed gossip lasts until a push/pull.
  if ((node as NodeInternals | undefined)?.isGossipOnly)
    throw new ShardingError(
      'CONFIG_INVALID',
      "shardedState needs direct replication, so that all hosts see a ring change at once. Remove replication: 'gossip' from the options of createNode.",
    )
  const settings = settingsOf(node, name, options as never)
  // The background work serves every caller, and must not inherit the context of this one.
  const { caller, host } = await detached(() => start(node, settings, accessOf(options)))
  const names = Array.from(settings.methods.keys())
  return {
    for(key, surplus?: unknown, collection?: unknown) {
      if (surplus !== undefined && !isIteration(key, surplus, collection))
        throw new ShardingError(
          'INVALID_ARGUMENT',
          'for() takes one key: combine several ids, as in for(JSON.stringify([a, b]))',
        )
      assertValidKey(key)
      if (names.length === 0) return anyMethods((method, args) => caller.call(key, method, args))
      const methods: Record<string, unknown> = {}
      for (const method of names) methods[method] = (...args: unknown[]) => caller.call(key, method, args)
      return methods
    },
    unload(key) {
      assertValidKey(key)
      return caller.call(key, UNLOAD, []) as Promise<void>
    },
    delete(key) {
      assertValidKey(key)
      return caller.call(key, DELETE, []) as Promise<void>
    },
    keys: () => listKeys(node, host.shards),
    metrics: () => ({
      keys: host.shards.keyCount,
      shards: host.shards.all.filter(({ isHeld }) => isHeld).length,
      unsavedKeys: host.shards.savingCount,
      discardedKeys: host.shards.reports.discardedCount,
    }),
  }
}

/** Returns an object with a method of every name, except those that `await`, JSON and string conversion look up. */
const anyMethods = (call: (method: string, args: unknown[]) => unknown): object =>
  new Proxy(
    {},
    {
      get: (target, name) =>
        typeof name === 'symbol' || name === 'then' || name === 'toJSON' || name in target
          ? Reflect.get(target, name)
          : (...args: unknown[]) => call(name, args),
    },
  )

async function start(
  node: HearsayNode & NodeInternals<Problem>,
  settings: Settings,
  table: TableAccess | undefined,
): Promise<{ caller: Caller; host: Host }> {
  const ring = node.ring(`sharding/${settings.name}`, { instanceId: node.name })
  const closed = new AbortController()
  const placement = new Placement(node, ring, settings.minMembers)
  const guard = table && settings.host ? new TableGuard(node, settings, placement, table, closed.signal) : undefined
  // A call-only member also responds to shard acquisition polls, since it may list a host that the requester does not.
  const host = new Host(node, guard?.guarded() ?? refusingUncheckedStorage(settings), placement, closed.signal)
  const { shards } = host
  const caller = new Caller(node, settings, placement, shards.reports, seedWarning(node, shards))
  const changes = ring.changes({ signal: closed.signal, initial: false })
  const changed = (): void => {
    placement.refresh()
    guard?.hostsChanged()
    host.rebalance()
  }
  const memberChanged = (event: TaggedMemberEvent): void => {
    const { type, member } = event
    shards.partitions.memberChanged(event)
    if (type === 'leave' || type === 'fail') for (const part of [host, caller, guard]) part?.forget(member.name)
    changed()
  }
  const rejoined = (): void => shards.partitions.declaredDead()
  const cleanups: (() => void)[] = [
    () => void node.off('member', memberChanged),
    () => void node.off('rejoin', rejoined),
  ]
  const close = (): void => {
    if (!caller.isClosed) host.departure.reportRest(node.member(node.name)?.status === 'left')
    caller.isClosed = true
    closed.abort()
    for (const cleanup of cleanups) cleanup()
  }
  const follow = async (): Promise<void> => {
    for await (const _ of changes) changed()
  }
  try {
    cleanups.push(...host.listen(caller))
    if (guard) cleanups.push(guard.listen())
    node.activity?.shardedStates.set(settings.name, {
      hosts: () => placement.hosts,
      local: () => ({
        keys: shards.keyCount,
        unsavedKeys: shards.savingCount,
        failedCalls: caller.failedCalls,
        ...shards.counters,
      }),
    })
    cleanups.push(() => void node.activity?.shardedStates.delete(settings.name))
    node.on('member', memberChanged)
    node.on('rejoin', rejoined)
    follow().then(close, close)
    if (guard) await guard.admit()
    const hosts = ring.instances().flatMap(({ id }) => (id !== node.name && placement.isLive(id) ? [id] : []))
    for (const member of await host.findLeaving(hosts)) caller.avoid(member)
    shards.isLeaving = node.isLeaving === true
    const onLeaving = (): Promise<void> => host.leave() // mutant: hand-over-on-leave
    if (!settings.host || shards.isLeaving) return { caller, host }
    // The others offer shards as soon as they see the entry, and a silent member must not delay accepting them.
    await ring.join({ onLeaving, skipsDelivery: true })
  } catch (error) {
    close()
    if ((error as MessagingError).code !== 'HANDLER_EXISTS') throw error
    throw new ShardingError(
      'CONFIG_INVALID',
      `this node already has a sharded state named ${settings.name}; share that one`,
    )
  }
  shards.isHosting = true
  changed()
  node.addProblemSource?.(() => host.problems())
  void host.sweep()
  return { caller, host }
}

/** Matches a lone surrogate, which would be replaced in transit so that the key would hash to another shard. */
const LONE_SURROGATE = /\p{Surrogate}/u

function assertValidKey(key: unknown): void {
  if (typeof key === 'string' && key.length > 0 && key.length <= MAX_KEY_LENGTH && !LONE_SURROGATE.test(key)) return
  const message = `the key must be a well-formed string of 1 to ${MAX_KEY_LENGTH} characters, not ${shown(key)}`
  throw new ShardingError('INVALID_ARGUMENT', message)
}
