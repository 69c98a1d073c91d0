// Goal: a store reports the route by which a change reached it. Method: each case leaves only one route open.
import { register } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { soon, start } from './nodes.ts'

it.each([
  ['direct', 'direct', 0, 0],
  ['gossip', 'gossip', 10, 0],
  ['push-pull', 'gossip', 0, 50],
] as const)('a store reports each new change once, with the route %s', async (route, replication, gossip, pushPull) => {
  const tuning = { probe: { intervalMs: 0 }, gossip: { intervalMs: gossip }, pushPull: { intervalMs: pushPull } }
  const options = { transport: memoryNetwork(), replication, tuning }
  const writer = await start({ name: 'writer', ...options })
  const reader = await start({ name: 'reader', ...options, join: [writer.address] })
  // A write that precedes the connection would arrive as a repair.
  await writer.kv.update('first', register, (state) => state.set(0))
  await writer.kv.whenPropagated('first')
  const arrivals: unknown[] = []
  for (const node of [writer, reader])
    node.kv.observeArrivals(
      (key, by) => key === 'key' && arrivals.push([node.name, node.kv.get(key, register)?.value, by]),
    )
  for (const value of [1, 2]) {
    await writer.kv.update('key', register, (state) => state.set(value))
    await soon(() => expect(reader.kv.get('key', register)?.value).toBe(value))
  }
  expect(arrivals).toEqual([1, 2].map((value) => ['reader', value, route]))
})
