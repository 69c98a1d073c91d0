/**
 * The time by the clocks of the members in one call. Of three clocks it is the middle one, which one wrong clock cannot
 * move. Of two, either may be wrong, so each use takes the one with which a key lives longer.
 */
export interface ClusterTime {
  /** The time to compare a deadline with. */
  readonly earliestMs: number
  /** The time from which a TTL counts. */
  readonly latestMs: number
}

/** `clocks` has one reading of each member. */
export function clusterTime(clocks: readonly number[]): ClusterTime {
  // Nearly every call has two, and sorting would be its largest allocation.
  const [a, b] = [clocks[0]!, clocks.at(-1)!]
  const sorted = clocks.length === 2 ? [Math.min(a, b), Math.max(a, b)] : clocks.toSorted((x, y) => x - y)
  return {
    earliestMs: sorted[(sorted.length - 1) >> 1]!, // mutant: map-earliest-clock
    latestMs: sorted[sorted.length >> 1]!, // mutant: map-latest-clock
  }
}
