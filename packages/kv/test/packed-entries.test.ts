// Packing values as encoded pairs, and updating sizes and digests incrementally, must be invisible to readers and
// peers.
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { decodeFullState, decodePair, encodePair } from '../src/replica/codec.ts'
import { MAX_DECODED_KEYS } from '../src/replica/decoded-states.ts'
import { BUCKETS, BucketDigests } from '../src/replica/digests.ts'
import { Entry } from '../src/replica/entry.ts'
import { KvMachine } from '../src/replica/machine.ts'
import { ENCODE_AFTER_MS } from '../src/store/encode-ahead.ts'
import { asUnixMs } from '../src/types/system.ts'
import type { AnyValueType, ValueType } from '../src/types/value-type.ts'
import { builtInTypes } from '../src/values/built-in-types.ts'
import type { WriteOptions } from '../src/values/common.ts'
import { type Counter, counter } from '../src/values/counter.ts'
import { type LastWriterMap, lastWriterMap } from '../src/values/last-writer-map.ts'
import { Written } from '../src/values/lww-value.ts'
import { type OrSet, orSet } from '../src/values/or-set.ts'
import { type Register, register } from '../src/values/register.ts'
import { StorePeer } from './store-peer.ts'
import { unfrozen } from './unfrozen.ts'

const source = { from: 'peer', channel: 'stream' } as const
const START_MS = Date.UTC(2026, 0, 1)
afterEach(() => vi.restoreAllMocks())

function startMachine(writer: string) {
  const machine = new KvMachine({ writer, obsoleteEntriesTimeoutMs: 5000 })
  const clock = { ms: 0 }
  const handle = (input: Parameters<KvMachine['handle']>[0]) =>
    machine.handle(input, clock.ms, asUnixMs(START_MS + clock.ms))
  for (const type of builtInTypes) handle({ kind: 'declare', type })
  const write = <State>(key: string, type: ValueType<State>, edit: (state: State) => unknown) => {
    const state = edit(unfrozen(machine.entry(key)?.visible ?? type.empty()) as State)
    const effects = handle({ kind: 'write', mode: 'replace', key, codecId: type.codecId, state, expectedVersion: 0 })
    return effects.find((effect) => effect.kind === 'broadcast')?.item.payload
  }
  const receive = (message: Uint8Array) =>
    handle({ kind: 'remote-pairs', pairs: [{ pair: decodePair(message)!, channel: 'broadcast', message }] })
  return { machine, clock, handle, write, receive }
}

type Edit = (state: never, value: number, options: WriteOptions) => unknown
const edits: [AnyValueType, Edit][] = [
  [register, (state: Register<number>, value, options) => state.set(value, options)],
  [lastWriterMap, (state: LastWriterMap<number>, value, options) => state.set(`entry ${value % 3}`, value, options)],
  [orSet, (state: OrSet<number>, value, options) => state.add(value % 3, options)],
  [counter, (state: Counter, value, options) => state.add(value, options)],
]

describe.each(edits.map(([type, edit]) => [type.codecId, type, edit] as const))('a new %s', (_, type, edit) => {
  it('is stored as bytes by its writer and by a receiver', () => {
    const [writer, receiver] = [startMachine('a'), startMachine('b')]
    const payload = writer.write('key', type, (state) => edit(state as never, 7, { ttlMs: 1000 }))!
    const written = type.toJson(writer.machine.entry('key')!.state as never)
    const forwarded = receiver.receive(payload).find((effect) => effect.kind === 'broadcast')!.item.payload
    expect(forwarded).toEqual(payload)
    // Overwrite the received buffer and evict the decoded state from the cache, so that the entry must decode its own
    // copy.
    payload.fill(0)
    writer.write('other', register, (state) => state.set(1))
    for (const { machine } of [writer, receiver]) {
      expect(machine.entry('key')!.isPacked).toBe(true)
      expect(type.toJson(machine.entry('key')!.state as never)).toEqual(written)
    }
  })
})

it.each([60, 100, 500, 600])('decodes registers of %i bytes into copies that retain at most 2 KiB each', (size) => {
  const texts = Array.from({ length: 50 }, (_, index) => String(index).padEnd(size, '.'))
  const encoded = texts.map((text) =>
    Buffer.from(register.encode(register.merge(register.empty(), register.empty().set(text), asUnixMs(1), 'a').state)),
  )
  const decoded = encoded.map((bytes) => {
    const state = register.decode(bytes)
    bytes.fill(0)
    return state
  })
  expect(decoded.map(({ value }) => value)).toEqual(texts)
  const buffers = new Set(decoded.map(({ written }) => written!.bytes!.buffer))
  for (const { byteLength } of buffers) expect(byteLength).toBeLessThanOrEqual(2048)
  if (size === 100) expect(buffers.size).toBeLessThan(5)
})

it('stores a pair whose fields arrive in another order', () => {
  const { value, ...rest } = decodePair(startMachine('a').write('key', register, (state) => state.set('text'))!)!
  const parts = [
    encodePair({ ...rest, value: new Uint8Array(0) }),
    encodePair({ ...rest, key: '', codecId: '', value }),
  ]
  const { machine, receive, write } = startMachine('b')
  receive(new Uint8Array(Buffer.concat(parts)))
  write('other', register, (state) => state.set(1))
  expect(machine.entry('key')!.visible).toHaveProperty('value', 'text')
})

it('incrementally updated store size and digests match a full recomputation after writes, expiries and purges', () => {
  const { machine, clock, handle, write } = startMachine('a')
  let update = machine.table.digests.update()
  for (let step = 1; step <= 600; step++) {
    const index = (step * step + (step >> 3)) % 23
    const [type, edit] = edits[index % edits.length]!
    if (step % 7 === 0) handle({ kind: 'delete', key: `key ${index}` })
    else write(`key ${index}`, type, (state) => edit(state as never, step, step % 3 === 0 ? {} : { ttlMs: 700 }))
    clock.ms += step % 50 === 0 ? 11_000 : 100
    while ((machine.nextDeadline()?.at ?? Number.POSITIVE_INFINITY) <= clock.ms) handle({ kind: 'deadline' })
    // Advance a digest update by one step, so that further changes interrupt it.
    if (update.next().done) update = machine.table.digests.update()
    if (step % 20 !== 10) continue

    Array.from(update)
    Array.from(machine.table.digests.update())
    const copies = Array.from(machine.entries(), (entry) => new Entry({ ...entry, state: entry.state }))
    const fresh = new BucketDigests()
    for (const copy of copies) fresh.changed(copy, undefined)
    Array.from(fresh.update())
    for (const { codecId } of builtInTypes) expect(machine.table.digests.of(codecId)).toEqual(fresh.of(codecId))
    expect(builtInTypes.map(({ codecId }) => fresh.of(codecId))).not.toEqual(Array(4).fill(new Float64Array(BUCKETS)))
    Array.from(machine.fullStates.encodeInSteps())
    expect(machine.table.totalBytes).toBe(machine.fullState().length)
  }
})

it('background work after one change does not visit the other keys', () => {
  const { machine, write } = startMachine('a')
  const add = (key: string, name: string) => write(key, lastWriterMap, (state) => state.set(name, 1))
  const digested = vi.spyOn(lastWriterMap, 'digestInSteps')
  onTestFinished(() => digested.mockRestore())
  const backgroundWork = () => {
    digested.mockClear()
    Array.from(machine.table.digests.update())
    return [digested.mock.calls.length, Array.from(machine.fullStates.encodeInSteps()).length]
  }
  for (let at = 0; at < 500; at++) for (const name of ['a', 'b']) add(`key ${at}`, name)
  expect(Math.min(...backgroundWork())).toBeGreaterThanOrEqual(500)
  add('key 7', 'c')
  expect(Math.max(...backgroundWork())).toBeLessThan(5)
})

it('repeated reads return the same object, even beyond the cache of decoded values', async () => {
  const { store } = new StorePeer()
  for (let at = 0; at <= MAX_DECODED_KEYS; at++) await store.update(`${at}`, register, (state) => state.set({ at }))
  const first = store.get('0', register)!
  for (let at = 1; at < MAX_DECODED_KEYS; at++) store.get(`${at}`)
  expect(store.get('0')).toBe(first)
  store.get(`${MAX_DECODED_KEYS}`)
  expect(store.get('0')).toBe(first)
  expect(store.get('0', register)!.value).toEqual({ at: 0 })
})

it('an asynchronous update changes only the edited entry, even if the value is decoded again meanwhile', async () => {
  const { store } = new StorePeer()
  for (let at = 0; at <= MAX_DECODED_KEYS; at++) await store.update(`${at}`, register, (state) => state.set(at))
  await store.update('map', lastWriterMap, (map) => map.set('a', 1).set('b', 2))
  const { change, value } = await store.update('map', lastWriterMap, async (map) => {
    for (const key of store.keys()) store.get(key)
    return map.set('c', 3)
  })
  expect([lastWriterMap.names(change as never), [...value].join()]).toEqual([['c'], 'a,1,b,2,c,3'])
})

it('a store builds its full state from received values without encoding them again', async () => {
  const [writer, peer] = [new StorePeer(), new StorePeer()]
  for (let at = 0; at < 100; at++) await writer.store.update(`${at}`, lastWriterMap, (map) => map.set('a', at))
  const state = writer.delegate.localState(false)
  const encode = vi.spyOn(Written.prototype, 'encode')
  peer.delegate.mergeRemoteState(state, false, source)
  await peer.system.advance(ENCODE_AFTER_MS)
  expect(decodeFullState(peer.delegate.localState(false))).toEqual(decodeFullState(state))
  expect(encode).not.toHaveBeenCalled()
})

it('a store with a merge backlog drops no change to a busy key when gossip delivers each one 16 times', async () => {
  const { write } = startMachine('a')
  const peer = new StorePeer()
  for (let at = 0; at < 500; at++) {
    const payload = write('set', orSet, (set) => set.add(at))!
    for (let copy = 0; copy < 16; copy++) peer.delegate.onMessage(payload, source)
  }
  await peer.system.settle()
  expect([peer.store.metrics().receivedBroadcastsDropped, peer.store.get('set', orSet)?.size]).toEqual([0, 500])
})
