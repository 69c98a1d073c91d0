// Goal: the client copes with responses that a healthy etcd does not send. Method: an HTTP/2 server on loopback.
// tests/programs/databases has the real server.
import { once } from 'node:events'
import { createServer, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { messagesOf } from '../src/framing.ts'
import { createEtcdClient, type EtcdClientOptions } from '../src/index.ts'

const GRPC = { ':status': 200, 'content-type': 'application/grpc' }

function framed(body: Uint8Array, length = body.length): Buffer {
  const header = Buffer.alloc(5)
  header.writeUInt32BE(length, 1)
  return Buffer.concat([header, body])
}

function reply(stream: ServerHttp2Stream, bytes: Buffer): void {
  stream.respond(GRPC, { waitForTrailers: true })
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(bytes)
}

const refuse = (stream: ServerHttp2Stream, status: number, message: string): void =>
  stream.respond({ ...GRPC, 'grpc-status': status, 'grpc-message': message }, { endStream: true })

/** A server that passes health checks, and leaves all other requests to `answer`. */
async function serve(answer: (stream: ServerHttp2Stream, count: number) => void, options?: Partial<EtcdClientOptions>) {
  const paths: unknown[] = []
  const server = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {})
    stream.once('data', (request) => {
      if (request.includes('health')) reply(stream, framed(Buffer.alloc(0)))
      else answer(stream, paths.push(headers[':path']))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const client = createEtcdClient({ endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`], ...options })
  onTestFinished(() => {
    client.close()
    server.close()
  })
  return { client, paths }
}

it('gRPC framing reassembles messages across any chunk boundaries', async () => {
  const bytes = Buffer.from('00000000026162' + '0000000000' + '000000000163' + '0000000000', 'hex')
  for (let size = 1; size <= bytes.length; size++) {
    const chunks = async function* () {
      for (let offset = 0; offset < bytes.length; offset += size) yield bytes.subarray(offset, offset + size)
    }
    const messages: string[] = []
    for await (const message of messagesOf(chunks())) messages.push(Buffer.from(message).toString())
    expect(messages).toEqual(['ab', '', 'c', ''])
  }
})

it.each([
  ['announces too many bytes', framed(Buffer.alloc(0), 2 ** 32 - 1)],
  ['has too many keys', framed(Buffer.from('1200'.repeat(100_001), 'hex'))],
])('gRPC framing rejects a response that %s', async (_, bytes) => {
  const { client } = await serve((stream) => reply(stream, bytes))
  await expect(client.range({ prefix: '' })).rejects.toMatchObject({ code: 'TOO_LARGE' })
})

const broken: readonly [string, (stream: ServerHttp2Stream) => void][] = [
  ['truncated', (stream) => reply(stream, framed(Buffer.alloc(1), 2))],
  ['malformed', (stream) => reply(stream, framed(Buffer.of(0x0a, 0x7f)))],
  ['more than one response', (stream) => reply(stream, Buffer.alloc(10))],
  ['without a response', (stream) => reply(stream, Buffer.alloc(0))],
  ['not uncompressed', (stream) => reply(stream, Buffer.of(1, 0, 0, 0, 0))],
  ['HTTP status 502', (stream) => stream.respond({ ':status': 502 }, { endStream: true })],
  ['NGHTTP2_INTERNAL_ERROR', (stream) => stream.close(2)],
  ['request timed out', (stream) => refuse(stream, 14, 'etcdserver: request%20timed out')],
]

it.each(broken)('the client retries a read but not a write after: %s', async (reason, fail) => {
  const { client, paths } = await serve((stream, count) => (count <= 2 ? fail(stream) : reply(stream, Buffer.alloc(5))))
  await expect(client.put('k', 'v')).rejects.toMatchObject({
    code: 'OUTCOME_UNKNOWN',
    message: expect.stringContaining(reason),
  })
  expect(await client.range({ key: 'k' })).toMatchObject({ entries: [] })
  expect(paths).toEqual(['Put', 'Range', 'Range'].map((method) => `/etcdserverpb.KV/${method}`))
})

it.each<[string, (stream: ServerHttp2Stream) => void]>([
  ['REFUSED_STREAM', (stream) => stream.close(7)],
  ['too many requests', (stream) => refuse(stream, 8, 'etcdserver: too many requests')],
])('the client retries a write that was not processed: %s', async (_, fail) => {
  const { client, paths } = await serve((stream, count) =>
    count === 1 ? fail(stream) : reply(stream, Buffer.alloc(5)),
  )
  await client.put('k', 'v')
  expect(paths).toHaveLength(2)
})

it('the client truncates a long error message from the server', async () => {
  const { client } = await serve((stream) => refuse(stream, 3, 'x'.repeat(10_000)))
  const error = await client.range({ key: 'k' }).catch((error) => error)
  expect(error).toMatchObject({ code: 'REJECTED', message: expect.stringMatching(/: x{500}$/) })
})

it('the client logs in once for concurrent calls', async () => {
  const token = framed(Buffer.from('\x12\x01t'))
  const { client, paths } = await serve((stream, count) => reply(stream, count === 1 ? token : Buffer.alloc(5)), {
    username: 'root',
    password: 'secret',
  })
  await Promise.all(['a', 'b', 'c'].map((key) => client.put(key, 'v')))
  expect(paths).toEqual(['/etcdserverpb.Auth/Authenticate', ...Array(3).fill('/etcdserverpb.KV/Put')])
})

it('the client ends calls and watches on abort and on close', async () => {
  const { client, paths } = await serve(() => {})
  const stop = new AbortController()
  const { signal } = stop
  const aborted = Promise.allSettled([client.put('k', 'v', { signal }), client.watch({ key: 'k' }, { signal }).next()])
  const closed = Promise.allSettled([client.put('k', 'v'), client.watch({ key: 'k' }).next()])
  await expect.poll(() => paths.length).toBeGreaterThanOrEqual(4)
  stop.abort()
  expect(await aborted).toMatchObject([{ reason: { code: 'ABORTED' } }, { value: { done: true } }])
  client.close()
  expect(await closed).toMatchObject([{ reason: { code: 'CLOSED' } }, { value: { done: true } }])
  await expect(client.range({ key: 'k' })).rejects.toMatchObject({ code: 'CLOSED' })
  expect(client.endpoint).toBeUndefined()
})
