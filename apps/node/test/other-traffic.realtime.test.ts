// Goal: only a misconfigured member raises a warning or an alert about a label, a key, TLS or a version. Method: nodes
// on loopback receive the traffic of other programs, and then that of members with other settings.
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tcpTransport, udpTcpTransport } from '@hearsay/transport'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { encodePacket, encodeStreamMessage, Keyring, labelHeader, Part, sealPacket } from '@hearsay/wire'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { NodeOptions } from '../src/options.ts'
import { soon, start } from './nodes.ts'
import { otherTraffic } from './other-traffic.ts'

const alerts = readFileSync(new URL('../../../docs/monitoring/alerts.yaml', import.meta.url), 'utf8')
const alerted = [...alerts.matchAll(/(?:reason|cause)=~"(.*?)"/g)].map(([, reasons]) => new RegExp(`^(?:${reasons})$`))

const [ca, foreign] = [await authority('Cluster authority'), await authority('Foreign authority')]
const tls = { ...(await ca.issue({ name: 'member' })), ca: ca.cert }
const stranger = await foreign.issue({ name: 'stranger' })
const [key, otherKey] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)]
const tcp = { transport: 'tcp' } as const

const setups = {
  'default options': {},
  'a label': { label: 'prod' },
  'a key': { encryptionKeys: [key] },
  'a label and a key': { label: 'prod', encryptionKeys: [key] },
  'the tcp transport': tcp,
  'the tcp transport, a label and a key': { ...tcp, label: 'prod', encryptionKeys: [key] },
  TLS: { ...tcp, tls },
  'mutual TLS': { ...tcp, tls: { ...tls, clientAuth: 'require' } },
} satisfies Record<string, NodeOptions>

async function watched(options: NodeOptions) {
  const warnings: unknown[] = []
  const warn = (_: string, { code }: { code?: unknown } = {}) => void warnings.push(code)
  const logger = { debug() {}, info() {}, warn, error: warn }
  const node = await start({ bindAddress: '127.0.0.1', bindPort: 0, logger, ...options })
  /** Returns the warning codes, and the counted reasons for which a shipped alert fires. */
  const blames = () => {
    const { drops, ignoredMessages } = node.metrics().membership
    const reasons = Object.keys({ ...drops, ...ignoredMessages })
    return [...new Set(warnings), ...reasons.filter((reason) => alerted.some((pattern) => pattern.test(reason)))]
  }
  return { node, blames, port: Number(node.address.split(':')[1]) }
}

it.each(Object.entries(setups))(
  'a node with %s blames no member for the traffic of other programs',
  async (_, options) => {
    const { node, blames, port } = await watched(options)
    const blamed: Record<string, unknown[]> = {}
    for (const [name, send] of Object.entries(otherTraffic(stranger))) {
      await send(port)
      const added = blames().filter((blame) => !Object.values(blamed).flat().includes(blame))
      if (added.length > 0) blamed[name] = added
    }
    expect(blamed).toEqual({})
    // A member that joins afterwards shows that the node has read all the traffic, and still works.
    await watched({ ...options, join: [node.address], requireJoin: true })
    expect(blames()).toEqual([])
    expect(node.metrics().membership.drops).not.toEqual({})
  },
)

const label = ['HEARSAY_LABEL_MISMATCH', 'label-mismatch']
const wrongKey = ['HEARSAY_ENCRYPTION_KEY_MISMATCH', 'decrypt-failed']
const plaintext = ['HEARSAY_PEER_NOT_ENCRYPTED', 'not-encrypted']
const noKey = ['HEARSAY_ENCRYPTION_KEY_MISSING', 'encrypted']

describe('a misconfigured member', () => {
  const settings: [string, NodeOptions, NodeOptions, string[]][] = [
    ['another label', { label: 'prod' }, { label: 'test' }, label],
    ['no label', { label: 'prod' }, {}, label],
    ['a label', {}, { label: 'test' }, label],
    ['a key but no label', setups['a label and a key'], setups['a key'], label],
    ['another key', setups['a key'], { encryptionKeys: [otherKey] }, wrongKey],
    ['no key', setups['a key'], {}, plaintext],
    ['a key', {}, setups['a key'], noKey],
  ]
  it.each<(typeof settings)[number]>([
    ...settings,
    ...settings.map(([name, ours, theirs, blamed]): (typeof settings)[number] => [
      `${name}, on the tcp transport`,
      { ...ours, ...tcp },
      { ...theirs, ...tcp },
      blamed,
    ]),
    ['no TLS', setups.TLS, tcp, ['transport-tls-failed']],
    ['a label but no TLS', setups.TLS, { ...tcp, label: 'prod' }, ['transport-tls-failed']],
    ['a key but no TLS', setups.TLS, { ...tcp, ...setups['a key'] }, ['transport-tls-failed']],
    ['a foreign certificate', setups['mutual TLS'], { ...tcp, tls: { ...tls, ...stranger } }, ['transport-tls-failed']],
  ])('with %s is reported when it joins', async (_, ours, theirs, blamed) => {
    const { node, blames } = await watched(ours)
    await (await watched(theirs)).node.join([node.address])
    await soon(() => expect(blames()).toEqual(blamed))
  })

  it.each<[string, NodeOptions, NodeOptions['tls']]>([
    ['another CA', setups.TLS, { ...tls, ca: foreign.cert }],
    ['another server name', setups.TLS, { ...tls, serverName: 'other' }],
  ])('with %s reports that itself, since its seed cannot tell it from a health check', async (_, ours, tls) => {
    const seed = await watched(ours)
    const { node, blames } = await watched({ ...tcp, tls })
    await node.join([seed.node.address])
    await soon(() => expect(blames()).toEqual(['transport-tls-failed']))
  })

  it.each<[string, NodeOptions['tls']]>([
    ['is signed by a CA that is not in', { ...tls, ca: foreign.cert }],
    ['is not valid for the name other', { ...tls, serverName: 'other' }],
  ])("fails its start if its seed's certificate %s", async (reason, tls) => {
    const { node } = await watched(setups.TLS)
    await expect(watched({ ...tcp, tls, join: [node.address] })).rejects.toMatchObject({
      code: 'JOIN_FAILED',
      message: expect.stringContaining(reason),
    })
  })

  it('fails its start if its seed answers that it requires a certificate', async () => {
    const { node } = await watched(setups['mutual TLS'])
    const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, tls: { ca: ca.cert } })
    await expect(start({ transport, logger: false, join: [node.address] })).rejects.toMatchObject({
      code: 'JOIN_FAILED',
      message: expect.stringContaining('requires a client certificate'),
    })
  })

  it.each(Object.entries({ label: setups['a label'], key: setups['a key'] }))(
    'with another transport is not blamed for its %s',
    async (_, options) => {
      const { node, blames } = await watched(options)
      await (await watched({ ...options, ...tcp })).node.join([node.address])
      await soon(() => expect(node.metrics().membership.drops.unrecognized).toBeGreaterThan(0))
      expect(blames()).toEqual([])
    },
  )

  const encryption = { keyring: new Keyring([otherKey]) }
  const ping = { type: 'ping', seqNo: 1, node: 'a', sourceAddress: null, sourcePort: 0, sourceNode: '' } as const
  const parts = [new Part(ping), new Part(ping)]
  it.each<[string, NodeOptions, Uint8Array, string[]]>([
    ['a ping', setups['a label'], encodePacket(parts.slice(1)), label],
    ['a compound message', setups['a key'], encodePacket(parts), plaintext],
    ['a checksum', setups['a key'], encodePacket(parts, { checksum: true, compression: 'lzw' }), plaintext],
    ['a label and a key', {}, sealPacket(encodePacket(parts), { label: 'test', encryption }), label],
    [
      'another key',
      setups['a label and a key'],
      sealPacket(encodePacket(parts), { label: 'prod', encryption }),
      wrongKey,
    ],
  ])('is reported for one packet with %s', async (_, ours, packet, blamed) => {
    const { node, blames } = await watched(ours)
    const sender = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
    await sender.listen({ onPacket() {}, onStream() {}, onDrop() {} })
    onTestFinished(() => sender.close())
    sender.send(node.address, packet, 'probe')
    await soon(() => expect(blames()).toEqual(blamed))
  })

  it('is recognized by its address when it changes its key, since its packets have no structure', async () => {
    const options = { ...setups['a key'], tuning: { probe: { intervalMs: 0 }, pushPull: { intervalMs: 0 } } }
    const { node, blames } = await watched(options)
    const { node: peer } = await watched({ ...options, join: [node.address], requireJoin: true })
    peer.keyring.add(otherKey)
    peer.keyring.use(otherKey)
    await peer.broadcast(Uint8Array.of(1))
    await soon(() => expect(blames()).toEqual(wrongKey))
    expect(node.metrics().membership.drops.unrecognized).toBeUndefined()
  })

  it('is reported when the rest of its request arrives after the label was rejected', async () => {
    const { blames, port } = await watched(setups['a label'])
    const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).resume()
    socket.once('end', () => socket.end(encodeStreamMessage(ping, { compression: 'none' }))).write(labelHeader('test'))
    await soon(() => expect(blames()).toEqual(label))
  })
})

describe.each(Object.entries(setups).slice(0, 4))('a seed of a node with %s', (_, options) => {
  it.each(['HTTP/1.1 400 Bad Request\r\n\r\n', 'SSH-2.0-OpenSSH_9.6\r\n', '-ERR unknown command\r\n', '\nlogin: '])(
    'that replies %j is reported as another program',
    async (reply) => {
      const server = createServer((socket) =>
        socket
          .on('error', () => {})
          .resume()
          .end(reply),
      )
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
      onTestFinished(() => void server.close())
      const { node, blames } = await watched(options)
      const outcome = await node.join([`127.0.0.1:${(server.address() as { port: number }).port}`])
      expect(JSON.stringify(outcome)).toContain('did not reply with the memberlist protocol')
      expect(blames().filter((blame) => blame !== 'HEARSAY_JOIN_FAILED')).toEqual([])
    },
  )
})
