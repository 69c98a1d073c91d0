// Tests the CLI's tables, JSON output and one-sentence errors against a server with canned responses.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { command } from '../src/command.ts'
import { FakeIo } from './fake-io.ts'

interface Answer {
  readonly status?: number
  readonly headers?: Record<string, string>
  readonly body: string
}

let server: Server
let url: string
let answers: Record<string, Answer>
let requests: { method: string; url: string; headers: IncomingMessage['headers']; body: string }[]

beforeAll(async () => {
  // Disable the keep-alive timeout, or a slow test could reuse an idle connection just as the server closes it.
  server = createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    let body = ''
    for await (const chunk of request) body += chunk
    const key = `${request.method} ${request.url}`
    requests.push({ method: request.method!, url: request.url!, headers: request.headers, body })
    const answer = answers[key] ?? {
      status: 404,
      body: JSON.stringify({ title: 'No such thing', detail: `no ${key}` }),
    }
    response.writeHead(answer.status ?? 200, { 'content-type': 'application/json', ...answer.headers })
    response.end(answer.body)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterAll(() => new Promise((resolve) => server.close(resolve)))
beforeEach(() => {
  answers = {}
  requests = []
})

async function run(argv: string[], stdin = '') {
  const io = new FakeIo(stdin)
  const status = await command(argv, io)
  return { status, out: io.out, err: io.err }
}

const members = {
  members: [
    {
      name: 'a',
      addr: '10.0.0.1',
      port: 7946,
      state: 'alive',
      incarnation: 12,
      meta: 'AQ==',
      protocol: 2,
      rttMs: 1.25,
    },
    {
      name: 'b\u001b[31m',
      addr: '2001:db8::1',
      port: 1,
      state: 'suspect',
      incarnation: 3,
      meta: '',
      protocol: 2,
      rttMs: null,
    },
  ],
}

describe('hearsay members', () => {
  it('prints a table with control characters escaped', async () => {
    answers['GET /api/v1/members'] = { body: JSON.stringify(members) }
    expect(await run(['members', '--http', url])).toEqual({
      status: 0,
      err: '',
      out: [
        'NAME         ADDRESS          STATE    INCARNATION  PROTOCOL    RTT  META',
        'a            10.0.0.1:7946    alive             12         2  1.3ms  AQ==',
        'b\\u001b[31m  [2001:db8::1]:1  suspect            3         2      -',
        '',
      ].join('\n'),
    })
  })

  it('prints the API response on one line with --json', async () => {
    answers['GET /api/v1/members'] = { body: JSON.stringify(members) }
    const { out } = await run(['members', '--http', `${url}/`, '--json'])
    expect(out).toBe(`${JSON.stringify(members)}\n`)
  })
})

describe('a table', () => {
  it('keeps its column widths when one name is very long, and shows every row', async () => {
    const keyOf = (key: string) => ({ key, codec: 'c', version: 1, size: 1, deleted: false })
    const keys = [keyOf('k'.repeat(5000)), ...Array.from({ length: 150_000 }, (_, index) => keyOf(`k${index}`))]
    answers['GET /api/v1/kv'] = { body: JSON.stringify({ keys }) }
    const lines = (await run(['kv', 'list', '--http', url])).out.trimEnd().split('\n')
    expect(lines).toHaveLength(150_002)
    expect(Math.max(...[0, 2, 150_001].map((index) => lines[index]!.length))).toBeLessThan(150)
  })
})

describe('colours', () => {
  const coloured = async (stdoutColour: boolean) => {
    answers['GET /api/v1/members'] = { body: JSON.stringify(members) }
    const io = Object.assign(new FakeIo(), { stdoutColour })
    await command(['members', '--http', url], io)
    return io.out
  }

  it('are used on terminals only, and do not change the alignment', async () => {
    const plain = await coloured(false)
    const painted = await coloured(true)
    expect(painted).toContain('\u001b[32malive\u001b[39m')
    expect(painted).toContain('\u001b[33msuspect\u001b[39m')
    // biome-ignore lint/suspicious/noControlCharactersInRegex: that is what colours are made of
    expect(painted.replace(/\u001b\[\d+m/g, '')).toBe(plain)
  })
})

describe('the daemon address', () => {
  it.each(['localhost', '127.0.0.1'])('can be given as %s:PORT, without a scheme', async (host) => {
    answers['GET /api/v1/members'] = { body: JSON.stringify(members) }
    expect(await run(['members', '--http', `${host}:${new URL(url).port}`])).toMatchObject({ status: 0, err: '' })
  })

  it('is chosen by --http before or after the command, or by the environment', async () => {
    answers['GET /api/v1/members'] = { body: JSON.stringify(members) }
    const told = (await run(['members', '--json', '--http', url])).out
    expect((await run(['--http', url, '--json', 'members'])).out).toBe(told)
    const io = Object.assign(new FakeIo(), { environment: { HEARSAY_HTTP: url } })
    expect([await command(['members', '--json'], io), io.out]).toEqual([0, told])
  })
})

describe('hearsay events', () => {
  const b = { name: 'b', addr: '10.0.0.2', port: 7946 }
  const fail = {
    id: 'x-2',
    type: 'fail',
    at: '2026-01-01T00:00:03.000Z',
    member: b,
    evidence: { source: 'suspicion-timeout', accuser: 'a', confirmedBy: ['a', 'c'], suspectedForMs: 3001.2 },
  }
  const join = { ...fail, id: 'x-1', type: 'join', member: { ...b, name: 'c' }, evidence: { source: 'gossip' } }
  const died =
    '2026-01-01T00:00:03.000Z  fail      b  accused by a, confirmed by c, suspected for 3.0 s, suspicion not refuted in time\n'

  it('prints why a member was declared dead', async () => {
    answers['GET /api/v1/overview'] = { body: JSON.stringify({ events: [join, fail] }) }
    expect((await run(['events', 'b', '--http', url])).out).toBe(died)
    expect((await run(['events', '--json', '--http', url])).out).toBe(
      `${JSON.stringify(join)}\n${JSON.stringify(fail)}\n`,
    )
  })

  it('resumes streaming after the last printed event', async () => {
    answers['GET /api/v1/overview'] = { body: JSON.stringify({ events: [join] }) }
    answers['GET /api/v1/events'] = { body: `event: lost\ndata: {}\n\nevent: fail\ndata: ${JSON.stringify(fail)}\n\n` }
    expect((await run(['events', '--follow', '--http', url])).out).toMatch(/ join {6}c .*\n.* fail {6}b /)
    expect(requests.at(-1)!.headers['last-event-id']).toBe('x-1')
  })
})

describe('hearsay lookup', () => {
  const answer = {
    token: 7,
    owner: 'i-1',
    replicas: [
      { id: 'i-1', addr: '10.0.0.1:9095', zone: 'a', state: 'ACTIVE' },
      { id: 'i-2', addr: '10.0.0.2:9095', zone: '', state: 'LEAVING' },
    ],
    maxErrors: 1,
    why: 'the first token after the key is 7, held by i-1',
  }

  it('shows the instances that hold a key, and why', async () => {
    answers['GET /api/v1/rings/a%2Fb/lookup?key=job+42'] = { body: JSON.stringify(answer) }
    expect((await run(['lookup', 'a/b', 'job 42', '--http', url])).out).toBe(
      [
        'INSTANCE  ADDRESS        ZONE  STATE',
        'i-1       10.0.0.1:9095  a     ACTIVE',
        'i-2       10.0.0.2:9095  -     LEAVING',
        '1 of them may fail; the first token after the key is 7, held by i-1',
        '',
      ].join('\n'),
    )
  })

  it('passes its options to the daemon', async () => {
    answers['GET /api/v1/rings/r/lookup?key=x&op=read&rf=2&zone-aware=false'] = { body: JSON.stringify(answer) }
    const flags = ['--op', 'read', '--rf', '2', '--zone-aware', 'false', '--json']
    expect((await run(['lookup', 'r', 'x', ...flags, '--http', url])).out).toBe(`${JSON.stringify(answer)}\n`)
  })
})

describe('hearsay kv', () => {
  it('list prints a table', async () => {
    const keys = [{ key: 'collectors/ring', codec: 'ringDesc', version: 3, size: 1234, deleted: false }]
    answers['GET /api/v1/kv'] = { body: JSON.stringify({ keys }) }
    for (const argv of [['kv', 'list'], ['kv']])
      expect((await run([...argv, '--http', url])).out).toBe(
        'KEY              CODEC     VERSION  SIZE  DELETED\ncollectors/ring  ringDesc        3  1234  no\n',
      )
  })

  it('get percent-encodes the key and prints the value as JSON', async () => {
    answers['GET /api/v1/kv/a%2Fb%20c'] = { body: '{"x":1}' }
    expect((await run(['kv', 'get', 'a/b c', '--http', url])).out).toBe('{\n  "x": 1\n}\n')
    expect((await run(['kv', 'get', 'a/b c', '--http', url, '--json'])).out).toBe('{"x":1}\n')
  })

  it('get packs long number arrays into few lines of valid JSON', async () => {
    const value = {
      tokens: Array.from({ length: 50 }, (_, index) => index * 1_000_003),
      none: [],
      empty: {},
      deep: [{ a: [1, 'x'] }],
    }
    answers['GET /api/v1/kv/k'] = { body: JSON.stringify(value) }
    const { out } = await run(['kv', 'get', 'k', '--http', url])
    expect(JSON.parse(out)).toEqual(value)
    expect(out.split('\n').length).toBeLessThan(20)
    expect(out).toContain('"a": [1, "x"]')
  })

  it.each([
    [['members', '--url', 'x'], "unknown option '--url'"],
    [['kv', 'get'], "missing required argument 'key'"],
  ])('%j reports a usage error that mentions --help', async (argv, problem) => {
    expect(await run(argv)).toEqual({ status: 2, out: '', err: `hearsay: ${problem}\nrun with --help for usage\n` })
  })

  it('get reports an unknown key and exits with status 3', async () => {
    expect(await run(['kv', 'get', 'x', '--http', url])).toEqual({
      status: 3,
      out: '',
      err: 'hearsay: no GET /api/v1/kv/x\n',
    })
  })

  it('put sends the value, its codec and the token', async () => {
    const scratch = mkdtempSync(join(tmpdir(), 'hearsay-'))
    const token = join(scratch, 'token')
    writeFileSync(token, 's3cret\n')
    answers['PUT /api/v1/kv/k?codec=ringDesc'] = { headers: { etag: '"b-1"' }, body: '{"version":1,"changed":true}' }
    const { out } = await run([
      'kv',
      'put',
      'k',
      '{"a":1}',
      '--codec',
      'ringDesc',
      '--http',
      url,
      '--token-file',
      token,
    ])
    rmSync(scratch, { recursive: true })
    expect(out).toBe('k: version 1, tag "b-1"\n')
    expect(requests[0]).toMatchObject({ body: '{"a":1}', headers: { authorization: 'Bearer s3cret' } })
    expect(requests[0]!.headers['if-match']).toBeUndefined()
  })

  it('put prints no ETag when the merged value differs from the one sent', async () => {
    answers['PUT /api/v1/kv/k?codec=hearsay.register'] = { body: '{"version":2,"changed":true}' }
    expect((await run(['kv', 'put', 'k', '{}', '--http', url])).out).toBe('k: version 2\n')
  })

  it('put reads standard input, and sends If-Match as a quoted tag', async () => {
    answers['PUT /api/v1/kv/k?codec=hearsay.register'] = { body: '{"version":1,"changed":false}' }
    const { out } = await run(['kv', 'put', 'k', '--if-match', 'b-1', '--http', url], '[1]')
    expect(out).toBe('k: no change, still version 1\n')
    expect(requests[0]).toMatchObject({ body: '{"value":[1]}', headers: { 'if-match': '"b-1"' } })
  })

  it('put exits with status 4 when the value has changed', async () => {
    answers['PUT /api/v1/kv/k?codec=hearsay.register'] = {
      status: 412,
      body: JSON.stringify({ detail: 'it is now "b-2"' }),
    }
    expect(await run(['kv', 'put', 'k', '{}', '--if-match', '"b-1"', '--http', url])).toMatchObject({
      status: 4,
      err: 'hearsay: it is now "b-2"\n',
    })
  })

  it('put sends no request for invalid JSON and exits with status 2', async () => {
    expect((await run(['kv', 'put', 'k', '{', '--http', url])).status).toBe(2)
    expect(requests).toEqual([])
  })

  it('delete prints a confirmation', async () => {
    answers['DELETE /api/v1/kv/k'] = { body: '{}' }
    expect((await run(['kv', 'delete', 'k', '--http', url])).out).toBe('k: deleted\n')
  })

  it('watch prints the data of each event on one line and skips comments', async () => {
    answers['GET /api/v1/kv/k/watch'] = {
      headers: { 'content-type': 'text/event-stream' },
      body: 'retry: 2000\n\n: alive\n\nevent: value\nid: b-1\ndata: {"a":1}\n\nevent: change\ndata: {"a":2}\n\n',
    }
    expect(await run(['kv', 'watch', 'k', '--http', url])).toMatchObject({ out: '{"a":1}\n{"a":2}\n' })
  })

  it('watch reads events whose lines end with CRLF', async () => {
    answers['GET /api/v1/kv/k/watch'] = { body: 'event: value\r\ndata: {"a":1}\r\n\r\n' }
    expect(await run(['kv', 'watch', 'k', '--http', url])).toMatchObject({ out: '{"a":1}\n' })
  })
})

describe('hearsay ring', () => {
  it('without a key lists rings', async () => {
    const rings = [{ key: 'r', instances: 2, tokens: 256, zones: ['', 'a', 'b'] }]
    answers['GET /api/v1/rings'] = { body: JSON.stringify({ rings }) }
    expect((await run(['ring', '--http', url])).out).toBe(
      'RING  INSTANCES  TOKENS  ZONES\nr             2     256  a b\n',
    )
  })

  it('with a key shows its instances', async () => {
    const instance = {
      id: 'i-1',
      addr: '10.0.0.1:9095',
      zone: '',
      state: 'ACTIVE',
      healthy: false,
      timestamp: 1_700_000_000,
      tokens: [1, 2],
      ownership: 1 / 3,
    }
    answers['GET /api/v1/rings/a%2Fb'] = { body: JSON.stringify({ key: 'a/b', instances: [instance] }) }
    expect((await run(['ring', 'a/b', '--http', url])).out).toBe(
      [
        'INSTANCE  ADDRESS        ZONE  STATE   HEALTHY  HEARTBEAT             TOKENS  OWNERSHIP',
        'i-1       10.0.0.1:9095  -     ACTIVE  no       2023-11-14T22:13:20Z       2      33.3%',
        '',
      ].join('\n'),
    )
  })
})

it('shows per-zone ownership for a ring with zones', async () => {
  const instance = { id: 'i-1', addr: 'a:1', state: 'ACTIVE', healthy: true, timestamp: 0, tokens: [1] }
  const instances = ['a', 'b'].map((zone) => ({ ...instance, zone, ownership: 0, zoneOwnership: 1 }))
  answers['GET /api/v1/rings/zones'] = { body: JSON.stringify({ key: 'zones', instances }) }
  expect((await run(['ring', 'zones', '--http', url])).out).toMatch(/OF ITS ZONE\n.* 100%\n.* 100%\n$/)
})

describe('hearsay keygen', () => {
  it.each([
    [[], 32],
    [['--bytes', '16'], 16],
    [['--bytes', '24'], 24],
  ])('%j generates a key of %i bytes', async (options, size) => {
    const { out } = await run(['keygen', ...options])
    expect(Buffer.from(out.trim(), 'base64')).toHaveLength(size)
  })

  it('prints JSON with --json', async () => {
    expect(JSON.parse((await run(['keygen', '--json'])).out)).toEqual({ key: expect.stringMatching(/^.{43}=$/) })
  })

  it('generates a different key each time', async () => {
    expect((await run(['keygen'])).out).not.toBe((await run(['keygen'])).out)
  })
})

describe('a stream', () => {
  it.each([
    ['kv', 'watch', 'k'],
    ['events', '--follow'],
  ])('of %s %s exits with status 1 if the daemon ends it', async (...argv) => {
    answers['GET /api/v1/overview'] = { body: '{"events":[]}' }
    answers['GET /api/v1/events'] = answers['GET /api/v1/kv/k/watch'] = { body: ': alive\n\n' }
    expect(await run([...argv, '--http', url])).toMatchObject({ status: 1, err: expect.stringContaining('closed') })
  })

  it('exits with status 0 on a signal before the daemon has responded', async () => {
    const io = new FakeIo()
    server.once('request', () => io.signals.emit('SIGINT'))
    expect([await command(['kv', 'watch', 'k', '--http', url], io), io.err]).toEqual([0, ''])
  })

  it('warns of events that it has missed', async () => {
    answers['GET /api/v1/overview'] = { body: '{"events":[]}' }
    answers['GET /api/v1/events'] = { body: 'event: lost\ndata: {}\n\n' }
    expect((await run(['events', '--follow', '--http', url])).err).toContain('warning: some events are missing')
  })
})

it.each([
  [['kv', 'delete', 'm', 's3cret'], 'hearsay kv delete [options] <key>. It deletes one whole key'],
  [['kv', 'put', 'k', '1', 's3cret'], 'hearsay kv put [options] <key> [value]'],
  [['kv', 'get', 'k', 's3cret'], 'hearsay kv get [options] <key>'],
  [['kv', 'list', 's3cret'], 'hearsay kv list [options]'],
  [['kv', 'backup', 'file', 's3cret'], 'hearsay kv backup [options] [file]'],
  [['members', 's3cret'], 'hearsay members [options]'],
  [['keys', 'add', 'a', 's3cret'], 'hearsay keys [options] [action] [secret]'],
])('hearsay %j sends no request, and shows the right call', async (argv, call) => {
  const { status, err } = await run([...argv, '--http', url])
  expect([status, err, requests]).toEqual([2, expect.stringContaining(`usage: ${call}`), []])
  expect(err).not.toContain('s3cret')
})

it('hearsay events warns of a member without events', async () => {
  answers['GET /api/v1/overview'] = { body: '{"events":[]}' }
  expect(await run(['events', 'typo', '--http', url])).toMatchObject({
    status: 0,
    err: 'hearsay: warning: the daemon has no past events of typo; hearsay members lists the names\n',
  })
})

it('hearsay run warns that it does not use --http', async () => {
  expect((await run(['run', '-config.check', '--http', url])).err).toContain('warning: --http is ignored')
})

describe('a CLI error', () => {
  it('does not repeat a password or the value of an unknown option', async () => {
    for (const option of [`--http=${url.replace('//', '//user:s3cret@')}`, '--encryption-key=s3cret=']) {
      const { status, err } = await run(['members', '--http', url, option])
      expect([status, err]).toEqual([2, expect.not.stringContaining('s3cret')])
    }
  })

  it('says that a write may have been made if the connection closes after the request', async () => {
    server.once('request', (request) => request.once('end', () => request.socket.destroy()))
    expect(await run(['kv', 'delete', 'k', '--http', url])).toMatchObject({
      status: 1,
      err: expect.stringContaining('the change may have been made'),
    })
  })

  it('follows no redirect, which would carry the token elsewhere', async () => {
    answers['GET /api/v1/members'] = { status: 302, headers: { location: '/other' }, body: '' }
    expect(await run(['members', '--http', url])).toMatchObject({ status: 1, err: expect.stringContaining('302') })
    expect(requests).toHaveLength(1)
  })

  it('reports an incomplete response', async () => {
    answers['PUT /api/v1/kv/k?codec=hearsay.register'] = {
      headers: { 'content-length': '99', connection: 'close' },
      body: '{',
    }
    expect(await run(['kv', 'put', 'k', '1', '--http', url])).toMatchObject({
      status: 1,
      err: expect.stringContaining('its response is incomplete'),
    })
  })

  it('does not confirm a deletion that another kind of server answered', async () => {
    answers['DELETE /api/v1/kv/k'] = { body: '<html>' }
    expect(await run(['kv', 'delete', 'k', '--http', url])).toMatchObject({ status: 1, out: '' })
  })

  it('names the address when no daemon listens there', async () => {
    const closed = createServer()
    await new Promise<void>((resolve) => closed.listen(0, '127.0.0.1', resolve))
    const { port } = closed.address() as AddressInfo
    await new Promise((resolve) => closed.close(resolve))
    const { status, err } = await run(['members', '--http', `http://127.0.0.1:${port}`])
    expect(status).toBe(1)
    expect(err).toBe(
      `hearsay: cannot reach a daemon at http://127.0.0.1:${port} (connection refused); start hearsayd, or pass its address with --http URL\n`,
    )
  })

  it('reports that the server is not hearsayd', async () => {
    answers['GET /api/v1/members'] = { body: '<html>' }
    const { status, err } = await run(['members', '--http', url])
    expect([status, err.split('\n').length]).toEqual([1, 2])
    expect(err).toContain('check that this is the address of hearsayd')
  })

  it('does not mention a key when a server other than hearsayd rejects the request', async () => {
    answers['GET /api/v1/kv/k'] = { status: 404, body: '<html>' }
    const { status, err } = await run(['kv', 'get', 'k', '--http', url])
    expect([status, err]).toEqual([
      1,
      `hearsay: ${url} responded with status 404; check that this is the address of hearsayd\n`,
    ])
  })

  it('shows the message of the daemon with control characters escaped', async () => {
    answers['GET /api/v1/members'] = { status: 421, body: JSON.stringify({ detail: 'no \u001b[2J' }) }
    expect(await run(['members', '--http', url])).toMatchObject({ status: 1, err: 'hearsay: no \\u001b[2J\n' })
  })

  it('explains a rejected request in terms of CLI options', async () => {
    const type = 'urn:hearsay:problem:token-required'
    answers['DELETE /api/v1/kv/k'] = { status: 401, body: JSON.stringify({ type, detail: 'send Authorization' }) }
    expect((await run(['kv', 'delete', 'k', '--http', url])).err).toMatch(/^hearsay: .*--token-file\n$/)
  })

  it('does not reveal a rejected token', async () => {
    const scratch = mkdtempSync(join(tmpdir(), 'hearsay-'))
    const file = join(scratch, 'token')
    const type = 'urn:hearsay:problem:token-required'
    answers['DELETE /api/v1/kv/k'] = { status: 401, body: JSON.stringify({ type, detail: 'send Authorization' }) }
    const failure = async (token: string) => {
      writeFileSync(file, token)
      const { status, err } = await run(['kv', 'delete', 'k', '--http', url, '--token-file', file])
      return [status, err]
    }
    expect(await failure('s3cret')).toEqual([1, 'hearsay: the daemon rejected the token; check --token-file\n'])
    expect(await failure('s3cret\ns3cret')).toEqual([2, expect.stringMatching(/^hearsay: --token-file: (?!.*s3cret)/)])
    rmSync(scratch, { recursive: true })
  })

  it.each([
    [['members', '--http', 'ftp://x'], /--http/],
    [['members', '--http', '8080'], /or HOST:PORT/],
    [['lookup', 'r', 'x', '--op', 'fly'], /write, write-no-extend, read, reporting/],
    [['keys', 'steal'], /add, use or remove/],
    [['members', '--nonsense'], /--nonsense/],
    [['dance'], /dance/],
    [['kv', 'get'], /key/],
    [['kv', 'gte', 'k'], /kv: unknown command gte; use one of list, get, put, delete, watch/],
    [['keygen', '--bytes', '33'], /16, 24, 32/],
    [['members', '--token-file', '/nowhere/at/all'], /--token-file/],
    [['run', '-nonsense'], /-nonsense/],
    [['run', '-memberlist', '.bind-port=0'], /PowerShell.*write --memberlist\.bind-port/],
    [['run', '-server.http-listen-port=8080', '-nonsense'], /-nonsense.*\n-server\.http-listen-port: .*hearsayd/],
  ])('for %j is one line, with exit status 2', async (argv, message) => {
    const { status, err, out } = await run(argv)
    expect([status, out]).toEqual([2, ''])
    expect(err).toMatch(message)
    expect(err).not.toMatch(/\n {4}at /)
  })

  it.each([['--help'], ['kv', '--help'], ['--version']])(
    'is not raised for %s, which prints its output and exits with status 0',
    async (...argv) => {
      const { status, out, err } = await run(argv)
      expect([status, err]).toEqual([0, ''])
      expect(out.length).toBeGreaterThan(5)
    },
  )
})

it('a choice can be written in any letter case', async () => {
  expect(await run(['completion', 'Bash'])).toMatchObject({ status: 0, out: expect.stringContaining('complete ') })
})
