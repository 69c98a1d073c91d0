// Goal: a malformed value of a peer is counted and logged once, and the rest of the message is merged. A faulty
// listener of the application does not stop the store.
import { KvStore, lastWriterMap, register, type ValueType } from '@hearsay/kv'
import { decodePair, encodeFullState, encodePair, isStorePair } from '@hearsay/kv/internal'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { soon, start } from './nodes.ts'

/** A value type whose merge can be made to throw. */
const fragile: ValueType<string> = {
  ...(register as unknown as ValueType<string>),
  codecId: 'test.fragile',
  empty: () => '',
  encode: (state) => new TextEncoder().encode(state),
  decode: (bytes) => new TextDecoder().decode(bytes),
  merge: (state, incoming) => {
    if (incoming === 'throw') throw new Error('it does not merge')
    return incoming > state ? { state: incoming, change: incoming } : { state, change: undefined }
  },
  names: (state) => (state === '' ? [] : [state]),
  dropTombstones: (state) => ({ state, removedCount: 0, remainingCount: 0 }),
  nextExpiry: () => undefined,
  implausible: () => [],
}

const pair = (key: string, codecId: string, value: Uint8Array | string) =>
  encodePair({
    key,
    codecId,
    value: typeof value === 'string' ? new TextEncoder().encode(value) : value,
    deleted: false,
    updateTimeMs: 0 as never,
  })
const good = (key: string) => pair(key, 'test.fragile', 'good')
/** Truncates a state, so that the length of its last key-value pair points past the end. */
const cut = (state: Uint8Array) => state.subarray(0, state.length - 3)

function setUp() {
  const lines: Record<string, unknown>[] = []
  const warn = (_: string, fields?: object) => void lines.push({ ...fields })
  return { store: new KvStore({ types: [fragile], logger: { warn } }), lines }
}

describe("a peer's state that contains", () => {
  it.each([
    [
      'a malformed pair',
      'malformed',
      encodeFullState([good('before'), Uint8Array.of(8, 1), good('after')]),
      ['before'],
    ],
    ['a length past the end', 'malformed', cut(encodeFullState([good('before'), good('after')])), ['before']],
    [
      'a pair without a key',
      'empty-key',
      encodeFullState([good('before'), good(''), good('after')]),
      ['after', 'before'],
    ],
    [
      'an unknown codec',
      'unknown-codec',
      encodeFullState([good('before'), pair('k', 'nobody.knows', 'x'), good('after')]),
      ['after', 'before'],
    ],
    [
      'a value whose merge throws',
      'merge-failed',
      encodeFullState([good('before'), pair('k', 'test.fragile', 'throw'), good('after')]),
      ['after', 'before'],
    ],
    [
      'a value that cannot be read',
      'decode-failed',
      encodeFullState([good('before'), pair('k', 'hearsay.register', Uint8Array.of(0xc1)), good('after')]),
      ['after', 'before'],
    ],
  ])('%s: the rest is merged, and repeats are logged only once', async (_, reason, state, taken) => {
    const { store, lines } = setUp()
    for (let round = 0; round < 5; round++) {
      store.delegate().mergeRemoteState(state, false, { from: 'x', channel: 'stream' })
      await store.idle()
    }
    expect(store.keys()).toEqual(taken)
    expect(lines.map((line) => line.reason)).toEqual([reason])
    const { statePushesMalformed, statePairsSkipped, statePairOutcomes } = store.metrics()
    const counted = { malformed: statePushesMalformed, 'empty-key': statePairsSkipped, ...statePairOutcomes }
    expect(counted[reason as keyof typeof counted]).toBe(5)
  })
})

it('a value of 21 MiB reaches another node, and small ones after it', async () => {
  const network = memoryNetwork()
  // Disable periodic push/pull, so that states are exchanged only on demand.
  const tuning = { gossip: { intervalMs: 10 }, pushPull: { intervalMs: 0 } }
  const a = await start({ name: 'a', transport: network, tuning })
  const b = await start({ name: 'b', transport: network, tuning, join: [a.address] })
  const type = lastWriterMap<string>()
  await a.kv.update('large', type, (state) => state.set('x', 'z'.repeat(21 * 2 ** 20)))
  expect(await a.kv.whenPropagated('large')).toEqual({ proven: ['b'], unproven: [] })
  await a.kv.update('small', type, (state) => state.set('x', 'y'))
  await soon(() => expect(b.kv.get('small', type)?.get('x')).toBe('y'))
  expect(b.kv.get('large', type)?.get('x')).toHaveLength(21 * 2 ** 20)
}, 120_000)

describe('a listener of the store', () => {
  it('that throws is counted and logged once, and the others are still called', async () => {
    const { store, lines } = setUp()
    const heard: string[] = []
    store.on('change', () => {
      throw new Error('a mistake')
    })
    store.on('change', ({ key }) => heard.push(key))
    for (const key of ['a', 'b', 'c']) await store.mergeIn(key, fragile, 'x')
    expect(heard).toEqual(['a', 'b', 'c'])
    expect(store.metrics().listenerErrors).toBe(3)
    expect(lines).toEqual([{ error: expect.stringContaining('a mistake'), code: 'HEARSAY_STORE_LISTENER_FAILED' }])
  })

  it('that never reads does not delay others, and buffers one change per key', async () => {
    const { store } = setUp()
    const slow = store.watch('', { prefix: true })
    const first = slow.next()
    await store.mergeIn('a', fragile, '0')
    await first
    // The watcher never reads again.
    for (let round = 1; round < 1000; round++)
      await store.mergeIn(`k${round % 10}`, fragile, String(round).padStart(4, '0'))
    const quick = store.watch('a', { prefix: false })
    await store.mergeIn('a', fragile, '1')
    expect((await quick.next()).value).toMatchObject({ key: 'a', value: '1' })
    const waiting = new Set<string>()
    for (let count = 0; count < 10; count++) waiting.add((await slow.next()).value.key)
    expect(waiting.size).toBe(10)
    store.close()
  })
})

describe('an application message', () => {
  // Protobuf allows overlong varints, so the tag of the codec field can be 9a 00 instead of 1a.
  const codecAt = 2 + 'key'.length + 2 + 'good'.length
  const own = pair('key', 'test.fragile', 'good')
  const longer = Uint8Array.of(...own.subarray(0, codecAt), 0x9a, 0, ...own.subarray(codecAt + 1))

  it.each([
    ['a pair', own, true],
    ['a pair with a longer number', longer, true],
    ['a pair without a codec', pair('key', '', 'good'), false],
    ['JSON', new TextEncoder().encode('{"key":"value"}'), false],
    ['text with the first byte of a codec', Uint8Array.of(0x6d, 0x1a, 0x6d), false],
  ])('is rejected only if it parses as a store update: %s', (_, payload, isPair) => {
    expect(isStorePair(payload)).toBe(isPair)
    expect(Boolean(decodePair(payload)?.key && decodePair(payload)?.codecId)).toBe(isPair)
  })
})
