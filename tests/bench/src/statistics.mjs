// Statistics for paired measurements.

/** Returns the median of the values. */
export function median(values) {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  return sorted.length % 2 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2
}

/**
 * Returns a distribution-free confidence interval of at least 95% for the median, from order statistics. With fewer
 * than 6 values no such interval exists, and the full range is returned.
 */
export function medianInterval(values) {
  const sorted = [...values].sort((a, b) => a - b)
  const n = sorted.length
  let below = 0.5 ** n
  let k = 0
  for (let choose = n; 2 * (below + choose * 0.5 ** n) <= 0.05; choose = (choose * (n - k)) / (k + 1)) {
    below += choose * 0.5 ** n
    k++
  }
  return [sorted[k], sorted[n - 1 - k]]
}
