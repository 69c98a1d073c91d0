/** Mutants of the contender for a lease. */
import { code, condition, drop, type Mutant, value } from '../mutants/mutant.ts'

export const leaseMutants: readonly Mutant[] = [
  {
    name: 'relied on to its end',
    wrong: 'the holder relies on the lease for all of its time, whatever the clocks do',
    at: 'reliable-part',
    change: value(() => 1),
    invariants: ['one-holder'],
    seed: 41,
  },
  {
    name: 'any answer',
    wrong: 'the answer to a request that was given up counts as that to the present one',
    at: 'answer-is-current',
    change: condition(false),
    invariants: ['no-exception'],
    seed: 41,
  },
  {
    name: 'lease of another holder',
    wrong: 'whoever has the lease, the contender takes it for its own',
    at: 'is-ours',
    change: value(() => true),
    invariants: ['fences-grow'],
    seed: 41,
  },
  {
    name: 'never lost',
    wrong: 'a lease that was not renewed in time is not given up',
    at: 'expire',
    change: drop,
    invariants: ['ends'],
    seed: 41,
  },
  {
    name: 'asks all the time',
    wrong: 'contenders ask every second though the store tells them of changes',
    at: 'must-poll',
    change: value(() => true),
    invariants: ['few-requests'],
    seed: 41,
  },
  {
    name: 'own request takes it away',
    wrong: 'a late request of the holder that got the lease once more ends it',
    at: 'is-taken',
    change: code('state.fence !== phase.fence'),
    invariants: ['held-soon'],
    seed: 1385,
  },
  {
    name: 'not given back',
    wrong: 'the store is not told that the lease is free',
    at: 'give-back',
    change: condition(false),
    invariants: ['handed-over'],
    seed: 41,
  },
]
