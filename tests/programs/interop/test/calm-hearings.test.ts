// Goal: Go members report no problems when hearsay directly notifies them that they are suspected, or that it has left.
// Method: real v0.7.0 members, a false suspicion that only hearsay receives, and a forged alive message for a member
// that has left.

import { Memberlist } from '@hearsay/membership'
import type { HearsayNode } from '@hearsay/node'
import type { GoEvent } from '@hearsay/test-kit/go/go-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { udpTcpTransport } from '@hearsay/transport'
import { parseAddress } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import { describe, expect, it } from 'vitest'
import { agreed } from '../src/agreement.ts'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { hearing, ourNode, statusOf } from '../src/our-node.ts'
import { goProbes, often } from '../src/patience.ts'
import { StandIn } from '../src/stand-in.ts'
import { TappedTransport } from '../src/tapped-transport.ts'

const REFUTES = /Refuting a (dead|suspect) message/
const quiet = { gossipIntervalMs: 50, probeIntervalMs: 60_000, probeTimeoutMs: 30_000, pushPullIntervalMs: 60_000 }
const alive = { status: 'alive' } as const
/**
 * Number of fake members that only ack pings. They absorb most regular probes, so that the Go member is usually
 * notified directly first.
 */
const CROWD = 8

const incarnationOf = (node: HearsayNode, name: string): number =>
  node.members().find((member) => member.name === name)!.incarnation
const comings = (events: readonly GoEvent[], name: string): string[] =>
  events.flatMap((each) => (each.name === name && /join|leave/.test(each.event) ? [each.event] : []))

async function crowdAround(node: HearsayNode): Promise<AsyncDisposable & { readonly slanderer: StandIn }> {
  const members = await Promise.all(Array.from({ length: CROWD }, (_, index) => StandIn.open(`in-${index}`)))
  for (const member of members) {
    member.answersAfterMs = () => 0
    member.announce(node.address, 1)
  }
  return {
    slanderer: members[0]!,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(members.map((member) => member[Symbol.asyncDispose]()))
    },
  }
}

describe('direct notifications that supplement gossip', () => {
  it('a suspected Go member receives the suspect message with our ping and refutes it', async () => {
    const tap = new TappedTransport(udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }))
    await using go = await MemberlistPeer.start({ name: 'go-1', ...quiet })
    await using node = await ourNode('ts-1', {
      profile: 'lan',
      kvTraffic: false,
      // Gossip is effectively off, so the Go member can learn of a suspicion only from a direct ping.
      tuning: {
        gossip: { intervalMs: 60_000 },
        probe: { intervalMs: 1000, timeoutMs: 900 },
        pushPull: { intervalMs: 60_000 },
      },
      transport: tap,
      join: [go.address],
    })
    await using crowd = await crowdAround(node)
    await waitFor('all are there', () => node.members().length === CROWD + 2)
    const heard = hearing(node)
    const numbers = (): number[] =>
      tap.messagesTo(go.address).flatMap((message) => (message.type === 'ping' ? [message.seqNo] : []))
    let suspicions = 0
    // Direct notifications have descending sequence numbers, and probes ascending ones. A suspicion that a probe
    // resolves first causes no notification.
    const hasNotifiedTwice = (): boolean =>
      numbers().some((seqNo, at, all) => all.includes((seqNo - 1) >>> 0, at) && all.includes((seqNo - 2) >>> 0, at))
    while (!hasNotifiedTwice()) {
      const incarnation = incarnationOf(node, 'go-1')
      crowd.slanderer.say(node.address, { type: 'suspect', incarnation, node: 'go-1', from: 'in-0' })
      suspicions++
      await waitFor('it refuted', () => incarnationOf(node, 'go-1') > incarnation && statusOf(node, 'go-1') === 'alive')
    }

    expect(heard.events.filter(({ type }) => type === 'fail')).toEqual([])
    expect(go.logged(REFUTES)).toHaveLength(suspicions)
    expect([...go.complaints(), ...go.doubts()].filter((line) => !REFUTES.test(line))).toEqual([])
    expect(go.events.filter(({ event }) => /leave|conflict/.test(event))).toEqual([])
  })

  it('Go members that revive a departed hearsay member receive its leave message again', async () => {
    const times = { ...quiet, ...goProbes(often) }
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using other = await MemberlistPeer.start({ name: 'go-2', ...times })
    // Uses a bare `Memberlist`, which keeps responding after it leaves, whereas a node closes.
    const transport = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
    await using member = new Memberlist({ name: 'ts-1', transport })
    await member.start()
    await member.join([go.address])
    await other.join(go.address)
    await agreed([go, other], [], { 'go-1': alive, 'go-2': alive, 'ts-1': alive })
    const { ip: address, port } = parseAddress(member.self.address)!
    const incarnation = member.self.incarnation + 7
    await member.leave()
    await agreed([go, other], [], { 'ts-1': { status: 'left' } })
    await using liar = await StandIn.open('x')
    liar.say(go.address, {
      type: 'alive',
      incarnation,
      node: 'ts-1',
      address,
      port,
      meta: null,
      versions: defaultVersions,
    })
    await waitFor('it is believed', () => comings(go.events, 'ts-1').length > 2)
    await agreed([go, other], [], { 'ts-1': { status: 'left' } })

    expect(member.self.incarnation).toBe(incarnation)
    expect(comings(go.events, 'ts-1')).toEqual(['join', 'leave', 'join', 'leave'])
    for (const each of [go, other]) {
      expect([...each.complaints(), ...each.doubts()]).toEqual([])
      expect(await each.health()).toBe(0)
    }
  })
})
