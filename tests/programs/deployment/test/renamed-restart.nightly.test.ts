// Goal: after `kill -9` and a restart on the same port, ring requests do not wait for the failure detector.
// Method: three processes with default names.

import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { expect, it } from 'vitest'
import { type MessengerOptions, startMessenger } from '../src/messengers.ts'

it.each(['udp', 'tcp'] as const)('a restart under a new name ends the old one at once, over %s', async (transport) => {
  // Suspicions last for minutes, so only the restart can end the old name, however slow this machine is.
  const node = { name: undefined, transport, tuning: { suspicion: { multiplier: 100 } } }
  const start = async (options: MessengerOptions = {}) => {
    const member = await startMessenger('replica', { ...options, node: { ...node, ...options.node } })
    await member.joinRing()
    return member
  }
  using a = await start()
  using b = await start({ join: a })
  const onPort = { join: a, node: { bindPort: await freePort() } }
  {
    using _killed = await start(onPort)
    await expect.poll(async () => (await b.state()).alive, { timeout: 10_000 }).toBe(3)
  }
  using restarted = await start(onPort)
  for (const member of [a, b, restarted]) expect(await member.requestRing(50)).toEqual({ fine: 50 })
  for (const member of [a, b]) {
    const deaths = async () => (await member.state()).events.filter((event) => event.startsWith('fail'))
    await expect.poll(deaths, { timeout: 3000 }).toHaveLength(1)
  }
})
