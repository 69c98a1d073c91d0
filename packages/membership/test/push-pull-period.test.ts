// Periodic push/pulls are a whole period apart, as in memberlist, however long one takes.
import { describe, expect, it } from 'vitest'
import { aliveOf, Bench, endpoint, quiet, stateOf, streams } from './harness.ts'

const tuning = { ...quiet, pushPull: { intervalMs: 30_000, nodes: 1 }, rejoin: { intervalMs: 0, forgetAfterMs: 0 } }

/** Advances time until the next push/pull starts. */
function nextRound(bench: Bench): { readonly at: number; readonly exchange: number } {
  for (;;) {
    bench.take()
    bench.runTo(bench.machine.nextDeadline()!.at)
    const [opened] = streams(bench.take())
    if (opened) return { at: bench.now, exchange: opened.exchange }
  }
}

describe('the push/pull interval', () => {
  it.each(['answered', 'failed'])('starts when the previous push/pull ends (%s)', (end) => {
    const bench = new Bench({ tuning })
    bench.hear(endpoint(2), aliveOf(2, 1))
    const { at, exchange } = nextRound(bench)
    bench.runTo(at + 9000)
    if (end === 'failed') bench.give({ kind: 'stream-failed', exchange, contacted: false, reason: 'timeout' })
    else bench.give({ kind: 'stream-reply', exchange, message: stateOf([]) })
    expect(nextRound(bench).at).toBe(at + 9000 + 30_000)
  })

  it('is not affected by explicitly requested push/pulls', () => {
    const bench = new Bench({ tuning })
    bench.hear(endpoint(2), aliveOf(2, 1))
    const { at, exchange } = nextRound(bench)
    bench.give({ kind: 'stream-reply', exchange, message: stateOf([]) })
    const [asked] = streams(bench.give({ kind: 'push-pull', count: 1 }))
    bench.runTo(at + 9000)
    bench.give({ kind: 'stream-reply', exchange: asked!.exchange, message: stateOf([]) })
    expect(nextRound(bench).at).toBe(at + 30_000)
  })
})
