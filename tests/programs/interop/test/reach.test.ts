// Goal: very many or very large messages arrive, and members that are unreachable by UDP are treated as memberlist
// treats them. Method: real processes, and a hearsay transport that records packets or drops those of one peer.

import { createHash } from 'node:crypto'
import { observe } from '@hearsay/node'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { udpTcpTransport } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { hearing, ourNode, statusOf } from '../src/our-node.ts'
import { detection, goProbes } from '../src/patience.ts'
import { TappedTransport } from '../src/tapped-transport.ts'

/** Leaves more than a second for stream and indirect pings after the direct ping times out. */
const probe = { intervalMs: 2000, timeoutMs: 700 }
const times = { gossipIntervalMs: 50, ...goProbes(probe) }
const tuning = { gossip: { intervalMs: 50 }, probe }
const common = { profile: 'lan', kvTraffic: false, tuning } as const
const tapped = (packetBudgetBytes = 1400): TappedTransport =>
  new TappedTransport(udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, packetBudgetBytes }))

const COMPOUND = 7
const CHECKSUM = 12
const MAX_PARTS = 255
const CHECKSUM_HEADER_BYTES = 5

describe('300 broadcasts of two bytes in one tick', () => {
  const count = 300
  /** Packet size that fits all broadcasts, so that only the number of parts limits a packet. */
  const budgetBytes = 4000
  const numbered = Array.from({ length: count }, (_, index) => Buffer.from([index >> 8, index & 255]))
  const asText = numbered.map((payload) => payload.toString('latin1'))
  /** How many parts a packet has that is neither labelled, encrypted nor compressed. */
  const partsIn = (packet: Uint8Array): number => {
    const message = packet[0] === CHECKSUM ? packet.subarray(CHECKSUM_HEADER_BYTES) : packet
    return message[0] === COMPOUND ? message[1]! : 1
  }

  it('are all delivered from Go to hearsay, 255 of them in one packet', async () => {
    const tap = tapped()
    // Disables probes, because memberlist miscounts the parts when it piggybacks more than 255 on a ping or ack.
    const quiet = { probeIntervalMs: 60_000, compression: false, udpBufferSizeBytes: budgetBytes }
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times, ...quiet })
    await using node = await ourNode('ts-1', {
      ...common,
      compression: 'none',
      tuning: { ...tuning, probe: { intervalMs: 0 } },
      transport: tap,
      join: [go.address],
    })
    const heard = hearing(node)
    await waitFor('Go lists us', async () => (await go.members()).length === 2)
    await go.broadcastMany(count)
    await waitFor('all are here', () => asText.every((each) => heard.messages.includes(each)), {
      view: () => new Set(heard.messages).size,
    })
    expect(Math.max(...tap.received.map(partsIn))).toBe(MAX_PARTS)
    expect(node.metrics().membership.drops).toEqual({})
  })

  it.each([
    ['by gossip', 50],
    ['on pings and acks', 0],
  ])('are all delivered from hearsay to Go, at most 255 per packet, %s', async (_, intervalMs) => {
    const tap = tapped(budgetBytes)
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times, compression: false })
    await using node = await ourNode('ts-1', {
      ...common,
      tuning: { ...tuning, gossip: { intervalMs } },
      compression: 'none',
      transport: tap,
      join: [go.address],
    })
    await waitFor('Go lists us', async () => (await go.members()).length === 2)
    for (const payload of numbered) node.broadcast(payload, { reliable: false })
    await waitFor('all are there', () => {
      const messages = new Set(go.messages())
      return asText.every((each) => messages.has(each))
    })
    expect(Math.max(...tap.sent.map(partsIn))).toBe(MAX_PARTS)
    // Go would log a warning for a packet with an invalid part count.
    expect(go.complaints()).toEqual([])
    expect(go.messages().filter((each) => !asText.includes(each))).toEqual([])
  })
})

describe('a user message of 1 MiB', () => {
  const sizeBytes = 2 ** 20

  it.each([
    ['plain', false, []],
    ['compressed and encrypted', true, [new Uint8Array(32).fill(7)]],
  ] as const)('is sent as a stream both ways, %s', async (_, compression, keys) => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times, compression, secretKeys: keys })
    await using node = await ourNode('ts-1', {
      ...common,
      compression: compression ? 'lzw' : 'none',
      encryptionKeys: keys,
      join: [go.address],
    })
    const digest = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')
    const heard: string[] = []
    node.on('message', ({ payload }) => heard.push(digest(payload)))
    await waitFor('Go lists us', async () => (await go.members()).length === 2)
    const ours = Uint8Array.from({ length: sizeBytes }, (_, index) => (index * index) >> 7)
    await node.send('go-1', ours)
    const theirs = await go.sendLarge('ts-1', sizeBytes)
    expect(theirs.sizeBytes).toBe(sizeBytes)
    await waitFor('ours is there', () =>
      go.events.some((each) => each.sizeBytes === sizeBytes && each.sha256 === digest(ours)),
    )
    await waitFor('theirs is here', () => heard.includes(theirs.sha256))
    expect(go.complaints()).toEqual([])
    expect(node.metrics().membership.drops).toEqual({})
  })
})

describe.concurrent('between two members whose packets are lost', () => {
  it('stream pings keep both members alive', async () => {
    const tap = tapped()
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using node = await ourNode('ts-1', { ...common, transport: tap, join: [go.address] })
    const heard = hearing(node)
    await waitFor('Go lists us', async () => (await go.members()).length === 2)
    tap.mute(go.address)
    const overTcp = (): number => go.logged(/connect to ts-1 over TCP but UDP probes failed/).length
    await waitFor('Go reached us by stream', () => overTcp() >= 3, { ...detection, view: () => go.complaints() })
    await waitFor('packets of both were lost', () => tap.lost >= 6)
    expect(statusOf(node, 'go-1')).toBe('alive')
    expect(heard.events.filter(({ type }) => /suspect|fail|leave/.test(type))).toEqual([])
    expect(go.heard('leave', 'ts-1')).toBe(false)
    expect(go.logged(/Suspect ts-1|Refuting/)).toEqual([])
  })

  it('Go lists the hearsay member as left, not dead, when it leaves', async () => {
    const tap = tapped()
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times, pushPullIntervalMs: 600_000 })
    await using node = await ourNode('ts-1', { ...common, transport: tap, join: [go.address] })
    await waitFor('Go lists us', async () => (await go.members()).length === 2)
    tap.mute(go.address)
    await node.leave()
    await waitFor('Go says that we are gone', () => go.heard('leave', 'ts-1'), detection)
    // Go's event is the same for a failure; its state tells them apart.
    const observation = await observe([go.address], { transport: 'udp' })
    expect(observation.members().find(({ name }) => name === 'ts-1')?.status).toBe('left')
    expect(go.logged(/Suspect ts-1|Marking ts-1/)).toEqual([])
  })

  // Only one of the two probes. Otherwise hearsay might reach its verdict first, reconnect by stream, and so refute
  // Go's suspicion, again and again.
  it.each(['Go', 'hearsay'])('%s declares the other dead when stream pings are off', async (prober) => {
    const tap = tapped()
    const isGo = prober === 'Go'
    await using go = await MemberlistPeer.start({
      name: 'go-1',
      ...times,
      ...(!isGo && { probeIntervalMs: 600_000 }),
      pushPullIntervalMs: 600_000,
      disableTcpPings: true,
    })
    await using node = await ourNode('ts-1', {
      ...common,
      tuning: {
        ...tuning,
        probe: isGo ? { intervalMs: 0 } : { ...probe, streamFallback: false },
        pushPull: { intervalMs: 0 },
      },
      transport: tap,
      join: [go.address],
    })
    const heard = hearing(node)
    await waitFor('Go lists us', async () => (await go.members()).length === 2)
    tap.mute(go.address)
    const hasVerdict = (): boolean =>
      isGo ? go.heard('leave', 'ts-1') : heard.events.some(({ type }) => type === 'fail')
    await waitFor('the verdict', hasVerdict, detection)
  })

  it.each([
    ['Go', true],
    ['ours', false],
  ] as const)('a third member, %s, relays indirect pings for both when stream pings are off', async (_, thirdIsGo) => {
    const tap = tapped()
    const noFallback = { ...common, tuning: { ...tuning, probe: { ...tuning.probe, streamFallback: false } } }
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times, disableTcpPings: true })
    await using node = await ourNode('ts-1', { ...noFallback, transport: tap, join: [go.address] })
    await using third = thirdIsGo
      ? await MemberlistPeer.start({ name: 'third', ...times })
      : await ourNode('third', noFallback)
    await go.join(third.address)
    await waitFor('everybody is there', async () => (await go.members()).length === 3 && node.members().length === 3)
    const heard = hearing(node)
    tap.mute(go.address)
    // Each failed direct ping, from either side, leads to an indirect ping that the third member relays.
    await waitFor('Go could not ping us', () => go.logged(/Failed UDP ping: ts-1/).length >= 3, {
      ...detection,
      view: () => go.doubts(),
    })
    await waitFor('we could not ping Go', () => (node.metrics().membership.messagesOut['indirect-ping'] ?? 0) >= 3, {
      ...detection,
      view: () => node.metrics().membership.messagesOut,
    })
    expect(statusOf(node, 'go-1')).toBe('alive')
    expect(heard.events.filter(({ type }) => /suspect|fail|leave/.test(type))).toEqual([])
    expect(go.logged(/Suspect ts-1|Refuting/)).toEqual([])
    expect(go.heard('leave', 'ts-1')).toBe(false)
  })
})
