// The application approves joins asynchronously. Inbound and outbound joins are accepted, rejected, over the limit, or
// decided too late.
import type { NodeState } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { MAX_HELD_MERGES } from '../src/sync/held-merges.ts'
import type { Effect } from '../src/types/inputs-effects.ts'
import {
  aliveOf,
  Bench,
  type BenchOptions,
  type EffectOf,
  endpoint,
  reasons,
  settled,
  stateOf,
  streams,
  types,
} from './harness.ts'

const peer = endpoint(99)
const node = (host: number, state = 0, changes: Partial<NodeState> = {}): NodeState => {
  const { address, port, versions } = aliveOf(host, 3)
  return { name: `n${host}`, address, port, meta: Uint8Array.of(host), versions, incarnation: 3, state, ...changes }
}
const asks = (effects: readonly Effect[]): EffectOf<'merge-ask'>[] =>
  effects.filter((effect): effect is EffectOf<'merge-ask'> => effect.kind === 'merge-ask')
const closed = (effects: readonly Effect[]): boolean => effects.some(({ kind }) => kind === 'close-stream')

const asking = (options: BenchOptions = {}): Bench => new Bench({ hooks: { asksBeforeMerge: true }, ...options })
const request = (bench: Bench, join: boolean, nodes: NodeState[], userState = new Uint8Array(0)) =>
  bench.give({ kind: 'stream-request', exchange: -1, from: peer, message: stateOf(nodes, join, userState) })

describe('an inbound join', () => {
  it('gets an immediate reply, and is merged when the application approves', () => {
    const bench = asking()
    const effects = request(bench, true, [node(2), node(3, 2), node(4, 3)], Uint8Array.of(7))
    expect(closed(effects)).toBe(true)
    expect(types(effects)).toEqual([])
    const [ask] = asks(effects)
    expect(ask).toMatchObject({
      from: peer,
      members: [
        { name: 'n2', address: endpoint(2), status: 'alive', incarnation: 3, meta: Uint8Array.of(2) },
        { name: 'n3', status: 'dead' },
        { name: 'n4', status: 'left' },
      ],
    })
    const merged = bench.give({ kind: 'merge-answer', ask: ask!.ask, accept: true })
    expect(types(merged)).toEqual(['join n2'])
    expect(merged).toContainEqual(
      expect.objectContaining({ kind: 'remote-state', state: Uint8Array.of(7), join: true }),
    )
    // A repeated decision has no effect.
    expect(bench.give({ kind: 'merge-answer', ask: ask!.ask, accept: true })).toEqual([])
  })

  it('changes nothing when the application vetoes it or never decides', () => {
    for (const answered of [true, false]) {
      const bench = asking()
      const before = bench.machine.members()
      const [ask] = asks(request(bench, true, [node(2)], Uint8Array.of(7)))
      const effects = answered ? bench.give({ kind: 'merge-answer', ask: ask!.ask, accept: false }) : []
      expect(effects.map(({ kind }) => kind)).toEqual(answered ? ['ignored'] : [])
      expect(bench.machine.members()).toEqual(before)
    }
  })

  it('needs no approval when it is a periodic push/pull or no merge hook is set', () => {
    expect(types(request(asking(), false, [node(2)]))).toEqual(['join n2'])
    expect(types(request(new Bench(), true, [node(2)]))).toEqual(['join n2'])
  })

  it('is copied while pending, so that the caller and the application may reuse their buffers', () => {
    const bench = asking()
    const address = node(2).address!
    const meta = Uint8Array.of(1, 2)
    const userState = Uint8Array.of(7)
    const [ask] = asks(request(bench, true, [node(2, 0, { address, meta })], userState))
    for (const bytes of [address, meta, userState, ask!.members[0]!.meta]) bytes.fill(9)
    const effects = bench.give({ kind: 'merge-answer', ask: ask!.ask, accept: true })
    expect(bench.machine.member('n2')).toMatchObject({ address: endpoint(2), meta: Uint8Array.of(1, 2) })
    expect(effects).toContainEqual(expect.objectContaining({ state: Uint8Array.of(7) }))
  })

  // As in Go, entries that will not be merged are included, since the application may want to veto them.
  it('is passed to the application with all entries, including those with an unknown state or no address', () => {
    const [ask] = asks(request(asking(), true, [node(2, 9), node(3, 0, { address: null }), node(4)]))
    expect(ask!.members.map(({ name, status }) => `${name} ${status}`)).toEqual(['n2 dead', 'n3 alive', 'n4 alive'])
  })

  it('is rejected while too many merges are pending, until one is decided', () => {
    const bench = asking()
    const held = Array.from({ length: MAX_HELD_MERGES }, () => asks(request(bench, true, [node(2)]))[0]!)
    expect(new Set(held.map(({ ask }) => ask)).size).toBe(MAX_HELD_MERGES)
    expect(reasons(request(bench, true, [node(2)]))).toEqual(['too-many-merges'])
    bench.give({ kind: 'merge-answer', ask: held[0]!.ask, accept: false })
    expect(asks(request(bench, true, [node(2)]))).toHaveLength(1)
  })
})

describe('an outbound join', () => {
  const joining = (bench: Bench) => {
    bench.give({ kind: 'join', request: 5, addresses: [peer] })
    const [stream] = streams(bench.take())
    const message = stateOf([node(2), node(1, 0, { name: 'me' })], true)
    return bench.give({ kind: 'stream-reply', exchange: stream!.exchange, message })
  }

  it('settles when the application has decided', () => {
    for (const accept of [true, false]) {
      const bench = asking({ policy: { confirmedJoin: false } })
      const effects = joining(bench)
      expect(settled(effects)).toEqual([])
      const answer = settled(bench.give({ kind: 'merge-answer', ask: asks(effects)[0]!.ask, accept }))
      expect(answer).toMatchObject([{ type: 'join', seeds: [{ address: peer, ok: accept }] }])
      expect(bench.status('n2')).toBe(accept ? 'alive' : undefined)
    }
  })

  it('fails when too many merges are pending', () => {
    const bench = asking()
    for (let count = 0; count < MAX_HELD_MERGES; count++) request(bench, true, [node(2)])
    expect(settled(joining(bench))).toMatchObject([{ type: 'join', seeds: [{ ok: false }] }])
  })

  it('is not shown to the application when the versions are incompatible', () => {
    const versions = { ...aliveOf(2, 1).versions!, protocolMin: 4, protocolMax: 5, protocolCurrent: 5 }
    for (const lenientVersions of [true, false]) {
      const bench = asking({ policy: { lenientVersions } })
      const effects = request(bench, true, [node(2, 0, { versions })])
      expect(asks(effects)).toEqual([])
      expect(reasons(effects)).toEqual(['versions-disagree'])
    }
  })

  it('ends without effect when the member has stopped', () => {
    const bench = asking()
    const [ask] = asks(joining(bench))
    bench.give({ kind: 'stop' })
    expect(bench.give({ kind: 'merge-answer', ask: ask!.ask, accept: true })).toEqual([])
  })
})
