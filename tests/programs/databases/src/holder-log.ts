/** The log of processes that compete for a lease, and the invariants that it must satisfy. */

/** Where a process finds its store. */
export interface Target {
  readonly kind: 'PostgreSQL' | 'etcd' | 'Kubernetes' | 'Redis'
  readonly host: string
  readonly port: number
  readonly durationMs: number
  readonly kubeConfig?: string | undefined
}

/** A log entry from a competing process. */
export interface Entry {
  readonly kind: 'started' | 'begin' | 'write' | 'aborted' | 'given back'
  readonly fence: number
  readonly at: number
  /** Whether the process had the lease by its own clock, just after `at`. */
  readonly isHeld: boolean
}

/** A log entry as recorded by the fenced resource. */
export interface LogEntry extends Entry {
  readonly member: number
  /** The resource refuses a smaller fence than it has seen. */
  readonly isAccepted: boolean
}

/** Milliseconds of a clock that all processes of this machine share. */
export const clock = (): number => Number(process.hrtime.bigint()) / 1e6

/** Returns the invariant violations in a log. There must be none under any fault. */
export function problemsOf(log: readonly LogEntry[]): readonly string[] {
  const begins = log.filter(({ kind }) => kind === 'begin').sort((a, b) => a.at - b.at)
  const problems = begins
    .filter(({ fence }, index) => index > 0 && fence <= begins[index - 1]!.fence)
    .map(
      ({ member, fence }) =>
        `process ${member} began with the fence ${fence}, which is not greater than the one before`,
    )
  for (const { kind, member, fence, at, isHeld } of log) {
    const next = kind === 'write' && isHeld && begins.find((begin) => begin.fence > fence && begin.at < at)
    if (next)
      problems.push(
        `process ${member} had the lease ${(at - next.at).toFixed(1)} ms after process ${next.member} got it`,
      )
  }
  return problems
}
