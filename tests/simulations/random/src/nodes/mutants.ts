/** Mutants of the components of a node. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

export const nodeMutants: readonly Mutant[] = [
  {
    name: 'state of the dead',
    wrong: 'what a dead member has published stays visible',
    at: 'published-by-live',
    change: condition(true),
    invariants: ['published-state'],
    seed: 1,
  },
  {
    name: 'sweep outlives the node',
    wrong: 'the timer that sweeps published state stays after the node has left',
    at: 'published-closed',
    change: drop,
    invariants: ['released'],
    seed: 1,
  },
  {
    name: 'crash not noted',
    wrong: 'a crashed instance keeps its keys until its heartbeat times out',
    at: 'death-noted',
    change: code("type === 'leave'"),
    invariants: ['one-owner'],
    seed: 1,
  },
  {
    name: 'seeds tried once',
    wrong: 'a node that found no seed at its start stays alone',
    at: 'joined-later',
    change: drop,
    invariants: ['membership', 'store-spread', 'reachable', 'stays-deleted'],
    seed: 8,
  },
]
