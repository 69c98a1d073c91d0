// Goal: members of the release agree that the initial value of a restarted member loses to the cluster's.
import { expect, it } from 'vitest'
import type * as today from '../../../apps/node/src/index.ts'
import { importReleased, RELEASE } from '../../kit/releases.ts'
import { INITIAL_VALUES_CASES, wrongInitialValues } from '../../kit/simulation/initial-values.ts'

it.each(INITIAL_VALUES_CASES)('a mixed cluster keeps its values when $restart; dataDir: $hasDataDir', async (each) => {
  expect(await wrongInitialValues(each, await importReleased<typeof today>(RELEASE, 'node'))).toEqual([])
})
