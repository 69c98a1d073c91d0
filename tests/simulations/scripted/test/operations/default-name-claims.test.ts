// Goal: what the guides say about restarts, crashes and `dataDir` also holds for default names, which never recur.
import { counter, type NodeOptions } from '@hearsay/node'
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'

describe.each(['leave', 'crash'])('after a %s and a restart under a new default name', (ending) => {
  async function pair(options: NodeOptions = {}) {
    const cluster = new Cluster()
    const start = (host: string, seed?: Member) => cluster.start(host, seed, { name: undefined, ...options })
    const stop = async ({ node, process }: Member) =>
      ending === 'leave' ? cluster.finish(node.leave()) : process.crash()
    const a = await start('a')
    const b = await start('b', a)
    await cluster.wait(3000)
    return { cluster, start, stop, a, b }
  }

  it('the presence entries and published state of the old process are gone', async () => {
    const { cluster, start, stop, a, b } = await pair()
    const online = a.node.presence('online')
    b.node.presence('online').track('user', {})
    await cluster.finish(b.node.publish('load', 1))
    await cluster.wait(1000)
    expect([online.list().size, a.node.published('load').size]).toEqual([1, 1])
    await stop(b)
    const next = await start('b', a)
    await cluster.wait(500)
    expect(next.node.name).not.toBe(b.node.name)
    expect([online.list().size, a.node.published('load').size, next.node.published('load').size]).toEqual([0, 0, 0])
  })

  it('a topic neither waits for the old process nor reports a gap', async () => {
    const { cluster, start, stop, a, b } = await pair()
    const heardByA = await cluster.listen(a, 'news')
    await cluster.listen(b, 'news')
    await cluster.publish(b, 'news', 1)
    await stop(b)
    const next = await start('b', a)
    const heard = await cluster.listen(next, 'news', 500)
    await cluster.publish(a, 'news', 2, 500)
    await cluster.wait(180_000)
    expect([heardByA, heard, a.warnings, next.warnings]).toEqual([[1, 2], [2], [], []])
  })

  it('the only seed is found again, and gets the store back', async () => {
    const { cluster, start, stop, a, b } = await pair()
    await cluster.finish(b.node.kv.update('views', counter, (views) => views.add(3)))
    await stop(a)
    const next = await start('a')
    await cluster.wait(3000)
    expect(next.node.kv.get('views', counter)?.value).toBe(3)
  })

  it('of all members, dataDir has the store without deleted keys or published state', async () => {
    const { cluster, start, stop, a, b } = await pair({ dataDir: '/data' })
    await cluster.finish(b.node.kv.update('views', counter, (views) => views.add(3)))
    await cluster.finish(b.node.kv.update('old', counter, (old) => old.add(1)))
    await cluster.finish(b.node.publish('load', 1))
    await cluster.wait(6000)
    await stop(b)
    await cluster.finish(a.node.kv.delete('old'))
    await cluster.wait(6000)
    await stop(a)
    const first = await start('b')
    const second = await start('a', first)
    await cluster.finish(first.node.kv.update('views', counter, (views) => views.add(1)))
    await cluster.wait(2000)
    for (const { node, warnings } of [first, second]) {
      expect([node.kv.get('views', counter)?.value, node.kv.get('old', counter)]).toEqual([4, undefined])
      expect([node.published('load').size, warnings]).toEqual([0, []])
    }
  })
})
