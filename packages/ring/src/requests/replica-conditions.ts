/**
 * The conditions for requests to replicas. A quorum is counted among the instances in the ring, so it could form
 * without the data of a stopped instance that has been forgotten.
 */
import { shown } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { isKept, statesKept } from '../instances/marks.ts'
import { asksForReplicas } from '../instances/stated-settings.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { RingView } from '../lookup/ring-view.ts'
import type { RingOptions } from '../options/ring-options.ts'

/** Throws {@link RingError} OPTION_INVALID unless the ring is defined, and does not forget instances by default. */
export function assertCanCallReplicas(options: RingOptions): void {
  if (!options.isDefined)
    throw new RingError(
      'OPTION_INVALID',
      'requests to replicas need a ring from defineRing(): use defineRing(key, { replicationFactor: 3 }) in every program',
    )
  if (!asksForReplicas(options) && options.autoForgetSparesData)
    throw new RingError(
      'OPTION_INVALID',
      `requests to replicas would miss the data of crashed instances, which the ring ${options.key} forgets. Define it with a replicationFactor above 1, or set autoForgetAfterMs: Infinity and join with keepOnLeave: true`,
    )
}

const checkedViews = new WeakSet<RingView>()

/**
 * Whether a running instance could lose its entry without having chosen that. Go programs do not publish their
 * settings.
 */
const isForgettable = ({ settings, versions, isHeartbeatHealthy }: InstanceView): boolean =>
  isHeartbeatHealthy &&
  settings !== undefined &&
  !(asksForReplicas(settings) && statesKept(versions)) &&
  !isKept(versions, false)

/** Throws {@link RingError} INSTANCE_NOT_KEPT if an instance's own settings let it be forgotten. */
export function assertInstancesStay(view: RingView): void {
  if (checkedViews.has(view)) return
  const instance = view.instances.find(isForgettable)
  if (instance)
    throw new RingError(
      'INSTANCE_NOT_KEPT',
      `the request was not sent: the instance ${shown(instance.id)} of the ring ${view.key} would lose its entry after a crash or in a deploy, and reads would miss its data. Share one defineRing() between all programs, and join with keepOnLeave: true`,
    )
  checkedViews.add(view)
}

/**
 * Throws {@link RingError} OPTION_INVALID if only some instances of a zone-aware ring have a zone. The others may hold
 * several replicas of a key, so a majority of zones need not include a quorum.
 */
export function assertZonesAreComplete({ key, zones, instances }: RingView): void {
  if (zones.length < 2 || zones[0] !== '') return
  const id = instances.find(({ zone }) => zone === '')?.id
  throw new RingError(
    'OPTION_INVALID',
    `the request was not sent: the instance ${shown(id)} of the zone-aware ring ${key} has no zone, so a majority of zones could miss its data. Share one defineRing() between all programs, and join with a zone`,
  )
}
