// Goal: Go members log no warning when a UDP ack arrives while hearsay is opening a fallback stream. A member with a
// label treats a stream that closes without data as foreign. Method: a real v0.7.0 member whose packets are delayed
// until hearsay dials it.

import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import type { Address, DialOptions, Listening, TransportHandler, TransportStream } from '@hearsay/transport'
import { udpTcpTransport } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { ourNode } from '../src/our-node.ts'
import { TappedTransport } from '../src/tapped-transport.ts'

/**
 * Delays incoming packets until the operating system has started to connect a stream, but has not yet reported the
 * connection.
 */
class OvertakingTransport extends TappedTransport {
  readonly #late: (() => void)[] = []
  /** Number of dials that a packet overtook. */
  overtaken = 0

  override listen(handler: TransportHandler): Promise<Listening> {
    return super.listen({
      onPacket: (from, bytes) => {
        const packet = bytes.slice()
        this.#late.push(() => handler.onPacket(from, packet))
      },
      onStream: (stream) => handler.onStream(stream),
      onDrop: (reason, peer, detail) => handler.onDrop(reason, peer, detail),
    })
  }

  override dial(to: Address, options: DialOptions): Promise<TransportStream> {
    const stream = super.dial(to, options)
    const late = this.#late.splice(0)
    if (late.length > 0) this.overtaken++
    // Node.js hands the connection to the system in the next tick.
    process.nextTick(() => {
      for (const read of late) read()
    })
    return stream
  }
}

it('Go logs no warning when its UDP ack arrives while we are opening a fallback stream', async () => {
  const label = 'prod'
  await using go = await MemberlistPeer.start({ name: 'go-1', label })
  const transport = new OvertakingTransport(udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }))
  await using node = await ourNode('ts-1', {
    transport,
    profile: 'lan',
    kvTraffic: false,
    label,
    join: [go.address],
    tuning: { probe: { intervalMs: 1500, timeoutMs: 50 } },
  })
  await waitFor('some were overtaken', () => transport.overtaken >= 6)
  const { messagesOut } = node.metrics().membership
  expect(messagesOut['stream-ping']).toBeGreaterThanOrEqual(3)
  expect([...go.complaints(), ...go.doubts()]).toEqual([])
})
