// What an alive, suspect or dead message changes, for each status of the record and for lower, equal and higher
// incarnations.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { judge, type Verdict } from '../src/status/status-changes.ts'
import type { MemberStatus } from '../src/types/members.ts'
import { aliveOf, Bench, endpoint, events } from './harness.ts'

const statuses: readonly MemberStatus[] = ['alive', 'suspect', 'dead', 'left']
type Claim = 'alive' | 'suspect' | 'dead' | 'left'
const below = 4
const record = 5
const above = 6

/** Status after a message with an incarnation below 5, of 5, and above it. */
const matrix: Readonly<
  Record<MemberStatus, Readonly<Record<Claim, readonly [MemberStatus, MemberStatus, MemberStatus]>>>
> = {
  alive: {
    alive: ['alive', 'alive', 'alive'],
    suspect: ['alive', 'suspect', 'suspect'],
    dead: ['alive', 'dead', 'dead'],
    left: ['alive', 'left', 'left'],
  },
  suspect: {
    alive: ['suspect', 'suspect', 'alive'],
    suspect: ['suspect', 'suspect', 'suspect'],
    dead: ['suspect', 'dead', 'dead'],
    left: ['suspect', 'left', 'left'],
  },
  dead: {
    alive: ['dead', 'dead', 'alive'],
    suspect: ['dead', 'dead', 'dead'],
    dead: ['dead', 'dead', 'dead'],
    left: ['dead', 'dead', 'dead'],
  },
  left: {
    alive: ['left', 'left', 'alive'],
    suspect: ['left', 'left', 'left'],
    dead: ['left', 'left', 'left'],
    left: ['left', 'left', 'left'],
  },
}

function say(bench: Bench, claim: Claim, incarnation: number): void {
  const node = 'n2'
  if (claim === 'alive') bench.hear(endpoint(3), aliveOf(2, incarnation))
  else if (claim === 'suspect') bench.hear(endpoint(3), { type: 'suspect', incarnation, node, from: 'other' })
  else bench.hear(endpoint(3), { type: 'dead', incarnation, node, from: claim === 'left' ? node : 'other' })
}

describe('messages about another member', () => {
  for (const status of statuses) {
    for (const claim of ['alive', 'suspect', 'dead', 'left'] as const) {
      for (const [column, incarnation] of [below, record, above].entries()) {
        const expected = matrix[status][claim][column]!
        it(`a record that is ${status}@5 is ${expected} after receiving ${claim}@${incarnation}`, () => {
          const bench = new Bench()
          bench.known(2, status, record)
          say(bench, claim, incarnation)
          // The status must be correct in every snapshot, including those in events.
          expect(bench.status('n2')).toBe(expected)
          for (const { type, member } of events(bench.take()))
            if (type !== 'update') expect(member.status).toBe(expected)
        })
      }
    }
  }

  it('raise the incarnation when they are accepted, but not when they repeat the current status', () => {
    for (const [status, claim, incarnation] of [
      ['alive', 'alive', 6],
      ['alive', 'suspect', 6],
      ['alive', 'dead', 6],
      ['suspect', 'suspect', 5],
      ['dead', 'dead', 5],
    ] as const) {
      const bench = new Bench()
      bench.known(2, status, record)
      say(bench, claim, above)
      expect(bench.machine.member('n2')?.incarnation, `${status} ${claim}`).toBe(incarnation)
    }
  })

  it('do not add an unknown member when they are suspect, dead or leave messages', () => {
    for (const claim of ['suspect', 'dead', 'left'] as const) {
      const bench = new Bench()
      say(bench, claim, 5)
      expect(bench.status('n2')).toBeUndefined()
    }
  })

  it('do not resurrect a member below the highest incarnation seen: alive@1, dead@1, dead@10, alive@2 stays dead', () => {
    const bench = new Bench()
    bench.known(2, 'dead', 1)
    say(bench, 'dead', 10)
    say(bench, 'alive', 2)
    expect(bench.status('n2')).toBe('dead')
    say(bench, 'alive', 10)
    expect(bench.status('n2')).toBe('dead')
    say(bench, 'alive', 11)
    expect(bench.status('n2')).toBe('alive')
  })

  it('keep it alive if and only if an alive message has a higher incarnation than all other message types, in any order', async () => {
    const claim = fc.record({
      claim: fc.constantFrom<Claim>('alive', 'suspect', 'dead', 'left'),
      incarnation: fc.integer({ min: 1, max: 5 }),
    })
    await fc.assert(
      fc.property(fc.array(claim, { maxLength: 12 }), (claims) => {
        const bench = new Bench()
        bench.known(2, 'alive', 1)
        for (const each of claims) say(bench, each.claim, each.incarnation)
        const highest = (live: boolean): number =>
          Math.max(0, ...claims.filter((each) => (each.claim === 'alive') === live).map((each) => each.incarnation))
        expect(bench.status('n2') === 'alive').toBe(Math.max(1, highest(true)) > highest(false))
      }),
      { numRuns: runs(300) },
    )
  })

  it('are classified by judge() for every record status', () => {
    const known = (status: MemberStatus) => ({ status: () => status, incarnation: () => 5, evidence: () => 7 })
    const verdicts: Record<MemberStatus, readonly [Verdict, Verdict]> = {
      alive: ['suspect', 'bury'],
      suspect: ['confirm', 'bury'],
      dead: ['note', 'note'],
      left: ['note', 'note'],
    }
    for (const status of statuses) {
      expect(judge(known(status), 0, 'alive', 7)).toBe('stale')
      expect(judge(known(status), 0, 'alive', 8)).toBe('accept')
      for (const [column, claim] of (['suspect', 'dead'] as const).entries()) {
        expect(judge(known(status), 0, claim, 4)).toBe('stale')
        expect(judge(known(status), 0, claim, 5)).toBe(verdicts[status][column])
      }
    }
  })
})
