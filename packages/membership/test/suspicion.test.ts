// The timeouts of suspicions and the local health score, compared with the values in memberlist's tests and in the
// Lifeguard paper.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { LocalHealth } from '../src/status/local-health.ts'
import { Suspicions, suspicionTimeoutMs, suspicionTimes, suspicionTimetable } from '../src/status/suspicion.ts'
import type { MemberStatus } from '../src/types/members.ts'
import { faithful, improved, noResearch, type Policy } from '../src/types/policy.ts'
import { lan, local, type Tuning, wan } from '../src/types/tuning.ts'
import { aliveOf, Bench, endpoint, events, probing } from './harness.ts'

const tuned = (multiplier: number, maxTimeoutMultiplier: number, intervalMs: number): Tuning => ({
  ...lan,
  probe: { ...lan.probe, intervalMs },
  suspicion: { multiplier, maxTimeoutMultiplier },
})

describe('the timeouts of a suspicion', () => {
  it('have the same minimum as in memberlist’s tests', () => {
    const vectors = { 5: 1000, 10: 1000, 50: 1698, 100: 2000, 500: 2698, 1000: 3000 }
    for (const [n, ms] of Object.entries(vectors)) expect(suspicionTimes(tuned(1, 6, 1000), Number(n)).minMs).toBe(ms)
  })

  it('have the expected minimum for clusters of 32 to 10,000 members', () => {
    const spots = { 32: 6020, 50: 6792, 128: 8428, 512: 10836, 5000: 14792, 10000: 16000 }
    for (const [n, ms] of Object.entries(spots)) expect(suspicionTimes(lan, Number(n)).minMs).toBe(ms)
  })

  it('have the expected confirmations, minimum and maximum for each preset', () => {
    for (const [tuning, k, enough, [min, max]] of [
      [lan, 2, 4, [4000, 24000]],
      [wan, 4, 6, [30000, 180000]],
      [local, 1, 3, [3000, 18000]],
    ] as const) {
      expect(suspicionTimes(tuning, enough)).toEqual({ expectedConfirmations: k, minMs: min, maxMs: max })
      expect(suspicionTimes(tuning, enough - 1).expectedConfirmations).toBe(0)
    }
  })

  it('become shorter with each confirmation', () => {
    const totals = (k: number, minMs: number, maxMs: number): number[] =>
      Array.from({ length: k + 1 }, (_, confirmations) =>
        suspicionTimeoutMs({ expectedConfirmations: k, minMs, maxMs }, confirmations),
      )
    expect(totals(2, 4000, 24000)).toEqual([24000, 11381, 4000])
    expect(totals(3, 2000, 30000)).toEqual([30000, 16000, 7810, 2000])
    expect(totals(3, 500, 2000)).toEqual([2000, 1250, 811, 500])
    expect(totals(4, 30000, 180000)).toEqual([180000, 115398, 77609, 50797, 30000])
    expect(totals(1, 3000, 18000)).toEqual([18000, 3000])
  })

  it('are the same as in memberlist’s tests with confirmations', () => {
    const tuning = tuned(5, 2, 100)
    const total = (n: number, confirmations: number): number =>
      suspicionTimeoutMs(suspicionTimes(tuning, n), confirmations)
    expect([2, 3, 4].map((n) => total(n, 0))).toEqual([500, 500, 500])
    expect(total(5, 0)).toBe(1000)
    expect([0, 1, 2, 3].map((confirmations) => total(6, confirmations))).toEqual([1000, 750, 603, 500])
  })
})

describe('the memoized suspicion timeouts', () => {
  it('match the requested cluster size, regardless of earlier calls', async () => {
    const timetable = suspicionTimetable(lan, noResearch)
    await fc.assert(
      fc.property(fc.nat(6), fc.boolean(), (n, isDecisive) => {
        expect(timetable(n, isDecisive)).toEqual(suspicionTimes(lan, n, noResearch, isDecisive))
      }),
    )
    expect(timetable(5000, false)).toBe(timetable(5000, false))
  })
})

describe('a suspicion', () => {
  it('counts distinct accusers without the first, and at most as many as expected', () => {
    const suspicions = new Suspicions()
    suspicions.begin(3, 'a', { expectedConfirmations: 2, minMs: 4000, maxMs: 24000 }, 0)
    const episode = suspicions.get(3)!
    expect(['a', 'b', 'b', 'c', 'd'].map((accuser) => suspicions.confirm(episode, accuser))).toEqual([
      false,
      true,
      false,
      true,
      false,
    ])
    expect(episode.confirmedBy).toEqual(['b', 'c'])
  })

  it('expires between the minimum and maximum timeouts, and confirmations never delay it', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 4 }),
        fc.array(fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f')),
        (k, accusers) => {
          const suspicions = new Suspicions()
          suspicions.begin(3, 'a', { expectedConfirmations: k, minMs: 1000, maxMs: 6000 }, 100)
          const episode = suspicions.get(3)!
          const deadline = (): number => suspicions.get(3)!.at
          let before = deadline()
          for (const accuser of accusers) {
            suspicions.confirm(episode, accuser)
            expect(deadline()).toBeLessThanOrEqual(before)
            before = deadline()
            expect(before).toBeGreaterThanOrEqual(1100)
            expect(before).toBeLessThanOrEqual(6100)
          }
          if (k === 0) expect(before).toBe(1100)
        },
      ),
    )
  })

  const suspected = (): Bench => {
    // Only the suspicion timeout matters here, and it scales with the probe interval.
    const bench = new Bench({ tuning: { ...probing, probe: { ...probing.probe, intervalMs: 1000 } } })
    for (const host of [2, 3, 4]) bench.hear(endpoint(2), aliveOf(host, 1))
    bench.hear(endpoint(3), { type: 'suspect', incarnation: 1, node: 'n2', from: 'a' })
    return bench
  }
  // Consider only this suspicion, since the detector's own suspicions of n2 would count as confirmations.
  const failure = (bench: Bench) =>
    events(bench.take()).filter((event) => event.type === 'fail' && event.member.name === 'n2')

  it('gossips each new confirmation, and no other', () => {
    const bench = suspected()
    bench.piggyback()
    const queued = (): unknown => bench.piggyback().find((message) => 'node' in message && message.node === 'n2')
    bench.hear(endpoint(3), { type: 'suspect', incarnation: 1, node: 'n2', from: 'b' })
    expect(queued()).toMatchObject({ type: 'suspect', from: 'b' })
    bench.hear(endpoint(3), { type: 'suspect', incarnation: 1, node: 'n2', from: 'a' })
    expect(queued()).toMatchObject({ type: 'suspect', from: 'b' })
  })

  it('ends with a fail event and its evidence, sooner with more confirmations', () => {
    const bench = suspected()
    for (const from of ['b', 'c']) bench.hear(endpoint(3), { type: 'suspect', incarnation: 1, node: 'n2', from })
    bench.runTo(3_999)
    expect(failure(bench)).toEqual([])
    bench.runTo(4_000)
    const [event] = failure(bench)
    expect(event?.evidence).toEqual({
      source: 'suspicion-timeout',
      accuser: 'me',
      confirmedBy: ['b', 'c'],
      suspectedForMs: 4000,
    })
  })

  it('ends when the suspect refutes, and has no effect later', () => {
    const bench = suspected()
    bench.hear(endpoint(2), aliveOf(2, 2))
    bench.machine.handle({ kind: 'leave', request: 1, timeoutMs: 1 }, bench.now)
    expect(bench.status('n2')).toBe('alive')
    expect(events(bench.take()).map((event) => event.type)).toContain('alive')
  })
})

describe('an unconfirmed suspicion', () => {
  /** How long n2 stays suspect when the table also has members in these states. */
  function durationMs(others: readonly MemberStatus[], policy: Policy = improved): number | undefined {
    const bench = new Bench({ tuning: probing, policy })
    for (const [index, status] of others.entries()) bench.known(3 + index, status, 1)
    // The local member is the accuser, so that its own failed probes confirm nothing.
    bench.known(2, 'suspect', 1, 'me')
    bench.runTo(24_000)
    const failure = events(bench.take()).find(({ type, member }) => type === 'fail' && member.name === 'n2')
    return failure?.evidence.suspectedForMs
  }

  it('does not wait for confirmations from members that left', () => {
    expect(durationMs(['left', 'left'])).toBe(4000)
    expect(durationMs(['left', 'alive', 'left'])).toBe(4000)
    expect(durationMs(['left', 'dead'])).toBe(4000)
  })

  it('lasts the maximum timeout if two other members have not left, even if they are dead', () => {
    expect(durationMs(['left', 'alive', 'alive'])).toBe(24_000)
    expect(durationMs(['left', 'alive', 'dead'])).toBe(24_000)
    expect(durationMs(['left', 'dead', 'dead'])).toBe(24_000)
  })

  it('waits for members that left under the faithful policy, as in memberlist', () => {
    expect(durationMs(['left', 'left'], faithful)).toBe(24_000)
  })
})

describe('the local health score', () => {
  it('is the same as in memberlist’s tests', () => {
    const health = new LocalHealth(8)
    const scores = [0, -1, -10, 1, -1, 10, ...Array<number>(8).fill(-1)].map((delta) => {
      health.apply(delta)
      return health.score
    })
    expect(scores).toEqual([0, 0, 0, 1, 0, 7, 6, 5, 4, 3, 2, 1, 0, 0])
  })

  it('scales durations, and reports whether it changed', () => {
    const health = new LocalHealth(3)
    expect([1, 1, 1, -1].map((delta) => health.apply(delta))).toEqual([true, true, false, true])
    expect(health.scale(1000)).toBe(2000)
  })
})
