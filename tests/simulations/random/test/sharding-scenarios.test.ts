// Goal: a sharded state survives races that the random cases of its simulations seldom reach.
import { describe, expect, it } from 'vitest'
import { overtakenClaim } from '../src/sharding/overtaken-claim.ts'
import { delayedResult, newKeyInOffer, outdatedCopy } from '../src/sharding/rare-cases.ts'
import { staleCaller } from '../src/sharding/stale-caller.ts'

describe('a sharded state', () => {
  it.each([
    ['answers a caller that still treats a closing host as the owner', staleCaller],
    ['returns a result unchanged when the next method runs during its save', delayedResult],
    ['keeps one copy of a key whose first call arrives while its shard is offered', newKeyInOffer],
    ["loses no call when a host returns with outdated copies of another host's keys", outdatedCopy],
  ])('%s', async (_, scenario) => {
    expect(await scenario()).toEqual([])
  })
})

it('a member does not take ownership of a shard that moves between the responses of its old and new holder', async () => {
  expect(await overtakenClaim()).toEqual([])
})
