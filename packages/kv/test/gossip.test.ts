// Tests which changes the state machines send to each other, and which they omit.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodePair, encodePair } from '../src/replica/codec.ts'
import { asUnixMs } from '../src/types/system.ts'
import { contents, gossip, mapType, Peer, pushPull, stateOf } from './machine-peer.ts'
import { unfrozen } from './unfrozen.ts'

const carried = (payload: Uint8Array) => contents(mapType.decode(decodePair(payload)!.value))

describe('two peers', () => {
  it('send only the delta of a change', () => {
    const [x, y] = [new Peer(), new Peer()]
    x.write('k', stateOf(Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`entry-${i}`, 0]))))
    gossip([x, y])
    const whole = x.machine.entry('k')!.pair.length

    x.now = 10
    x.write('k', (x.machine.entry('k')!.visible as ReturnType<typeof stateOf>).set('entry-7', 'new'), 1)
    const [item, ...echoes] = gossip([x, y])
    expect(carried(item!.payload)).toEqual({ 'entry-7': 'new' })
    expect(item!.payload.length).toBeLessThan(whole / 20)
    // Y forwards the change, and X does not forward it again.
    expect(echoes.map((echo) => carried(echo.payload))).toEqual([{ 'entry-7': 'new' }])
    expect(y.seen('k')).toEqual(x.seen('k'))
  })

  it('forward the received bytes when everything in them is new', () => {
    // This type ignores everything after the first four bytes, so re-encoding the value would lose the rest.
    const latest = {
      ...mapType,
      codecId: 'latest',
      implausible: () => [],
      dropTombstones: (state: number[]) => ({ state, removedCount: 0, remainingCount: 0 }),
      nextExpiry: () => undefined,
      empty: () => [0],
      decode: (bytes: Uint8Array) => [...bytes.subarray(0, 4)],
      encode: (state: number[]) => Uint8Array.from(state),
      merge: (state: number[], incoming: number[]) =>
        incoming[0]! > state[0]! ? { state: incoming, change: incoming } : { state, change: undefined },
      names: () => ['latest'],
    }
    const peer = new Peer({}, [latest])
    const value = Uint8Array.of(7, 0, 0, 0, 99)
    peer.receive(encodePair({ key: 'k', value, codecId: 'latest', deleted: false, updateTimeMs: asUnixMs(0) }))
    expect(peer.takeBroadcasts().map((item) => decodePair(item.payload)!.value)).toEqual([value])
    expect(decodePair(peer.machine.entry('k')!.pair)!.value).toEqual(value.subarray(0, 4))
  })

  it('have the union of their states after one push/pull, and forward only what was new', () => {
    const [x, y] = [new Peer(), new Peer()]
    x.write('k', stateOf({ both: 5, x: 0 }))
    y.write('k', stateOf({ both: 5, y: 0 }))
    y.write('y-only', stateOf({ a: 0 }))
    x.takeBroadcasts()
    y.takeBroadcasts()
    pushPull(x, y)
    for (const peer of [x, y]) {
      expect(peer.seen('k')).toEqual({ both: 'v', x: 'v', y: 'v' })
      expect(peer.seen('y-only')).toEqual({ a: 'v' })
    }
    const learned = (peer: Peer) => Object.fromEntries(peer.takeBroadcasts().map((item) => [item.key, item.names]))
    expect(learned(x)).toEqual({ k: ['y'], 'y-only': ['a'] })
    expect(learned(y)).toEqual({ k: ['x'] })
  })

  it('include deleted keys in their full state', () => {
    const [x, y] = [new Peer(), new Peer()]
    x.write('k', stateOf({ a: 0 }))
    gossip([x, y])
    x.delete('k')
    x.takeBroadcasts()
    pushPull(y, x)
    expect(y.machine.entry('k')?.deleted).toBe(true)
  })
})

describe('three peers', () => {
  it('get a change through a member that forwards it', () => {
    const [x, y, z] = [new Peer(), new Peer(), new Peer()]
    x.write('k', stateOf({ a: 0 }))
    // X can reach only Y, and Y only Z.
    for (const item of x.takeBroadcasts()) y.receive(item.payload)
    for (const item of y.takeBroadcasts()) z.receive(item.payload)
    expect(z.seen('k')).toEqual({ a: 'v' })
  })

  it('converge after arbitrary edits and losses, given one round of push/pulls', async () => {
    const edit = fc.record({
      peer: fc.nat(2),
      name: fc.constantFrom('a', 'b', 'c', 'd'),
      kind: fc.constantFrom('set', 'remove'),
      value: fc.nat(9),
      pass: fc.integer({ min: 0, max: 3 }),
      reaches: fc.array(fc.boolean(), { minLength: 3, maxLength: 3 }),
    })
    await fc.assert(
      fc.property(fc.array(edit, { minLength: 1, maxLength: 20 }), (edits) => {
        const peers = [new Peer(), new Peer(), new Peer()] as const
        for (const { peer, name, kind, value, pass, reaches } of edits) {
          const writer = peers[peer]!
          writer.now += pass
          const entry = writer.machine.entry('k')
          const state = unfrozen(entry?.visible ?? mapType.empty()) as ReturnType<typeof mapType.empty>
          writer.write('k', kind === 'set' ? state.set(name, value) : state.delete(name), entry?.version ?? 0)
          for (const item of writer.takeBroadcasts())
            for (const [i, other] of peers.entries()) if (reaches[i] && other !== writer) other.receive(item.payload)
        }
        const [x, y, z] = peers
        pushPull(x, y)
        pushPull(y, z)
        pushPull(x, z)
        const ends = peers.map((peer) => mapType.toJson((peer.machine.entry('k')?.state ?? mapType.empty()) as never))
        expect(ends[1]).toEqual(ends[0])
        expect(ends[2]).toEqual(ends[0])
      }),
      { numRuns: runs(100) },
    )
  })

  it('stop gossiping once a change has reached all of them', () => {
    const peers = [new Peer(), new Peer(), new Peer()]
    peers[0]!.write('k', stateOf({ a: 0 }))
    peers[1]!.write('k', stateOf({ b: 0 }))
    // Each peer sends each of the two changes at most once.
    expect(gossip(peers).length).toBeLessThanOrEqual(6)
  })
})
