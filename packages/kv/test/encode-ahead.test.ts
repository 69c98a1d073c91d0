// Values are encoded in the background, a few per event loop turn, before a peer requests them. The tests count encoded
// entries.
import { afterEach, expect, it, vi } from 'vitest'
import { ENCODE_AFTER_MS } from '../src/store/encode-ahead.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { Written } from '../src/values/lww-value.ts'
import { StorePeer } from './store-peer.ts'

const source = { from: 'peer', channel: 'stream' } as const
afterEach(() => vi.restoreAllMocks())

async function stateOf(keys: number, entries: number): Promise<Uint8Array> {
  const writer = new StorePeer()
  const names = Array.from({ length: entries }, (_, at) => `entry ${at}`)
  const value = names.reduce((state, name) => state.set(name, 1), lastWriterMap.empty())
  for (let at = 0; at < keys; at++) await writer.store.update(`key/${at}`, lastWriterMap, () => value)
  return writer.delegate.localState(false)
}

it.each([
  ['many keys', 3000, 1],
  ['a large map', 1, 10_000],
])(
  'background encoding of %s spans many event loop turns, after which a full state needs no encoding',
  async (_, keys, entries) => {
    const peer = new StorePeer()
    peer.delegate.mergeRemoteState(await stateOf(keys, entries), false, source)
    while (peer.system.io() > 0);
    // A value that arrives whole keeps its bytes, whereas a partly changed one must be encoded again.
    if (keys > 1)
      for (const key of peer.store.keys()) await peer.store.update(key, lastWriterMap, (value) => value.set('other', 1))
    const encode = vi.spyOn(Written.prototype, 'encode')
    const take = () => {
      const { length } = encode.mock.calls
      encode.mockClear()
      return length
    }
    // Each clock read takes a millisecond, so a slice has only a few steps.
    peer.system.costPerClockReadMs = 1
    const encoded: number[] = []
    const io = peer.system.io.bind(peer.system)
    peer.system.io = () => {
      encoded.push(take())
      return io()
    }
    await peer.system.advance(ENCODE_AFTER_MS)
    expect(encoded.filter((count) => count > 0).length).toBeGreaterThan(20)
    expect(Math.max(...encoded)).toBeLessThan(200)
    const state = peer.delegate.localState(false)
    expect(take()).toBe(0)
    const other = new StorePeer()
    other.delegate.mergeRemoteState(state, false, source)
    await other.system.settle()
    expect(other.store.keys()).toHaveLength(keys)
    // One further change causes little encoding.
    await peer.store.update('key/0', lastWriterMap, (value) => value.set('more', 1))
    take()
    peer.delegate.localState(false)
    expect(take()).toBeLessThan(100)
    peer.store.close()
    expect(peer.system.armedTimers).toBe(0)
  },
)
