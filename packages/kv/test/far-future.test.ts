// Far-future timestamps lose every conflict, are never altered, and are reported with the writer's name.
import { describe, expect, it } from 'vitest'
import type { KvImplausible } from '../src/index.ts'
import { KvStore } from '../src/store/kv-store.ts'
import type { QueuedBroadcast } from '../src/types/delegate.ts'
import { asUnixMs, MAX_CLOCK_SKEW_MS } from '../src/types/system.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { register } from '../src/values/register.ts'
import { START } from './machine-peer.ts'
import { VirtualSystem } from './virtual-system.ts'

const NOW = asUnixMs(START)
const written = (value: string, timestampMs: number) => register.fromJson({ value, timestampMs, writer: 'w' })
const plausible = written('sound', NOW - 5000)
const atTheLimit = written('ahead', NOW + MAX_CLOCK_SKEW_MS)
const beyond = written('far', NOW + MAX_CLOCK_SKEW_MS + 1)
const farther = written('farther', NOW + MAX_CLOCK_SKEW_MS + 2)

describe('a value from the far future', () => {
  it('loses to any other value, but is kept by a merge into an empty state', () => {
    const winner = (a: typeof beyond, b: typeof beyond) => register.merge(a, b, NOW).state.value
    expect(winner(plausible, beyond)).toBe('sound')
    expect(winner(beyond, plausible)).toBe('sound')
    expect(winner(plausible, atTheLimit)).toBe('ahead')
    expect(winner(beyond, farther)).toBe('farther')
    expect(winner(register.empty(), beyond)).toBe('far')
    // Once the timestamp is within the allowed skew, it is compared normally.
    expect(register.merge(plausible, beyond, asUnixMs(NOW + 1)).state.value).toBe('far')
  })

  it('can be replaced and removed by an edit', () => {
    const edited = register.replace(beyond, beyond.set('new'), NOW, 'me').state
    expect(edited.written).toMatchObject({ value: 'new', timestampMs: NOW, writer: 'me' })
    expect(register.merge(edited, beyond, NOW).change).toBeUndefined()
    const cleared = register.replace(beyond, beyond.clear(), NOW, 'me').state
    expect(cleared.written).toMatchObject({ isTombstone: true, timestampMs: NOW })
    expect(register.merge(cleared, beyond, NOW).change).toBeUndefined()
  })

  it('is counted and reported each time a peer sends it, and is neither stored nor forwarded', async () => {
    const system = new VirtualSystem()
    const [store, wrong] = [
      new KvStore({ system }),
      new KvStore({ system: wrongClock(system, 86_400_000), writer: 'wrong' }),
    ]
    const found: KvImplausible[] = []
    store.on('implausible', (each) => found.push(each))
    await wrong.update('map', lastWriterMap, (map) => map.set('a', 1).set('b', 2))
    const receiveState = async () => {
      store.delegate().mergeRemoteState(wrong.delegate().localState(false), false, { from: 'x', channel: 'stream' })
      await system.settle()
    }
    await receiveState()
    expect(found).toEqual([
      {
        key: 'map',
        codecId: 'hearsay.lastWriterMap',
        entries: ['a', 'b'].map((name) => ({ name, writer: 'wrong', timestampMs: NOW + 86_400_000 })),
      },
    ])
    expect(store.get('map', lastWriterMap)).toBeUndefined()
    expect(store.delegate().localState(false)).toEqual(new KvStore({ system }).delegate().localState(false))
    await store.update('map', lastWriterMap, (map) => map.set('a', 'mine').delete('b'))
    await receiveState()
    expect([...store.get('map', lastWriterMap)!]).toEqual([['a', 'mine']])
    expect(store.metrics().implausibleEntries).toBe(4)
    // A third store gets the same result, whichever state it receives first.
    const other = new KvStore({ system })
    for (const from of [wrong, store])
      other.delegate().mergeRemoteState(from.delegate().localState(false), false, { from: 'x', channel: 'stream' })
    await system.settle()
    expect([...other.get('map', lastWriterMap)!]).toEqual([['a', 'mine']])
  })

  it('is omitted when the rest of its map is forwarded', async () => {
    const system = new VirtualSystem()
    const [from, store, other] = [new KvStore({ system }), new KvStore({ system }), new KvStore({ system })]
    const sent: QueuedBroadcast[] = []
    store.delegate().attach({ broadcast: (item) => sent.push(item), memberCount: () => 3 })
    const far = wrongClock(system, 86_400_000)
    const wrong = new KvStore({ system: far, writer: 'wrong' })
    await from.update('map', lastWriterMap, (map) => map.set('sound', 1))
    wrong.delegate().mergeRemoteState(from.delegate().localState(false), false, { from: 'x', channel: 'stream' })
    await system.settle()
    await wrong.update('map', lastWriterMap, (map) => map.set('far', 2))
    store.delegate().mergeRemoteState(wrong.delegate().localState(false), false, { from: 'x', channel: 'stream' })
    await system.settle()
    expect(sent).toHaveLength(1)
    for (const { payload } of sent) other.delegate().onMessage(payload, { from: 'x', channel: 'packet' })
    await system.settle()
    for (const each of [store, other]) expect([...each.get('map', lastWriterMap)!]).toEqual([['sound', 1]])
    expect(other.metrics().implausibleEntries).toBe(0)
  })

  it('is rejected in a local write', async () => {
    const store = new KvStore({ system: new VirtualSystem() })
    await expect(store.mergeIn('r', register, beyond)).rejects.toMatchObject({
      code: 'VALUE_INVALID',
      message: expect.stringContaining('more than an hour ahead'),
    })
    expect(store.entry('r')).toBeUndefined()
    await store.mergeIn('r', register, atTheLimit)
  })
})

const wrongClock = (system: VirtualSystem, aheadMs: number) => ({
  now: () => system.now(),
  wallNow: () => asUnixMs(system.wallNow() + aheadMs),
  arm: (delayMs: number, run: () => void) => system.arm(delayMs, run),
  afterIo: (run: () => void) => system.afterIo(run),
})
