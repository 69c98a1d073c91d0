// Members that gossip missed receive a change with the next ping. Gossip is disabled here, so that only pings can
// deliver it.
import { describe, expect, it } from 'vitest'
import { aliveOf, Bench, type BenchOptions, endpoint, packets, probing } from './harness.ts'

const others = [2, 3, 4, 5, 6]

/**
 * Acknowledges the next `count` pings. Returns each one's target and its piggybacked message about the local member.
 */
function pings(bench: Bench, count: number): { to: string; said: object | undefined }[] {
  const all: { to: string; said: object | undefined }[] = []
  while (all.length < count) {
    bench.now = Math.max(bench.now, bench.machine.nextDeadline()!.at)
    for (const { to, parts } of packets(bench.give({ kind: 'deadline' }))) {
      const [ping, ...rest] = parts.map(({ message }) => message)
      if (ping?.type !== 'ping') continue
      all.push({ to, said: rest.find((message) => message.type === 'alive' && message.node === 'me') })
      bench.hear(to, { type: 'ack', seqNo: ping.seqNo, payload: null })
    }
  }
  return all
}

/** Returns a test state machine whose own alive message has reached its transmit limit. */
function known(options: BenchOptions = {}): Bench {
  const bench = new Bench({ tuning: probing, ...options })
  for (const host of others) bench.hear(endpoint(host), aliveOf(host, 1))
  gossip(bench)
  return bench
}

/** Drains the gossip queue. */
function gossip(bench: Bench): void {
  while (bench.machine.queueDepths().control.items > 0) bench.piggyback()
}

describe('a member', () => {
  it('piggybacks its own alive message on pings until every member has been pinged once', () => {
    const told = pings(known(), 2 * others.length)
    expect(new Set(told.filter(({ said }) => said).map(({ to }) => to))).toEqual(new Set(others.map(endpoint)))
  })

  it('piggybacks its alive message again after its record changes, and not otherwise', () => {
    const bench = known()
    pings(bench, 2 * others.length)
    // Stop in the middle of a round, so that the rest of that round does not cover every member.
    expect(pings(bench, 22).filter(({ said }) => said)).toEqual([])
    bench.give({ kind: 'update-meta', request: 1, meta: Uint8Array.of(7), timeoutMs: 1000 })
    gossip(bench)
    const told = pings(bench, 4 * others.length).filter(({ said }) => said)
    expect(new Set(told.map(({ to }) => to))).toEqual(new Set(others.map(endpoint)))
    for (const { said } of told) expect(said).toMatchObject({ meta: Uint8Array.of(7), incarnation: 2 })
  })

  it('relies on gossip alone with ownNewsFirst off, like memberlist', () => {
    expect(pings(known({ policy: { ownNewsFirst: false } }), 20).filter(({ said }) => said)).toEqual([])
  })
})
