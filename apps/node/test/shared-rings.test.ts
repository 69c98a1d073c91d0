// Goal: a node protects entries of unknown origin only if other programs may share the ring. A bare `Ring` writes
// entries as dskit and earlier releases do.
import { Ring, ringDesc } from '@hearsay/ring'
import { expect, it } from 'vitest'
import { start } from './nodes.ts'

it('a join with the default id takes over any entry with that id if the ring is gossiped and all members run hearsay', async () => {
  const key = 'collectors/ring'
  const node = await start({ name: 'host', profile: 'mimir', bindAddress: '127.0.0.1', bindPort: 0 })
  const entry = () => node.kv.get(key, ringDesc)!.get('host')!
  const earlier = new Ring({ key, store: node.kv, instance: { id: 'host', address: '127.0.0.2:9095' } })
  await earlier.join({ tokens: 4 })
  await earlier.close()
  const { tokens } = entry()
  await node.ring(key).join({ tokens: 4 })
  expect(entry()).toMatchObject({ addr: node.address, tokens })
})
