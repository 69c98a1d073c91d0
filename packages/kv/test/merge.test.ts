// Tests how one state machine merges received pairs and local edits.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodePair } from '../src/replica/codec.ts'
import { contents, GONE, mapType, Peer, START, stateOf } from './machine-peer.ts'

const MINUTE = 60_000

/** Decodes the entries in a broadcast. */
const carried = (payload: Uint8Array) => contents(mapType.decode(decodePair(payload)!.value))

/** The broadcast that a peer with this state sends. */
function broadcastOf(state: unknown, key = 'k'): Uint8Array {
  const peer = new Peer({ leftIngestersTimeoutMs: 0 })
  peer.write(key, state)
  return peer.takeBroadcasts()[0]!.payload
}

describe('merging', () => {
  it('stores a first value as version 1 and forwards it; the same value again changes nothing', () => {
    const peer = new Peer()
    const payload = broadcastOf(stateOf({ a: 1, b: 2 }))
    expect(peer.receive(payload)).toBe('stored')
    expect(peer.machine.entry('k')?.version).toBe(1)
    const [item, ...more] = peer.takeBroadcasts()
    expect(more).toEqual([])
    expect(item).toMatchObject({ key: 'k', version: 1, class: 'relayed' })
    expect([...item!.names].sort()).toEqual(['a', 'b'])
    expect(carried(item!.payload)).toEqual({ a: 'v', b: 'v' })

    expect(peer.receive(payload)).toBe('unchanged')
    expect(peer.notified()).toEqual([])
    expect(peer.takeBroadcasts()).toEqual([])
    expect(peer.machine.entry('k')?.version).toBe(1)
  })

  it('forwards only the new entries', () => {
    const peer = new Peer()
    peer.receive(broadcastOf(stateOf({ a: ['known', 10], b: ['old', 10] })))
    peer.takeBroadcasts()
    peer.receive(broadcastOf(stateOf({ a: ['older', 5], b: ['new', 20] })))
    const [item] = peer.takeBroadcasts()
    expect(item?.names).toEqual(['b'])
    expect(carried(item!.payload)).toEqual({ b: 'new' })
    expect(peer.seen('k')).toEqual({ a: 'known', b: 'new' })
    expect(peer.machine.entry('k')?.version).toBe(2)
  })

  it('ignores a tombstone older than the retention in an empty store', () => {
    const peer = new Peer({ leftIngestersTimeoutMs: 5 * MINUTE })
    const tombstone = (age: number) => broadcastOf(stateOf({ a: [undefined, -age] }))
    expect(peer.receive(tombstone(6 * MINUTE))).toBe('unchanged')
    expect(peer.takeBroadcasts()).toEqual([])
    expect(peer.machine.size).toBe(0)

    expect(peer.receive(tombstone(4 * MINUTE))).toBe('stored')
    expect(peer.takeBroadcasts()).toHaveLength(1)
  })

  it('applies a tombstone older than the retention, notifies watchers once, and does not forward it', () => {
    const peer = new Peer({ leftIngestersTimeoutMs: 5 * MINUTE })
    peer.write('k', stateOf({ a: -10 * MINUTE, b: 0 }))
    peer.takeBroadcasts()
    const tombstone = broadcastOf(stateOf({ a: [undefined, -6 * MINUTE] }))
    expect(peer.receive(tombstone)).toBe('shrunk')
    expect(peer.seen('k')).toEqual({ b: 'v' })
    expect(peer.machine.entry('k')?.version).toBe(2)
    expect(peer.notified()).toEqual(['k'])
    expect(peer.takeBroadcasts()).toEqual([])

    expect(peer.receive(tombstone)).toBe('unchanged')
    expect(peer.notified()).toEqual([])
  })

  it('forwards a recent tombstone that removes an entry', () => {
    const peer = new Peer({ leftIngestersTimeoutMs: 5 * MINUTE })
    peer.write('k', stateOf({ a: -10 * MINUTE }))
    peer.takeBroadcasts()
    expect(peer.receive(broadcastOf(stateOf({ a: [undefined, -4 * MINUTE] })))).toBe('stored')
    expect(peer.takeBroadcasts()[0]?.names).toEqual(['a'])
    expect(peer.seen('k')).toEqual({})
  })

  it('drops old tombstones with the next change, and counts them', () => {
    const peer = new Peer({ obsoleteEntriesTimeoutMs: MINUTE })
    peer.write('k', stateOf({ a: [undefined, 0], b: 0 }))
    expect([...peer.machine.table.tombstones]).toEqual([['k', { remainingCount: 1, removedTotal: 0 }]])
    // Simulate a late timer, so that the tombstones have not been swept yet.
    peer.now += 2 * MINUTE
    expect(contents(peer.machine.entry('k')?.state)).toEqual({ a: GONE, b: 'v' })
    peer.write('k', stateOf({ c: MINUTE }))
    expect(contents(peer.machine.entry('k')?.state)).toEqual({ b: 'v', c: 'v' })
    expect([...peer.machine.table.tombstones]).toEqual([['k', { remainingCount: 0, removedTotal: 1 }]])
  })

  it('keeps tombstones forever with a timeout of 0', () => {
    const peer = new Peer({ leftIngestersTimeoutMs: 0 })
    expect(peer.receive(broadcastOf(stateOf({ a: [undefined, -1000 * MINUTE] })))).toBe('stored')
  })

  it('creates and sends a tombstone with the current time for an entry that an edit removes', () => {
    const peer = new Peer()
    peer.write('k', stateOf({ a: -50, b: -40 }))
    peer.takeBroadcasts()
    const state = peer.machine.entry('k')!.visible as ReturnType<typeof mapType.empty>
    expect(peer.write('k', state.delete('b'), 1)).toBe('stored')
    const [item] = peer.takeBroadcasts()
    expect(item).toMatchObject({ class: 'local', version: 2, names: ['b'] })
    const sent = mapType.decode(decodePair(item!.payload)!.value)
    expect(sent.written.get('b')).toMatchObject({ isTombstone: true, timestampMs: START })
    expect(peer.seen('k')).toEqual({ a: 'v' })
  })

  it('rejects an edit based on an older version, and an edit of another type', () => {
    const peer = new Peer()
    peer.write('k', stateOf({ a: 0 }))
    peer.write('k', stateOf({ b: 0 }))
    expect(peer.write('k', stateOf({ c: 0 }), 1)).toBe('version-mismatch')
    expect(peer.write('', stateOf({ c: 0 }))).toBe('empty-key')
    expect(peer.seen('k')).toEqual({ a: 'v', b: 'v' })
  })

  it('does not store an empty first value', () => {
    const peer = new Peer()
    expect(peer.write('k', mapType.empty())).toBe('unchanged')
    expect(peer.machine.size).toBe(0)
  })

  it('has the same result in every order of arrival', async () => {
    const written = fc.tuple(fc.constantFrom('a', 'b', 'c'), fc.option(fc.nat(3), { nil: undefined }), fc.nat(5))
    const news = fc.array(fc.array(written, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 6 })
    const withOrder = news.chain((all) =>
      fc.tuple(fc.constant(all), fc.shuffledSubarray(all, { minLength: all.length })),
    )
    await fc.assert(
      fc.property(withOrder, ([arrival, shuffled]) => {
        const ends = [arrival, shuffled, [...arrival].reverse()].map((order) => {
          const peer = new Peer()
          for (const entries of order) {
            const times = Object.fromEntries(entries.map(([name, value, at]) => [name, [value, at] as const]))
            peer.receive(broadcastOf(stateOf(times)))
          }
          return mapType.toJson(peer.machine.entry('k')!.state as never)
        })
        expect(ends[1]).toEqual(ends[0])
        expect(ends[2]).toEqual(ends[0])
      }),
      { numRuns: runs(60) },
    )
  })

  it('rejects new keys beyond the key limit, and still updates existing keys', () => {
    const peer = new Peer({ maxKeys: 2 })
    expect(peer.receive(broadcastOf(stateOf({ a: 1 }), 'k1'))).toBe('stored')
    expect(peer.receive(broadcastOf(stateOf({ a: 1 }), 'k2'))).toBe('stored')
    expect(peer.receive(broadcastOf(stateOf({ a: 1 }), 'k3'))).toBe('store-full')
    expect(peer.receive(broadcastOf(stateOf({ a: 2 }), 'k2'))).toBe('stored')
    expect(peer.machine.size).toBe(2)
  })

  it('encodes an entry once for each version', () => {
    let encodings = 0
    const counting = {
      ...mapType,
      encode: (state: Parameters<typeof mapType.encode>[0]) => {
        encodings++
        return mapType.encode(state)
      },
    }
    const peer = new Peer({}, [counting])
    peer.write('k', stateOf({ a: 0 }))
    const before = encodings
    peer.machine.fullState()
    peer.machine.fullState()
    expect(peer.machine.entry('k')!.sizeBytes).toBeGreaterThan(0)
    expect(encodings - before).toBeLessThanOrEqual(1)
  })
})

describe('outgoing replication', () => {
  it('ends when the machine is stopped, while local edits still work', () => {
    const peer = new Peer()
    peer.write('k', stateOf({ a: 0 }))
    peer.takeBroadcasts()
    peer.handle({ kind: 'stop' })
    expect(peer.write('k', stateOf({ b: 0 }))).toBe('stored')
    expect(peer.seen('k')).toEqual({ a: 'v', b: 'v' })
    expect(peer.notified()).toEqual(['k'])
    expect(peer.takeBroadcasts()).toEqual([])
  })

  it('omits codecs that maySend excludes from gossip and from full states', () => {
    const peer = new Peer({ maySend: (codecId) => codecId !== mapType.codecId })
    expect(peer.write('k', stateOf({ a: 0 }))).toBe('stored')
    expect(peer.takeBroadcasts()).toEqual([])
    expect(peer.machine.fullState()).toHaveLength(0)
  })

  it('rejects an edit that cannot be encoded', () => {
    const broken = {
      ...mapType,
      encode: () => {
        throw new Error('no')
      },
    }
    const peer = new Peer({}, [broken])
    expect(peer.write('k', stateOf({ a: 0 }))).toBe('encode-failed')
    expect(peer.machine.size).toBe(0)
  })
})
