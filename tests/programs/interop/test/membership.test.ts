// Goal: memberlist and hearsay members form one cluster. Method: v0.7.0 processes on loopback. Each behaviour is
// checked from both sides, for each configurable packet format.

import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { udpTcpTransport } from '@hearsay/transport'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { metaOf, ourNode, statusOf } from '../src/our-node.ts'
import { detection, goProbes, often } from '../src/patience.ts'
import { TappedTransport } from '../src/tapped-transport.ts'

const times = goProbes(often)
const tuning = { probe: often }
const text = (value: string): Uint8Array => new TextEncoder().encode(value)

const ways = [
  { title: 'plain', compression: false, label: '' },
  { title: 'compressed, labelled', compression: true, label: 'prod' },
  ...nightlyOnly(
    { title: 'compressed', compression: true, label: '' },
    { title: 'plain, labelled', compression: false, label: 'prod' },
  ),
]

describe.concurrent.each(ways)('a cluster with memberlist v0.7.0, $title', ({ compression, label }) => {
  const ours = { profile: 'lan', kvTraffic: false, tuning, label, compression: compression ? 'lzw' : 'none' } as const
  const theirs = { ...times, compression, label }

  it('lists both as alive, with their metadata, after we join Go', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', meta: 'from go', ...theirs })
    await using node = await ourNode('ts-1', { ...ours, join: [go.address], meta: text('from ts') })
    expect(node.joined).toBe(true)
    expect(statusOf(node, 'go-1')).toBe('alive')
    expect(metaOf(node, 'go-1')).toBe('from go')
    await waitFor('Go lists us', async () =>
      (await go.members()).some(
        ({ name, meta }) => name === 'ts-1' && Buffer.from(meta ?? '', 'base64').toString() === 'from ts',
      ),
    )
    expect(go.complaints()).toEqual([])
  })

  it('lists all three everywhere after a second Go member joins us', async () => {
    await using node = await ourNode('ts-1', ours)
    await using first = await MemberlistPeer.start({ name: 'go-1', ...theirs })
    await using second = await MemberlistPeer.start({ name: 'go-2', ...theirs })
    expect(await first.join(node.address)).toBe(1)
    expect(await second.join(node.address)).toBe(1)
    await waitFor('we list both', () => statusOf(node, 'go-1') === 'alive' && statusOf(node, 'go-2') === 'alive')
    for (const go of [first, second])
      await waitFor('each Go member lists three', async () => (await go.members()).length === 3)
    expect([...first.complaints(), ...second.complaints()]).toEqual([])
  })

  it('delivers user messages by packet, by stream and by broadcast, both ways', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...theirs })
    await using node = await ourNode('ts-1', { ...ours, join: [go.address] })
    const heard: string[] = []
    node.on('message', ({ payload }) => heard.push(Buffer.from(payload).toString('latin1')))
    await waitFor('Go lists us', async () => (await go.members()).length === 2)
    const bytes = Uint8Array.from({ length: 256 }, (_, index) => index)
    await node.send('go-1', text('packet'), { reliable: false })
    await node.send('go-1', bytes)
    await node.broadcast(text('broadcast'))
    await go.send('ts-1', text('packet'), 'packet')
    await go.send('ts-1', bytes, 'stream')
    await go.broadcast(text('broadcast'))
    const wanted = ['packet', 'broadcast', Buffer.from(bytes).toString('latin1')]
    await waitFor('all three, there', () => wanted.every((payload) => go.messages().includes(payload)), {
      view: () => go.messages(),
    })
    await waitFor('all three, here', () => wanted.every((payload) => heard.includes(payload)), { view: () => heard })
    expect(go.complaints()).toEqual([])
  })

  it('shows new metadata on both sides', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...theirs })
    await using node = await ourNode('ts-1', { ...ours, join: [go.address] })
    await waitFor('Go lists us', async () => (await go.members()).length === 2)
    await node.updateMeta(text('second'))
    await go.updateMeta('zweite')
    await waitFor('Go sees ours', async () =>
      (await go.members()).some(
        ({ name, meta }) => name === 'ts-1' && Buffer.from(meta ?? '', 'base64').toString() === 'second',
      ),
    )
    await waitFor('we see theirs', () => metaOf(node, 'go-1') === 'zweite')
    expect(go.heard('update', 'ts-1')).toBe(true)
  })

  it('lists a member that leaves as left, not as failed, on both sides', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...theirs })
    await using other = await MemberlistPeer.start({ name: 'go-2', ...theirs })
    await using node = await ourNode('ts-1', { ...ours, join: [go.address] })
    await using leaver = await ourNode('ts-2', { ...ours, join: [go.address] })
    await other.join(go.address)
    await waitFor('everybody is there', async () => (await go.members()).length === 4 && node.members().length === 4)
    await other.leave()
    await waitFor('we record left', () => statusOf(node, 'go-2') === 'left', { view: () => node.members() })
    await leaver.leave()
    await waitFor('Go says leave', () => go.heard('leave', 'ts-2'))
    await waitFor('we record left', () => statusOf(node, 'ts-2') === 'left')
    // A failure would have been suspected first, and Go logs that.
    expect(go.complaints()).toEqual([])
    expect(go.events.filter(({ line }) => line?.includes('ts-2') && /suspect|Suspect|failed/.test(line))).toEqual([])
  })

  it('declares a killed Go process dead', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...theirs })
    await using victim = await MemberlistPeer.start({ name: 'go-2', ...theirs })
    await using node = await ourNode('ts-1', { ...ours, join: [go.address, victim.address] })
    await waitFor('everybody is there', async () => (await go.members()).length === 3 && node.members().length === 3)
    await victim.kill()
    await waitFor('we find it dead', () => statusOf(node, 'go-2') === 'dead', {
      ...detection,
      view: () => node.members(),
    })
    await waitFor('Go finds it dead', () => go.heard('leave', 'go-2'), detection)
    expect(statusOf(node, 'go-1')).toBe('alive')
  })

  it('lets Go declare a hearsay node dead when it stops without leaving', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...theirs })
    await using node = await ourNode('ts-1', { ...ours, join: [go.address] })
    const victim = await ourNode('ts-2', { ...ours, join: [go.address] })
    await waitFor('everybody is there', async () => (await go.members()).length === 3 && node.members().length === 3)
    await victim.close()
    await waitFor('Go finds it dead', () => go.heard('leave', 'ts-2'), detection)
    await waitFor('we find it dead', () => statusOf(node, 'ts-2') === 'dead', detection)
  })
})

describe('a member with another label', () => {
  it('is rejected on both sides, and hearsay counts the drops', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', label: 'prod' })
    await using node = await ourNode('ts-1', {
      kvTraffic: false,
      label: 'test',
      join: [go.address],
      joinTimeoutMs: 3000,
    })
    expect(node.joined).toBe(false)
    expect(node.seeds()[0]?.outcome).toBe('failed')
    await expect(go.join(node.address)).rejects.toThrow()
    expect(node.metrics().membership.drops['label-mismatch']).toBeGreaterThan(0)
    expect(node.members()).toHaveLength(1)
    expect(await go.members()).toHaveLength(1)
  })
})

describe.concurrent('a hearsay member that Go probes', () => {
  it('refutes a suspicion raised by Go', async () => {
    const tap = new TappedTransport(udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }))
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using _node = await ourNode('ts-1', { kvTraffic: false, tuning, transport: tap, join: [go.address] })
    const record = async () => (await go.states()).find(({ name }) => name === 'ts-1')
    const before = await waitFor('Go knows us', record)
    tap.cutOff(true)
    await waitFor('Go suspects us', async () => (await record())?.status === 'suspect', detection)
    tap.cutOff(false)
    await waitFor('the suspicion has ended', async () => (await record())?.status !== 'suspect')
    expect((await record())?.status).toBe('alive')
    expect((await record())?.incarnation).toBeGreaterThan(before.incarnation)
    expect(go.heard('leave', 'ts-1')).toBe(false)
  })

  it('answers every probe', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using other = await MemberlistPeer.start({ name: 'go-2', ...times })
    await using node = await ourNode('ts-1', { kvTraffic: false, tuning, join: [go.address, other.address] })
    expect(node.joined).toBe(true)
    await waitFor('everybody is there', async () => (await go.members()).length === 3)
    await waitFor('each has probed us twice', () => (node.metrics().membership.messagesIn.ping ?? 0) >= 4)
    expect((await go.members()).map(({ name }) => name).sort()).toEqual(['go-1', 'go-2', 'ts-1'])
    expect(await go.ask('health')).toBe(0)
    expect(go.complaints()).toEqual([])
  })
})
