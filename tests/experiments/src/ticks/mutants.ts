/** Mutants of `runOnce`. The tick invariants must catch each of them within a bounded number of seeds. */
import { code, condition, drop, leftOf, type Mutant } from '../mutants/mutant.ts'

export const tickMutants: readonly Mutant[] = [
  {
    name: 'record ignored',
    wrong: 'a replica runs a tick that another one has completed',
    at: 'is-claimed',
    change: condition(false),
  },
  {
    name: 'completion not recorded',
    wrong: 'a completed tick looks like one whose runner crashed',
    at: 'record-completion',
    change: drop,
  },
  {
    name: 'always retried',
    wrong: 'the tick of a crashed runner starts again, whatever the user chose',
    at: 'may-retry',
    change: condition(true),
  },
  {
    name: 'never retried',
    wrong: 'the tick of a crashed runner is skipped, whatever the user chose',
    at: 'may-retry',
    change: condition(false),
  },
  {
    name: 'dead runner overlaps',
    wrong: 'the run of a crashed replica counts as still running, so every later tick is skipped',
    at: 'runner-is-alive',
    change: condition(true),
  },
  {
    name: 'future tick supersedes',
    wrong: 'one tick from a clock in the future blocks the job',
    at: 'future-tick',
    change: leftOf('&&'),
  },
  {
    name: 'widest gap closed',
    wrong: 'a full record gives up the gap that holds the present',
    at: 'closed-gap',
    change: code('values.indexOf(Math.max(...values))'),
  },
  {
    name: 'old ticks forgotten',
    wrong: 'a full record drops a range, so a replica whose clock is behind runs its ticks again',
    at: 'joined-range',
    change: code('claimed[index + 1]'),
  },
  {
    name: 'early timer',
    wrong: 'a timer that fires early belongs to the previous tick',
    at: 'early-timer',
    change: condition(false),
  },
]
