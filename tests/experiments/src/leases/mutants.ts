/** Mutants of the contender. The lease invariants must catch each of them within a bounded number of seeds. */
import { code, condition, drop, type Mutant, value } from '../mutants/mutant.ts'

export const leaseMutants: readonly Mutant[] = [
  {
    name: 'relied on to its end',
    wrong: 'the holder relies on the lease for all of its time, whatever the clocks do',
    at: 'reliable-part',
    change: value(() => 1),
  },
  {
    name: 'time from the answer',
    wrong: 'the time of a new lease begins when the answer arrives',
    at: 'won-since',
    change: code('now'),
  },
  {
    name: 'renewed from the answer',
    wrong: 'the time of a renewed lease begins when the answer arrives',
    at: 'renewed',
    change: code('now'),
  },
  {
    name: 'late answer believed',
    wrong: 'a lease counts as held though the answer came after its time',
    at: 'answered-in-time',
    change: condition(false),
  },
  {
    name: 'any answer',
    wrong: 'the answer to a request that was given up counts as that to the present one',
    at: 'answer-is-current',
    change: condition(false),
  },
  {
    name: 'lease of another holder',
    wrong: 'whoever has the lease, the contender takes it for its own',
    at: 'is-ours',
    change: value(() => true),
  },
  {
    name: 'never lost',
    wrong: 'a lease that was not renewed in time is not given up',
    at: 'expire',
    change: drop,
  },
  {
    name: 'renewed late',
    wrong: 'a lease is renewed when its holder may not rely on it any more',
    at: 'renewal-part',
    change: value(() => 0.9),
  },
  {
    name: 'renewed all the time',
    wrong: 'the holder asks the store ten times as often as it should',
    at: 'renewal-part',
    change: value((part: number) => part / 10),
  },
  {
    name: 'own request takes it away',
    wrong: 'a late request of the holder that got the lease once more ends it',
    at: 'is-taken',
    change: code('state.fence !== phase.fence'),
  },
  {
    name: 'not given back',
    wrong: 'the store is not told that the lease is free',
    at: 'give-back',
    change: condition(false),
  },
  {
    name: 'not given back after an error',
    wrong: 'a holder that once could not renew its lease does not give it back',
    at: 'may-hold',
    change: condition(true),
  },
  {
    name: 'lost and never over',
    wrong: 'an attempt that lost its lease has no end',
    at: 'end-lost',
    change: condition(false),
  },
  {
    name: 'older answer believed',
    wrong: 'an answer that the lease is taken counts more than the later news that it is free',
    at: 'freed-meanwhile',
    change: condition(false),
  },
  {
    name: 'asks all the time',
    wrong: 'contenders ask every second though the store tells them of changes',
    at: 'must-poll',
    change: value(() => true),
  },
  {
    name: 'slow to take over',
    wrong: 'contenders spread their attempts over a second',
    at: 'spread',
    change: value(() => 1000),
  },
  {
    name: 'long head start',
    wrong: 'the others leave a fifth of a second to the one that is to try first',
    at: 'head-start',
    change: value(() => 200),
  },
]
