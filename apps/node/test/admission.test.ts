// Goal: a member reaches beyond loopback only if its options say who may join. Method: options that are refused before
// a socket opens, and members on loopback. Strangers on other hosts are tested in the chaos suite.
import { Memberlist, type MemberlistOptions } from '@hearsay/membership'
import { type Transport, udpTcpTransport } from '@hearsay/transport'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createNode, type HearsayNode, memoryNetwork, type NodeOptions, observe } from '../src/index.ts'
import { resolveOptions } from '../src/options.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')
const OTHER_KEY = Buffer.alloc(16, 9).toString('base64')
const NETWORKS = ['10.0.0.0/8']
/** No host has this address, so it cannot be bound even if the rule fails. */
const FOREIGN = '203.0.113.7'
const refused = { code: 'CONFIG_INVALID', message: expect.stringMatching(/beyond loopback.*key.*allowedCidrs.*label/s) }

const ca = await authority('cluster')
const tls = { ...(await ca.issue({ name: 'member' })), ca: ca.cert }

async function start(options: NodeOptions): Promise<HearsayNode> {
  const node = await createNode({ bindPort: 0, logger: false, ...options })
  onTestFinished(() => node.close())
  return node
}

describe('beyond loopback', () => {
  it.each<NodeOptions>([
    { bindAddress: '0.0.0.0' },
    { bindAddress: '::' },
    { bindAddress: ['127.0.0.1', ''] },
    { bindAddress: ['127.0.0.1', `::ffff:${FOREIGN}`] },
    { bindAddress: '127.0.0.1', advertiseAddress: FOREIGN },
    { bindAddress: '127.0.0.1', join: [`name/${FOREIGN}:7946`] },
    { join: ['127.0.0.1:1', '[2001:db8::1]:7946'] },
    { join: ['dns+members.test:7946'] },
    { join: ['127.0.0.1.members.test'] },
    { rejoinSeeds: [FOREIGN] },
  ])('%j is refused with both remedies, and accepted with either', (options) => {
    expect(() => resolveOptions(options)).toThrow(expect.objectContaining(refused))
    expect(() => resolveOptions({ ...options, encryptionKeys: KEY })).not.toThrow()
    expect(() => resolveOptions({ ...options, allowedCidrs: NETWORKS, label: '' })).not.toThrow()
  })

  it.each<[string, NodeOptions]>([
    ['an unset key', { encryptionKeys: undefined }],
    ['a list with an unset key', { encryptionKeys: [undefined] }],
    ['an empty key', { encryptionKeys: '' }],
    ['a list with a blank key', { encryptionKeys: [' '] }],
    ['no keys', { encryptionKeys: [] }],
    ['a key that incoming gossip does not need', { encryptionKeys: KEY, gossipVerifyIncoming: false }],
    ['a key that outgoing gossip does not use', { encryptionKeys: KEY, gossipVerifyOutgoing: false }],
    ['networks alone', { allowedCidrs: NETWORKS }],
    ['a label alone', { label: 'prod', allowedCidrs: [] }],
    ['TLS without a CA', { transport: 'tcp', tls: { ...tls, ca: '' } }],
    ['TLS that admits any client', { transport: 'tcp', tls: { ...tls, clientAuth: 'none' } }],
    ['TLS that trusts any server', { transport: 'tcp', tls: { ...tls, insecureSkipVerify: true } }],
    ['the serf profile', { profile: 'serf' }],
  ])('%s is not enough, but runs on loopback', async (_, options) => {
    await expect(start({ ...options, bindAddress: FOREIGN })).rejects.toMatchObject(refused)
    expect((await start(options)).address).toMatch(/^127\.0\.0\.1:/)
  })

  it('a seed is refused when a provider lists it at the start, and in join()', async () => {
    await expect(start({ join: [() => [FOREIGN]] })).rejects.toMatchObject({ name: 'NodeError', ...refused })
    await expect((await start({})).join([FOREIGN])).rejects.toMatchObject(refused)
  })

  it('a seed that a provider adds later fails, and the others are joined', async () => {
    const peer = await start({})
    const seeds: string[] = []
    const node = await start({ join: [() => seeds], joinRetry: { minBackoffMs: 10 } })
    seeds.push(FOREIGN, peer.address)
    await expect
      .poll(() => node.seeds(), { timeout: 20_000 })
      .toMatchObject([{ outcome: 'failed', reason: refused.message }, { outcome: 'joined' }])
  })
})

describe('a Memberlist', () => {
  function member(transport: Transport, options: Partial<MemberlistOptions> = {}): Memberlist {
    const memberlist = new Memberlist({ name: 'a', transport, logger: false, ...options })
    onTestFinished(() => memberlist.close())
    return memberlist
  }

  it('listens on loopback by default, and refuses another address', async () => {
    const memberlist = member(udpTcpTransport({ bindPort: 0 }))
    await memberlist.start()
    expect(memberlist.address).toMatch(/^127\.0\.0\.1:/)
    await expect(member(udpTcpTransport({ bindAddress: FOREIGN })).start()).rejects.toMatchObject(refused)
  })

  it('refuses another address behind a wrapper of the transport', async () => {
    const transport = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, advertiseAddress: FOREIGN })
    const listen = transport.listen.bind(transport)
    transport.listen = () => listen({ onPacket() {}, onStream() {}, onDrop() {} })
    await expect(member(transport).start()).rejects.toMatchObject(refused)
  })

  it('neither answers nor contacts a member outside allowedCidrs, on any transport', async () => {
    const network = memoryNetwork()
    const inside = member(network.transport('10.0.0.1:7946'), { allowedCidrs: NETWORKS })
    const outside = member(network.transport(`${FOREIGN}:7946`), { name: 'b' })
    await Promise.all([inside.start(), outside.start()])
    expect((await outside.join([inside.address])).joinedCount).toBe(0)
    const reason = expect.stringContaining('outside the allowed networks')
    expect((await inside.join([outside.address])).seeds).toMatchObject([{ ok: false, reason }])
    expect([inside.members().length, outside.members().length]).toEqual([1, 1])
  })
})

it('a CA keeps a client without a certificate from reading the state', async () => {
  const { address } = await start({ bindAddress: '127.0.0.1', transport: 'tcp', tls })
  await expect(observe([address], { tls: { ca: ca.cert } })).rejects.toMatchObject({ code: 'NOT_OBSERVED' })
  expect((await observe([address], { tls })).members()).toHaveLength(1)
})

it.each<[NodeOptions['encryptionKeys']]>([[`${KEY}, ${OTHER_KEY}\n`], [[KEY, undefined, Buffer.alloc(16, 9)]]])(
  'keys are read from base64 text in their order (%#)',
  async (encryptionKeys) => {
    const { keyring } = await start({ bindAddress: '127.0.0.1', encryptionKeys })
    expect(keyring.keys().map((key) => Buffer.from(key).toString('base64'))).toEqual([KEY, OTHER_KEY])
  },
)
