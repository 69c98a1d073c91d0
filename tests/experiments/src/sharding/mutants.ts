/** Mutants of the sharded state. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

export const shardingMutants: readonly Mutant[] = [
  {
    name: 'call overtakes',
    wrong: 'a call runs although its predecessor was refused',
    at: 'keep-order',
    change: condition(false),
    invariants: ['in-order'],
    seed: 7,
  },
  {
    name: 'result emptied',
    wrong: 'a list in the result of a method arrives empty',
    at: 'copy-result',
    change: code('[result?.ops ? { ...result, ops: [] } : result]'),
    invariants: ['right-result'],
    seed: 7,
  },
  {
    name: 'minority serves',
    wrong: 'minMembers is ignored',
    at: 'require-quorum',
    change: code('true'),
    invariants: ['minority-stops'],
    seed: 53,
  },
  {
    name: 'unknown outcome not repeated',
    wrong: 'an offer whose answer was lost counts as declined',
    at: 'repeat-unknown',
    change: condition(true),
    invariants: ['one-copy'],
    seed: 1,
  },
  {
    name: 'leave without a handover',
    wrong: 'a member leaves before it has handed over',
    at: 'hand-over-on-leave',
    change: code('undefined'),
    invariants: ['nothing-lost', 'no-warning'],
    seed: 1,
  },
  {
    name: 'dead sender awaited',
    wrong: 'keys stay blocked when their sender dies',
    at: 'end-wait',
    change: drop,
    invariants: ['no-exception'],
    seed: 4,
  },
]
