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
    name: 'fast path overlooks a method',
    wrong: 'a call starts at once if none is queued, although an asynchronous method is still running',
    at: 'await-method',
    change: code('this.#awaitedCopies === 0 && this.waitingCount === 0 && this.#shard.isServing'),
    invariants: ['one-at-a-time'],
    seed: 2,
  },
  {
    name: 'unsent call not resent',
    wrong: 'a call that did not reach a handler is rejected instead of being sent again',
    at: 'resend-unhandled',
    change: condition(false),
    invariants: ['no-failure'],
    seed: 1,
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
    seed: 71,
  },
  {
    name: 'unknown outcome not repeated',
    wrong: 'an offer whose answer was lost counts as declined',
    at: 'repeat-unknown',
    change: condition(true),
    invariants: ['one-copy'],
    seed: 3,
  },
  {
    name: 'leave without a handover',
    wrong: 'a member leaves before it has handed over',
    at: 'hand-over-on-leave',
    change: code('undefined'),
    invariants: ['nothing-lost', 'no-warning'],
    seed: 3,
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
