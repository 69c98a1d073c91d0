/** Composes a sharded state from a node's ring, membership and requests. */
import type { HearsayNode, MessagingError, TaggedMemberEvent } from '@hearsay/node'
import { shown } from '@hearsay/runtime'
import { detached } from '@hearsay/runtime/internal'
import { Caller } from './caller.ts'
import { ShardingError } from './errors.ts'
import { Host } from './host.ts'
import { type Methods, type Settings, type ShardedStateOptions, settingsOf } from './options.ts'
import { Placement } from './placement.ts'
import { MAX_KEY_LENGTH } from './protocol.ts'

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
}

/** The result of {@link shardedState}. It closes with its node. */
export interface ShardedState<M> {
  /**
   * Returns the methods of a key, which run on the member that holds it. Throws a {@link ShardingError}
   * INVALID_ARGUMENT for an invalid key.
   */
  for(key: string): KeyMethods<M>
  metrics(): ShardingMetrics
}

/**
 * Keeps the state of each key in memory on one member, and moves it there when members join or leave. Call it with the
 * same name on every member that holds or uses the state. Rejects with a {@link ShardingError} CONFIG_INVALID, or with
 * the error of joining the ring.
 */
export async function shardedState<State extends object, M extends object, Snapshot = State>(
  node: HearsayNode,
  name: string,
  options: ShardedStateOptions<State, M & Methods<State>, Snapshot>,
): Promise<ShardedState<M>> {
  const settings = settingsOf(node, name, options as never)
  // The background work serves every caller, and must not inherit the context of this one.
  const { caller, host } = await detached(start, node, settings)
  const names = Array.from(settings.methods.keys())
  return {
    for(key) {
      assertValidKey(key)
      const methods: Record<string, unknown> = {}
      for (const method of names) methods[method] = (...args: unknown[]) => caller.call(key, method, args)
      return methods as KeyMethods<M>
    },
    metrics: () => ({
      keys: host.shards.keyCount,
      shards: host.shards.all.filter(({ isHeld }) => isHeld).length,
    }),
  }
}

async function start(node: HearsayNode, settings: Settings): Promise<{ caller: Caller; host: Host }> {
  const ring = node.ring(`sharding/${settings.name}`, { instanceId: node.name })
  const closed = new AbortController()
  const placement = new Placement(node, ring, settings.minMembers)
  const caller = new Caller(node, settings, placement)
  // A call-only member also responds to shard acquisition polls, since it may list a host that the requester does not.
  const host = new Host(node, settings, placement, closed.signal)
  const changes = ring.changes({ signal: closed.signal })
  let isHosting = false
  const changed = (): void => {
    placement.refresh()
    if (isHosting) host.rebalance()
  }
  const memberChanged = ({ type, member }: TaggedMemberEvent): void => {
    if (type === 'leave' || type === 'fail') for (const part of [host, caller]) part.forget(member.name)
    changed()
  }
  const cleanups: (() => void)[] = [() => void node.off('member', memberChanged)]
  const close = (): void => {
    if (!caller.isClosed && node.member(node.name)?.status === 'left') host.reportRest()
    caller.isClosed = true
    closed.abort()
    for (const cleanup of cleanups) cleanup()
  }
  const follow = async (): Promise<void> => {
    for await (const _ of changes) changed()
  }
  try {
    cleanups.push(...host.listen(caller))
    node.on('member', memberChanged)
    follow().then(close, close)
    // Acquiring a shard is safe only once every other member has this one in its member list.
    await node.announce()
    const hosts = ring.instances().flatMap(({ id }) => (id !== node.name && placement.isLive(id) ? [id] : []))
    for (const member of await host.findLeaving(hosts)) caller.avoid(member)
    isHosting = settings.host
    const onLeaving = (): Promise<void> => host.leave() // mutant: hand-over-on-leave
    if (isHosting) await ring.join({ onLeaving })
  } catch (error) {
    close()
    if ((error as MessagingError).code !== 'HANDLER_EXISTS') throw error
    throw new ShardingError(
      'CONFIG_INVALID',
      `this node already has a sharded state named ${settings.name}; share that one`,
    )
  }
  changed()
  if (isHosting) void host.sweep()
  return { caller, host }
}

/** Matches a lone surrogate, which would be replaced in transit so that the key would hash to another shard. */
const LONE_SURROGATE = /\p{Surrogate}/u

function assertValidKey(key: unknown): void {
  if (typeof key === 'string' && key.length > 0 && key.length <= MAX_KEY_LENGTH && !LONE_SURROGATE.test(key)) return
  const message = `the key must be a well-formed string of 1 to ${MAX_KEY_LENGTH} characters, not ${shown(key)}`
  throw new ShardingError('INVALID_ARGUMENT', message)
}
