// A member whose own network has failed must not cause the death of members that can reach each other.
import type { PacketMessage } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import type { Effect } from '../src/types/inputs-effects.ts'
import { aliveOf, Bench, type BenchOptions, endpoint, packets, pingFor, probing, streams } from './harness.ts'

const MIN_TIMEOUT_MS = 4000
const peers = [2, 3, 4, 5]
const names = peers.map((host) => `n${host}`)
const tuning = { ...probing, rejoin: { intervalMs: 0, forgetAfterMs: 0 } }
const death = { type: 'dead', incarnation: 1, node: 'n2', from: 'n3' } as const

const messages = (effects: readonly Effect[]): PacketMessage[] =>
  packets(effects).flatMap(({ parts }) => parts.map(({ message }) => message))

function cluster(options: BenchOptions = {}): Bench {
  const bench = new Bench({ tuning, ...options })
  for (const host of peers) bench.hear(endpoint(99), aliveOf(host, 1))
  bench.take()
  return bench
}

/** Advances time until `isDone`, while no packet is answered and every connection is refused. */
function refuseUntil(bench: Bench, isDone: () => boolean): void {
  while (!isDone()) {
    bench.runTo(bench.machine.nextDeadline()!.at)
    for (const { exchange } of streams(bench.take()))
      bench.give({ kind: 'stream-failed', exchange, contacted: false, reason: 'refused', isRefused: true })
  }
}

const allAre = (bench: Bench, status: string) => () => names.every((name) => bench.status(name) === status)

describe('a gossiped death', () => {
  it('makes a live member suspect, and is not passed on', () => {
    const bench = cluster()
    bench.hear(endpoint(3), death)
    expect(bench.status('n2')).toBe('suspect')
    expect(bench.piggyback().filter(({ type }) => type !== 'alive')).toEqual([{ ...death, type: 'suspect' }])
  })

  it('takes effect after the minimum timeout, without confirmations', () => {
    const bench = cluster()
    bench.hear(endpoint(3), death)
    bench.runTo(MIN_TIMEOUT_MS - 1)
    expect(bench.status('n2')).toBe('suspect')
    bench.runTo(MIN_TIMEOUT_MS)
    expect(bench.status('n2')).toBe('dead')
  })

  it.each([
    [2499, 'suspect'],
    [2500, 'dead'],
  ])('%i ms into a suspicion leaves the member %s, depending on the local probe', (ageMs, status) => {
    const bench = cluster()
    bench.hear(endpoint(3), { ...death, type: 'suspect' })
    bench.runTo(ageMs)
    bench.hear(endpoint(3), death)
    expect(bench.status('n2')).toBe(status)
  })

  it('is accepted at once with verifiedDeaths off', () => {
    const bench = cluster({ policy: { verifiedDeaths: false } })
    bench.hear(endpoint(3), death)
    expect(bench.status('n2')).toBe('dead')
  })
})

it.each([2, 77])('a suspect whose ack comes from host %i is asked for its state, and gets time to reply', (host) => {
  const bench = cluster()
  bench.hear(endpoint(3), death)
  bench.runTo(MIN_TIMEOUT_MS / 2 - 1)
  bench.take()
  bench.runTo(MIN_TIMEOUT_MS / 2)
  const { seqNo } = messages(bench.take()).find((message) => message.type === 'ping')!
  const effects = bench.hear(endpoint(host), { type: 'ack', seqNo, payload: null })
  expect(streams(effects)).toMatchObject([{ to: endpoint(2), message: { type: 'push-pull', nodes: [] } }])
  bench.runTo(MIN_TIMEOUT_MS)
  expect(bench.status('n2')).toBe('suspect')
})

describe('a member that all others refuse', () => {
  it('declares them dead within 15 s, but gossips no death', () => {
    const bench = cluster()
    refuseUntil(bench, allAre(bench, 'dead'))
    expect(bench.now).toBeLessThan(15_000)
    expect(bench.piggyback().filter(({ type }) => type === 'dead')).toEqual([])
  })

  it('cancels all pending verdicts at the first packet from one of them, and asks the rest to refute', () => {
    const bench = cluster()
    refuseUntil(bench, allAre(bench, 'suspect'))
    refuseUntil(bench, () => bench.machine.nextDeadline()!.at > bench.now)
    bench.hear(endpoint(2), pingFor('me'))
    bench.runTo(bench.now)
    const told = packets(bench.take()).filter((packet) => messages([packet]).some(({ type }) => type === 'suspect'))
    expect(new Set(told.map(({ to }) => to))).toEqual(new Set(peers.map(endpoint)))
    bench.runTo(bench.now + 2 * MIN_TIMEOUT_MS)
    expect(names.map((name) => bench.status(name))).toEqual(names.map(() => 'suspect'))
  })

  it('reaches no early verdict while their packets still arrive', () => {
    const bench = cluster()
    refuseUntil(bench, () => {
      bench.hear(endpoint(2), { type: 'nack', seqNo: 0 })
      return bench.now > 15_000
    })
    expect(names.map((name) => bench.status(name))).not.toContain('dead')
  })
})
