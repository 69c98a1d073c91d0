// Goal: a hand-written `load` and `save` lose and double no call in a fault, while a host of the release runs
// beside current ones. Method: their real code on virtual time, and a ledger of the acknowledged calls.

import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'
import { FAULTS, type FaultName, HOST_FAULTS } from './callbacks/faults.ts'
import { PROGRAMS, type ProgramName } from './callbacks/programs.ts'
import { OCCASIONS, type Occasion, trial } from './callbacks/trial.ts'

type Case = readonly [ProgramName, FaultName, Occasion]

const occasionsOf = (program: ProgramName, fault: FaultName): readonly Occasion[] =>
  program === 'a buffer' && !HOST_FAULTS.includes(fault) ? OCCASIONS : ['in steady operation']

const ALL = (Object.keys(PROGRAMS) as ProgramName[]).flatMap((program) =>
  (Object.keys(FAULTS) as FaultName[]).flatMap((fault) =>
    occasionsOf(program, fault).map((occasion): Case => [program, fault, occasion]),
  ),
)

it.each<Case>([
  ['a buffer', 'a write that fails after 15 s', 'in steady operation'],
  ['a buffer and a truncating load', 'a lost reply', 'in steady operation'],
  ['a buffer', 'a commit 25 s late', 'before a deploy'],
  ['a class instance', 'a partition', 'in steady operation'],
  ...nightlyOnly(...ALL),
])('%s loses and doubles no call after %s %s', async (...given) => {
  const { acknowledged, ...faults } = await trial(...given)
  expect(acknowledged).toBeGreaterThan(0)
  expect(faults).toEqual({ lost: 0, doubled: 0 })
})
