/** Mutants that break the order of writes and calls, and quorums. */
import { drop, type Mutant, value } from '../mutants/mutant.ts'

export const routineMutants: readonly Mutant[] = [
  {
    name: 'call overtakes write',
    wrong: 'a call does not wait for the earlier writes of its sender',
    at: 'write-logged',
    change: drop,
    invariants: ['write-order'],
    seed: 1,
  },
  {
    name: 'minority is a quorum',
    wrong: 'a call to replicas resolves with one response too few',
    at: 'quorum-size',
    change: value((needed: number) => Math.max(1, needed - 1)),
    invariants: ['quorum-read'],
    scenario: 'quorum',
    seed: 1,
  },
]
