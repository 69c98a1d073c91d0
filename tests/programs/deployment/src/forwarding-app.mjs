// The application behind the recipe of docs/streams.md, in each framework. Every response names the member that has
// produced it. The process exits when its standard input ends.
import { createHash } from 'node:crypto'
import { createServer } from 'node:http'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import websocket from '@fastify/websocket'
import express from 'express'
import fastify from 'fastify'
import { WebSocketServer } from 'ws'

process.stdin.on('end', () => process.exit(1)).resume()
const { NAME, FRAMEWORK } = process.env

export const counts = { started: 0, aborted: 0, produced: 0 }

async function digest(body) {
  const hash = createHash('sha256')
  counts.started++
  try {
    for await (const chunk of body) hash.update(chunk)
  } catch {
    counts.aborted++
  }
  return `${NAME} ${hash.digest('hex')}`
}

function* endless() {
  const chunk = Buffer.alloc(65_536)
  for (;;) {
    counts.produced += chunk.length
    yield chunk
  }
}

const download = () => Readable.from(endless(), { objectMode: false })

function join(socket, request) {
  socket.on('error', () => {}).on('message', (data) => socket.send(data))
  socket.send(NAME)
  if (request.url.endsWith('/backlog')) socket.send(Buffer.alloc(30_000_000))
}

/** Responses that `node:http` would not produce, or not repeat unchanged. */
const rawHeads = {
  latin1: '200 OK\r\nContent-Length: 2\r\nContent-Disposition: attachment; filename="r\xe9sum\xe9"',
  utf8: '200 OK\r\nContent-Length: 2\r\nContent-Disposition: attachment; filename="\xe2\x82\xac"',
  trailer: '200 OK\r\nContent-Length: 2\r\nTrailer: x',
  status: '099 Low\r\nContent-Length: 2',
  malformed: '200 OK\r\nContent-Length: two',
}

const withRooms = (server) => {
  new WebSocketServer({ server }).on('connection', join)
  return server
}

const frameworks = {
  http: () =>
    withRooms(
      createServer(async (request, response) => {
        const rawHead = rawHeads[request.url.split('/')[3]]
        if (rawHead) request.socket.end(`HTTP/1.1 ${rawHead}\r\n\r\nhi`, 'latin1')
        else if (request.method === 'POST') response.end(await digest(request))
        else if (request.url.endsWith('/quiet')) response.flushHeaders()
        else if (request.url.endsWith('/chunks')) pipeline(['hello ', 'world'], response).catch(() => {})
        else if (request.url.endsWith('/cut')) response.write('half', () => setTimeout(() => response.destroy(), 50))
        else if (request.url.endsWith('/endless')) pipeline(download(), response).catch(() => {})
        else if (request.url.endsWith('/large')) response.end(Buffer.alloc(20_000_000))
        else response.writeHead(request.method === 'PUT' ? 413 : 200).end(NAME)
      }),
    ),
  express() {
    const app = express()
    app.get('/rooms/:room', (_, response) => response.send(NAME))
    app.get('/rooms/:room/endless', (_, response) => pipeline(download(), response).catch(() => {}))
    app.post('/rooms/:room', async (request, response) => response.send(await digest(request)))
    app.put('/rooms/:room', (_, response) => response.status(413).send(NAME))
    return withRooms(createServer(app))
  },
  async fastify() {
    const app = fastify()
    await app.register(websocket)
    app.addContentTypeParser('*', (_request, _body, done) => done(null))
    app.route({ method: 'GET', url: '/rooms/:room', handler: async () => NAME, wsHandler: join })
    app.get('/rooms/:room/endless', (_, reply) => reply.send(download()))
    app.post('/rooms/:room', ({ raw }) => digest(raw))
    app.put('/rooms/:room', (_, reply) => reply.code(413).send(NAME))
    await app.ready()
    return app.server
  },
}

export const local = await frameworks[FRAMEWORK]()
