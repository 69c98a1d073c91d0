// Goal: leaving loses nothing silently when the network in front of a process stops or is slow. Method: real processes,
// each of which is reached through a proxy on loopback.

import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { expect, it, vi } from 'vitest'
import { Link } from '../src/link.ts'
import { type MessengerOptions, startMessenger } from '../src/messengers.ts'

async function startBehind(link: Link, name: string, options: MessengerOptions = {}) {
  const { first: advertisePort, last: bindPort } = await freeRange(2)
  link.targetPort = bindPort
  await link.listenWithPackets(advertisePort)
  const node = { advertiseAddress: '127.0.0.1', advertisePort, bindPort, ...options.node }
  return startMessenger(name, { ...options, node })
}

it.concurrent.each(['udp', 'tcp'] as const)(
  'the loss is reported if the TCP proxies stop before a sender publishes and leaves (%s transport)',
  async (transport) => {
    using near = new Link()
    using far = new Link()
    using receiver = await startBehind(far, 'receiver', { node: { transport } })
    using sender = await startBehind(near, 'sender', { join: receiver, node: { transport, goodbyeTimeoutMs: 1000 } })
    await receiver.subscribe('news')
    await sender.publish('news', 1)
    for (const link of [near, far]) link.stop()
    await sender.publish('news', 2)
    await sender.broadcast(3)
    await sender.leave()
    expect((await sender.state()).warnings).toContain('HEARSAY_MESSAGES_UNDELIVERED')
    expect((await receiver.state()).heard).toEqual([1])
    if (transport === 'udp')
      await vi.waitFor(async () => expect((await receiver.state()).events).toContain('gap'), { timeout: 10_000 })
  },
)

it.concurrent('a single replica that leaves during the join of its successor finishes the transfer', async () => {
  using link = new Link()
  using old = await startBehind(link, 'old')
  await old.fillStore(200, 10_000)
  link.bytesPerMs = 625
  let hasStarted = false
  const starting = startMessenger('successor', { join: old }).finally(() => {
    hasStarted = true
  })
  await vi.waitFor(async () => expect((await old.state()).alive).toBe(2), { timeout: 10_000 })
  const leftDuringJoin = !hasStarted
  await old.leave()
  // The proxy ends with the process, and discards what it has buffered.
  link.stop()
  using successor = await starting
  expect(leftDuringJoin).toBe(true)
  expect((await old.state()).warnings).not.toContain('HEARSAY_STORE_NOT_TRANSFERRED')
  expect(await successor.keyCount()).toBe(200)
})
