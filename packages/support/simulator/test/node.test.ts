import { faithful, improved, lan, type Policy } from '@hearsay/membership'
import type { Effect } from '@hearsay/membership/internal'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../src/cluster.ts'
import { fixed } from '../src/links.ts'
import type { SimNode } from '../src/node.ts'
import { Recorder } from './recorder.ts'
import { brisk } from './scenario.ts'

function formed(size: number, tuning = brisk, policy: Policy = improved) {
  const recorder = new Recorder()
  const cluster = new Cluster({ tuning, policy, seed: varied(3), network: { delay: fixed(1) }, observers: [recorder] })
  cluster.form(size)
  return { cluster, recorder, nodes: cluster.nodes }
}

const messageTypes = (effect: Extract<Effect, { readonly kind: 'send-packet' }>): string[] =>
  effect.parts.map((part) => part.message.type)

/** Time after which a change is no longer gossiped. */
const LONG_GOSSIPED_MS = 1000

/** Returns the status that `node` has recorded for `other`. */
const view = (node: SimNode, other: SimNode): string | undefined => node.machine.member(other.name)?.status

describe('a cluster created by form()', () => {
  it('starts with full membership, gossips nothing, and stays stable', () => {
    const { cluster, recorder, nodes } = formed(70)
    expect(nodes.map(({ machine }) => machine.memberCount())).toEqual(new Array(70).fill(70))
    cluster.run(3000)
    expect(recorder.effects.filter(({ effect }) => effect.kind === 'event')).toEqual([])
    const types = new Set(
      recorder.inputs.flatMap(({ input }) => (input.kind === 'packet' ? input.messages.map(({ type }) => type) : [])),
    )
    expect([...types].sort()).toEqual(['ack', 'ping'])
    expect(nodes.map(({ machine }) => machine.memberCount())).toEqual(new Array(70).fill(70))
    expect(nodes[69]!.machine.self).toMatchObject({ name: 'node-00069', incarnation: 1, address: '10.0.0.70:7946' })
  })

  it('staggers its probes, with one per member per interval', () => {
    const { cluster, recorder, nodes } = formed(40, lan)
    cluster.run(10_000)
    const pings = recorder.packets.filter(({ fate, from }) => fate === 'sent' && from === nodes[0])
    expect(pings.length).toBeGreaterThan(10)
    const firsts = nodes.map((node) => recorder.packets.find(({ from }) => from === node)!.now)
    expect(new Set(firsts).size).toBeGreaterThan(35)
  })

  it('can be formed only once, before any member is added', () => {
    const { cluster } = formed(2)
    expect(() => cluster.form(2)).toThrow(expect.objectContaining({ code: 'BAD_STATE' }))
  })
})

describe('a newly added member', () => {
  it('knows only itself until it joins, after which membership converges', () => {
    const { cluster, nodes } = formed(5)
    const late = cluster.add({ name: 'late', meta: Uint8Array.of(7), incarnation: 4 })
    expect(late.machine.memberCount()).toBe(1)
    late.join([nodes[0]!])
    cluster.run(2000)
    expect(cluster.nodes.map(({ machine }) => machine.memberCount())).toEqual(new Array(6).fill(6))
    expect(nodes[4]!.machine.member('late')).toMatchObject({ incarnation: 4, meta: Uint8Array.of(7) })
  })

  it('becomes known through its ping to a member that gossip missed, without a push/pull', () => {
    const { cluster, nodes } = formed(8, { ...brisk, pushPull: { ...brisk.pushPull, intervalMs: 0 } })
    const missed = nodes[7]!
    cluster.network.setLoss('all', missed, 1)
    const late = cluster.add({ name: 'late' })
    late.join([nodes[0]!])
    cluster.run(LONG_GOSSIPED_MS)
    expect(nodes.filter((node) => !view(node, late))).toEqual([missed])
    cluster.network.setLoss('all', missed, 0)
    cluster.run(2 * nodes.length * brisk.probe.intervalMs)
    expect(cluster.nodes.map(({ machine }) => machine.memberCount())).toEqual(new Array(9).fill(9))
  })

  it('cannot use an address that is already in use', () => {
    const { cluster, nodes } = formed(2)
    const add = (address: string) => () => cluster.add({ address })
    expect(add(nodes[0]!.endpoint)).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }))
    expect(add('nowhere')).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }))
    nodes[0]!.crash()
    expect(add(nodes[0]!.endpoint)().endpoint).toBe(nodes[0]!.endpoint)
  })
})

describe('a crash', () => {
  it('sends no message, and is detected by the other members', () => {
    const { cluster, recorder, nodes } = formed(8)
    cluster.run(500)
    nodes[3]!.crash()
    expect(nodes[3]!.state).toBe('crashed')
    const before = recorder.inputs.length
    const others = nodes.filter((node) => node !== nodes[3])
    expect(cluster.world.runUntil(() => others.every((node) => view(node, nodes[3]!) === 'dead'), 10_000)).toBe(true)
    expect(recorder.inputs.slice(before).some(({ node }) => node === nodes[3])).toBe(false)
    expect(cluster.network.counts.nobody).toBeGreaterThan(0)
    expect(() => nodes[3]!.leave()).toThrow(expect.objectContaining({ code: 'BAD_STATE' }))
    nodes[3]!.crash()
    expect(recorder.lives.filter(({ what }) => what === 'crash').length).toBe(1)
  })

  for (const incarnation of ['lower', 'same', 'higher'] as const)
    for (const address of ['same', 'new'] as const)
      it(`is followed by recovery when the member restarts with the ${incarnation} incarnation at the ${address} address`, () => {
        const { cluster, nodes } = formed(6, { ...brisk, deadNodeReclaimMs: 1000 })
        const [seed, , , target] = nodes as readonly SimNode[] as [SimNode, SimNode, SimNode, SimNode]
        target.updateMeta(Uint8Array.of(1))
        cluster.run(1000)
        expect(target.machine.self.incarnation).toBe(2)
        const { endpoint } = target
        target.crash()
        const others = nodes.filter((node) => node !== target)
        expect(cluster.world.runUntil(() => others.every((node) => view(node, target) === 'dead'), 5000)).toBe(true)
        // Wait until the dead member's name can be reclaimed, but not until it is reaped.
        cluster.run(cluster.world.now + 1100)
        target.restart({ incarnation, address, seeds: [seed] })
        expect(target.life).toBe(1)
        expect(target.machine.self.incarnation).toBe({ lower: 1, same: 2, higher: 3 }[incarnation])
        expect(target.endpoint === endpoint).toBe(address === 'same')
        cluster.run(cluster.world.now + 5000)
        for (const node of nodes) {
          expect(view(node, target)).toBe('alive')
          expect(node.machine.member(target.name)!.address).toBe(target.endpoint)
        }
      })

  it('can be followed by an immediate restart with an empty member table', () => {
    const { cluster, recorder, nodes } = formed(4)
    nodes[1]!.restart({ incarnation: 'same', address: 'same' })
    expect(nodes[1]!.machine.memberCount()).toBe(1)
    cluster.run(10)
    expect(recorder.lives.slice(-2).map(({ what }) => what)).toEqual(['crash', 'restart'])
  })
})

describe('a leave', () => {
  it('can be followed by a rejoin, after which peers list the member as alive', () => {
    const { cluster, nodes } = formed(3)
    nodes[2]!.leave()
    cluster.run(1000)
    nodes[2]!.input({ kind: 'rejoin', request: 99 })
    nodes[2]!.join([nodes[0]!])
    cluster.run(2000)
    expect(view(nodes[0]!, nodes[2]!)).toBe('alive')
    expect(nodes[2]!.state).toBe('up')
  })

  it('is announced, and the member keeps responding until it is stopped', () => {
    const { cluster, recorder, nodes } = formed(6)
    nodes[2]!.leave()
    expect(nodes[2]!.state).toBe('left')
    cluster.run(1000)
    for (const node of nodes) if (node !== nodes[2]) expect(view(node, nodes[2]!)).toBe('left')
    nodes[2]!.retire()
    expect(nodes[2]!.state).toBe('left')
    const before = recorder.inputs.length
    cluster.run(3000)
    expect(recorder.inputs.slice(before).some(({ node }) => node === nodes[2])).toBe(false)
    expect(recorder.lives.map(({ what }) => what).slice(-2)).toEqual(['leave', 'retire'])
    nodes[2]!.restart({ incarnation: 'higher', address: 'same', seeds: [nodes[0]!] })
    cluster.run(6000)
    for (const node of nodes) expect(view(node, nodes[2]!)).toBe('alive')
  })
})

describe('a rolling restart', () => {
  /** Counts the members with memberlist's policy that mistake a restart at a new address for a name conflict. */
  function deceived(seed: number): number {
    const witnesses = new Set<SimNode>()
    const cluster = new Cluster({ seed: varied(seed), policy: faithful })
    cluster.form(60)
    const mover = cluster.add({ name: 'mover', policy: improved })
    mover.join([cluster.nodes[0]!])
    cluster.run(20_000)
    let saidAll = false
    cluster.observe({
      afterInput(node, _, effects) {
        for (const effect of effects) {
          if (effect.kind === 'event' && effect.event.type === 'conflict') witnesses.add(node)
          saidAll ||= node === mover && effect.kind === 'settle'
        }
      },
    })
    mover.leave()
    cluster.world.runUntil(() => saidAll, 30_000)
    mover.retire()
    mover.restart({ incarnation: 'higher', address: 'new', seeds: [cluster.nodes[0]!] })
    cluster.run(cluster.world.now + 5000)
    return witnesses.size
  }

  it('causes no name conflict when a member leaves and returns immediately at another address', () => {
    expect(Array.from({ length: 12 }, (_, seed) => deceived(seed + 1))).toEqual(new Array(12).fill(0))
  })
})

describe('an event loop stall', () => {
  it('delays timers, and reports the lag to the machine', () => {
    const { cluster, recorder, nodes } = formed(4)
    cluster.run(1000)
    nodes[0]!.stall(400)
    expect(nodes[0]!.state).toBe('stalled')
    const before = recorder.inputs.length
    cluster.run(1399)
    expect(recorder.inputs.slice(before).some(({ node }) => node === nodes[0])).toBe(false)
    cluster.run(1400)
    expect(nodes[0]!.state).toBe('up')
    const lags = recorder.of(nodes[0]!, 'lag')
    expect(lags.length).toBeGreaterThan(0)
    expect(lags[0]!.input.lagMs).toBeGreaterThan(250)
    expect(lags[0]!.input.lagMs).toBeLessThanOrEqual(400)
  })

  for (const policy of [improved, faithful])
    it(`is followed by reading pending input before any suspicion${policy === improved ? '' : ', but not in memberlist'}`, () => {
      const { cluster, recorder, nodes } = formed(30, brisk, policy)
      const [node] = nodes as readonly SimNode[] as [SimNode]
      const isOwnPing = (): boolean => {
        const last = recorder.effects.at(-1)
        return last?.node === node && last.effect.kind === 'send-packet' && messageTypes(last.effect).includes('ping')
      }
      // The ack arrives during the stall, and the probe deadline passes before the process resumes.
      expect(cluster.world.runUntil(isOwnPing, 5000)).toBe(true)
      node.stall(80)
      const resumeAt = cluster.world.now + 80
      cluster.run(resumeAt + 1)
      const then = recorder.inputs.filter((each) => each.node === node && Math.abs(each.now - resumeAt) < 0.001)
      expect(then.some(({ input }) => input.kind === 'packet')).toBe(true)
      const asked = recorder.effects.filter(
        (each) =>
          each.node === node &&
          each.now >= resumeAt &&
          each.effect.kind === 'send-packet' &&
          messageTypes(each.effect).includes('indirect-ping'),
      )
      expect(asked.length > 0).toBe(policy === faithful)
    })

  it('lasts as long as the longest overlapping stall, and ends with the process', () => {
    const { cluster, recorder, nodes } = formed(3)
    nodes[0]!.stall(100)
    nodes[0]!.stall(300)
    nodes[0]!.stall(200)
    nodes[1]!.stall(100)
    cluster.run(50)
    nodes[1]!.crash()
    nodes[1]!.restart({ incarnation: 'higher', address: 'same' })
    expect(nodes[1]!.state).toBe('up')
    nodes[1]!.stall(500)
    cluster.run(299)
    expect([nodes[0]!.state, nodes[1]!.state]).toEqual(['stalled', 'stalled'])
    cluster.run(300)
    expect([nodes[0]!.state, nodes[1]!.state]).toEqual(['up', 'stalled'])
    cluster.run(550)
    expect(nodes[1]!.state).toBe('up')
    expect(recorder.lives.filter(({ what }) => what === 'resume').map(({ now }) => now)).toEqual([300, 550])
  })

  it("also delays the application's inputs", () => {
    const { cluster, nodes } = formed(3)
    nodes[0]!.stall(100)
    nodes[0]!.updateMeta(Uint8Array.of(5))
    cluster.run(99)
    expect(nodes[0]!.machine.self.incarnation).toBe(1)
    cluster.run(100)
    expect(nodes[0]!.machine.self.incarnation).toBe(2)
  })
})

describe('a clock', () => {
  it('that runs at another rate fires its timers at that rate', () => {
    // Disable the shared probe schedule, which follows the wall clock.
    const { cluster, recorder, nodes } = formed(20, lan, { ...improved, probeRota: false })
    nodes[0]!.setClockRate(2)
    nodes[1]!.setClockRate(0.5)
    cluster.run(20_000)
    const ticks = (node: SimNode): number =>
      recorder.packets.filter(({ from, fate }) => from === node && fate === 'sent').length -
      recorder.of(node, 'packet').filter(({ input }) => input.messages.some(({ type }) => type === 'ping')).length
    // A member's own pings are its sent packets minus its acks: one per second on its clock.
    expect(ticks(nodes[0]!)).toBeGreaterThanOrEqual(38)
    expect(ticks(nodes[0]!)).toBeLessThanOrEqual(41)
    expect(ticks(nodes[1]!)).toBeGreaterThanOrEqual(9)
    expect(ticks(nodes[1]!)).toBeLessThanOrEqual(11)
    expect(ticks(nodes[2]!)).toBeGreaterThanOrEqual(19)
    expect(ticks(nodes[2]!)).toBeLessThanOrEqual(21)
    // No member reports lag, because each timer is on time by its own clock.
    expect(nodes.flatMap((node) => recorder.of(node, 'lag'))).toEqual([])
  })

  it('whose rate changes reschedules a pending timer', () => {
    const { cluster, recorder, nodes } = formed(2, {
      ...lan,
      probe: { ...lan.probe, intervalMs: 0 },
      gossip: { ...lan.gossip, intervalMs: 0 },
      pushPull: { intervalMs: 0, nodes: 1 },
      rejoin: { ...lan.rejoin, intervalMs: 0 },
    })
    const [node] = nodes as readonly SimNode[] as [SimNode]
    node.input({ kind: 'ping', request: 1, node: 'x', address: '10.9.9.9:7946' })
    cluster.world.schedule(100, () => node.setClockRate(4))
    cluster.run(1000)
    const answer = recorder.effects.find(({ effect }) => effect.kind === 'settle')
    // The first 100 ms of the timeout pass at normal speed, and the remaining 400 ms four times as fast.
    expect(answer!.now).toBeCloseTo(200, 3)
    expect(() => node.setClockRate(0)).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }))
  })
})
