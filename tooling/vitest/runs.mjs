// @ts-check
import { randomInt } from 'node:crypto'

/** Long tests are short by default. HEARSAY_TEST_RUNS=full runs them in full, as the nightly stage does. */
export const isFull = process.env.HEARSAY_TEST_RUNS === 'full'
/** Minimum number of runs. Nearly every property failure seen so far occurred within this number. */
const FEWEST_RUNS = 20

/**
 * Returns the number of repetitions of a randomized test: a tenth of `full` by default.
 *
 * @param {number} full
 */
export function runs(full, fewest = FEWEST_RUNS) {
  return isFull ? full : Math.min(full, Math.max(fewest, Math.ceil(full / 10)))
}

/**
 * Returns the cases of a table that only a full run includes. Keep at least one case of each test outside of it.
 *
 * @template const Case
 * @param {Case[]} cases
 * @returns {Case[]}
 */
export function nightlyOnly(...cases) {
  return isFull ? cases : []
}

/** Reads `HEARSAY_TEST_SEED`: an integer, or `random`. By default every run tests the same values. */
export function runSeed(setting = process.env.HEARSAY_TEST_SEED || '1') {
  if (setting === 'random') return String(randomInt(2 ** 31))
  if (!/^-?\d+$/.test(setting)) throw new Error(`HEARSAY_TEST_SEED must be an integer or "random", not "${setting}"`)
  return setting
}
