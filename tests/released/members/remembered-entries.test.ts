// Goal: a released member remembers the entries in the reply to its join. Method: its real code, on a network in
// memory.

import { KvStore } from '@hearsay/kv'
import { Memberlist, mimir } from '@hearsay/membership'
import * as today from '@hearsay/node'
import { Ring, ringDesc } from '@hearsay/ring'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'

const KEY = 'collectors/ring'

it.each([RELEASE])('%s does not mistake the entries that its seed remembers for current ones', async (release) => {
  const released = await importReleased<typeof today>(release, 'node')
  const network = today.memoryNetwork()
  const start = async ({ createNode }: typeof today, host: number, seed: string) => {
    // These counters identify dskit's transport.
    const carriedPackets = { sent() {}, received() {} }
    const transport = Object.assign(network.transport(`10.0.0.${host}:7946`), { carriedPackets })
    const warnings: string[] = []
    const warn = (message: string) => void warnings.push(message)
    const logger = { debug() {}, info() {}, warn, error: warn }
    const node = await createNode({ name: `m${host}`, profile: 'mimir', transport, join: [seed], logger })
    onTestFinished(() => node.close())
    return { address: node.address, kv: node.kv, warnings }
  }
  // A plain store with a low incarnation stands in for a dskit member.
  const address = '10.0.1.1:7946'
  const store = new KvStore({ types: [ringDesc] })
  const transport = network.transport(address)
  const server = new Memberlist({ name: 'go', tuning: mimir, initialIncarnation: 1, logger: false, transport })
  onTestFinished(() => server.close().then(() => store.close()))
  await server.use(store.delegate()).start()
  const ring = new Ring({ key: KEY, store, instance: { id: 'theirs', address } })
  await ring.join({ keepOnLeave: true })
  await ring.leave()
  const seed = await start(today, 1, address)
  await server.leave()
  await server.close()
  await expect.poll(() => seed.kv.remembered(KEY)).toEqual(['theirs'])

  const { kv, warnings } = await start(released, 2, seed.address)
  expect((await start(today, 3, seed.address)).kv.remembered(KEY)).toEqual(['theirs'])
  expect(kv.metrics().statePushes).toBeGreaterThan(0)
  expect(kv.remembered(KEY)).toEqual(['theirs'])
  expect([kv.keys(), kv.undeclared(), warnings]).toEqual([[KEY], [], []])
})
