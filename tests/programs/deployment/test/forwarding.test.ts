// Goal: the recipe of docs/streams.md forwards requests and WebSockets, and a cut never looks complete.
// Method: the recipe as printed, in three processes with a key: node:http, Express and Fastify. The tests share them.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { Agent } from 'node:http'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { WebSocket } from 'ws'
import {
  begin,
  call,
  digest,
  ForwardingCluster,
  FRAMEWORKS,
  manualPage,
  type Replica,
  ROOMS,
  recipe,
  statusOf,
} from '../src/forwarding-cluster.ts'
import { soon } from '../src/recipe-cluster.ts'

const cluster = new ForwardingCluster()
const body = randomBytes(1_000_000)
const POST = { method: 'POST', headers: { 'content-type': 'application/octet-stream' } }

beforeAll(() => cluster.open(), 60_000)
afterAll(() => cluster.close())
afterEach(() => cluster.idle())

async function enter({ port }: Replica, room: string) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/rooms/${room}`)
  const closed = new Promise((resolve) => socket.on('close', resolve))
  return { socket, closed, owner: String((await once(socket, 'message'))[0]) }
}

/** Starts an upload, and resolves when the owner's application is reading it. */
async function halfUpload(edge: Replica, owner: Replica, room: string, agent: Agent | false = false) {
  const { started } = await statusOf(owner)
  const { sent, response, result } = begin(edge, room, { ...POST, agent })
  const outcome = result().catch(({ code }) => code)
  sent.write(body.subarray(0, 1000))
  await soon(async () => expect(await statusOf(owner)).toMatchObject({ started: started + 1 }))
  return { sent, response, outcome, finish: () => sent.end(body.subarray(1000)) }
}

/** Sends text on a new connection. */
function send({ port }: Replica, head: string): Socket {
  const socket = connect(port, '127.0.0.1').setEncoding('latin1')
  onTestFinished(() => void socket.destroy())
  socket.write(head, 'latin1')
  return socket
}

it('shuts down like the Express sample', () => {
  expect(manualPage('frameworks.md')).toContain(/^const drain = .*/ms.exec(recipe)![0])
})

it("sends each request of a kept connection to its own room's owner", async () => {
  const [edge] = cluster.replicas as [Replica]
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  onTestFinished(() => agent.destroy())
  const requests = ROOMS.map((room) => begin(edge, room, { agent }))
  for (const { sent } of requests) sent.end()
  const { owners } = await statusOf(edge)
  expect(await Promise.all(requests.map(({ result }) => result()))).toEqual(owners.map((name) => `200 ${name}`))
  expect(new Set(requests.map(({ sent }) => sent.socket)).size).toBe(1)
  await cluster.idle()
})

it.each([
  ['a Trailer header without a chunked body', 'GET /rooms/a HTTP/1.1\r\nTrailer: x', 200],
  ['an expectation', 'GET /rooms/a HTTP/1.1\r\nExpect: 100-continue', 100],
  ['a header that is not ASCII', 'GET /rooms/a HTTP/1.1\r\nCookie: \xff', 200],
  ['a tab in the path', 'GET /rooms/a\tb HTTP/1.1', 400],
  ['an upgrade that the application refuses', 'GET /rooms/a HTTP/1.1\r\nConnection: upgrade\r\nUpgrade: other', 400],
])('answers a request with %s', async (_, head, status) => {
  const socket = connect(cluster.replicas[0]!.port, '127.0.0.1')
  socket.write(`${head}\r\nHost: test\r\nConnection: close\r\n\r\n`, 'latin1')
  expect(await text(socket)).toMatch(`HTTP/1.1 ${status} `)
})

it.each([
  ['latin1', 'attachment; filename="r\xe9sum\xe9"'],
  ['utf8', 'attachment; filename="\xe2\x82\xac"'],
  ['trailer', undefined],
])('forwards the unusual response "%s" with the same bytes', async (name, disposition) => {
  const { edge, room } = await cluster.roles('http')
  const { sent, response, result } = begin(edge, `${room}/${name}`)
  sent.end()
  expect([await result(), (await response).headers['content-disposition']]).toEqual(['200 hi', disposition])
})

it.each(['status', 'malformed'])('fails only the request that gets the invalid response "%s"', async (name) => {
  const { owner, edge, room } = await cluster.roles('http')
  await expect(call(edge, `${room}/${name}`)).rejects.toMatchObject({ code: 'ECONNRESET' })
  expect(await call(edge, room)).toBe(`200 ${owner.name}`)
})

it('opens an event stream that has no event yet', async () => {
  const { edge, room } = await cluster.roles('http')
  const socket = send(edge, `GET /rooms/${room}/quiet HTTP/1.1\r\nHost: test\r\n\r\n`)
  expect((await once(socket, 'data'))[0]).toMatch('HTTP/1.1 200 ')
  socket.destroy()
})

it('forwards the headers of an upload before its body', async () => {
  const { edge, room } = await cluster.roles('http')
  const socket = send(edge, `PUT /rooms/${room} HTTP/1.1\r\nHost: test\r\nContent-Length: 10\r\n\r\n`)
  expect((await once(socket, 'data'))[0]).toMatch('HTTP/1.1 413 ')
})

it('sends an HTTP/1.0 client a body without chunks, and a reset if it is cut', async () => {
  const { edge, room } = await cluster.roles('http')
  expect(await text(send(edge, `GET /rooms/${room}/chunks HTTP/1.0\r\n\r\n`))).toMatch(/\r\n\r\nhello world$/)
  const cut = text(send(edge, `GET /rooms/${room}/cut HTTP/1.0\r\n\r\n`))
  await expect(cut).rejects.toMatchObject({ code: 'ECONNRESET' })
})

it('discards the rest of a refused upload, and answers the next request of its connection', async () => {
  const { edge, room } = await cluster.roles('http')
  const socket = send(edge, `PUT /rooms/${room} HTTP/1.1\r\nHost: test\r\nContent-Length: 20000000\r\n\r\n`)
  socket.write(Buffer.alloc(20_000_000))
  socket.write(`GET /rooms/${room} HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n`)
  expect((await text(socket)).match(/HTTP\/1.1 \d+/g)).toEqual(['HTTP/1.1 413', 'HTTP/1.1 200'])
})

it('releases the streams of a client that disappears with pipelined requests', async () => {
  const { edge, room } = await cluster.roles('http')
  const socket = send(edge, `GET /rooms/${room}/quiet HTTP/1.1\r\nHost: test\r\n\r\n`.repeat(3))
  await once(socket, 'data')
  socket.destroy()
  await expect(cluster.idle()).resolves.toBeUndefined()
})

it('releases the stream of a WebSocket client with a backlog that ends, and then disappears', async () => {
  const { edge, room } = await cluster.roles('http')
  const key = `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${randomBytes(16).toString('base64')}`
  const fields = `Host: test\r\nConnection: upgrade\r\nUpgrade: websocket\r\n${key}`
  const socket = send(edge, `GET /rooms/${room}/backlog HTTP/1.1\r\n${fields}\r\n\r\n`)
  await once(socket, 'readable')
  expect(socket.read(12)).toBe('HTTP/1.1 101')
  await sleep(200)
  socket.end()
  await sleep(100)
  socket.destroy()
  await cluster.idle()
})

it.each(['close', 'keep-alive'])('delivers all of a download to a slow client that asks for %s', async (connection) => {
  const { edge, room } = await cluster.roles('http')
  const { sent, response } = begin(edge, `${room}/large`, { headers: { connection } })
  sent.end()
  let bytes = 0
  for await (const chunk of await response) {
    bytes += chunk.length
    await sleep(1)
  }
  expect(bytes).toBe(20_000_000)
})

// `pipeline` throws if a destination has already closed.
it.each([
  ['request', ''],
  ['WebSocket', 'Connection: upgrade\r\nUpgrade: websocket\r\n'],
])('survives a client that resets its %s while the stream is being opened', async (_, fields) => {
  const { owner, edge, room } = await cluster.roles('http')
  owner.child.kill('SIGSTOP')
  try {
    const socket = connect(edge.port, '127.0.0.1')
    socket.write(`GET /rooms/${room} HTTP/1.1\r\nHost: test\r\n${fields}\r\n`)
    await sleep(100)
    await once(socket.resetAndDestroy(), 'close')
    await statusOf(edge)
  } finally {
    owner.child.kill('SIGCONT')
  }
  expect(await call(edge, room)).toBe(`200 ${owner.name}`)
})

describe.each(FRAMEWORKS)('an owner with %s', (framework) => {
  it('receives uploads and WebSockets through every member', async () => {
    const { owner, room } = await cluster.roles(framework)
    for (const edge of cluster.replicas) {
      expect(await call(edge, room, POST, body)).toBe(`200 ${owner.name} ${digest(body)}`)
      const client = await enter(edge, room)
      client.socket.send(body)
      const [echo] = await once(client.socket, 'message')
      client.socket.close(1000)
      expect([client.owner, digest(echo), await client.closed]).toEqual([owner.name, digest(body), 1000])
    }
  })

  it('sees an aborted upload fail', async () => {
    const { owner, edge, room } = await cluster.roles(framework)
    const { aborted } = await statusOf(owner)
    const { sent } = await halfUpload(edge, owner, room)
    sent.destroy()
    await soon(async () => expect(await statusOf(owner)).toMatchObject({ aborted: aborted + 1 }))
  })

  it('can refuse an upload before its end', async () => {
    const { owner, edge, room } = await cluster.roles(framework)
    const { sent, result } = begin(edge, room, {
      method: 'PUT',
      headers: { ...POST.headers, connection: 'keep-alive' },
    })
    sent.write(body)
    expect(await result()).toBe(`413 ${owner.name}`)
    await cluster.idle()
    sent.destroy()
  })

  it('is held back by a client that does not read', async () => {
    const { owner, edge, room } = await cluster.roles(framework)
    const { sent, response } = begin(edge, `${room}/endless`)
    sent.end()
    await response
    await soon(async () => {
      const { produced } = await statusOf(owner)
      await sleep(200)
      expect(await statusOf(owner)).toMatchObject({ produced })
    })
    sent.destroy()
  })
})

it('finishes an upload on an owner that is leaving, and moves its WebSockets at once', async () => {
  const { owner, edge, room } = await cluster.roles('fastify')
  const [client, upload] = [await enter(edge, room), await halfUpload(edge, owner, room)]
  const stopped = cluster.stop(owner, 'SIGTERM')
  await client.closed
  const again = await enter(edge, room)
  again.socket.close()
  expect(again.owner).not.toBe(owner.name)
  upload.finish()
  expect(await upload.outcome).toBe(`200 ${owner.name} ${digest(body)}`)
  await Promise.all([stopped, cluster.start('fastify')])
  await cluster.settled()
  expect(cluster.warnings).toBe('')
})

it('closes each busy connection after a complete response when it stops', async () => {
  const { owner, edge, room } = await cluster.roles('http')
  const agent = new Agent({ keepAlive: true })
  onTestFinished(() => agent.destroy())
  const running = await halfUpload(edge, owner, room, agent)
  // This response has promised to keep its connection, so the next one has to close it.
  const begun = begin(edge, `${room}/large`, { agent })
  begun.sent.end()
  await begun.response

  const stopped = cluster.stop(edge, 'SIGTERM')
  await soon(() => expect(call(edge, room)).rejects.toMatchObject({ code: 'ECONNREFUSED' }))
  await begun.result()
  const next = await halfUpload(edge, owner, room, agent)
  for (const { finish, outcome, response } of [running, next]) {
    finish()
    expect([await outcome, (await response).headers.connection]).toEqual([`200 ${owner.name} ${digest(body)}`, 'close'])
  }
  await Promise.all([stopped, cluster.start(edge.framework)])
  await cluster.settled()
})

it('fails only what was in flight on a member that is killed', async () => {
  const { owner, edge, third, room } = await cluster.roles('express')
  const otherRoom = await cluster.roomOf(third)
  const [lost, kept] = [await halfUpload(edge, owner, room), await halfUpload(edge, third, otherRoom)]
  const [closed, open] = [await enter(edge, room), await enter(edge, otherRoom)]
  const { aborted } = await statusOf(third)
  await halfUpload(owner, third, otherRoom)
  const download = begin(edge, `${room}/endless`)
  download.sent.end()
  const response = await download.response

  await cluster.stop(owner, 'SIGKILL')
  const later = Promise.all(ROOMS.map((each) => call(edge, each, POST, body.subarray(0, 10))))
  await expect(finished(response.resume())).rejects.toMatchObject({ code: 'ECONNRESET' })
  expect([await lost.outcome, await closed.closed]).toEqual(['ECONNRESET', 1006])
  expect(await later).toEqual(ROOMS.map(() => expect.stringMatching(`^200 \\S+ ${digest(body.subarray(0, 10))}$`)))
  kept.finish()
  expect([await kept.outcome, open.socket.readyState]).toEqual([`200 ${third.name} ${digest(body)}`, WebSocket.OPEN])
  expect(await statusOf(third)).toMatchObject({ aborted: aborted + 1 })
  open.socket.close()
})
