// Figures as rows, with their ratios and targets. A row is one line of `--json`.

/** The metrics, by name. `maxRatio` is the target, as a multiple of dskit's figure. */
const metrics = {
  medianMs: { what: 'median to the last member', unit: 'ms', maxRatio: 0.1 },
  p99Ms: { what: 'p99 to the last member', unit: 'ms', maxRatio: 0.2 },
  maxMs: { what: 'slowest change', unit: 'ms' },
  writeDelayMs: { what: 'longest delay of a due write', unit: 'ms' },
  cpuMs: { what: 'CPU during the workload', unit: 'ms', maxRatio: 1.3 },
  lifetimeCpuMs: { what: 'CPU including start-up', unit: 'ms' },
  sentBytes: { what: 'bytes sent', unit: 'B' },
  rssBytes: { what: 'RSS per process', unit: 'B' },
  joinMs: { what: 'time to form the cluster', unit: 'ms' },
}
const cpuPerReceiver = { what: 'CPU per change and receiver', unit: 'ms' }

const maxP99Ms = (members) => (members <= 60 ? 100 : undefined)

/** The rows of one system. Ratios and targets need the figures of `dskit`. */
export function comparisonRows(run, figures, dskit) {
  return Object.entries(metrics).map(([metric, { what, unit, maxRatio }]) => {
    const row = { ...run, metric, what, unit, value: figures[metric] }
    if (dskit === undefined) return row
    const ratio = row.value / dskit[metric]
    return maxRatio === undefined ? { ...row, ratio } : { ...row, ratio, target: { maxRatio }, met: ratio <= maxRatio }
  })
}

/** The rows of one cluster size. */
export function rotatingWritersRows(run, figures) {
  const { medianMs, p99Ms, maxMs, writeDelayMs } = metrics
  const shown = { medianMs, p99Ms, maxMs, writeDelayMs, cpuPerReceiverMs: cpuPerReceiver }
  return Object.entries(shown).map(([metric, { what, unit }]) => {
    const row = { ...run, metric, what, unit, value: figures[metric] }
    const max = metric === 'p99Ms' ? maxP99Ms(run.members) : undefined
    return max === undefined ? row : { ...row, target: { max }, met: row.value <= max }
  })
}

/** The rows of the messaging benchmark's `changes`, in the shape of the other rows. */
export const throughputRows = (rows) =>
  rows.map(({ what, unit, ours, aim }) => ({
    measurement: 'changes',
    system: 'default',
    metric: 'changesPerSecond',
    what,
    unit,
    value: ours,
    target: { min: aim.least },
    met: ours >= aim.least,
  }))
