// Persistent streams between members. Runs complete `Memberlist`s over a memory network on virtual time. A raw stream
// from another transport, with messages built by the codec, acts as a foreign peer.
import type { MemoryNetwork, Transport, TransportStream } from '@hearsay/transport'
import { encodePacket, encodeStreamMessage, Part, type Ping, parseAddress, StreamReader } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import { afterEach, describe, expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import { MAX_UNREAD_CONNECTION_BYTES, type MemberConnection } from '../src/io/connections.ts'
import { faithful } from '../src/types/policy.ts'
import { brisk, World } from './virtual-world.ts'

const text = (words: string): Uint8Array => new TextEncoder().encode(words)
const words = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes)
const hello = text('from a')

/** Makes a member accept every connection, and returns the list that collects them. */
function agreeing(member: Memberlist, answer: Uint8Array | undefined = text('from b')) {
  const opened: MemberConnection[] = []
  member.acceptMembers({ answer: () => answer, opened: (connection) => opened.push(connection) })
  return opened
}

/** Collects a stream's text and records whether it has ended or closed. */
function read(stream: TransportStream) {
  const seen = { text: '', ended: false, closed: false }
  stream.receive({
    onData: (chunk) => {
      seen.text += words(chunk)
    },
    onEnd: () => {
      seen.ended = true
    },
    onClose: () => {
      seen.closed = true
    },
  })
  return seen
}

async function pair(options: Parameters<World['member']>[2] = {}) {
  const world = new World()
  const network = world.network()
  const [a, b] = ['a', 'b'].map((name) => world.member(name, network, options)) as [Memberlist, Memberlist]
  for (const member of [a, b]) await world.finish(member.start())
  await world.finish(b.join([a.address]))
  return { world, network, a, b }
}

const escaped: unknown[] = []
process.on('unhandledRejection', (reason) => escaped.push(reason))
afterEach(() => {
  expect(escaped.splice(0)).toEqual([])
})

describe('a connection', () => {
  it('is open at both ends, each with the name and the hello of the other', async () => {
    const { world, a, b } = await pair()
    const opened = agreeing(b)
    const near = (await world.finish(a.dialMember('b', hello)))!
    const [far] = opened
    expect([near.member, words(near.hello), words(near.ownHello)]).toEqual(['b', 'from b', 'from a'])
    expect([far!.member, words(far!.hello), words(far!.ownHello)]).toEqual(['a', 'from a', 'from b'])
  })

  it('delivers all data after the handshake in order, including data that follows it immediately', async () => {
    const { world, a, b } = await pair()
    const opened: MemberConnection[] = []
    b.acceptMembers({
      answer: () => text('from b'),
      opened: (connection) => {
        opened.push(connection)
        // On the wire, these writes directly follow the ack.
        for (let i = 0; i < 50; i++) connection.stream.write(text(`${i} `))
      },
    })
    const near = (await world.finish(a.dialMember('b', hello)))!
    await world.pass(100)
    const atA = read(near.stream)
    near.stream.write(text('one '))
    const atB = read(opened[0]!.stream)
    near.stream.write(text('two'))
    near.stream.end()
    await world.until(() => atB.ended)
    expect(atB.text).toBe('one two')
    expect(atA.text).toBe(Array.from({ length: 50 }, (_, i) => `${i} `).join(''))
    opened[0]!.stream.end()
    await world.until(() => atA.closed && atB.closed)
  })

  it('stays open beyond the stream timeout, until the member closes', async () => {
    const { world, a, b } = await pair()
    const opened = agreeing(b)
    const near = (await world.finish(a.dialMember('b', hello)))!
    const [atA, atB] = [read(near.stream), read(opened[0]!.stream)]
    await world.pass(10 * brisk.streamTimeoutMs)
    near.stream.write(text('still here'))
    await world.until(() => atB.text === 'still here')
    expect(atA.closed).toBe(false)
    await world.finish(b.close())
    await world.until(() => atA.closed && atB.closed)
  })

  it('buffers a bounded number of bytes while it is not being read', async () => {
    const { world, a, b } = await pair()
    const opened = agreeing(b)
    const near = (await world.finish(a.dialMember('b', hello)))!
    const atA = read(near.stream)
    near.stream.write(new Uint8Array(MAX_UNREAD_CONNECTION_BYTES))
    await world.pass(100)
    expect(atA.closed).toBe(false)
    near.stream.write(Uint8Array.of(1))
    await world.until(() => atA.closed)
    expect(b.metrics().drops).toMatchObject({ 'connection-not-read': 1 })
    const late = read(opened[0]!.stream)
    await world.until(() => late.closed)
    expect(late.text).toBe('')
  })
})

describe('a member that declines persistent connections replies with an ordinary ack', () => {
  it.each<readonly [string, Parameters<World['member']>[2], (b: Memberlist) => unknown]>([
    ['without a handler', {}, () => undefined],
    ['when the handler refuses', {}, (b) => b.acceptMembers({ answer: () => undefined, opened: () => {} })],
    ['with the faithful policy', { policy: { ...faithful } }, agreeing],
  ])('%s', async (_when, options, prepare) => {
    const world = new World()
    const network = world.network()
    const a = world.member('a', network)
    const b = world.member('b', network, options)
    for (const member of [a, b]) await world.finish(member.start())
    await world.finish(b.join([a.address]))
    const opened = prepare(b)
    expect(await world.finish(a.dialMember('b', hello))).toBeUndefined()
    expect(opened ?? []).toEqual([])
    expect(b.metrics().messagesIn).toMatchObject({ 'stream-ping': 1 })
    // A member with the faithful policy never requests a connection.
    const sent = b.metrics().messagesOut['stream-ping']
    agreeing(a)
    if (options?.policy) expect(await world.finish(b.dialMember('a', hello))).toBeUndefined()
    expect(b.metrics().messagesOut['stream-ping']).toBe(sent)
  })
})

describe('dialMember', () => {
  const code = (world: World, promise: Promise<unknown>) =>
    world.finish(
      promise.then(
        () => 'resolved',
        (error: { code?: string }) => error.code,
      ),
    )

  it('rejects with an error code when it cannot connect', async () => {
    const { world, network, a, b } = await pair()
    expect(await code(world, a.dialMember('nobody', hello))).toBe('UNKNOWN_MEMBER')
    expect(await code(world, a.dialMember('a', hello))).toBe('UNKNOWN_MEMBER')
    expect(await code(world, a.dialMember('b', new Uint8Array(0)))).toBe('INVALID_ARGUMENT')
    expect(await code(world, a.dialMember('b', new Uint8Array(65)))).toBe('INVALID_ARGUMENT')
    expect(await code(world, a.dialMember('b', hello, { signal: AbortSignal.abort() }))).toBe('ABORTED')
    network.cut(a.address, b.address, 'both')
    const abort = new AbortController()
    const aborted = code(world, a.dialMember('b', hello, { signal: abort.signal }))
    abort.abort()
    expect(await aborted).toBe('ABORTED')
    expect(await code(world, a.dialMember('b', hello))).toBe('CONNECT_FAILED')
    const closed = code(world, b.dialMember('a', hello))
    await world.finish(b.close())
    expect(await closed).toBe('CLOSED')
    expect(await code(world, b.dialMember('a', hello))).toBe('CLOSED')
  })

  it('rejects when the peer accepts the stream but never responds, or when it is aborted', async () => {
    const { world, network, a } = await pair()
    const silent = network.transport()
    const { advertised } = await silent.listen({
      onPacket: () => {},
      onStream: (stream) => stream.receive({ onData: () => {}, onEnd: () => {}, onClose: () => {} }),
      onDrop: () => {},
    })
    const { ip, port } = parseAddress(advertised)!
    // Any peer can announce a member, so a forged alive message is enough here.
    const alive = {
      type: 'alive',
      incarnation: 1,
      node: 'silent',
      address: ip,
      port,
      versions: defaultVersions,
    } as const
    silent.send(a.address, encodePacket([Part.of(alive)]), 'gossip')
    await world.until(() => a.member('silent') !== undefined)
    const abort = new AbortController()
    const waiting = code(world, a.dialMember('silent', hello))
    const calledOff = a.dialMember('silent', hello, { signal: abort.signal }).catch(({ code }) => code)
    await world.pass(20)
    abort.abort()
    expect(await calledOff).toBe('ABORTED')
    expect(await waiting).toBe('CONNECT_FAILED')
  })

  // See "Packets on a connection" in docs/contributing/wire-formats.md.
  it.each([
    ['streamTimeoutMs', {}, brisk.streamTimeoutMs],
    ['10 s if each packet opens a connection', { carriedPackets: { sent() {}, received() {} } }, 10_000],
  ])('waits in the accept queue of a busy peer for %s', async (_, features, timeoutMs) => {
    const world = new World()
    const network = world.network({ delayMs: 0 })
    const [near, far] = [Object.assign(network.transport(), features), network.transport()]
    let isBusy = false
    const listen: Transport['listen'] = far.listen.bind(far)
    far.listen = (handler) =>
      listen({
        onPacket: (from, bytes) => handler.onPacket(from, bytes),
        onStream: (stream) => (isBusy ? read(stream) : handler.onStream(stream)),
        onDrop: () => {},
      })
    const [a, b] = [world.member('a', network, { transport: near }), world.member('b', network, { transport: far })]
    for (const member of [a, b]) await world.finish(member.start())
    await world.finish(b.join([a.address]))
    isBusy = true
    const startMs = world.now
    expect(await code(world, a.dialMember('b', hello))).toBe('CONNECT_FAILED')
    expect(world.now - startMs).toBeCloseTo(timeoutMs)
  })
})

describe('a ping that requests a persistent connection', () => {
  /** Dials `b` from a separate address. */
  async function ask(world: World, network: MemoryNetwork, b: Memberlist, ping: Partial<Ping>) {
    const transport: Transport = network.transport()
    const { advertised } = await transport.listen({ onPacket: () => {}, onStream: () => {}, onDrop: () => {} })
    const { ip, port } = parseAddress(advertised)!
    const stream = await world.finish(transport.dial(b.address, { timeoutMs: 1000 }))
    const reader = new StreamReader({ role: 'initiator' })
    let closed = false
    stream.receive({
      onData: (chunk) => reader.push(chunk),
      onEnd: () => stream.end(),
      onClose: () => {
        closed = true
      },
    })
    const whole = { type: 'ping', seqNo: 7, node: 'b', sourceAddress: ip, sourcePort: port, sourceNode: 'new' } as const
    stream.write(encodeStreamMessage({ ...whole, connection: hello, ...ping }))
    await world.pass(50)
    const result = reader.next()
    return { answer: result.kind === 'message' ? result.message : undefined, closed }
  }
  const agreed = { answer: { type: 'ack', seqNo: 7, payload: null, connection: text('from b') }, closed: false }
  const ordinary = { answer: { type: 'ack', seqNo: 7, payload: null }, closed: true }

  it('is accepted from an unknown name, since gossip about the member may lag', async () => {
    const { world, network, b } = await pair()
    const opened = agreeing(b)
    expect(await ask(world, network, b, {})).toEqual(agreed)
    expect(opened.map(({ member }) => member)).toEqual(['new'])
  })

  it.each<readonly [string, Partial<Ping>]>([
    ['the name of the recipient', { sourceNode: 'b' }],
    ['no name', { sourceNode: '' }],
    ['a name that is too long', { sourceNode: 'x'.repeat(300) }],
  ])('gets an ordinary ack when it has %s, and is counted', async (_what, ping) => {
    const { world, network, b } = await pair()
    const opened = agreeing(b)
    expect(await ask(world, network, b, ping)).toEqual(ordinary)
    expect(opened).toEqual([])
    expect(b.metrics().drops).toMatchObject({ 'connection-from-stranger': 1 })
  })

  it('gets an error, unlike from a Go member, when its name is listed at another address', async () => {
    const { world, network, b } = await pair()
    const opened = agreeing(b)
    expect(await ask(world, network, b, { sourceNode: 'a' })).toEqual({
      answer: { type: 'error', error: `a is listed at ${b.member('a')!.address}` },
      closed: true,
    })
    expect(opened).toEqual([])
    expect(b.metrics().drops).toMatchObject({ 'connection-from-stranger': 1 })
  })

  it('gets no reply when it is addressed to another member', async () => {
    const { world, network, b } = await pair()
    agreeing(b)
    expect(await ask(world, network, b, { node: 'c' })).toEqual({ answer: undefined, closed: true })
  })

  it('gets an ordinary ack when the handler throws or returns an oversized hello', async () => {
    const { world, network, b } = await pair()
    agreeing(b, new Uint8Array(65))
    expect(await ask(world, network, b, {})).toEqual(ordinary)
    const answer = () => {
      throw new Error('a mistake of the application')
    }
    b.acceptMembers({ answer, opened: () => {} })
    expect(await ask(world, network, b, {})).toEqual(ordinary)
    expect(b.metrics().delegateErrors).toBe(2)
  })
})

describe('a rejection from an async connection handler', () => {
  const reject = () => Promise.reject(new Error('a mistake of the application'))

  it('is counted and leaves the connection open when it comes from `opened`', async () => {
    const { world, a, b } = await pair()
    b.acceptMembers({ answer: () => text('from b'), opened: reject })
    expect(await world.finish(a.dialMember('b', hello))).toBeDefined()
    expect(b.metrics().delegateErrors).toBe(1)
  })

  it('declines the connection when it comes from `answer`', async () => {
    const { world, a, b } = await pair()
    b.acceptMembers({ answer: reject as never, opened: () => {} })
    expect(await world.finish(a.dialMember('b', hello))).toBeUndefined()
    // One error for the rejection, and one because a promise is not a valid hello.
    expect(b.metrics().delegateErrors).toBe(2)
  })
})
