// Goal: a snapshot brings back no instance that may have left, and loses no entry that is kept on purpose.
// Method: whole nodes with a dataDir in the simulator, which all stop before some start again.
import type { NodeOptions } from '@hearsay/node'
import type { JoinOptions, Ring } from '@hearsay/ring'
import { RING } from '@hearsay/test-kit/go/dskit-situations.ts'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { describe, expect, it } from 'vitest'
import { Scene } from '../go/dskit-scene.ts'

const MINUTE_MS = 60_000
const statesIn = (ring: Ring): string[] => ring.instances().map(({ id, state }) => `${id} ${state}`)
const tokensIn = (ring: Ring, id: string): string | undefined => ring.view().instance(id)?.tokens.join()
const active = (count: number): string[] => upTo(count).map((at) => `ours-${at} ACTIVE`)

function setUp(common: NodeOptions) {
  const scene = new Scene()
  const open = async (at: number) => {
    const member = await scene.ours(at, { join: at === 0 ? [] : [hostAddress(0)], ...common })
    return { ...member, ring: member.node.ring(RING) }
  }
  const start = async (count: number, joining: (at: number) => JoinOptions = () => ({})) => {
    const members = []
    for (const at of upTo(count)) {
      members.push(await open(at))
      await scene.finish(members[at]!.ring.join({ tokens: 16, ...joining(at) }))
    }
    await scene.wait(6000)
    return members
  }
  const leaveInTurn = async (members: Awaited<ReturnType<typeof start>>): Promise<void> => {
    const leaves = []
    for (const { node, process } of members) {
      leaves.push(node.leave().then(() => process.crash()))
      await scene.wait(1500)
    }
    await scene.finish(Promise.all(leaves))
  }
  return { scene, open, start, leaveInTurn }
}

describe.each<NodeOptions>([
  { profile: 'lan' },
  { profile: 'lan', name: undefined },
  { profile: 'mimir' },
  { profile: 'mimir', allowForeignCodecs: true },
])('after five members with %o have left in turn', (options) => {
  it.each([
    { downMs: 1000, isReadOnly: false },
    { downMs: 1000, isReadOnly: true },
    { downMs: 10 * MINUTE_MS, isReadOnly: false },
  ])('the three that start again are the whole ring: %o', async ({ downMs, isReadOnly }) => {
    const { scene, start, leaveInTurn } = setUp(options)
    const before = await start(5)
    for (const { ring } of before.slice(3)) await scene.finish(ring.setReadOnly(isReadOnly))
    await scene.wait(1000)
    const tokens = before.slice(0, 3).map(({ node, ring }) => tokensIn(ring, node.name))
    await leaveInTurn(before)
    await scene.wait(downMs)
    const after = await start(3)
    for (const { ring } of after) {
      expect(statesIn(ring).sort()).toEqual(after.map(({ node }) => `${node.name} ACTIVE`).sort())
      expect(after.map(({ node }) => tokensIn(ring, node.name))).toEqual(tokens)
    }
    // A departed instance would be forgotten, with a warning, after ten heartbeat timeouts.
    await scene.wait(downMs < MINUTE_MS && !isReadOnly ? 11 * MINUTE_MS : MINUTE_MS)
    for (const key of upTo(500)) expect(after[0]!.ring.replicas(`key-${key}`).instances).toHaveLength(3)
    expect(after.flatMap(({ warnings }) => warnings)).toEqual([])
  })
})

describe.each(['lan', 'mimir'] as const)('under the profile %s', (profile) => {
  it('an entry that was kept on leaving is restored from the snapshot of another member', async () => {
    const { start, leaveInTurn } = setUp({ profile })
    const before = await start(3, (at) => ({ keepOnLeave: at === 2 }))
    const tokens = tokensIn(before[0]!.ring, 'ours-2')
    await leaveInTurn(before.reverse())
    const [{ ring } = before[0]!] = await start(1)
    expect([statesIn(ring), tokensIn(ring, 'ours-2')]).toEqual([[...active(1), 'ours-2 LEAVING'], tokens])
  })

  it('an instance is still read-only, and as old as before, after a crash of every member', async () => {
    const { scene, start } = setUp({ profile })
    const before = await start(3)
    await scene.finish(before[0]!.ring.setReadOnly(true))
    await scene.wait(6000)
    const { registeredAtMs } = before[0]!.ring.view().instance('ours-0')!
    for (const { process } of before) process.crash()
    for (const { ring } of await start(2)) {
      expect(statesIn(ring)).toEqual(active(2))
      expect(ring.view().instance('ours-0')).toMatchObject({ isReadOnly: true, registeredAtMs })
    }
  })

  it('a member that restarts gets the running instances from their members', async () => {
    const { scene, open, start } = setUp({ profile })
    const members = await start(3)
    members[2]!.process.crash()
    const { ring } = await open(2)
    await scene.finish(ring.join({ tokens: 16 }))
    expect(statesIn(ring)).toEqual(active(3))
  })
})

it('an instance that was still handing over when the snapshot was saved does not return', async () => {
  const { start, leaveInTurn } = setUp({ profile: 'lan' })
  await leaveInTurn(await start(5, (at) => ({ finalSleepMs: at * 2000 + 2000 })))
  for (const { ring } of await start(3)) expect(statesIn(ring)).toEqual(active(3))
})

it('an instance with keepOnLeave is restored from a snapshot that was saved while it ran', async () => {
  const { start, leaveInTurn } = setUp({ profile: 'lan' })
  await leaveInTurn(await start(3, (at) => ({ keepOnLeave: at === 2 })))
  const [member] = await start(1)
  expect(statesIn(member!.ring)).toEqual(['ours-0 ACTIVE', 'ours-2 ACTIVE'])
  expect(member!.ring.working().map(({ id }) => id)).toEqual(['ours-0'])
})

it.each([true, false])('leave({ keepEntry: %s }) overrides keepOnLeave in snapshots too', async (keepEntry) => {
  const { scene, open, start } = setUp({ profile: 'lan' })
  const [first, second] = await start(2, () => ({ keepOnLeave: !keepEntry, finalSleepMs: 20_000 }))
  void second!.ring.leave({ keepEntry }).catch(() => {})
  await scene.wait(7000)
  for (const member of [first, second]) member!.process.crash()
  expect(statesIn((await open(0)).ring).includes('ours-1 LEAVING')).toBe(keepEntry)
})

it("another program's entry is restored", async () => {
  const { scene, open, start } = setUp({ profile: 'mimir' })
  const [member] = await start(1)
  const server = await scene.server('theirs', '10.0.1.1:7946', [hostAddress(0)])
  await scene.wait(12_000)
  for (const { process } of [server, member!]) process.crash()
  expect(statesIn((await open(0)).ring)).toContain('theirs ACTIVE')
})
