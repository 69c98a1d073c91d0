// Goal: `packetSizeBytes` reaches the datagrams of a node. Method: two nodes on loopback, and the counters of the
// sender's transport.
import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import type { NodeOptions } from '../src/options.ts'
import { failure, soon, start } from './nodes.ts'

async function pair(options: NodeOptions) {
  const usual: NodeOptions = { bindAddress: '127.0.0.1', bindPort: 0, tuning: { probe: { intervalMs: 0 } }, ...options }
  const receiver = await start(usual)
  const sender = await start({ ...usual, join: [receiver.address] })
  const lengths = new Set<number>()
  receiver.on('message', ({ payload }) => lengths.add(payload.length))
  return { sender, receiver, lengths }
}

it.each([
  [undefined, 1300, true],
  [600, 700, true],
  [8000, 7000, false],
])(
  'with packetSizeBytes %s a broadcast of %i bytes is delivered (over a stream: %s)',
  async (packetSizeBytes, length, isOnStream) => {
    const { sender, lengths } = await pair({ packetSizeBytes })
    sender.broadcast(randomBytes(length), { reliable: false })
    await soon(() => expect(lengths).toContain(length))
    expect('stream-user' in sender.metrics().membership.messagesOut).toBe(isOnStream)
  },
)

it('a small packetSizeBytes does not limit a message that is sent as one datagram', async () => {
  const { sender, receiver, lengths } = await pair({ packetSizeBytes: 512 })
  await sender.send(receiver, randomBytes(1390), { reliable: false })
  await soon(() => expect(lengths).toContain(1390))
})

it.each([511, 65_508, 1000.5])('packetSizeBytes %d is rejected', async (packetSizeBytes) => {
  const error = await failure({ bindAddress: '127.0.0.1', bindPort: 0, packetSizeBytes })
  expect(error).toMatchObject({ code: 'CONFIG_INVALID', problems: [{ path: 'packetSizeBytes' }] })
})
