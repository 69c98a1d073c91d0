/**
 * Sends the same messages in the same order to a real memberlist member and to hearsay's state machine with the
 * faithful policy. After each step, their member tables and output must match, except for the listed differences.
 */

import { announcedSeed } from '@hearsay/test-kit/chance.ts'
import { runs } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { playSeeds, unused } from '../src/differential/campaign.ts'
import { DEFAULT_SEEDS } from '../src/differential/command.ts'
import type { Difference } from '../src/differential/compare.ts'
import { plainSettings } from '../src/differential/examples.ts'
import { USUAL_VERSIONS } from '../src/differential/generate.ts'
import { GoMembers } from '../src/differential/go-member.ts'
import type { Observation } from '../src/differential/observation.ts'
import { play, type Tamper } from '../src/differential/play.ts'
import { describeCampaign, describeFault } from '../src/differential/report.ts'
import { shrink } from '../src/differential/shrink.ts'
import type { Entry, Sequence, Step } from '../src/differential/steps.ts'

let go: GoMembers
beforeAll(() => {
  go = new GoMembers()
})
afterAll(() => go.end())

test('random sequences have the same effect on Go and on our member, except for the listed differences', async () => {
  const campaign = await playSeeds(go, 1 + DEFAULT_SEEDS * (announcedSeed() - 1), runs(DEFAULT_SEEDS, 60))
  console.log(describeCampaign(campaign))
  expect(campaign.faults.map(describeFault)).toEqual([])
  // A sequence is cut short after an irreconcilable difference. That must remain the exception.
  expect(campaign.cutShort).toBeLessThan(campaign.sequences / 4)
})

test('the example for each documented difference produces that difference and no other', async () => {
  expect((await unused(go)).map(({ id, what }) => `${id}: ${what}`)).toEqual([])
})

const from = '10.0.0.1:7946'
const joins = (node: string, host: number): Step => {
  const address = Buffer.from([10, 0, 0, host]).toString('hex')
  const claim = { node, incarnation: 1, address, port: 7946, versions: USUAL_VERSIONS }
  return { op: 'packet', from, messages: [{ kind: 'alive', ...claim }] }
}

/** A sequence that exercises every kind of comparison. */
const everything: Sequence = {
  settings: { ...plainSettings, localState: 'abcd' },
  steps: [
    joins('n1', 1),
    joins('n2', 2),
    { op: 'packet', from, messages: [{ kind: 'suspect', node: 'n2', incarnation: 1, by: 'n1' }] },
    { op: 'packet', from, messages: [{ kind: 'suspect', node: 'me', incarnation: 1, by: 'n1' }] },
    { op: 'packet', from, messages: [{ kind: 'ping', seqNo: 7, node: 'me' }] },
    { op: 'gossip' },
    { op: 'state', state: { join: false, entries: [], userState: 'f00d' } },
    { op: 'join', to: from, answer: { kind: 'closed' } },
  ],
}

/** Functions that each alter one aspect of the hearsay member's output. */
const tampers: Readonly<Record<Difference['kind'], Tamper>> = {
  record: (said) => ({ ...said, state: said.state.map((node) => ({ ...node, incarnation: node.incarnation + 1 })) }),
  part: changePackets((packet) => ({ ...packet, messages: packet.messages.slice(0, 1) })),
  packet: changePackets((packet) => ({ ...packet, to: '10.0.0.77:7946' })),
  targets: (said, { op }) =>
    op === 'gossip' ? { ...said, packets: said.packets.map((packet) => ({ ...packet, to: from })) } : said,
  dial: (said) => ({ ...said, dials: said.dials.map((dial) => ({ ...dial, to: '10.0.0.77:7946' })) }),
  reply: (said) => ({ ...said, replies: said.replies.map(() => undefined) }),
  told: (said) => ({ ...said, told: [] }),
  health: (said) => ({ ...said, health: 0 }),
}

function changePackets(change: (packet: Observation['packets'][number]) => Observation['packets'][number]): Tamper {
  return (said) => ({ ...said, packets: said.packets.map(change) })
}

describe('the comparison', () => {
  test('finds no difference in an unchanged sequence', async () => {
    expect((await play(go, everything)).failure).toBeUndefined()
  })

  test.each(Object.keys(tampers) as Difference['kind'][])('finds a difference in %s', async (kind) => {
    const { failure } = await play(go, everything, tampers[kind])
    expect(failure?.differences.map((each) => each.kind)).toContain(kind)
  })
})

describe('a push/pull that lists an unknown member twice, first with versions that both members reject', () => {
  const listing = (rejected: number, accepted: number): Sequence => {
    const entry = { node: 'n1', address: '0a000001', port: 7946, state: 0 }
    const entries: Entry[] = [
      { ...entry, incarnation: rejected, versions: '000502000000' },
      { ...entry, incarnation: accepted, versions: USUAL_VERSIONS },
    ]
    return { settings: plainSettings, steps: [{ op: 'state', state: { join: false, entries, userState: '' } }] }
  }

  test('has the allowed difference if the second entry has incarnation 0', async () => {
    const { failure, allowed } = await play(go, listing(1, 0))
    expect(failure).toBeUndefined()
    expect([...allowed.keys()].map(({ id }) => id)).toContain('incarnation-zero')
  })

  test('does not excuse a record that is made from the rejected entry', async () => {
    const credulous: Tamper = (said, { op }) =>
      op === 'state' ? { ...said, state: [...said.state, { ...said.state[0]!, name: 'n1' }] } : said
    const { failure } = await play(go, listing(1, 0), credulous)
    expect(failure?.differences).toMatchObject([{ kind: 'record', name: 'n1' }])
  })

  test('does not excuse a missing record if only the rejected entry has incarnation 0', async () => {
    const forgetful: Tamper = (said, { op }) =>
      op === 'state' ? { ...said, state: said.state.filter(({ name }) => name !== 'n1') } : said
    const { failure } = await play(go, listing(0, 1), forgetful)
    expect(failure?.differences).toMatchObject([{ kind: 'record', name: 'n1' }])
  })
})

test('a failing sequence is shrunk, and still fails after a round trip through JSON', async () => {
  // Simulates a member that never sends its suspicions.
  const muted: Tamper = (said) => ({
    ...said,
    packets: said.packets.map((packet) => ({
      ...packet,
      messages: packet.messages.filter(({ type }) => type !== 'suspect'),
    })),
  })
  const fails = async (sequence: Sequence): Promise<boolean> => (await play(go, sequence, muted)).failure !== undefined
  const short = await shrink(everything, fails)
  expect(short.steps.map(({ op }) => op)).toEqual(['packet', 'packet'])
  expect(await fails(JSON.parse(JSON.stringify(short)) as Sequence)).toBe(true)
})
