// Goal: `drain` fails no request that can finish in time, and ends at its deadline.
import { once } from 'node:events'
import { createServer, type Server, type ServerResponse } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'node:tls'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { expect, it } from 'vitest'
import { drain } from '../src/index.ts'
import { get, listen, Members, RawClient, soon } from './members.ts'

const NEVER_MS = 600_000

function draining(server: Server, timeoutMs = NEVER_MS): () => Promise<void> {
  const stopping = new AbortController()
  const drained = drain(server, { on: stopping.signal, timeoutMs })
  return () => {
    stopping.abort()
    return drained
  }
}

const nextResponse = async (server: Server): Promise<ServerResponse> => (await once(server, 'request'))[1]

it.concurrent('closes each connection after a complete response, and then a quiet one', async () => {
  const server = createServer({ keepAliveTimeout: NEVER_MS })
  const stop = draining(server)
  const port = await listen(server)
  const [quiet, idle] = [new RawClient(port), new RawClient(port, get('/'))]
  ;(await nextResponse(server)).end('first')
  await idle.sees('first')
  const running = new RawClient(port, get('/'))
  const response = await nextResponse(server)

  const drained = stop()
  idle.send(get('/'))
  ;(await nextResponse(server)).end('second')
  expect(await new RawClient(port).closed).toBe('ECONNREFUSED')
  await quiet.closed
  response.end('late')
  expect(await idle.all()).toMatch(/first.*Connection: close.*second$/s)
  expect(await running.all()).toMatch(/Connection: close.*late$/s)
  await drained
})

it.concurrent('delivers a response that has ended to a client that reads it late', async () => {
  const server = createServer((_, response) => response.end(Buffer.alloc(20_000_000)))
  const stop = draining(server)
  const port = await listen(server)
  const [quiet, slow] = [new RawClient(port), new RawClient(port, get('/'))]
  slow.socket.pause()
  await nextResponse(server)
  const drained = stop()
  await quiet.closed
  slow.socket.resume()
  expect((await slow.all()).length).toBeGreaterThan(20_000_000)
  await drained
})

it.concurrent('keeps a WebSocket and an event stream open until the deadline', async () => {
  const server = createServer((_, response) => response.write('event'))
  server.on('upgrade', (_, socket) => socket.write('upgraded'))
  const stop = draining(server, 1200)
  const port = await listen(server)
  const stream = new RawClient(port, get('/'))
  const upgraded = new RawClient(port, get('/', 'Connection: upgrade\r\nUpgrade: other\r\n'))
  await Promise.all([stream.sees('event'), upgraded.sees('upgraded')])
  const first = await Promise.race([stop().then(() => 'deadline'), stream.closed, upgraded.closed])
  await Promise.all([stream.closed, upgraded.closed])
  expect(first).toBe('deadline')
})

it.concurrent('closes a quiet connection of an https server, and lets a request finish', async () => {
  const issuer = await authority('Test')
  const server = createSecureServer(await issuer.issue({ name: 'server' }))
  const stop = draining(server)
  const options = { port: await listen(server), host: '127.0.0.1', ca: issuer.cert }
  const quiet = connect(options).resume()
  await once(server, 'secureConnection')
  const busy = connect(options)
  busy.write(get('/'))
  const response = await nextResponse(server)
  const drained = stop()
  await once(quiet, 'close')
  response.end('late')
  expect((await busy.toArray()).join('')).toMatch(/Connection: close.*late$/s)
  await drained
})

it.concurrent('closes a connection after a forwarded response, and still serves other members', async () => {
  await using members = new Members((name) => createServer((_, response) => response.end(`[${name}]`)))
  const { owner, entry } = await members.pair()
  const [stopOwner, stopEntry] = [draining(owner.server), draining(entry.server)]
  await stopOwner()
  const client = new RawClient(entry.port, get('/rooms/a'))
  await client.sees('[owner]')
  const drained = stopEntry()
  client.send(get('/rooms/a'))
  expect(await client.all()).toMatch(/keep-alive.*\[owner].*Connection: close.*\[owner]$/s)
  await drained
})

it.concurrent('lets a forwarded request finish during the leave, beyond flushTimeoutMs', async () => {
  await using members = new Members(() => createServer())
  const owner = await members.add('owner', { flushTimeoutMs: 50 })
  const entry = await members.add('entry', { joins: false })
  const stop = draining(owner.server)
  const client = new RawClient(entry.port, get('/rooms/a'))
  const response = await nextResponse(owner.server)
  const left = stop().then(() => owner.node.leave())
  await Promise.race([left, sleep(1000)])
  response.end('late')
  await left
  await soon(() => expect(client.received).toMatch(/^HTTP\/1.1 200 .*late$/s))
})

it.concurrent('cuts a forwarded event stream at the deadline', async () => {
  await using members = new Members(() => createServer((_, response) => response.write('event')))
  const owner = await members.add('owner', { flushTimeoutMs: NEVER_MS })
  const entry = await members.add('entry', { joins: false })
  const stop = draining(owner.server, 100)
  const client = new RawClient(entry.port, get('/rooms/a'))
  await client.sees('event')
  await stop().then(() => owner.node.leave())
  expect(await client.closed).toBe('ECONNRESET')
})

it.concurrent("waits for a request on the application's server for a second address", async ({ skip }) => {
  const app = () => {}
  const [server, twin] = [createServer(app), createServer(app)]
  const port = await listen(server)
  await once(twin.listen(port, '127.0.0.2'), 'listening').catch(() => skip('macOS has one loopback address'))
  const stop = draining(server)
  const fetched = fetch(`http://127.0.0.2:${port}`)
  const response = await nextResponse(twin)
  const drained = stop().then(() => response.writableEnded)
  await Promise.race([drained, sleep(200)])
  response.end('late')
  expect([await (await fetched).text(), await drained]).toEqual(['late', true])
})

it.each([undefined, {}, { on: 'SIGTERM' }, { on: [] }, { on: ['SIGKILL'] }])('throws for the options %j', (options) => {
  expect(() => drain(createServer(), options as never)).toThrow(
    expect.objectContaining({ code: 'CONFIG_INVALID', message: expect.stringMatching(/^drain: on /) }),
  )
})
