/** What programs other than members send to an open port in a data centre. Each sender resolves when it is done. */
import { createCipheriv } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'

export type Sender = (port: number) => Promise<unknown>

const host = '127.0.0.1'
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex')
const bytes = (...parts: (string | Uint8Array)[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part)))
/** Reproducible bytes without structure. */
const noise = (seed: number, sizeBytes: number): Buffer =>
  createCipheriv('aes-128-ctr', Buffer.alloc(16, seed), Buffer.alloc(16)).update(Buffer.alloc(sizeBytes))
/** One message for every value of the first byte, which is random in many protocols. */
const everyFirstByte = (rest: (first: number) => Uint8Array): Buffer[] =>
  Array.from({ length: 256 }, (_, first) => bytes(Uint8Array.of(first), rest(first)))

const closed = (socket: Socket): Promise<unknown> =>
  new Promise((resolve) =>
    socket
      .on('error', () => {})
      .resume()
      .once('close', resolve),
  )

const tcp =
  (...messages: (string | Uint8Array)[]): Sender =>
  async (port) => {
    for (const message of messages) await closed(connect(port, host).end(message))
  }

const udp =
  (...messages: (string | Uint8Array)[]): Sender =>
  async (port) => {
    const socket = createSocket('udp4').bind(0, host)
    await once(socket, 'listening')
    for (const message of messages) {
      await new Promise((resolve) => socket.send(message, port, host, resolve))
      // Let the receiver read, so that its socket buffer does not overflow.
      await new Promise(setImmediate)
    }
    socket.close()
  }

const tls =
  (options: ConnectionOptions, request = ''): Sender =>
  (port) => {
    const socket = connectTls({ host, port, ...options }, () => socket.end(request))
    // A member without TLS may wait for more bytes.
    return closed(socket.setTimeout(2000, () => socket.destroy()))
  }

const scrape = 'GET /metrics HTTP/1.1\r\nHost: member\r\nUser-Agent: Prometheus/3.0.0\r\nAccept: text/plain\r\n\r\n'
const http2 = bytes('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', hex('000000 04 00 00000000'))
const proxyV2 = bytes('\r\n\r\n\0\r\nQUIT\n', hex('21 11 000c 7f000001 7f000001 c350 1f0a'))
const dnsQuery = bytes(hex('0100 0001 0000 0000 0000'), '\x06member\x07example\x03com', hex('00 0001 0001'))
const trusting = { rejectUnauthorized: false }

/** `stranger` is a client certificate that no member trusts. */
export const otherTraffic = (stranger: { cert: string; key: string }): Readonly<Record<string, Sender>> => ({
  'a health check that closes': tcp(''),
  'a health check that resets': (port) => {
    const socket = connect(port, host, () => socket.resetAndDestroy())
    return closed(socket)
  },
  'a health check that sends a line': tcp('\n', '\r\n', '\nstatus of the service, please\n'),
  'an HTTP/1 probe': tcp('GET /healthz HTTP/1.1\r\nHost: member\r\n\r\n', 'OPTIONS / HTTP/1.0\r\n\r\n'),
  'a Prometheus scrape': tcp(scrape),
  'an HTTP/2 or gRPC probe': tcp(http2),
  'a TLS health check': tls(trusting),
  'a TLS client that hangs up on the certificate': tls({}),
  'a TLS client of an old version': tls({ minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'ALL:@SECLEVEL=0' }),
  'half a ClientHello': tcp(hex('16 0301 0200 01 0001fc 0303')),
  'an HTTPS scrape': tls({ ...trusting, ALPNProtocols: ['http/1.1'] }, scrape),
  'a gRPC probe with a client certificate': tls({ ...trusting, ...stranger, ALPNProtocols: ['h2'] }),
  'a PROXY v1 header': tcp('PROXY TCP4 127.0.0.1 127.0.0.1 50000 7946\r\n', 'PROXY UNKNOWN\r\n'),
  'a PROXY v2 header': tcp(proxyV2, bytes(proxyV2, scrape)),
  'an SSH banner': tcp('SSH-2.0-OpenSSH_9.6\r\n'),
  'a Redis client': tcp('*1\r\n$4\r\nPING\r\n', 'PING\r\n'),
  'a PostgreSQL client': tcp(
    hex('00000008 04d2162f'),
    bytes(hex('00000020 00030000'), 'user\0app\0database\0shop\0\0'),
  ),
  'DNS over TCP': tcp(bytes(hex('0024 1234'), dnsQuery)),
  'random bytes over TCP': tcp(
    ...[0, 1, 2, 6, 8, 9, 10, 244].map((first) => bytes(Uint8Array.of(first), noise(first, 400))),
  ),
  'DNS queries': udp(...everyFirstByte((first) => bytes(noise(first, 1), dnsQuery))),
  'an NTP request': udp(bytes(hex('23'), Buffer.alloc(47))),
  'an SNMP request': udp(
    bytes(
      hex('3029 020101 0406'),
      'public',
      hex('a01c 020400000001 020100 020100 300e 300c 06082b06010201010100 0500'),
    ),
  ),
  statsd: udp('requests:1|c', 'checkout.latency:320|ms|#region:eu,service:shop'),
  syslog: udp('<34>1 2026-01-01T00:00:00Z host app - - - the service has started'),
  'a QUIC Initial': udp(bytes(hex('c3 00000001 08'), noise(1, 1194))),
  'NetFlow, STUN and WireGuard': udp(
    bytes(hex('0005 0001'), noise(2, 68)),
    bytes(hex('0001 0010 2112a442'), noise(3, 28)),
    bytes(hex('01000000'), noise(4, 144)),
  ),
  'an empty datagram': udp(''),
  'random datagrams': udp(...everyFirstByte((first) => noise(first, 300))),
})
