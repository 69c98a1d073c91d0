// Goal: a burst of thousands of writes propagates quickly, and so do the writes that follow it.
import { lastWriterMap } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { soon, start } from './nodes.ts'

it('thousands of changes arrive without waiting for a periodic push/pull', async () => {
  const network = memoryNetwork()
  const quiet = { gossip: { intervalMs: 50 }, pushPull: { intervalMs: 0 } }
  const options = { transport: network, allowForeignCodecs: true, tuning: quiet }
  const a = await start({ name: 'a', ...options })
  const b = await start({ name: 'b', ...options, join: [a.address] })
  const load = 'a text that is longer than the new ones'
  for (let at = 0; at < 5000; at++) await a.kv.update(`old/${at}`, lastWriterMap, (map) => map.set(load, at))
  for (let at = 0; at < 20; at++) await a.kv.update(`new/${at}`, lastWriterMap, (map) => map.set('x', at))
  await soon(() => expect(b.kv.keys('new/')).toHaveLength(20))
  await soon(() => expect(b.kv.keys('old/')).toHaveLength(5000))
})

it('a burst of 100 changes is gossiped without waiting for the retransmissions of earlier changes', async () => {
  const network = memoryNetwork()
  const node = await start({
    name: 'a',
    transport: network,
    allowForeignCodecs: true,
    tuning: { pushPull: { intervalMs: 0 } },
  })
  // Like a Go member, a bare memberlist receives all changes by gossip.
  await using other = new Memberlist({ name: 'b', transport: network.transport(), logger: false })
  const keys: string[] = []
  other.on('message', ({ payload }) =>
    keys.push(
      ...(Buffer.from(payload)
        .toString('latin1')
        .match(/new-\d+/g) ?? []),
    ),
  )
  await other.start()
  await other.join([node.address])
  const load = 'x'.repeat(100)
  for (let at = 100; at < 200; at++) await node.kv.update(`new-${at}`, lastWriterMap, (map) => map.set(load, at))
  await soon(() => expect(new Set(keys).size).toBe(100))
  // Each change is transmitted four times in total.
  expect(keys.length).toBeLessThan(200)
})
