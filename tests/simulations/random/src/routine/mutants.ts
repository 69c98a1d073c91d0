/** Mutants that break the order of writes and calls. */
import { drop, type Mutant } from '../mutants/mutant.ts'

export const routineMutants: readonly Mutant[] = [
  {
    name: 'call overtakes write',
    wrong: 'a call does not wait for the earlier writes of its sender',
    at: 'write-logged',
    change: drop,
    invariants: ['write-order'],
    seed: 1,
  },
]
