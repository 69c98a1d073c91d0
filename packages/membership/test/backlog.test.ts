// A refutation may wait in the accept queue, so a suspicion does not expire while the transport has a backlog, up to
// its maximum timeout.
import { describe, expect, it } from 'vitest'
import { aliveOf, Bench, endpoint, quiet } from './harness.ts'

const peer = endpoint(99)
const tuning = { ...quiet, probe: { ...quiet.probe, intervalMs: 1000, timeoutMs: 500 } }

/** Returns the time at which a confirmed suspect is declared dead if the backlog lasts until `backlogUntilMs`. */
function declaredDeadAtMs(backlogUntilMs: number): number {
  const bench = new Bench({ tuning })
  for (const host of [2, 3, 4]) bench.hear(peer, aliveOf(host, 5))
  for (const from of ['x', 'y', 'z']) bench.hear(peer, { type: 'suspect', incarnation: 5, node: 'n2', from })
  while (bench.status('n2') === 'suspect' && bench.now < 60_000) {
    bench.now = Math.max(bench.now, bench.machine.nextDeadline()!.at)
    if (bench.now < backlogUntilMs) bench.give({ kind: 'backlog' })
    bench.give({ kind: 'deadline' })
  }
  return bench.now
}

describe('a suspicion', () => {
  it('expires on time when the backlog ended earlier', () => {
    expect(declaredDeadAtMs(3999)).toBe(4000)
  })

  it('expires within a probe timeout after the backlog has been read', () => {
    expect(declaredDeadAtMs(7200)).toBe(7500)
  })

  it('expires at its maximum timeout when the backlog never ends', () => {
    expect(declaredDeadAtMs(Number.POSITIVE_INFINITY)).toBe(24_000)
  })
})
