// Goal: a new server receives all events, in order and encoded once, and server groups in one cluster are isolated.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { nodeClock } from '@hearsay/runtime/internal'
import { Server } from 'socket.io'
import { Decoder, Encoder } from 'socket.io-parser'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { createAdapter } from '../src/index.ts'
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

it('a server that starts later is counted and receives broadcasts', async () => {
  const { io: server, client } = await site(await nodes.add())
  await settled([...servers, server], 4)
  const heard = once(client, 'news')
  servers[0]!.emit('news', 'hello')
  expect(await heard).toEqual(['hello'])
  expect(await server.fetchSockets()).toHaveLength(4)
})

it('servers with different keys are isolated from each other', async () => {
  const { io: server, client } = await site(nodes.all[0]!, { key: 'other' })
  const second = await site(nodes.all[1]!, { key: 'other' })
  await settled([server, second.io], 2)
  const heard: string[] = []
  client.on('news', (text) => heard.push(text))
  servers[1]!.emit('news', 'not for it')
  second.io.emit('news', 'for it')
  await expect.poll(() => heard).toEqual(['for it'])
  expect(await server.fetchSockets()).toHaveLength(2)
  await settled(servers, 3)
})

it('two servers in one process exchange broadcasts', async () => {
  const { io: server, client } = await site(nodes.all[0]!)
  await settled([...servers, server], 4)
  const heard = [client, ...clients()].map((socket) => once(socket, 'news'))
  server.emit('news', 'to all')
  expect(await Promise.all(heard)).toEqual([['to all'], ['to all'], ['to all'], ['to all']])
  expect(await servers[0]!.fetchSockets()).toHaveLength(4)
})

it('a request does not wait for servers that lack the namespace', async () => {
  const here = servers[0]!.of('/here')
  servers[1]!.of('/here').on('hello', (answer: (text: string) => void) => answer('well'))
  expect(await here.serverSideEmitWithAck('hello')).toEqual(['well'])
  expect(await here.fetchSockets()).toEqual([])
  expect(await here.timeout(60_000).emitWithAck('question')).toEqual([])
})

it('a broadcast packet is encoded once for all servers', async () => {
  let calls = 0
  const packet = {
    toJSON: () => {
      calls++
      return 'text'
    },
  }
  const callsOf = async (server: Server) => {
    calls = 0
    const heard = Promise.all(clients().map((socket) => once(socket, 'news')))
    server.emit('news', packet)
    await heard
    return calls
  }
  const withTwoOthers = await callsOf(servers[0]!)
  const fourth = await site(await nodes.add())
  await settled([...servers, fourth.io], 4)
  expect(await callsOf(servers[0]!)).toBe(withTwoOthers)
})

it('the operations of one server are applied in order on the others', async () => {
  const heard: number[] = []
  const count = 300
  const socket = three[1]!.client
  socket.on('news', (number) => heard.push(number))
  const left = once(socket, 'disconnect')
  for (let number = 0; number < count; number++) {
    // Each number is sent only to the clients in its room.
    servers[0]!.socketsJoin(`room ${number}`)
    servers[0]!.to(`room ${number}`).emit('news', number)
    servers[0]!.socketsLeave(`room ${number}`)
  }
  servers[0]!.disconnectSockets()
  await left
  expect(heard).toEqual(Array.from({ length: count }, (_, number) => number))
})

it('events emitted in quick succession are batched, unless they are volatile', async () => {
  // A batch waits at most 1 ms, and on a busy machine one turn of the event loop takes longer.
  const { arm } = nodeClock
  const slowed = vi.spyOn(nodeClock, 'arm').mockImplementation((ms, ...rest) => arm(ms === 1 ? 1000 : ms, ...rest))
  onTestFinished(() => slowed.mockRestore())
  const count = 200
  const received = () => nodes.all[1]!.metrics().messaging.requestsReceived
  const requests = async (emit: (number: number) => void) => {
    const before = received()
    const heard = once(three[1]!.client, 'last')
    for (let number = 0; number < count; number++) {
      emit(number)
      await nextTurn()
    }
    servers[0]!.emit('last')
    await heard
    return received() - before
  }
  expect(await requests((number) => servers[0]!.emit('news', number))).toBeLessThan(count)
  expect(await requests((number) => servers[0]!.volatile.emit('news', number))).toBeGreaterThanOrEqual(count)
})

it('a server with a custom parser encodes remote events with that parser', async () => {
  class Shouting extends Encoder {
    constructor() {
      super((_, value) => (typeof value === 'string' && value !== 'news' ? value.toUpperCase() : value))
    }
  }
  const { io: server, client } = await site(await nodes.add(), {}, { parser: { Encoder: Shouting, Decoder } })
  await settled([...servers, server], 4)
  for (const each of [servers[0]!, server]) {
    const heard = [client, three[0]!.client].map((socket) => once(socket, 'news'))
    each.emit('news', 'hello', Buffer.from('a'))
    expect(await Promise.all(heard)).toEqual([
      ['HELLO', Buffer.from('a')],
      ['hello', Buffer.from('a')],
    ])
  }
})

it('a process without clients can emit to the clients of other servers', async () => {
  const emitter = new Server({ adapter: createAdapter(await nodes.add()) })
  await settled([emitter], 4)
  const heard = clients().map((socket) => once(socket, 'news'))
  emitter.emit('news', 'from outside')
  // Events emitted before the adapter closes are still sent.
  await emitter.of('/').adapter.close()
  expect(await Promise.all(heard)).toEqual([['from outside'], ['from outside'], ['from outside']])
})

it('members without a Socket.IO server receive no broadcasts', async () => {
  const other = await nodes.add()
  const heard = () => {
    const { messagesReceived, requestsReceived } = other.metrics().messaging
    return messagesReceived + requestsReceived
  }
  servers[0]!.emit('news', 'hello')
  await servers[0]!.fetchSockets()
  expect(heard()).toBe(0)
})

it('the rooms of all servers can be listed through fetchSockets', async () => {
  for (const [index, socket] of three.map(({ socket }) => socket).entries()) socket.join(`room ${index}`)
  const io = servers[0]!
  const rooms = new Set((await io.fetchSockets()).flatMap(({ rooms }) => [...rooms]))
  const ids = three.map(({ socket }) => socket).map(({ id }) => id)
  expect(rooms).toEqual(new Set([...ids, 'room 0', 'room 1', 'room 2']))
})

it('broadcasts in flight to a closed server cause no handler failure', async () => {
  const drops = () => nodes.all[1]!.metrics().messaging.drops
  servers[0]!.emit('news')
  await servers[1]!.close()
  expect(await servers[0]!.fetchSockets()).toHaveLength(2)
  await nodes.all[0]!.request(nodes.all[1]!.name, 'socket.io/default/1', new Uint8Array())
  expect([...drops()].filter(([, count]) => count > 0)).toEqual([])
})

it('fetchSockets returns all sockets when the response is split into parts', async () => {
  const { io, socket } = three[1]!
  // Real connections would take too long.
  for (let number = 0; number < 1200; number++) {
    const id = `socket ${number}`
    io.sockets.sockets.set(id, Object.create(socket, { id: { value: id }, _onclose: { value: () => {} } }))
    io.sockets.adapter.addAll(id, new Set(['crowd']))
  }
  const ids = (await servers[0]!.in('crowd').fetchSockets()).map(({ id }) => id)
  expect(ids).toEqual(Array.from({ length: 1200 }, (_, number) => `socket ${number}`))
})
