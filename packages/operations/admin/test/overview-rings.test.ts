// Tests that the overview's ring shares match `ring.owner` on a real node.
import { register } from '@hearsay/kv'
import { createNode, memoryNetwork, type RingOptions, ringDesc } from '@hearsay/node'
import { Cluster } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Changes } from '../src/overview/changes.ts'
import { ringFacts, ringFindings } from '../src/overview/ring-findings.ts'
import { PIECES, ringPictures } from '../src/overview/ring-picture.ts'

/** The `versions` field of a hearsay ring entry, with a member marker that matches no known member. */
const mark = { 1751474546: 7 }

/** A node that has joined a ring with two instances that have stopped, by default an hour ago. */
async function survivor(key: string, options: RingOptions = {}, versions: object = mark, ageS = 3600) {
  const node = await createNode({ name: 'a', transport: memoryNetwork(), logger: false })
  onTestFinished(() => node.close())
  const ring = node.ring(key, { autoForgetAfterMs: Number.POSITIVE_INFINITY, ...options })
  const timestamp = Math.floor(Date.now() / 1000) - ageS
  const entry = (at: number) => ({
    addr: `10.9.0.${at}:1`,
    state: 'ACTIVE',
    tokens: [at * 2 ** 30],
    timestamp,
    versions,
  })
  await node.kv.mergeIn(key, ringDesc, ringDesc.fromJson({ ingesters: { b: entry(1), c: entry(2) } }))
  await ring.join({ tokens: 1 })
  return { node, ring }
}

it('the overview assigns every key to the only healthy instance, and still reports token ownership', async () => {
  const { node, ring } = await survivor('workers')
  expect([0, 1, 2, 3].every((quarter) => ring.owns({ token: quarter * 2 ** 30 }))).toBe(true)
  const { instances, effectiveArcs } = ringPictures(ringFacts(node), [])[0]!
  expect(instances.map(({ effectiveOwnership }) => effectiveOwnership)).toEqual([1, 0, 0])
  expect(effectiveArcs).toEqual([[0, PIECES]])
  expect(instances[0]!.ownership).toBeLessThanOrEqual(0.75)
})

it.each([
  ['an application that looks up owners', 'workers', {}, mark, false],
  ['an application that sets a replication factor', 'workers', { replicationFactor: 3 }, mark, true],
  ['another program', 'workers', {}, {}, true],
  ['ingesters', 'collectors/ring', {}, mark, true],
])('the overview reports lost quorum only where it is required: %s', async (_, key, options, versions, isLost) => {
  const { node } = await survivor(key, options, versions)
  const codes = ringFindings(node, ringFacts(node)).map(({ code }) => code)
  expect(codes).toEqual([...(isLost ? ['QUORUM_LOST'] : []), 'INSTANCES_UNHEALTHY'])
})

it.each([
  ['an application, five minutes ago', {}, mark, 300, 'note'],
  ['an application that has not forgotten them in an hour', {}, mark, 3600, 'error'],
  ['an application that needs a quorum', { replicationFactor: 3 }, mark, 300, 'error'],
  ['another program', {}, {}, 300, 'error'],
])('the overview rates the crashed instances of %s', async (_, options, versions, ageS, severity) => {
  const { node } = await survivor('workers', options, versions, ageS)
  expect(ringFindings(node, ringFacts(node)).at(-1)).toMatchObject({ code: 'INSTANCES_UNHEALTHY', severity })
})

it.each(['crashes', 'is corrected'])(
  'the overview reports the clock of a rejected entry until its host %s',
  async (end) => {
    const cluster = new Cluster()
    const first = await cluster.start('a')
    const { node } = first
    await cluster.finish(node.ring('workers').join({ tokens: 1 }))
    cluster.hosts.named('b').jumpClock(2 * 3_600_000)
    const ahead = await cluster.start('b', first)
    await cluster.finish(ahead.node.ring('workers').join({ tokens: 1 }))
    const clocks = () => ringFindings(node, ringFacts(node)).filter(({ code }) => code === 'CLOCK_AHEAD')
    await cluster.wait(200_000)
    expect(clocks()).toMatchObject([{ summary: expect.stringContaining('of b in workers') }])
    if (end === 'crashes') ahead.process.crash()
    else cluster.hosts.named('b').jumpClock(-2 * 3_600_000)
    await cluster.wait(end === 'crashes' ? 100_000 : 20_000)
    expect(clocks()).toEqual([])
  },
)

it('the overview accepts slow heartbeats even if the clock advances while it evaluates them', async () => {
  await using node = await createNode({ name: 'a', transport: memoryNetwork(), logger: false })
  vi.spyOn(node, 'members').mockReturnValue([{ ...node.members()[0]!, name: 'slow', incarnation: 1 }])
  let nowMs = Date.now()
  const slow = { addr: '10.9.0.1:1', state: 'ACTIVE', tokens: [1], timestamp: Math.floor(nowMs / 1000) - 100 }
  await node.kv.mergeIn('collectors/ring', ringDesc, ringDesc.fromJson({ ingesters: { slow } }))
  using _clock = vi.spyOn(Date, 'now').mockImplementation(() => (nowMs += 2000))
  expect(ringFindings(node, ringFacts(node))).toEqual([])
})

it("hides the versions of a ring's entries in recent changes, but not a field of the application", async () => {
  const node = await createNode({ name: 'a', transport: memoryNetwork(), logger: false })
  onTestFinished(() => node.close())
  node.kv.declare(register)
  const changes = new Changes()
  node.kv.on('change', (change) => void changes.add(node.kv, change, 0))
  await node.ring('workers').join({ tokens: 1 })
  await node.kv.update('app', register, (value) => value.set({ versions: { 1: 'x' } }))
  const paths = () => changes.latest.flatMap(({ key, fields }) => fields.map(({ path }) => `${key} ${path}`))
  await expect
    .poll(() => paths().filter((path) => path.includes('versions')), { timeout: 20_000 })
    .toEqual([expect.stringMatching(/^app /)])
  expect(paths()).toContain('workers ingesters.a.state')
})

it('the overview says which instances are read-only', async () => {
  const { node, ring } = await survivor('workers')
  await ring.setReadOnly(true)
  const { instances } = ringPictures(ringFacts(node), [])[0]!
  expect(instances.map(({ readOnly }) => readOnly)).toEqual([true, false, false])
})
