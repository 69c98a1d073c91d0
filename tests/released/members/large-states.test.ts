// Goal: a state that is compressed in steps, or with snappy, reaches a released member, and the reverse. Method: the
// release's real code, on a network in memory.

import * as today from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'

const KEYS = 30
const textOf = (key: number): string => Array.from({ length: 5000 }, (_, id) => `user ${id % 50} of ${key}`).join()

it.each(['seed', 'joiner'])(`a join transfers a large state, if the %s runs ${RELEASE}`, async (releasedRole) => {
  const released = await importReleased<typeof today>(RELEASE, 'node')
  const network = today.memoryNetwork()
  async function start(name: string, address: string, join: string[]) {
    const { createNode, register } = name === releasedRole ? released : today
    // Without connections, only the join can have delivered the values.
    const node = await createNode({ name, transport: network.transport(address), join, replication: 'gossip' })
    onTestFinished(() => node.close())
    return { node, register }
  }
  const seed = await start('seed', '10.0.0.1:7946', [])
  for (let key = 0; key < KEYS; key++) await seed.node.kv.update(`k${key}`, seed.register, (it) => it.set(textOf(key)))
  const { node, register } = await start('joiner', '10.0.0.2:7946', [seed.node.address])
  for (let key = 0; key < KEYS; key++) expect(node.kv.get(`k${key}`, register)?.value === textOf(key)).toBe(true)
})
