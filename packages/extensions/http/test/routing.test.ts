// Goal: a request is served once, by the owner of its key, whatever its spelling, and a failure is never silent.
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createHttp2Server } from 'node:http2'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { defineStream } from '@hearsay/node'
import { describe, expect, it, vi } from 'vitest'
import { routeToOwner } from '../src/index.ts'
import { urlOf } from '../src/request-url.ts'
import { CLOSE, get, listen, type Member, Members, RawClient, roomOf, soon } from './members.ts'

/** Responds with the member's name and the body. It leaves a path that ends in /held to the test. */
const echo = (name: string): Server =>
  createServer(async (request, response) => {
    if (!request.url!.endsWith('/held')) response.end(`[${name}${await text(request)}]`)
  })

const streamsOf = ({ node }: Member): number => node.metrics().messaging!.openStreams
const call = async ({ port }: Member, path: string, body?: string): Promise<string> =>
  (await fetch(`http://127.0.0.1:${port}${path}`, body === undefined ? {} : { method: 'POST', body })).text()

async function hold(owner: Member, entry: Member, head = get('/rooms/a/held')) {
  const client = new RawClient(entry.port, head)
  const [request, response] = (await once(owner.server, 'request')) as [IncomingMessage, ServerResponse]
  return { client, request, response }
}

describe('the URL for the key', () => {
  const urlFor = (url: string, host = 'test'): URL | undefined =>
    urlOf({ url, method: 'GET', headers: { host }, socket: {} } as IncomingMessage)

  it.each([
    ['a@b.c', 'a%40b.c', '%61%40b%2Ec'],
    ['%c3%a9', '%C3%A9'],
    ['100%', '100%25'],
    ['a%2fb', 'a%2Fb'],
    ["it's", 'it%27s'],
    ['a+b;c', 'a%2Bb%3bc'],
  ])('has one spelling of %s', (...spellings) => {
    const expected = `/rooms/${encodeURIComponent(decodeURIComponent(spellings.at(-1)!))}`
    for (const room of spellings) expect(urlFor(`/rooms/${room}?a=%61@`)?.href).toBe(`http://test${expected}?a=%61@`)
  })

  it.each([
    ['//rooms/a', 'test', 'http://test//rooms/a'],
    ['/rooms/a', 'test/rooms/b?', 'http://invalid/rooms/a'],
    ['/rooms/a', 'test:99999', 'http://invalid/rooms/a'],
    ['HTTP://other:81/rooms/a', 'test', 'http://other:81/rooms/a'],
    ['*', 'test', 'http://test/'],
  ])('keeps the path of %s with the host %s', (target, host, href) => expect(urlFor(target, host)?.href).toBe(href))
})

it('rejects a target that routers read differently, or that is not UTF-8, with 400', async () => {
  await using members = new Members(echo)
  const targets = ['/rooms/a/../b', '/rooms/%2E%2e', '/rooms/a\\b', '/rooms/a#b', 'http:///rooms/a', '/rooms/%ff']
  for (const { port } of Object.values(await members.pair()))
    for (const target of targets) expect(await new RawClient(port, get(target)).all()).toMatch(/^HTTP\/1.1 400 /)
  expect(members.warnings).toEqual([])
})

it('never forwards a request without the header that delimits its body', async () => {
  await using members = new Members(echo)
  const { entry } = await members.pair()
  const head = get('/rooms/a', `${'a: b\r\n'.repeat(1100)}Content-Length: 2\r\n`)
  expect(await new RawClient(entry.port, `${head}hi`).all()).toMatch(/^HTTP\/1.1 431 /)
})

it.each([
  ['throws', () => JSON.parse('{')],
  ['is asynchronous', async () => 'a'],
  ['is asynchronous and rejects', () => Promise.reject(new Error('no key'))],
])('responds with 500 and warns if key %s', async (_, key) => {
  await using members = new Members(echo)
  const { port } = await members.add('only', { key: key as never })
  expect(await new RawClient(port, get('/')).all()).toMatch(/^HTTP\/1.1 500 /)
  expect(members.warnings).toMatchObject([[expect.any(String), { code: 'HEARSAY_HTTP_NOT_ROUTED' }]])
})

it('responds with 503 and warns if no stream to the owner can be opened', async () => {
  await using members = new Members(echo)
  const entry = await members.add('entry', { joins: false })
  const open = vi.spyOn(entry.ring, 'stream').mockReturnValue({ open: () => Promise.reject(new Error('no handler')) })
  expect(await new RawClient(entry.port, get('/rooms/a')).all()).toMatch(/^HTTP\/1.1 503 /)
  expect(members.warnings).toMatchObject([[expect.any(String), { error: 'no handler' }]])
  open.mockRestore()
})

it("sends each request of a connection to its own key's owner, also after an offer of HTTP/2", async () => {
  await using members = new Members(echo)
  const [one, two] = [await members.add('one'), await members.add('two')]
  const client = new RawClient(one.port)
  for (const owner of [two, one, two, two, one]) {
    client.received = ''
    client.send(get(`/rooms/${roomOf(owner)}`, 'Connection: Upgrade\r\nUpgrade: h2c\r\n'))
    await client.sees(']')
    expect(client.received).toContain(`[${owner.name}]`)
  }
})

it("opens no stream for a member's own key, and one for successive clients, each with its own socket", async () => {
  await using members = new Members(echo)
  const { owner, entry } = await members.pair()
  expect([await call(owner, '/rooms/a'), streamsOf(owner)]).toEqual(['[owner]', 0])
  const open = vi.spyOn(entry.ring, 'stream')
  const exchanges = []
  for (const fields of ['', CLOSE, '']) {
    const { client, request, response } = await hold(owner, entry, get('/rooms/a/held', fields))
    exchanges.push({ port: client.socket.localPort, socket: request.socket })
    response.end('done')
    await client.sees('done')
  }
  expect(exchanges.map(({ socket }) => socket.remotePort)).toEqual(exchanges.map(({ port }) => port))
  expect(open).toHaveBeenCalledTimes(1)
})

it('takes a large upload to the new owner if a pooled stream leads to the former one', async () => {
  await using members = new Members(echo)
  const { owner, entry } = await members.pair()
  const next = await members.add('next')
  expect(await call(entry, `/rooms/${roomOf(owner)}`)).toBe('[owner]')
  // The entry's copy of the ring is out of date.
  vi.spyOn(entry.ring, 'owner').mockReturnValueOnce(owner.ring.owner(roomOf(owner)))
  const body = 'abcdefg'.repeat(100_000)
  expect((await call(entry, `/rooms/${roomOf(next)}`, body)) === `[next${body}]`).toBe(true)
})

it.each(['owner', 'entry'] as const)('closes idle streams when the %s leaves, and finishes a request', async (role) => {
  await using members = new Members(echo)
  const pair = await members.pair()
  const { client, response } = await hold(pair.owner, pair.entry)
  await call(pair.entry, '/rooms/a')
  expect(streamsOf(pair.entry)).toBe(2)
  const left = pair[role].node.leave()
  await soon(() => expect(streamsOf(pair.entry)).toBe(1))
  response.end('done')
  await Promise.all([client.sees('done'), left])
  expect(members.warnings).toEqual([])
})

it('responds with 502 if the owner stops before its response, and resets one that has begun', async () => {
  await using members = new Members(echo)
  const { owner, entry } = await members.pair()
  const waiting = await hold(owner, entry)
  const unframed = await hold(owner, entry, 'GET /rooms/a/held HTTP/1.0\r\n\r\n')
  unframed.response.write('half')
  await unframed.client.sees('half')
  await owner.node.close()
  expect([await waiting.client.all(), await unframed.client.closed]).toEqual([
    expect.stringMatching(/^HTTP\/1.1 502 /),
    'ECONNRESET',
  ])
})

it('holds back the owner while the client does not read, and frees the stream when the owner gives up', async () => {
  await using members = new Members(echo)
  const { owner, entry } = await members.pair()
  const { client, response } = await hold(owner, entry)
  client.socket.pause()
  let bytes = 0
  for (let stalledTurns = 0; stalledTurns < 2000 && bytes < 1e8; stalledTurns++) {
    await nextTurn()
    if (response.writableNeedDrain) continue
    response.write(Buffer.alloc(100_000))
    bytes += 100_000
    stalledTurns = 0
  }
  expect(bytes).toBeLessThan(5e7)
  response.destroy()
  await soon(() => expect([streamsOf(owner), streamsOf(entry)]).toEqual([0, 0]))
  client.socket.destroy()
})

it('holds back the client while the application does not read', async () => {
  await using members = new Members(echo)
  const { owner, entry } = await members.pair()
  const { client } = await hold(owner, entry, get('/rooms/a/held', 'Content-Length: 100000000\r\n'))
  let bytes = 0
  for (let stalledTurns = 0; stalledTurns < 2000 && bytes < 1e8; stalledTurns++) {
    await nextTurn()
    if (client.socket.writableNeedDrain) continue
    client.socket.write(Buffer.alloc(100_000))
    bytes += 100_000
    stalledTurns = 0
  }
  expect(bytes).toBeLessThan(5e7)
  client.socket.destroy()
})

it('releases the stream of a client that disappears with pipelined requests', async () => {
  await using members = new Members(echo)
  const { owner, entry } = await members.pair()
  const { client, response } = await hold(owner, entry, get('/rooms/a/held').repeat(3))
  client.socket.resetAndDestroy()
  await once(response, 'close')
  await soon(() => expect([streamsOf(owner), streamsOf(entry)]).toEqual([0, 0]))
  expect(members.warnings).toEqual([])
})

it("lets the owner's application lift the server's timeout for its request", async () => {
  await using members = new Members((name) => echo(name).setTimeout(300))
  const { owner, entry } = await members.pair()
  owner.server.once('request', (request) => request.setTimeout(0))
  const [lifted, usual] = [await hold(owner, entry), await hold(owner, entry)]
  expect(await usual.client.all()).toBe('')
  lifted.response.end('done')
  await lifted.client.sees('done')
})

it.each(['02 00000001 7b', '02 00000002 7b7d', '02 ffffffff', '00 00000001 00', '63 00000000'])(
  'closes a stream with the malformed frame %s, and goes on serving',
  async (hex) => {
    await using members = new Members(echo)
    const { entry } = await members.pair()
    const stream = await entry.node.stream(defineStream('hearsay.http:rooms')).open('owner')
    stream.resume().write(hex.replaceAll(' ', ''), 'hex')
    await new Promise((resolve) => stream.on('close', resolve))
    expect(await call(entry, '/rooms/a')).toBe('[owner]')
  },
)

it('throws for a mistaken call, and leaves the server as it was', async () => {
  await using members = new Members(echo)
  const { node, ring, server } = await members.add('only')
  const options = { node, ring, key: () => 'a' }
  const unrouted = createServer()
  const mistakes: [unknown, unknown, string, RegExp][] = [
    [() => {}, options, 'CONFIG_INVALID', /app\.listen\(\)/],
    [createHttp2Server(), options, 'CONFIG_INVALID', /another protocol/],
    [unrouted, { ring, key: options.key }, 'CONFIG_INVALID', /node/],
    [unrouted, { ...options, ring: 'rooms' }, 'CONFIG_INVALID', /node\.ring\(\)/],
    [server, options, 'CONFIG_INVALID', /routed already/],
    [unrouted, options, 'HANDLER_EXISTS', /rooms/],
  ]
  for (const [target, given, code, message] of mistakes)
    expect(() => routeToOwner(target as never, given as never)).toThrow(
      expect.objectContaining({ code, message: expect.stringMatching(message) }),
    )
  expect(Object.hasOwn(unrouted, 'emit')).toBe(false)
})

describe('a server', () => {
  it('gets no forwarded request before it has listened, when a framework may still lack its hooks', async () => {
    await using members = new Members(echo)
    const owner = await members.add('owner', { listens: false })
    const entry = await members.add('entry', { joins: false })
    const wasListening = once(owner.server, 'request').then(() => owner.server.listening)
    const response = call(entry, '/rooms/a')
    await Promise.race([wasListening, sleep(300)])
    await listen(owner.server)
    expect([await wasListening, await response]).toEqual([true, '[owner]'])
  })

  it('stops reading a client that pipelines requests behind one without a response', async () => {
    await using members = new Members(echo)
    const { owner, entry } = await members.pair()
    const accepted = once(entry.server, 'connection')
    const { client, response } = await hold(owner, entry)
    const [socket] = await accepted
    client.send(`${get('/rooms/a', `X-Padding: ${'x'.repeat(2000)}\r\n`).repeat(200)}${get('/rooms/a', CLOSE)}`)
    await soon(() => expect(socket.isPaused()).toBe(true))
    expect(socket.bytesRead).toBeLessThan(300_000)
    response.end()
    expect((await client.all()).match(/\[owner]/g)).toHaveLength(201)
  })

  it('gets a complete request whose client has closed its side, and then sees the close', async () => {
    const seen: string[] = []
    await using members = new Members(() =>
      createServer(async (request, response) => {
        const closed = once(response, 'close')
        const body = await text(request)
        await closed
        seen.push(body)
      }),
    )
    const { owner, entry } = await members.pair()
    for (const body of ['a', 'b', 'c']) {
      const client = new RawClient(entry.port)
      client.socket.end(`POST /rooms/a HTTP/1.1\r\nHost: test\r\nContent-Length: 1\r\n\r\n${body}`)
      await client.closed
    }
    await soon(() => expect([seen.toSorted(), streamsOf(owner)]).toEqual([['a', 'b', 'c'], 0]))
  })
})
