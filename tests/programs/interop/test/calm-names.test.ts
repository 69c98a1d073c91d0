// Goal: Go members report no problems where hearsay differs from memberlist in handling reused names, reused addresses
// and lost members. Method: real v0.7.0 members, and a raw socket for forged messages. The tests check the Go members'
// logs and events, and that all member tables converge.

import { setTimeout as sleep } from 'node:timers/promises'
import type { HearsayNode } from '@hearsay/node'
import type { GoEvent } from '@hearsay/test-kit/go/go-peer.ts'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { udpTcpTransport } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { agreed } from '../src/agreement.ts'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { hearing, ourNode, statusOf } from '../src/our-node.ts'
import { detection, goProbes, often, seldom } from '../src/patience.ts'
import { StandIn } from '../src/stand-in.ts'
import { TappedTransport } from '../src/tapped-transport.ts'

const times = { gossipIntervalMs: 50, ...goProbes(often), pushPullIntervalMs: 1000 }
const tuning = { gossip: { intervalMs: 50 }, probe: often, pushPull: { intervalMs: 1000 } }
const common = { profile: 'lan', kvTraffic: false, tuning } as const
const seldomProbing = { ...times, probeIntervalMs: 60_000, probeTimeoutMs: 30_000 }
const tapped = (): TappedTransport => new TappedTransport(udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }))

/** Matches the log line of a member that refutes its own suspicion, death or departure. */
const REFUTES = /Refuting a (dead|suspect) message/
const alive = { status: 'alive' } as const
/** Returns a Go member's join, leave and conflict events. */
const seen = (events: readonly GoEvent[]): string[] =>
  events.flatMap(({ event, name }) => (/join|leave|conflict/.test(event) ? [`${event} ${name}`] : []))
/** Counts each Go member's leave events for `name`. */
const lossesOf = (name: string, ...members: readonly MemberlistPeer[]): number[] =>
  members.map(({ events }) => seen(events).filter((each) => each === `leave ${name}`).length)
/** Returns the log lines about warnings, errors and failed probes, except for refutations, which are expected. */
const oddLines = (events: readonly GoEvent[]): string[] =>
  events.flatMap(({ line = '' }) =>
    /\[(WARN|ERR|ERROR)\]|Suspect |Marking |Failed UDP ping/.test(line) && !REFUTES.test(line) ? [line] : [],
  )

/**
 * Waits until the probes in flight have timed out, and their accusations have been gossiped. A probe lasts one more
 * interval for each point of the prober's health score, which every failed probe may raise.
 */
async function probesInFlight(members: readonly MemberlistPeer[]): Promise<void> {
  const scores = await Promise.all(members.map((member) => member.health()))
  await sleep((Math.max(...scores) + 1) * often.intervalMs + 1000)
}

describe('a member that left and rejoins at another address', () => {
  it.each(['Go', 'us'])('is updated after its old address is pinged, when it joins through %s', async (way) => {
    const tap = tapped()
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using leaver = await MemberlistPeer.start({ name: 'go-2', ...times })
    await using node = await ourNode('ts-1', { ...common, transport: tap, join: [go.address] })
    await leaver.join(go.address)
    await agreed([go, leaver], [node], { 'go-1': alive, 'go-2': alive, 'ts-1': alive })
    const heard = hearing(node)
    await leaver.leave()
    await waitFor('it has left', () => statusOf(node, 'go-2') === 'left' && go.heard('leave', 'go-2'))
    await leaver.kill()
    // Waits for gossip about the leave to end. It would also apply to the name's next owner, as in a Go-only cluster.
    await sleep(1500)
    const eventsBefore = go.events.length
    const saidBefore = tap.messagesTo(leaver.address).length
    await using back = await MemberlistPeer.start({ name: 'go-2', ...times, bindAddress: '127.0.0.2' })
    await back.join(way === 'Go' ? go.address : node.address)
    await agreed([go, back], [node], { 'go-1': alive, 'go-2': { ...alive, address: back.address }, 'ts-1': alive })

    const asked = tap.messagesTo(leaver.address).slice(saidBefore)
    expect(asked).toContainEqual(expect.objectContaining({ type: 'ping', node: 'go-2' }))
    expect(asked).toContainEqual(expect.objectContaining({ type: 'dead', node: 'go-2', from: 'go-2' }))
    expect([...go.complaints(), ...go.doubts()]).toEqual([])
    // The returning member receives its own leave message from whichever member it joins, as in a Go-only cluster.
    expect(oddLines(back.events)).toEqual([])
    // A push/pull between the member's return and its refutation can repeat the leave once.
    const moves = seen(go.events.slice(eventsBefore))
    expect([['join go-2'], ['join go-2', 'leave go-2', 'join go-2']]).toContainEqual(moves)
    expect(seen(back.events).filter((each) => !each.startsWith('join '))).toEqual([])
    expect(heard.events.map(({ type, member: { name } }) => `${type} ${name}`)).toEqual(['leave go-2', 'join go-2'])
  })

  it('keeps its old address while that responds, without warnings from Go, and is then updated', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using leaver = await MemberlistPeer.start({ name: 'go-2', ...times })
    await using node = await ourNode('ts-1', { ...common, join: [go.address] })
    await leaver.join(go.address)
    await agreed([go, leaver], [node], { 'go-1': alive, 'go-2': alive, 'ts-1': alive })
    const heard = hearing(node)
    await leaver.leave()
    await waitFor('it has left', () => statusOf(node, 'go-2') === 'left' && go.heard('leave', 'go-2'))
    // The departed member's process keeps running and acks pings.
    await using back = await MemberlistPeer.start({ name: 'go-2', ...times, bindAddress: '127.0.0.2' })
    await back.join(go.address)
    await waitFor('we find a conflict', () => heard.events.some(({ type }) => type === 'conflict'))
    await agreed([go, back], [], { 'go-1': alive, 'go-2': { ...alive, address: back.address }, 'ts-1': alive })
    const lossesAtFirst = lossesOf('go-2', go)
    await sleep(2500)
    expect(statusOf(node, 'go-2')).toBe('left')
    expect((await go.members()).find(({ name }) => name === 'go-2')?.address).toBe(back.address)
    await leaver.kill()
    await agreed([go, back], [node], { 'go-1': alive, 'go-2': { ...alive, address: back.address }, 'ts-1': alive })

    expect(lossesOf('go-2', go)).toEqual(lossesAtFirst)
    expect(lossesOf('ts-1', go, back)).toEqual([0, 0])
    expect(lossesOf('go-1', back)).toEqual([0])
    expect([...go.complaints(), ...go.doubts()]).toEqual([])
    expect(oddLines(back.events)).toEqual([])
    expect(leaver.doubts()).toEqual([])
    expect(heard.events.filter(({ type }) => /suspect|fail/.test(type))).toEqual([])
  })

  it('keeps its address when the leave message was forged and the owner refutes it', async () => {
    const tap = tapped()
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using owner = await MemberlistPeer.start({ name: 'go-2', ...times })
    // Uses a long probe timeout, because an owner that missed it would lose its name.
    const patient = { ...tuning, probe: seldom }
    await using node = await ourNode('ts-1', { ...common, tuning: patient, transport: tap, join: [go.address] })
    await using thief = await StandIn.open('go-2')
    await owner.join(go.address)
    await agreed([go, owner], [node], { 'go-1': alive, 'go-2': alive, 'ts-1': alive })
    const heard = hearing(node)
    thief.say(node.address, { type: 'dead', incarnation: 1, node: 'go-2', from: 'go-2' })
    thief.announce(node.address, 2)
    await waitFor('we find a conflict', () => heard.events.find(({ claimedBy }) => claimedBy === thief.address))
    await agreed([go, owner], [node], { 'go-1': alive, 'go-2': { ...alive, address: owner.address }, 'ts-1': alive })

    expect(owner.complaints()).toEqual(expect.arrayContaining([expect.stringMatching(/Refuting a dead message/)]))
    expect(oddLines(owner.events)).toEqual([])
    expect([...go.complaints(), ...go.doubts()]).toEqual([])
    expect(thief.heard).toEqual([])
    expect(heard.events.filter(({ type }) => /suspect|fail/.test(type))).toEqual([])
  })
})

describe('an address that two members advertise', () => {
  it('triggers a ping to the Go member, which responds, so that no member is suspected', async () => {
    const tap = tapped()
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using owner = await MemberlistPeer.start({ name: 'go-2', ...times })
    // Regular probes are effectively off, so every ping is caused by the conflict.
    // The first one comes at a random time within the interval, and resets the limit of 16.
    const probe = { intervalMs: 86_400_000, timeoutMs: 30_000 }
    await using node = await ourNode('ts-1', {
      ...common,
      tuning: { ...tuning, probe },
      transport: tap,
      join: [go.address],
    })
    await using thief = await StandIn.open('go-2')
    await owner.join(go.address)
    await agreed([go, owner], [node], { 'go-1': alive, 'go-2': alive, 'ts-1': alive })
    const heard = hearing(node)
    const pings = (): number => tap.messagesTo(owner.address).filter(({ type }) => type === 'ping').length
    expect(pings()).toBe(0)
    for (let incarnation = 2; incarnation < 60; incarnation++) {
      thief.announce(node.address, incarnation)
      await sleep(10)
    }
    await waitFor('it was pinged', () => pings() > 0)
    // A second ping proves that the first was acked, since an unanswered one would last the whole interval.
    await waitFor('again', () => pings() > 1)
    expect(pings()).toBeLessThanOrEqual(16)
    expect(heard.events.filter(({ type }) => type !== 'conflict')).toEqual([])
    for (const each of [go, owner]) {
      expect([...each.complaints(), ...each.doubts()]).toEqual([])
      expect(each.events.filter(({ event }) => /leave|conflict/.test(event))).toEqual([])
      expect(await each.health()).toBe(0)
    }
    expect(thief.heard).toEqual([])
    await agreed([go, owner], [node], { 'go-1': alive, 'go-2': { ...alive, address: owner.address }, 'ts-1': alive })
  })

  it('is assigned to the new member once the previous Go member is dead, in both implementations', async () => {
    // Only hearsay probes, so it detects the death and gossips it to the others. A relay sends its nack after its own
    // probe timeout. Without nacks, hearsay could take itself for isolated, and would keep the verdict local.
    const relaying = { ...seldomProbing, probeTimeoutMs: 100 }
    await using go = await MemberlistPeer.start({ name: 'go-1', ...relaying })
    const bindPort = await freePort()
    await using former = await MemberlistPeer.start({ name: 'go-2', ...seldomProbing, bindPort })
    await former.join(go.address)
    // Of two names at one address, the one that we knew first is probed early. So we join before the second name
    // exists: a state with both lists them in any order.
    await using node = await ourNode('ts-1', { ...common, join: [go.address] })
    const heard = hearing(node)
    expect(statusOf(node, 'go-2')).toBe('alive')
    await former.kill()
    await using heir = await MemberlistPeer.start({ name: 'go-3', ...relaying, bindPort })
    expect(heir.address).toBe(former.address)
    await heir.join(node.address)
    await agreed(
      [go, heir],
      [node],
      { 'go-1': alive, 'go-2': { status: 'dead' }, 'go-3': alive, 'ts-1': alive },
      detection,
    )

    const found = heard.events.find(({ type, member }) => type === 'fail' && member.name === 'go-2')
    // Without confirmations, a regular suspicion would last six times the minimum timeout of 4 intervals.
    expect(found?.evidence.suspectedForMs).toBeLessThan(2 * 4 * often.intervalMs)
    expect([...go.complaints(), ...go.doubts()]).toEqual([])
    expect(lossesOf('go-2', go, heir)).toEqual([1, 1])
    expect([...lossesOf('go-3', go, heir), ...lossesOf('ts-1', go, heir)]).toEqual([0, 0, 0, 0])
    // A ping for the former name reaches the new member, which logs it. That is normal memberlist behaviour.
    const asked = /Got ping for unexpected node .?go-2/
    expect([...heir.complaints(), ...heir.doubts()].filter((line) => !asked.test(line))).toEqual([])
    expect(heard.events.filter(({ type, member }) => /suspect|fail/.test(type) && member.name !== 'go-2')).toEqual([])
  })
})

describe.concurrent('members that were separated', () => {
  const rejoin = { intervalMs: 500 }
  const everybody = { 'go-1': alive, 'go-2': alive, 'ts-1': alive }

  /**
   * Cuts the hearsay node off until both sides have lost each other, then heals the cut. Returns each Go member's
   * events since the heal.
   */
  async function healing(
    go: readonly MemberlistPeer[],
    node: HearsayNode,
    tap: TappedTransport,
    isLost: () => boolean,
  ) {
    await agreed(go, [node], everybody)
    tap.cutOff(true)
    await waitFor('we have lost them', isLost, detection)
    await waitFor('they find us dead', () => go.every((each) => each.heard('leave', 'ts-1')), detection)
    await probesInFlight(go)
    const before = go.map(({ events }) => events.length)
    tap.cutOff(false)
    await agreed(go, [node], everybody)
    expect(node.metrics().membership.rejoins.successes).toBeGreaterThan(0)
    return go.map(({ events }, index) => events.slice(before[index]))
  }

  it('merge into one cluster after a partition, through a push/pull with Go', async () => {
    const tap = tapped()
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using other = await MemberlistPeer.start({ name: 'go-2', ...times })
    await using node = await ourNode('ts-1', { ...common, tuning: { ...tuning, rejoin }, transport: tap })
    await go.join(node.address)
    await other.join(node.address)
    const held = (name: string): boolean => statusOf(node, name) === 'dead'
    const [first, second] = await healing([go, other], node, tap, () => held('go-1') && held('go-2'))
    expect([...oddLines(first!), ...oddLines(second!)]).toEqual([])
    // Each Go member learns only of its own supposed death, so it sees no event about the other.
    for (const [events, neighbour] of [
      [first!, 'go-2'],
      [second!, 'go-1'],
    ] as const) {
      expect(seen(events).filter((each) => each.endsWith('ts-1'))).toEqual(['join ts-1'])
      expect(seen(events).filter((each) => each.endsWith(neighbour))).toEqual([])
    }
  })

  it('are rediscovered through a seed by a hearsay member that has reaped all of them', async () => {
    const tap = tapped()
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    await using other = await MemberlistPeer.start({ name: 'go-2', ...times })
    await other.join(go.address)
    await using node = await ourNode('ts-1', {
      ...common,
      tuning: {
        ...tuning,
        gossip: { ...tuning.gossip, toTheDeadMs: 500 },
        rejoin: { ...rejoin, forgetAfterMs: rejoin.intervalMs },
      },
      // Disables the node's periodic rejoin, leaving only the membership layer's.
      rejoinIntervalMs: 0,
      transport: tap,
      join: [go.address],
    })
    for (const events of await healing([go, other], node, tap, () => node.members().length === 1)) {
      expect(oddLines(events)).toEqual([])
      expect(seen(events)).toEqual(['join ts-1'])
    }
  })

  it('are rediscovered when a Go member restarts at its address and knows no other member', async () => {
    await using go = await MemberlistPeer.start({ name: 'go-1', ...times })
    const bindPort = await freePort()
    await using other = await MemberlistPeer.start({ name: 'go-2', ...times, bindPort })
    await using node = await ourNode('ts-1', { ...common, tuning: { ...tuning, rejoin } })
    await go.join(node.address)
    await other.join(node.address)
    await agreed([go, other], [node], everybody)
    await other.kill()
    await waitFor('it is found dead', () => statusOf(node, 'go-2') === 'dead' && go.heard('leave', 'go-2'), detection)
    await probesInFlight([go])
    const before = go.events.length
    await using back = await MemberlistPeer.start({ name: 'go-2', ...times, bindPort })
    await agreed([go, back], [node], everybody)
    expect([...oddLines(go.events.slice(before)), ...oddLines(back.events)]).toEqual([])
    expect(seen(go.events.slice(before))).toEqual(['join go-2'])
    expect(seen(back.events).filter((each) => !each.startsWith('join '))).toEqual([])
  })
})
