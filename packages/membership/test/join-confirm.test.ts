// A join is reported as confirmed only if the peer lists this member as alive. The tests supply the push/pull replies.
import type { NodeState } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { aliveOf, Bench, type BenchOptions, Cluster, endpoint, quiet, settled, stateOf, streams } from './harness.ts'

const seed = endpoint(9)
const node = (host: number, name = `n${host}`, state = 0): NodeState => {
  const { address, port, versions } = aliveOf(host, 1)
  return { name, address, port, meta: null, versions, incarnation: 1, state }
}
const them = node(9)
const us = node(1, 'me')

/** Replies to each push/pull of a join with the next of `answers`. Returns the push/pulls and the join's outcome. */
function joined(answers: readonly (readonly NodeState[] | 'fails' | 'refuses')[], options: BenchOptions = {}) {
  const bench = new Bench(options)
  const asked: boolean[] = []
  let said = bench.give({ kind: 'join', request: 1, addresses: [seed] })
  for (const answer of answers) {
    const [stream] = streams(said)
    if (!stream) break
    if (stream.message.type === 'push-pull') asked.push(stream.message.join)
    const { exchange } = stream
    if (answer === 'fails') said = bench.give({ kind: 'stream-failed', exchange, contacted: false, reason: 'no way' })
    else if (answer === 'refuses')
      said = bench.give({ kind: 'stream-reply', exchange, message: { type: 'error', error: 'go away' } })
    else said = bench.give({ kind: 'stream-reply', exchange, message: stateOf([...answer]) })
  }
  expect(streams(said)).toEqual([])
  return { asked, outcome: settled(said) }
}
const ok = (confirmed: boolean) => [{ type: 'join', seeds: [{ address: seed, ok: true, confirmed }] }]

describe('a join', () => {
  it('performs a second push/pull to confirm that the peer accepted this member', () => {
    expect(joined([[them], [them, us]])).toEqual({ asked: [true, true], outcome: ok(true) })
  })

  it('succeeds unconfirmed when the peer does not list this member as alive', () => {
    expect(joined([[them], [them]])).toEqual({ asked: [true, true], outcome: ok(false) })
    expect(joined([[them], [them, node(1, 'me', 2)]]).outcome).toEqual(ok(false))
  })

  it('fails when the second push/pull, which carries the application state, fails', () => {
    expect(joined([[them], 'fails']).outcome).toMatchObject([{ seeds: [{ ok: false, reason: 'no way' }] }])
    expect(joined([[them], 'refuses']).outcome).toMatchObject([{ seeds: [{ ok: false }] }])
  })

  it('is confirmed when the peer already knew this member', () => {
    const knowsUs = [them, us]
    expect(joined([knowsUs, knowsUs])).toEqual({ asked: [true, true], outcome: ok(true) })
  })

  it('performs only one push/pull with confirmedJoin off', () => {
    expect(joined([[them]], { policy: { confirmedJoin: false } })).toEqual({ asked: [true], outcome: ok(false) })
  })

  it('does not exchange states again when the first push/pull failed', () => {
    const { asked, outcome } = joined(['fails'])
    expect(asked).toEqual([true])
    expect(outcome).toMatchObject([{ seeds: [{ ok: false, reason: 'no way' }] }])
    expect(joined(['refuses']).outcome).toMatchObject([{ seeds: [{ ok: false }] }])
  })

  it('contacts eight addresses concurrently, each once, and never the local member', () => {
    const bench = new Bench()
    const addresses = Array.from({ length: 12 }, (_, at) => endpoint(at + 1))
    const begun = streams(bench.give({ kind: 'join', request: 1, addresses: [...addresses, endpoint(5)] }))
    expect(begun.map(({ to }) => to)).toEqual([2, 3, 4, 5, 6, 7, 8, 9].map(endpoint))
    const waiting = begun.map(({ exchange }) => exchange)
    const all = begun.map(({ to }) => to)
    let outcome = settled([])
    for (let exchange = waiting.shift(); exchange !== undefined; exchange = waiting.shift()) {
      expect(outcome).toEqual([])
      const said = bench.give({ kind: 'stream-failed', exchange, contacted: false, reason: 'x' })
      for (const next of streams(said)) {
        waiting.push(next.exchange)
        all.push(next.to)
      }
      outcome = settled(said)
    }
    expect(all).toEqual(addresses.slice(1))
    expect(outcome).toMatchObject([{ seeds: addresses.map((address) => ({ address, ok: false })) }])
  })

  it('without addresses, or with only the local address, completes immediately', () => {
    const bench = new Bench()
    expect(settled(bench.give({ kind: 'join', request: 1, addresses: [] }))).toEqual([{ type: 'join', seeds: [] }])
    expect(settled(bench.give({ kind: 'join', request: 2, addresses: [endpoint(1)] }))).toMatchObject([
      { seeds: [{ address: endpoint(1), ok: false }] },
    ])
  })

  it('is not confirmed by a peer whose application vetoes this member', () => {
    const cluster = new Cluster(2, { tuning: quiet, hooks: { alive: ({ name }) => name !== 'm1' } })
    cluster.join()
    cluster.runTo(1000)
    expect(cluster.view(1)).toEqual({ m0: 'alive', m1: 'alive' })
    expect(cluster.view(0)).toEqual({ m0: 'alive' })
    expect(cluster.settled).toMatchObject([{ outcome: { seeds: [{ ok: true, confirmed: false }] } }])
  })
})
