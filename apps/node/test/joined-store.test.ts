// Goal: a member that joins a cluster with a large store receives the store once, regardless of the number of seeds.
import { register } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { soon, start, statuses } from './nodes.ts'

it('a member that joins three seeds receives the store once, before createNode resolves', async () => {
  const transport = memoryNetwork()
  // No periodic push/pull happens during the test, only the push/pulls that discover further members.
  const options = { transport, tuning: { gossip: { intervalMs: 10 }, pushPull: { intervalMs: 1e7 } } }
  const seeds = [await start({ name: 'a', ...options })]
  for (const name of ['b', 'c']) seeds.push(await start({ name, ...options, join: [seeds[0]!.address] }))
  await soon(() => expect(Object.keys(statuses(seeds[1]!))).toHaveLength(3))
  for (let at = 0; at < 500; at++) await seeds[0]!.kv.update(`key/${at}`, register, (value) => value.set(at))
  await soon(() => expect(seeds.map(({ kv }) => kv.keys().length)).toEqual([500, 500, 500]))
  const joining = await start({ name: 'd', ...options, join: seeds.map(({ address }) => address) })
  expect(joining.kv.keys()).toHaveLength(500)
  await new Promise((resolve) => setTimeout(resolve, 1500))
  expect(joining.kv.metrics().statePushes).toBe(1)
})
