// Goal: a link that drops only large packets (a path MTU black hole) stalls a publisher once, and is then relayed and
// reported until it heals. A slow link is not mistaken for it. Method: whole nodes with default timing on virtual time.
import { expect, it } from 'vitest'
import { largePacketScenarios } from './large-packet-scenarios.ts'
import { relayTrial } from './link-scenarios.ts'

it.each(largePacketScenarios.map((scenario) => [scenario.name, scenario] as const))('%s', async (_, scenario) => {
  expect(await relayTrial(scenario, 1)).toEqual([])
})
