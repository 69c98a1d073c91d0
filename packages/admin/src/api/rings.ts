/** `/api/v1/rings`: hash rings, the instances that hold a key, and removing an instance. */
import type { InstanceView, OperationName, OwnershipShare, ReplicaOptions, ReplicationSet } from '@hearsay/ring'
import type { AdminNode, AdminRing, AdminRingView } from '../admin-node.ts'
import { asProblem, ProblemError, readJson } from '../http/requests.ts'

/** A ring as the list shows it. */
export interface RingSummaryJson {
  readonly key: string
  readonly instances: number
  /** How many instances are in each state. */
  readonly states: Readonly<Record<string, number>>
  readonly unhealthy: number
  readonly tokens: number
  readonly zones: readonly string[]
}

/** An instance of a ring. */
export interface InstanceJson extends ReplicaJson {
  /** Its last heartbeat is recent enough, and its process not known to be dead. */
  readonly healthy: boolean
  /** Unix seconds of the last heartbeat. */
  readonly timestamp: number
  /** Unix seconds; 0 when unknown. */
  readonly registeredTimestamp: number
  readonly readOnly: boolean
  /** Ascending, without those that another instance holds. */
  readonly tokens: readonly number[]
  /** Share of the whole ring, 0 to 1. */
  readonly ownership: number
  /** Share among the instances of its zone, 0 to 1. */
  readonly zoneOwnership: number
}

/** One ring. */
export interface RingJson extends Omit<RingSummaryJson, 'instances'> {
  /** The time that heartbeats were compared with, in ISO 8601. */
  readonly at: string
  /** In order of their ids. */
  readonly instances: readonly InstanceJson[]
}

/** Every ring in the store, in order of their keys. */
export const ringsJson = (node: AdminNode): { readonly rings: readonly RingSummaryJson[] } => ({
  rings: [...node.rings()].sort().map((key) => summary(key, node.ring(key).view({ followsMembership: true }))),
})

/** One ring with its instances. Throws a {@link ProblemError} for a key that is not a ring. */
export const ringJson = (node: AdminNode, key: string): RingJson => ringViewJson(key, viewOf(node, key))

/** A ring at one moment, with its instances. */
export function ringViewJson(key: string, view: AdminRingView): RingJson {
  const shares = view.ownership()
  return {
    ...summary(key, view),
    at: new Date(view.wallNow).toISOString(),
    instances: view.instances.map((instance) => instanceJson(instance, shares.get(instance.id))),
  }
}

/** The view of a key that holds a ring. */
export function viewOf(node: AdminNode, key: string): AdminRingView {
  if (!node.rings().includes(key)) throw new ProblemError('ring-unknown', `there is no ring ${JSON.stringify(key)}`)
  return node.ring(key).view({ followsMembership: true })
}

function summary(key: string, view: AdminRingView): RingSummaryJson {
  const states: Record<string, number> = {}
  for (const { state } of view.instances) states[state] = (states[state] ?? 0) + 1
  return {
    key,
    instances: view.instances.length,
    states,
    unhealthy: view.instances.filter((instance) => !instance.isHeartbeatHealthy).length,
    tokens: view.tokenCount,
    zones: view.zones,
  }
}

function instanceJson(instance: InstanceView, share: OwnershipShare | undefined): InstanceJson {
  return {
    id: instance.id,
    addr: instance.address,
    zone: instance.zone,
    state: instance.state,
    healthy: instance.isHeartbeatHealthy,
    timestamp: instance.heartbeatAtMs / 1000,
    registeredTimestamp: instance.registeredAtMs / 1000,
    readOnly: instance.isReadOnly,
    tokens: [...instance.tokens],
    ownership: share?.ring ?? 0,
    zoneOwnership: share?.zone ?? 0,
  }
}

const operationNames: readonly OperationName[] = ['write', 'write-no-extend', 'read', 'reporting']

/** An instance that holds a key. */
export interface ReplicaJson {
  readonly id: string
  readonly addr: string
  readonly zone: string
  readonly state: string
}

export interface LookupJson {
  /** The first token after the key. */
  readonly token: number
  /** The instance with that token, healthy or not. */
  readonly owner: string
  /** Healthy replicas in ring order from the key. */
  readonly replicas: readonly ReplicaJson[]
  /** How many of them may fail without the operation failing. */
  readonly maxErrors: number
  /** A sentence on the first token and its owner, the replicas after it, and who was passed over. */
  readonly why: string
}

/**
 * Looks a key up: with `rf` replicas, or with as many as this node reads the ring with; in different zones if there are zones, unless
 * `zone-aware=false`. Throws a {@link ProblemError} when the question is wrong or the ring has no answer.
 */
export function lookup(node: AdminNode, ringKey: string, query: URLSearchParams): LookupJson {
  const view = viewOf(node, ringKey)
  const key = query.get('key')
  if (key === null) throw new ProblemError('query-invalid', 'name the key to look up, as in ?key=job-42')
  const op = operationNames.find((name) => name === (query.get('op') ?? 'write'))
  if (!op) throw new ProblemError('query-invalid', `op must be one of ${operationNames.join(', ')}`)
  const reading = {
    followsMembership: true,
    zoneAwareness: zoneAwareness(query) ?? view.zones.some((zone) => zone !== ''),
    ...replicationFactor(query),
  }
  const owner = view.owner(key)
  if (!owner) throw new ProblemError('lookup-failed', 'no instance of the ring holds a token')
  const { instances, maxErrors } = replicasOf(node.ring(ringKey), key, { op, reading })
  return {
    token: owner.token,
    owner: owner.instance.id,
    replicas: instances.map(({ id, address, zone, state }) => ({ id, addr: address, zone, state })),
    maxErrors,
    why: why(owner, instances, view),
  }
}

function replicationFactor(query: URLSearchParams): { readonly replicationFactor?: number } {
  const given = query.get('rf')
  if (given === null) return {}
  if (!/^[1-9]\d{0,4}$/.test(given))
    throw new ProblemError('query-invalid', `rf must be a whole number from 1 to 99999: ${given}`)
  return { replicationFactor: Number(given) }
}

function zoneAwareness(query: URLSearchParams): boolean | undefined {
  const given = query.get('zone-aware')
  if (given !== null && given !== 'true' && given !== 'false')
    throw new ProblemError('query-invalid', 'zone-aware must be true or false')
  return given === null ? undefined : given === 'true'
}

function replicasOf(ring: AdminRing, key: string, options: ReplicaOptions): ReplicationSet {
  try {
    return ring.replicas(key, options)
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: unknown }
    if (typeof code === 'string') throw new ProblemError('lookup-failed', message, { code })
    throw error
  }
}

function why(
  owner: { readonly token: number; readonly instance: InstanceView },
  replicas: readonly InstanceView[],
  view: AdminRingView,
): string {
  const { id } = owner.instance
  const first = `the first token after the key is ${owner.token}, held by ${id}`
  const isReplica = (instance: InstanceView) => replicas.some((replica) => replica.id === instance.id)
  const faultOf = ({ isHeartbeatHealthy, isDead, state }: InstanceView) =>
    isHeartbeatHealthy
      ? state !== 'ACTIVE' && `it is ${state}`
      : isDead
        ? 'its process is dead'
        : 'its heartbeat is too old'
  const start = isReplica(owner.instance)
    ? first
    : `${first}, which does not serve because ${faultOf(owner.instance) || 'its zone is left out'}`
  const next = replicas.filter((replica) => replica.id !== id)
  if (next.length === 0) return start
  const order = inRingOrder(view.instances, owner.token)
  const last = Math.max(...next.map((replica) => order.findIndex((each) => each.id === replica.id)))
  const passed = order.slice(0, last).filter((each) => each.id !== id && !isReplica(each))
  const reasons = passed
    .slice(0, MAX_EXPLAINED)
    .map((each) => `${each.id} is passed over because ${faultOf(each) || `zone ${each.zone} has a replica already`}`)
  if (passed.length > MAX_EXPLAINED) reasons.push(`${passed.length - MAX_EXPLAINED} more are passed over`)
  return [start, `next in the ring: ${next.map((replica) => replica.id).join(', ')}`, ...reasons].join('; ')
}

/** Instances of which a lookup says why they are no replicas. */
const MAX_EXPLAINED = 8

/** Instances in the order of their first tokens from `token` on. */
function inRingOrder(instances: readonly InstanceView[], token: number): readonly InstanceView[] {
  return instances
    .flatMap((instance) => {
      const first = instance.tokens.find((each) => each >= token) ?? instance.tokens[0]
      return first === undefined ? [] : [{ instance, distance: (first - token + 2 ** 32) % 2 ** 32 }]
    })
    .sort((a, b) => a.distance - b.distance)
    .map(({ instance }) => instance)
}

/** `POST /api/v1/rings/{key}/forget` `{"instance"}`: 204, or a {@link ProblemError}: 404 for an unknown instance, 409 for a healthy one. */
export async function forget(node: AdminNode, key: string, request: Request, maxBytes: number): Promise<Response> {
  const body = await readJson(request, maxBytes)
  const instance = typeof body === 'object' && body !== null && 'instance' in body ? body.instance : undefined
  if (typeof instance !== 'string' || Object.keys(body as object).length !== 1)
    throw new ProblemError('request-invalid', 'send {"instance": ID}, the id of an instance', { path: '$.instance' })
  await forgetInstance(node, key, instance, false)
  return new Response(null, { status: 204 })
}

/** Removes an instance; throws a {@link ProblemError} where the ring refuses. */
export async function forgetInstance(
  node: AdminNode,
  key: string,
  instance: string,
  evenIfHealthy: boolean,
): Promise<void> {
  viewOf(node, key)
  try {
    await node.ring(key).forget(instance, { evenIfHealthy })
  } catch (error) {
    throw asProblem(error, { INSTANCE_UNKNOWN: 'instance-unknown', INSTANCE_HEALTHY: 'instance-healthy' }, { instance })
  }
}
