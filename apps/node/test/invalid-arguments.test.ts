// Goal: an argument that a call does not take causes an error that shows the right call, and correct calls stay silent.
// Method: nodes and memberlists on a memory network, called without type checks.
import { on, once } from 'node:events'
import { inspect } from 'node:util'
import { Memberlist } from '@hearsay/membership'
import { defineRequest, defineTopic } from '@hearsay/messaging'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { HearsayNode } from '../src/node.ts'
import { cluster, soon, start, statuses } from './nodes.ts'

// biome-ignore lint/suspicious/noExplicitAny: these are the calls of plain JavaScript
type Untyped = any
type Case = [call: (subject: Untyped) => unknown, remedy: string]

const callback = () => {}
const { signal } = new AbortController()
const bytes = Uint8Array.of(1)

function recorder() {
  const warnings: string[] = []
  const warn = (message: string, fields?: { code?: unknown }) => void warnings.push(`${fields?.code} ${message}`)
  return { warnings, logger: { debug() {}, info() {}, warn, error: warn } }
}

const expectRejection = (call: () => unknown, text: string): Promise<void> =>
  expect(async () => call()).rejects.toMatchObject({
    code: expect.stringMatching(/^(INVALID_ARGUMENT|OPTION_INVALID|KEY_EMPTY)$/),
    message: expect.stringContaining(text),
  })

describe('a node', () => {
  const cases: Case[] = [
    [(node) => node.events(callback), 'for await (const event of node.events())'],
    [(node) => node.events(signal), 'node.events() got an AbortSignal'],
    [(node) => node.events({ sigal: signal }), 'did you mean signal?'],
    [(node) => node.messages(callback), 'for await (const message of node.messages())'],
    [(node) => node.watchPublished('key', callback), 'for await (const values of node.watchPublished(key))'],
    [(node) => node.watchPublished(callback), 'watchPublished() takes the string key'],
    [(node) => node.published(), 'published() takes the string key'],
    [(node) => node.publish('key', 1, { ttlMs: 5 }), 'the value lasts until unpublish()'],
    [(node) => node.once('member', callback, { signal }), 'use off()'],
    [() => Object(defineTopic('chat')).for('tenant', 'ann'), '.for(a).for(b)'],
    [() => defineTopic('chat').for('a/b').for('c'), 'encodeURIComponent'],
    [(node) => node.on('member', callback, { signal }), 'use once() or off()'],
    [(node) => node.unpublish('key', 'field'), 'publish() the rest'],
    [(node) => node.published('key', 'a'), 'published(key).get(member)'],
    [(node) => node.partitionRing('p', { minOwners: 2 }), 'pass options to own()'],
    [(node) => node.off('member'), 'pass the function that on() got'],
    [(node) => node.close({ graceful: true }), 'use leave()'],
    [(node) => node.ring('ring').instances({ state: 'LEAVING' }), 'use instances().filter'],
    [(node) => node.ring('ring').owns('key', 'other'), 'owner(key)?.instance.id'],
    [(node) => node.members({ status: 'alive' }), 'use members().filter'],
    [(node) => node.member(node.members()[0]), 'pass member.name'],
    [(node) => node.broadcast(bytes, 'all'), 'options: must be an object'],
    [(node) => node.broadcast(bytes, { too: 'all' }), 'too'],
    [(node) => node.broadcast(bytes, { key: 'key' }), 'broadcast(bytes, { reliable: false, key })'],
    [(node) => node.handle('job', callback, { signal })(), 'node.handle() got an argument'],
    [(node) => node.rpc(defineRequest('job'), callback), 'call handle() or request()'],
    [(node) => node.topic('news', callback), 'call subscribe() or publish()'],
    [(node) => node.topic('news').subscribe(callback, signal), 'such as { signal }'],
    [(node) => node.topic('news').publish(1, signal), 'such as { signal }'],
    [(node) => node.presence('room', callback), 'call track() or watch()'],
    [(node) => node.presence('room').track('user', {}, { ttlMs: 5 }), 'an entry lasts until untrack()'],
    [(node) => node.presence('room').watch(signal), 'such as { signal }'],
    [(node) => node.send('a', 1, signal), 'such as { signal }'],
    [(node) => node.request('a', 'echo', 1, signal), 'such as { signal }'],
    [(node) => node.notify('a', 'echo', 1, signal), 'such as { signal }'],
    [(node) => node.announce(signal), 'such as { signal }'],
    [(node) => node.join([], { timeoutMs: 5 }), 'node.join() got "timeoutMs"'],
    [(node) => node.updateMeta(bytes, 5), 'node.updateMeta() got a number'],
  ]

  it.each(cases)('rejects %s', async (call, text) => {
    const node = await start({ name: 'a', transport: memoryNetwork() })
    node.handle('echo', callback)
    await expectRejection(() => call(node), text)
  })

  it('is silent for correct calls, also through node:events and array methods', async () => {
    const { warnings, logger } = recorder()
    const transport = memoryNetwork()
    const seed = await start({ transport, logger })
    const node: Untyped = await start({ transport, logger, join: [seed.address] })
    void once(node, 'message')
    on(node, 'member')
    ;['a'].map(node.topic, node)
    ;['a'].map(node.presence('room').track)
    node.events({ signal })
    node.member(undefined)
    node.broadcast(bytes, { reliable: false, key: 'key' })
    await node.send(seed.name, bytes, { reliable: false })
    await node.announce()
    const ring = node.ring('ring')
    await ring.join()
    ;['a', 'b'].filter(ring.owns, ring)
    new Set(['a']).forEach(ring.owns, ring)
    ;['a'].map(ring.instances, ring)
    await node.leave()
    for (const given of ['SIGTERM', new Event('abort'), new Error('failed'), { server: {} }, null])
      await node.close(given)
    expect(warnings).toEqual([])
  })

  it('says what to write instead of an unknown event, or of a definition as a name', async () => {
    const [node] = (await cluster('a')) as Untyped[]
    expect(() => node.on('join', callback)).toThrow("use on('member') and check event.type")
    await expect(node.request('a', defineRequest('job'))).rejects.toThrow('node.rpc(definition)')
  })

  it.each([
    [{ id: 'a', address: 'a:1' }, /not an object without a name\. .*instance\.id.*ring\.request/],
    [['a'], /not a list\. .*broadcast/],
  ])('says what to write instead of the recipient %j', async (to, message) => {
    const [node] = (await cluster('a')) as Untyped[]
    for (const method of ['send', 'request', 'notify']) await expect(node[method](to, 'job')).rejects.toThrow(message)
  })

  it.each([
    ['leave', 'left', 'it has left'],
    ['close', 'dead', 'it was declared dead'],
  ] as const)('says why a listed member cannot be called after %s()', async (method, status, reason) => {
    const [a, b] = (await cluster('a', 'b')) as [HearsayNode, HearsayNode]
    await b[method]()
    await soon(() => expect(statuses(a).b).toBe(status))
    // A leaving member can connect again, and a call that crosses the end of that connection gets CONNECTION_LOST.
    await soon(() => expect(a.metrics().messaging.openConnections).toBe(0))
    const message = `no live member is named b: ${reason}. Choose a member whose status is 'alive'.`
    for (const call of [() => a.request('b', 'job'), () => a.notify('b', 'job'), () => a.send('b', 1)])
      await expect(call()).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER', message })
  })

  it('prints its address and members, and no key', async () => {
    const node = await start({ name: 'a', transport: memoryNetwork(), encryptionKeys: [Buffer.alloc(32, 'M')] })
    const printed = inspect(node, { depth: null, showHidden: true, getters: true })
    for (const text of [node.address, 'a (alive)']) expect(printed).toContain(text)
    expect(printed + JSON.stringify(node)).not.toMatch(/77,\s+77|4d 4d|:77,|MMMM|TU1N/)
  })
})

describe('a memberlist', () => {
  function create() {
    const memberlist: Untyped = new Memberlist({ name: 'a', transport: memoryNetwork() })
    onTestFinished(() => memberlist.close())
    return { memberlist }
  }
  const cases: Case[] = [
    [(list) => list.events(callback), 'for await (const event of memberlist.events())'],
    [(list) => list.on('member', callback, { once: true }), 'use off()'],
    [(list) => list.off('member'), 'pass the function that on() got'],
    [(list) => list.members('alive'), 'use members().filter'],
    [(list) => list.exchangeWith(list.self), 'pass member.name'],
    [(list) => list.exchangeWith('b', signal), 'memberlist.exchangeWith() got an AbortSignal'],
    [(list) => list.ping('b', { timeoutMs: 5 }), 'memberlist.ping() got "timeoutMs"'],
    [(list) => list.send('b', bytes, { relaible: false }), 'did you mean reliable?'],
    [(list) => list.broadcast('key', bytes, { to: 'all' }), 'call send() for each'],
    [(list) => list.leave({ timeout: 5 }), 'did you mean timeoutMs?'],
    [(list) => list.rejoin(signal), 'memberlist.rejoin() got an AbortSignal'],
  ]

  it.each(cases)('rejects %s', async (call, text) => {
    const { memberlist } = create()
    await memberlist.start()
    await expectRejection(() => call(memberlist), text)
  })

  it('rejects a delegate without hooks, but accepts helper methods', () => {
    const { memberlist } = create()
    memberlist.use({ onMessage: callback, helper: callback })
    expect(() => memberlist.use({ notifyMsg: callback })).toThrow('notifyMsg: the hooks are attach, onMessage')
  })

  it('shows the call for a broadcast without a key, and prints its members', async () => {
    const { memberlist } = create()
    await memberlist.start()
    expect(() => memberlist.broadcast(bytes)).toThrow('call broadcast(key, payload)')
    expect(inspect(memberlist)).toContain('a (alive)')
  })

  it('does not repeat a key that is given in the place of the encryption settings', () => {
    const options: Untyped = { name: 'a', transport: memoryNetwork(), encryption: 'passphrase' }
    expect(() => new Memberlist(options)).toThrow(/encryption: must be an object, such as \{ keyring \}, not a string$/)
  })
})
