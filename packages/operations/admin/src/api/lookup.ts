/** `GET /api/v1/rings/{key}/lookup`: the instances that hold a key, and why. */
import type { InstanceView, OperationName, Reading, ReplicationSet } from '@hearsay/ring'
import type { AdminNode, AdminRingView } from '../admin-node.ts'
import { rememberedIn } from '../checks/node-evidence.ts'
import { operationMasks } from '../dskit/operations.ts'
import { ProblemError } from '../http/requests.ts'
import { lookupKey } from './lookup-key.ts'
import { type DistributorSettings, lookupSettings } from './lookup-settings.ts'
import { assertRingExists, type ReplicaJson } from './rings.ts'

const operationNames = Object.keys(operationMasks) as readonly OperationName[]

export interface LookupJson {
  /** The first token after the key. */
  readonly token: number
  /** The instance with that token, healthy or not. */
  readonly owner: string
  /** The instance that `ring.owner` returns. Present for the `key` parameter, if any instance is ACTIVE and healthy. */
  readonly keyOwner?: string
  /** Healthy replicas in ring order from the key. */
  readonly replicas: readonly ReplicaJson[]
  /** The key's position in the ring. Absent when the lookup used the `key` parameter. */
  readonly keyToken?: number
  /** Replicas that cannot serve the operation, in ring order. Absent when all can. */
  readonly skipped?: readonly (ReplicaJson & { readonly reason: string })[]
  /** How many of the healthy replicas may fail without the operation failing. */
  readonly maxErrors: number
  /**
   * Explains the result: the first token and its owner, the following replicas, and the instances that were skipped.
   */
  readonly why: string
  /**
   * Settings of the servers that can change the result and had to be assumed, such as `rf=3`. Absent for the `key`
   * parameter.
   */
  readonly assumed?: readonly string[]
}

/**
 * Looks a key up as the ring's clients do. Throws a {@link ProblemError} if the query is invalid or the lookup fails.
 */
export function lookup(
  node: AdminNode,
  ringKey: string,
  query: URLSearchParams,
  distributors?: DistributorSettings,
): LookupJson {
  assertRingExists(node, ringKey)
  const { key, assumed: assumedForKey = [] } = lookupKey(query)
  // The distributors of Loki and Mimir do not replace a replica that is leaving.
  const defaultOp: OperationName = query.has('hash') ? 'write-no-extend' : 'write'
  const op = operationNames.find((name) => name === (query.get('op') ?? defaultOp))
  if (!op) throw new ProblemError('query-invalid', `op must be one of ${operationNames.join(', ')}`)
  const { reading, shard, assumed: assumedForRing } = lookupSettings(node, ringKey, query, distributors)
  const assumed = [...assumedForRing, ...assumedForKey]
  const ring = node.ring(ringKey)
  if (rememberedIn(node, ringKey, ring.view(reading)).length > 0)
    assumed.push('the ring is unchanged since the daemon lost contact with the servers')
  const shardOf = (options: Reading) => shard && ring.view(options).shard(shard.tenant, shard.size)
  const sought = typeof key === 'number' ? { token: key } : key
  const find = (mask: number, options: Reading): ReplicationSet =>
    shardOf(options)?.get(sought, mask) ?? ring.replicas(sought, { op: mask, reading: options })
  const view = shardOf(reading) ?? ring.view(reading)
  const owner = view.owner(sought)
  if (!owner) throw new ProblemError('lookup-failed', 'no instance of the ring holds a token')
  // Repeat the lookup with all states allowed and no heartbeat timeout, to find the unhealthy replicas that were
  // skipped.
  const lenient = { ...reading, followsMembership: false, heartbeatTimeoutMs: Number.POSITIVE_INFINITY }
  const preferred = typeof key === 'string' ? ring.view(reading).preferred(key) : []
  const ofKey = { token: owner.token, owner: owner.instance.id, ...(preferred[0] && { keyOwner: preferred[0].id }) }
  const withoutQuorum = (reason: string): LookupJson | undefined =>
    preferred[0] && {
      ...ofKey,
      replicas: preferred.map(replicaJson),
      maxErrors: 0,
      why: `${preferred[0].id} is the first healthy instance after the key; an operation that needs a quorum would fail: ${reason}`,
    }
  const candidates = explained(
    () => find(operationMasks[op] | operationMasks.reporting, lenient),
    [],
    assumed,
    withoutQuorum,
  ).instances.flatMap(({ id }) => view.instances.find((each) => each.id === id) ?? [])
  const skipped = candidates.filter((each) => !each.serves(operationMasks[op]))
  const { instances, maxErrors } = explained(() => find(operationMasks[op], reading), skipped, assumed, withoutQuorum)
  return {
    ...ofKey,
    replicas: instances.map(replicaJson),
    ...(typeof key === 'number' && { keyToken: key }),
    ...(skipped.length > 0 && { skipped: skipped.map((each) => ({ ...replicaJson(each), reason: faultOf(each) })) }),
    maxErrors,
    why: why(owner, instances, skipped, view),
    ...(assumed.length > 0 && { assumed }),
  }
}

const replicaJson = ({ id, address, zone, state }: InstanceView): ReplicaJson => ({ id, addr: address, zone, state })

/** Returns the reason why a skipped instance cannot serve the operation. */
function faultOf({ isHeartbeatHealthy, isDead, state }: InstanceView): string {
  if (isHeartbeatHealthy) return `it is ${state}`
  return isDead ? 'its process is dead' : 'its heartbeat is too old'
}

/**
 * Runs a search. If too few replicas remain, the error names the skipped instances and the assumed settings, and
 * includes the result of `withoutQuorum`.
 */
function explained(
  search: () => ReplicationSet,
  skipped: readonly InstanceView[],
  assumed: readonly string[],
  withoutQuorum: (reason: string) => LookupJson | undefined,
): ReplicationSet {
  try {
    return search()
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: unknown }
    if (typeof code !== 'string') throw error
    const reasons = skipped.slice(0, MAX_EXPLAINED).map((each) => `${each.id} is skipped because ${faultOf(each)}`)
    const detail = [message, ...reasons, ...assumed.map((setting) => `assumed: ${setting}`)].join('; ')
    throw new ProblemError('lookup-failed', detail, { code, withoutQuorum: withoutQuorum(detail) })
  }
}

function why(
  owner: { readonly token: number; readonly instance: InstanceView },
  replicas: readonly InstanceView[],
  skipped: readonly InstanceView[],
  view: AdminRingView,
): string {
  const { id } = owner.instance
  const first = `the first token after the key is ${owner.token}, held by ${id}`
  const isReplica = (instance: InstanceView) => replicas.some((replica) => replica.id === instance.id)
  const isSkipped = (instance: InstanceView) => skipped.some((each) => each.id === instance.id)
  const start = isReplica(owner.instance)
    ? first
    : `${first}, which does not serve because ${isSkipped(owner.instance) ? faultOf(owner.instance) : 'its zone is excluded'}`
  const next = replicas.filter((replica) => replica.id !== id)
  const order = inRingOrder(view.instances, owner.token)
  const last = order.findLastIndex((each) => isReplica(each) || isSkipped(each))
  const passed = order.slice(0, last + 1).filter((each) => each.id !== id && !isReplica(each))
  const reasons = passed
    .slice(0, MAX_EXPLAINED)
    .map(
      (each) =>
        `${each.id} is skipped because ${isSkipped(each) ? faultOf(each) : `zone ${each.zone} already has a replica`}`,
    )
  if (passed.length > MAX_EXPLAINED) reasons.push(`${passed.length - MAX_EXPLAINED} more are skipped`)
  const following = next.length === 0 ? [] : [`next in the ring: ${next.map((replica) => replica.id).join(', ')}`]
  return [start, ...following, ...reasons].join('; ')
}

/** Maximum number of skipped instances that a lookup explains. */
const MAX_EXPLAINED = 8

/** Sorts instances in ring order, by their first token at or after `token`. */
function inRingOrder(instances: readonly InstanceView[], token: number): readonly InstanceView[] {
  return instances
    .flatMap((instance) => {
      const first = instance.tokens.find((each) => each >= token) ?? instance.tokens[0]
      return first === undefined ? [] : [{ instance, distance: (first - token + 2 ** 32) % 2 ** 32 }]
    })
    .sort((a, b) => a.distance - b.distance)
    .map(({ instance }) => instance)
}
