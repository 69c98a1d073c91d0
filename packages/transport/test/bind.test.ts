// Tests multiple bind addresses, both address families, and the `allows` option.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { memoryNetwork } from '../src/memory-network.ts'
import type { BindOptions } from '../src/sockets/bind-options.ts'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import { udpTcpTransport } from '../src/sockets/udp-tcp.ts'
import type { Transport } from '../src/transport.ts'
import { parseAddress } from '../src/transport.ts'
import { hasIpv6, hasLoopbackRange } from './host-network.ts'
import { Recorder, receive } from './recorder.ts'

const open: (() => unknown)[] = []
afterEach(async () => {
  for (const close of open.splice(0).reverse()) await close()
})

const kinds: Readonly<Record<string, (options: BindOptions) => Transport>> = {
  'UDP and TCP': udpTcpTransport,
  'TCP with dskit framing': tcpTransport,
}
type Make = (typeof kinds)[string]

async function start(make: Make, options: BindOptions) {
  const transport = make({ bindPort: 0, ...options })
  const seen = new Recorder()
  open.push(() => transport.close())
  const { bound, advertised } = await transport.listen(seen)
  return { transport, seen, bound, advertised, port: parseAddress(bound)!.port }
}
type Started = Awaited<ReturnType<typeof start>>

const until = (condition: () => void) => vi.waitFor(condition, { timeout: 20_000, interval: 5 })

/** Asserts that both a packet and a stream from `from` reach `to`. */
async function reaches(from: Started, to: Started, address: string): Promise<void> {
  const [packets, streams] = [to.seen.packets.length, to.seen.streams.length]
  from.transport.send(address, Uint8Array.of(1), 'probe')
  const { stream } = receive(await from.transport.dial(address, { timeoutMs: 10_000 }))
  await until(() => expect([to.seen.packets.length, to.seen.streams.length]).toEqual([packets + 1, streams + 1]))
  expect(to.seen.packets.at(-1)!.from).toBe(from.advertised)
  expect(parseAddress(to.seen.streams.at(-1)!.stream.remote)!.ip).toBe(parseAddress(from.advertised)!.ip)
  stream.destroy()
}

describe.each(Object.entries(kinds))('%s', (_title, make) => {
  it.skipIf(!hasLoopbackRange)('listens on every bind address, using the port assigned to the first', async () => {
    const b = await start(make, { bindAddress: ['127.0.0.2', '127.0.0.3'] })
    expect([b.bound, b.advertised]).toEqual([`127.0.0.2:${b.port}`, `127.0.0.2:${b.port}`])
    const a = await start(make, { bindAddress: '127.0.0.1' })
    await reaches(a, b, `127.0.0.2:${b.port}`)
    await reaches(a, b, `127.0.0.3:${b.port}`)
    await expect(a.transport.dial(`127.0.0.4:${b.port}`, { timeoutMs: 10_000 })).rejects.toMatchObject({
      code: 'DIAL_REFUSED',
    })
  })

  it.skipIf(!hasLoopbackRange)('reports which bind address is in use, and leaves no socket bound', async () => {
    const taken = createServer()
    await once(taken.listen(0, '127.0.0.3'), 'listening')
    open.push(() => taken.close())
    const bindPort = (taken.address() as { port: number }).port
    await expect(start(make, { bindAddress: ['127.0.0.2', '127.0.0.3'], bindPort })).rejects.toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: expect.stringContaining(`127.0.0.3:${bindPort} is in use`),
    })
    const free = createServer()
    await new Promise<void>((resolve, reject) => free.once('error', reject).listen(bindPort, '127.0.0.2', resolve))
    await new Promise((resolve) => free.close(resolve))
  })

  it('deduplicates bind addresses, and rejects one that a listed wildcard covers', async () => {
    const b = await start(make, { bindAddress: ['127.0.0.1', '::ffff:127.0.0.1'] })
    expect(b.bound).toBe(`127.0.0.1:${b.port}`)
    expect(() => make({ bindAddress: ['0.0.0.0', '127.0.0.1'] })).toThrow(
      /127\.0\.0\.1, which 0\.0\.0\.0 already covers/,
    )
    expect(() => make({ bindAddress: ['::1', '::'] })).toThrow(/::1, which :: already covers/)
    expect(() => make({ bindAddress: ['127.0.0.1', 'localhost'] })).toThrow(/must be an IP address, not "localhost"/)
    expect(() => make({ bindAddress: Array.from({ length: 65 }, (_, i) => `127.0.0.${i + 1}`) })).toThrow(/at most 64/)
  })

  it.skipIf(!hasLoopbackRange)('applies one connection limit across all bind addresses', async () => {
    const b = await start(make, { bindAddress: ['127.0.0.2', '127.0.0.3'], maxInboundConnections: 2 })
    const sockets = ['127.0.0.2', '127.0.0.3', '127.0.0.2', '127.0.0.3'].map((host) => connect(b.port, host))
    for (const socket of sockets) open.push(() => socket.on('error', () => {}).destroy())
    await until(() => expect(b.transport.stats().drops).toEqual({ 'too-many-connections': 2 }))
    for (const { stream } of b.seen.streams) stream.destroy()
    for (const socket of sockets) socket.destroy()
    await until(() => expect(b.transport.stats().detail).toMatchObject({ open_connections: 0 }))
    await reaches(await start(make, { bindAddress: '127.0.0.1' }), b, b.bound)
  })

  it('drops and counts traffic from a disallowed address', async () => {
    const asked: string[] = []
    const allows = (ip: string) => {
      asked.push(ip)
      return ip !== '127.0.0.1'
    }
    const b = await start(make, { bindAddress: '127.0.0.1', allows })
    const a = await start(make, { bindAddress: '127.0.0.1' })
    a.transport.send(b.bound, Uint8Array.of(1), 'gossip')
    await until(() => expect(b.seen.drops).toMatchObject([{ reason: 'not-allowed' }]))
    const { events } = receive(await a.transport.dial(b.bound, { timeoutMs: 10_000 }))
    await until(() => expect(events.at(-1)).toMatch(/^(end|close)/))
    expect(b.transport.stats().drops).toEqual({ 'not-allowed': 2 })
    expect([b.seen.packets, b.seen.streams, new Set(asked)]).toEqual([[], [], new Set(['127.0.0.1'])])
  })

  describe.skipIf(!hasIpv6)('over IPv6', () => {
    it('bound to :: sends and receives on both families, and reports IPv4 peers by their IPv4 address', async () => {
      const both = await start(make, { bindAddress: '::', advertiseAddress: '127.0.0.1' })
      const four = await start(make, { bindAddress: '127.0.0.1' })
      await reaches(four, both, `127.0.0.1:${both.port}`)
      await reaches(both, four, four.advertised)
      const six = await start(make, { bindAddress: '::1' })
      await reaches(six, both, `[::1]:${both.port}`)
    })

    it('bound to 0.0.0.0 and :: has a socket for each', async () => {
      const both = await start(make, { bindAddress: ['0.0.0.0', '::'], advertiseAddress: '127.0.0.1' })
      const [four, six] = [await start(make, { bindAddress: '127.0.0.1' }), await start(make, { bindAddress: '::1' })]
      await reaches(four, both, `127.0.0.1:${both.port}`)
      await reaches(six, both, `[::1]:${both.port}`)
      await reaches(both, four, four.advertised)
      const otherWay = await start(make, { bindAddress: ['::', '0.0.0.0'], advertiseAddress: '::1' })
      expect(otherWay.bound).toBe(`[::]:${otherWay.port}`)
      await reaches(otherWay, six, six.advertised)
    })

    it.skipIf(!hasLoopbackRange)('binds :: as IPv6-only when an IPv4 address is also listed', async () => {
      const b = await start(make, { bindAddress: ['::', '127.0.0.2'], advertiseAddress: '::1' })
      const a = await start(make, { bindAddress: '127.0.0.1' })
      await reaches(a, b, `127.0.0.2:${b.port}`)
      await expect(a.transport.dial(`127.0.0.3:${b.port}`, { timeoutMs: 10_000 })).rejects.toMatchObject({
        code: 'DIAL_REFUSED',
      })
    })

    it('passes IPv4 peers to allows by their IPv4 address', async () => {
      const b = await start(make, {
        bindAddress: '::',
        advertiseAddress: '127.0.0.1',
        allows: (ip) => ip === '127.0.0.1',
      })
      const a = await start(make, { bindAddress: '127.0.0.1' })
      await reaches(a, b, `127.0.0.1:${b.port}`)
      connect(b.port, '::1').on('error', () => {})
      await until(() => expect(b.seen.drops).toMatchObject([{ reason: 'not-allowed' }]))
    })
  })
})

describe('UDP', () => {
  it('drops and counts packets for an address family that is not bound', async () => {
    const a = await start(udpTcpTransport, { bindAddress: '127.0.0.1' })
    a.transport.send('[::1]:7946', Uint8Array.of(1), 'gossip')
    expect(a.transport.stats()).toMatchObject({ packetsSent: 0, drops: { 'send-failed': 1 } })
    const socket = createSocket('udp4')
    open.push(() => socket.close())
    const heard = new Promise((resolve) => socket.once('message', resolve))
    await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve))
    a.transport.send(`[::ffff:127.0.0.1]:${socket.address().port}`, Uint8Array.of(7), 'gossip')
    expect(await heard).toEqual(Buffer.of(7))
  })
})

describe('in-memory', () => {
  it('drops and counts traffic from a disallowed address', async () => {
    const network = memoryNetwork()
    const [a, b] = [
      network.transport('10.0.0.1:1'),
      network.transport({ address: '10.0.0.2:1', allows: (ip) => ip !== '10.0.0.1' }),
    ]
    const seen = new Recorder()
    await a.listen(new Recorder())
    await b.listen(seen)
    a.send('10.0.0.2:1', Uint8Array.of(1), 'gossip')
    const { events } = receive(await a.dial('10.0.0.2:1', { timeoutMs: 1000 }))
    await until(() => expect(events.at(-1)).toMatch(/^(end|close)/))
    expect(b.stats().drops).toEqual({ 'not-allowed': 2 })
    expect([seen.packets, seen.streams]).toEqual([[], []])
    await Promise.all([a.close(), b.close()])
  })
})
