// Goal: common mistakes produce a message that says how to fix them, even without a logger. Method: make each one and
// match the text.
import { lastWriterMap, orSet, register } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { hasLoopbackRange } from '@hearsay/transport/test/host-network.ts'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { createNode } from '../src/create-node.ts'
import type { HearsayNode } from '../src/node.ts'
import { cluster, failure, soon, start } from './nodes.ts'

afterEach(() => vi.restoreAllMocks())

const transport = memoryNetwork()

it.each<[options: object, sentence: string]>([
  [{ port: 7946 }, 'port: no such option; did you mean bindPort or bindPortRange or advertisePort?'],
  [{ nodeName: 'a' }, 'nodeName: no such option; did you mean name?'],
  [{ joinTimeout: 5 }, 'joinTimeout: no such option; did you mean joinTimeoutMs?'],
  [{ seeds: ['a'] }, 'seeds: no such option; did you mean join?'],
  [{ tuning: { probe: { interval: 1000 } } }, 'tuning.probe.interval: no such option; did you mean intervalMs?'],
  [{ join: '10.0.0.1:7946' }, 'join: must be a list of seeds, such as ["10.0.0.1:7946"], not "10.0.0.1:7946"'],
  [{ join: [7946] }, 'join: a seed must be a string such as "10.0.0.1:7946"'],
  [{ join: [process.env.NO_SUCH_VARIABLE] }, 'not undefined'],
  [{ encryptionKeys: ['secret'] }, 'encryptionKeys[0]: is not base64; generate a key with `openssl rand -base64 32`'],
  [{ logger: console.log }, 'logger: must be an object with the methods debug, info, warn, error, such as console'],
])('createNode explains how to fix the options %j', async (options, sentence) => {
  expect((await failure({ transport, ...options })).message).toContain(sentence)
})

it('an error about an encryption key does not reveal the key', async () => {
  expect((await failure({ transport, encryptionKeys: ['secret'] })).message).not.toContain('secret')
})

it.each<[what: string, value: unknown, sentence: string]>([
  ['a function', () => 1, '$: a function cannot be stored or sent; '],
  ['an instance', { user: new (class User {})() }, '$.user: an instance of User cannot be stored or sent; '],
  ['a Map', new Map(), 'an instance of Map cannot be stored or sent; '],
  ['undefined', undefined, 'undefined cannot be stored or sent; '],
])('storing %s fails with a message that lists the supported types', async (_, value, sentence) => {
  const { kv } = await start({ transport })
  const written = kv.update('key', register, (state) => state.set(value as never))
  await expect(written).rejects.toThrow(sentence)
  await expect(written).rejects.toThrow('numbers, strings')
})

it('storing a circular value fails with an explanation', async () => {
  const value: Record<string, unknown> = {}
  value.itself = value
  const { kv } = await start({ transport })
  const written = kv.update('key', register, (state) => state.set(value as never))
  await expect(written).rejects.toThrow('does it contain itself?')
})

it('using two value types for one key fails with an explanation', async () => {
  const { kv } = await start({ transport })
  await kv.update('key', orSet, (set) => set.add('a'))
  const written = kv.update('key', lastWriterMap, (map) => map.set('a', 1))
  await expect(written).rejects.toThrow('Use one value type per key')
})

it('gossiping text or data instead of bytes fails with an error that explains the fix', async () => {
  const node = await start({ transport })
  expect(() => node.broadcast('hello' as never, { reliable: false })).toThrow(
    'such as new TextEncoder().encode(text), not "hello"',
  )
  expect(() => node.broadcast({ text: 'hello' } as never, { reliable: false })).toThrow(
    'Omit `reliable: false` to send plain data',
  )
})

it('a broadcast from a closed node rejects with CLOSED', async () => {
  const [a] = await cluster('a', 'b')
  await a!.close()
  await expect(a!.broadcast('hello', { to: 'all' })).rejects.toMatchObject({ code: 'CLOSED' })
})

it.each<[what: string, call: (node: HearsayNode) => unknown, sentence: string]>([
  ['a function in a message', (a) => a.send('b', { run: () => 1 }), 'body.run: a function cannot be stored or sent; '],
  ['a class instance in a request', (a) => a.request('b', 'echo', new Map()), 'body: an instance of Map cannot be'],
  [
    'a class instance in a broadcast',
    (a) => a.broadcast(new (class User {})(), { to: 'all' }),
    'an instance of User cannot be',
  ],
  [
    'a broadcast target other than all',
    (a) => a.broadcast(1, { to: 'b' as never }),
    "to: must be 'all', or omitted, not",
  ],
  ['a class instance in a response', (a) => a.request('b', 'instance'), 'answer.set: an instance of Set cannot be'],
  ['a 30 MiB message', (a) => a.send('b', new Uint8Array(30 << 20)), 'Split it into smaller messages'],
  ['a 30 MiB response', (a) => a.request('b', 'large'), 'Split it into smaller messages'],
  [
    'a name without a handler',
    (a) => a.request('b', 'ecco'),
    'b has no handler for "ecco". Register one there with handle()',
  ],
  ['an address in place of a member name', (a) => a.request('10.0.0.2:7946', 'echo'), 'Use a name from members()'],
  ['an undefined member', (a) => a.send(undefined as never, 1), 'must be a member or a member name, not undefined'],
  ['a misspelt option', (a) => a.request('b', 'echo', 1, { timeout: 5 } as never), 'did you mean timeoutMs?'],
  [
    'a timeout given as a string',
    (a) => a.request('b', 'echo', 1, { timeoutMs: '5' as never }),
    'a number of milliseconds, not "5"',
  ],
  [
    'an AbortController in place of a signal',
    (a) => a.notify('b', 'echo', 1, { signal: new AbortController() as never }),
    'an AbortSignal, not',
  ],
  ['a misspelt option of a ring', (a) => a.ring('r').request('k', 'n', 1, { retry: true } as never), 'no such option'],
  ['a ring without members', (a) => a.ring('r').request('k', 'n', 1, { timeoutMs: 1 }), 'none has joined it'],
])('a call rejects with an explanation for %s', async (_, call, sentence) => {
  const [a, b] = await cluster('a', 'b')
  b!.handle('echo', (body) => body)
  b!.handle('instance', () => ({ set: new Set() }))
  b!.handle('large', () => new Uint8Array(30 << 20))
  await expect(call(a!)).rejects.toThrow(sentence)
})

it.each<[what: string, call: (node: HearsayNode) => unknown, sentence: string]>([
  [
    'two handlers of one name',
    (a) => a.handle('echo', () => 1),
    'a handler for "echo" is already registered. Remove it first',
  ],
  [
    'a handler without a name',
    (a) => a.handle((() => 1) as never, undefined as never),
    'the name of a request must be',
  ],
  [
    'a handler that is not a function',
    (a) => a.handle('name', 'echo' as never),
    'the handler must be a function, not "echo"',
  ],
])('handle() throws an explanation for %s', async (_, call, sentence) => {
  const node = await start({ transport })
  node.handle('echo', (body) => body)
  expect(() => call(node)).toThrow(sentence)
})

it("a handler's unexpected error is logged with its stack in the handler's process", async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const node = await start({ name: 'a', transport, logger: undefined })
  node.handle('fault', (body) => (body as { readonly list: readonly number[] }).list.length)
  node.handle('meant', () => {
    throw Object.assign(new Error('no such page'), { code: 'NOT_FOUND' })
  })
  await expect(node.request('a', 'fault', {})).rejects.toMatchObject({ cause: { code: 'TypeError' } })
  await expect(node.request('a', 'meant')).rejects.toMatchObject({ cause: { code: 'NOT_FOUND' } })
  // Failed notifications are not reported to the sender, so the receiver logs them.
  await node.notify('a', 'meant')
  await node.notify('a', 'missing')
  await soon(() => expect(warned).toHaveBeenCalledTimes(3))
  const told = warned.mock.calls.map(([message, options]) => `${message} ${(options as { detail?: string }).detail}`)
  expect(told[0]).toMatch(/request=fault.*TypeError.*mistakes\.test/s)
  expect(told[1]).toContain('no such page')
  expect(told[2]).toContain('there is no handler for "missing": call handle() with this name')
})

it('a handler that rejects because its signal aborted is not counted as failed', async () => {
  const [a, b] = await cluster('a', 'b')
  for (const node of [a!, b!]) {
    let handlerSignal: AbortSignal | undefined
    node.handle('slow', (_, { signal }) => {
      handlerSignal = signal
      return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
    })
    // A request that times out while it is still queued is never sent, and so has no handler to abort.
    for (let timeoutMs = 20; handlerSignal === undefined; timeoutMs *= 2)
      await expect(a!.request(node.name, 'slow', 1, { timeoutMs })).rejects.toMatchObject({ code: 'TIMEOUT' })
    await soon(() => expect(handlerSignal?.aborted).toBe(true))
  }
  await new Promise(setImmediate)
  for (const node of [a!, b!]) expect(node.metrics().messaging.drops.get('HANDLER_FAILED')).toBeUndefined()
})

it('unawaited calls cause no unhandled rejection for remote failures, but do for an unknown member name', async () => {
  const [a, b] = await cluster('a', 'b')
  const unhandled: unknown[] = []
  const note = (error: unknown) => void unhandled.push(error)
  process.on('unhandledRejection', note)
  onTestFinished(() => void process.off('unhandledRejection', note))
  b!.handle('never', () => new Promise(() => {}))
  void a!.request('b', 'never')
  await soon(() => expect(b!.metrics().messaging.requestsReceived).toBe(1))
  await b!.close()
  await soon(() => expect(a!.members().find(({ name }) => name === 'b')?.status).toBe('dead'))
  void a!.send('b', 'too late')
  void a!.notify('b', 'too late')
  void a!.ring('r').request('k', 'n', 1, { timeoutMs: 1 })
  void a!.send('bb', 'misspelt')
  await soon(() => expect(unhandled.length).toBe(1))
  expect(String(unhandled[0])).toContain('no live member is named bb')
  const { failures } = a!.metrics().messaging
  expect(Array.from(failures.values()).reduce((sum, count) => sum + count)).toBe(4)
})

it('the stack of a failed request includes the caller', async () => {
  const [a] = await cluster('a')
  const askAround = async () => await a!.request('a', 'missing')
  const error = await askAround().catch((cause: Error) => cause)
  expect((error as Error).stack).toContain('askAround')
})

it('using the result of createNode without await throws an error that suggests await', async () => {
  const node = createNode({ transport, logger: false })
  for (const name of ['members', 'kv', 'on', 'leave', 'address'])
    expect(() => (node as never)[name], name).toThrow('Write `await createNode(…)`')
  await (await node).close()
})

it('distinct errors from store listeners are each logged', async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const { kv } = await start({ transport, logger: undefined })
  kv.on('change', () => {
    throw new Error('one')
  })
  kv.on('change', async () => {
    throw new Error('another')
  })
  await kv.update('key', orSet, (set) => set.add('a'))
  await soon(() => expect(warned).toHaveBeenCalledTimes(2))
})

it('a local seed without a port that resolves to the node itself causes a warning', async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  await start({ bindAddress: '127.0.0.1', bindPort: 27_946, join: ['127.0.0.1'], logger: undefined })
  expect(warned.mock.calls).toEqual([
    [expect.stringContaining('use HOST:PORT'), expect.objectContaining({ code: 'HEARSAY_SEED_PORT_MISSING' })],
  ])
})

it.skipIf(!hasLoopbackRange)(
  "a seed without a port at the node's own dedicated loopback address causes no warning",
  async () => {
    const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    await start({ bindAddress: '127.0.0.2', bindPort: 27_946, join: ['127.0.0.2'], logger: undefined })
    expect(warned).not.toHaveBeenCalled()
  },
)

it('join failures give different advice for a firewalled seed and a stopped seed', async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const network = memoryNetwork()
  const silent = await start({ transport: network.transport('10.0.0.1:7946') })
  network.cut('10.0.0.3:7946', silent.address, 'both')
  const join = [silent.address, '10.0.0.2:7946']
  const node = await start({
    transport: network.transport('10.0.0.3:7946'),
    join,
    joinTimeoutMs: 200,
    logger: undefined,
  })
  await node.close()
  const about = (sentence: string) => [
    expect.stringContaining(sentence),
    expect.objectContaining({ code: 'HEARSAY_SEED_UNREACHABLE' }),
  ]
  expect(warned.mock.calls).toEqual([
    about('start that member, or open its port for TCP'),
    about('start that member, or correct the port'),
  ])
})

it('a dataDir that is a file fails with an error that explains the fix', async () => {
  const { message } = await failure({ transport, dataDir: import.meta.filename })
  expect(message).toContain('use a directory that this process can write to')
})

it('a probe interval in seconds fails with an error about milliseconds', async () => {
  const { message } = await failure({ transport, tuning: { probe: { intervalMs: 5, timeoutMs: 3 } } })
  expect(message).toContain('at least 10 milliseconds')
})
