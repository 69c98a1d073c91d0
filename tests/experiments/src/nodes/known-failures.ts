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
    law: 'one-owner',
    after: 'restart-new-name',
    seed: 8,
    cause: 'A live member at the address of a dead instance counts as that instance, until its heartbeat times out.',
  },
  {
    law: 'one-owner',
    after: 'replacement',
    seed: 3,
    cause: 'A member that joins after a crash never learns of the death, and routes keys to the dead instance.',
  },
  {
    law: 'one-owner',
    after: 'clock-jump',
    seed: 1,
    cause: 'All heartbeats look an hour old, so the ring is empty until the next ones are written.',
  },
  {
    law: 'published-state',
    after: 'clock-jump',
    seed: 6,
    cause: 'The state of living members expires by the wall clock, and is renewed by a timer up to five minutes later.',
  },
  {
    law: 'stays-deleted',
    after: 'long-absence',
    seed: 9,
    cause: 'An old snapshot brings back keys whose deletion the other members have forgotten.',
  },
  {
    law: 'reachable',
    after: 'dropped-connections',
    seed: 8,
    cause: 'A connection that carries nothing is given up only after 30 s.',
  },
  {
    law: 'bounded',
    after: 'expiring-keys',
    seed: 3,
    cause: 'A key whose value has expired is never removed.',
  },
]

export const explains = ({ law, after }: KnownFailure, violation: NodesViolation): boolean =>
  violation.checker === law && violation.after === after

export const isKnown = (violation: NodesViolation): boolean => knownFailures.some((known) => explains(known, violation))
