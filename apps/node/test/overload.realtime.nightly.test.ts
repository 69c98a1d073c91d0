// Goal: under overload, calls wait or fail with a code. They never deadlock, and nothing that was acknowledged is lost.
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { cluster, soon } from './nodes.ts'

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)
const megabyte = new Uint8Array(1 << 20)

describe('a slow reader of messages()', () => {
  it.each(['a', 'b'])('receives every message from %s', async (from) => {
    const [a, b] = await cluster('a', 'b')
    const reader = b!.messages()
    const sent = Promise.all(upTo(10_000).map((number) => (from === 'a' ? a : b)!.send('b', number)))
    const read: unknown[] = []
    for await (const { data } of reader) {
      if (read.push(data) === 10_000) break
      await setImmediate()
    }
    await sent
    expect(read).toEqual(upTo(10_000))
  })

  it('applies backpressure to the sender, and can still send it requests', async () => {
    const [a, b] = await cluster('a', 'b')
    a!.handle('echo', (body) => body)
    const reader = b!.messages()
    let acknowledged = 0
    const sent = (async () => {
      for (; acknowledged < 60; acknowledged++) await a!.send('b', megabyte)
    })()
    for (let count = 1; count <= 60; count++) {
      await reader.next()
      for (let round = 0; round < 20; round++) expect(await b!.request('a', 'echo', round)).toBe(round)
      expect(acknowledged - count).toBeLessThan(12)
    }
    await sent
  })

  it('does not deadlock with another reader when both await their replies', async () => {
    const nodes = await cluster('a', 'b')
    const question = 'x'.repeat(4000)
    const read = nodes.map(async (node) => {
      let answers = 0
      for await (const { data, member } of node.messages())
        if (data === question) await node.send(member!, 'answer')
        else if (++answers === 5000) return answers
    })
    for (const [index, node] of nodes.entries())
      for (let count = 0; count < 5000; count++) void node.send(nodes[1 - index]!.name, question)
    expect(await Promise.all(read)).toEqual([5000, 5000])
  })
})

it('notifications wait for a stalled handler, and all arrive', async () => {
  const [a, b] = await cluster('a', 'b')
  let release = () => {}
  const stalled = new Promise<void>((resolve) => (release = resolve))
  let [calls, acknowledged] = [0, 0]
  b!.handle('slow', () => stalled.then(() => void calls++))
  b!.handle('echo', (body) => body)
  const sent = (async () => {
    for (; acknowledged < 320; acknowledged++) await a!.notify('b', 'slow', megabyte)
  })()
  await soon(() => expect(acknowledged).toBeGreaterThan(32))
  // Each round trip gives the sender a chance to continue.
  for (let round = 0; round < 500; round++) await a!.request('b', 'echo')
  expect(acknowledged).toBeLessThan(40)
  release()
  await sent
  await soon(() => expect(calls).toBe(320))
})

describe('requests', () => {
  it.each(['inner', 'outer'])(
    'whose handlers send the request %s back to the caller do not deadlock',
    async (inner) => {
      const nodes = await cluster('a', 'b')
      for (const node of nodes) {
        node.handle('inner', () => 'done')
        node.handle('outer', (depth: number, { from }) => (depth === 0 ? 'done' : node.request(from, inner, depth - 1)))
      }
      const asked = nodes.flatMap((node, index) =>
        upTo(3000).map(() => node.request(nodes[1 - index]!.name, 'outer', 3)),
      )
      expect(new Set(await Promise.all(asked))).toEqual(new Set(['done']))
    },
  )

  it('to a slow handler do not delay a request to a fast one', async () => {
    const [a, b] = await cluster('a', 'b')
    b!.handle('slow', () => new Promise(() => {}))
    b!.handle('quick', () => 'done')
    for (let count = 0; count < 5000; count++) void a!.request('b', 'slow', count, { timeoutMs: Infinity })
    expect(await a!.request('b', 'quick')).toBe('done')
  })

  it('are rejected as overload only for handlers that never finish, which problems() lists', async () => {
    const [a, b] = await cluster('a', 'b')
    b!.handle('quick', () => 'done')
    for (const name of ['first', 'second', 'third']) {
      let [calls, refusals] = [0, 0]
      b!.handle(name, () => new Promise(() => void calls++))
      for (let sent = 1; refusals === 0; sent++) {
        const abort = new AbortController()
        a!.request('b', name, new Uint8Array(8 << 20), { signal: abort.signal }).catch(({ code }) => {
          if (code === 'TOO_MANY_REQUESTS') refusals++
        })
        await soon(() => expect(calls + refusals).toBe(sent))
        abort.abort()
      }
    }
    expect(await a!.request('b', 'quick', megabyte)).toBe('done')
    expect(b!.problems().map(({ code, message }) => [code, message.match(/"\w+"/)?.[0]])).toEqual(
      ['"first"', '"second"', '"third"'].map((name) => ['HEARSAY_HANDLER_OVERLOADED', name]),
    )
  })
})

it.each(['request', 'ring', 'send', 'notify', 'broadcast', 'failure'] as const)(
  'a loop of local calls yields to the event loop: %s',
  async (kind) => {
    const [a] = await cluster('a')
    a!.handle('echo', (body) => body)
    const ring = a!.ring('jobs')
    await ring.join()
    const call = {
      request: () => a!.request('a', 'echo', 1),
      ring: () => ring.request('key', 'echo', 1),
      send: () => a!.send('a', 1),
      notify: () => a!.notify('a', 'echo', 1),
      broadcast: () => a!.broadcast(1, { to: 'all' }),
      failure: () => a!.request('nobody', 'echo', 1).catch(() => {}),
    }[kind]
    let hasYielded = false
    void setImmediate().then(() => (hasYielded = true))
    for (let count = 0; count < 5000 && !hasYielded; count++) await call()
    expect(hasYielded).toBe(true)
  },
)

describe('a large body', () => {
  const large = Uint8Array.from({ length: 5_000_000 }, (_, index) => index % 251)

  it.each(['send', 'notify', 'request', 'answer'])(
    'sent by %s does not block a later small request, and messages stay in order',
    async (kind) => {
      const [a, b] = await cluster('a', 'b')
      const order: string[] = []
      const got = (body: unknown) =>
        void order.push(typeof body === 'string' ? body : `large ${Buffer.compare(body as Uint8Array, large)}`)
      b!.on('message', ({ data }) => got(data))
      b!.handle('take', got)
      let answering = () => {}
      const isAnswering = new Promise<void>((resolve) => (answering = resolve))
      a!.handle('fetch', () => {
        answering()
        return large
      })
      const first = {
        send: () => a!.send('b', large),
        notify: () => a!.notify('b', 'take', large),
        request: () => a!.request('b', 'take', large),
        answer: () => b!.request('a', 'fetch').then(got),
      }[kind]!()
      if (kind === 'answer') await isAnswering
      await Promise.all([first, a!.send('b', 'message'), a!.request('b', 'take', 'request')])
      await soon(() => expect(order.length).toBe(3))
      const isMessage = kind === 'send' || kind === 'notify'
      expect(order).toEqual(isMessage ? ['request', 'large 0', 'message'] : ['message', 'request', 'large 0'])
    },
  )

  it('is cancelled when its request is aborted', async () => {
    const [a, b] = await cluster('a', 'b')
    const sizes: number[] = []
    b!.handle('take', (body: Uint8Array) => void sizes.push(body.length))
    await a!.request('b', 'take', Uint8Array.of(1))
    const abort = new AbortController()
    const asked = a!.request('b', 'take', large, { signal: abort.signal })
    abort.abort()
    await expect(asked).rejects.toMatchObject({ code: 'ABORTED' })
    await a!.request('b', 'take', large.subarray(0, 200_000))
    expect(sizes).toEqual([1, 200_000])
    expect(a!.metrics().messaging.bytesSent).toBeLessThan(1_000_000)
  })

  it.each([1, 2])('of 21 MiB is rejected by a broadcast in a cluster of %i', async (size) => {
    const [a] = await cluster(...['a', 'b'].slice(0, size))
    await expect(a!.broadcast(new Uint8Array(21 << 20), { to: 'all' })).rejects.toMatchObject({ code: 'TOO_LARGE' })
  })
})

it('bytes that resemble a store update are delivered on a connection, and rejected as a packet', async () => {
  const [a, b] = await cluster('a', 'b')
  const heard: unknown[] = []
  b!.on('message', ({ payload }) => heard.push(payload))
  // Protobuf with a string, bytes and a string as its fields 1 to 3.
  const pair = Uint8Array.of(0x0a, 1, 0x6b, 0x12, 1, 0x76, 0x1a, 1, 0x63)
  await a!.send('b', pair)
  expect(await a!.broadcast(pair, { to: 'all' })).toEqual({ reached: ['b'], missed: [] })
  await soon(() => expect(heard).toEqual([pair, pair]))
  await expect(a!.send('b', pair, { reliable: false })).rejects.toMatchObject({ code: 'PAYLOAD_AMBIGUOUS' })
})
