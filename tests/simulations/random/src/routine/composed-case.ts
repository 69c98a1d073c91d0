/** The cases of `routine --composed`, in which some or all members are composed from the individual packages. */
import { pick } from '../harness/pick.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'
import { drawRoutineCase, type MemberKind, type RoutineCase, type Step } from './case.ts'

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
  const ofNodes = drawRoutineCase(seed)
  const random = randomFrom(seedOf('routine composed', seed))
  // Static seeds cannot move.
  const extraSteps: Step[] = ofNodes.seedKind.startsWith('static')
    ? ['bulk job']
    : ['bulk job', 'move', 'crash and move']
  return {
    ...ofNodes,
    kinds: mixes[seed % mixes.length]!,
    seedKind: ofNodes.seedKind === 'provider' ? 'dns' : ofNodes.seedKind,
    names: pick(random, ['fixed', 'fixed', 'unique']),
    replication: 'direct',
    hasDataDir: false,
    hasShardedState: false,
    steps: ofNodes.steps.with(Math.floor(random() * ofNodes.steps.length), pick(random, extraSteps)),
  }
}
