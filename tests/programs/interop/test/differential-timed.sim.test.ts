/**
 * Runs the same script on a real memberlist member and on hearsay's state machine with the faithful policy, both on
 * virtual time with the LAN preset. The compared events must occur at the same times.
 */

import { announcedSeed, Chance } from '@hearsay/test-kit/chance.ts'
import { runs } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { playScript, playScripts } from '../src/differential/campaign.ts'
import { GoMembers } from '../src/differential/go-member.ts'
import { describeTimedCounts } from '../src/differential/report.ts'
import { describeMismatch } from '../src/differential/timed/compare.ts'
import { kinds } from '../src/differential/timed/scripts.ts'
import { stretched } from '../src/differential/timed/trace.ts'

let go: GoMembers
beforeAll(() => {
  go = new GoMembers()
})
afterAll(() => go.end())

const SCRIPTS_OF_A_KIND = runs(10, 4)

const FIRST_SEED = SCRIPTS_OF_A_KIND * (announcedSeed() - 1)

const scripts = (kind: string, firstSeed = 0) =>
  Array.from({ length: SCRIPTS_OF_A_KIND }, (_, index) => kinds[kind]!(new Chance(firstSeed + index)))

for (const kind of Object.keys(kinds))
  test(`timed sequences of the kind ${kind} have the same effect on Go and on our member`, async () => {
    const campaign = await playScripts(go, scripts(kind, FIRST_SEED))
    console.log(describeTimedCounts(campaign))
    expect(
      campaign.faults.map(
        ({ script, mismatches }) => `${script.title}\n${mismatches.map(describeMismatch).join('\n')}`,
      ),
    ).toEqual([])
    expect(campaign.instants).toBeGreaterThanOrEqual(SCRIPTS_OF_A_KIND)
  })

describe('the timed comparison detects altered timing', () => {
  // Halving all durations makes events too early, and doubling them makes events too late. The scripts are fixed,
  // because they are the input of a test of the comparison.
  test.each(Object.keys(kinds))('in scripts of the kind %s', async (kind) => {
    const missed = new Set(scripts(kind).flatMap(({ watches }) => watches.map(({ what }) => what)))
    for (const script of scripts(kind))
      for (const factor of [0.5, 2]) {
        const { mismatches } = await playScript(go, script, (trace) => stretched(trace, factor))
        for (const { watch } of mismatches) missed.delete(watch.what)
        if (missed.size === 0) return
      }
    expect([...missed]).toEqual([])
  })
})
