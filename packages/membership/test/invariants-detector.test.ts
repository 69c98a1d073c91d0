// Invariants of the failure detector, relays and the health score. Random members acknowledge probes at random times.
import type { PacketMessage, Ping } from '@hearsay/wire'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Effect } from '../src/types/inputs-effects.ts'
import { lan } from '../src/types/tuning.ts'
import { aliveOf, Bench, type BenchOptions, endpoint, ip, packets, probing, reasons, streams } from './harness.ts'

const peer = endpoint(99)
const tuning = { ...probing, rejoin: { intervalMs: 0, forgetAfterMs: 0 } }

const said = (effects: readonly Effect[]): { readonly to: string; readonly message: PacketMessage }[] =>
  packets(effects).flatMap(({ to, parts }) => parts.map(({ message }) => ({ to, message })))
const pings = (effects: readonly Effect[]): Ping[] =>
  said(effects).flatMap(({ message }) => (message.type === 'ping' ? [message] : []))

function known(count: number, options: BenchOptions = {}): Bench {
  const bench = new Bench({ tuning, ...options })
  for (let host = 2; host < 2 + count; host++) bench.hear(peer, aliveOf(host, 1))
  bench.piggyback()
  bench.take()
  return bench
}

/** Returns the first ping that the failure detector sends. */
function firstPing(bench: Bench): Ping {
  for (;;) {
    bench.runTo(bench.machine.nextDeadline()!.at)
    const [ping] = pings(bench.take())
    if (ping) return ping
  }
}

const whole = ({ machine }: Bench) => ({
  members: machine.members(),
  score: machine.healthScore,
  queue: machine.queueDepths(),
  due: machine.nextDeadline(),
})

describe('the failure detector', () => {
  it('has at most one probe in flight, and so causes at most one suspicion per interval', async () => {
    let overlapped = 0
    await fc.assert(
      fc.property(fc.array(fc.oneof(fc.constant(-1), fc.nat(4000)), { minLength: 5, maxLength: 20 }), (delays) => {
        // Disable `hearings`, whose extra pings are not probes.
        const bench = known(5, { policy: { hearings: false } })
        // The time until which the probe in flight may last unless it is acknowledged.
        let busyUntil = Number.NEGATIVE_INFINITY
        let answer: { readonly at: number; readonly seqNo: number } | undefined
        for (const delay of delays) {
          // Advance until the next probe starts or no member is left to probe.
          while (bench.machine.memberCount() > 1) {
            const due = bench.machine.nextDeadline()!.at
            if (answer && answer.at <= due) {
              bench.now = Math.max(bench.now, answer.at)
              if (answer.at < busyUntil) busyUntil = answer.at
              bench.hear(peer, { type: 'ack', seqNo: answer.seqNo, payload: null })
              answer = undefined
            } else bench.runTo(due)
            const [ping, ...more] = pings(bench.take())
            expect(more).toEqual([])
            if (!ping) continue
            expect(bench.now).toBeGreaterThanOrEqual(busyUntil)
            if (bench.now === busyUntil) overlapped++
            busyUntil = bench.now + 1000 * (bench.machine.healthScore + 1)
            answer = delay < 0 ? undefined : { at: bench.now + delay, seqNo: ping.seqNo }
            break
          }
        }
      }),
    )
    // Some probes must have started right after a slow one that deferred them.
    expect(overlapped).toBeGreaterThan(0)
  })

  it('counts a nack once for each relay that was asked', async () => {
    const froms = [3, 4, 5, 6, 77].map(endpoint)
    await fc.assert(
      fc.property(
        fc.array(fc.nat(froms.length - 1), { maxLength: 8 }),
        fc.integer({ min: 1, max: 5 }),
        (nacks, count) => {
          // At least two other members are needed, since a single one leaves no relay.
          const bench = known(count)
          const { seqNo } = firstPing(bench)
          const from = bench.now
          bench.runTo(from + 600)
          const asked = said(bench.take()).filter(({ message }) => message.type === 'indirect-ping').length
          expect(asked).toBe(Math.min(3, count - 1))
          const answers = nacks.map((each) => reasons(bench.hear(froms[each]!, { type: 'nack', seqNo })))
          expect(answers.flat().includes('nack-unknown')).toBe(
            nacks.some((_, at) => new Set(nacks.slice(0, at)).size >= asked),
          )
          bench.runTo(from + 1100)
          const counted = Math.min(asked, new Set(nacks).size)
          expect(bench.machine.healthScore).toBe(asked === 0 ? 1 : asked - counted)
        },
      ),
    )
  })

  it('changes neither records nor health when it relays a ping', async () => {
    const event = fc.record({
      does: fc.constantFrom('ask', 'ask', 'ack', 'nack', 'wait'),
      host: fc.integer({ min: 2, max: 6 }),
      nack: fc.boolean(),
      ms: fc.constantFrom(1, 100, 600),
    })
    let relayed = 0
    await fc.assert(
      fc.property(fc.array(event, { maxLength: 30, size: 'max' }), (all) => {
        const bench = known(3, { tuning: { ...tuning, probe: { ...tuning.probe, intervalMs: 0 } } })
        const before = { members: bench.machine.members(), score: bench.machine.healthScore }
        const numbers: number[] = []
        for (const { does, host, nack, ms } of all) {
          const seqNo = numbers[ms % Math.max(1, numbers.length)] ?? 5
          if (does === 'wait') bench.runTo(bench.now + ms)
          else if (does === 'ask')
            bench.hear(endpoint(host), {
              type: 'indirect-ping',
              seqNo: host,
              target: ip(host),
              port: 7946,
              node: `n${host}`,
              nack,
              sourceAddress: ip(2),
              sourcePort: 7946,
              sourceNode: 'n2',
            })
          else if (does === 'ack') bench.hear(endpoint(host), { type: 'ack', seqNo, payload: Uint8Array.of(1) })
          else bench.hear(endpoint(host), { type: 'nack', seqNo })
          const sent = bench.take()
          numbers.push(...pings(sent).map((ping) => ping.seqNo))
          relayed += said(sent).filter(({ message }) => message.type === 'ack' || message.type === 'nack').length
        }
        expect({ members: bench.machine.members(), score: bench.machine.healthScore }).toEqual(before)
      }),
    )
    expect(relayed).toBeGreaterThan(50)
  })

  it('ignores acks and nacks with unknown or old sequence numbers', async () => {
    await fc.assert(
      fc.property(
        fc.nat(2 ** 32 - 1),
        fc.boolean(),
        fc.constantFrom('acked', 'expired', 'running'),
        (number, ack, how) => {
          const bench = known(4)
          const { seqNo } = firstPing(bench)
          // Late nacks are accepted for 2.2 probe timeouts.
          if (how === 'expired') bench.runTo(bench.now + 1101)
          else if (how === 'acked') bench.hear(peer, { type: 'ack', seqNo, payload: null })
          const used = new Set(pings(bench.take()).map((ping) => ping.seqNo))
          const target = how === 'running' || used.has(seqNo) ? number : seqNo
          if (target === seqNo && how === 'running') return
          if (used.has(target)) return
          const before = whole(bench)
          const answer = ack
            ? ({ type: 'ack', seqNo: target, payload: null } as const)
            : ({ type: 'nack', seqNo: target } as const)
          expect(reasons(bench.hear(peer, answer))).toEqual([ack ? 'ack-unknown' : 'nack-unknown'])
          expect(whole(bench)).toEqual(before)
        },
      ),
    )
  })

  it('reports a non-negative round-trip time, and only for direct acks within the probe timeout', async () => {
    let told = 0
    await fc.assert(
      fc.property(fc.nat(1300), fc.boolean(), fc.boolean(), (after, onStream, late) => {
        const bench = known(4, { hooks: { tellsPings: true } })
        const { seqNo } = firstPing(bench)
        const from = bench.now
        // Simulate lag: the ack is read before the timers that became due in the meantime.
        if (late) bench.now = from + after
        else bench.runTo(from + after)
        const [stream] = streams(bench.take())
        const ack = { type: 'ack', seqNo, payload: null } as const
        const effects =
          onStream && stream
            ? bench.give({ kind: 'stream-reply', exchange: stream.exchange, message: ack })
            : bench.hear(endpoint(2), ack)
        const completions = effects.filter((effect) => effect.kind === 'ping-complete')
        if (completions.length > 0) {
          told++
          expect(after).toBeLessThanOrEqual(lan.probe.timeoutMs)
          for (const { rttMs } of completions) expect(rttMs).toBeCloseTo(after, 6)
        } else expect(after).toBeGreaterThanOrEqual(lan.probe.timeoutMs)
      }),
      { numRuns: 300 },
    )
    expect(told).toBeGreaterThan(50)
  })
})
