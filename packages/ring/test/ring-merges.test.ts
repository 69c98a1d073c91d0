// Goal: a merge of two clusters of Go members is detected from their rings, but a first join, a startup or a healed
// partition is not.
import { expect, it } from 'vitest'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { MAX_LOST_MEMBERS, RingMerges } from '../src/members/ring-merges.ts'

interface Story {
  readonly ownAgeSeconds?: number
  readonly otherAgeSeconds?: number
  readonly afterMs?: number
  readonly runsHearsay?: boolean
  readonly lostMemberReturns?: boolean
  readonly laterFailures?: number
  /** The events of nine further members of the local cluster. */
  readonly ofNineOthers?: readonly string[]
  readonly arrivalGapMs?: number
  readonly isClosed?: boolean
}

/**
 * The instances that are named in warnings when b1, b2 and b3 arrive with their instances at a member that knows a1 and
 * a2.
 */
function warningsOf(story: Story): unknown[] {
  const { ownAgeSeconds = 3600, otherAgeSeconds = 3600, afterMs = 600_000, runsHearsay = false } = story
  const warnings: unknown[] = []
  const timers: (() => void)[] = []
  let now = 0
  const arm = (_: number, run: () => void) => {
    timers.push(run)
    return () => {}
  }
  const merges = new RingMerges({
    name: 'watcher',
    system: { now: () => now, arm },
    warnOfMerge: (_, { instances }) => void warnings.push(instances),
  })
  const tell = (type: string, name: string) =>
    merges.memberChanged({ type, member: { name, address: name, incarnation: runsHearsay ? 220_000_000 : 1 } })
  let value = RingDesc.empty
  const arrive = (id: string, ageSeconds: number) => {
    tell('join', id)
    value = value.with([[id, new InstanceDesc({ id, timestamp: 100_000, registeredTimestamp: 100_000 - ageSeconds })]])
    merges.storeChanged('ring', value)
  }
  for (const id of ['a1', 'a2']) arrive(id, ownAgeSeconds)
  tell('fail', 'a2')
  for (let index = 0; index < (story.laterFailures ?? 0); index++) tell('fail', `lost-${index}`)
  for (const type of story.ofNineOthers ?? []) for (let index = 0; index < 9; index++) tell(type, `other-${index}`)
  if (story.isClosed) merges.close()
  now += afterMs
  for (const id of ['b1', 'b2', 'b3']) {
    arrive(id, otherAgeSeconds)
    now += story.arrivalGapMs ?? 0
  }
  if (story.lostMemberReturns) tell('join', 'a2')
  for (const run of timers) run()
  return warnings
}

it('cluster merge detection warns once when Go members arrive with long-registered instances', () => {
  expect(warningsOf({})).toEqual(['b1, b2, b3'])
})

it('cluster merge detection remembers a limited number of lost members', () => {
  expect(warningsOf({ lostMemberReturns: true, laterFailures: MAX_LOST_MEMBERS - 1 })).toEqual([])
  expect(warningsOf({ lostMemberReturns: true, laterFailures: MAX_LOST_MEMBERS })).toHaveLength(1)
})

it.each(['fail', 'leave'])(
  "cluster merge detection leaves members out of the cluster's size after a %s event",
  (type) => {
    expect(warningsOf({ ofNineOthers: ['join', type] })).toHaveLength(1)
  },
)

it.each<[string, Story]>([
  ['new members that are less than a quarter of the cluster', { ofNineOthers: ['join', 'suspect'] }],
  ['members that arrive more than a minute apart', { arrivalGapMs: 61_000 }],
  ['a merge after it is closed', { isClosed: true }],
  ['instances that have just registered', { otherAgeSeconds: 10 }],
  ['a group that has just started and finds its cluster', { ownAgeSeconds: 10 }],
  ['instances that arrive with the first join', { afterMs: 1000 }],
  ['members that joined the other side of a partition', { lostMemberReturns: true }],
  ['hearsay members, whose merges membership reports', { runsHearsay: true }],
])('cluster merge detection does not warn about %s', (_, story) => {
  expect(warningsOf(story)).toEqual([])
})
