/** Mutants of rings with `handover`: one for each rule that their guarantees rely on. */
import type { TestedMutant } from '../mutants/killing-tests.ts'
import { code, condition, drop, type Mutant, value } from '../mutants/mutant.ts'
import type { Invariant } from './ledger.ts'

const STORIES = 'tests/simulations/scripted/test/rings/handover.sim.test.ts'
const RACES = 'tests/simulations/scripted/test/rings/handover-races.sim.test.ts'

export const replicaMutants: readonly Mutant<Invariant>[] = [
  {
    name: 'any layout accepted',
    wrong: 'a replica handles the request of a caller that has another layout',
    at: 'fence-layout',
    change: condition(false),
    invariants: ['quorum-read', 'placement'],
    seed: 1,
  },
]

/** Few seeds expose these, and which ones do changes with the timing of any message. A scripted test always does. */
export const ringMutants: readonly TestedMutant[] = [
  {
    name: 'empty replica serves',
    wrong: 'an instance that has restarted empty answers reads',
    at: 'empty-refuses',
    change: code('true'),
    file: RACES,
    title: 'answers no read while it cannot refill',
  },
  {
    name: 'record trusted',
    wrong: 'an instance whose data was in memory believes its saved record',
    at: 'empty-unless-kept',
    change: condition(false),
    file: RACES,
    title: 'refills although it finds its record, if it is not kept',
  },
  {
    name: 'old volume trusted',
    wrong: 'an instance serves from an old copy of its volume',
    at: 'old-volume',
    change: condition(false),
    file: RACES,
    title: 'refills if its volume is an old copy',
  },
  {
    name: 'absent target complete',
    wrong: 'an instance that was absent while keys moved to it does not refill',
    at: 'absent-lacks',
    change: code("id === movedId && kind !== 'spread' ? false : isLacking"),
    file: RACES,
    title: 'refills if keys have moved to it in its absence',
  },
  {
    name: 'any number absent',
    wrong: 'a move ends without so many instances that none can refill',
    at: 'absent-refills',
    change: code('true'),
    file: RACES,
    title: 'a leave does not end without two replicas of one key, which could then never refill',
  },
  {
    name: 'source not drained',
    wrong: 'a source is read while its write handlers are running',
    at: 'drain-source',
    change: condition(false),
    file: RACES,
    title: 'a source waits for its running handlers before it is copied',
  },
  {
    name: 'current quorum only',
    wrong: 'a write during a move needs no majority of the future replicas',
    at: 'future-quorum',
    change: code('true'),
    file: RACES,
    title: 'a write during a move is acknowledged only when a majority of its future replicas has it',
  },
  {
    name: 'commit without seal',
    wrong: 'a move ends while the replaced replicas still serve',
    at: 'release-before-commit',
    change: drop,
    file: RACES,
    title: 'a move does not end while a quorum of the old replicas could still answer reads',
  },
  {
    name: 'survivors not sealed',
    wrong: 'if the replaced replica cannot be sealed, the others are not either',
    at: 'seal-survivors',
    change: code('[]'),
    file: RACES,
    title: 'a move does not end while a quorum of the old replicas could still answer reads',
  },
  {
    name: 'one survivor enough',
    wrong: 'keys whose replica is gone are copied from any one other',
    at: 'all-survivors',
    change: value((count: number) => Math.min(1, count)),
    file: RACES,
    title: 'does not refill from one of two other replicas',
  },
  {
    name: 'minority decides',
    wrong: 'one vote changes the layout',
    at: 'majority-decides',
    change: code('answers.length > 0'),
    file: RACES,
    title: 'a minority cannot begin a move',
  },
  {
    name: 'second founding',
    wrong: 'an instance founds a ring although another may exist',
    at: 'no-second-founding',
    change: condition(false),
    file: STORIES,
    title: 'an instance that has not reached its seeds founds no ring',
  },
  {
    name: 'response outlives a refill',
    wrong: 'a response counts although its instance has lost its data since',
    at: 'since-refill',
    change: condition(false),
    file: RACES,
    title: 'writes again to a replica that has restarted empty',
  },
  {
    name: 'response outlives a move',
    wrong: 'a response counts for a key that its instance has gained since',
    at: 'held-throughout',
    change: condition(false),
    file: RACES,
    title: 'writes again to a replica that has lost the key and regained it',
  },
]
