// The application behind the sample of docs/streams.md, in each framework. Every response names the member that has
// produced it. The process exits when its standard input ends.
import { createHash } from 'node:crypto'
import { openSync, writeSync } from 'node:fs'
import { createServer } from 'node:http'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import websocket from '@fastify/websocket'
import express from 'express'
import fastify from 'fastify'
import { WebSocketServer } from 'ws'

process.stdin
  .on('end', () => process.exit(1))
  .resume()
  .unref()
const { NAME, FRAMEWORK, LEDGER } = process.env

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

function join(socket) {
  socket.on('error', () => {}).on('message', (data) => socket.send(data))
  socket.send(NAME)
}

const withRooms = (server) => {
  new WebSocketServer({ server }).on('connection', join)
  return server
}

const frameworks = {
  http: () =>
    withRooms(
      createServer(async (request, response) => {
        if (request.method === 'POST') response.end(await digest(request))
        else if (request.url.endsWith('/endless')) pipeline(download(), response).catch(() => {})
        else response.end(NAME)
      }),
    ),
  express() {
    const app = express()
    app.get('/rooms/:room', (_, response) => response.send(NAME))
    app.get('/rooms/:room/endless', (_, response) => pipeline(download(), response).catch(() => {}))
    app.post('/rooms/:room', async (request, response) => response.send(await digest(request)))
    return withRooms(createServer(app))
  },
  async fastify() {
    const app = fastify()
    await app.register(websocket)
    app.addContentTypeParser('*', (_request, _body, done) => done(null))
    app.route({ method: 'GET', url: '/rooms/:room', handler: async () => NAME, wsHandler: join })
    app.get('/rooms/:room/endless', (_, reply) => reply.send(download()))
    app.post('/rooms/:room', ({ raw }) => digest(raw))
    await app.ready()
    return app.server
  },
}

export const application = await frameworks[FRAMEWORK]()

/** Writes each numbered request to the ledger before the application gets it, so that a kill cannot lose the line. */
export function recordIn(ring) {
  const ledger = openSync(LEDGER, 'a')
  application.prependListener('request', ({ url, headers: { 'x-id': id } }) => {
    if (id) writeSync(ledger, `${JSON.stringify({ id, member: NAME, isOwner: ring.owns(url.split('/')[2]) })}\n`)
  })
}
