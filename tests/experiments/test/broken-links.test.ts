// Goal: two members whose link is broken keep every guarantee through a relay, say so, and return to the link when it heals.
// Method: whole nodes with default timing on virtual time.
import { expect, it } from 'vitest'
import { relayTrial, scenarios } from '../src/relays/scenarios.ts'

it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))('%s', async (_, scenario) => {
  expect(await relayTrial(scenario, 1)).toEqual([])
})
