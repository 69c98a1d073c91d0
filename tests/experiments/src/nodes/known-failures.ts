/** Defects of the product that break a law. Fixing one makes its seed pass, and the command then fails until the row is removed. */
import type { Operation } from './case.ts'
import type { Law, NodesViolation } from './laws.ts'

export interface KnownFailure {
  readonly law: Law
  /** The law is excused after this operation only. It must hold again when the run has waited for recovery. */
  readonly after: Operation
  /** A seed that shows it. */
  readonly seed: number
  readonly cause: string
}

export const knownFailures: readonly KnownFailure[] = [
  {
    law: 'reachable',
    after: 'dropped-connections',
    seed: 8,
    cause: 'A connection that carries nothing is given up only after 30 s.',
  },
]

export const explains = ({ law, after }: KnownFailure, violation: NodesViolation): boolean =>
  violation.checker === law && violation.after === after

export const isKnown = (violation: NodesViolation): boolean => knownFailures.some((known) => explains(known, violation))
