/** Selects the instances of a call in a ring without `handover`. */
import { RingError } from '../errors.ts'
import { InstanceState } from '../instances/instance-desc.ts'
import { isKept, isNew } from '../instances/marks.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { makeOperation, type Operation, operations } from '../lookup/operations.ts'
import type { ReplicationSet } from '../lookup/replicas.ts'
import type { RingKey, RingView } from '../lookup/ring-view.ts'

const { ACTIVE, JOINING, PENDING, LEAVING } = InstanceState

/** Like `read`, without substitutes. */
const READS_OWN = makeOperation([ACTIVE, PENDING, LEAVING])

/** Looks past joining instances, so that each is found for the keys that it gets if it becomes ACTIVE first. */
const JOINS = makeOperation([JOINING, PENDING], (state) => state === JOINING || state === PENDING)

const isJoining = (instance: InstanceView): boolean => isNew(instance.versions) && instance.serves(JOINS)

/** Returns the new instances that will replicate a key, or without a key all of them. */
export const futureReplicas = (future: RingView, key?: RingKey): InstanceView[] =>
  (key === undefined ? future.instances : future.candidates(key, JOINS)).filter(isJoining)

const leavesForGood = ({ stateNumber, versions }: InstanceView): boolean =>
  stateNumber === LEAVING && !isKept(versions, true)

/**
 * Returns a key's replicas, with a quorum that includes a majority of its own. dskit adds a substitute for each replica
 * that restarts, and two of them could form a quorum that shares no instance with an earlier or a later one. A
 * read needs no substitute then, and so does not fail with it.
 */
export function replicasOf(view: RingView, key: RingKey, operation: Operation): ReplicationSet {
  if (operation === operations['write-no-extend'] || view.roster.isAllActive) return view.get(key, operation)
  const own = view.candidates(key, operations.reporting)
  if (own.some(leavesForGood)) return view.get(key, operation)
  const replicas = view.get(key, operation === operations.read ? READS_OWN : operation)
  if (replicas.instances.every((instance) => own.includes(instance))) return replicas
  const healthy = view.get(key, operations.reporting)
  const needed = healthy.instances.length - healthy.maxErrors
  const spare = own.filter((instance) => instance.serves(operation)).length - needed
  if (spare < 0)
    throw new RingError('NOT_ENOUGH_REPLICAS', `${needed} of ${own.map(({ id }) => id).join(', ')} must be available`)
  return spare < replicas.maxErrors ? { instances: replicas.instances, maxErrors: spare } : replicas
}
