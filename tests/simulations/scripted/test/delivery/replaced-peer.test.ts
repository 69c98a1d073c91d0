// Goal: replacing a crashed member causes no gap and no warning, while similar real losses are still reported. Method:
// whole nodes on virtual time.

import { register } from '@hearsay/node'
import { Cluster, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { describe, expect, it } from 'vitest'

describe('a subscription that a publisher never acknowledged', () => {
  it.each([300, 2000, 7000])('has no gap if the publisher had crashed, and moves %i ms later', async (ms) => {
    const { cluster, a, c } = await trio()
    await cluster.listen(a, 'earlier')
    await cluster.publish(c, 'earlier', 1)
    cluster.crash('c')
    cluster.hosts.move('c')
    await cluster.wait(100)
    const joiner = await cluster.start('joiner', a)
    const heard = [await cluster.listen(a, 'news'), await cluster.listen(joiner, 'news')]
    await cluster.wait(ms)
    const moved = await cluster.start('c', a)
    await cluster.wait(5000)
    await cluster.publish(moved, 'news', 'after')
    expect(heard).toEqual([['after'], ['after']])
  })

  it('has a gap if the publisher had only lost its connections, and leaves', async () => {
    const cluster = new Cluster()
    const sidecar = new Sidecar()
    const a = await cluster.start('a')
    const b = await cluster.start('b', a, { sidecar })
    await cluster.listen(a, 'earlier')
    await cluster.publish(b, 'earlier', 1)
    await cluster.wait(1000)
    sidecar.stop('refused', true)
    const heard = await cluster.listen(a, 'news')
    await cluster.publish(b, 'news', 'lost')
    await cluster.finish(b.node.leave())
    await cluster.wait(2000)
    expect(heard).toEqual(['gap of b'])
  })
})

describe('HEARSAY_MESSAGES_UNACKNOWLEDGED', () => {
  // The sender checks every 500 ms, so one of these delays makes it check during the first handshake.
  it.each(upTo(10).map((step) => 1000 + 50 * step))(
    'is not logged when a replacement joins a pair %i ms after a crash',
    async (ms) => {
      const cluster = new Cluster(undefined, 20)
      const a = await cluster.start('a')
      await cluster.start('b', a)
      const broadcast = () => cluster.finish(a.node.broadcast(1, { to: 'all' }))
      await broadcast()
      cluster.crash('b')
      await broadcast()
      await cluster.wait(ms)
      await cluster.start('replacement', a)
      await broadcast()
      await cluster.wait(2000)
      expect(a.warnings).toEqual([])
    },
  )

  it('is logged if the replacement cannot be reached either', async () => {
    const cluster = new Cluster(undefined, 20)
    const sidecar = new Sidecar()
    const a = await cluster.start('a', undefined, { sidecar })
    const b = await cluster.start('b', a)
    await cluster.wait(1000)
    sidecar.stop('refused', true)
    await cluster.start('replacement', b)
    await cluster.wait(1000)
    await cluster.finish(a.node.notify('b', 'work', 1, { retain: true }))
    await cluster.wait(3000)
    expect(a.warnings).toContain('HEARSAY_MESSAGES_UNACKNOWLEDGED')
  })
})

describe('the last member of a full stop', () => {
  /** `last` has a connection from every running member before it lists `old`. It never reaches `lost`. */
  async function warningsAtFullStop(lostJoins: 'first' | 'last') {
    const cluster = new Cluster()
    const sidecar = new Sidecar()
    const old = await cluster.start('old')
    const last = await cluster.start('last', undefined, { sidecar })
    const peer = await cluster.start('peer', last)
    await cluster.finish(peer.node.send('last', 1))
    const addLost = async () => {
      cluster.network.cut(cluster.hosts.named('lost').address, last.node.address, 'both')
      const { process } = await cluster.start('lost', old)
      process.crash()
    }
    if (lostJoins === 'first') await addLost()
    // Neither gossip nor a push/pull of `peer` may introduce `old`.
    sidecar.holdPackets()
    cluster.isolate(last, [peer])
    await cluster.finish(peer.node.join([old.node.address]))
    await cluster.finish(old.node.send('last', 1))
    expect(last.node.member('old')).toBeUndefined()
    await cluster.finish(last.node.join([old.node.address]))
    cluster.network.heal()
    sidecar.start()
    if (lostJoins === 'last') await addLost()
    await cluster.until(() => last.node.member('lost')?.status === 'dead', 60_000)
    await cluster.finish(last.node.kv.update('key', register, (held) => held.set(1)))
    await cluster.finish(last.node.broadcast(1, { to: 'all' }))
    for (const { node } of [old, peer]) await cluster.finish(node.leave())
    const isLost = await cluster.finish(losesWrites(last.node.leave()))
    return isLost ? [...last.warnings, 'WRITES_UNCONFIRMED'] : last.warnings
  }

  it('is silent about a crashed member that it listed together with a connected one', async () => {
    expect(await warningsAtFullStop('first')).toEqual([])
  })

  it('reports an unreachable member that joined after every other', async () => {
    expect(await warningsAtFullStop('last')).toContain('WRITES_UNCONFIRMED')
  })
})
