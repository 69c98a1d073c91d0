/** One server of the benchmark. Each command starts it in a role, and answers with what a peer needs to reach it. */
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import { Agent, createServer as createSecureServer, request as secureRequest } from 'node:https'
import type { AddressInfo } from 'node:net'
import { connect } from 'node:tls'
import replyFrom from '@fastify/reply-from'
import { drain, routeToOwner } from '@hearsay/http'
import { createNode } from '@hearsay/node'
import fastify from 'fastify'
import { WebSocketServer } from 'ws'
import { answerLines } from '../processes/lines.ts'

const { KEY, CERTIFICATE = '' } = process.env
const { cert, key, ca } = JSON.parse(CERTIFICATE)
const bodies = new Map<string, Buffer>()

/** Reads the upload, and responds with the number of bytes that the path ends in. */
const application: RequestListener = (request, response) => {
  const body = bodies.getOrInsertComputed(request.url!.split('/')[3]!, (bytes) => Buffer.alloc(Number(bytes)))
  request.resume().on('end', () => response.end(body))
}

function withEcho(server: Server): Server {
  new WebSocketServer({ server }).on('connection', (socket) => socket.on('message', (data) => socket.send(data)))
  return server
}

async function listen(server: Server): Promise<string> {
  server.keepAliveTimeout = 600_000
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return String((server.address() as AddressInfo).port)
}

async function member(join: string[]): Promise<string> {
  const node = await createNode({ join, encryptionKeys: KEY, bindAddress: '127.0.0.1', bindPort: 0 })
  const ring = node.ring('rooms')
  const server = withEcho(createServer(application))
  routeToOwner(server, { node, ring, key: (_, url) => url.pathname.split('/')[2] })
  void drain(server, { on: new AbortController().signal })
  if (join.length === 0) await ring.join()
  return `${await listen(server)} ${node.address}`
}

answerLines({
  owner: () => member([]),
  entry: ([, address]) => member([address!]),
  plain: () => listen(createServer(application)),
  origin: () => listen(withEcho(createSecureServer({ cert, key }, application))),
  async 'reply-from'([port]) {
    const app = fastify({ keepAliveTimeout: 600_000 })
    await app.register(replyFrom, { base: `https://127.0.0.1:${port}`, undici: { connect: { ca } } })
    app.addContentTypeParser('*', (_, body, done) => done(null, body))
    app.all('/*', (request, reply) => reply.from(request.url))
    await app.ready()
    return listen(app.server)
  },
  pipes([port]) {
    const origin = { host: '127.0.0.1', port: Number(port), ca }
    const agent = new Agent({ keepAlive: true })
    const server = createServer((request, response) => {
      const { method, url: path, headers } = request
      const sent = secureRequest({ ...origin, agent, method, path, headers })
      request.pipe(sent).on('response', (answer) => answer.pipe(response.writeHead(answer.statusCode!, answer.headers)))
    })
    server.on('upgrade', ({ url, headers }, socket) => {
      const fields = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
      const tunnel = connect(origin).setNoDelay()
      tunnel.write(`GET ${url} HTTP/1.1\r\n${fields.join('')}\r\n`)
      for (const each of [socket, tunnel]) each.on('error', () => {})
      socket.pipe(tunnel).pipe(socket)
    })
    return listen(server)
  },
  'cpu-ns'() {
    const { user, system } = process.cpuUsage()
    return String((user + system) * 1000)
  },
})
