// Goal: with the TCP transport, packets reuse the open connection, and no member is suspected if that connection is
// silently dropped. Method: two nodes on loopback, without indirect probes or TCP fallback pings, which could mask a
// lost probe.
import { type Transport, type TransportStream, tcpTransport } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import type { HearsayNode } from '../src/node.ts'
import { type NodeOptions, resolveOptions } from '../src/options.ts'
import { soon, start } from './nodes.ts'

const anyPort = { bindAddress: '127.0.0.1', bindPort: 0 }
const tuning = { probe: { intervalMs: 1000, timeoutMs: 200, streamFallback: false } }

/** A TCP transport whose dialled streams can be made to discard everything in both directions. */
function droppableTransport(): { readonly transport: Transport; dropOpenStreams(): void } {
  const transport = tcpTransport(anyPort)
  const dial = transport.dial.bind(transport)
  const streams: { isDropped: boolean }[] = []
  transport.dial = async (to, options): Promise<TransportStream> => {
    const stream = await dial(to, options)
    const state = { isDropped: false }
    streams.push(state)
    return {
      remote: stream.remote,
      write: (bytes) => void (state.isDropped || stream.write(bytes)),
      receive: (handler) => stream.receive({ ...handler, onData: (chunk) => state.isDropped || handler.onData(chunk) }),
      end: () => stream.end(),
      destroy: () => stream.destroy(),
    }
  }
  const dropOpenStreams = (): void => {
    for (const state of streams) state.isDropped = true
  }
  return { transport, dropOpenStreams }
}

async function pair(ofA: NodeOptions, ofB: NodeOptions): Promise<readonly [HearsayNode, HearsayNode]> {
  const a = await start({ name: 'a', tuning, kvTraffic: false, ...ofA })
  return [a, await start({ name: 'b', tuning, kvTraffic: false, join: [a.address], ...ofB })]
}

const acksOf = (node: HearsayNode): number => node.metrics().membership.messagesIn.ack ?? 0

it('passes tcp.maxAcceptsPerTurn to the transport, although no profile sets it', () => {
  expect(resolveOptions({ profile: 'mimir', tcp: { maxAcceptsPerTurn: 1 } }).tcp).toMatchObject({
    maxAcceptsPerTurn: 1,
  })
})

describe('packets between two nodes', () => {
  it("reuse the open TCP connection when a label and encryption are set, and are counted in the transport's metrics", async () => {
    const options: NodeOptions = { ...anyPort, transport: 'tcp', label: 'x', encryptionKeys: [new Uint8Array(16)] }
    const [a] = await pair(options, options)
    await soon(() => expect(a.metrics().messaging.packetsReceived).toBeGreaterThan(2))
    const { membership, transport } = a.metrics()
    expect(transport.packetsReceived).toBe(membership.packetsIn)
    expect(transport.detail?.packets_received_bytes_total).toBe(membership.packetBytesIn)
    expect(membership.drops).toEqual({})
  })

  it('stay on UDP with the udp transport', async () => {
    const [a] = await pair(anyPort, anyPort)
    await a.send('b', 'hello')
    const before = acksOf(a)
    await soon(() => expect(acksOf(a)).toBeGreaterThan(before))
    expect(a.metrics().messaging).toMatchObject({ packetsSent: 0, packetsReceived: 0, packetFallbacks: new Map() })
  })

  it('cause no suspicion when their connection is silently dropped', async () => {
    // Either member may have dialled the connection.
    const [ofA, ofB] = [droppableTransport(), droppableTransport()]
    const [a, b] = await pair({ transport: ofA.transport }, { transport: ofB.transport })
    // Wait for the join gossip to end, so that the first lost packet is a probe.
    await soon(() => expect(Math.min(acksOf(a), acksOf(b))).toBeGreaterThan(1))
    const events: string[] = []
    for (const node of [a, b]) node.on('member', ({ type }) => void events.push(type))
    for (const { dropOpenStreams } of [ofA, ofB]) dropOpenStreams()
    for (const node of [a, b])
      await soon(() => expect(node.metrics().messaging.packetFallbacks.get('stalled')).toBeGreaterThan(2))
    expect(events).toEqual([])
    expect(a.metrics().messaging.packetFallbacks.get('unacknowledged')).toBeGreaterThan(0)
  })
})
