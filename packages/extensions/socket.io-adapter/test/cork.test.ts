// Goal: packets flushed to a client together use one write system call. Method: a real Engine.IO server, counting the
// writes on its client's connection.
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { Server } from 'socket.io'
import { io as connect } from 'socket.io-client'
import { expect, it } from 'vitest'
import { corkPackets } from '../src/cork.ts'

it('packets flushed to a client together are coalesced into one write, and all arrive', async () => {
  const httpServer = createServer()
  const server = new Server(httpServer)
  corkPackets(server.engine)
  corkPackets(server.engine)
  httpServer.listen(0, '127.0.0.1')
  await once(httpServer, 'listening')
  const client = connect(`http://127.0.0.1:${(httpServer.address() as AddressInfo).port}`, {
    transports: ['websocket'],
  })
  const [{ conn }] = (await once(server, 'connection')) as [{ conn: { transport: { socket: { _socket: Socket } } } }]
  const connection = conn.transport.socket._socket
  const heard: number[] = []
  client.on('news', (number) => heard.push(number))

  let calls = 0
  for (const method of ['_write', '_writev'] as const) {
    const write = connection[method]!
    connection[method] = function (this: Socket, ...args: unknown[]) {
      calls++
      return Reflect.apply(write, this, args)
    }
  }
  const numbers = Array.from({ length: 100 }, (_, number) => number)
  for (const number of numbers) server.emit('news', number)
  await expect.poll(() => heard).toEqual(numbers)
  // The first packet is written separately.
  expect(calls).toBe(2)
  client.disconnect()
  await server.close()
})
