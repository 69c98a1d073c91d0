// Goal: every member reports a skewed clock, without false positives. Method: idle whole nodes in the simulator, with
// per-host clocks.
import { createNode, type HearsayNode } from '@hearsay/node'
import type { Host, HostProcess } from '@hearsay/simulator'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { finish } from '@hearsay/test-kit/simulation/time.ts'
import { describe, expect, it } from 'vitest'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS

interface Member {
  readonly host: Host
  readonly process: HostProcess
  readonly node: HearsayNode
  /** The members that its `HEARSAY_CLOCK_SKEW` warnings have named. */
  readonly logged: string[]
}

class SkewedClocks extends Simulation {
  readonly members: Member[] = []

  /** Starts the members m0, m1, …, whose clocks are ahead by the given times. */
  static async of(offsetsMs: readonly number[], delayMs = 1): Promise<SkewedClocks> {
    const cluster = new SkewedClocks(1, delayMs)
    for (const [index, offsetMs] of offsetsMs.entries()) {
      const host = cluster.hosts.add()
      host.jumpClock(offsetMs)
      await cluster.start(index, host)
    }
    await cluster.wait(10_000)
    return cluster
  }

  async start(index: number, host: Host): Promise<void> {
    const process = host.spawn()
    const logged: string[] = []
    const warn = (_: string, fields?: Record<string, unknown>): void => {
      if (fields?.code === 'HEARSAY_CLOCK_SKEW') logged.push(String(fields.member))
    }
    const logger = warningLogger(warn)
    const join = index === 0 ? [] : ['10.0.0.1:7946']
    const node = await this.finish(createNode({ ...process.options, name: `m${index}`, join, logger }))
    this.members[index] = { host, process, node, logged }
  }

  /** For each member, the names that its clock-skew metric lists. */
  get named(): string[] {
    return this.members.map(({ node }) => [...node.metrics().messaging.clockSkewsMs!.keys()].sort().join())
  }

  get problems(): string[][] {
    return this.members.map(({ node }) => node.problems().map(({ message }) => message))
  }

  get logged(): string[] {
    return this.members.map(({ logged }) => logged.join())
  }
}

const all = (count: number, value: string): string[] => Array.from({ length: count }, () => value)

describe('a skewed clock', () => {
  it.each([
    [5000, '5 s ahead of'],
    [-5000, '5 s behind'],
    [10 * MINUTE_MS, '10 minutes ahead of'],
    [-72 * HOUR_MS, '3 days behind'],
  ])('that is off by %i ms from the start is reported on every member, and logged once', async (offsetMs, text) => {
    const cluster = await SkewedClocks.of([0, 0, offsetMs])
    for (let step = 0; step < 20; step++) {
      expect(cluster.problems).toEqual([
        [`the clock of m2 is ${text} the majority of members; synchronize it (NTP)`],
        [`the clock of m2 is ${text} the majority of members; synchronize it (NTP)`],
        [`the clock of this member, m2, is ${text} the majority of members; synchronize it (NTP)`],
      ])
      await cluster.wait(15_000)
    }
    expect(cluster.logged).toEqual(all(3, 'm2'))
    for (const { node } of cluster.members)
      expect(node.metrics().messaging.clockSkewsMs!.get('m2')).toBeCloseTo(offsetMs, -1)
  })

  it('is reported within 4 s of a step and cleared within 3 s of its correction, with some connections closed', async () => {
    // A node keeps 64 idle connections open.
    const size = 72
    const cluster = await SkewedClocks.of(Array.from({ length: size }, () => 0))
    const { host, node } = cluster.members[4]!
    await finish(cluster.world, 'an announcement', node.announce())
    await cluster.wait(70_000)
    expect(node.metrics().messaging.openConnections).toBeLessThan(size - 1)
    host.jumpClock(-20_000)
    await cluster.wait(4000)
    expect(cluster.named).toEqual(all(size, 'm4'))
    await cluster.wait(70_000)
    host.jumpClock(20_000)
    await cluster.wait(3000)
    expect(cluster.problems.flat()).toEqual([])
    expect(cluster.logged).toEqual(all(size, 'm4'))
  })

  it('that drifts is reported once, and no other member is reported', async () => {
    const cluster = await SkewedClocks.of([0, 0, 0, 0, 0, 0])
    for (let step = 0; step < 60; step++) {
      cluster.members[1]!.host.jumpClock(100)
      await cluster.wait(5000)
    }
    expect(cluster.logged).toEqual(all(6, 'm1'))
  })

  it('in a two-member cluster is reported as a disagreement until a third member breaks the tie', async () => {
    const cluster = await SkewedClocks.of([MINUTE_MS, 0])
    expect(cluster.problems).toEqual([
      [expect.stringContaining('the clocks of m1 and m0 disagree: m1 is 60 s behind this member')],
      [expect.stringContaining('the clocks of m0 and m1 disagree: m0 is 60 s ahead of this member')],
    ])
    await cluster.start(2, cluster.hosts.add())
    await cluster.wait(5000)
    expect(cluster.named).toEqual(all(3, 'm0'))
  })

  it('is reported together with a second skewed clock', async () => {
    expect((await SkewedClocks.of([0, 0, 0, HOUR_MS, -MINUTE_MS])).named).toEqual(all(5, 'm3,m4'))
  })

  it('is detected over a link with a round trip of 800 ms', async () => {
    expect((await SkewedClocks.of([0, 0, 10_000], 400)).named).toEqual(all(3, 'm2'))
  })

  it.each(['leaves', 'crashes', 'restarts with the right time'])(
    'is no longer reported when its member %s',
    async (how) => {
      const cluster = await SkewedClocks.of([0, 0, MINUTE_MS])
      expect(cluster.named).toEqual(all(3, 'm2'))
      const { host, process, node } = cluster.members.pop()!
      if (how === 'leaves') await finish(cluster.world, 'a leave', node.leave())
      else process.crash()
      host.jumpClock(-MINUTE_MS)
      if (how.startsWith('restarts')) await cluster.start(2, host)
      await cluster.wait(how === 'leaves' ? 100 : 20_000)
      expect(cluster.problems.flat()).toEqual([])
    },
  )
})

describe('no clock skew is reported', () => {
  it('when clocks differ by 2 s', async () => {
    expect((await SkewedClocks.of([0, 0, 2000])).logged).toEqual(all(3, ''))
  })

  it('when all clocks step together', async () => {
    const cluster = await SkewedClocks.of([0, 0, 0, 0, 0])
    await cluster.wait(2 * MINUTE_MS)
    for (const { host } of cluster.members) host.jumpClock(8 * HOUR_MS)
    await cluster.wait(MINUTE_MS)
    expect(cluster.logged).toEqual(all(5, ''))
  })

  it('when all clocks take small steps together, which silently invalidates the offset estimates', async () => {
    const cluster = await SkewedClocks.of([0, 0, 0, 0, 0, 0])
    for (let step = 0; step < 20; step++) {
      for (const { host } of cluster.members) host.jumpClock(1000)
      await cluster.wait(5000)
    }
    expect(cluster.logged).toEqual(all(6, ''))
  })

  it.each([0, 1])('when member %i pauses for 9 s in the middle of a measurement', async (paused) => {
    // A step of all clocks starts measurements within 500 ms, and each takes 300 ms.
    for (let afterMs = 0; afterMs < 900; afterMs += 100) {
      const cluster = await SkewedClocks.of([0, 0], 100)
      for (const { host } of cluster.members) host.jumpClock(MINUTE_MS)
      await cluster.wait(afterMs)
      cluster.members[paused]!.process.pause(9000)
      await cluster.wait(20_000)
      expect(cluster.logged).toEqual(['', ''])
    }
  })
})
