// Goal: two members with a broken link keep every guarantee through a relay, report the link, and use it again when it
// heals. Method: whole nodes with default timing on virtual time.
import { expect, it } from 'vitest'
import { relayTrial, scenarios } from './link-scenarios.ts'

it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))('%s', async (_, scenario) => {
  expect(await relayTrial(scenario, 1)).toEqual([])
})
