/** Mutants of node components. The whole-node invariants must catch each of them. */
import { code, condition, drop, type Mutant } from '../mutants/mutant.ts'

const publishingMutants: readonly Mutant[] = [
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
    name: 'sweep outlives the node',
    wrong: 'the timer that sweeps published state stays after the node has left',
    at: 'published-closed',
    change: drop,
  },
]

const ringMutants: readonly Mutant[] = [
  {
    name: 'crash not noted',
    wrong: 'a crashed instance keeps its keys until its heartbeat times out',
    at: 'death-noted',
    change: code("type === 'leave'"),
  },
  {
    name: 'earlier crash not noted',
    wrong: 'a member that joins after a crash routes keys to the dead instance',
    at: 'unknown-is-dead',
    change: code('false'),
  },
]

const joiningMutants: readonly Mutant[] = [
  {
    name: 'seeds tried once',
    wrong: 'a node that found no seed at its start stays alone',
    at: 'joined-later',
    change: drop,
  },
]

export const nodeMutants: readonly Mutant[] = [...publishingMutants, ...ringMutants, ...joiningMutants]
