// Merging a large map or set in parts gives the same result as merging it at once, and lets other keys be merged in
// between.
import { expect, it } from 'vitest'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { asUnixMs } from '../src/types/system.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { StorePeer } from './store-peer.ts'

const source = { from: 'peer', channel: 'stream', member: 'peer' } as const
const SIZE = 20_000
const names = Array.from({ length: SIZE }, (_, at) => `entry ${at}`)

/** Creates a peer whose clock advances by one slice per read, so that it performs one step per event loop turn. */
function slowPeer(options: { readonly types?: readonly AnyValueType[] } = {}): StorePeer {
  const peer = new StorePeer(options)
  peer.system.costPerClockReadMs = 5
  return peer
}

function turnsOf(peer: StorePeer, isThere: () => boolean): number {
  let turns = 0
  while (!isThere() && peer.system.io() > 0) turns++
  return turns
}

async function stateWith(type: AnyValueType, value: unknown, isRewritten: boolean): Promise<Uint8Array> {
  const writer = new StorePeer()
  await writer.store.update('other', lastWriterMap, (state) => state.set('a', 1))
  if (isRewritten) {
    await writer.store.update('large', type, () => value)
    await writer.store.delete('large')
  }
  await writer.store.update('large', type, () => value)
  return writer.delegate.localState(false)
}

const map = names.reduce((state, name) => state.set(name, 1), lastWriterMap.empty())
const set = names.reduce((state, name) => state.add(name), orSet.empty())

it.each([
  ['a map', lastWriterMap, map, false],
  ['a set', orSet, set, false],
  ['a map that was deleted before', lastWriterMap, map, true],
])('%s is merged in many turns of the event loop', async (_, type: AnyValueType, value, isRewritten) => {
  const state = await stateWith(type, value, isRewritten)
  const peer = slowPeer()
  peer.delegate.mergeRemoteState(state, true, source)
  const size = () => (peer.store.get('large') as { readonly size: number } | undefined)?.size ?? 0
  expect(turnsOf(peer, () => size() > 0)).toBeLessThan(5)
  expect(size()).toBeLessThan(SIZE / 20)
  expect(turnsOf(peer, () => size() === SIZE)).toBeGreaterThan(20)
  await peer.system.settle()
  expect(peer.store.keys().sort()).toEqual(['large', 'other'])
  expect(peer.store.metrics()).toMatchObject({ inboxPairs: 0, inboxBytes: 0 })
  // The result equals that of a merge in one step.
  const plain = new StorePeer({ types: [{ ...type, decodeInParts: undefined } as unknown as AnyValueType] })
  plain.delegate.mergeRemoteState(state, true, source)
  await plain.system.settle()
  const [one, other] = [peer, plain].map(({ store }) => store.entry('large')!)
  expect(type.toJson(one!.state)).toEqual(type.toJson(other!.state))
  expect([one!.deleted, one!.sizeBytes]).toEqual([other!.deleted, other!.sizeBytes])
})

const stamped = (edit: typeof map): Uint8Array =>
  lastWriterMap.encode(lastWriterMap.merge(lastWriterMap.empty(), edit, asUnixMs(1)).state)

it('corruption in the middle of a large value is counted, and later input is still merged', async () => {
  const peer = slowPeer()
  const value = stamped(map)
  value.fill(0xc1, value.length / 2, value.length / 2 + 100)
  const pair = { key: 'large', value, codecId: lastWriterMap.codecId, deleted: false, updateTimeMs: asUnixMs(0) }
  const small = { ...pair, key: 'after', value: stamped(lastWriterMap.empty().set('a', 1)) }
  peer.delegate.mergeRemoteState(encodeFullState([pair, small].map(encodePair)), false, source)
  await peer.system.settle()
  expect(peer.store.metrics().statePairOutcomes).toMatchObject({ 'decode-failed': 1 })
  expect(peer.store.get('after', lastWriterMap)?.get('a')).toBe(1)
  expect(peer.store.metrics()).toMatchObject({ inboxPairs: 0, inboxBytes: 0 })
})

it('a custom type derived from a map, with another encoding, is read by its own decoder', async () => {
  const flip = (bytes: Uint8Array) => bytes.map((byte) => byte ^ 0xff)
  const flipped = {
    ...lastWriterMap,
    codecId: 'flipped',
    encode: (state: typeof map) => flip(lastWriterMap.encode(state)),
    decode: (bytes: Uint8Array) => lastWriterMap.decode(flip(bytes)),
  }
  const writer = new StorePeer({ types: [flipped] })
  await writer.store.update('large', flipped, () => map)
  const peer = new StorePeer({ types: [flipped] })
  peer.delegate.mergeRemoteState(writer.delegate.localState(false), false, source)
  await peer.system.settle()
  expect(peer.store.get('large', flipped)?.size).toBe(SIZE)
})
