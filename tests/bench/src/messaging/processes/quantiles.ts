/** Returns the median and the 99th percentile of the values. */
export function quantiles(values: readonly number[]): [median: number, p99: number] {
  const sorted = Float64Array.from(values).sort()
  const at = (share: number): number => sorted[Math.ceil(share * sorted.length) - 1] ?? Number.NaN
  return [at(0.5), at(0.99)]
}
