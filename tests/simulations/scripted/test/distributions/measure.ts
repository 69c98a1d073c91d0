/**
 * Helpers for claims that hold for most seeds but not for all. Such a test limits a quantile over fixed seeds, with a
 * margin that survives a change in the order of messages. An exact test in the gate covers each mechanism.
 */
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { recorded } from '@hearsay/test-kit/simulation/seeds.ts'

/** Runs a trial with the seeds from 1 to `count`, regardless of `HEARSAY_TEST_SEED`. */
export async function overSeeds<T>(count: number, trial: (seed: number, index: number) => T | Promise<T>) {
  const results: T[] = []
  for (const index of upTo(count)) results.push(await trial(recorded(index + 1), index))
  return results
}

/** Returns the smallest value that at least `percent` of the values do not exceed. */
export const percentile = (values: readonly number[], percent: number): number =>
  values.toSorted((a, b) => a - b)[Math.ceil((percent * values.length) / 100) - 1]!
