/** Lets `HEARSAY_TEST_SEED` vary the seeds that tests give to their simulated clusters. */

/** Distance between the seeds of consecutive runs, so that a test's loop over seeds repeats none of another run. */
const SEEDS_PER_RUN = 1000

const offsetOf = (runSeed: number): number => (runSeed - 1) * SEEDS_PER_RUN

let offset = 0

/** Only Vitest's setup calls this, so that the variable has no effect on `npm run simulate`. */
export function setRunSeed(runSeed: number): void {
  offset = offsetOf(runSeed)
}

/** Returns the seed that this run uses for a test's seed. Call it once, where the random numbers are created. */
export const varied = (seed = 1): number => seed + offset

/**
 * Returns a seed that cancels {@link varied}, so that every run replays the failure that `seed` had with
 * `HEARSAY_TEST_SEED=runSeed`.
 */
export const recorded = (seed: number, runSeed = 1): number => seed + offsetOf(runSeed) - offset
