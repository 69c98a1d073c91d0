// Goal: an application finds no difference to another adapter. Method: the test suite that Socket.IO has for all adapters, and what its own
// package tests of a cluster besides, with three servers.
//
// Ported to vitest from https://github.com/socketio/socket.io-redis-adapter (test/index.ts, test/specifics.ts), copyright (c) 2016 Guillermo
// Rauch (@rauchg), and https://github.com/socketio/socket.io (packages/socket.io-adapter/test/cluster-adapter.ts), copyright (c) 2014-present
// Guillermo Rauch and Socket.IO contributors; both under the MIT licence.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Server, Socket as ServerSocket } from 'socket.io'
import type { Socket as ClientSocket } from 'socket.io-client'
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest'
import { calledBack, Nodes, shouldNotHappen, startServers, times } from './cluster.ts'

const nodes = new Nodes()
let started: Awaited<ReturnType<typeof startServers>>
let servers: readonly Server[]
let serverSockets: readonly ServerSocket[]
let clientSockets: readonly ClientSocket[]
beforeEach(async () => {
  started = await startServers(nodes)
  ;({ servers, serverSockets, clientSockets } = started)
})
afterEach(() => started.close())
afterAll(() => nodes.close())

describe('broadcast', () => {
  it(
    'broadcasts to all clients',
    calledBack((done) => {
      const partialDone = times(3, done)
      for (const clientSocket of clientSockets)
        clientSocket.on('test', (arg1, arg2, arg3) => {
          expect(arg1).toBe(1)
          expect(arg2).toBe('2')
          expect(Buffer.isBuffer(arg3)).toBe(true)
          partialDone()
        })
      servers[0]!.emit('test', 1, '2', Buffer.from([3, 4]))
    }),
  )

  it(
    'broadcasts to all clients in a namespace',
    calledBack((done) => {
      const partialDone = times(3, done)
      for (const server of servers) server.of('/custom')
      const onConnect = times(3, () => void servers[0]!.of('/custom').emit('test'))
      for (const clientSocket of clientSockets) {
        const socket = clientSocket.io.socket('/custom')
        socket.on('connect', onConnect)
        socket.on('test', () => {
          socket.disconnect()
          partialDone()
        })
      }
    }),
  )

  it(
    'broadcasts to all clients in a room',
    calledBack((done) => {
      serverSockets[1]!.join('room1')
      clientSockets[0]!.on('test', shouldNotHappen(done))
      clientSockets[1]!.on('test', () => done())
      clientSockets[2]!.on('test', shouldNotHappen(done))
      servers[0]!.to('room1').emit('test')
    }),
  )

  it(
    'broadcasts to all clients except in room',
    calledBack((done) => {
      const partialDone = times(2, done)
      serverSockets[1]!.join('room1')
      clientSockets[0]!.on('test', () => partialDone())
      clientSockets[1]!.on('test', shouldNotHappen(done))
      clientSockets[2]!.on('test', () => partialDone())
      servers[0]!.of('/').except('room1').emit('test')
    }),
  )

  it(
    'broadcasts to all clients once',
    calledBack((done) => {
      const partialDone = times(2, done)
      serverSockets[0]!.join(['room1', 'room2'])
      serverSockets[1]!.join(['room1', 'room2', 'room3'])
      serverSockets[2]!.join('room1')
      clientSockets[0]!.on('test', () => partialDone())
      clientSockets[1]!.on('test', shouldNotHappen(done))
      clientSockets[2]!.on('test', () => partialDone())
      servers[0]!.of('/').to('room1').to('room2').except('room3').emit('test')
    }),
  )

  it(
    'broadcasts to local clients only',
    calledBack((done) => {
      clientSockets[0]!.on('test', () => done())
      clientSockets[1]!.on('test', shouldNotHappen(done))
      clientSockets[2]!.on('test', shouldNotHappen(done))
      servers[0]!.local.emit('test')
    }),
  )

  it(
    'broadcasts to a single client',
    calledBack((done) => {
      clientSockets[0]!.on('test', shouldNotHappen(done))
      clientSockets[1]!.on('test', () => done())
      clientSockets[2]!.on('test', shouldNotHappen(done))
      servers[0]!.to(serverSockets[1]!.id).emit('test')
    }),
  )

  it(
    'broadcasts to a numeric room',
    calledBack((done) => {
      const room = 123 as unknown as string
      serverSockets[0]!.join(room)
      clientSockets[0]!.on('test', () => done())
      clientSockets[1]!.on('test', shouldNotHappen(done))
      clientSockets[2]!.on('test', shouldNotHappen(done))
      servers[1]!.to(room).emit('test')
    }),
  )

  it(
    'broadcasts with multiple acknowledgements',
    calledBack((done) => {
      clientSockets[0]!.on('test', (cb) => cb(1))
      clientSockets[1]!.on('test', (cb) => cb(2))
      clientSockets[2]!.on('test', (cb) => cb(3))
      servers[0]!.timeout(500).emit('test', (error: Error, responses: unknown[]) => {
        expect(error).toBe(null)
        expect(responses.toSorted()).toEqual([1, 2, 3])
        setTimeout(() => {
          const { ackRequests } = servers[0]!.of('/').adapter as unknown as { ackRequests: Map<string, unknown> }
          expect(ackRequests.size).toBe(0)
          done()
        }, 500)
      })
    }),
  )

  it(
    'broadcasts with multiple acknowledgements (binary content)',
    calledBack((done) => {
      clientSockets[0]!.on('test', (cb) => cb(Buffer.from([1])))
      clientSockets[1]!.on('test', (cb) => cb(Buffer.from([2])))
      clientSockets[2]!.on('test', (cb) => cb(Buffer.from([3])))
      servers[0]!.timeout(5000).emit('test', (error: Error, responses: unknown[]) => {
        expect(error).toBe(null)
        expect(responses.map(Buffer.isBuffer)).toEqual([true, true, true])
        done()
      })
    }),
  )

  it(
    'broadcasts with multiple acknowledgements (no client)',
    calledBack((done) => {
      servers[0]!
        .to('abc')
        .timeout(5000)
        .emit('test', (error: Error, responses: unknown[]) => {
          expect(error).toBe(null)
          expect(responses).toEqual([])
          done()
        })
    }),
  )

  it(
    'broadcasts with multiple acknowledgements (timeout)',
    calledBack((done) => {
      clientSockets[0]!.on('test', (cb) => cb(1))
      clientSockets[1]!.on('test', (cb) => cb(2))
      clientSockets[2]!.on('test', () => {
        // do nothing
      })
      servers[0]!.timeout(500).emit('test', (error: Error, responses: unknown[]) => {
        expect(error).toBeInstanceOf(Error)
        expect(responses.toSorted()).toEqual([1, 2])
        done()
      })
    }),
  )

  it('broadcasts with a single acknowledgement (local)', async () => {
    clientSockets[0]!.on('test', () => expect.fail())
    clientSockets[1]!.on('test', (cb) => cb(2))
    clientSockets[2]!.on('test', () => expect.fail())
    expect(await serverSockets[1]!.emitWithAck('test')).toBe(2)
  })

  it('broadcasts with a single acknowledgement (remote)', async () => {
    clientSockets[0]!.on('test', () => expect.fail())
    clientSockets[1]!.on('test', (cb) => cb(2))
    clientSockets[2]!.on('test', () => expect.fail())
    const sockets = await servers[0]!.in(serverSockets[1]!.id).fetchSockets()
    expect(sockets).toHaveLength(1)
    expect(await sockets[0]!.timeout(5000).emitWithAck('test')).toBe(2)
  })
})

/** Which of the three sockets are in a room. */
const inRoom = (room: string) => serverSockets.map(({ rooms }) => rooms.has(room))

describe('socketsJoin', () => {
  it('makes all socket instances join the specified room', async () => {
    servers[0]!.socketsJoin('room1')
    await expect.poll(() => inRoom('room1')).toEqual([true, true, true])
  })

  it('makes the matching socket instances join the specified room', async () => {
    serverSockets[0]!.join('room1')
    serverSockets[2]!.join('room1')
    servers[0]!.in('room1').socketsJoin('room2')
    await sleep(200)
    expect(inRoom('room2')).toEqual([true, false, true])
  })

  it('makes the given socket instance join the specified room', async () => {
    servers[0]!.in(serverSockets[1]!.id).socketsJoin('room3')
    await sleep(200)
    expect(inRoom('room3')).toEqual([false, true, false])
  })
})

describe('socketsLeave', () => {
  it('makes all socket instances leave the specified room', async () => {
    serverSockets[0]!.join('room1')
    serverSockets[2]!.join('room1')
    servers[0]!.socketsLeave('room1')
    await expect.poll(() => inRoom('room1')).toEqual([false, false, false])
  })

  it('makes the matching socket instances leave the specified room', async () => {
    serverSockets[0]!.join(['room1', 'room2'])
    serverSockets[1]!.join(['room1', 'room2'])
    serverSockets[2]!.join(['room2'])
    servers[0]!.in('room1').socketsLeave('room2')
    await sleep(200)
    expect(inRoom('room2')).toEqual([false, false, true])
  })

  it('makes the given socket instance leave the specified room', async () => {
    for (const socket of serverSockets) socket.join('room3')
    servers[0]!.in(serverSockets[1]!.id).socketsLeave('room3')
    await sleep(200)
    expect(inRoom('room3')).toEqual([true, false, true])
  })
})
