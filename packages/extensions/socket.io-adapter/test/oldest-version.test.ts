// Goal: servers with the oldest version of Socket.IO that the package allows work with new ones.
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Server } from 'socket.io'
import { io as connect } from 'socket.io-client'
import { afterAll, expect, it } from 'vitest'
import { createAdapter } from '../src/index.ts'
import { Nodes, once, settled, site } from './cluster.ts'

const nodes = new Nodes()
afterAll(() => nodes.close())

it('servers with the oldest and the newest supported Socket.IO versions interoperate', async () => {
  const newest = await site(await nodes.add())
  // The types of the oldest version cannot be imported.
  const { Server: OldestServer } = await import('socket.io-oldest' as string)
  const httpServer = createServer()
  const oldest: Server = new OldestServer(httpServer, { adapter: createAdapter(await nodes.add()) })
  await new Promise<void>((resolve) => httpServer.listen(0, '127.0.0.1', resolve))
  const client = connect(`http://127.0.0.1:${(httpServer.address() as AddressInfo).port}`)
  await once(client, 'connect')
  await settled([newest.io, oldest])

  for (const server of [newest.io, oldest]) {
    const heard = [client, newest.client].map((socket) => once(socket, 'news'))
    server.emit('news', Buffer.from([1]))
    expect(await Promise.all(heard)).toEqual([[Buffer.from([1])], [Buffer.from([1])]])
    expect(await server.fetchSockets()).toHaveLength(2)
  }
  client.disconnect()
  await new Promise<void>((resolve) => void oldest.close(() => resolve()))
})
