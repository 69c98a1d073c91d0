// Goal: a burst of changes reaches a Go member in a few gossip rounds, without drops or losses. Method: two hearsay
// members simultaneously send equal bursts to one Go member each. One of them sends a single packet per round, as Go
// does.
import { lan, Memberlist } from '@hearsay/membership'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { udpTcpTransport } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { TappedTransport } from '../src/tapped-transport.ts'

const CHANGES = 300

async function pair(version: 'v0.7.0' | 'v0.5.0', gossipBursts: boolean) {
  const go = await MemberlistPeer.start({ name: 'go-1', version })
  const transport = new TappedTransport(udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }))
  const tuning = { ...lan, gossip: { ...lan.gossip, intervalMs: 50 } }
  const member = new Memberlist({ name: 'ts-1', transport, tuning, policy: { gossipBursts }, logger: false })
  await member.start()
  await member.join([go.address])
  await waitFor('both know each other', async () => (await go.names()).length === 2)
  const sent = (): number =>
    new Set(
      transport
        .messagesTo(go.address)
        .flatMap((message) => (message.type === 'user' ? [Buffer.from(message.payload).toString()] : [])),
    ).size
  const arrived = (): number => new Set(go.messages()).size
  const end = () => Promise.all([go.kill(), member.close()]).then(() => {})
  return { go, member, sent, arrived, [Symbol.asyncDispose]: end }
}

it.each(['v0.7.0', 'v0.5.0'] as const)(
  'a burst reaches a memberlist %s member much sooner than with one packet per gossip round',
  async (version) => {
    await using bursts = await pair(version, true)
    await using single = await pair(version, false)
    for (let index = 0; index < CHANGES; index++)
      for (const { member } of [bursts, single]) member.broadcast(`${index}`, Buffer.from(`${index} `.padEnd(200, '.')))
    // Both senders run their gossip rounds at the same times, since they share a process.
    await waitFor('the burst is sent', () => bursts.sent() === CHANGES)
    expect(single.sent()).toBeLessThan(CHANGES / 2)
    for (const { arrived } of [bursts, single]) await waitFor('all is there', () => arrived() === CHANGES)
    expect([...bursts.go.complaints(), ...bursts.go.doubts()]).toEqual([])
    expect(await bursts.go.health()).toBe(0)
  },
)
