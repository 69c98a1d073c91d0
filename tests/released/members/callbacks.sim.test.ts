// Goal: a hand-written `load` and `save` lose and double no more calls than with the release. Method:
// their real code on virtual time, and a ledger of the acknowledged calls.

import { expect, it } from 'vitest'
import { nightlyOnly } from '../../../vitest.runs.ts'
import { RELEASE } from '../../kit/releases.ts'
import { FAULTS, type FaultName, HOST_FAULTS } from './callbacks/faults.ts'
import { PROGRAMS, type ProgramName } from './callbacks/programs.ts'
import { OCCASIONS, type Occasion, trial } from './callbacks/trial.ts'

type Case = readonly [ProgramName, FaultName, Occasion]

/** These keep their own record of what is saved, which a new holder has to respect. They run on every occasion. */
const BOOKKEEPERS: readonly ProgramName[] = [
  'a delta that is put back',
  'a buffer that ignores duplicates',
  'a buffer in a class instance',
  'an ETag by key',
  'a dirty flag',
]

function occasionsOf(program: ProgramName, fault: FaultName): readonly Occasion[] {
  return BOOKKEEPERS.includes(program) && !HOST_FAULTS.includes(fault) ? OCCASIONS : ['in steady operation']
}

const ALL = (Object.keys(PROGRAMS) as ProgramName[]).flatMap((program) =>
  (Object.keys(FAULTS) as FaultName[]).flatMap((fault) =>
    occasionsOf(program, fault).map((occasion): Case => [program, fault, occasion]),
  ),
)

it.each<Case>([
  ['a buffer that is not put back', 'a write that fails after 15 s', 'in steady operation'],
  ['a buffer that is put back', 'a lost reply', 'in steady operation'],
  ['false and defaults during an outage', 'an outage', 'in steady operation'],
  ['an altering load', 'a read-only database', 'in steady operation'],
  ...nightlyOnly(...ALL),
])('%s does no worse than in a release after %s %s', async (...given) => {
  const [program] = given
  const { lost, doubled, acknowledged, warnings } = await trial('today', ...given)
  if (program !== 'a durable result of 0 rows') expect(acknowledged).toBeGreaterThan(0)
  if (program !== 'no transaction') expect(warnings.join()).not.toContain('one transaction')
  if (lost + doubled === 0) return
  const released = await trial(RELEASE, ...given)
  expect(lost, 'lost').toBeLessThanOrEqual(released.lost)
  expect(doubled, 'doubled').toBeLessThanOrEqual(released.doubled)
})

it.each([
  ['a failed write', false],
  ['a failed second write', true],
] as const)('a save without a transaction is reported only if %s doubles items', async (fault, isDoubled) => {
  const { doubled, warnings } = await trial('today', 'no transaction', fault, 'in steady operation')
  expect([doubled > 0, warnings.join().includes('one transaction')]).toEqual([isDoubled, isDoubled])
})
