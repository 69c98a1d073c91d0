// Goal: a closed node, or one that could not start, leaves no resource of the process open.
// Method: the resources that Node.js lists, before and after.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { expect, it } from 'vitest'
import { createNode } from '../src/create-node.ts'
import type { NodeOptions } from '../src/options.ts'
import { failure, soon, tuning } from './nodes.ts'

type Resources = Record<string, number>
const kinds = ['UDPWrap', 'TCPServerWrap', 'TCPSocketWrap', 'Timeout']
const resources = (): Resources => {
  const active = process.getActiveResourcesInfo()
  return Object.fromEntries(kinds.map((kind) => [kind, active.filter((other) => other === kind).length]))
}
const loopback = { bindAddress: '127.0.0.1', bindPort: 0, tuning } as const

/**
 * Handles are released a few event loop turns after their promises settle. A leaked timer would outlast those turns.
 */
async function expectNoMoreThan(before: Resources): Promise<void> {
  const surplus = () => Object.entries(resources()).filter(([kind, count]) => count > before[kind]!)
  for (let turn = 0; turn < 20 && surplus().length > 0; turn++) await new Promise((resolve) => setImmediate(resolve))
  expect(surplus()).toEqual([])
}

it.each(['udp', 'tcp'] as const)('leave and close leave no socket and no timer behind, over %s', async (transport) => {
  const before = resources()
  const a = await createNode({ name: 'a', transport, ...loopback })
  const b = await createNode({ name: 'b', transport, ...loopback, join: [a.address] })
  await b.ring('workers').join({ tokens: 8 })
  await soon(() => expect(a.rings()).toEqual(['workers']))
  expect(resources().TCPServerWrap).toBe(before.TCPServerWrap! + 2)
  await b.leave()
  await a.close()
  await expectNoMoreThan(before)
})

it('a failed join at startup leaves no socket and no timer behind', async () => {
  const before = resources()
  const error = await failure({ ...loopback, join: ['127.0.0.1:1'], requireJoin: true })
  expect(error).toMatchObject({ code: 'JOIN_FAILED', seeds: [{ seed: '127.0.0.1:1', outcome: 'failed' }] })
  await expectNoMoreThan(before)
})

it('startup on a UDP port in use rejects with a code, and closes the TCP port', async () => {
  const { bindAddress } = loopback
  // Not an ephemeral port, which the system could assign to another test's TCP socket.
  const port = await freePort()
  const taken = createSocket('udp4')
  taken.bind(port, bindAddress)
  await once(taken, 'listening')
  const before = resources()
  const options: NodeOptions = { ...loopback, bindPort: port }
  const error = await failure(options)
  expect(error.code).toBe('ADDRESS_IN_USE')
  expect(error.message).toContain(`${bindAddress}:${port}`)
  expect(error.message).not.toContain('\n')
  await expectNoMoreThan(before)

  const server = createServer().listen(port, bindAddress)
  await once(server, 'listening')
  server.close()
  await once(server, 'close')
  taken.close()
  await once(taken, 'close')
})
