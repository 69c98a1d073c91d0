// A member with a wrong clock logs a warning, even without application traffic. Runs complete members on virtual time,
// some with a skewed wall clock.
import { expect, it } from 'vitest'
import { World } from './virtual-world.ts'

const DAY_MS = 86_400_000

/**
 * Starts members with the given clock offsets and joins each to the first. Returns the warning codes that each one
 * logs.
 */
async function warningsOf(...aheadMs: readonly number[]) {
  const world = new World()
  const network = world.network()
  const heard = aheadMs.map(() => new Set<unknown>())
  const members = aheadMs.map((ahead, index) => {
    const warn = (_: string, fields: { readonly code?: unknown } = {}) => void heard[index]!.add(fields.code)
    const logger = { debug() {}, info() {}, warn, error: warn }
    const right = world.system(index + 1)
    const system = { ...right, wallNow: () => right.wallNow() + ahead }
    return world.member(`member-${index}`, network, { logger, system })
  })
  for (const member of members) await world.finish(member.start())
  for (const member of members.slice(1)) await world.finish(member.join([members[0]!.address]))
  await world.pass(120_000)
  return heard.map((codes) => [...codes])
}

it('only the member whose clock is a day ahead of the others logs a clock warning', async () => {
  expect(await warningsOf(0, 0, 0, DAY_MS)).toEqual([[], [], [], ['HEARSAY_CLOCK_AHEAD']])
})

it('only the member whose clock is a day behind the others logs a clock warning', async () => {
  expect(await warningsOf(0, 0, 0, -DAY_MS)).toEqual([[], [], [], ['HEARSAY_CLOCK_BEHIND']])
})

it('a member whose clock is in the year 2201 logs a clock warning and stays in the cluster', async () => {
  expect(await warningsOf(0, 0, 175 * 365 * DAY_MS)).toEqual([[], [], ['HEARSAY_CLOCK_AHEAD']])
})

it('members whose clocks agree within minutes log no clock warning', async () => {
  expect(await warningsOf(0, 300_000, -300_000)).toEqual([[], [], []])
})
