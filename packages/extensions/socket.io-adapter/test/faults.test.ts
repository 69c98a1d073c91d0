// Goal: no call waits for a dead or unreachable server, and no message from another member crashes a server.
import type { Server } from 'socket.io'
import { MessageType } from 'socket.io-adapter'
import { io as connect } from 'socket.io-client'
import { beforeEach, expect, it } from 'vitest'
import { BodyWriter, encode } from '../src/codec.ts'
import { cluster, type Nodes, once, type Site, settled, site, threeSites } from './cluster.ts'

let nodes: Nodes
let three: readonly Site[]
let servers: readonly Server[]
beforeEach(async () => {
  nodes = cluster()
  three = await threeSites(nodes)
  servers = three.map(({ io }) => io)
})

const clients = () => three.map(({ client }) => client)

it('serverCount() counts only reachable servers during a partition, and all servers after it heals', async () => {
  const third = nodes.all[2]!
  for (const { address } of nodes.all) if (address !== third.address) nodes.network.cut(third.address, address, 'both')
  await settled(servers.slice(0, 2), 2)
  await settled(servers.slice(2), 1)
  expect(await servers[0]!.fetchSockets()).toHaveLength(2)
  expect(await servers[2]!.fetchSockets()).toHaveLength(1)

  nodes.network.heal()
  await settled(servers)
})

it('a request does not wait for the response of a server that dies', async () => {
  const dying = await nodes.add()
  const { io: server, url, client } = await site(dying)
  await settled(servers, 4)
  const second = connect(url, { forceNew: true })
  await once(second, 'connect')
  second.on('question', (answer) => answer('in time'))
  for (const [index, socket] of clients().entries()) socket.on('question', (answer) => answer(index))
  for (const [index, each] of servers.entries()) each.on('hello', (answer) => answer(index))
  const hasAsked = Promise.all([client, second].map((each) => once(each, 'question')))
  const hasHeard = once(server, 'hello')

  // The timeout is long, so the test fails if the call waits for the dead server.
  const ofClients = servers[0]!.timeout(60_000).emitWithAck('question')
  const ofServers = servers[0]!.serverSideEmitWithAck('hello')
  await Promise.all([hasAsked, hasHeard])
  // Waits for the second client's acknowledgement, which the server needs before it can respond.
  await expect.poll(() => Object(server.sockets.sockets.get(second.id!)).acks.size).toBe(0)
  await servers[0]!.fetchSockets()
  await nodes.kill(dying)
  second.disconnect()

  expect((await ofClients).toSorted()).toEqual([0, 1, 2, 'in time'])
  expect((await ofServers).toSorted()).toEqual([1, 2])
  expect(await servers[0]!.fetchSockets()).toHaveLength(3)
  await settled(servers, 3)
})

it('a server keeps working after a listener throws or another member sends invalid messages', async () => {
  const [node, other] = nodes.all
  const { io: server, socket } = await site(node!, { key: 'strange' })
  const failures = () => node!.metrics().messaging.drops.get('HANDLER_FAILED')
  server.on('hello', () => {
    throw new Error('a mistake of the application')
  })
  const packet = { type: MessageType.SERVER_SIDE_EMIT, nsp: '/', data: { packet: ['hello'] } }
  const send = (message: unknown) => other!.request(node!.name, 'socket.io/strange/1', message, { timeoutMs: 500 })
  await expect(send(encode([1, packet]))).rejects.toThrow('a mistake of the application')
  expect(failures()).toBe(1)

  // A client packet is decoded only if there is a listener for outgoing packets.
  socket.onAnyOutgoing(() => {})
  const everybody = { nsp: '/', options: { rooms: new Set<string>() } }
  await expect(send(new BodyWriter().addPacket(everybody, ['no packet']).finish())).rejects.toThrow(
    'unknown packet type',
  )
  expect(failures()).toBe(2)

  const types = Array.from({ length: 16 }, (_, type) => type)
  const messages = [
    'no bytes',
    new Uint8Array([1, 2, 3]),
    encode([]),
    encode([1, null]),
    ...types.map((type) => encode([1, { type, nsp: '/' }])),
    ...types.map((type) => {
      const message = encode([1, { type, nsp: '/', data: { requestId: 'x' } }])
      return Buffer.concat([message, message])
    }),
    ...types.map((type) => encode([1, { type, nsp: '/', data: { requestId: 'x', opts: 1 } }])),
    ...types.map((type) => encode([1, { type, nsp: '/', data: { opts: 1 } }])),
  ]
  await Promise.allSettled(messages.map(send))
  expect(failures()).toBeGreaterThan(5)
  // One of the messages was a valid command to disconnect all clients.
  expect(await server.fetchSockets()).toEqual([])
})
