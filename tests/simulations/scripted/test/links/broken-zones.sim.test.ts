// Goal: when the link between two hosts or zones breaks, requests work again within 5 s, and nobody is suspected.
// Method: whole nodes with default timing on virtual time.
import { expect, it } from 'vitest'
import { relayTrial } from './link-scenarios.ts'
import { zoneScenarios } from './zone-scenarios.ts'

it.each(zoneScenarios.map((scenario) => [scenario.name, scenario] as const))('%s', async (_, scenario) => {
  expect(await relayTrial(scenario, 1)).toEqual([])
})
