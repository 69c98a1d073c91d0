// Figures as rows, with their ratios and aims. A row is one line of `--json`.

import { median } from '../statistics.mjs'

/**
 * The metrics, by name. `maxRatio` is the aim, as a multiple of dskit's figure for `baseline` or the same metric.
 */
const metrics = {
  medianMs: { what: 'median to the last member', unit: 'ms', maxRatio: 0.04, guard: 0.1 },
  p99Ms: { what: 'p99 to the last member', unit: 'ms' },
  worstP99Ms: { what: 'p99 in the worst run', unit: 'ms', maxRatio: 0.4, baseline: 'bestP99Ms' },
  maxMs: { what: 'slowest change', unit: 'ms' },
  writeDelayMs: { what: 'longest delay of a due write', unit: 'ms' },
  cpuMs: { what: 'CPU during the workload', unit: 'ms', maxRatio: 0.75, guard: 2.5 },
  lifetimeCpuMs: { what: 'CPU including start-up', unit: 'ms' },
  sentBytes: { what: 'bytes sent', unit: 'B' },
  rssBytes: { what: 'RSS per process', unit: 'B' },
  joinMs: { what: 'time to form the cluster', unit: 'ms' },
}
const cpuPerReceiver = { what: 'CPU per change and receiver', unit: 'ms', aim: { most: 0.5 } }

/** The members share one thread, whose queue makes the p99 vary fourfold between runs. So only CPU time has a guard. */
const p99AimOf = (members) => (members > 60 ? undefined : { most: 100, guard: null })

/** Combines the runs of one system into the median of each figure, and the extreme latencies. */
export function summarize(results) {
  const all = (metric) => results.map((figures) => figures[metric])
  return {
    ...Object.fromEntries(Object.keys(results[0]).map((metric) => [metric, median(all(metric))])),
    worstP99Ms: Math.max(...all('p99Ms')),
    // In some of dskit's runs, a change waits 30 s for a push/pull. Such a baseline would hide any stall.
    bestP99Ms: Math.min(...all('p99Ms')),
    maxMs: Math.max(...all('maxMs')),
  }
}

/** The rows of one system. Ratios and aims need the figures of `dskit`. */
export function comparisonRows(run, figures, dskit) {
  return Object.entries(metrics).map(([metric, { what, unit, maxRatio, guard, baseline = metric }]) => {
    const row = { ...run, metric, what, unit, value: figures[metric] }
    if (dskit === undefined) return row
    const ratio = row.value / dskit[baseline]
    if (maxRatio === undefined || ['release', 'bare'].includes(run.system)) return { ...row, ratio }
    return { ...row, ratio, aim: { most: maxRatio, guard } }
  })
}

/** The rows of one cluster size. */
export function rotatingWritersRows(run, figures) {
  const { medianMs, p99Ms, maxMs, writeDelayMs } = metrics
  const shown = { medianMs, p99Ms, maxMs, writeDelayMs, cpuPerReceiverMs: cpuPerReceiver }
  return Object.entries(shown).map(([metric, { what, unit, aim }]) => {
    const row = { ...run, metric, what, unit, value: figures[metric], aim }
    return metric === 'p99Ms' ? { ...row, aim: p99AimOf(run.members) } : row
  })
}

/** The median latency of composed members, as a multiple of that of nodes. */
export function composedRow(run, composed, nodes) {
  const value = composed.medianMs / nodes.medianMs
  return {
    ...run,
    metric: 'medianToNodes',
    what: 'median ÷ default profile',
    unit: '×',
    value,
    aim: { most: 1.25 },
  }
}

/** The median latency and the CPU time, as multiples of those of the latest release. */
export const releaseRows = (run, today, release) =>
  Object.entries({ medianMs: 'median ÷ release', cpuMs: 'CPU ÷ release' }).map(([metric, what]) => ({
    ...run,
    metric: `${metric}ToRelease`,
    what,
    unit: '×',
    value: today[metric] / release[metric],
    aim: { most: 1 },
  }))

/** The rows of the messaging benchmark's `changes`, in the shape of the other rows. */
export const throughputRows = (rows) =>
  rows.map(({ what, unit, ours, aim }) => ({
    measurement: 'changes',
    system: 'default',
    metric: 'changesPerSecond',
    what,
    unit,
    value: ours,
    aim,
  }))
