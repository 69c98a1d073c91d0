// Sends raw malformed requests to a real server, and checks that it rejects them with JSON problems and keeps serving.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createAdmin } from '../src/admin.ts'
import { requestListener } from '../src/node.ts'
import { FakeNode, halves } from './fake-node.ts'

const node = new FakeNode()
const server = createServer(requestListener(createAdmin(node, { authorize: () => true, allowedHosts: ['ok.example'] })))
beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
})
afterAll(() => {
  server.closeAllConnections()
  server.close()
})

/** Sends a raw request. Resolves with the response's status, headers and body. */
async function send(request: string | Buffer): Promise<{ status: number; head: string; body: string }> {
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  socket.write(request)
  let text = ''
  for await (const chunk of socket) text += chunk
  const [head = '', body = ''] = text.split(/\r\n\r\n([\s\S]*)/)
  return { status: Number(head.split(' ')[1]), head, body }
}

const get = (target: string, host: string, ...headers: string[]) =>
  send([`GET ${target} HTTP/1.1`, `Host: ${host}`, 'Connection: close', ...headers, '', ''].join('\r\n'))

const expectProblem = ({ head, body }: { head: string; body: string }, status: number, kind: string) => {
  expect([Number(head.split(' ')[1]), /content-type: ([^\r]*)/i.exec(head)?.[1]]).toEqual([
    status,
    'application/problem+json',
  ])
  expect(JSON.parse(body.slice(body.indexOf('{'), body.lastIndexOf('}') + 1))).toMatchObject({
    type: `urn:hearsay:problem:${kind}`,
    status,
  })
}

describe('a Host header', () => {
  it.each(['127.0.0.1', '[::1]:8080', '[fe80::1]', 'localhost.', 'OK.Example:65535', '127.1'])(
    'such as %s is accepted',
    async (host) => expect((await get('/api/v1/members', host)).status).toBe(200),
  )

  it.each(['evil.example', 'ok.example.evil', 'localhost.evil.example', 'xn--80ak6aa92e.com', '127.0.0.1.nip.io'])(
    'such as %s is rejected',
    async (host) => expectProblem(await get('/api/v1/members', host), 421, 'host-refused'),
  )

  it.each([
    'a b',
    'user@localhost',
    '[::1',
    'localhost:99999',
    'localhost/path',
    'localhost#x',
    '0x7f.1:80',
    '',
    '%00',
  ])('that is invalid, such as "%s", is refused', async (host) => {
    const answer = await get('/api/v1/members', host)
    expect([400, 421]).toContain(answer.status)
    expectProblem(answer, answer.status, answer.status === 400 ? 'request-malformed' : 'host-refused')
  })

  it('may be missing in HTTP/1.0, which load balancers use, but not in HTTP/1.1', async () => {
    for (const path of ['/ready', '/api/v1/members'])
      expect((await send(`GET ${path} HTTP/1.0\r\n\r\n`)).status).toBe(200)
    expect((await send('GET /ready HTTP/1.1\r\nConnection: close\r\n\r\n')).status).toBe(400)
  })

  it('is read from the header, not from an absolute target', async () => {
    expectProblem(await get('http://localhost/api/v1/members', 'evil.example'), 421, 'host-refused')
  })
})

describe('a path', () => {
  it.each(['/api/v1/kv/%', '/api/v1/kv/%zz', '/api/v1/kv/%c3%28', '/api/v1/kv/%ff/watch', '/rings/%e0%80%80'])(
    'with bad percent-encoding, %s, is refused',
    async (path) => expectProblem(await get(path, 'localhost'), 400, 'path-malformed'),
  )

  it.each([
    '//evil.example/x',
    '/api/v1/kv/../../../etc/passwd',
    '/api/v1/kv/a%2F..%2Fb',
    '/API/V1/MEMBERS',
    '/?x=%',
    '/api/v1/rings/%00',
  ])('with no matching resource, %s, gets 200 or a 404 problem', async (path) => {
    const { status, head } = await get(path, 'localhost')
    expect([200, 404]).toContain(status)
    if (status === 404) expect(head).toMatch(/application\/problem\+json/i)
  })

  it('with an encoded dot segment is refused', async () =>
    expectProblem(await get('/%2e%2e/x', 'localhost'), 400, 'request-malformed'))

  it('of 8,000 characters gets a response', async () => {
    expectProblem(await get(`/api/v1/kv/${'a'.repeat(8000)}`, 'localhost'), 404, 'key-unknown')
  })
})

describe('a body', () => {
  const put = (headers: string[], body: string | Buffer) =>
    send(
      Buffer.concat([
        Buffer.from(
          [
            'PUT /api/v1/kv/ring?codec=ringDesc HTTP/1.1',
            'Host: localhost',
            'Connection: close',
            ...headers,
            '',
            '',
          ].join('\r\n'),
        ),
        Buffer.from(body),
      ]),
    )
  const sized = (body: string | Buffer) => put([`Content-Length: ${Buffer.byteLength(body)}`], body)

  it('over 1 MiB is rejected, with or without Content-Length', async () => {
    const megabytes = Buffer.alloc(1024 * 1024 + 1, ' ')
    expectProblem(await sized(megabytes), 413, 'body-too-large')
    const chunk = Buffer.concat([
      Buffer.from(`${megabytes.length.toString(16)}\r\n`),
      megabytes,
      Buffer.from('\r\n0\r\n\r\n'),
    ])
    expectProblem(await put(['Transfer-Encoding: chunked'], chunk), 413, 'body-too-large')
  })

  it('of exactly 1 MiB is read', async () => {
    const json = JSON.stringify(halves())
    expect((await sized(json.padEnd(1024 * 1024))).status).toBe(201)
  })

  it.each([
    ['', 'json-malformed'],
    ['{"ingesters":', 'json-malformed'],
    ['\ufeff{}', 'value-invalid'],
    [Buffer.from([0x22, 0xff, 0x22]), 'json-malformed'],
    ['null', 'value-invalid'],
    ['{"ingesters":{"__proto__":{"timestamp":1,"tokens":"x"}}}', 'value-invalid'],
    ['['.repeat(100_000), 'json-malformed'],
    [`${'['.repeat(50_000)}${']'.repeat(50_000)}`, 'value-invalid'],
  ])('that is not a valid value (%#) is rejected', async (body, kind) => expectProblem(await sized(body), 400, kind))
})

it('duplicate or spoofed Origin headers do not grant write access', async () => {
  const change = (...headers: string[]) =>
    send(['DELETE /api/v1/kv/ring HTTP/1.1', 'Host: localhost', 'Connection: close', ...headers, '', ''].join('\r\n'))
  expectProblem(await change('Origin: http://localhost', 'Origin: http://evil.example'), 403, 'origin-refused')
  expectProblem(await change('Origin: null'), 403, 'origin-refused')
})
