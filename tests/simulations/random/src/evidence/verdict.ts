/** Checks measured figures against their tolerance bands. */
import { figure } from '@hearsay/test-kit/reports/table.ts'

/** Compares one figure of a faithful profile with a published or computed value. */
export interface Check {
  readonly what: string
  readonly found: number
  /** The sample's 99.9 % confidence interval. Without one, the figure itself must lie in the band. */
  readonly interval?: { readonly low: number; readonly high: number }
  readonly low: number
  readonly high: number
}

/** The outcome of a check: inside the band, outside by no more than the sampling error, or outside. */
export type Standing = 'inside' | 'within its interval' | 'OUTSIDE'

/**
 * A figure passes unless its whole 99.9 % confidence interval lies outside the band, which allows for small samples.
 * 95 % would be too narrow: there are hundreds of checks, and none should fail by chance when a change alters the
 * random sequence.
 */
export function standing({ found, interval, low, high }: Check): Standing {
  if (found >= low && found <= high) return 'inside'
  if (interval && interval.low <= high && interval.high >= low) return 'within its interval'
  return 'OUTSIDE'
}

/** Whether all checks pass. */
export const allHold = (checks: readonly Check[]): boolean => checks.every((check) => standing(check) !== 'OUTSIDE')

/** Formats an interval as `low – high`, with three significant digits. */
export const range = ({ low, high }: { readonly low: number; readonly high: number }): string =>
  `${figure(low)} – ${figure(high)}`
