// Goal: TLS interoperates with dskit in both directions, and hearsay explains every rejection. Method: real dskit
// stores with dskit's TLS flags, and hearsay nodes with certificates from the same and from foreign authorities.

import type { HearsayNode, NodeOptions } from '@hearsay/node'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { tcpTransport } from '@hearsay/transport'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { afterAll, describe, expect, it } from 'vitest'
import { authorities, member, nameless } from '../src/certificates.ts'
import { aliveIn, keptLog, type LogLine, ourNode, statusOf } from '../src/our-node.ts'

const key = 'collectors/ring'
const [ca, foreign] = await authorities()
const good = await member(ca)
const stranger = await member(ca, foreign)
const doubter = await member(foreign, ca)
const bare = nameless(ca)
afterAll(() => {
  for (const files of [good, stranger, doubter, bare]) files[Symbol.dispose]()
})

const ours = (options: NodeOptions): NodeOptions => ({
  profile: 'mimir',
  tuning: { pushPull: { intervalMs: 1000 } },
  ...options,
})
/** Returns the error message of a failed join. */
const failure = async (options: NodeOptions): Promise<string> => {
  const outcome = await ourNode('ts-refused', ours({ requireJoin: true, ...options })).catch((error: unknown) => error)
  if (outcome instanceof Error) return outcome.message
  await (outcome as HearsayNode).close()
  throw new Error('it joined')
}
/** Returns sorted, unique tokens that do not compress. */
const spread = (count: number): number[] =>
  Array.from({ length: count }, (_, index) => (Math.imul(index + 1, 2_654_435_761) ^ 0x5bd1e995) >>> 0).sort(
    (a, b) => a - b,
  )
/** Returns the log messages about failed handshakes. */
const refusals = (lines: readonly LogLine[]): string[] =>
  lines.flatMap(({ fields }) => (fields.reason === 'tls-failed' ? [String(fields.detail)] : []))

describe('TLS with dskit', () => {
  it.each([{ clientAuth: 'none' as const }, { clientAuth: 'require' as const }])(
    'each side joins the other, and values travel both ways (client certificates: $clientAuth)',
    async ({ clientAuth }) => {
      await using go = await DskitPeer.start('go-1', good.flags)
      await using node = await ourNode('ts-1', ours({ tls: { ...good.tls, clientAuth }, join: [go.address] }))
      expect(statusOf(node, 'go-1')).toBe('alive')
      await using second = await DskitPeer.start('go-2', good.flags)
      expect(await second.join(node.address)).toBe(1)
      await waitFor('we list both', () => aliveIn(node).length === 3)
      await waitFor('dskit counts three', async () => (await go.metric('cluster_members_count')) === 3)
      await go.register(key, 'ingester-go', [1, 2, 3])
      const ids = (): string[] =>
        node
          .ring(key)
          .instances()
          .map(({ id }) => id)
      await waitFor('we show what dskit registered', () => ids().includes('ingester-go'))
      await node.ring(key, { instanceId: 'ingester-ts', address: '127.0.0.1:9096' }).join({ tokens: 512 })
      await waitFor('dskit shows what we registered', async () => (await second.ring(key))?.['ingester-ts'])
      const { transport } = node.metrics()
      expect([transport.packetsSent, transport.packetsReceived].every((count) => count > 0)).toBe(true)
      expect(transport.drops).toEqual({})
      for (const peer of [go, second]) {
        expect(await peer.metric('tcp_transport_packets_received_errors_total')).toBe(0)
        expect(peer.complaints()).toEqual([])
      }
    },
  )

  it('large packets arrive complete both ways, although dskit closes without reading', async () => {
    await using go = await DskitPeer.start('go-1', { ...good.flags, 'pullpush-interval': '0s' })
    const tuning = { pushPull: { intervalMs: 0 } }
    await using node = await ourNode('ts-1', ours({ tls: good.tls, tuning, join: [go.address] }))
    await waitFor('dskit counts two', async () => (await go.metric('cluster_members_count')) === 2)
    const pushes = await go.metric('state_pushes_total')
    // A quarter of a megabyte, which no socket buffer holds at once.
    await go.register(key, 'ingester-go', spread(60_000))
    await waitFor('we show what dskit registered', () => node.ring(key).instances().length === 1)
    await node.ring(key, { instanceId: 'ingester-ts', address: '127.0.0.1:9096' }).join({ tokens: 60_000 })
    const entry = await waitFor('dskit shows what we registered', async () => (await go.ring(key))?.['ingester-ts'])
    expect(entry.tokens).toHaveLength(60_000)
    expect(await go.metric('state_pushes_total'), 'no full state came after the join').toBe(pushes)
    expect(node.metrics().transport.drops).toEqual({})
    expect(go.complaints()).toEqual([])
  })

  it('the certificate must match the dialled address or the configured server name', async () => {
    using named = await member(ca, ca, { name: 'named', ips: [], names: ['member.cluster'] })
    await using go = await DskitPeer.start('go-1', { ...named.flags, 'tls-server-name': 'member.cluster' })
    expect(await failure({ tls: named.tls, join: [go.address] })).toContain(
      'is not valid for the name 127.0.0.1, but for DNS:member.cluster',
    )
    const tls = { ...named.tls, serverName: 'member.cluster' }
    await using node = await ourNode('ts-1', ours({ tls, join: [go.address] }))
    await waitFor('dskit counts two', async () => (await go.metric('cluster_members_count')) === 2)
    expect(aliveIn(node)).toEqual(['go-1', 'ts-1'])
  })

  it('a CA file with only an intermediate admits its members both ways, and not those of a sibling', async () => {
    const [intermediate, sibling] = [await authority('Intermediate', ca), await authority('Sibling', ca)]
    using own = await member(intermediate)
    using other = await member(intermediate, sibling)
    await using go = await DskitPeer.start('go-1', own.flags)
    await using node = await ourNode('ts-1', ours({ tls: { ...own.tls, clientAuth: 'require' }, join: [go.address] }))
    expect(statusOf(node, 'go-1')).toBe('alive')
    await using second = await DskitPeer.start('go-2', own.flags)
    expect(await second.join(node.address)).toBe(1)
    await using outsider = await DskitPeer.start('go-3', other.flags)
    await expect(go.join(outsider.address)).rejects.toThrow(/certificate signed by unknown authority/)
    await expect(outsider.join(node.address)).rejects.toThrow()
    expect(await failure({ tls: own.tls, join: [outsider.address] })).toContain('is signed by a CA that is not in')
  })

  it('the error names a dskit member with a certificate of another authority', async () => {
    await using go = await DskitPeer.start('go-1', good.flags)
    expect(await failure({ tls: doubter.tls, join: [go.address] })).toContain(
      `the certificate of ${go.address} is signed by a CA that is not in caPath (${doubter.tls.caPath})`,
    )
    expect(await go.metric('cluster_members_count')).toBe(1)
  })

  it('the error says that a dskit member refuses our certificate', async () => {
    const { logger, lines } = keptLog()
    await using node = await ourNode('ts-1', ours({ tls: good.tls, logger }))
    await using go = await DskitPeer.start('go-1', doubter.flags)
    await expect(go.join(node.address)).rejects.toThrow(/certificate signed by unknown authority/)
    await waitFor('we say so', () => refusals(lines).length > 0)
    expect(refusals(lines)[0]).toMatch(/^it rejected our certificate/)
    expect(node.metrics().membership.drops['transport-tls-failed']).toBeGreaterThan(0)
    expect(aliveIn(node)).toEqual(['ts-1'])
  })

  it('the error says that only one side has TLS', async () => {
    await using secured = await DskitPeer.start('go-1', good.flags)
    await using plain = await DskitPeer.start('go-2')
    expect(await failure({ tls: good.tls, join: [plain.address] })).toMatch(/may not use TLS|does not use TLS/)
    await failure({ join: [secured.address] })
    const { logger, lines } = keptLog()
    await using node = await ourNode('ts-1', ours({ tls: good.tls, logger }))
    await expect(plain.join(node.address)).rejects.toThrow()
    await waitFor('we say so', () => refusals(lines).includes('it does not use TLS'))
    expect(node.metrics().membership.drops['transport-tls-failed']).toBeGreaterThan(0)
    expect(aliveIn(node)).toEqual(['ts-1'])
  })
})

describe('client certificates that we require', () => {
  const demanding = { ...good.tls, clientAuth: 'require' as const }

  it('reject a dskit member whose certificate is from another CA', async () => {
    const { logger, lines } = keptLog()
    await using node = await ourNode('ts-1', ours({ tls: demanding, logger }))
    await using go = await DskitPeer.start('go-1', stranger.flags)
    await expect(go.join(node.address)).rejects.toThrow()
    await waitFor('we say so', () => refusals(lines).length > 0)
    expect(refusals(lines)[0]).toMatch(/^its client certificate is signed by a CA that is not in caPath/)
    expect(aliveIn(node)).toEqual(['ts-1'])
  })

  it('are mentioned in the error of a hearsay member whose certificate is from another CA', async () => {
    const { logger, lines } = keptLog()
    await using node = await ourNode('ts-1', ours({ tls: demanding, logger }))
    expect(await failure({ tls: stranger.tls, join: [node.address] })).toMatch(
      /closed the connection right after the TLS handshake: it may require a client certificate/,
    )
    await waitFor('we say so', () => refusals(lines).length > 0)
    expect(refusals(lines)[0]).toMatch(/^its client certificate is signed by a CA that is not in caPath/)
    expect(aliveIn(node)).toEqual(['ts-1'])
  })

  it('are mentioned in the error of a hearsay member without a certificate', async () => {
    const { logger, lines } = keptLog()
    await using node = await ourNode('ts-1', ours({ tls: demanding, logger }))
    // Neither a node nor dskit starts without a certificate, so this member gets a separately built transport.
    const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, tls: bare.tls })
    expect(await failure({ transport, join: [node.address] })).toContain(
      `${node.address} requires a client certificate: set certPath and keyPath`,
    )
    await waitFor('we say so', () => refusals(lines).length > 0)
    expect(refusals(lines)[0]).toBe('it offered no client certificate, and clientAuth is require')
    expect(aliveIn(node)).toEqual(['ts-1'])
  })
})
