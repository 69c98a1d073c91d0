// Goal: local clients receive the same events in the same order as on a single server. Method: the same steps with
// Socket.IO's built-in adapter.
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Server, type Socket as ServerSocket } from 'socket.io'
import { type Socket as ClientSocket, io as connect } from 'socket.io-client'
import { afterAll, expect, it } from 'vitest'
import { createAdapter } from '../src/index.ts'
import { Nodes, once } from './cluster.ts'

const nodes = new Nodes()
afterAll(() => nodes.close())

type Steps = (server: Server, socket: ServerSocket) => void

/** Returns the events that a client receives before `end`, and those reported to listeners of outgoing packets. */
async function seen(steps: Steps, options: ConstructorParameters<typeof Server>[0] = {}, transports = ['websocket']) {
  const httpServer = createServer()
  const server = new Server(httpServer, options as object)
  await new Promise<void>((resolve) => httpServer.listen(0, '127.0.0.1', resolve))
  const connected = once(server, 'connection')
  const url = `http://127.0.0.1:${(httpServer.address() as AddressInfo).port}`
  const client: ClientSocket = connect(url, { forceNew: true, transports })
  const [socket] = (await connected) as [ServerSocket]
  const heard: unknown[] = []
  const outgoing: unknown[] = []
  client.onAny((...event) => heard.push(event))
  socket.onAnyOutgoing((...event) => outgoing.push(structuredClone(event)))
  const ended = once(client, 'end')
  steps(server, socket)
  socket.emit('end')
  await ended
  client.disconnect()
  await server.close()
  return { heard, outgoing }
}

const adapter = async () => createAdapter(await nodes.add(), { logger: false })

it('operations on local clients take effect synchronously, as with the built-in adapter', async () => {
  const steps: Steps = (server, socket) => {
    const score = { points: 1 }
    server.emit('first', score, Buffer.from([1, 2]))
    score.points = 2
    socket.emit('second', score)
    server.to('room').emit('not in the room')
    server.socketsJoin('room')
    server.to('room').emit('in the room')
    server.socketsLeave('room')
    server.to('room').emit('not any more')
    server.except(socket.id).emit('not for it')
    server.local.emit('third')
  }
  const expected = await seen(steps)
  expect(expected.heard).toHaveLength(5)
  expect(await seen(steps, { adapter: await adapter() })).toEqual(expected)
  expect(await seen(steps, { adapter: await adapter() }, ['polling'])).toEqual(expected)
})

it('emit throws synchronously for a value that cannot be encoded', async () => {
  const problems: unknown[] = []
  const steps: Steps = (server) => {
    for (const act of [() => server.emit('news', 1n), () => server.serverSideEmit('news', 1n)])
      try {
        act()
      } catch (error) {
        problems.push(error)
      }
  }
  const other = new Server({ adapter: await adapter() })
  const own = await adapter()
  // Waits until the other server is published, because otherwise no event would be sent to it.
  await expect.poll(() => nodes.all.at(-1)!.published('socket.io/default').size).toBeGreaterThan(0)
  await seen(steps, { adapter: own })
  await other.of('/').adapter.close()
  expect(problems).toEqual([expect.any(TypeError), expect.any(TypeError)])
})
