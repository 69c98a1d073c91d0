// Goal: a kept entry and its removal outlast a full stop of any length, in whichever order the members return.
// Method: whole nodes with a dataDir in the simulator. The expected ring is what the test has joined and not removed.
import type { NodeOptions } from '@hearsay/node'
import { defineRing, type JoinOptions, type Ring, ringDesc } from '@hearsay/ring'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { Scene } from '../go/dskit-scene.ts'

const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS
const ingesters = defineRing('ingesters', { replicationFactor: 3 })
const idsIn = ({ ring }: { ring: Ring }): number[] => ring.instances().map(({ id }) => Number(id.at(-1)))
const tokensIn = ({ ring }: { ring: Ring }): string[] => ring.instances().map(({ tokens }) => tokens.join())

function setUp(common: NodeOptions = { profile: 'lan' }) {
  const scene = new Scene()
  const running = new Map<number, Awaited<ReturnType<Scene['ours']>> & { ring: Ring }>()
  const open = async (at: number) => {
    const member = await scene.ours(at, { join: [...running.keys()].map(hostAddress), ...common })
    running.set(at, { ...member, ring: member.node.ring(ingesters) })
    return running.get(at)!
  }
  const start = async (order: number[], options: JoinOptions = { keepOnLeave: true }) => {
    for (const at of order) await scene.finish((await open(at)).ring.join({ tokens: 8, ...options }))
    await scene.wait(1000)
  }
  const crash = (...hosts: number[]): void => {
    for (const at of hosts) {
      running.get(at)!.process.crash()
      running.delete(at)
    }
  }
  const expectEverywhere = (ids: number[]): void => {
    for (const member of running.values()) expect(idsIn(member)).toEqual(ids)
  }
  return { scene, member: (at: number) => running.get(at)!, open, start, crash, expectEverywhere }
}

describe.each<NodeOptions>([{ profile: 'lan' }, ...nightlyOnly({ profile: 'mimir', allowForeignCodecs: true })])(
  'with %o',
  (common) => {
    it.each([
      { stop: 'crash', downMs: 6 * MINUTE_MS },
      { stop: 'leave', downMs: 30 * DAY_MS },
    ])('kept entries return although a new member starts first: %o', async ({ stop, downMs }) => {
      const { scene, member, open, start, crash, expectEverywhere } = setUp(common)
      await start([0, 1, 2])
      await scene.wait(6000)
      const tokens = tokensIn(member(0))
      for (const at of [2, 1, 0]) {
        if (stop === 'leave') await scene.finish(member(at).node.leave())
        crash(at)
      }
      await scene.wait(downMs)
      await start([3])
      expect(idsIn(await open(0))).toEqual([0, 1, 2, 3])
      await scene.wait(2000)
      expectEverywhere([0, 1, 2, 3])
      crash(0)
      await start([2, 0, 1])
      await scene.wait(2000)
      expect(tokensIn(member(3)).slice(0, 3)).toEqual(tokens)
    })

    describe.each(['forget', 'leave', 'restart without keepOnLeave'])('an entry removed by %s', (removal) => {
      it.each([
        [0, 1],
        [1, 0],
        [4, 1, 0],
      ])('does not return from an older snapshot: order %#', async (...order) => {
        const { scene, member, start, crash, expectEverywhere } = setUp(common)
        await start([0, 1, 2])
        await scene.wait(6000)
        crash(1)
        if (removal !== 'leave') crash(2)
        await scene.wait(2 * MINUTE_MS)
        if (removal === 'restart without keepOnLeave') await start([2], { keepOnLeave: false })
        await scene.finish(
          removal === 'forget' ? member(0).ring.forget('ours-2') : member(2).ring.leave({ keepEntry: false }),
        )
        await scene.wait(1000)
        if (removal !== 'forget') crash(2)
        await scene.wait(7 * MINUTE_MS)
        crash(0)
        await scene.wait(DAY_MS)
        await start(order)
        await scene.wait(5000)
        expectEverywhere(order.toSorted())
        // The grace period of the remaining hints ends.
        await scene.wait(2 * MINUTE_MS)
        expectEverywhere(order.toSorted())
        await start([2])
        await scene.wait(3 * MINUTE_MS)
        expectEverywhere([...order, 2].toSorted())
      })
    })
  },
)

it('a join and a removal outlast a crash of all members that precedes the periodic save', async () => {
  const { scene, member, open, start, crash } = setUp()
  await start([0, 1, 2])
  await scene.finish(member(2).ring.leave({ keepEntry: false }))
  await scene.wait(500)
  crash(0, 1, 2)
  expect(idsIn(await open(0))).toEqual([0, 1])
})

it('the entry of an instance with handover is restored like a kept one', async () => {
  const { scene, member, open, start, crash } = setUp()
  await start([0])
  const instance = { id: 'ours-1', address: hostAddress(1), versions: new Map([[0x6865_6177n, 1n]]) }
  await scene.finish(member(0).node.ring(ingesters, { instance }).join({ keepOnLeave: false }))
  await scene.wait(6000)
  for (const downMs of [1000, DAY_MS]) {
    crash(0)
    await scene.wait(downMs)
    expect(idsIn(await open(0))).toEqual([0, 1])
  }
})

it("an old snapshot's entries of other programs are still dropped if a peer has the ring", async () => {
  const { scene, member, open, start, crash, expectEverywhere } = setUp()
  await start([0])
  await open(1)
  const { kv } = member(0)
  await scene.finish(
    kv.update('ingesters', ringDesc, (ring) => {
      // Like an entry of an older dskit, it has no registration time, and so is not taken for one of a hearsay member.
      const fields = { id: 'theirs-9', tokens: Uint32Array.of(1), versions: new Map(), registeredTimestamp: 0 }
      const entry = ring.get('ours-0')!.with(fields)
      return ring.with([['theirs-9', entry]])
    }),
  )
  await scene.wait(6000)
  // The peer's ring ends up with exactly the durable entries of the snapshot, so that merging it changes nothing.
  await scene.finish(member(0).ring.leave())
  await scene.wait(6000)
  crash(0)
  await scene.finish(member(1).ring.forget('theirs-9', { evenIfHealthy: true }))
  await scene.wait(7 * MINUTE_MS)
  expect((await open(0)).kv.hints()).toEqual([])
  await scene.wait(2 * MINUTE_MS)
  expectEverywhere([0])
})
