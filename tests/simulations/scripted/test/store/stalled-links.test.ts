// Goal: one stalled link does not slow the store's fallback for the next. All links share one acknowledgement timeout,
// which a batch that has waited seconds for a relayed connection must not raise.
import { register } from '@hearsay/node'
import { Cluster } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'

const GOSSIP_INTERVAL_MS = 200

it('a change is routed around a stalled link within a gossip interval, just after another link was relayed', async () => {
  const cluster = new Cluster()
  const a = await cluster.start('a')
  const [b, c] = [await cluster.start('b', a), await cluster.start('c', a), await cluster.start('d', a)]
  await cluster.wait(5000)
  const write = (key: string) => a.node.kv.update(key, register, (value) => value.set(1))

  cluster.isolate(a, [b])
  await write('first')
  await cluster.finish(a.node.send('b', 'arrives through a relay'))
  await cluster.wait(10)

  cluster.isolate(a, [c])
  await write('second')
  await cluster.wait(GOSSIP_INTERVAL_MS)
  expect(c.node.kv.keys()).toContain('second')
})
