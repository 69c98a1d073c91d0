// Goal: each supported framework serves a forwarded request like a direct one.
import dns from 'node:dns'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { createServer as createSecureServer, get as secureGet } from 'node:https'
import { json } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { createAdaptorServer } from '@hono/node-server'
import { getConnInfo } from '@hono/node-server/conninfo'
import express from 'express'
import fastify from 'fastify'
import { Hono } from 'hono'
import { Server as SocketIoServer } from 'socket.io'
import { io } from 'socket.io-client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { Members, RawClient, roomOf } from './members.ts'

type Done = (...results: unknown[]) => void

const frameworks: Record<string, (name: string) => Server | Promise<Server>> = {
  Express(name) {
    const app = express().set('trust proxy', '127.0.0.1').use(express.json())
    app.post('/rooms/:room', ({ params, ip, protocol, body }, response) => {
      response.json([name, params.room, ip, protocol, body])
    })
    return createServer(app)
  },
  async Fastify(name) {
    const app = fastify({ trustProxy: '127.0.0.1' })
    app.post('/rooms/:room', ({ params, ip, protocol, body }) => [name, Object(params).room, ip, protocol, body])
    await app.ready()
    return app.server
  },
  Hono(name) {
    const app = new Hono().post('/rooms/:room', async (context) => {
      const { req } = context
      const isTrusted = getConnInfo(context).remote.address === '127.0.0.1'
      const forwarded = ['x-forwarded-for', 'x-forwarded-proto'].map((field) => isTrusted && req.header(field))
      return context.json([name, req.param('room'), ...forwarded, await req.json()])
    })
    return createAdaptorServer({ fetch: app.fetch, overrideGlobalObjects: false }) as Server
  },
}

it.each(Object.keys(frameworks))('%s trusts the load balancer of a forwarded request', async (framework) => {
  await using members = new Members(frameworks[framework]!)
  const { entry } = await members.pair()
  const headers = { 'content-type': 'application/json', 'x-forwarded-for': '192.0.2.7', 'x-forwarded-proto': 'https' }
  for (const body of ['{"a":1}', '[2]']) {
    const response = await fetch(`http://127.0.0.1:${entry.port}/rooms/a%40b`, { method: 'POST', headers, body })
    expect(await response.json()).toEqual(['owner', 'a@b', '192.0.2.7', 'https', JSON.parse(body)])
  }
})

it("an https server sees each client's own TLS session on a pooled stream", async () => {
  const issuer = await authority('Test')
  const credentials = { ...(await issuer.issue({ name: 'server' })), ca: issuer.cert }
  await using members = new Members((name) =>
    createSecureServer({ ...credentials, requestCert: true, rejectUnauthorized: false }, (request, response) => {
      const socket = request.socket as TLSSocket
      const subject = socket.getPeerCertificate().subject?.CN ?? 'nobody'
      response.end(JSON.stringify([name, socket.encrypted, socket.authorized, subject, socket.getProtocol()]))
    }),
  )
  const { entry } = await members.pair()
  for (const name of ['one', 'nobody', 'two']) {
    const own = name === 'nobody' ? {} : await issuer.issue({ name })
    const sent = secureGet(`https://127.0.0.1:${entry.port}/rooms/a`, { ...own, ca: issuer.cert, agent: false })
    const [response] = await once(sent, 'response')
    expect(await json(response)).toEqual(['owner', true, name !== 'nobody', name, 'TLSv1.3'])
  }
})

function withWs(name: string): Server {
  const server = createServer((_, response) => response.end(name))
  new WebSocketServer({ server }).on('connection', (socket) => {
    socket.on('message', (data) => socket.send(data)).on('close', (code) => server.emit('ws closed', code))
    socket.send(name)
  })
  return server
}

async function enter(port: number, room: string) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/rooms/${room}`)
  onTestFinished(() => socket.terminate())
  return { socket, closed: once(socket, 'close'), owner: String((await once(socket, 'message'))[0]) }
}

it('ws exchanges a large message and the closing handshake with the owner', async () => {
  await using members = new Members(withWs)
  const { owner, entry } = await members.pair()
  const client = await enter(entry.port, 'a')
  const message = Buffer.alloc(5_000_000, 'abc')
  client.socket.send(message)
  const [echo] = await once(client.socket, 'message')
  client.socket.close(4000)
  const [[ownerCode], [clientCode]] = await Promise.all([once(owner.server, 'ws closed'), client.closed])
  expect([client.owner, message.equals(echo), ownerCode, clientCode]).toEqual(['owner', true, 4000, 4000])
})

it('ws refuses an offer of HTTP/2 with a body as it does without routing', async () => {
  await using members = new Members(withWs)
  for (const { port } of Object.values(await members.pair())) {
    const fields = 'Host: test\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 4'
    expect(await new RawClient(port, `POST /rooms/a HTTP/1.1\r\n${fields}\r\n\r\nab`).all()).toMatch(/^HTTP\/1.1 405 /)
  }
})

it('closes the local and the forwarded WebSockets of a key that moves, and no others', async () => {
  await using members = new Members(withWs)
  const { owner, entry } = await members.pair()
  const rooms = Array.from({ length: 30 }, (_, index) => `room-${index}`)
  const clients = await Promise.all(rooms.flatMap((room) => [owner, entry].map(({ port }) => enter(port, room))))
  const next = await members.add('next')
  for (const [index, { socket, closed }] of clients.entries()) {
    if (next.ring.owns(rooms[index >> 1]!)) await closed
    else {
      socket.send('here')
      expect(String(await once(socket, 'message'))).toBe('here,true')
    }
  }
  expect((await enter(entry.port, roomOf(next))).owner).toBe('next')
})

it.each(['polling', 'websocket', 'polling and websocket'])('Socket.IO reaches the owner with %s', async (names) => {
  const transports = names.split(' and ')
  await using members = new Members((name) => {
    const server = createServer()
    const sockets = new SocketIoServer(server)
    sockets.on('connection', (socket) => socket.on('who', (reply) => reply([name, socket.handshake.address])))
    onTestFinished(() => void sockets.engine.close())
    return server
  })
  const key = (_: unknown, url: URL): string | null => url.searchParams.get('room')
  await members.add('owner', { key })
  const { port } = await members.add('entry', { key, joins: false })
  const client = io(`http://127.0.0.1:${port}`, { query: { room: 'a' }, transports, reconnection: false })
  onTestFinished(() => void client.close())
  if (transports.length > 1) await new Promise((resolve) => client.io.engine.once('upgrade', resolve))
  expect(await client.emitWithAck('who')).toEqual(['owner', '127.0.0.1'])
})

it('routes the server that Fastify adds for the second address of localhost', async ({ skip }) => {
  const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }))
  const apps = new Map<string, ReturnType<typeof fastify>>()
  await using members = new Members((name) => {
    apps.set(name, fastify())
    return apps.get(name)!.get('/rooms/:room', () => name).server
  })
  await members.add('owner', { listens: false })
  await members.add('entry', { joins: false, listens: false })
  const resolve = (host: string, _: object, done: Done) =>
    process.nextTick(done, null, host === 'localhost' ? addresses : [{ address: host, family: 4 }])
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation(resolve as never)
  onTestFinished(() => lookup.mockRestore())
  for (const app of apps.values()) await app.listen({ port: 0 })
  const listening = apps.get('entry')!.addresses()
  skip(listening.length < 2, 'needs a second loopback address, which macOS lacks')
  for (const { address, port } of listening) {
    const response = await fetch(`http://${address}:${port}/rooms/a`)
    expect(await response.text()).toBe('owner')
  }
})
