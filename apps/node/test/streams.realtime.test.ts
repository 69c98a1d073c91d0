// Goal: streams work over every transport, and an encrypted cluster sends none of their content as plain text.
// Method: members on loopback or a memory network. A TCP proxy in front of each member records its connections.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import * as http from 'node:http'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { defineStream, memoryNetwork, type NodeOptions } from '../src/index.ts'
import { soon, start } from './nodes.ts'

const echo = defineStream('echo-definition')
const KEY = { encryptionKeys: randomBytes(32).toString('base64') }
// The default timing, so that no member is declared dead on a busy machine.
const LOOPBACK = { bindAddress: '127.0.0.1', bindPort: 0, tuning: {} }

const ca = await authority('members')
const tls = { ...(await ca.issue({ name: 'member' })), ca: ca.cert }

describe.each<[string, () => NodeOptions]>([
  ['UDP and TCP', () => LOOPBACK],
  ['UDP and TCP with a key and a label', () => ({ ...LOOPBACK, ...KEY, label: 'prod' })],
  ["dskit's transport with a key", () => ({ ...LOOPBACK, ...KEY, transport: 'tcp' })],
  ["dskit's transport with TLS", () => ({ ...LOOPBACK, transport: 'tcp', tls })],
  ['a memory network with a key', () => ({ ...KEY, transport: memoryNetwork(), tuning: {} })],
])('a stream over %s', (_, optionsOf) => {
  async function pair() {
    const options = optionsOf()
    const a = await start({ name: 'a', ...options })
    const b = await start({ name: 'b', ...options, join: [a.address] })
    const accepted = new Promise<Duplex>((resolve) => a.stream(echo).handle(resolve))
    const near = await b.stream(echo).open('a')
    const released = () =>
      soon(() => expect([a, b].map((node) => node.metrics().messaging.openStreams)).toEqual([0, 0]))
    return { a, near, far: await accepted, released }
  }

  it('carries more than its window in both directions at once, and closes each separately', async () => {
    const { near, far, released } = await pair()
    const bytes = randomBytes(10_000_000)
    far.on('end', () => far.end('!')).pipe(far, { end: false })
    const [echoed] = await Promise.all([buffer(near), pipeline([bytes], near)])
    expect(echoed.equals(Buffer.concat([bytes, Buffer.from('!')]))).toBe(true)
    await released()
  })

  it('delivers a complete reply whose sender is destroyed right after it', async () => {
    const { near, far, released } = await pair()
    const bytes = randomBytes(1_000_000)
    far.end(bytes, () => far.destroy())
    expect((await buffer(near)).equals(bytes)).toBe(true)
    await released()
  })

  it('fails when the other member closes', async () => {
    const { a, near, far } = await pair()
    far.write('a part')
    await once(near, 'readable')
    await a.close()
    await expect(text(near)).rejects.toMatchObject({ code: 'CONNECTION_LOST' })
  })
})

it('carries node:http under a keep-alive Agent, with the timeouts of both sides', async () => {
  const node = await start({ transport: memoryNetwork() })
  const server = http.createServer((req, res) => {
    req.socket.setNoDelay(true).setKeepAlive(true)
    if (req.url === '/slow') res.setTimeout(1, () => res.end('timed out'))
    else if (req.url !== '/silent') res.end('hello')
  })
  let streams = 0
  node.stream(echo).handle((duplex) => {
    streams++
    server.emit('connection', duplex)
  })
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 })
  agent.createConnection = (_, done) => {
    const opening = node.stream(echo).open(node.name)
    void opening.then((duplex) => done!(null, duplex))
    return undefined
  }
  const get = async (path: string) => text((await once(http.get({ agent, path }), 'response'))[0])
  expect([await get('/'), await get('/slow'), await get('/'), streams]).toEqual(['hello', 'timed out', 'hello', 1])
  const silent = http.get({ agent, path: '/silent' }).on('error', () => {})
  silent.setNoDelay(true)
  silent.setSocketKeepAlive(true)
  await once(silent.setTimeout(1), 'timeout')
  agent.destroy()
  await soon(() => expect(node.metrics().messaging.openStreams).toBe(0))
})

/** One direction of a connection. */
interface Recording {
  readonly chunks: Buffer[]
  /** Whether its sender has closed the connection first. It is set when the sender has closed it. */
  closedFirst?: boolean
}

/** Starts a member that advertises a proxy's port. The proxy adds each direction of a connection to `recordings`. */
async function startBehindProxy(options: NodeOptions, recordings: Recording[], hangsUp = () => false) {
  const { first: bindPort } = await freeRange(1)
  const relay = (from: Socket, to: Socket): void => {
    const recording: Recording = { chunks: [] }
    recordings.push(recording)
    from.on('data', (chunk: Buffer) => recording.chunks.push(chunk)).on('error', () => to.destroy())
    from.on('end', () => (recording.closedFirst = !to.readableEnded))
    from.pipe(to)
  }
  const server = createServer({ allowHalfOpen: true }, (client) => {
    if (hangsUp()) return void client.destroy()
    const member = connect({ host: '127.0.0.1', port: bindPort, allowHalfOpen: true })
    relay(client, member)
    relay(member, client)
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const advertisePort = (server.address() as AddressInfo).port
  return start({ ...options, bindPort, advertiseAddress: '127.0.0.1', advertisePort })
}

const SECRETS = [echo.name, 'secret-key', 'secret-header', 'secret-upload', 'secret-reply', 'secret-reason']

it.each<[string, NodeOptions, string[]]>([
  ['all of a stream without a key', {}, SECRETS],
  ['nothing of a stream with a key', KEY, []],
  ['nothing of a stream with TLS', { tls }, []],
])('the wire shows %s', async (_, encryption, visible) => {
  const options = { ...LOOPBACK, ...encryption, transport: 'tcp' } as const
  const recordings: Recording[] = []
  const owner = await startBehindProxy(options, recordings)
  owner.stream(echo).handle(async (duplex) => {
    await text(duplex)
    duplex.write('secret-reply')
    throw Object.assign(new Error('secret-reason'), { code: 'REFUSED' })
  })
  await owner.ring('files').join()
  const opener = await startBehindProxy({ ...options, join: [owner.address] }, recordings)
  const headers = { token: 'secret-header' }
  const duplex = await opener.ring('files').stream(echo).open('secret-key', { headers })
  await expect(text(duplex.end('secret-upload'))).rejects.toThrow('secret-reason')
  const recorded = Buffer.concat(recordings.flatMap(({ chunks }) => chunks))
  expect(SECRETS.filter((secret) => recorded.includes(secret))).toEqual(visible)
})

it.each(['ends', 'is destroyed'])('leaves no port of the opener in TIME_WAIT when a stream %s', async (how) => {
  const options = { ...LOOPBACK, transport: 'tcp' } as const
  const recordings: Recording[] = []
  const acceptor = await startBehindProxy(options, recordings)
  acceptor.stream(echo).handle((duplex) => void duplex.pipe(duplex))
  const opener = await start({ ...options, join: [acceptor.address] })
  const duplex = await opener.stream(echo).open(acceptor.name)
  duplex.write('marker')
  await once(duplex, 'data')
  if (how === 'ends') duplex.end()
  else duplex.destroy()
  const [ofOpener, ofAcceptor] = recordings.filter(({ chunks }) => Buffer.concat(chunks).includes('marker'))
  await soon(() => expect([ofOpener, ofAcceptor].map((each) => each?.closedFirst)).not.toContain(undefined))
  expect([ofOpener!.closedFirst, ofAcceptor!.closedFirst]).toEqual([false, true])
})

it.each([
  ['a key', KEY],
  ['TLS', { tls }],
])('dials again while a member with %s hangs up, as it does without file descriptors', async (_, encryption) => {
  const options = { ...LOOPBACK, ...encryption, transport: 'tcp' } as const
  let hangUps = 0
  const acceptor = await startBehindProxy(options, [], () => hangUps-- > 0)
  acceptor.stream(echo).handle((duplex) => duplex.end('hello'))
  const opener = await start({ ...options, join: [acceptor.address] })
  const open = (timeoutMs?: number) => opener.stream(echo).open(acceptor.name, { timeoutMs })
  hangUps = 3
  expect(await text(await open())).toBe('hello')
  hangUps = Number.POSITIVE_INFINITY
  await soon(() =>
    expect(open(200)).rejects.toMatchObject({ code: 'TIMEOUT', message: expect.stringContaining('file descriptors') }),
  )
  hangUps = 0
})
