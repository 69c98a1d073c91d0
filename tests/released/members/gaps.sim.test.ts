// Goal: notices of departures and the wait for presence work beside released members. Method: their real code, on a
// network in memory.

import type { HearsayNode } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

it.each([
  ['today', RELEASE],
  [RELEASE, 'today'],
] as const)('the handover of a leaving sender of %s is passed on by a witness of %s', async (ofSender, ofWitness) => {
  const cluster = new MixedCluster()
  const witness = await cluster.start('witness', ofWitness)
  const [sender, cutOff] = [await cluster.start('sender', ofSender), await cluster.start('cut-off', ofSender)]
  const gaps: string[] = []
  cutOff.on('gap', ({ member }) => gaps.push(member))
  await cluster.wait(1000)
  for (const { address } of [witness, sender]) cluster.network.cut(address, cutOff.address, 'both')
  void sender.broadcast('lost', { to: 'all' })
  await cluster.finish(sender.leave({ timeoutMs: 1000 }))
  cluster.network.heal()
  await cluster.wait(10_000)
  expect(gaps).toEqual(['sender'])
})

it.each([RELEASE])(
  'announce() waits for the presence entries of a member of %s, and not for one that has none',
  async (release) => {
    const cluster = new MixedCluster()
    const old = await cluster.start('old', release)
    const first = await cluster.start('first', 'today')
    // A wait for entries that do not exist would take 5 s.
    await cluster.finish(first.announce(), 1000)
    for (let user = 0; user < 5000; user++) old.presence('room').track(`user-${user}`)
    const second = await cluster.start('second', 'today')
    expect(await cluster.finish(second.announce().then(() => second.presence('room').size))).toBe(5000)
  },
  200_000,
)

it.each([RELEASE])(
  'a member that restarts at a new address publishes at once to subscribers of %s',
  async (release) => {
    const cluster = new MixedCluster()
    const received: string[] = []
    for (const name of ['a', 'b', 'c']) {
      const node = await cluster.start(name, release)
      await cluster.finish(node.topic<number>('news').subscribe((index) => void received.push(`${name}${index}`)))
    }
    await cluster.start('mover', 'today')
    cluster.crash('mover')
    await cluster.wait(100)
    const mover = await cluster.start('mover', 'today')
    for (let index = 0; index < 3; index++) await cluster.finish(mover.topic<number>('news').publish(index))
    await cluster.wait(5000)
    expect(received.sort()).toEqual(['a0', 'a1', 'a2', 'b0', 'b1', 'b2', 'c0', 'c1', 'c2'])
  },
)

it.each([
  [RELEASE, 'today'],
  ['today', RELEASE],
] as const)('a rolling deploy from %s to %s under traffic causes no gap', async (from, to) => {
  const cluster = new MixedCluster()
  const running: HearsayNode[] = []
  const gaps: string[] = []
  let receivedCount = 0
  const start = async (name: string, version: typeof from): Promise<void> => {
    const node = await cluster.start(name, version, running.at(-1))
    const onGap = ({ member }: { member: string }) => gaps.push(`${name} from ${member}`)
    node.on('gap', onGap)
    await cluster.finish(node.topic('news').subscribe(() => receivedCount++, { onGap }))
    await cluster.finish(node.announce())
    running.push(node)
  }
  const send = (): void => {
    for (const node of running) void Promise.all([node.topic('news').publish(1), node.broadcast(1, { to: 'all' })])
    if (cluster.world.now < 20_000) cluster.world.schedule(70, send)
  }
  for (const index of [0, 1, 2]) await start(`old-${index}`, from)
  send()
  for (const index of [0, 1, 2]) {
    await start(`new-${index}`, to)
    await cluster.wait(1000 * index)
    await cluster.finish(running.shift()!.leave())
    cluster.crash(`old-${index}`)
  }
  await cluster.wait(150_000)
  expect([gaps, receivedCount > 2000]).toEqual([[], true])
})
