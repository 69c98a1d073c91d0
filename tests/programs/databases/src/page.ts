/** Writes the measurements to the reference page. */
import { writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { type Fault, type FaultTimes, faultNames } from './faults.ts'

/** The measurements for one store. */
export interface Measurement {
  readonly rounds: readonly FaultTimes[]
  readonly requestsPerSecond: number
  readonly crowdHandOverMs: number
}

const page = new URL('../../../measurements/leases.md', import.meta.url)

export function writePage(results: ReadonlyMap<string, Measurement>, durationMs: number, load: number): void {
  const stores = Array.from(results.keys())
  const all = Array.from(results.values())
  const row = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  const faults = Object.entries(faultNames).map(([fault, text]) =>
    row([text, ...all.map(({ rounds }) => rangeOf(rounds.map((times) => times[fault as Fault])))]),
  )
  const crowd = [
    row(['requests a second while 100 processes wait', ...all.map((each) => each.requestsPerSecond.toFixed(1))]),
    row(['fastest handover with 100 waiting', ...all.map((each) => textOf(each.crowdHandOverMs))]),
  ]
  writeFileSync(
    page,
    `# Leases on real servers

This page measures how long a lease has no holder after a fault, and the load that waiting processes put on the store. Three processes compete for a lease of
${durationMs / 1000} s, and each writes to a resource that rejects stale fencing tokens. In no run did two processes have the lease at the same time, and every late
write was refused. The command is \`HEARSAY_TEST_RUNS=full HEARSAY_LEASES=full npm run databases -- faults\`.

Times are the minimum and maximum of ${all[0]!.rounds.length} rounds. Node ${process.versions.node}, ${cpus().length} × ${cpus()[0]!.model.trim()}, with a load of ${load.toFixed(1)} before.

${[row(['what happens', ...stores]), row(Array(stores.length + 1).fill('-')), ...faults, ...crowd].join('\n')}

Requests are counted by the store. The holder renews the lease three times in ${durationMs / 1000} s, and the waiting processes receive change notifications.

A handover takes one request from the former holder and one from the next (two in etcd). After a long wait, the next holder must
connect first: an unused connection is closed after 10 s by \`pg\`, and after 80 s in Kubernetes.
`,
  )
}

function rangeOf(times: readonly number[]): string {
  const [least, most] = [textOf(Math.min(...times)), textOf(Math.max(...times))]
  if (least === most) return most
  const unit = most.slice(most.indexOf(' '))
  return `${least.endsWith(unit) ? least.slice(0, -unit.length) : least} to ${most}`
}

const textOf = (ms: number): string => (ms < 1000 ? `${Math.ceil(ms)} ms` : `${(ms / 1000).toFixed(1)} s`)
