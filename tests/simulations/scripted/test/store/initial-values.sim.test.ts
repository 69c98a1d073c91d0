// Goal: startup code that writes a value if there is none does not replace the cluster's value.
import { expect, it } from 'vitest'
import { INITIAL_VALUES_CASES, wrongInitialValues } from '../../../../kit/simulation/initial-values.ts'

it.each(INITIAL_VALUES_CASES)('the cluster keeps its values when $restart; dataDir: $hasDataDir', async (each) => {
  expect(await wrongInitialValues(each)).toEqual([])
})
