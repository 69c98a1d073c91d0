/** Parts of a node with one thing wrong. The laws of whole nodes must catch each of them. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

export const publishingMutants: readonly Mutant[] = [
  {
    name: 'state of the dead',
    wrong: 'what a dead member has published stays visible',
    at: 'published-by-live',
    change: condition(true),
  },
  {
    name: 'state of a former process',
    wrong: 'a restarted member keeps what its former process has published',
    at: 'published-by-former',
    change: drop,
  },
  {
    name: 'state not renewed',
    wrong: 'published state expires while its member lives',
    at: 'published-renewed',
    change: drop,
  },
  {
    name: 'renewal outlives the node',
    wrong: 'the timer that renews published state stays after the node has left',
    at: 'published-closed',
    change: drop,
  },
]

export const ringMutants: readonly Mutant[] = [
  {
    name: 'crash not noted',
    wrong: 'a crashed instance keeps its keys until its heartbeat times out',
    at: 'death-noted',
    change: code("type === 'leave'"),
  },
]

export const joiningMutants: readonly Mutant[] = [
  {
    name: 'seeds tried once',
    wrong: 'a node that found no seed at its start stays alone',
    at: 'joined-later',
    change: drop,
  },
]

export const nodeMutants: readonly Mutant[] = [...publishingMutants, ...ringMutants, ...joiningMutants]
