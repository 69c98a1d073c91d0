// Goal: `observe` returns a member's state, leaves no trace in the cluster, and gives the reason when it fails.
// Method: hearsay members with each transport, and unrelated servers. The interop tests cover Go members.
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { lastWriterMap } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { afterEach, describe, expect, it } from 'vitest'
import type { NodeError } from '../src/errors.ts'
import { type ObserveOptions, observe } from '../src/observe.ts'
import type { NodeOptions } from '../src/options.ts'
import { soon, start } from './nodes.ts'

const local: NodeOptions = { bindAddress: '127.0.0.1', bindPort: 0 }
const key = (fill: number): Uint8Array => new Uint8Array(16).fill(fill)
const reasonOf = (seed: string, options?: ObserveOptions): Promise<string> =>
  observe([seed], options).then(
    () => expect.fail('it was observed'),
    (error: NodeError) => `${error.code} ${error.message}`,
  )

const servers: Server[] = []
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
})
async function listening(server: Server): Promise<string> {
  servers.push(server)
  await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(undefined)))
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

describe('observing a cluster', () => {
  it.each<[string, NodeOptions, ObserveOptions]>([
    ['over the udp transport', {}, {}],
    ['over an auto-detected tcp transport', { transport: 'tcp' }, {}],
    ['over an explicit tcp transport', { transport: 'tcp' }, { transport: 'tcp' }],
    [
      'with a label and a key',
      { label: 'prod', encryptionKeys: [key(1)] },
      { label: 'prod', encryptionKeys: [key(1)] },
    ],
    [
      'during a migration to encryption',
      { encryptionKeys: [key(1)], gossipVerifyOutgoing: false, gossipVerifyIncoming: false },
      { encryptionKeys: [key(1)] },
    ],
  ])('%s returns its members, keys and rings, and leaves no record of the observer', async (_, options, ours) => {
    const one = await start({ ...local, ...options, name: 'one', meta: Uint8Array.of(7) })
    const two = await start({ ...local, ...options, name: 'two', join: [one.address] })
    await one.kv.update('flags', lastWriterMap<number>(), (flags) => flags.set('x', 1))
    await one.ring('workers').join({ tokens: 4 })
    const events: string[] = []
    for (const node of [one, two]) node.on('member', ({ type, member }) => events.push(`${type} ${member.name}`))
    const seen = await observe(['127.0.0.1:1', one.address], ours)
    expect(seen).toMatchObject({ seed: one.address, address: one.address, transport: options.transport ?? 'udp' })
    const members = seen
      .members()
      .map(({ name, status, address, meta }) => ({ name, status, address, meta: [...meta] }))
    expect(members).toContainEqual({ name: 'one', status: 'alive', address: one.address, meta: [7] })
    expect(members).toContainEqual({ name: 'two', status: 'alive', address: two.address, meta: [] })
    expect(seen.kv.get('flags', lastWriterMap<number>())?.get('x')).toBe(1)
    expect(seen.rings()).toEqual(['workers'])
    expect(seen.ring('workers')?.instances).toMatchObject([{ id: 'one', state: 'ACTIVE' }])
    await two.kv.update('flags', lastWriterMap<number>(), (flags) => flags.set('y', 2))
    await soon(() => expect(one.kv.get('flags', lastWriterMap<number>())?.get('y')).toBe(2))
    for (const node of [one, two]) expect(node.members()).toHaveLength(2)
    expect(events).toEqual([])
  })

  it('works on a memory network', async () => {
    const transport = memoryNetwork()
    const one = await start({ transport, name: 'one' })
    const seen = await observe([one.address], { transport })
    expect(seen.members().map(({ name }) => name)).toEqual(['one'])
  })

  it('of Serf members logs no warning, although their state is not a store', async () => {
    const transport = memoryNetwork()
    const one = await start({ transport, name: 'one', profile: 'serf', tags: { role: 'web' } })
    one.serf?.event('deploy', new Uint8Array(3))
    const warnings: Error[] = []
    const onWarning = (warning: Error) => warnings.push(warning)
    process.on('warning', onWarning)
    const seen = await observe([one.address], { transport })
    await new Promise((resolve) => setImmediate(resolve))
    process.off('warning', onWarning)
    expect(seen.serf?.events).toHaveLength(1)
    expect(warnings).toEqual([])
  })
})

describe('observe() fails with a reason for', () => {
  it.each<[string, NodeOptions, ObserveOptions, RegExp]>([
    [
      'another label',
      { label: 'prod' },
      {},
      /closed the connection without replying; it may use a different cluster label/,
    ],
    ['another label by TCP', { label: 'prod', transport: 'tcp' }, { label: 'test' }, /different cluster label/],
    ['no key', { encryptionKeys: [key(1)] }, {}, /encrypts, but no key was given/],
    ['another key', { encryptionKeys: [key(1)] }, { encryptionKeys: [key(2)] }, /uses a different encryption key/],
    ['a key for an unencrypted cluster', {}, { encryptionKeys: [key(2)] }, /does not encrypt: omit the key/],
  ])('%s', async (_, options, ours, reason) => {
    const one = await start({ ...local, ...options, name: 'one' })
    expect(await reasonOf(one.address, ours)).toMatch(reason)
    expect(one.members()).toHaveLength(1)
  })

  it('a closed port, an unknown host name, another program, or an unresponsive server', async () => {
    expect(await reasonOf('127.0.0.1:1')).toMatch(
      /^NOT_OBSERVED 127\.0\.0\.1:1 refused the connection: nothing is listening there/,
    )
    expect(await reasonOf('nowhere.invalid:1')).toMatch(/the name nowhere\.invalid cannot be resolved/)
    const web = await listening(createHttpServer((_, response) => response.end('hello')))
    expect(await reasonOf(web)).toMatch(/did not reply with the memberlist protocol/)
    const silent = await listening(createServer(() => {}))
    expect(await reasonOf(silent, { timeoutMs: 300 })).toMatch(/did not answer in time/)
  })

  it('a signal that aborts before or during the call', async () => {
    const silent = await listening(createServer(() => {}))
    for (const signal of [AbortSignal.abort(), AbortSignal.timeout(50)])
      expect(await reasonOf(silent, { signal })).toMatch(/^ABORTED /)
  })

  it('a string instead of a list of seeds', async () => {
    for (const seeds of ['127.0.0.1:7946', undefined, [7]] as never[])
      expect(await observe(seeds).catch((error) => error)).toMatchObject({
        code: 'CONFIG_INVALID',
        problems: [{ path: 'seeds' }],
      })
  })

  it('several invalid options at once', async () => {
    const error = await observe([], { label: 'x'.repeat(256), encryptionKeys: [key(1).subarray(1)] }).catch((e) => e)
    expect(error.code).toBe('CONFIG_INVALID')
    expect(error.problems.map(({ path }: { path: string }) => path).sort()).toEqual([
      'encryptionKeys[0]',
      'label',
      'seeds',
    ])
  })
})
