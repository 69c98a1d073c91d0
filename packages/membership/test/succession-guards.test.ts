// A successor can end a name at once, so each condition that keeps it from ending a live member has a case here.
import type { Alive, Dead, NodeState, PacketMessage } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import type { Effect } from '../src/types/inputs-effects.ts'
import { StateNumber } from '../src/types/members.ts'
import { ACCUSATION_CEILING } from '../src/types/tuning.ts'
import {
  accusation,
  aliveOf,
  Bench,
  type BenchOptions,
  contents,
  endpoint,
  entryOf,
  ip,
  packets,
  pingFor,
  probing,
  range,
  reasons,
  sentOf,
  stateOf,
  streams,
} from './harness.ts'

const other = endpoint(9)

describe('a successor', () => {
  const old = (changes: Partial<NodeState> = {}) => entryOf(2, 5, { address: ip(1), ...changes })
  const verdict = accusation('dead', 2, 5, 'me')
  const create = (options: BenchOptions = {}) => new Bench({ tuning: probing, initialIncarnation: 10, ...options })

  function joined(entries = [old()], bench = create()): Bench {
    const { exchange } = streams(bench.give({ kind: 'join', request: 1, addresses: [other] }))[0]!
    bench.give({ kind: 'stream-reply', exchange, message: stateOf([entryOf(8, 1), entryOf(9, 1), ...entries], true) })
    return bench
  }
  const pingOld = (bench: Bench) => sentOf('dead', bench.hear(other, pingFor('n2')))

  it.each(['alive', 'suspect'] as const)('announces the death of a name listed as %s to all members once', (status) => {
    const bench = joined([old({ state: StateNumber[status] })])
    expect(pingOld(bench)).toEqual([9, 8].map((host) => ({ ...verdict, to: endpoint(host) })))
    expect(pingOld(bench)).toEqual([{ ...verdict, to: other }])
  })

  it.each<[string, Partial<NodeState>]>([
    ['as dead', { state: StateNumber.dead }],
    ['as left', { state: StateNumber.left }],
    ['without an address', { address: null }],
    ['on another host', { state: StateNumber.suspect, address: ip(2) }],
    ['on another port', { state: StateNumber.suspect, port: 7947 }],
  ])('does not answer for a name listed %s', (_, changes) => {
    expect(pingOld(joined([old(changes)]))).toEqual([])
  })

  it('does not answer with provenTakeover off', () => {
    expect(pingOld(joined([old()], create({ policy: { provenTakeover: false } })))).toEqual([])
  })

  it.each<[string, PacketMessage[]]>([
    ['moved', [aliveOf(2, 5)]],
    ['left', [aliveOf(2, 5, { address: ip(1) }), accusation('dead', 2, 5, 'n2')]],
    ['refuted', [aliveOf(2, 6, { address: ip(1) })]],
  ])('does not answer for a name that has %s since the join', (_, messages) => {
    const bench = joined([old({ state: StateNumber.suspect })])
    for (const message of messages) bench.hear(other, message)
    expect(pingOld(bench)).toEqual([])
  })

  it('does not answer its own ping', () => {
    expect(packets(joined().hear(endpoint(1), { ...pingFor('n2'), sourceNode: 'me' }))).toEqual([])
  })

  it('answers for one minute after its first join', () => {
    const bench = joined()
    bench.now = 60_000
    expect(pingOld(joined([old()], bench))).not.toEqual([])
    bench.now++
    expect(pingOld(bench)).toEqual([])
  })

  it('answers for at most 16 names', () => {
    const names = range(17).map((index) => `old${index}`)
    const bench = joined(names.map((name) => old({ name })))
    expect(names.filter((name) => packets(bench.hear(other, pingFor(name))).length > 0)).toHaveLength(16)
  })

  it('announces itself only to members', () => {
    const effects = joined().hear(endpoint(77), pingFor('n2'))
    expect(contents(effects)).toEqual([['dead'], ['alive', 'dead'], ['alive', 'dead']])
  })

  it.each([
    ['checks a name that is not younger', old({ incarnation: 10 }), 1],
    ['ignores a younger name', old({ incarnation: 11 }), 0],
    ['ignores its own name', old({ name: 'me' }), 0],
  ])('that is found by its cluster %s', (_, entry, count) => {
    const message = stateOf([entryOf(9, 1), entry])
    const effects = create().give({ kind: 'stream-request', exchange: -1, from: other, message })
    expect(sentOf('indirect-ping', effects)).toHaveLength(count)
  })

  it('accepts the verdict only after another member has reached it under the old name', () => {
    const bench = joined()
    expect([packets(bench.hear(other, verdict)), bench.status('n2')]).toEqual([[], 'suspect'])
    pingOld(bench)
    bench.hear(other, verdict)
    expect(bench.status('n2')).toBe('dead')
  })
})

describe("a successor's verdict", () => {
  const verdict = accusation('dead', 2, 5, 'n3')

  function witness(successor: Partial<Alive> = {}, options: BenchOptions = {}) {
    const connected = new Set<string>()
    const bench = new Bench({ tuning: probing, hooks: { isConnected: (name) => connected.has(name) }, ...options })
    bench.hear(other, aliveOf(2, 5), aliveOf(3, 5, { address: ip(2), ...successor }))
    const ack = (check: readonly Effect[]) =>
      bench.hear(endpoint(2), { type: 'ack', seqNo: sentOf('ping', check)[0]!.seqNo, payload: null })
    return { bench, connected, ack }
  }

  it('is accepted and returned to the successor at its first ack', () => {
    const { bench, ack } = witness()
    const check = bench.hear(other, verdict)
    expect([sentOf('dead', ack(check)), bench.status('n2')]).toEqual([[{ ...verdict, to: endpoint(2) }], 'dead'])
    expect(reasons(ack(check))).toEqual(['ack-unknown'])
  })

  it.each<[string, Partial<Dead>, Partial<Alive>?, BenchOptions?]>([
    ['about an unknown name', { node: 'unknown' }],
    ['from an unknown author', { from: 'unknown' }],
    ['from another host', {}, { address: ip(3) }],
    ['from another port', {}, { port: 7947 }],
    ['about an earlier incarnation', { incarnation: 4 }],
    ['at the incarnation ceiling', { incarnation: ACCUSATION_CEILING }],
    ['with provenTakeover off', {}, {}, { policy: { provenTakeover: false } }],
  ])('is not checked %s', (_, changes, successor = {}, options = {}) => {
    const { bench } = witness(successor, options)
    const effects = bench.hear(other, accusation('suspect', 2, 5), { ...verdict, ...changes })
    expect([packets(effects), bench.status('n2')]).toEqual([[], 'suspect'])
  })

  it('is not confused with a stale leave of the name itself', () => {
    const { bench, connected } = witness()
    connected.add('n2')
    expect(packets(bench.hear(other, accusation('dead', 2, 4, 'n2')))).toEqual([])
  })

  it.each<[string, PacketMessage[], string[]]>([
    ['the successor leaves', [accusation('dead', 3, 5, 'n3')], []],
    ['the name refutes and is suspected again', [aliveOf(2, 6), accusation('suspect', 2, 6)], []],
    ['the name connects', [], ['n2']],
  ])('is dropped if %s during the check', (_, messages, names) => {
    const { bench, connected, ack } = witness()
    const check = bench.hear(other, verdict)
    bench.hear(other, ...messages)
    for (const name of names) connected.add(name)
    expect([packets(ack(check)), bench.status('n2')]).toEqual([[], 'suspect'])
  })

  it('never ends an alive member, even if its incarnation is the latest', () => {
    const { bench, ack } = witness({}, { policy: { evidenceMemory: false } })
    const check = bench.hear(other, accusation('suspect', 2, 5), { ...verdict, incarnation: 6 }, aliveOf(2, 6))
    ack(check)
    expect(bench.status('n2')).toBe('alive')
  })

  it('waits until the connection to the old name has closed', () => {
    const { bench, connected, ack } = witness()
    connected.add('n2')
    expect(contents(bench.hear(other, verdict))).toEqual([['alive', 'suspect']])
    expect([2, 3].map((host) => bench.machine.displacedAt(endpoint(host)))).toEqual([['n2'], []])
    connected.clear()
    ack(bench.give({ kind: 'disconnected', name: 'n2' }))
    expect(bench.status('n2')).toBe('dead')
  })

  it.each(['n', 'new'])('is kept for 64 addresses, and again after the names %s… have left', (prefix) => {
    const bench = new Bench({ tuning: probing, hooks: { isConnected: () => true } })
    for (const hosts of [range(65, 10), range(65, 100)]) {
      const displaced = () => hosts.filter((host) => bench.machine.displacedAt(endpoint(host)).length === 2)
      for (const host of hosts) {
        const node = `new${host}`
        bench.hear(other, aliveOf(host, 5), aliveOf(host, 5, { node }), accusation('dead', host, 5, node))
      }
      expect(displaced()).toHaveLength(64)
      for (const host of hosts) bench.hear(other, { ...verdict, node: prefix + host, from: prefix + host })
      expect(displaced()).toEqual([])
    }
  })
})
