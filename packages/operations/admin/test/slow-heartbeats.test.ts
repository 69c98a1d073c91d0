// Tests which live members count as evidence that an instance with a stale heartbeat is running.
import { createNode, memoryNetwork, ringDesc } from '@hearsay/node'
import { markOfMember } from '@hearsay/ring/src/instances/marks.ts'
import { expect, it, vi } from 'vitest'
import { isOwnClockSuspect } from '../src/checks/clock-checks.ts'
import { whyNotForgettable } from '../src/checks/forget-rule.ts'
import { ringFacts, ringFindings } from '../src/overview/ring-findings.ts'

/** The key in `versions` that identifies the hearsay member that wrote an entry. */
const ORIGIN_COMPONENT = 0x6865_6173

/** Evaluates ingesters `i0`, `i1`, … with these heartbeat ages, and Go members on the same host. */
async function evaluate(agesS: readonly number[], names: readonly string[]) {
  await using node = await createNode({ name: 'observer', transport: memoryNetwork(), logger: false })
  const members = names.map((name, at) => ({
    ...node.members()[0]!,
    name,
    address: `10.9.0.1:700${at}`,
    incarnation: 1,
  }))
  vi.spyOn(node, 'members').mockReturnValue(members)
  const nowS = Math.floor(Date.now() / 1000)
  const entries = agesS.map((ageS, at) => [
    `i${at}`,
    { addr: `10.9.0.1:900${at}`, state: 'ACTIVE', tokens: [at + 1], timestamp: nowS - ageS },
  ])
  await node.kv.mergeIn('collectors/ring', ringDesc, ringDesc.fromJson({ ingesters: Object.fromEntries(entries) }))
  const ring = ringFacts(node)[0]!
  const forgettable = ring.view.instances.filter((each) => !whyNotForgettable(ring, each, members)).map(({ id }) => id)
  return { findings: ringFindings(node, [ring]), forgettable }
}

it.each([
  [[70, 90, 100], ['a', 'b', 'c'], undefined, []],
  [[70, 90, 100], ['i0', 'i1', 'c'], undefined, []],
  [[70, 90, 300], ['a', 'b'], 'INSTANCES_UNHEALTHY', ['i2']],
  [[100, 100, 100], ['a'], 'QUORUM_LOST', []],
  [[200, 200, 200], ['a'], 'QUORUM_LOST', ['i0', 'i1', 'i2']],
  [[0, 0, 100], ['i0', 'b'], 'INSTANCES_UNHEALTHY', ['i2']],
  [[275, 280, 285], ['i0', 'i1', 'c'], 'QUORUM_LOST', []],
  [[0, 211, 211], ['i0', 'b', 'c'], 'QUORUM_LOST', []],
  [[0, 0, 900], ['i0', 'i1', 'c'], 'INSTANCES_UNHEALTHY', ['i2']],
])('heartbeat ages %j with the members %j report %s, and allow forgetting %j', async (agesS, names, code, ids) => {
  const { findings, forgettable } = await evaluate(agesS, names)
  expect([findings[0]?.code, forgettable]).toEqual([code, ids])
})

it.each([
  [['i0', 'i1', 'i2'], true],
  [['a', 'b', 'c'], true],
  [['i0', 'i1'], false],
])('with the members %j, remedies start with the assumed timeout: %s', async (names, isFirst) => {
  const { findings } = await evaluate([275, 280, 285], names)
  expect(findings.map(({ remedy }) => /^A flag .*--heartbeat-timeout/.test(remedy))).toEqual([isFirst, isFirst])
})

it.each([
  ['a Go program', 'hearsay', false],
  ['another member', 'hearsay', false],
  ['another member', 'Go', false],
  ['a Go program', 'Go', true],
  ['the survivor', 'hearsay', true],
])(
  'an old entry of %s beside a %s survivor on its host casts doubt on the own clock: %s',
  async (writer, kind, isRun) => {
    await using node = await createNode({ name: 'survivor', transport: memoryNetwork(), logger: false })
    const survivor = { ...node.members()[0]!, address: '10.9.0.1:7946', ...(kind === 'Go' && { incarnation: 1 }) }
    const mark = markOfMember(writer === 'the survivor' ? survivor : { name: 'lost', address: '10.9.0.1:7947' })
    const timestamp = Math.floor(Date.now() / 1000) - 900
    const versions = writer === 'a Go program' ? {} : { [ORIGIN_COMPONENT]: mark }
    const entry = { addr: '10.9.0.1:9095', state: 'ACTIVE', tokens: [1], timestamp, versions }
    await node.kv.mergeIn('app', ringDesc, ringDesc.fromJson({ ingesters: { worker: entry } }))
    const rings = ringFacts(node)
    expect(isOwnClockSuspect(rings[0]!, rings, [survivor])).toBe(isRun)
  },
)
