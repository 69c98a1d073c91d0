// Goal: every scripted scenario of the clock simulation satisfies its invariants.

import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { clockScenarios } from '../src/clocks/scenarios.ts'
import { clocksTrial } from '../src/clocks/trial.ts'

type Name = keyof typeof clockScenarios

const titles: Record<Name, string> = {
  'slow-restart': 'keeps the only copy of a value through a restart with a clock that is hours behind',
  'future-deletion': 'keeps a write that follows a lone deletion by a clock that was hours ahead',
  'clock-before-deletion': 'keeps an entry deleted when the clock is set back to before its purged tombstone',
  'rewrite-after-expiry': 'keeps a rewrite of an expired entry that a slow clock still shows',
  'rewrite-in-deleted-key': 'keeps a rewrite of an expired entry in a key that a fast clock has deleted',
  'rewrite-after-purge': 'keeps a rewrite of an entry that a fast clock has expired and purged',
  'early-count-expiry': 'shows a count again that a fast clock expired before its correction',
  'missed-addition': 'keeps a re-added element on a member that missed the addition',
  'add-during-clear': 'keeps an add that is concurrent with a clear',
  'corrected-clock': 'fetches what a member refused or expired once its clock is corrected',
  'unseen-compactions': 'counts each increment once when its writer misses two compactions',
  'seen-compaction': 'keeps unseen increments when their writer learns of only the first of two compactions',
  'repeated-value': 'lets the later of two concurrent writes win although it repeats the stored value',
  'old-custom-snapshot': 'keeps a custom value from the old snapshot of the last member to stop',
  'missed-removal': 'notifies watchers of a removal that their member missed for longer than the retention',
}

describe('the store on simulated nodes', () => {
  for (const [name, each] of Object.entries(clockScenarios))
    it.each([each.seed, ...nightlyOnly(each.seed + 1, each.seed + 2)])(
      `${titles[name as Name]} (seed %i)`,
      async (seed) => {
        expect((await clocksTrial({ ...each, seed })).violations).toEqual([])
      },
    )
})
