// Tests that clients that pipeline requests without reading use bounded resources. The responses are large enough to
// fill all buffers.
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { type HttpServer, serveHttp } from '../src/http-server.ts'

const ANSWER_BYTES = 16_000_000
let server: HttpServer
let client: Socket
let answered = 0

beforeEach(async () => {
  answered = 0
  const fetch = async () => {
    answered++
    return new Response('x'.repeat(ANSWER_BYTES))
  }
  server = await serveHttp('127.0.0.1', 0, { fetch })
  client = connect({ host: '127.0.0.1', port: Number(new URL(server.url).port) })
  await once(client, 'connect')
})
afterEach(async () => {
  client.destroy()
  await server.close()
})

const requests = (count: number) => 'GET /a HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(count)

it('the server handles a pipelined request only after the client has read the previous response', async () => {
  client.write(requests(10))
  await vi.waitFor(() => expect(answered).toBe(1), 60_000)
  await new Promise((resolve) => setTimeout(resolve, 200))
  expect(answered).toBe(1)
  let receivedBytes = 0
  client.on('data', (chunk) => {
    receivedBytes += chunk.length
  })
  await vi.waitFor(() => expect(receivedBytes).toBeGreaterThan(10 * ANSWER_BYTES), 60_000)
  expect(answered).toBe(10)
})

it('the server disconnects a client that pipelines 18 requests', async () => {
  const closed = once(client, 'close')
  client.on('error', () => {})
  client.resume().write(requests(18))
  await closed
  expect(answered).toBe(1)
})
