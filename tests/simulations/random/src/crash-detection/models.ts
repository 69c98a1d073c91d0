/** Models of the time until a crashed member is first probed, for any cluster size. */

/** Mean number of synchronous periods when each member picks a random target in every period: e/(e − 1). */
export const ENDLESS_PERIODS = Math.E / (Math.E - 1)

const STEPS = 20_000
/** A probability too small to affect a sum. */
const NOTHING = 1e-15

/**
 * Mean wait in probe intervals, with independent phases. Each member probes the target once per pass of n − 1 probes,
 * reshuffled for each pass. From a random instant, it does not probe the target for x passes with probability 1 − x +
 * x³/6. The probability that none of the n − 1 members does is that value to the power of n − 1.
 */
export function meanWait(size: number): number {
  const others = size - 1
  let sum = 0
  // The integrand is negligible beyond this bound.
  const far = Math.min(1, 40 / others)
  for (let step = 0; step < STEPS; step++) {
    const x = ((step + 0.5) / STEPS) * far
    sum += (1 - x + x ** 3 / 6) ** others
  }
  return (sum / STEPS) * far * others
}

/** Mean number of periods when all members probe at the same instants, by the same argument in whole periods. */
export function meanPeriods(size: number): number {
  const others = size - 1
  let sum = 1
  for (let periods = 1; periods <= others; periods++) {
    const isOpen = silentFor(periods, others) ** others
    sum += isOpen
    // The remaining terms decrease geometrically.
    if (isOpen < NOTHING) break
  }
  return sum
}

/**
 * Probability that one member does not probe the target for `periods` periods, averaged over its position in the pass.
 */
function silentFor(periods: number, pass: number): number {
  let sum = 0
  for (let left = 0; left < pass; left++)
    sum += periods <= left ? 1 - periods / pass : (1 - left / pass) * (1 - (periods - left) / pass)
  return sum / pass
}

/** The p99 of an exponential wait, which is the limit for random targets in large clusters. */
export const EXPONENTIAL_P99 = Math.log(100)
