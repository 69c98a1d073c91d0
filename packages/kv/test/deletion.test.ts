// Tests deleting and purging keys under dskit's rules.
import { describe, expect, it } from 'vitest'
import { decodePair, encodePair } from '../src/replica/codec.ts'
import { Deletions } from '../src/replica/unknown-deletions.ts'
import type { KvMachineOptions } from '../src/types/options.ts'
import { asUnixMs } from '../src/types/system.ts'
import { contents, gossip, mapType, Peer, START, stateOf, stickyType } from './machine-peer.ts'

const peerOf = (options: KvMachineOptions = {}): Peer => new Peer(options, [stickyType])

const TIMEOUT = 30_000

/** Returns a peer that holds the key under one of dskit's codecs, whose deleted keys are purged periodically. */
function dskitPeer(): Peer {
  const codecId = 'replicaDesc'
  const peer = new Peer({ obsoleteEntriesTimeoutMs: TIMEOUT }, [{ ...stickyType, codecId }])
  peer.handle({ kind: 'write', mode: 'merge', key: 'k', codecId, state: stateOf({ a: 0 }), expectedVersion: 0 })
  return peer
}

const deletedPair = (updateTimeMs: number, state = stateOf({ a: 1 })): Uint8Array =>
  encodePair({
    key: 'k',
    value: mapType.encode(state),
    codecId: mapType.codecId,
    deleted: true,
    updateTimeMs: asUnixMs(updateTimeMs),
  })

const livePair = (state: ReturnType<typeof stateOf>): Uint8Array =>
  encodePair({
    key: 'k',
    value: mapType.encode(state),
    codecId: mapType.codecId,
    deleted: false,
    updateTimeMs: asUnixMs(0),
  })

describe('deleting a key', () => {
  it('records the deletion time in whole milliseconds', () => {
    const peer = peerOf()
    peer.write('k', stateOf({ a: 0 }))
    peer.takeBroadcasts()
    peer.now = 7.25
    expect(peer.delete('k')).toBe('stored')
    expect(peer.takeBroadcasts().map(({ payload }) => decodePair(payload)!.updateTimeMs)).toEqual([START + 7])
  })

  it('records the same deletion time on every member, and leaves the value readable until the purge', () => {
    const [x, y] = [peerOf({ obsoleteEntriesTimeoutMs: TIMEOUT }), peerOf({ obsoleteEntriesTimeoutMs: TIMEOUT })]
    x.write('k', stateOf({ a: 0 }))
    gossip([x, y])
    x.now = y.now = 5000

    expect(x.delete('k')).toBe('stored')
    expect(x.notified()).toEqual(['k'])
    const travelled = gossip([x, y])
    expect(travelled.map((item) => item.class)).toEqual(['relayed', 'relayed'])
    for (const { payload } of travelled) {
      expect(decodePair(payload)).toMatchObject({ deleted: true, updateTimeMs: START + 5000 })
      expect(contents(mapType.decode(decodePair(payload)!.value))).toEqual({ a: 'v' })
    }
    for (const peer of [x, y]) {
      expect(peer.machine.entry('k')).toMatchObject({ deleted: true, deletedAt: START + 5000, version: 2 })
      expect(peer.seen('k')).toEqual({ a: 'v' })
      peer.effects.length = 0
      peer.advance(TIMEOUT - 1)
      expect(peer.machine.size).toBe(1)
      peer.advance(TIMEOUT + 1)
      expect(peer.machine.size).toBe(0)
      expect(peer.notified()).toEqual([])
      expect(peer.takeBroadcasts()).toEqual([])
      expect(peer.machine.nextDeadline()).toBeUndefined()
    }
  })

  it('purges a key of dskit only when the deletion is strictly older than the timeout', () => {
    const peer = dskitPeer()
    peer.delete('k')
    expect(peer.machine.nextDeadline()).toEqual({ at: TIMEOUT, reason: 'purge' })
    peer.advance(TIMEOUT)
    expect(peer.machine.size).toBe(1)
    expect(peer.machine.nextDeadline()).toEqual({ at: 2 * TIMEOUT, reason: 'purge' })
    peer.advance(TIMEOUT)
    expect(peer.machine.size).toBe(0)
  })

  it('never purges the key with a timeout of 0, and purges only once after a late timer', () => {
    const keeper = peerOf({ obsoleteEntriesTimeoutMs: 0 })
    keeper.write('k', stateOf({ a: 0 }))
    keeper.delete('k')
    expect(keeper.machine.nextDeadline()).toBeUndefined()

    const late = dskitPeer()
    // The deleting member's clock is ahead.
    late.receive(encodePair({ ...decodePair(deletedPair(START + 100 * TIMEOUT))!, codecId: 'replicaDesc' }))
    late.now = 10 * TIMEOUT + 7
    late.handle({ kind: 'deadline' })
    expect(late.machine.nextDeadline()).toEqual({ at: 11 * TIMEOUT + 7, reason: 'purge' })
  })

  it('stores and forwards nothing on a member without the key', () => {
    const peer = peerOf()
    expect(peer.receive(deletedPair(START))).toBe('unchanged')
    expect(peer.machine.size).toBe(0)
    expect(peer.takeBroadcasts()).toEqual([])
  })

  it('is remembered by a member without the key, which marks a stale copy as deleted when it arrives', () => {
    const peer = peerOf({ obsoleteEntriesTimeoutMs: TIMEOUT })
    peer.receive(deletedPair(START))
    expect(peer.receive(livePair(stateOf({ a: 0 })))).toBe('stored')
    expect(peer.machine.entry('k')).toMatchObject({ version: 1, deleted: true, deletedAt: START })
    expect(decodePair(peer.takeBroadcasts()[0]!.payload)).toMatchObject({ deleted: true, updateTimeMs: START })
    // A deletion is not remembered if it is older than the retention of deleted keys, or dated in the far future.
    for (const deletedAt of [START - TIMEOUT - 1, START + 100 * 3_600_000]) {
      const other = peerOf({ obsoleteEntriesTimeoutMs: TIMEOUT })
      other.receive(deletedPair(deletedAt))
      other.receive(livePair(stateOf({ a: 0 })))
      expect(other.machine.entry('k')?.deleted).toBe(false)
    }
  })

  it('is forgotten by a member without the key when the limit of remembered deletions is exceeded', () => {
    const deletions = new Deletions(0)
    const now = asUnixMs(START)
    for (let at = 0; at < 100_000; at++) deletions.add(`k${at}`, now, now)
    const incoming = {
      type: mapType,
      state: mapType.empty(),
      mode: 'merge',
      writer: undefined,
      deleted: false,
    } as const
    const deletedAt = (key: string) =>
      deletions.applyBefore(key, { ...incoming, deletedAt: asUnixMs(0) }, now).deletedAt
    expect([deletedAt('k0'), deletedAt('k99999')]).toEqual([0, now])
  })

  it('takes precedence over later writes, which are merged while the key stays deleted', () => {
    const peer = peerOf()
    peer.write('k', stateOf({ a: 0 }))
    peer.now = 1000
    peer.delete('k')
    peer.takeBroadcasts()
    expect(peer.receive(livePair(stateOf({ b: 5000 })))).toBe('stored')
    expect(peer.machine.entry('k')).toMatchObject({ deleted: true, deletedAt: START + 1000 })
    expect(peer.seen('k')).toEqual({ a: 'v', b: 'v' })
    expect(decodePair(peer.takeBroadcasts()[0]!.payload)).toMatchObject({ deleted: true, updateTimeMs: START + 1000 })
  })

  it('has no effect if the deletion has no timestamp', () => {
    const peer = peerOf()
    peer.write('k', stateOf({ a: 1 }))
    expect(peer.receive(deletedPair(0))).toBe('unchanged')
    expect(peer.machine.entry('k')?.deleted).toBe(false)
  })

  it('is forgotten after the purge: a later write recreates the key under a new version', () => {
    const peer = peerOf({ obsoleteEntriesTimeoutMs: TIMEOUT })
    peer.write('k', stateOf({ a: 0 }))
    peer.delete('k')
    peer.advance(3 * TIMEOUT)
    expect(peer.machine.size).toBe(0)
    expect(peer.receive(deletedPair(START + 1))).toBe('unchanged')
    expect(peer.receive(livePair(stateOf({ a: 1 })))).toBe('stored')
    expect(peer.machine.entry('k')).toMatchObject({ version: 3, deleted: false, deletedAt: 0 })
  })

  it('is ignored if the deletion is dated in the far future', () => {
    const peer = peerOf({ obsoleteEntriesTimeoutMs: TIMEOUT })
    peer.write('k', stateOf({ a: 0 }))
    peer.receive(deletedPair(START + 365 * 86_400_000))
    expect(peer.machine.entry('k')?.deleted).toBe(false)
  })

  it('removes the tombstone counts with the key', () => {
    const peer = peerOf({ obsoleteEntriesTimeoutMs: TIMEOUT })
    peer.write('k', stateOf({ a: 0, b: [undefined, 0] }))
    expect([...peer.machine.table.tombstones]).toHaveLength(1)
    peer.delete('k')
    peer.advance(3 * TIMEOUT)
    expect([...peer.machine.table.tombstones]).toEqual([])
  })

  it('changes nothing when the key is deleted already, or unknown', () => {
    const peer = peerOf()
    expect(peer.delete('unknown')).toBe('unchanged')
    peer.write('k', stateOf({ a: 0 }))
    expect(peer.delete('k')).toBe('stored')
    expect(peer.delete('k')).toBe('unchanged')
    expect(peer.machine.entry('k')?.version).toBe(2)
  })

  it('keeps the first deletion time when repeated, unless the value has new content', () => {
    const peer = peerOf()
    peer.write('k', stateOf({ a: 0 }))
    peer.receive(deletedPair(START + 10, stateOf({ a: 0 })))
    expect(peer.receive(deletedPair(START + 20, stateOf({ a: 0 })))).toBe('unchanged')
    expect(peer.machine.entry('k')?.deletedAt).toBe(START + 10)
    expect(peer.receive(deletedPair(START + 30, stateOf({ b: 5 })))).toBe('stored')
    expect(peer.machine.entry('k')?.deletedAt).toBe(START + 30)
  })

  it('is not lost when everything in the value has expired', () => {
    const peer = peerOf({ leftIngestersTimeoutMs: 1000 })
    peer.write('k', stateOf({ a: -9000, b: 0 }))
    peer.takeBroadcasts()
    expect(peer.receive(deletedPair(START + 1, stateOf({ a: [undefined, -5000] })))).toBe('stored')
    expect(peer.machine.entry('k')?.deleted).toBe(true)
    const sent = decodePair(peer.takeBroadcasts()[0]!.payload)!
    expect(sent.deleted).toBe(true)
    expect(contents(mapType.decode(sent.value))).toEqual({ b: 'v' })
  })
})
