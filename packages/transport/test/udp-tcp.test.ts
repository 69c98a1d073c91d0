// Tests the transport that uses UDP and TCP on one port, on loopback.
import { createSocket, Socket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer, type Server } from 'node:net'
import { Worker } from 'node:worker_threads'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { TransportError } from '../src/errors.ts'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import { bindSharedPort } from '../src/sockets/socket-transport.ts'
import { type UdpTcpOptions, udpTcpTransport } from '../src/sockets/udp-tcp.ts'
import { parseAddress } from '../src/transport.ts'
import { hasIpv6, hasLargeDatagrams, hasLoopbackRange } from './host-network.ts'
import { Recorder } from './recorder.ts'

const open: (() => unknown)[] = []
afterEach(async () => {
  for (const close of open.splice(0).reverse()) await close()
})

async function start(options: UdpTcpOptions = {}) {
  const transport = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, ...options })
  const seen = new Recorder()
  open.push(() => transport.close())
  return { transport, seen, ...(await transport.listen(seen)) }
}

const until = (condition: () => void) => vi.waitFor(condition, { timeout: 20_000, interval: 5 })

const occupyTcp = async (port = 0): Promise<number> => {
  const server: Server = createServer()
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(port, '127.0.0.1', resolve))
  open.push(() => server.close())
  return (server.address() as { port: number }).port
}

const occupyUdp = async (): Promise<number> => {
  const socket = createSocket('udp4')
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve))
  open.push(() => socket.close())
  return socket.address().port
}

describe('listening', () => {
  it('binds UDP and TCP to the same port, and reports it', async () => {
    const { bound, advertised, seen } = await start()
    const { ip, port } = parseAddress(bound)!
    expect(ip).toBe('127.0.0.1')
    expect(advertised).toBe(bound)
    const socket = createSocket('udp4')
    open.push(() => socket.close())
    socket.send('hi', port, ip)
    connect({ host: ip, port }).on('error', () => {})
    await until(() => expect([seen.packets.length, seen.streams.length]).toEqual([1, 1]))
  })

  it('advertises the configured address, with the bound port by default', async () => {
    expect((await start({ advertiseAddress: '127.0.0.1/32' })).advertised).toMatch(/^127\.0\.0\.1:/)
    const { bound, advertised } = await start({ advertiseAddress: '203.0.113.9' })
    expect(advertised).toBe(`203.0.113.9:${parseAddress(bound)!.port}`)
    expect((await start({ advertiseAddress: '2001:DB8::9', advertisePort: 4000 })).advertised).toBe(
      '[2001:db8::9]:4000',
    )
  })

  it('fails with the address and a remedy if the TCP port is in use', async () => {
    const bindPort = await occupyTcp()
    await expect(start({ bindPort })).rejects.toMatchObject({
      name: 'TransportError',
      code: 'ADDRESS_IN_USE',
      address: `127.0.0.1:${bindPort}`,
      message: `TCP address 127.0.0.1:${bindPort} is in use: stop the process that is using it, or set another bindPort (0 picks a free one).`,
    })
  })

  it('fails and releases the TCP port if the UDP port is in use', async () => {
    // Another process may happen to use the same TCP port, so try several ports.
    const attempt = async () => {
      const bindPort = await occupyUdp()
      const outcome = await start({ bindPort }).catch((error: unknown) => error)
      expect(outcome).toMatchObject({ code: 'ADDRESS_IN_USE', message: expect.stringMatching(/^UDP address/) })
      await occupyTcp(bindPort)
    }
    await vi.waitFor(attempt, { timeout: 20_000 })
  })

  it('on port 0 tries up to ten ports until one is also free for UDP', async () => {
    const inUse = new TransportError('ADDRESS_IN_USE', 'taken')
    const attempts = async (taken: number, port = 0) => {
      const log: string[] = []
      let count = 0
      const socket = (name: string, port: number) => ({
        port,
        close: async () => void log.push(`close ${name} ${port}`),
      })
      const outcome = await bindSharedPort(port, [
        async (wanted) => {
          log.push(`tcp ${wanted}`)
          return socket('tcp', wanted || 4000 + ++count)
        },
        async (wanted) => {
          log.push(`tcp6 ${wanted}`)
          return socket('tcp6', wanted)
        },
        async (wanted) => {
          log.push(`udp ${wanted}`)
          if (count <= taken) throw inUse
          return socket('udp', wanted)
        },
      ]).catch((error: unknown) => error)
      return { log, outcome }
    }
    const second = await attempts(1)
    expect(second.log).toEqual(
      'tcp 0, tcp6 4001, udp 4001, close tcp 4001, close tcp6 4001, tcp 0, tcp6 4002, udp 4002'.split(', '),
    )
    expect(second.outcome).toMatchObject([{ port: 4002 }, { port: 4002 }, { port: 4002 }])
    const never = await attempts(99)
    expect(never.outcome).toBe(inUse)
    expect(never.log.filter((line) => line.startsWith('udp'))).toHaveLength(10)
    expect(never.log.filter((line) => line.startsWith('close'))).toHaveLength(20)
    // An explicitly configured port is tried only once.
    expect((await attempts(99, 7946)).log).toEqual(
      'tcp 7946, tcp6 7946, udp 7946, close tcp 7946, close tcp6 7946'.split(', '),
    )
  })

  it('may be tried again after it failed', async () => {
    const server = createServer()
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const bindPort = (server.address() as { port: number }).port
    const transport = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort })
    open.push(() => transport.close())
    await expect(transport.listen(new Recorder())).rejects.toMatchObject({ code: 'ADDRESS_IN_USE' })
    await new Promise((resolve) => server.close(resolve))
    expect((await transport.listen(new Recorder())).bound).toBe(`127.0.0.1:${bindPort}`)
  })

  it('frees the port when it closes', async () => {
    const { transport, bound } = await start()
    await transport.close()
    expect((await start({ bindPort: parseAddress(bound)!.port })).bound).toBe(bound)
  })

  it('fails on an address that is not local', async () => {
    for (const make of [udpTcpTransport, tcpTransport])
      await expect(make({ bindAddress: '198.51.100.1', bindPort: 0 }).listen(new Recorder())).rejects.toMatchObject({
        code: 'ADDRESS_NOT_AVAILABLE',
        message: expect.stringMatching(/198\.51\.100\.1/),
      })
  })

  it('rejects host names, invalid ports and unusable advertised addresses synchronously', () => {
    for (const make of [udpTcpTransport, tcpTransport])
      for (const options of [
        { bindAddress: 'localhost' },
        { bindPort: 65_536 },
        { bindPort: 1.5 },
        { advertisePort: -1 },
        { advertiseAddress: 'db.example.com' },
        { advertiseAddress: '0.0.0.0' },
      ])
        expect(() => make(options)).toThrow(expect.objectContaining({ code: 'INVALID_ADDRESS' }))
  })

  it('rejects invalid options that would otherwise fail only when a peer connects', () => {
    const never = { allows: ['127.0.0.1'] as never }
    for (const make of [udpTcpTransport, tcpTransport])
      for (const options of [never, { maxInboundConnections: 'x' as never }, { maxInboundConnections: 0 }])
        expect(() => make(options)).toThrow(expect.objectContaining({ code: 'OPTION_INVALID' }))
    expect(() => udpTcpTransport({ receiveBufferBytes: 'x' as never })).toThrow(
      expect.objectContaining({ code: 'OPTION_INVALID' }),
    )
  })

  it("enlarges a send buffer of macOS's default size, so that it holds any datagram", async () => {
    const getSize = vi.spyOn(Socket.prototype, 'getSendBufferSize').mockImplementationOnce(function (this: Socket) {
      this.setSendBufferSize(9216)
      return 9216
    })
    open.push(() => getSize.mockRestore())
    await start()
    expect((getSize.mock.contexts[0] as Socket).getSendBufferSize()).toBeGreaterThanOrEqual(65_507)
  })

  it('reports the actual size of the UDP receive buffer', async () => {
    const { transport } = await start({ receiveBufferBytes: 64 * 1024 })
    expect(transport.stats().detail?.receive_buffer_bytes).toBeGreaterThan(0)
  })
})

describe('packets', () => {
  it('that are empty are counted and not delivered', async () => {
    const { bound, seen } = await start()
    const { ip, port } = parseAddress(bound)!
    const socket = createSocket('udp4')
    open.push(() => socket.close())
    socket.send(new Uint8Array(0), port, ip)
    await until(() => expect(seen.drops.map(({ reason }) => reason)).toEqual(['frame-malformed']))
    expect(seen.packets).toEqual([])
  })

  it.skipIf(!hasLargeDatagrams)('of the maximum datagram size are delivered', async () => {
    const [a, b] = [await start(), await start()]
    a.transport.send(b.advertised, new Uint8Array(65_507).fill(3), 'gossip')
    await until(() => expect(b.seen.packets[0]?.bytes.length).toBe(65_507))
  })

  it.each(hasIpv6 ? ['127.0.0.1', '::1'] : ['127.0.0.1'])(
    'that are queued on %s are dropped by close',
    async (bindAddress) => {
      const { transport, bound } = await start({ bindAddress })
      const queued = vi.spyOn(Socket.prototype, 'getSendQueueCount').mockReturnValue(1)
      open.push(() => queued.mockRestore())
      transport.send(bound, Uint8Array.of(1), 'gossip')
      await transport.close()
      expect(transport.stats().drops).toEqual({ closed: 1 })
    },
  )

  it('that cannot be sent are counted and reported', async () => {
    const { transport, seen } = await start()
    // An IPv4 socket cannot send to an IPv6 address.
    transport.send('[2001:db8::1]:7946', Uint8Array.of(1), 'gossip')
    await until(() => expect(seen.drops).toMatchObject([{ reason: 'send-failed', peer: '[2001:db8::1]:7946' }]))
  })
})

describe('connections', () => {
  it('evict the oldest connection and count a drop when the limit is exceeded', async () => {
    const { bound, seen } = await start({ maxInboundConnections: 1 })
    const { ip, port } = parseAddress(bound)!
    const [first, second] = [connect({ host: ip, port }), connect({ host: ip, port })]
    open.push(() => second.destroy())
    await new Promise((resolve) => first.once('close', resolve))
    await until(() => expect(seen.streams).toHaveLength(2))
    expect(seen.drops.map(({ reason }) => reason)).toEqual(['too-many-connections'])
    expect(second.closed).toBe(false)
  })

  it.skipIf(!hasLoopbackRange)('are evicted first from the host that has the most', async () => {
    const { bound, seen } = await start({ maxInboundConnections: 3 })
    const { ip, port } = parseAddress(bound)!
    const dial = async (localAddress: string) => {
      const socket = connect({ host: ip, port, localAddress }).on('error', () => {})
      open.push(() => socket.destroy())
      await once(socket, 'connect')
      return socket
    }
    const member = await dial('127.0.0.2')
    const crowd = [await dial('127.0.0.3'), await dial('127.0.0.3'), await dial('127.0.0.3')]
    await until(() => expect(crowd[0]!.closed).toBe(true))
    await dial('127.0.0.4')
    await until(() => expect(crowd[1]!.closed).toBe(true))
    expect(seen.drops.map(({ reason }) => reason)).toEqual(['too-many-connections', 'too-many-connections'])
    expect([member.closed, crowd[2]!.closed]).toEqual([false, false])
  })
})

describe.skipIf(!hasIpv6)('IPv6', () => {
  it('works when bound to a specific address', async () => {
    const [a, b] = [await start({ bindAddress: '::1' }), await start({ bindAddress: '::1' })]
    expect(a.advertised).toMatch(/^\[::1\]:\d+$/)
    a.transport.send(b.advertised, Uint8Array.of(1), 'gossip')
    await until(() => expect(b.seen.packets).toMatchObject([{ from: a.advertised }]))
    const stream = await a.transport.dial(b.advertised, { timeoutMs: 5000 })
    expect(stream.remote).toBe(b.advertised)
  })

  it('bound to all interfaces exchanges traffic with IPv4 peers', async () => {
    const both = await start({ bindAddress: '::', advertiseAddress: '127.0.0.1' })
    const four = await start()
    four.transport.send(both.advertised, Uint8Array.of(1), 'gossip')
    await until(() => expect(both.seen.packets).toMatchObject([{ from: four.advertised }]))
    both.transport.send(four.advertised, Uint8Array.of(2), 'probe')
    await until(() => expect(four.seen.packets).toMatchObject([{ from: both.advertised }]))
  })
})

it('the transport keeps reading packets while a stream saturates the event loop', async () => {
  const transport = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
  open.push(() => transport.close())
  const socket = createSocket('udp4')
  open.push(() => socket.close())
  let chunks = 0
  let chunksBefore: number | undefined
  const { bound } = await transport.listen({
    onPacket: () => {
      chunksBefore = chunks
    },
    onStream: (stream) =>
      stream.receive({
        onData: () => {
          // After 200 quickly read chunks, the kernel has enlarged the receive buffer, so a large backlog can build up.
          if (++chunks < 200) return
          if (chunks === 200) socket.send('hi', parseAddress(bound)!.port, '127.0.0.1')
          for (const busyUntil = performance.now() + 1; performance.now() < busyUntil;);
        },
        onEnd: () => {},
        onClose: () => {},
      }),
    onDrop: () => {},
  })
  // Send from a worker thread, so that sending continues while the main thread is blocked.
  const sender = new Worker(
    "require('net').connect(require('worker_threads').workerData, '127.0.0.1').end(new Uint8Array(32 * 1024 * 1024))",
    { eval: true, workerData: parseAddress(bound)!.port },
  )
  open.push(() => sender.terminate())
  await until(() => expect(chunksBefore).toBeDefined())
  expect(chunksBefore).toBeLessThan(210)
})
