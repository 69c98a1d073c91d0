// Tests which connections the listener closes when nothing has been sent or received for a long time.
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { requestListener } from '../src/node.ts'

it.each([
  ['keeps a client that waits for its response', 'ab', false, false],
  ['disconnects a client that has not sent its whole request', 'a', false, true],
  ['disconnects a client whose response has stalled', 'ab', true, true],
])('the idle timeout %s', async (_, body, hasResponded, isClosed) => {
  const server = createServer(requestListener({ fetch: () => new Promise(() => {}) }))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => {})
  onTestFinished(() => {
    client.destroy()
    server.close().closeAllConnections()
  })
  client.write(`POST /a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n${body}`)
  const [request, response] = await once(server, 'request')
  await new Promise((resolve) => setImmediate(resolve))
  if (hasResponded) response.flushHeaders()
  const { socket } = request as IncomingMessage
  socket.emit('timeout')
  expect(socket.destroyed).toBe(isClosed)
})
