// Goal: hearsay works as a relay for the indirect pings of Go members. Its nack arrives before their probe ends, a
// later ack is still forwarded, and at its relay limit they only miss a nack. Method: real v0.7.0 members, and fake
// targets that ack late, selectively or never.

import { setTimeout as sleep } from 'node:timers/promises'
import { lan, Memberlist, type Policy, type Tuning } from '@hearsay/membership'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { udpTcpTransport } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { agreed } from '../src/agreement.ts'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { ourNode } from '../src/our-node.ts'
import { detection } from '../src/patience.ts'
import { StandIn } from '../src/stand-in.ts'

const MAX_RELAYS = 256
/** Disables TCP pings and periodic push/pull, because a fake member has no streams. */
const packetsOnly = { disableTcpPings: true, pushPullIntervalMs: 600_000, gossipIntervalMs: 50 }
const alive = { status: 'alive' } as const
const common = { profile: 'lan', kvTraffic: false } as const
const withoutStreams = (probe: Partial<Tuning['probe']>) => ({
  gossip: { intervalMs: 50 },
  pushPull: { intervalMs: 0 },
  probe: { streamFallback: false, ...probe },
})

/**
 * Opens several silent members, so that some are probed consecutively. A success between two failures would hide the
 * health penalty.
 */
const openQuiet = (count: number): Promise<StandIn[]> =>
  Promise.all(Array.from({ length: count }, (_, index) => StandIn.open(`quiet-${index + 1}`)))
const closeAll = (standIns: readonly StandIn[]): Promise<unknown> =>
  Promise.all(standIns.map((each) => each[Symbol.asyncDispose]()))

/** Polls a Go member's health score until `isOver`, and returns the highest value. */
async function worstHealth(go: MemberlistPeer, isOver: (worst: number) => boolean): Promise<number> {
  let worst = 0
  await waitFor(
    'the health was looked at long enough',
    async () => {
      worst = Math.max(worst, await go.health())
      return isOver(worst)
    },
    detection,
  )
  return worst
}

describe.concurrent('our relay of an indirect ping that gets no answer', () => {
  // Five times the intervals of memberlist's preset, with which its own nacks are always too late. hearsay's have 500
  // ms to spare.
  const go = { ...packetsOnly, probeIntervalMs: 5000, probeTimeoutMs: 2500 }
  const probe = { ...lan.probe, intervalMs: 5000, timeoutMs: 2500, streamFallback: false }
  const tuning: Tuning = { ...lan, probe, pushPull: { ...lan.pushPull, intervalMs: 0 } }

  it.each<[string, Partial<Policy>, number]>([
    ['sends its nack in time, so the Go health score stays 0', {}, 0],
    ['nacks too late without earlyNacks, as memberlist does, so the Go score rises', { earlyNacks: false }, 1],
  ])('%s', async (_, policy, score) => {
    await using asker = await MemberlistPeer.start({ name: 'go-1', ...go })
    const targets = await openQuiet(3)
    const ours = new Memberlist({
      name: 'ts-1',
      transport: udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }),
      tuning,
      policy,
    })
    try {
      await ours.start()
      await asker.join(ours.address)
      for (const target of targets) target.announce(asker.address, 1)
      const worst = await worstHealth(asker, () => asker.logged(/Suspect quiet-. has failed/).length >= 3)
      expect(ours.metrics().messagesIn['indirect-ping']).toBeGreaterThanOrEqual(3)
      expect(worst).toBe(score)
      expect(asker.complaints()).toEqual([])
      expect(asker.logged(/(Suspect|Marking|Failed UDP ping:) (?!quiet)|Refuting/)).toEqual([])
      expect(await asker.names()).toEqual(expect.arrayContaining(['go-1', 'ts-1']))
    } finally {
      await ours.close()
      await closeAll(targets)
    }
  })

  it('forwards an ack that comes after its nack, and Go accepts it', async () => {
    // hearsay sends its nack after 3200 ms, the ack arrives after 3300 ms, and the relay times out after 4000 ms.
    const probe = { intervalMs: 60_000, timeoutMs: 4000 }
    await using asker = await MemberlistPeer.start({
      name: 'go-1',
      ...packetsOnly,
      probeIntervalMs: 5500,
      probeTimeoutMs: 700,
    })
    await using target = await StandIn.open('quiet')
    target.answersAfterMs = ({ sourceNode }) => (sourceNode === 'ts-1' ? 3300 : undefined)
    await using node = await ourNode('ts-1', { ...common, tuning: withoutStreams(probe), join: [asker.address] })
    target.announce(asker.address, 1)
    const worst = await worstHealth(asker, () => asker.logged(/Failed UDP ping: quiet/).length >= 2)
    await sleep(5500)
    const { messagesOut } = node.metrics().membership
    expect(messagesOut.nack).toBeGreaterThanOrEqual(2)
    expect(worst).toBe(0)
    expect(asker.logged(/Suspect |Refuting|Marking/)).toEqual([])
    expect(asker.complaints()).toEqual([])
    await agreed([asker], [node], { 'go-1': alive, 'ts-1': alive, quiet: alive })
  })
})

describe('our relay at its limit of indirect pings', () => {
  it('sends no nack, and has no other effect on Go members', async () => {
    // The first relays must outlast the test. Go probes in random order, 2 s apart, so the steps below can take more
    // than 20 s.
    const probe = { intervalMs: 121_000, timeoutMs: 120_000 }
    const go = { ...packetsOnly, probeIntervalMs: 2000, probeTimeoutMs: 900 }
    await using asker = await MemberlistPeer.start({ name: 'go-1', ...go })
    await using helper = await MemberlistPeer.start({ name: 'go-2', ...packetsOnly })
    const targets = await openQuiet(4)
    await using stranger = await StandIn.open('stranger')
    await using nobody = await StandIn.open('nobody')
    await using node = await ourNode('ts-1', { ...common, tuning: withoutStreams(probe), join: [asker.address] })
    const everybody = { 'go-1': alive, 'go-2': alive, 'ts-1': alive, 'quiet-1': alive }
    const announce = (target: StandIn): void => {
      for (const { address } of [asker, helper, node]) target.announce(address, 1)
    }
    const refused = (): number => node.metrics().membership.ignoredMessages['too-many-relays'] ?? 0
    const failed = (): number => asker.logged(/Failed UDP ping: quiet/).length
    try {
      await helper.join(asker.address)
      targets[0]!.answersAfterMs = ({ sourceNode }) => (sourceNode === 'go-1' ? undefined : 0)
      announce(targets[0]!)
      await agreed([asker, helper], [node], everybody)
      stranger.askForPings(node.address, nobody, MAX_RELAYS + 50)
      await waitFor('we relay as much as we do', () => refused() >= 50)
      expect(node.metrics().membership.relays).toBe(MAX_RELAYS)

      // The other relay reaches the target, so the missing nack has no effect.
      const asked = failed()
      const worst = await worstHealth(asker, () => failed() >= asked + 2)
      await waitFor('we refused these, too', () => refused() >= 52)
      expect(worst).toBe(0)
      expect([...asker.logged(/Suspect |Marking |Refuting/), ...helper.doubts()]).toEqual([])

      // No relay reaches the targets now, so each missing nack temporarily worsens the prober's health score by one.
      targets[0]!.answersAfterMs = () => undefined
      for (const target of targets.slice(1)) announce(target)
      await worstHealth(asker, (worst) => worst > 0)
      expect(node.metrics().membership.relays).toBe(MAX_RELAYS)
      for (const target of targets)
        for (const { address } of [asker, helper, node])
          target.say(address, { type: 'dead', incarnation: 1, node: target.name, from: target.name })
      await waitFor('it has recovered', async () => (await asker.health()) === 0, detection)
      await agreed([asker, helper], [node], { ...everybody, 'quiet-1': { status: 'left' } })
      for (const each of [asker, helper]) {
        expect(each.complaints()).toEqual([])
        expect(each.logged(/(Suspect|Marking|Failed UDP ping:) (?!quiet)|Refuting/)).toEqual([])
        expect(each.events.filter(({ event, name }) => event === 'leave' && !name?.startsWith('quiet'))).toEqual([])
      }
    } finally {
      await closeAll(targets)
    }
  })
})
