/** Computes the data for the ring diagrams on the live page. */
import type { InstanceView } from '@hearsay/ring'
import type { InstanceJson } from '../api/rings.ts'
import { isIngesterRing } from '../checks/components.ts'
import type { RingFacts } from '../checks/facts.ts'
import { assumedTimeoutJson } from '../checks/ring-health.ts'

/** Number of segments into which the diagram divides the key space. Each spans half a degree. */
export const PIECES = 720
/** Maximum number of rings, and separately of partition rings, in the overview. */
export const MAX_SHOWN_RINGS = 16

/** An instance in the ring diagram. */
export interface RingShareJson extends Pick<InstanceJson, 'id' | 'zone' | 'state' | 'healthy' | 'readOnly'> {
  readonly tokens: number
  /**
   * The share of the key space that the instance's tokens cover, from 0 to 1. In a ring with zones, it is relative to
   * the zone.
   */
  readonly ownership: number
  /**
   * Like `ownership`, but as lookups route keys: they skip instances that are unhealthy or not ACTIVE.
   */
  readonly effectiveOwnership?: number
}

/** Data for the diagram of one ring. */
export interface RingPictureJson {
  readonly key: string
  /** The heartbeat timeout, if none is configured and the default was extended for slow heartbeats. */
  readonly assumedHeartbeatTimeoutMs?: number
  /** The instances, sorted by zone and then by ID. */
  readonly instances: readonly RingShareJson[]
  /**
   * Owners of the 720 segments of the key space, starting at 0: pairs of an index into `instances` and a count of
   * consecutive segments.
   */
  readonly arcs: readonly (readonly [instance: number, pieces: number])[]
  /**
   * Like `arcs`, for the owners that lookups find. Empty if no instance is healthy and ACTIVE.
   */
  readonly effectiveArcs?: RingPictureJson['arcs']
}

/**
 * Returns the ring diagrams, sorted by key. If there are too many rings, those in `faultyKeys` and ingester rings take
 * priority.
 */
export function ringPictures(
  rings: readonly RingFacts[],
  faultyKeys: readonly (string | undefined)[],
): readonly RingPictureJson[] {
  const rank = ({ key }: RingFacts): number => (faultyKeys.includes(key) ? 0 : isIngesterRing(key) ? 1 : 2)
  return [...rings]
    .sort((a, b) => rank(a) - rank(b) || compare(a.key, b.key))
    .slice(0, MAX_SHOWN_RINGS)
    .sort((a, b) => compare(a.key, b.key))
    .map((ring) => ({ ...ringPicture(ring.key, ring.view), ...assumedTimeoutJson(ring) }))
}

const takesKeys = ({ isHeartbeatHealthy, state }: InstanceView): boolean => isHeartbeatHealthy && state === 'ACTIVE'

/** Returns the IDs of the instances that serve no keys, because lookups skip them. */
export const skippedIn = ({ instances }: RingFacts['view']): ReadonlySet<string> =>
  new Set(instances.filter((instance) => !takesKeys(instance)).map(({ id }) => id))

/** Returns the diagram of one ring. */
export function ringPicture(key: string, view: RingFacts['view']): RingPictureJson {
  const shares = view.ownership()
  const skipped = skippedIn(view)
  const serving = view.without(skipped)
  const effectiveShares = serving.ownership()
  // Use per-zone shares, because the tokens of different zones may be adjacent, which gives one zone nearly the whole
  // ring.
  const of = view.zones.some((zone) => zone !== '') ? 'zone' : 'ring'
  const instances = [...view.instances].sort((a, b) => compare(a.zone, b.zone) || compare(a.id, b.id))
  const indexes = new Map(instances.map(({ id }, index) => [id, index]))
  const arcsIn = (ring: RingFacts['view']) =>
    arcs((token) => {
      const owner = ring.owner({ token })
      return owner && indexes.get(owner.instance.id)
    })
  return {
    key,
    instances: instances.map(({ id, zone, state, isHeartbeatHealthy, isReadOnly, tokens }) => ({
      id,
      zone,
      state,
      healthy: isHeartbeatHealthy,
      readOnly: isReadOnly,
      tokens: tokens.length,
      ownership: Number((shares.get(id)?.[of] ?? 0).toFixed(5)),
      effectiveOwnership: skipped.has(id) ? 0 : Number((effectiveShares.get(id)?.[of] ?? 0).toFixed(5)),
    })),
    arcs: arcsIn(view),
    effectiveArcs: arcsIn(serving),
  }
}

const compare = (left: string, right: string): number => (left < right ? -1 : left > right ? 1 : 0)

/** Returns the run-length encoded owners of the segments. A segment belongs to the owner of its midpoint. */
export function arcs(indexOfOwner: (token: number) => number | undefined): RingPictureJson['arcs'] {
  const result: [number, number][] = []
  for (let piece = 0; piece < PIECES; piece++) {
    const instance = indexOfOwner(Math.floor(((piece + 0.5) * 2 ** 32) / PIECES))
    if (instance === undefined) break
    const last = result.at(-1)
    if (last?.[0] === instance) last[1]++
    else result.push([instance, 1])
  }
  return result
}
