// Goal: a member of ours joins a running dskit cluster, takes part and leaves, and no dskit member logs a warning.
// Method: real dskit stores with a label and TLS, or with the settings that a test names.
import { ringDesc } from '@hearsay/ring'
import { type DskitFlags, DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { afterAll, describe, expect, it } from 'vitest'
import { authorities, member } from '../src/certificates.ts'
import { ourNode } from '../src/our-node.ts'

const key = 'collectors/ring'
const [ca] = await authorities()
const certificate = await member(ca)
afterAll(() => certificate[Symbol.dispose]())

/** Returns an instance's state from the peer's push/pull state, which includes instances that have left. */
async function stateIn(go: DskitPeer, id: string): Promise<string | undefined> {
  const found = (await go.pairs()).find((pair) => pair.key === key)
  return found && (ringDesc.toJson(ringDesc.decode(found.value)).ingesters[id]?.state as string | undefined)
}

describe('a dskit cluster of three with a label and TLS', () => {
  it('lists a hearsay member and its ACTIVE instance, and marks both as left when it stops', async () => {
    const flags: DskitFlags = { ...certificate.flags, 'cluster-label': 'prod', 'pullpush-interval': '1s' }
    await using first = await DskitPeer.start('go-1', flags)
    await using second = await DskitPeer.start('go-2', flags)
    await using third = await DskitPeer.start('go-3', flags)
    const peers = [first, second, third]
    for (const peer of [second, third]) await peer.join(first.address)
    const node = await ourNode('ts-1', {
      profile: 'mimir',
      label: 'prod',
      tls: certificate.tls,
      tuning: { pushPull: { intervalMs: 1000 } },
      join: [second.address],
    })
    await node.ring(key, { instanceId: 'ingester-ts' }).join({ tokens: 64 })
    for (const peer of peers) {
      await waitFor('it counts four', async () => (await peer.metric('cluster_members_count')) === 4)
      await waitFor('our instance is ACTIVE', async () => (await peer.ring(key))?.['ingester-ts']?.state === 'ACTIVE')
    }
    for (const peer of peers) expect(peer.complaints()).toEqual([])
    await node.leave()
    for (const peer of peers) {
      // A member that had to be detected as dead would be counted until its suspicion timed out, after 20 s or more.
      await waitFor('it counts three', async () => (await peer.metric('cluster_members_count')) === 3, {
        timeoutMs: 10_000,
      })
      await waitFor('our instance is LEFT', async () => (await stateIn(peer, 'ingester-ts')) === 'LEFT')
      // A peer that has not yet received the leave may still be connecting to our member.
      expect(peer.complaints().filter((line) => !/connection reset|EOF|connection refused/.test(line))).toEqual([])
    }
  })
})

it('a dskit member that joins a hearsay member exchanges the full state with it', async () => {
  const never = { 'gossip-interval': '1h', 'pullpush-interval': '0s' }
  await using go = await DskitPeer.start('go-1', never)
  await using node = await ourNode('ts-1', {
    profile: 'mimir',
    tuning: { gossip: { intervalMs: 0 }, pushPull: { intervalMs: 0 }, probe: { intervalMs: 0 } },
  })
  await node.ring(key, { instanceId: 'ingester-ts' }).join({ tokens: 8 })
  await go.register(key, 'ingester-go', [1])
  expect(await go.join(node.address)).toBe(1)
  expect(Object.keys((await go.ring(key))!).sort()).toEqual(['ingester-go', 'ingester-ts'])
  await waitFor('we have merged theirs', () => node.ring(key).instances().length === 2)
  expect(node.metrics().kv.receivedBroadcasts).toBe(0)
})

it('members that compress with LZW and not at all read the messages of each other', async () => {
  await using lzw = await DskitPeer.start('go-lzw')
  await using plain = await DskitPeer.start('go-plain', { 'compression-enabled': false })
  await using node = await ourNode('ts-1', {
    profile: 'mimir',
    compression: 'none',
    join: [lzw.address, plain.address],
  })
  await node.ring(key, { instanceId: 'ingester-ts' }).join({ tokens: 512 })
  // Large enough to be worth compressing.
  const tokens = (from: number) => Array.from({ length: 512 }, (_, index) => from + index)
  await lzw.register(key, 'ingester-lzw', tokens(1000))
  await plain.register(key, 'ingester-plain', tokens(5000))
  const all = ['ingester-lzw', 'ingester-plain', 'ingester-ts']
  for (const peer of [lzw, plain])
    await waitFor(
      'it has all three',
      async () =>
        Object.keys((await peer.ring(key)) ?? {})
          .sort()
          .join() === all.join(),
    )
  await waitFor('we have all three', () => node.ring(key).instances().length === 3)
  expect(node.metrics().membership.drops).toEqual({})
  expect([...lzw.complaints(), ...plain.complaints()]).toEqual([])
})
