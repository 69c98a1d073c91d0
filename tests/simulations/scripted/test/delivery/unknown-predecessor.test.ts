// Goal: a gap event reaches only a process that has missed a broadcast, even if the sender never had a connection to
// the one that it skipped. Method: whole nodes on virtual time. The sender starts while that process does not respond.

import { type Member, trio } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'

function gapsOf({ node }: Member): string[] {
  const gaps: string[] = []
  node.on('gap', ({ member }) => gaps.push(member))
  return gaps
}

describe.each(['the same', 'a new'])('a successor at %s address', (address) => {
  async function crashAndStartSender() {
    const { cluster, a, b } = await trio()
    cluster.crash('c')
    if (address === 'a new') cluster.hosts.move('c')
    const sender = await cluster.start('sender', a)
    const broadcast = () => cluster.finish(sender.node.broadcast('skips c', { to: 'all' }))
    return { cluster, a, b, sender, broadcast }
  }

  it.each([
    { broadcastAfterMs: 0, restartAfterMs: 500 },
    { broadcastAfterMs: 0, restartAfterMs: 12_000 },
    { broadcastAfterMs: 12_000, restartAfterMs: 500 },
    { broadcastAfterMs: 12_000, restartAfterMs: 90_000 },
  ])(
    'gets no gap event for a broadcast $broadcastAfterMs ms after the crash and $restartAfterMs ms before its start',
    async ({ broadcastAfterMs, restartAfterMs }) => {
      const { cluster, a, broadcast } = await crashAndStartSender()
      await cluster.wait(broadcastAfterMs)
      await broadcast()
      await cluster.wait(restartAfterMs)
      const successor = await cluster.start('c', a)
      const gaps = gapsOf(successor)
      await cluster.finish(successor.node.announce())
      await cluster.wait(20_000)
      expect([gaps, successor.warnings]).toEqual([[], []])
    },
  )

  it('gets a gap event for a broadcast that it misses in a partition', async () => {
    const { cluster, a, b, sender, broadcast } = await crashAndStartSender()
    await cluster.wait(12_000)
    cluster.isolate(sender, [a, b])
    cluster.network.cut(sender.node.address, cluster.hosts.named('c').address, 'both')
    const successor = await cluster.start('c', a)
    const gaps = gapsOf(successor)
    await cluster.wait(3000)
    await broadcast()
    cluster.network.heal()
    // Connects before gossip has told the sender of the successor.
    await cluster.finish(successor.node.announce())
    await cluster.wait(40_000)
    expect(gaps).toEqual(['sender'])
  })
})

it('a paused member gets a gap event from a sender that never had a connection to it', async () => {
  const { cluster, a, c } = await trio()
  const gaps = gapsOf(c)
  c.process.pause(20_000)
  const sender = await cluster.start('sender', a)
  await cluster.wait(15_000)
  await cluster.finish(sender.node.broadcast('skips c', { to: 'all' }))
  await cluster.wait(30_000)
  expect(gaps).toContain('sender')
})
