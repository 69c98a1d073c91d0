// Goal: regression seeds for lost writes and resurrected entries satisfy every invariant of the clock simulation.

import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { drawClocksCase } from '../src/clocks/draw.ts'
import { clocksTrial } from '../src/clocks/trial.ts'

describe('the store on simulated nodes with skewed clocks', () => {
  it.each([
    [7, 'register/1', 'a value that is written back after its tombstone was purged stays'],
    // The gate checks every key of these seeds in `npm run simulate -- sample`.
    ...nightlyOnly(
      [1, 'set/2', 'a value from another key stays in a key that was deleted'],
      [25, 'counter/1', 'a deleted counter can be written back'],
      [245, 'map/1', 'a deletion by a clock that was hours ahead does not remove a later write when its time comes'],
      [165, 'map/2', 'a reader whose clock is ahead does not expire an entry for the others'],
      [146, 'map/1', 'a value that was replaced twice does not return when the last replacement has expired'],
      [5, 'register/2', 'a value from a clock that was ahead does not return when its replacement has expired'],
      [223, 'map/1', 'a deletion by a clock that is ahead does not prolong the next write'],
      [231, 'map/2', 'a write by a clock that was days behind wins over what its writer had read'],
      [694, 'set/2', 'an element that was added again stays visible on a member that missed the addition'],
      [549, 'counter/1', 'a count that a fast clock has expired is shown again after the correction'],
      [301, 'counter/1', 'a count that was read before it got a TTL can be written back after its expiry'],
      [143, 'map/1', 'a peer whose clock is days behind does not make a member purge its tombstones'],
      [893, 'counter/1', 'an add that is concurrent with a clear survives in a count that is dated ahead'],
      [481, 'register/2', 'a removal by a fast clock holds after its member was corrected and restarted'],
    ),
  ] as const)('seed %i, %s: %s', async (seed, key, _) => {
    const { violations } = await clocksTrial(drawClocksCase(seed))
    expect(violations.filter((violation) => violation.key === key)).toEqual([])
  })
})
