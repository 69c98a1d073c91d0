// Goal: members of the release agree that the initial value of a restarted member loses to the cluster's.

import type * as today from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { INITIAL_VALUES_CASES, wrongInitialValues } from '@hearsay/test-kit/simulation/initial-values.ts'
import { expect, it } from 'vitest'

it.each(INITIAL_VALUES_CASES)('a mixed cluster keeps its values when $restart; dataDir: $hasDataDir', async (each) => {
  expect(await wrongInitialValues(each, await importReleased<typeof today>(RELEASE, 'node'))).toEqual([])
})
