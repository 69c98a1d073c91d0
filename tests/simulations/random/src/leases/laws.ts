/** The invariants of the lease simulation, and counts of their evaluations. */
import type { Violation } from '@hearsay/simulator'

/** The description of each invariant, by name. */
export const leaseLaws = {
  'fences-grow': 'Each holder has a greater fence than every holder before',
  'one-holder': 'When the store gives the lease to a process, no other one has it by its own clock',
  'signal-first': 'By then the signal of every other process has aborted, unless that process stands still',
  'late-writes': 'Once a holder has written, nothing is accepted from a former one',
  'held-soon': 'When the faults are over, some process holds the lease within its time and a second',
  'handed-over': 'When a lease is given back, the next process has it within 100 ms and two round trips',
  'few-requests':
    'As long as nothing happens, the holder renews the lease, and the others ask for nothing that the store tells them',
  ends: 'Who gives the lease back, or stops waiting for it, is soon done with it',
  'no-exception': 'Nothing throws',
} as const
export type LeaseLaw = keyof typeof leaseLaws

/** Counts by name. */
export type Counts = Record<string, number>

/** Totals over many histories. */
export interface LeaseCounts {
  /** Number of occurrences of each event. */
  readonly seen: Counts
  /** Number of evaluations of each invariant. */
  readonly evaluations: Counts
}

export const noCounts = (): LeaseCounts => ({
  seen: {},
  evaluations: Object.fromEntries(Object.keys(leaseLaws).map((law) => [law, 0])),
})

/** Checks one history against the invariants. */
export class LeaseJournal {
  readonly violations: Violation[] = []
  readonly #counts: LeaseCounts

  constructor(counts: LeaseCounts) {
    this.#counts = counts
  }

  saw(what: string): void {
    this.#counts.seen[what] = (this.#counts.seen[what] ?? 0) + 1
  }

  /** Evaluates an invariant. Only the first violation matters, because later ones follow from it. */
  check(law: LeaseLaw, holds: boolean, atMs: number, member: number | undefined, what: string): void {
    this.#counts.evaluations[law]!++
    if (holds || this.violations.length > 0) return
    this.violations.push({ checker: law, atMs, node: member === undefined ? undefined : `member ${member}`, what })
  }
}
