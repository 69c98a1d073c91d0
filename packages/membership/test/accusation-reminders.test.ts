// A running member that peers record as suspect, dead or left is sent the suspect or dead message to refute, with rate
// limiting. See also `status-changes.test.ts` for the messages and `tombstones.test.ts` for reaped records.
import { describe, expect, it } from 'vitest'
import type { Context } from '../src/status/context.ts'
import { Reminders } from '../src/status/reminders.ts'
import { aliveOf, Bench, Cluster, endpoint, ip, packets, quiet, reasons, stateOf } from './harness.ts'

const peer = endpoint(99)

describe('a suspect or dead message resent to the member that it is about', () => {
  it('lets a member that restarted with a lower incarnation rejoin after one push/pull', () => {
    const cluster = new Cluster(2, { tuning: { ...quiet, gossip: { ...quiet.gossip, intervalMs: 0 } } })
    cluster.join()
    cluster.runTo(100)
    const [first] = cluster.machines
    first!.handle(
      { kind: 'packet', from: peer, messages: [{ type: 'dead', incarnation: 50, node: 'm1', from: 'x' }] },
      100,
    )
    expect(cluster.view(0).m1).toBe('dead')
    // The running member has not received the dead message, so its push/pull lists it as alive.
    cluster.give(1, { kind: 'push-pull', count: 1 })
    cluster.runTo(200)
    cluster.give(1, { kind: 'push-pull', count: 1 })
    cluster.runTo(300)
    expect(cluster.machines[0]!.member('m1')).toMatchObject({ status: 'alive', incarnation: 51 })
  })

  it('carries the highest known incarnation, even if the record has a lower one', () => {
    const bench = new Bench()
    bench.known(2, 'dead', 5)
    bench.hear(peer, { type: 'dead', incarnation: 9, node: 'n2', from: 'x' })
    const [packet] = packets(bench.hear(peer, aliveOf(2, 6)))
    expect(packet?.parts.map((part) => part.message)).toEqual([
      { type: 'dead', incarnation: 9, node: 'n2', from: 'me' },
    ])
  })

  it("carries at least the record's incarnation, even with evidenceMemory off", () => {
    const bench = new Bench({ policy: { evidenceMemory: false } })
    bench.known(2, 'alive', 5)
    bench.hear(peer, { type: 'suspect', incarnation: 8, node: 'n2', from: 'x' })
    const [packet] = packets(bench.hear(peer, aliveOf(2, 8)))
    expect(packet?.parts[0]?.message).toEqual({ type: 'suspect', incarnation: 8, node: 'n2', from: 'me' })
  })

  it('is sent only to that member and is not gossiped', () => {
    const bench = new Bench()
    bench.known(2, 'dead', 5)
    const before = bench.machine.queueDepths().control
    const effects = bench.hear(peer, aliveOf(2, 5))
    expect(packets(effects).map(({ to }) => to)).toEqual([endpoint(2)])
    expect(bench.machine.queueDepths().control).toEqual(before)
    const echo = { type: 'dead', incarnation: 5, node: 'n2', from: 'me' }
    expect(bench.piggyback()).not.toContainEqual(echo)
  })

  it('is also sent in response to a stale alive entry in a push/pull', () => {
    const bench = new Bench()
    bench.known(2, 'dead', 5)
    const { address, port, versions } = aliveOf(2, 5)
    const nodes = [{ name: 'n2', address, port, meta: null, incarnation: 5, state: 0, versions }]
    const effects = bench.give({ kind: 'stream-request', exchange: -1, from: peer, message: stateOf(nodes) })
    expect(packets(effects).map(({ to }) => to)).toEqual([endpoint(2)])
  })

  it('is not sent when the alive message has a different address', () => {
    const bench = new Bench()
    bench.known(2, 'dead', 5)
    const effects = bench.hear(peer, aliveOf(2, 5, { port: 1 }))
    expect(packets(effects)).toEqual([])
    expect(reasons(effects)).toEqual(['address-conflict'])
  })

  it('is rate-limited separately for each name', () => {
    const bench = new Bench()
    bench.known(2, 'dead', 5)
    bench.known(3, 'dead', 5)
    const to = (host: number) => packets(bench.hear(peer, aliveOf(host, 5))).map((packet) => packet.to)
    expect([to(2), to(3), to(2), to(3)]).toEqual([[endpoint(2)], [endpoint(3)], [], []])
  })

  it('frees its rate limiter entry as soon as the entry expires', () => {
    const asked: string[] = []
    const context = {
      policy: { echoAccusations: true },
      tuning: quiet,
      out: { send: (to: string) => asked.push(to) },
    } as unknown as Context
    const reminders = new Reminders(context)
    const tell = (node: string, at: number): void =>
      reminders.send({ type: 'dead', incarnation: 1, node, from: 'me' }, node, at)
    for (const at of [0, 5_000, 9_999, 10_000]) tell('a', at)
    expect(asked).toEqual(['a', 'a'])
    tell('b', 20_000)
    tell('a', 20_000)
    expect(asked).toEqual(['a', 'a', 'b', 'a'])
  })
})

it('an alive message with a conflicting name is forwarded to the existing member, unless that is a Go member', () => {
  for (const [incarnation, told] of [
    [220_000_000, [endpoint(2)]],
    [7, []],
  ] as const) {
    const bench = new Bench()
    const claim = (host: number, at: number) => aliveOf(2, at, { address: ip(host) })
    bench.hear(endpoint(3), claim(2, incarnation))
    bench.take()
    // An older alive message most likely comes from a previous process and is ignored. A duplicate is not forwarded
    // twice.
    for (const at of [incarnation - 1, incarnation, incarnation]) bench.hear(endpoint(3), claim(9, at))
    const sent = packets(bench.take()).filter(({ parts }) => parts[0]!.message.type === 'alive')
    expect(sent.map(({ to }) => to)).toEqual(told)
  }
})
