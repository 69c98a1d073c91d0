// Tests datagram queueing under kernel backpressure, with a fake socket that can be blocked.
import { beforeEach, describe, expect, it } from 'vitest'
import {
  DatagramSender,
  type DatagramSocket,
  datagramSenderLimits,
  MAX_DATAGRAM_BYTES,
} from '../src/sockets/udp-tcp.ts'
import { Counters } from '../src/transport.ts'

class StubbornSocket implements DatagramSocket {
  readonly sent: string[] = []
  readonly queue: { packet: Uint8Array; onSettled: (error: Error | null) => void }[] = []
  refuses = false

  send(packet: Uint8Array, port: number, ip: string, onSettled: (error: Error | null) => void): void {
    if (this.refuses) this.queue.push({ packet, onSettled })
    else this.sent.push(`${packet[0]} to ${ip} ${port}`)
    if (!this.refuses) queueMicrotask(() => onSettled(null))
  }

  getSendQueueCount(): number {
    return this.queue.length
  }

  /** Flushes the socket's send queue and accepts all later datagrams. */
  unblock(): void {
    this.refuses = false
    for (const { packet, onSettled } of this.queue.splice(0)) {
      this.sent.push(`${packet[0]} queued`)
      onSettled(null)
    }
  }
}

let socket: StubbornSocket
let counters: Counters
let sender: DatagramSender
const peer = '10.0.0.1:7946'

beforeEach(() => {
  socket = new StubbornSocket()
  counters = new Counters()
  sender = new DatagramSender(socket, counters)
})

describe('datagrams', () => {
  it('are written directly to the socket while the kernel accepts them', () => {
    sender.send(peer, Uint8Array.of(1), 'gossip')
    sender.send('[2001:db8::1]:53', Uint8Array.of(2), 'probe')
    expect(socket.sent).toEqual(['1 to 10.0.0.1 7946', '2 to 2001:db8::1 53'])
    expect(counters.stats()).toMatchObject({ packetsSent: 2, packetBytesSent: 2 })
  })

  it('in the probe lane never queue behind gossip', () => {
    socket.refuses = true
    for (let i = 1; i <= 5; i++) sender.send(peer, Uint8Array.of(i), 'gossip')
    sender.send(peer, Uint8Array.of(99), 'probe')
    // The first gossip packet is in the socket's send queue, and the probe follows it, ahead of the other four.
    expect(socket.queue.map(({ packet }) => packet[0])).toEqual([1, 99])
    socket.unblock()
    expect(socket.sent).toEqual([
      '1 queued',
      '2 to 10.0.0.1 7946',
      '3 to 10.0.0.1 7946',
      '4 to 10.0.0.1 7946',
      '5 to 10.0.0.1 7946',
      '99 queued',
    ])
  })

  it('are queued only up to the per-peer and total limits', () => {
    socket.refuses = true
    sender.send(peer, Uint8Array.of(1), 'gossip')
    for (let i = 0; i < datagramSenderLimits.maxWaitingPacketsPerPeer; i++)
      sender.send(peer, Uint8Array.of(2), 'gossip')
    expect(counters.stats().drops).toEqual({})
    sender.send(peer, Uint8Array.of(3), 'gossip')
    expect(counters.stats().drops).toEqual({ 'queue-full': 1 })
    for (let i = 0; i < 2000; i++) sender.send(`10.0.${i >> 8}.${i & 255}:7946`, Uint8Array.of(4), 'gossip')
    expect(counters.stats().drops).toEqual({ 'queue-full': 1 + 2000 - (1024 - 64) })
  })

  it('are queued only up to the byte limit', () => {
    socket.refuses = true
    sender = new DatagramSender(socket, counters, { ...datagramSenderLimits, maxWaitingBytes: 100 })
    for (let i = 0; i < 3; i++) sender.send(peer, new Uint8Array(60), 'gossip')
    expect(counters.stats().drops).toEqual({ 'queue-full': 1 })
  })

  it('in the probe lane are dropped above their queue limit', () => {
    socket.refuses = true
    for (let i = 0; i < datagramSenderLimits.maxQueuedProbes + 3; i++) sender.send(peer, Uint8Array.of(1), 'probe')
    expect(counters.stats().drops).toEqual({ 'queue-full': 3 })
  })

  it('are also limited when the socket does not report its queue length, as on Deno', () => {
    const { send } = socket
    sender = new DatagramSender({ send: send.bind(socket) }, counters)
    socket.refuses = true
    for (let i = 0; i < datagramSenderLimits.maxQueuedProbes + 3; i++) sender.send(peer, Uint8Array.of(1), 'probe')
    expect(counters.stats().drops).toEqual({ 'queue-full': 3 })
    sender.send(peer, Uint8Array.of(2), 'gossip')
    expect(socket.queue).toHaveLength(datagramSenderLimits.maxQueuedProbes)
    socket.unblock()
    expect(socket.sent.at(-1)).toBe('2 to 10.0.0.1 7946')
  })

  it('that fail to send are counted as drops', () => {
    socket.refuses = true
    sender.send(peer, Uint8Array.of(1), 'gossip')
    socket.queue.pop()!.onSettled(Object.assign(new Error('no route'), { code: 'ENETUNREACH' }))
    expect(counters.stats().drops).toEqual({ 'send-failed': 1 })
  })

  it('that are oversized or have an invalid address are dropped', () => {
    sender.send(peer, new Uint8Array(MAX_DATAGRAM_BYTES), 'gossip')
    sender.send(peer, new Uint8Array(MAX_DATAGRAM_BYTES + 1), 'gossip')
    for (const to of ['', 'localhost:7946', '10.0.0.1:0', '10.0.0.1:65536', '::1:7946'])
      sender.send(to, Uint8Array.of(1), 'gossip')
    expect(counters.stats().drops).toEqual({ 'packet-too-large': 1, 'send-failed': 5 })
    expect(socket.sent).toHaveLength(1)
  })

  it('that are still queued when the transport closes are dropped', () => {
    socket.refuses = true
    for (let i = 0; i < 3; i++) sender.send(peer, Uint8Array.of(i), 'gossip')
    sender.close()
    expect(counters.stats().drops).toEqual({ closed: 2 })
  })

  it.each([{ maxWaitingBytes: 20 }, { maxWaitingPackets: 2 }, { maxWaitingPacketsPerPeer: 2 }])(
    'no longer count towards %o once they are sent or have failed',
    (limit) => {
      sender = new DatagramSender({ send: socket.send.bind(socket) }, counters, { ...datagramSenderLimits, ...limit })
      socket.refuses = true
      for (const [round, error] of [null, new Error('no route'), null].entries()) {
        for (let i = 0; i < 4; i++) sender.send(peer, new Uint8Array(10), 'gossip')
        while (socket.queue.length > 0) socket.queue.shift()!.onSettled(error)
        expect(counters.stats()).toMatchObject({ packetsSent: 3 * (round + 1), drops: { 'queue-full': round + 1 } })
      }
    },
  )
})
