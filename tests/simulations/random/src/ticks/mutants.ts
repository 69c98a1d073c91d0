/** Mutants of scheduled jobs. */
import { condition, leftOf, type Mutant } from '../mutants/mutant.ts'

export const tickMutants: readonly Mutant[] = [
  {
    name: 'record ignored',
    wrong: 'a replica runs a tick that another one has completed',
    at: 'is-claimed',
    change: condition(false),
    invariants: ['started-once'],
    seed: 1,
  },
  {
    name: 'never retried',
    wrong: 'the tick of a crashed runner is skipped, whatever the user chose',
    at: 'may-retry',
    change: condition(false),
    invariants: ['crash-retried'],
    seed: 3,
  },
  {
    name: 'future tick supersedes',
    wrong: 'one tick from a clock in the future blocks the job',
    at: 'future-tick',
    change: leftOf('&&'),
    invariants: ['keeps-running'],
    seed: 1,
  },
  {
    name: 'early timer',
    wrong: 'a timer that fires early belongs to the previous tick',
    at: 'early-timer',
    change: condition(false),
    invariants: ['right-tick'],
    seed: 1,
  },
]
