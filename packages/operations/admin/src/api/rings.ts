/** `/api/v1/rings`: hash rings, partition rings, and removing an instance. */
import type { InstanceView, MoveStatus } from '@hearsay/ring'
import type { AdminNode, AdminRingView } from '../admin-node.ts'
import { whyClockSeemsAhead } from '../checks/clock-rule.ts'
import type { RingFacts, ServerFacts } from '../checks/facts.ts'
import { whyNotForgettable } from '../checks/forget-rule.ts'
import { hasHandover } from '../checks/handover-marks.ts'
import { isListedAsRunning } from '../checks/member-checks.ts'
import { rememberedIn, ringEvaluator } from '../checks/node-evidence.ts'
import { assumedTimeoutJson } from '../checks/ring-health.ts'
import { arrayText, jsonResponse, objectText } from '../http/json-text.ts'
import { noSuchName } from '../http/parameters.ts'
import { asProblem, ProblemError } from '../http/requests.ts'
import { partitionRingJson, partitionRingKeys, partitionRingSummary, partitionViewOf } from './partition-rings.ts'

/** An entry in the list of rings. */
export interface RingSummaryJson {
  readonly key: string
  readonly instances: number
  /** How many instances are in each state. */
  readonly states: Readonly<Record<string, number>>
  readonly unhealthy: number
  /** The heartbeat timeout, if none is configured and the default was extended for slow heartbeats. */
  readonly assumedHeartbeatTimeoutMs?: number
  readonly tokens: number
  readonly zones: readonly string[]
}

/** An instance of a ring. */
export interface InstanceJson extends ReplicaJson {
  /** Whether the instance has a recent heartbeat and its process is not known to be dead. */
  readonly healthy: boolean
  /** Time of the last heartbeat, in Unix seconds. */
  readonly timestamp: number
  /** Registration time in Unix seconds; 0 when unknown. */
  readonly registeredTimestamp: number
  readonly readOnly: boolean
  /** The instance's tokens in ascending order, excluding any that another instance owns. */
  readonly tokens: readonly number[]
  /** Share of the whole ring, 0 to 1. */
  readonly ownership: number
  /** Share among the instances of its zone, 0 to 1. */
  readonly zoneOwnership: number
}

/** A ring with its instances. */
export interface RingJson extends Omit<RingSummaryJson, 'instances'> {
  /** The time that heartbeats were compared with, in ISO 8601. */
  readonly at: string
  /** The instances, sorted by ID. */
  readonly instances: readonly InstanceJson[]
  /**
   * The instances that may be outdated because this member lost contact with all dskit members. Absent if there are
   * none.
   */
  readonly remembered?: readonly string[]
  /** Whose turn it is to move data, and who waits or is unavailable. Absent unless the ring has `handover`. */
  readonly handover?: MoveStatus
}

/** Responds with a summary of every ring and of every partition ring in the store, sorted by key. */
export function listRings(node: AdminNode, servers?: ServerFacts): Promise<Response> {
  const evaluate = ringEvaluator(node, servers)
  const summaryOf = (key: string): RingSummaryJson => {
    const ring = evaluate(key)
    return { ...summary(key, ring.view), ...assumedTimeoutJson(ring) }
  }
  const rings = arrayText([...node.rings()].sort(), summaryOf)
  const partitionRings = arrayText(partitionRingKeys(node), (key) => partitionRingSummary(node, key))
  return jsonResponse(objectText({}, { rings, partitionRings }))
}

/** Responds with a ring or a partition ring. Throws a {@link ProblemError} if the key holds neither. */
export async function getRing(node: AdminNode, key: string, servers?: ServerFacts): Promise<Response> {
  const partitionView = partitionViewOf(node, key)
  if (partitionView) {
    const { partitions, ...fields } = partitionRingJson(key, partitionView)
    return jsonResponse(objectText(fields, { partitions: arrayText(partitions, (each) => each) }))
  }
  const ring = ringOf(node, key, servers)
  const { view } = ring
  const remembered = rememberedIn(node, key, view)
  const handover = await moveStatusOf(node, key, view)
  const fields = {
    ...ringFields(key, view),
    ...assumedTimeoutJson(ring),
    ...(remembered.length > 0 && { remembered }),
    ...(handover && { handover }),
  }
  return jsonResponse(objectText(fields, { instances: arrayText(view.instances, (each) => instanceJson(each, view)) }))
}

/** Asks the instances of a ring for the status of its moves. Resolves with `undefined` unless it has `handover`. */
export const moveStatusOf = async (
  node: AdminNode,
  key: string,
  view: AdminRingView,
): Promise<MoveStatus | undefined> => (hasHandover(view) ? node.ring(key).moveStatus() : undefined)

/** Converts a ring snapshot to its API form. */
export const ringViewJson = (key: string, view: AdminRingView): RingJson => ({
  ...ringFields(key, view),
  instances: view.instances.map((instance) => instanceJson(instance, view)),
})

function ringFields(key: string, view: AdminRingView): Omit<RingJson, 'instances'> {
  const { instances: _count, ...fields } = summary(key, view)
  return { ...fields, at: new Date(view.wallNow).toISOString() }
}

/** Throws a {@link ProblemError} if the key does not hold a ring. */
export function assertRingExists(node: AdminNode, key: string): void {
  if (node.rings().includes(key)) return
  const detail = partitionRingKeys(node).includes(key)
    ? `${JSON.stringify(key)} is a partition ring, which has no instances; name the ring in which its owners register`
    : `there is no ring ${JSON.stringify(key)}`
  throw new ProblemError('ring-unknown', detail)
}

/** Evaluates a ring. Throws a {@link ProblemError} if the key does not hold one. */
export function ringOf(node: AdminNode, key: string, servers?: ServerFacts): RingFacts {
  assertRingExists(node, key)
  return ringEvaluator(node, servers)(key)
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

function instanceJson(instance: InstanceView, view: AdminRingView): InstanceJson {
  const share = view.ownership().get(instance.id)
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

/** An instance that holds a key. */
export interface ReplicaJson {
  readonly id: string
  readonly addr: string
  readonly zone: string
  readonly state: string
}

/** A request to remove an instance. */
export interface Removal {
  readonly instance: string
  /** Whether to remove the instance even if it seems to be running. */
  readonly force: boolean
  /** With `handover`, whether to go on although too few instances are running to restore every write. */
  readonly acceptLoss: boolean
}

/** Logs the removal of an instance that a client requested. */
export type ForgetLog = (fields: { readonly ring: string } & Removal) => void

/**
 * Handles `POST /api/v1/rings/{key}/forget` with the body `{"instance", "force"?, "acceptLoss"?}`. Responds with 204,
 * or throws a {@link ProblemError}: 404 for an unknown instance, 409 for a running one or a blocked move.
 */
export async function forget(node: AdminNode, key: string, body: unknown, log: ForgetLog): Promise<Response> {
  const { instance, force = false, acceptLoss = false, ...others }: Record<string, unknown> = Object(body)
  if (typeof instance !== 'string')
    throw new ProblemError('request-invalid', 'the body must be {"instance": ID}, with the ID of an instance', {
      path: '$.instance',
    })
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) {
    const detail = `${JSON.stringify(unknown)}: ${noSuchName('field', unknown, ['instance', 'force', 'acceptLoss'])}`
    throw new ProblemError('request-invalid', detail, { path: '$' })
  }
  if (typeof force !== 'boolean')
    throw new ProblemError('request-invalid', 'force must be true or false', { path: '$.force' })
  if (typeof acceptLoss !== 'boolean')
    throw new ProblemError('request-invalid', 'acceptLoss must be true or false', { path: '$.acceptLoss' })
  await forgetInstance(node, key, { instance, force, acceptLoss }, log)
  return new Response(null, { status: 204 })
}

/**
 * Removes an instance, after moving its data if the ring has `handover`. Throws a {@link ProblemError} if it is
 * unknown, if it seems to be running and `force` is not set, or if the move fails.
 */
export async function forgetInstance(
  node: AdminNode,
  key: string,
  removal: Removal,
  log: ForgetLog,
  howToForce = 'force the removal (--force)',
): Promise<void> {
  const { instance: id, force, acceptLoss } = removal
  const ring = ringOf(node, key)
  const instance = ring.view.instances.find((each) => each.id === id)
  // Exclude this member, which is often named after the instance's host. Its own instances are protected by recent
  // heartbeats.
  const others = node.members().filter((member) => member.name !== node.name && isListedAsRunning(member))
  if (instance && !force) {
    const refusal = whyNotForgettable(ring, instance, others) ?? whyClockSeemsAhead(ring, others)
    if (refusal !== undefined)
      throw new ProblemError('instance-healthy', `${refusal}, or ${howToForce}`, { instance: id })
  }
  try {
    await node.ring(key).forget(id, { evenIfHealthy: force, acceptLoss })
  } catch (error) {
    throw asProblem(
      error,
      {
        INSTANCE_UNKNOWN: 'instance-unknown',
        INSTANCE_HEALTHY: 'instance-healthy',
        MOVE_BLOCKED: 'move-blocked',
        MOVE_FAILED: 'move-failed',
        MOVE_UNSUPPORTED: 'move-unsupported',
      },
      { instance: id, force },
    )
  }
  log({ ring: key, ...removal })
}
