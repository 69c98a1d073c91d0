// Decoding large values and states in steps gives the same result. The tests use a type with 50 steps and a manual
// event loop.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { Reading } from '../src/replica/reading.ts'
import { PairQueue } from '../src/store/pair-queue.ts'
import { Receiver } from '../src/store/receiver.ts'
import { Counters } from '../src/telemetry/metrics.ts'
import { asUnixMs } from '../src/types/system.ts'
import { contents, mapType, START, stateOf } from './machine-peer.ts'
import { StorePeer } from './store-peer.ts'
import { VirtualSystem } from './virtual-system.ts'

const STEPS = 50
const long = 'x'.repeat(70_000)
const source = { from: 'peer', channel: 'stream' } as const

/** Creates a type that decodes in steps and counts them. */
function slowType() {
  const type = {
    ...mapType,
    steps: 0,
    *decodeInSteps(bytes: Uint8Array) {
      const lent = bytes.slice()
      for (let step = 0; step < STEPS; step++) {
        type.steps++
        yield
      }
      return mapType.decode(lent)
    },
  }
  return type
}

function peerWith(type: typeof mapType) {
  const peer = new StorePeer({ types: [type], mergeSliceMs: 4 })
  // Each reading of the clock takes a millisecond, so a slice has a few steps.
  peer.system.costPerClockReadMs = 1
  return peer
}

const pair = (key: string, value: Uint8Array) =>
  encodePair({ key, value, codecId: mapType.codecId, deleted: false, updateTimeMs: asUnixMs(0) })
const large = (key: string, at = 1) => pair(key, mapType.encode(stateOf({ big: [long, at] })))
const small = (key: string, name: string) => pair(key, mapType.encode(stateOf({ [name]: 1 })))

const namesOf = (peer: StorePeer, key: string): string[] =>
  Object.keys(contents(peer.store.get(key) ?? mapType.empty()))

describe('a large value', () => {
  it('is decoded in many slices, while other keys and local edits are handled', async () => {
    const type = slowType()
    const peer = peerWith(type)
    peer.delegate.mergeRemoteState(encodeFullState([large('ring'), small('other', 'a')]), false, source)
    peer.system.io()
    peer.system.io()
    expect(namesOf(peer, 'other')).toEqual(['a'])
    expect(peer.store.get('ring')).toBeUndefined()
    // The merge keeps both the local edit and the value that is being decoded.
    const { version } = await peer.store.update('ring', mapType, (state) => state.set('mine', 1))
    expect(version).toBe(1)
    peer.delegate.onMessage(small('third', 'b'), source)
    let turns = 0
    while (peer.system.io() > 0) turns++
    expect(turns).toBeGreaterThan(STEPS / 5)
    expect(type.steps).toBe(STEPS)
    expect(namesOf(peer, 'ring').sort()).toEqual(['big', 'mine'])
    expect(namesOf(peer, 'third')).toEqual(['b'])
    expect(peer.store.entry('ring')?.version).toBe(2)
    expect(peer.store.metrics()).toMatchObject({ inboxPairs: 0, inboxBytes: 0 })
  })

  it('is merged in order within its key, and only one large value is decoded at a time', async () => {
    const type = slowType()
    const peer = peerWith(type)
    const seen: string[] = []
    peer.store.on('change', ({ key, change }) => seen.push(`${key}:${Object.keys(contents(change))}`))
    peer.delegate.onMessage(large('a'), source)
    peer.delegate.onMessage(small('a', 'after'), source)
    peer.delegate.onMessage(large('b'), source)
    peer.delegate.onMessage(small('b', 'after'), source)
    peer.delegate.onMessage(small('c', 'now'), source)
    const idle = peer.store.idle()
    await peer.system.settle()
    while (peer.system.io() > 0);
    await idle
    expect(seen.filter((each) => each.startsWith('a'))).toEqual(['a:big', 'a:after'])
    expect(seen.filter((each) => each.startsWith('b'))).toEqual(['b:big', 'b:after'])
    expect(seen[0]).toBe('c:now')
    expect(type.steps).toBe(2 * STEPS)
  })

  it('takes the same time to decode regardless of how many others are queued', () => {
    const system = new VirtualSystem()
    let looks = 0
    const merged: string[] = []
    const receiver = new Receiver(new PairQueue(), {
      system,
      counters: new Counters(),
      sliceMs: 4,
      reading: () => {
        looks++
        return new Reading(() => [1, 2, 3].values())
      },
      merge: (batch) => {
        merged.push(...batch.map(({ pair }) => pair.key))
        return []
      },
      reject: () => {},
    })
    const keys = Array.from({ length: 100 }, (_, at) => `k${at}`)
    for (const key of keys) receiver.broadcast(small(key, 'a'))
    while (system.io() > 0);
    expect(merged).toEqual(keys)
    expect(looks).toBe(keys.length)
  })

  it('is counted when it cannot be decoded, and the next pair is merged', async () => {
    const type = slowType()
    const peer = peerWith(type)
    const damaged = new Uint8Array(70_000).fill(0xc1)
    peer.delegate.mergeRemoteState(encodeFullState([pair('a', damaged), small('b', 'fine')]), false, source)
    peer.delegate.onMessage(small('a', 'fine'), source)
    while (peer.system.io() > 0);
    expect(peer.store.metrics().statePairOutcomes).toEqual({ 'decode-failed': 1, stored: 1 })
    expect([namesOf(peer, 'a'), namesOf(peer, 'b')]).toEqual([['fine'], ['fine']])
  })

  it('gives the same merge results as a small value, in the same order', async () => {
    const letter = fc.record({
      key: fc.constantFrom('a', 'b', 'c'),
      name: fc.constantFrom('p', 'q', 'r'),
      at: fc.nat(40),
      kind: fc.constantFrom('large', 'small', 'small', 'deletion', 'damaged'),
      isState: fc.boolean(),
      turns: fc.nat(3),
    })
    type Letter = typeof letter extends fc.Arbitrary<infer Each> ? Each : never
    const outcome = (type: typeof mapType, letters: readonly Letter[]): unknown => {
      const peer = peerWith(type)
      const seen: Record<string, unknown[]> = { a: [], b: [], c: [] }
      peer.store.on('change', ({ key, change, version, deleted }) =>
        seen[key]!.push([version, deleted, Object.keys(contents(change))]),
      )
      peer.store.on('rejected', ({ key, outcome }) => seen[key]!.push(outcome))
      for (const { key, name, at, kind, isState, turns } of letters) {
        const value = mapType.encode(stateOf({ [name]: [kind === 'small' ? '' : long, at] }))
        if (kind === 'damaged') value.fill(0xc1)
        const deletedAt = asUnixMs(kind === 'deletion' ? START + at : 0)
        const bytes = encodePair({ key, value, codecId: type.codecId, deleted: deletedAt > 0, updateTimeMs: deletedAt })
        if (isState) peer.delegate.mergeRemoteState(encodeFullState([bytes]), false, source)
        else peer.delegate.onMessage(bytes, source)
        for (let turn = 0; turn < turns; turn++) peer.system.io()
      }
      while (peer.system.io() > 0);
      return seen
    }
    await fc.assert(
      fc.property(fc.array(letter, { maxLength: 20 }), (letters) => {
        expect(outcome(slowType(), letters)).toEqual(outcome(mapType, letters))
      }),
      { numRuns: runs(50) },
    )
  })

  it('is dropped if the store closes while it is being decoded', async () => {
    const type = slowType()
    const peer = peerWith(type)
    peer.delegate.onMessage(large('a'), source)
    peer.system.io()
    const idle = peer.store.idle()
    peer.store.close()
    await idle
    while (peer.system.io() > 0);
    expect(type.steps).toBeLessThan(STEPS)
    expect(peer.store.keys()).toEqual([])
    expect(peer.system.wallNow()).toBeGreaterThan(START)
  })
})

describe('a full state with many keys', () => {
  const count = 20_000
  const state = (more: Uint8Array[] = []) =>
    encodeFullState([...Array.from({ length: count }, (_, index) => small(`k${index}`, 'a')), ...more])

  it('is read in many slices, while messages and other states are handled', async () => {
    const peer = peerWith(mapType)
    peer.delegate.mergeRemoteState(state(), false, source)
    let isIdle = false
    void peer.store.idle().then(() => {
      isIdle = true
    })
    let most = peer.store.metrics().inboxPairs
    peer.delegate.onMessage(small('message', 'b'), source)
    peer.delegate.mergeRemoteState(encodeFullState([small('state', 'c')]), false, source)
    for (let before = most; peer.system.io() > 0; before = peer.store.metrics().inboxPairs)
      most = Math.max(most, peer.store.metrics().inboxPairs - before)
    // Each time slice has four decoding steps in this test.
    expect(most).toBeLessThan(count / 10)
    await peer.system.settle()
    expect(isIdle).toBe(true)
    expect(peer.store.keys()).toHaveLength(count + 2)
    expect(peer.store.metrics()).toMatchObject({ inboxPairs: 0, inboxBytes: 0, statePushesMalformed: 0 })
  })

  it('is merged up to a decoding error at its end, which is counted', async () => {
    const peer = peerWith(mapType)
    peer.delegate.mergeRemoteState(state([small('', 'a'), Uint8Array.of(8, 1), small('lost', 'a')]), false, source)
    expect(peer.store.metrics()).toMatchObject({ statePushesMalformed: 0 })
    await peer.system.settle()
    expect(peer.store.keys()).toHaveLength(count)
    expect(peer.store.metrics()).toMatchObject({ statePushesMalformed: 1, statePairsSkipped: 1 })
  })

  it('is rejected when too many other states are being read', async () => {
    const peer = peerWith(mapType)
    // Put the large pair after enough small ones that the state is not read in one step.
    const bulky = state([pair('big', new Uint8Array(60 * 2 ** 20))])
    for (let round = 0; round < 5; round++) peer.delegate.mergeRemoteState(bulky, false, source)
    expect(peer.store.metrics()).toMatchObject({ statePushes: 5, statePushesMalformed: 2 })
    await peer.system.settle()
    peer.delegate.mergeRemoteState(encodeFullState([small('after', 'a')]), false, source)
    await peer.system.settle()
    expect(peer.store.keys()).toHaveLength(count + 1)
  })
})
