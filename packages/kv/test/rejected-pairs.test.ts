// Tests of received pairs with an unknown type, an empty key or a corrupt value.
import { describe, expect, it } from 'vitest'
import { decodePair, encodeFullState, encodePair, type KvPair } from '../src/replica/codec.ts'
import { MAX_UNDECLARED_BYTES } from '../src/replica/unmerged-pairs.ts'
import { asUnixMs } from '../src/types/system.ts'
import { contents, mapType, Peer, stateOf } from './machine-peer.ts'

const pair = (fields: Partial<KvPair>): Uint8Array =>
  encodePair({
    key: 'k',
    value: mapType.encode(stateOf({ a: 1 })),
    codecId: mapType.codecId,
    deleted: false,
    updateTimeMs: asUnixMs(0),
    ...fields,
  })

describe('a received key-value pair that cannot be merged', () => {
  it('is counted when it is a broadcast of an unknown type: nothing is stored, kept or sent', () => {
    const peer = new Peer()
    expect(peer.receive(pair({ codecId: 'unknown' }))).toBe('unknown-codec')
    expect(peer.machine.size).toBe(0)
    expect([...peer.machine.undeclared.byKey.values()]).toEqual([])
    expect(peer.takeBroadcasts()).toEqual([])
  })

  it('does not prevent the next pair of a full state from being stored', () => {
    const peer = new Peer()
    const state = encodeFullState([pair({ key: 'x', codecId: 'unknown' }), pair({})])
    expect(peer.receiveState(state)).toEqual(['unknown-codec', 'stored'])
    expect(peer.seen('k')).toEqual({ a: 'v' })
    expect(peer.takeBroadcasts().map((item) => item.key)).toEqual(['k'])
  })

  it('is counted when it has no key', () => {
    const peer = new Peer()
    expect(peer.receive(pair({ key: '' }))).toBe('empty-key')
    expect(peer.machine.size).toBe(0)
  })

  it('is counted when its value cannot be decoded, and the next one is merged', () => {
    const peer = new Peer()
    const state = encodeFullState([pair({ key: 'bad', value: Uint8Array.of(0xc1) }), pair({})])
    expect(peer.receiveState(state)).toEqual(['decode-failed', 'stored'])
  })

  it('is counted when its key has another type, and nothing changes', () => {
    const other = { ...mapType, codecId: 'other' }
    const peer = new Peer({}, [mapType, other])
    peer.receive(pair({}))
    peer.takeBroadcasts()
    expect(peer.receive(pair({ codecId: 'other' }))).toBe('type-mismatch')
    expect(peer.machine.entry('k')?.version).toBe(1)
    expect(peer.takeBroadcasts()).toEqual([])
  })

  it('is counted when its type throws while merging, and nothing changes', () => {
    const broken = {
      ...mapType,
      merge: () => {
        throw new Error('no')
      },
    }
    const peer = new Peer({}, [broken])
    expect(peer.receive(pair({}))).toBe('merge-failed')
    expect(peer.machine.size).toBe(0)
  })
})

describe('an empty value', () => {
  it('is decoded as the empty protobuf message, and changes nothing', () => {
    const decoded: number[][] = []
    const snappyMessage = {
      ...mapType,
      codecId: 'ringDesc',
      decode: (bytes: Uint8Array) => {
        decoded.push([...bytes])
        return mapType.empty()
      },
    }
    const peer = new Peer({}, [snappyMessage])
    expect(peer.receive(pair({ codecId: 'ringDesc', value: new Uint8Array(0) }))).toBe('unchanged')
    expect(decoded).toEqual([[0]])
    expect(peer.machine.size).toBe(0)
  })
})

describe('unknown fields that a value type preserves', () => {
  it('are forwarded, because the type encodes the change itself', () => {
    // A type that keeps unknown bytes with its entries.
    type State = { readonly known: ReturnType<typeof mapType.empty>; readonly rest: readonly number[] }
    const keeper = {
      codecId: 'keeper',
      empty: (): State => ({ known: mapType.empty(), rest: [] }),
      encode: (state: State) => Uint8Array.from([state.rest.length, ...state.rest, ...mapType.encode(state.known)]),
      decode: (bytes: Uint8Array): State => ({
        rest: [...bytes.subarray(1, 1 + bytes[0]!)],
        known: mapType.decode(bytes.slice(1 + bytes[0]!)),
      }),
      merge: (state: State, incoming: State, wallNow: ReturnType<typeof asUnixMs>) => {
        const merged = mapType.merge(state.known, incoming.known, wallNow)
        const rest = incoming.rest
        return { state: { known: merged.state, rest }, change: merged.change && { known: merged.change, rest } }
      },
      replace: (state: State) => ({ state, change: undefined }),
      names: (state: State) => mapType.names(state.known),
      dropTombstones: (state: State) => ({ state, removedCount: 0, remainingCount: 0 }),
      toJson: (state: State) => state,
      fromJson: (json: unknown) => json as State,
    }
    const peer = new Peer({}, [keeper])
    const value = keeper.encode({ known: stateOf({ a: 1 }), rest: [7, 8, 9] })
    peer.receive(pair({ codecId: 'keeper', value }))
    const forwarded = keeper.decode(decodePair(peer.takeBroadcasts()[0]!.payload)!.value)
    expect(forwarded.rest).toEqual([7, 8, 9])
    expect(contents(forwarded.known)).toEqual({ a: 'v' })
  })
})

describe('values of undeclared types', () => {
  const undeclaredPair = (key: string, value: Uint8Array, deleted = false) =>
    pair({ key, value, codecId: 'replicaDesc', deleted, updateTimeMs: asUnixMs(deleted ? 1 : 0) })

  it('are kept from full states, only the latest per key, and are never sent', () => {
    const peer = new Peer()
    peer.receiveState(
      encodeFullState([undeclaredPair('ha/1', Uint8Array.of(1)), undeclaredPair('ha/2', Uint8Array.of(2))]),
    )
    peer.receiveState(encodeFullState([undeclaredPair('ha/1', Uint8Array.of(3), true)]))
    expect(
      [...peer.machine.undeclared.byKey.values()].map(({ key, codecId, value, deleted }) => [
        key,
        codecId,
        [...value],
        deleted,
      ]),
    ).toEqual([
      ['ha/2', 'replicaDesc', [2], false],
      ['ha/1', 'replicaDesc', [3], true],
    ])
    expect(peer.takeBroadcasts()).toEqual([])
    expect(peer.machine.fullState()).toHaveLength(0)
    expect(peer.machine.entry('ha/1')).toBeUndefined()
  })

  it('are copied, so the received state can be freed', () => {
    const peer = new Peer()
    const state = encodeFullState([undeclaredPair('x', Uint8Array.of(1, 2, 3))])
    peer.receiveState(state)
    state.fill(0)
    const [kept] = peer.machine.undeclared.byKey.values()
    expect(kept?.value).toEqual(Uint8Array.of(1, 2, 3))
    expect(kept?.value.buffer.byteLength).toBe(3)
  })

  it('are limited in total size, and the least recently received are evicted', () => {
    const peer = new Peer()
    const third = new Uint8Array(MAX_UNDECLARED_BYTES / 3)
    for (const key of ['a', 'b', 'c']) peer.receiveState(encodeFullState([undeclaredPair(key, third)]))
    expect([...peer.machine.undeclared.byKey.values()].map((kept) => kept.key)).toEqual(['b', 'c'])
    expect(peer.machine.undeclared.bytes).toBeLessThanOrEqual(MAX_UNDECLARED_BYTES)
    peer.receiveState(encodeFullState([undeclaredPair('d', new Uint8Array(MAX_UNDECLARED_BYTES + 1))]))
    expect([...peer.machine.undeclared.byKey.values()].map((kept) => kept.key)).toEqual(['b', 'c'])
  })

  it('count their keys toward the size limit, so that tiny values are bounded too', () => {
    const peer = new Peer()
    const state = encodeFullState(Array.from({ length: 10_000 }, (_, i) => undeclaredPair(`k${i}`, new Uint8Array(0))))
    peer.receiveState(state)
    expect([...peer.machine.undeclared.byKey.values()].length).toBeLessThan(10_000)
    expect(peer.machine.undeclared.bytes).toBeLessThanOrEqual(MAX_UNDECLARED_BYTES)
  })

  it('free their share of the limit when they are replaced or their type is declared', () => {
    const peer = new Peer({}, [])
    peer.receiveState(encodeFullState([pair({}), pair({})]))
    expect(peer.machine.undeclared.bytes).toBeGreaterThan(0)
    peer.handle({ kind: 'declare', type: mapType })
    expect(peer.machine.undeclared.bytes).toBe(0)
  })

  it('are dropped and not merged when the type is declared', () => {
    const peer = new Peer({}, [])
    peer.receiveState(encodeFullState([pair({}), undeclaredPair('x', Uint8Array.of(1))]))
    const effects = peer.handle({ kind: 'declare', type: mapType })
    expect(effects).toEqual([{ kind: 'declared', codecId: mapType.codecId }])
    expect([...peer.machine.undeclared.byKey.values()].map((kept) => kept.key)).toEqual(['x'])
    expect(peer.machine.size).toBe(0)
    expect(peer.handle({ kind: 'declare', type: mapType })).toEqual([])
  })
})
