// Tests dskit's framing on loopback sockets, with plain TCP connections as peers.
import { connect, createServer, type Server, type Socket } from 'node:net'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { encodePacketFrame } from '../src/sockets/dskit-packets.ts'
import { type TcpOptions, tcpTransport } from '../src/sockets/dskit-tcp.ts'
import type { Transport } from '../src/transport.ts'
import { v5 } from './recorded-packet.ts'
import { Recorder, receive, text } from './recorder.ts'

const open: (() => unknown)[] = []
afterEach(async () => {
  for (const close of open.splice(0).reverse()) await close()
})

async function start(options: TcpOptions = {}) {
  const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, ...options })
  const seen = new Recorder()
  const { bound, advertised } = await transport.listen(seen)
  open.push(() => transport.close())
  const detail = (name: string) => transport.stats().detail?.[name]
  return { transport, seen, bound, advertised, detail }
}

/** Opens a plain TCP connection. `closed` resolves with the data that the peer sent. */
function raw(address: string): { socket: Socket; closed: Promise<string> } {
  const [host, port] = address.split(':')
  const socket = connect({ host: host!, port: Number(port), allowHalfOpen: true })
  open.push(() => socket.destroy())
  let got = ''
  socket.on('data', (chunk: Buffer) => {
    got += chunk.toString('latin1')
  })
  socket.on('error', () => {})
  socket.on('end', () => socket.end())
  return { socket, closed: new Promise((resolve) => socket.once('close', () => resolve(got))) }
}

/** Starts a plain TCP server that collects the complete data of each connection. */
async function rawListener(onConnection?: (socket: Socket) => void) {
  const frames: Buffer[] = []
  const server: Server = createServer({ allowHalfOpen: true }, (socket) => {
    open.push(() => socket.destroy())
    socket.on('error', () => {})
    if (onConnection !== undefined) return onConnection(socket)
    const chunks: Buffer[] = []
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    socket.on('end', () => {
      frames.push(Buffer.concat(chunks))
      socket.end()
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  open.push(() => server.close())
  return { frames, address: `127.0.0.1:${(server.address() as { port: number }).port}` }
}

const until = (condition: () => void | Promise<void>) => vi.waitFor(condition, { timeout: 20_000, interval: 5 })

describe('sending packets', () => {
  it('writes the recorded frame byte for byte, then ends the connection', async () => {
    const peer = await rawListener()
    const { transport } = await start({ advertiseAddress: '10.0.0.7', advertisePort: 7946 })
    transport.send(peer.address, v5.subarray(15, 128), 'gossip')
    await until(() => expect(peer.frames).toHaveLength(1))
    expect(peer.frames[0]!.toString('hex')).toBe(Buffer.from(v5).toString('hex'))
  })

  it('writes a complete ten-megabyte packet before closing the connection', async () => {
    const peer = await rawListener()
    const { transport, advertised } = await start()
    const packet = new Uint8Array(transport.packetBudgetBytes).fill(7)
    transport.send(peer.address, packet, 'gossip')
    await until(() => expect(peer.frames).toHaveLength(1))
    expect(peer.frames[0]!.equals(encodePacketFrame(advertised, packet))).toBe(true)
  })

  it('counts a refused connection as dial-failed and reports it with the error message', async () => {
    const { transport, seen, detail } = await start()
    transport.send(await vacantAddress(), Uint8Array.of(1), 'probe')
    await until(() => expect(seen.drops).toHaveLength(1))
    expect(seen.drops[0]).toMatchObject({
      reason: 'dial-failed',
      detail: expect.stringMatching(/nothing is listening/),
    })
    expect([detail('packets_sent_total'), detail('packets_sent_errors_total')]).toEqual([1, 1])
  })

  it('reports write-failed and frees the writer when a peer accepts but does not read', async () => {
    const peer = await rawListener((socket) => socket.pause())
    const { transport, seen } = await start({
      packetWriteTimeoutMs: 50,
      maxConcurrentWrites: 1,
      packetBudgetBytes: 64e6,
    })
    transport.send(peer.address, new Uint8Array(32e6), 'gossip')
    await until(() => expect(seen.drops.map(({ reason }) => reason)).toEqual(['write-failed']))
    const healthy = await rawListener()
    transport.send(healthy.address, Uint8Array.of(1), 'gossip')
    await until(() => expect(healthy.frames).toHaveLength(1))
  })

  it('delivers probes while all gossip writers are blocked', async () => {
    const stuck = await rawListener((socket) => socket.pause())
    const { transport, detail } = await start({
      maxConcurrentWrites: 3,
      acquireWriterTimeoutMs: 60_000,
      packetBudgetBytes: 64e6,
      packetWriteTimeoutMs: 60_000,
    })
    for (let i = 0; i < 3; i++) transport.send(stuck.address, new Uint8Array(32e6), 'gossip')
    await until(() => expect(detail('packets_sent_total')).toBe(3))
    const healthy = await rawListener()
    transport.send(healthy.address, Uint8Array.of(1), 'probe')
    await until(() => expect(healthy.frames).toHaveLength(1))
    expect(transport.stats().drops).toEqual({})
  })

  it('drops a packet that times out waiting for a writer, and counts it as dskit does', async () => {
    const stuck = await rawListener((socket) => socket.pause())
    const { transport, seen, detail } = await start({
      maxConcurrentWrites: 1,
      acquireWriterTimeoutMs: 20,
      packetBudgetBytes: 64e6,
    })
    transport.send(stuck.address, new Uint8Array(32e6), 'gossip')
    transport.send(stuck.address, Uint8Array.of(1), 'gossip')
    await until(() => expect(seen.drops.map(({ reason }) => reason)).toEqual(['no-writer']))
    expect([detail('packets_dropped_total'), detail('packets_sent_total')]).toEqual([1, 1])
  })

  it('closes a connection that its peer leaves open for five seconds after the packet', async () => {
    let onEnd = () => {}
    const peer = await rawListener((socket) => socket.resume().once('end', onEnd))
    const { transport, detail } = await start()
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    open.push(() => vi.useRealTimers())
    const openAfter = async (ms: number) => {
      vi.advanceTimersByTime(ms)
      for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate)
      return detail('open_connections')
    }
    await new Promise<void>((resolve) => {
      onEnd = resolve
      transport.send(peer.address, Uint8Array.of(1), 'gossip')
    })
    expect([await openAfter(0), await openAfter(4999), await openAfter(1)]).toEqual([1, 1, 0])
    expect(transport.stats().drops).toEqual({})
  })

  it('writes the packets that were sent just before close', async () => {
    const peer = await rawListener()
    // The timeouts are generous for a busy machine. `close` returns as soon as all packets are written.
    const { transport } = await start({ acquireWriterTimeoutMs: 10_000, closeLingerMs: 10_000 })
    for (let i = 0; i < 10; i++) transport.send(peer.address, Uint8Array.of(i), 'gossip')
    await transport.close()
    await until(() => expect(peer.frames).toHaveLength(10))
  })

  it('does not let a blocked peer delay close beyond closeLingerMs', async () => {
    const stuck = await rawListener((socket) => socket.pause())
    const { transport, seen } = await start({
      packetBudgetBytes: 64e6,
      closeLingerMs: 20,
      maxConcurrentWrites: 1,
      acquireWriterTimeoutMs: 60_000,
    })
    transport.send(stuck.address, new Uint8Array(32e6), 'gossip')
    transport.send(stuck.address, Uint8Array.of(1), 'gossip')
    await transport.close()
    expect(seen.drops.map(({ reason }) => reason)).toContain('closed')
  })
})

describe('a closing transport', () => {
  it('refuses new connections while it is still sending', async () => {
    const stuck = await rawListener((socket) => socket.pause())
    const { transport, bound, detail } = await start({ packetBudgetBytes: 64e6, closeLingerMs: 60_000 })
    transport.send(stuck.address, new Uint8Array(32e6), 'gossip')
    await until(() => expect(detail('packets_sent_total')).toBe(1))
    let isClosed = false
    const closing = transport.close().then(() => {
      isClosed = true
    })
    await until(async () => {
      const { socket } = raw(bound)
      const refused = new Promise((resolve, reject) => socket.once('error', resolve).once('connect', reject))
      expect(await refused).toMatchObject({ code: 'ECONNREFUSED' })
    })
    expect(isClosed).toBe(false)
    for (const close of open.splice(1).reverse()) await close()
    await closing
  })

  it('finishes reading a packet that a peer is sending', async () => {
    const { transport, bound, detail } = await start()
    const { socket, closed } = raw(bound)
    const errors: Error[] = []
    socket.on('error', (error) => errors.push(error))
    socket.write(v5.subarray(0, 20))
    await until(() => expect(detail('packets_received_total')).toBe(1))
    const closing = transport.close()
    socket.end(v5.subarray(20))
    await Promise.all([closing, closed])
    expect(errors).toEqual([])
  })
})

describe('receiving packets', () => {
  it('delivers the recorded frame with the sender address from its header', async () => {
    const { bound, seen, detail } = await start()
    raw(bound).socket.end(v5)
    await until(() => expect(seen.packets).toHaveLength(1))
    expect(seen.packets[0]!.from).toBe('10.0.0.7:7946')
    expect(Buffer.from(seen.packets[0]!.bytes).equals(v5.subarray(15, 128))).toBe(true)
    expect([detail('packets_received_total'), detail('packets_received_bytes_total')]).toEqual([1, 113])
    expect(detail('received_bytes_total')).toBe(144)
  })

  it('delivers a packet regardless of how it is split into chunks', async () => {
    const { bound, seen } = await start()
    const { socket } = raw(bound)
    socket.setNoDelay(true)
    for (const byte of v5) {
      socket.write(Uint8Array.of(byte))
      await new Promise(setImmediate)
    }
    socket.end()
    await until(() => expect(seen.packets).toHaveLength(1))
    expect(Buffer.from(seen.packets[0]!.bytes).equals(v5.subarray(15, 128))).toBe(true)
  })

  it('drops and counts a packet whose digest does not match', async () => {
    const { bound, seen, transport, detail } = await start()
    const broken = new Uint8Array(v5)
    broken[143]! ^= 1
    await finish(bound, broken)
    await until(() => expect(seen.drops.map(({ reason }) => reason)).toEqual(['digest-mismatch']))
    expect(seen.packets).toEqual([])
    expect(transport.stats()).toMatchObject({ packetsReceived: 0, drops: { 'digest-mismatch': 1 } })
    expect(detail('packets_received_errors_total')).toBe(1)
    // Received bytes are counted even if the digest does not match.
    expect(detail('packets_received_bytes_total')).toBe(113)
  })

  it('drops a frame too short to hold an address and a digest', async () => {
    const { bound, seen } = await start()
    await finish(bound, v5.subarray(0, 8))
    await finish(bound, v5.subarray(0, 20))
    await until(() => expect(seen.drops.map(({ reason }) => reason)).toEqual(['frame-malformed', 'frame-malformed']))
  })

  it('closes and counts an HTTP request', async () => {
    const { bound, seen, detail } = await start()
    const { socket, closed } = raw(bound)
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
    expect(await closed).toBe('')
    await until(() => expect(seen.drops).toMatchObject([{ reason: 'frame-malformed', detail: 'first byte 0x47' }]))
    expect(detail('unknown_connections_total')).toBe(1)
  })

  it('treats a connection that sends no data as a health check', async () => {
    const { bound, transport, seen } = await start()
    await finish(bound, new Uint8Array(0))
    await finish(bound, v5)
    await until(() => expect(seen.packets).toHaveLength(1))
    expect(transport.stats().drops).toEqual({})
  })

  it('times out a peer that stalls in the middle of a packet', async () => {
    const { bound, seen } = await start({ receiveIdleTimeoutMs: 40 })
    const { socket, closed } = raw(bound)
    socket.write(v5.subarray(0, 60))
    await closed
    await until(() => expect(seen.drops.map(({ reason }) => reason)).toEqual(['receive-timeout']))
  })

  it('times out a peer that sends a packet too slowly', async () => {
    const { bound, seen } = await start({ receiveIdleTimeoutMs: 60_000, receiveTotalTimeoutMs: 100 })
    const { socket, closed } = raw(bound)
    socket.write(v5.subarray(0, 20))
    const dribble = setInterval(() => socket.writable && socket.write(Uint8Array.of(0)), 10)
    await closed
    clearInterval(dribble)
    expect(seen.drops.map(({ reason }) => reason)).toEqual(['receive-timeout'])
  })

  it('times out a peer that never sends a first byte', async () => {
    const { bound, seen } = await start({ firstByteTimeoutMs: 40 })
    await raw(bound).closed
    await until(() => expect(seen.drops.map(({ reason }) => reason)).toEqual(['receive-timeout']))
  })

  it('drops an oversized packet before it is fully received', async () => {
    const { bound, seen } = await start({ packetBudgetBytes: 1000, maxPacketBytes: 5000 })
    const { socket, closed } = raw(bound)
    socket.write(new Uint8Array(20_000).fill(1))
    await closed
    await until(() => expect(seen.drops.map(({ reason }) => reason)).toEqual(['packet-too-large']))
  })

  it('closes the oldest connection when the connection limit is exceeded', async () => {
    const { bound, seen } = await start({ maxInboundConnections: 2 })
    const idle = [raw(bound), raw(bound)]
    await Promise.all(idle.map(({ socket }) => new Promise((resolve) => socket.once('connect', resolve))))
    await finish(bound, v5)
    await idle[0]!.closed
    await until(() => expect(seen.packets).toHaveLength(1))
    expect(seen.drops.map(({ reason }) => reason)).toEqual(['too-many-connections'])
    expect(idle[1]!.socket.closed).toBe(false)
  })
})

describe('streams', () => {
  it('start with one marker byte, followed by the application data', async () => {
    const peer = await rawListener()
    const { transport } = await start()
    const stream = await transport.dial(peer.address, { timeoutMs: 5000 })
    receive(stream)
    stream.write(Buffer.from('hello'))
    stream.end()
    await until(() => expect(peer.frames.map(String)).toEqual(['\x02hello']))
  })

  it('deliver the data after the marker byte unchanged, in one TCP segment or two', async () => {
    const { bound, seen, detail } = await start()
    const one = raw(bound)
    one.socket.end('\x02\x01\x02rest')
    await until(() => expect(seen.streams[0]?.events).toEqual(['data \x01\x02rest', 'end']))
    seen.streams[0]!.stream.write(Buffer.from('answer'))
    seen.streams[0]!.stream.end()
    expect(await one.closed).toBe('answer')

    const two = raw(bound)
    two.socket.write('\x02')
    await until(() => expect(seen.streams).toHaveLength(2))
    two.socket.end('later')
    await until(() => expect(text(seen.streams[1]!)).toBe('later'))
    expect(detail('incoming_streams_total')).toBe(2)
  })

  it('are not subject to the packet timeouts', async () => {
    const { bound, seen } = await start()
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    open.push(() => vi.useRealTimers())
    const { socket } = raw(bound)
    socket.write('\x02a')
    await until(() => expect(seen.streams).toHaveLength(1))
    vi.advanceTimersByTime(3_600_000)
    socket.end('b')
    await until(() => expect(text(seen.streams[0]!)).toBe('ab'))
  })

  it('are closed if the handler does not call receive synchronously', async () => {
    const { bound, seen } = await start()
    seen.onStream = () => {}
    const { socket, closed } = raw(bound)
    socket.write('\x02')
    expect(await closed).toBe('')
  })
})

describe('stats', () => {
  it('include the packets that persistent streams carry', async () => {
    const { transport } = await start()
    transport.carriedPackets!.sent(3)
    transport.carriedPackets!.received(5)
    expect(transport.stats()).toMatchObject({
      packetBytesSent: 3,
      packetBytesReceived: 5,
      detail: {
        packets_sent_total: 1,
        packets_sent_bytes_total: 3,
        packets_received_total: 1,
        packets_received_bytes_total: 5,
      },
    })
  })

  it('report every counter that dskit has', async () => {
    const { transport } = await start()
    expect(Object.keys(transport.stats().detail ?? {})).toEqual(
      expect.arrayContaining([
        'incoming_streams_total',
        'outgoing_streams_total',
        'outgoing_stream_errors_total',
        'packets_received_total',
        'packets_received_bytes_total',
        'packets_received_errors_total',
        'packets_dropped_total',
        'packets_sent_total',
        'packets_sent_bytes_total',
        'packets_sent_errors_total',
        'unknown_connections_total',
        'sent_bytes_total',
        'received_bytes_total',
      ]),
    )
  })
})

async function finish(address: string, bytes: Uint8Array): Promise<void> {
  const { socket, closed } = raw(address)
  socket.end(bytes)
  await closed
}

async function vacantAddress(): Promise<string> {
  const other: Transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
  const { bound } = await other.listen(new Recorder())
  await other.close()
  return bound
}
