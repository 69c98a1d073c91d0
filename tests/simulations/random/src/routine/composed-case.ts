/** The cases of `routine --composed`, in which some or all members are composed from the individual packages. */
import { drawEnding } from '../harness/ending.ts'
import { pick } from '../harness/pick.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'
import { drawVariedCase, type MemberKind, type RoutineCase, type Step } from './case.ts'

/** Consecutive seeds cycle through these. */
const mixes: readonly (readonly MemberKind[])[] = [
  ['composed'],
  ['composed without messaging'],
  ['composed', 'node'],
  ['composed without messaging', 'node'],
  ['composed', 'composed without messaging', 'node'],
]

/** Varies the case of nodes with the same seed, and omits the features that need further packages. */
export function drawComposedCase(seed: number): RoutineCase {
  const ofNodes = drawVariedCase(seed)
  const random = randomFrom(seedOf('routine composed', seed))
  // Static seeds cannot move.
  const extraSteps: Step[] = ofNodes.seedKind.startsWith('static')
    ? ['bulk job']
    : ['bulk job', 'move', 'crash and move']
  const ending = drawEnding('routine composed', seed, false, ['none', 'none', 'exit', 'exit beside a job'])
  return {
    ...ofNodes,
    ending: ending.loss === 'none' ? undefined : ending,
    kinds: mixes[seed % mixes.length]!,
    seedKind: ofNodes.seedKind === 'provider' ? 'dns' : ofNodes.seedKind,
    names: pick(random, ['fixed', 'fixed', 'unique']),
    replication: 'direct',
    hasDataDir: false,
    hasShardedState: false,
    steps: ofNodes.steps.with(Math.floor(random() * ofNodes.steps.length), pick(random, extraSteps)),
  }
}
