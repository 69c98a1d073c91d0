// Goal: members exchange bytes, plain data and requests, and every failure is reported with a code.
import { Memberlist } from '@hearsay/membership'
import { MessagingCore } from '@hearsay/messaging/src/calls/core.ts'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { cluster, soon, start } from './nodes.ts'

const data = { list: [1, 2.5, null], when: new Date(0), bytes: Uint8Array.of(1, 2), text: 'é' }

describe('send', () => {
  it("delivers bytes and plain data in order, with the sender's name", async () => {
    const [a, b] = await cluster('a', 'b')
    const received: unknown[] = []
    b!.on('message', ({ data: body, member }) => received.push([member, body]))
    const sent = [Uint8Array.of(1), 'two', 3, data, false, null, ...Array.from({ length: 500 }, (_, index) => index)]
    await Promise.all(sent.map((body) => a!.send('b', body)))
    await soon(() => expect(received.length).toBe(sent.length))
    expect(received).toEqual(sent.map((body) => ['a', body]))
  })

  it.each([
    ['a Uint8Array', Uint8Array.of(1)],
    ['a Buffer', Buffer.of(1)],
  ])('delivers the content that %s had at the time of the call', async (_what, payload) => {
    const [a, b] = await cluster('a', 'b')
    const received: number[] = []
    b!.on('message', (message) => received.push(message.payload[0]!))
    const here: Uint8Array[] = []
    a!.on('message', (message) => here.push(message.payload))
    await a!.send('a', payload)
    const sent = [a!.send('b', payload)]
    payload[0] = 2
    await Promise.all(sent)
    sent.push(a!.send('b', payload))
    payload[0] = 3
    await Promise.all(sent)
    await soon(() => expect(received).toEqual([1, 2]))
    expect(here.map((bytes) => bytes[0])).toEqual([1])
  })

  it('gives each message in a batch a payload with its own buffer', async () => {
    const [a, b] = await cluster('a', 'b')
    const payloads: Uint8Array[] = []
    // A spread copy of a message includes the payload.
    b!.on('message', (message) => payloads.push({ ...message }.payload))
    await a!.send('b', Uint8Array.of(255))
    await Promise.all(Array.from({ length: 200 }, (_, index) => a!.send('b', Uint8Array.of(index, 7))))
    await soon(() => expect(payloads.length).toBe(201))
    expect(payloads.slice(1).map(({ buffer }) => [...new Uint8Array(buffer)])).toEqual(
      Array.from({ length: 200 }, (_, index) => [index, 7]),
    )
  })

  it('counts and drops messages in an unknown or invalid format, and delivers the next one', async () => {
    const network = memoryNetwork()
    const a = await start({ name: 'a', transport: network })
    const heard: unknown[] = []
    a.on('message', (message) => heard.push(message.data))
    const newer = new Memberlist({ name: 'newer', transport: network.transport() })
    const messaging = new MessagingCore(newer)
    await newer.start()
    await newer.join([a.address])
    for (const [format, text] of [
      [0, 'first'],
      [77, 'unknown'],
      [1, '\xc1'],
      [0, 'last'],
    ] as const)
      await messaging.send('a', { format, bytes: Buffer.from(text, 'latin1') })
    await soon(() => expect(heard.map((each) => Buffer.from(each as Uint8Array).toString())).toEqual(['first', 'last']))
    expect(a.metrics().messaging.drops.get('message-unreadable')).toBe(2)
    await newer.close()
  })

  it('delivers to the node itself', async () => {
    const [a] = await cluster('a')
    const received: unknown[] = []
    a!.on('message', (message) => received.push(message.data))
    await a!.send('a', 'hello')
    await soon(() => expect(received).toEqual(['hello']))
  })
})

it('messages are delivered again after a partition heals, despite a pending connection attempt', async () => {
  const network = memoryNetwork()
  const a = await start({ name: 'a', transport: network })
  const b = await start({ name: 'b', transport: network, join: [a.address] })
  const isLive = (status: string): void => expect(a.members().find(({ name }) => name === 'b')?.status).toBe(status)
  await a.send('b', 'before')
  network.cut(a.address, b.address, 'both')
  await soon(() => isLive('suspect'))
  // The peer does not respond, so this connection attempt stays pending for ten seconds.
  const tried = a.send('b', 'meanwhile').catch(({ code }) => code)
  await soon(() => isLive('dead'))
  expect(await tried).toBe('SEND_FAILED')
  network.heal()
  await soon(() => isLive('alive'))
  await a.send('b', 'after')
})

it('a broadcast to all reaches each member once, and reports which members received it', async () => {
  const [a, b, c, d] = await cluster('a', 'b', 'c', 'd')
  await soon(() => expect([a, b, c, d].map((node) => node!.members().length)).toEqual([4, 4, 4, 4]))
  const received: string[] = []
  for (const node of [a, b, c, d]) node!.on('message', ({ data: body }) => received.push(`${node!.name} ${body}`))
  const { reached, missed } = await a!.broadcast('hello', { to: 'all' })
  expect([[...reached].sort(), missed]).toEqual([['b', 'c', 'd'], []])
  await soon(() => expect([...received].sort()).toEqual(['b hello', 'c hello', 'd hello']))
})

it('messages to a member that is still joining are held until it can add listeners', async () => {
  const network = memoryNetwork()
  const [a, silent] = [
    await start({ name: 'a', transport: network }),
    await start({ name: 'silent', transport: network }),
  ]
  const asked: Promise<unknown>[] = []
  a.on('member', ({ type, member: { name } }) => {
    if (type === 'join') asked.push(a.send(name, 'welcome'), a.request(name, 'name'))
  })
  // The startup of b lasts until this seed times out, long after a has seen b.
  network.cut('10.0.0.3:7946', silent.address)
  const b = await start({ name: 'b', transport: network, join: [a.address, silent.address], joinTimeoutMs: 500 })
  expect([b.address, asked.length]).toEqual(['10.0.0.3:7946', 2])
  const heard: unknown[] = []
  b.on('message', ({ data: body }) => heard.push(body))
  b.handle('name', () => b.name)
  expect(await Promise.all(asked)).toEqual([undefined, 'b'])
  await soon(() => expect(heard).toEqual(['welcome']))
})

it('messages, notifications and requests arrive in the order in which they were sent', async () => {
  const [a, b] = await cluster('a', 'b')
  const received: unknown[] = []
  b!.on('message', ({ data: body }) => received.push(body))
  b!.handle('note', (body) => void received.push(body))
  const to = a!.members().find(({ name }) => name === 'b')!
  const calls = Array.from({ length: 600 }, (_, index) =>
    index % 3 === 0
      ? a!.send(to, index)
      : index % 3 === 1
        ? a!.notify(to, 'note', index)
        : a!.request(to, 'note', index),
  )
  await Promise.all(calls)
  await soon(() => expect(received).toEqual(calls.map((_, index) => index)))
})

describe('requests', () => {
  it('return plain data, bytes or nothing, from remote and local handlers', async () => {
    const [a, b] = await cluster('a', 'b')
    for (const node of [a, b]) node!.handle('echo', (body) => body)
    for (const to of ['a', 'b'])
      for (const body of [data, Uint8Array.of(1, 2), 'text', undefined, null])
        expect(await a!.request(to, 'echo', body)).toEqual(body)
  })

  it('fail immediately when the receiver is declared dead', async () => {
    const [a, b] = await cluster('a', 'b')
    let isAsked = false
    b!.handle('never', () => {
      isAsked = true
      return new Promise(() => {})
    })
    const asked = a!.request('b', 'never', undefined, { timeoutMs: Number.POSITIVE_INFINITY })
    const failed = expect(asked).rejects.toMatchObject({ code: expect.stringMatching(/MEMBER_GONE|CONNECTION_LOST/) })
    await soon(() => expect(isAsked).toBe(true))
    await b!.close()
    await failed
    await soon(() => expect(a!.members().find(({ name }) => name === 'b')?.status).toBe('dead'))
    await expect(a!.request('b', 'never')).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER' })
  })

  it.each(['a', 'b'])('from a to b are answered before %s finishes leaving', async (leaving) => {
    const [a, b] = await cluster('a', 'b')
    let finish = (_: string): void => {}
    b!.handle('slow', () => new Promise((resolve) => (finish = resolve)))
    const answer = a!.request('b', 'slow')
    await soon(() => expect(b!.metrics().messaging.requestsReceived).toBe(1))
    const left = (leaving === 'a' ? a : b)!.leave()
    setTimeout(() => finish('done'), 50)
    expect(await answer).toBe('done')
    await left
  })
})

it("ring.request goes to the key's owner, and to the next owner after that one has crashed", async () => {
  const network = memoryNetwork()
  const nodes = [await start({ name: 'a', transport: network })]
  for (const name of ['b', 'c']) nodes.push(await start({ name, transport: network, join: [nodes[0]!.address] }))
  const rings = nodes.map((node) => node.ring('jobs'))
  await Promise.all(rings.map((ring) => ring.join()))
  for (const node of nodes) node.handle('who', (key) => `${key} at ${node.name}`)
  await soon(() => expect(rings.map((ring) => ring.working().length)).toEqual([3, 3, 3]))
  const [ring] = rings
  // Tokens are random, so a fixed list of keys can miss a member.
  const keys: string[] = []
  const owners: string[] = []
  while (keys.length < 20 || new Set(owners).size < 3) {
    expect(keys.length).toBeLessThan(1000)
    keys.push(`job ${keys.length}`)
    owners.push(ring!.owner(keys.at(-1)!)!.instance.id)
  }
  const answers = await Promise.all(keys.map((key) => ring!.request(key, 'who', key)))
  expect(answers).toEqual(keys.map((key, index) => `${key} at ${owners[index]}`))
  await nodes[1]!.close()
  const later = await Promise.all(keys.map((key) => ring!.request<string>(key, 'who', key, { repeatable: true })))
  expect(later.filter((answer) => answer.endsWith('at b'))).toEqual([])
  expect(later.length).toBe(keys.length)
})

it('ring.request reaches an instance whose ID differs from its member name', async () => {
  const [a, b] = await cluster('a', 'b')
  await b!.ring('jobs', { instanceId: 'worker-0', address: 'worker-0.internal:80' }).join({ tokens: 1 })
  b!.handle('who', () => 'b')
  const ring = a!.ring('jobs')
  await soon(() => expect(ring.owner('x')?.instance.id).toBe('worker-0'))
  // Neither the instance's ID nor its address identifies the member, but its ring entry contains a hash that does.
  expect(await ring.request('x', 'who')).toBe('b')
  await b!.ring('others', { instanceId: 'worker-0' }).join({ tokens: 1 })
  const other = a!.ring('others')
  await soon(() => expect(other.owner('x')?.instance.id).toBe('worker-0'))
  expect(await other.request('x', 'who')).toBe('b')
})

it('ring.request succeeds if the owner adds its handler just after joining the ring', async () => {
  const [a, b] = await cluster('a', 'b')
  await b!.ring('jobs').join()
  const ring = a!.ring('jobs')
  await soon(() => expect(ring.owner('job')?.instance.id).toBe('b'))
  let attempts = 0
  // Retry in case this process was paused for too long.
  await soon(async () => {
    const name = `run ${++attempts}`
    const missing = () => b!.metrics().messaging.drops.get('NO_HANDLER') ?? 0
    const before = missing()
    const asked = ring.request('job', name, 'job')
    asked.catch(() => {})
    await soon(() => expect(missing()).toBeGreaterThan(before))
    b!.handle(name, (job) => `${job} is done`)
    expect(await asked).toBe('job is done')
  })
})
