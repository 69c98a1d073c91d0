// Goal: streams between members behave as `docs/streams.md` says.
// Method: whole nodes and a composed member on virtual time.
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { type Duplex, PassThrough, Readable, Writable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { finished, pipeline } from 'node:stream/promises'
import { MAX_OPEN_STREAMS } from '@hearsay/messaging/src/streams/streams.ts'
import { MAX_SHARED_WINDOW_BYTES, MAX_STREAM_WINDOW_BYTES } from '@hearsay/messaging/src/streams/windows.ts'
import { defineKey, defineRing, defineStream, type NodeOptions, type StreamContext } from '@hearsay/node'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { startComposed } from '@hearsay/test-kit/simulation/composed.ts'
import { describe, expect, it } from 'vitest'

const upload = defineStream('upload')
const KEY = { encryptionKeys: Buffer.alloc(32, 7).toString('base64') }
const DISCARDED = 'HEARSAY_STREAM_DATA_DISCARDED'
const digest = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')
const discard = () => new Writable({ write: (_chunk, _encoding, done) => done() })
const outcomeOf = (work: Promise<unknown>) =>
  work.then(
    () => 'complete',
    ({ code }) => code,
  )

async function pair(options: NodeOptions = KEY) {
  const cluster = new Cluster()
  const a = await cluster.start('a', undefined, options)
  const b = await cluster.start('b', a, options)
  const open = (to = 'b') => cluster.finish(a.node.stream(upload).open(to))
  /** Opens a stream whose handler does nothing, and returns both ends. */
  async function ends(to = b) {
    let accepted!: { far: Duplex; context: StreamContext }
    const remove = to.node.stream(upload).handle((far, context) => {
      accepted = { far, context }
    })
    const near = await open(to.node.name)
    remove()
    return { near, ...accepted }
  }
  async function expectAllClosed(warnings: string[] = []) {
    await cluster.wait(100)
    expect([a, b].map(({ node }) => node.metrics().messaging.openStreams)).toEqual([0, 0])
    expect([...a.warnings, ...b.warnings]).toEqual(warnings)
  }
  const { system } = cluster.hosts.named('timers').spawn().options
  const sleep = (ms: number) => new Promise<void>((resolve) => system.arm(ms, resolve))
  return { cluster, sleep, a, b, open, ends, expectAllClosed }
}

describe.each([
  ['with a key', KEY, 'b'],
  ['without a key', {}, 'b'],
  ['to its own member', KEY, 'a'],
] as const)('a stream %s', (_, options, to) => {
  it.each([0, 1, 3_000_000])('carries %i bytes, and a reply after the half-close', async (size) => {
    const scene = await pair(options)
    scene[to].node.stream(upload).handle(async (duplex) => duplex.end(digest(await buffer(duplex))))
    const bytes = randomBytes(size)
    const duplex = await scene.open(to)
    expect(await scene.cluster.finish(text(duplex.end(bytes)))).toBe(digest(bytes))
    await scene.expectAllClosed()
  })

  it('is released after an upload that gets no reply', async () => {
    const scene = await pair(options)
    scene[to].node.stream(upload).handle((duplex) => pipeline(duplex, discard()))
    await scene.cluster.finish(pipeline(Readable.from(['one', 'two']), await scene.open(to)))
    await scene.expectAllClosed()
  })

  it('is released after a download that sends nothing', async () => {
    const scene = await pair(options)
    scene[to].node.stream(upload).handle((duplex) => pipeline(Readable.from(['one', 'two']), duplex))
    const duplex = await scene.open(to)
    expect(await scene.cluster.finish(text(duplex))).toBe('onetwo')
    await scene.expectAllClosed()
  })

  it('holds back a writer whose reader is slow', async () => {
    const scene = await pair(options)
    const { near, far } = await scene.ends(scene[to])
    const chunk = Buffer.alloc(50_000)
    let [produced, consumed] = [0, 0]
    const writing = pipeline(function* () {
      for (; produced < 20_000_000; produced += chunk.length) yield chunk
    }, near)
    for await (const _ of upTo(100)) {
      consumed += far.read()?.length ?? 0
      await scene.cluster.wait(100)
      expect(produced - consumed).toBeLessThan(MAX_STREAM_WINDOW_BYTES + 500_000)
    }
    const [rest] = await scene.cluster.finish(Promise.all([buffer(far), writing]))
    expect(consumed + rest.length).toBe(20_000_000)
  })
})

it("gives the handler the opener's name, headers and earlier writes", async () => {
  const { cluster, a, b } = await pair()
  const limit = defineKey<number>('limit')
  b.node.stream(upload).handle((duplex, { from, headers, key }) => {
    duplex.end(JSON.stringify([from, headers, key, b.node.kv.key(limit).get()]))
  })
  const ask = async () => {
    await a.node.kv.key(limit).set(5)
    return text(await a.node.stream(upload).open('b', { headers: { tenant: 't' } }))
  }
  expect(JSON.parse(await cluster.finish(ask()))).toEqual(['a', { tenant: 't' }, null, 5])
})

it('works between a composed member and a node, also by key', async () => {
  const cluster = new Cluster()
  const { node } = await cluster.start('node')
  const { messaging, rings } = await startComposed(cluster, 'composed', [node.address])
  node.stream(upload).handle((duplex, { key }) => duplex.end(`node ${key}`))
  messaging.stream(upload).handle((duplex) => duplex.end('composed'))
  await cluster.finish(node.ring('rooms').join())
  await cluster.wait(1000)
  const streams = [node.stream(upload).open('composed'), rings.get('rooms').stream(upload).open('k')]
  expect(await cluster.finish(Promise.all(streams.map(async (each) => text(await each))))).toEqual([
    'composed',
    'node k',
  ])
})

async function* chunks(...all: (string | Promise<string>)[]): AsyncGenerator<string> {
  yield* all
}

describe('a one-way stream', () => {
  it.each([true, false])('looks complete to both ends of a download (promise: %s)', async (hasPromise) => {
    const { cluster, b, open, expectAllClosed } = await pair()
    const signals: AbortSignal[] = []
    b.node.stream(upload).handle((duplex, { signal }) => {
      signals.push(signal)
      return hasPromise ? pipeline(['hello'], duplex) : void duplex.end('hello')
    })
    const near = await open()
    expect(await cluster.finish(Promise.all([text(near), finished(near)]))).toEqual(['hello', undefined])
    await expectAllClosed()
    expect(signals[0]!.aborted).toBe(false)
  })

  it('is released a minute after an upload to a handler without a promise', async () => {
    const { cluster, b, open, expectAllClosed } = await pair()
    b.node.stream(upload).handle((duplex) => void duplex.pipe(discard()))
    await cluster.finish(pipeline(['one'], await open()))
    await cluster.wait(60_000)
    await expectAllClosed()
  })
})

describe('an unused direction', () => {
  it.each([10, 1_000_000])('takes %i bytes for a handler that ends first and reads later', async (size) => {
    const { cluster, sleep, b, open, expectAllClosed } = await pair()
    const read = new Promise<Buffer>((resolve) =>
      b.node.stream(upload).handle((duplex) => void resolve(sleep(5000).then(buffer.bind(null, duplex.end('go'))))),
    )
    const near = await open()
    await cluster.wait(1000)
    await cluster.finish(pipeline([Buffer.alloc(size)], near))
    expect((await cluster.finish(read)).length).toBe(size)
    await expectAllClosed()
  })

  it.each([true, false])('fails an upload that is never read, and logs it (promise: %s)', async (hasPromise) => {
    const { cluster, b, open, expectAllClosed } = await pair()
    b.node.stream(upload).handle((duplex) => (duplex.end('ok') && hasPromise ? Promise.resolve() : undefined))
    const sent = outcomeOf(pipeline(['small'], await open()))
    expect(await cluster.finish(sent, hasPromise ? 100 : 61_000)).toBe('STREAM_CLOSED')
    await expectAllClosed([DISCARDED])
  })

  it('fails and logs a reply that follows the promise', async () => {
    const { cluster, sleep, b, open, expectAllClosed } = await pair()
    const failure = new Promise((resolve) =>
      b.node.stream(upload).handle(async (duplex) => {
        await text(duplex)
        void sleep(10).then(() => duplex.write('late', resolve))
      }),
    )
    await cluster.finish(text((await open()).end('upload')))
    expect(await cluster.finish(failure)).toBeInstanceOf(Error)
    await expectAllClosed([DISCARDED])
  })
})

describe('a leave', () => {
  it('waits for a handler and its large reply', async () => {
    const { cluster, sleep, b, open } = await pair()
    b.node.stream(upload).handle(async (duplex) => {
      await text(duplex)
      await sleep(7000)
      duplex.end(Buffer.alloc(1_000_000))
    })
    const reply = buffer((await open()).end('upload'))
    const [{ length }] = await cluster.finish(Promise.all([reply, b.node.leave()]))
    expect([length, b.warnings]).toEqual([1_000_000, []])
  })

  it('reports a handler that outlasts it, but not one that awaits it', async () => {
    const { cluster, a, b, open } = await pair()
    b.node.stream(upload).handle(() => new Promise(() => {}))
    await open()
    await cluster.finish(b.node.leave())
    expect(b.warnings).toEqual(['HEARSAY_LEAVE_CUT_SHORT'])
    const left = new Promise((resolve) => a.node.stream(upload).handle(async () => resolve(await a.node.leave())))
    await open('a')
    await cluster.finish(left, 6000)
    expect(a.warnings).toEqual([])
  })
})

it('bounds the unread data of readers that keep up and then stall, and frees it for others', async () => {
  const { cluster, ends } = await pair({})
  const chunk = Buffer.alloc(128 * 1024)
  /** Lets a window grow, stops reading, and returns what the member then takes. */
  async function stall() {
    const { near, far } = await ends()
    let unread = 0
    const write = (): void => {
      unread += chunk.length
      near.write(chunk, (error) => error ?? write())
    }
    let readBytes = 0
    far.on('data', ({ length }) => {
      unread -= length
      readBytes += length
      if (readBytes > MAX_STREAM_WINDOW_BYTES) far.pause()
    })
    write()
    await cluster.wait(200)
    return { far, unread }
  }
  const stalled = []
  for (const _ of upTo(24)) stalled.push(await stall())
  const sum = stalled.reduce((sum, { unread }) => sum + unread, 0)
  expect(sum).toBeLessThan(MAX_SHARED_WINDOW_BYTES + stalled.length * 3 * chunk.length)
  expect(stalled.at(-1)!.unread).toBeLessThan(MAX_STREAM_WINDOW_BYTES / 2)
  for (const { far } of stalled) far.destroy()
  expect((await stall()).unread).toBeGreaterThan(MAX_STREAM_WINDOW_BYTES / 2)
})

describe('opening', () => {
  it('waits as long as timeoutMs allows for a member that is slow to answer', async () => {
    const slow = { tuning: { streamTimeoutMs: 100 } }
    const { cluster, a, b } = await pair(slow)
    b.node.stream(upload).handle((duplex) => duplex.end('hello'))
    b.process.pause(1000)
    expect(await cluster.finish(a.node.stream(upload).open('b').then(text))).toBe('hello')
  })

  it('rejects with a code, and leaves no connection', async () => {
    const { cluster, a, b, open, expectAllClosed } = await pair()
    const streams = a.node.stream(upload)
    b.node.handle('upload', () => 'a request of the same name')
    expect(await outcomeOf(open())).toBe('NO_HANDLER')
    expect(await outcomeOf(open('nobody'))).toBe('UNKNOWN_MEMBER')
    expect(await outcomeOf(streams.open('b', { signal: AbortSignal.abort() }))).toBe('ABORTED')
    expect(await outcomeOf(streams.open('b', { timeout: 1 } as never))).toBe('INVALID_ARGUMENT')
    expect(await outcomeOf(cluster.finish(streams.open('b', { headers: { 'a b': '' } })))).toBe('INVALID_ARGUMENT')
    expect(() => a.node.stream('upload' as never)).toThrow('defineStream')
    b.node.stream(upload).handle(() => {
      throw Object.assign(new Error('no'), { code: 'FORBIDDEN' })
    })
    await expect(open()).rejects.toMatchObject({ code: 'HANDLER_FAILED', cause: { code: 'FORBIDDEN' } })
    await expectAllClosed()
  })

  it('times out while the member is unreachable', async () => {
    const { cluster, a, b } = await pair()
    cluster.isolate(b, [a])
    expect(await outcomeOf(cluster.finish(a.node.stream(upload).open('b', { timeoutMs: 300 }), 400))).toBe('TIMEOUT')
  })

  it('is refused at the bound, which counts a stream until its handler has settled', async () => {
    const { cluster, a, b, open } = await pair({})
    const hang = Promise.withResolvers<void>()
    for (const { node } of [a, b]) node.stream(upload).handle(() => hang.promise)
    const local = await cluster.finish(Promise.all(upTo(MAX_OPEN_STREAMS).map(() => b.node.stream(upload).open('b'))))
    expect(await outcomeOf(open())).toBe('TOO_MANY_STREAMS')
    expect(await outcomeOf(cluster.finish(b.node.stream(upload).open('a')))).toBe('TOO_MANY_STREAMS')
    local[0]!.destroy()
    await cluster.wait(10)
    expect([await outcomeOf(open()), b.warnings]).toEqual(['TOO_MANY_STREAMS', ['HEARSAY_HANDLER_OVERLOADED']])
    hang.resolve()
    await cluster.wait(10)
    expect([await outcomeOf(open()), b.node.problems()]).toEqual(['complete', []])
  })
})

describe('a stream that is cut', () => {
  type Scene = Awaited<ReturnType<typeof pair>>
  it.each<[string, string, (scene: Scene, far: Duplex) => unknown]>([
    ['its peer is destroyed', 'STREAM_CLOSED', (_, far) => far.destroy()],
    ['its member closes', 'CONNECTION_LOST', ({ b }) => b.node.close()],
    // The announcement and the stream's own close race.
    ['its member leaves', 'STREAM_CLOSED|MEMBER_GONE', ({ b }) => b.node.leave()],
    ['its member crashes', 'CONNECTION_LOST', ({ b }) => b.process.crash()],
    ['its member is cut off', 'MEMBER_GONE', ({ cluster, a, b }) => cluster.isolate(b, [a])],
    ['its own member closes', 'CLOSED', ({ a }) => a.node.close()],
  ])('fails its reader and its writer when %s', async (_, code, cut) => {
    const scene = await pair()
    const { near, far } = await scene.ends()
    far.write('a part')
    const work = Promise.all([outcomeOf(text(near)), outcomeOf(pipeline([Buffer.alloc(1_000_000)], near))])
    await scene.cluster.wait(100)
    cut(scene, far)
    expect(await scene.cluster.finish(work)).toEqual([
      expect.stringMatching(`^(${code})$`),
      expect.stringMatching(`^(${code})$`),
    ])
    await scene.cluster.wait(100)
    expect(scene.a.node.metrics().messaging.openStreams).toBe(0)
  })

  it('does not finish an upload that never arrived', async () => {
    const { cluster, a, b, ends } = await pair()
    const { near } = await ends()
    cluster.isolate(b, [a])
    expect(await cluster.finish(outcomeOf(pipeline(['small'], near)))).toBe('MEMBER_GONE')
  })

  it('ends within 75 s if only its path is broken, and otherwise stays open while idle', async () => {
    const { cluster, a, b, ends } = await pair()
    await cluster.start('c', a, KEY)
    const { near, context } = await ends()
    await cluster.wait(200_000)
    expect([near.destroyed, context.signal.aborted]).toEqual([false, false])
    cluster.isolate(b, [a])
    await cluster.until(() => near.destroyed && context.signal.aborted, 76_000)
    expect([Object(near.errored).code, a.node.member('b')?.status]).toEqual(['CONNECTION_LOST', 'alive'])
  })

  it("by its signal aborts the handler's", async () => {
    const { cluster, a, b, expectAllClosed } = await pair()
    const handled = new Promise((resolve) => {
      b.node
        .stream(upload)
        .handle(async (duplex, { signal }) => resolve([await outcomeOf(text(duplex)), signal.aborted]))
    })
    const abort = new AbortController()
    const near = await cluster.finish(a.node.stream(upload).open('b', { signal: abort.signal }))
    near.write('a part')
    abort.abort()
    expect([await cluster.finish(handled), Object(near.errored).code]).toEqual([['STREAM_CLOSED', true], 'ABORTED'])
    await expectAllClosed()
  })

  it("by its handler's rejection has that as the cause, and is logged if the upload had arrived", async () => {
    const { cluster, b, open } = await pair()
    b.node.stream(upload).handle(async (duplex) => {
      const code = await text(duplex)
      throw Object.assign(new Error('disk full'), code && { code })
    })
    const send = async (code: string) => cluster.finish(text((await open()).end(code)))
    await expect(send('ENOSPC')).rejects.toMatchObject({ code: 'STREAM_CLOSED', cause: { code: 'ENOSPC' } })
    expect(b.warnings).toEqual(['HEARSAY_HANDLER_FAILED'])
    await expect(send('')).rejects.toMatchObject({ cause: { message: 'disk full' } })
  })

  it('after its upload fails a handler whose reading waits for its writing', async () => {
    const { cluster, b, open } = await pair()
    const handled = new Promise((resolve) =>
      b.node.stream(upload).handle((duplex) => resolve(outcomeOf(pipeline(duplex, new PassThrough(), duplex)))),
    )
    const near = await open()
    await cluster.finish(pipeline([Buffer.alloc(384 * 1024)], near))
    near.destroy()
    expect(await cluster.finish(handled, 2000)).toBe('STREAM_CLOSED')
  })

  it.each([
    ['a generator that has yielded', (near: Duplex, rest: Promise<string>) => pipeline(chunks('one', rest), near)],
    ['a generator that has not yet yielded', (near: Duplex, rest: Promise<string>) => pipeline(chunks(rest), near)],
    [
      'calls of write',
      async (near: Duplex, rest: Promise<string>) => {
        near.write('one')
        await finished(near.end(await rest))
      },
    ],
  ])('between two chunks fails an upload from %s', async (_, send) => {
    const { cluster, ends, expectAllClosed } = await pair()
    const { near, far } = await ends()
    const rest = Promise.withResolvers<string>()
    const sent = outcomeOf(send(near, rest.promise))
    await cluster.wait(1000)
    far.end('refused').resume()
    await cluster.wait(10)
    far.destroy()
    expect(await cluster.finish(text(near))).toBe('refused')
    await cluster.wait(1000)
    rest.resolve('two')
    expect(await cluster.finish(sent, 2000)).toBe('ERR_STREAM_PREMATURE_CLOSE')
    await expectAllClosed()
  })

  it('after a complete early reply delivers the reply, and fails the upload', async () => {
    const { cluster, b, open, expectAllClosed } = await pair()
    b.node.stream(upload).handle(async (duplex) => duplex.end('too large'))
    const near = await open()
    const work = Promise.all([text(near), outcomeOf(pipeline([Buffer.alloc(1_000_000)], near))])
    expect(await cluster.finish(work)).toEqual(['too large', 'STREAM_CLOSED'])
    await expectAllClosed([DISCARDED])
  })

  it('by a first key sends no more plain text', async () => {
    const { cluster, a, b, ends } = await pair({})
    const { near, far } = await ends()
    for (const { node } of [a, b]) node.keyring.add(Buffer.alloc(32, 7))
    const received: unknown[] = []
    far.on('data', (chunk) => received.push(chunk))
    expect(await cluster.finish(outcomeOf(pipeline(['secret'], near)))).toBe('CONNECTION_LOST')
    await cluster.wait(100)
    expect(received).toEqual([])
  })
})

describe("a stream to a key's owner", () => {
  const rooms = defineRing('rooms')
  const KEYS = upTo(40).map(String)

  async function ring() {
    const scene = await pair()
    const moved: string[] = []
    for (const { node } of [scene.a, scene.b])
      node.stream(upload).handle((duplex, context) => {
        context.moved.addEventListener('abort', () => moved.push(context.key as string))
        duplex.write(node.name)
        duplex.pipe(duplex)
      })
    await scene.cluster.finish(scene.b.node.ring(rooms).join())
    const open = async (key: string) => {
      const duplex = await scene.a.node.ring(rooms).stream(upload).open(key)
      return { duplex, owner: String((await once(duplex, 'data'))[0]) }
    }
    return { ...scene, moved, openAll: () => scene.cluster.finish(Promise.all(KEYS.map(open))) }
  }

  it('tells the handlers of exactly the keys that have moved', async () => {
    const { cluster, a, moved, openAll } = await ring()
    const streams = await openAll()
    await cluster.finish(a.node.ring(rooms).join())
    await cluster.wait(100)
    const owners = KEYS.map((key) => a.node.ring(rooms).owner(key)!.instance.id)
    expect(moved.toSorted()).toEqual(KEYS.filter((_, index) => owners[index] === 'a').toSorted())
    expect([moved.length > 0, streams.some(({ duplex }) => duplex.destroyed)]).toEqual([true, false])
    expect((await openAll()).map(({ owner }) => owner)).toEqual(owners)
  })

  it.each(['leaves', 'crashes'])('reaches the next owner if the owner %s meanwhile', async (how) => {
    const { cluster, a, b, openAll } = await ring()
    await cluster.finish(a.node.ring(rooms).join())
    if (how === 'leaves') await Promise.race([b.node.leave(), cluster.wait(5)])
    else b.process.crash()
    expect(new Set((await openAll()).map(({ owner }) => owner))).toEqual(new Set(['a']))
  })

  it('may finish during a leave, which waits 5 s for the others', async () => {
    const { cluster, b, moved, openAll } = await ring()
    const [short, long] = await openAll()
    const leaving = b.node.leave()
    await cluster.wait(4000)
    expect([moved.length, long!.duplex.destroyed]).toEqual([KEYS.length, false])
    expect(await cluster.finish(text(short!.duplex.end('last')))).toBe('last')
    await cluster.until(() => long!.duplex.destroyed, 1500)
    await cluster.finish(leaving)
  })
})

it('sends a burst of small writes in a few records, in order', async () => {
  const { cluster, ends } = await pair()
  const { near, far } = await ends()
  const lines = upTo(1000).map((index) => `${index}\n`)
  const chunks: string[] = []
  far.on('data', (chunk) => chunks.push(String(chunk)))
  for (const line of lines) near.write(line)
  await cluster.wait(100)
  expect(chunks.join('')).toBe(lines.join(''))
  expect(chunks.length).toBeLessThan(20)
})

it('emits timeout after each time without data, whatever its keepalives, and stays open', async () => {
  const { cluster, ends } = await pair()
  const { near, far } = await ends()
  const socket = near as Socket
  let timeouts = 0
  const countAfter = (ms: number) => cluster.wait(ms).then(() => timeouts)
  socket.setTimeout(40_000).on('timeout', () => timeouts++)
  for (const end of [near, far, near]) {
    expect(await countAfter(39_000)).toBe(0)
    end.write('data')
  }
  expect([await countAfter(41_000), await countAfter(100_000)]).toEqual([1, 1])
  far.write('more')
  expect(await countAfter(41_000)).toBe(2)
  socket.setTimeout(1000).setTimeout(0)
  expect([await countAfter(2000), near.destroyed]).toEqual([2, false])
  expect(() => socket.setTimeout(-1)).toThrow('milliseconds')
})
