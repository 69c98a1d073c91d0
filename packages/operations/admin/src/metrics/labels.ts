/** Bounds on the label values that applications and peers choose. */
import type { AdminNode } from '../admin-node.ts'

/** The label value under which everything without a series of its own is counted. */
export const OTHER = '_OTHER'

/** Rings that have series in `/metrics`. Further rings are counted in `hearsay_rings_omitted`. @limit */
export const MAX_MEASURED_RINGS = 32
/** Zones of one ring that have series in `/metrics`. @limit */
export const MAX_MEASURED_ZONES = 16
/** Members that `/metrics` names for a skewed clock, and for a broken link. */
export const MAX_MEASURED_MEMBERS = 32
/** Characters of a ring key or a zone in a label. A ring or a zone with a longer name has no series. */
export const MAX_LABEL_LENGTH = 256

/** Whether a name can be a label value. Names that differ only in unpaired surrogates would repeat a series. */
export const isLabelValue = (name: string): boolean =>
  name !== OTHER && name.length <= MAX_LABEL_LENGTH && !/\p{Cs}/u.test(name)

/** The keys of the rings that have series, and the number of other rings. */
export interface MeasuredRings {
  readonly instanceRings: readonly string[]
  readonly partitionRings: readonly string[]
  readonly omittedRings: number
}

/**
 * Selects the rings to measure. Those that the node has joined come first, and then those of the previous scrape, so
 * that new rings do not interrupt existing series.
 */
export function measuredRings(node: AdminNode, previous: MeasuredRings | undefined): MeasuredRings {
  const instanceRings = node.rings()
  const partitionRings = node.kv.ringKeys('partitionRingDesc')
  const all = new Set([...instanceRings, ...partitionRings])
  const joined = [
    ...instanceRings.filter((key) => node.ring(key).lifecyclerMetrics() !== undefined),
    ...partitionRings.filter((key) => node.partitionRing?.(key).owners().length),
  ]
  const kept = [...(previous?.instanceRings ?? []), ...(previous?.partitionRings ?? [])].filter((key) => all.has(key))
  const measured = new Set([...new Set([...joined, ...kept, ...all])].filter(isLabelValue).slice(0, MAX_MEASURED_RINGS))
  return {
    instanceRings: instanceRings.filter((key) => measured.has(key)),
    partitionRings: partitionRings.filter((key) => measured.has(key)),
    omittedRings: all.size - measured.size,
  }
}
