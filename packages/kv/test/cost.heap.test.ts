// The cost of expiry, encoding and merging depends on the change, not on the store's size or history.

import { countSteps } from '@hearsay/test-kit/steps.ts'
import { describe, expect, it } from 'vitest'
import type { AnyValueType } from '../src/types/value-type.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { Peer } from './machine-peer.ts'

const RETENTION_MS = 10_000
const LONG_MS = 3_600_000

/** Returns TTLs such that only the middle one of `size` entries expires after a second. */
const ttlOf = (at: number, size: number) => ({ ttlMs: at === size / 2 ? 1000 : LONG_MS + at })

function write(peer: Peer, key: string, { codecId }: AnyValueType, state: unknown): void {
  peer.handle({ kind: 'write', mode: 'merge', key, codecId, state, expectedVersion: 0 })
}

const shapes: Record<string, (peer: Peer, size: number) => void> = {
  'entries of a map': (peer, size) => {
    let map = lastWriterMap.empty()
    for (let at = 0; at < size; at++) map = map.set(`n${at}`, 1, ttlOf(at, size))
    write(peer, 'k', lastWriterMap, map)
  },
  'elements of a set': (peer, size) => {
    let set = orSet.empty()
    for (let at = 0; at < size; at++) set = set.add(`n${at}`, ttlOf(at, size))
    write(peer, 'k', orSet, set)
  },
  keys: (peer, size) => {
    for (let at = 0; at < size; at++) write(peer, `k${at}`, register, register.empty().set(1, ttlOf(at, size)))
  },
}

describe.each(Object.entries(shapes))('among 10,000 %s', (_, fill) => {
  function stepsAmong(size: number) {
    const options = { leftIngestersTimeoutMs: RETENTION_MS, obsoleteEntriesTimeoutMs: RETENTION_MS }
    // Disable sending, so that the values are not encoded.
    const peer = new Peer({ ...options, maySend: () => false }, [lastWriterMap, orSet, register])
    fill(peer, size)
    const parts = (of: 'state' | 'visible') =>
      [...peer.machine.entries()].reduce((sum, entry) => sum + entry.type.names(entry[of]).length, 0)
    const expiry = countSteps(() => peer.advance(1000))
    expect([parts('visible'), parts('state')]).toEqual([size - 1, size])
    peer.advance(RETENTION_MS)
    const drop = countSteps(() => peer.advance(1))
    expect(parts('state')).toBe(size - 1)
    return { expiry, drop }
  }

  it('one expiry and dropping its tombstone take at most twice as many steps as among 1,000', () => {
    const [few, many] = [stepsAmong(1000), stepsAmong(10_000)]
    expect(many.expiry).toBeLessThanOrEqual(2 * few.expiry)
    expect(many.drop).toBeLessThanOrEqual(2 * few.drop)
  })
})

describe('keys that expire together', () => {
  it('are swept in several turns of the event loop', () => {
    const peer = new Peer({}, [register])
    for (let at = 0; at < 2000; at++) write(peer, `k${at}`, register, register.empty().set(1, { ttlMs: 10 }))
    peer.effects.length = 0
    peer.advance(10)
    expect(peer.notified().length).toBeLessThan(1000)
    peer.advance(10)
    expect(peer.notified()).toHaveLength(2000)
  })
})

describe('one deleted key', () => {
  it.each([
    ['registers', register, register.empty().set(1)],
    ['maps', lastWriterMap, lastWriterMap.empty().set('a', 1).set('b', 2)],
    ['sets', orSet, orSet.empty().add('a').add('b')],
  ] as const)('makes writing and merging other %s take at most 1.15 times as many steps', (_, type, state) => {
    function stepsOf(isDeleted: boolean) {
      const [writer, receiver] = [new Peer({}, [type]), new Peer({}, [type])]
      const deliver = () => {
        for (const { payload } of writer.takeBroadcasts()) receiver.receive(payload)
      }
      write(writer, 'first', type, state)
      if (isDeleted) writer.delete('first')
      deliver()
      expect(receiver.machine.staleData.log.isEmpty).toBe(!isDeleted)
      const writes = countSteps(() => {
        for (let at = 0; at < 200; at++) write(writer, `k${at}`, type, state)
      })
      const merges = countSteps(deliver)
      expect(receiver.machine.entry('k199')).toBeDefined()
      return { writes, merges }
    }
    const [without, withOne] = [stepsOf(false), stepsOf(true)]
    expect(withOne.merges / without.merges).toBeLessThanOrEqual(1.15)
    expect(withOne.writes / without.writes).toBeLessThanOrEqual(1.15)
  })
})

describe('encoding after one change', () => {
  it.each(['entries of a map', 'elements of a set'])('skips the other %s', (shape) => {
    const peer = new Peer({ maySend: () => false }, [lastWriterMap, orSet])
    shapes[shape]!(peer, 2000)
    const encode = () => peer.machine.entry('k')!.encoded
    const whole = countSteps(encode)
    peer.advance(1000)
    expect(countSteps(encode)).toBeLessThan(whole / 10)
  })

  it('skips the other keys', () => {
    function stepsAmong(size: number): number {
      const peer = new Peer({}, [lastWriterMap])
      const add = (at: number, name: string) => write(peer, `k${at}`, lastWriterMap, lastWriterMap.empty().set(name, 1))
      const encode = () => Array.from(peer.machine.fullStates.encodeInSteps())
      // Only a partly changed value is left for the background.
      for (let at = 0; at < size; at++) for (const name of ['a', 'b']) add(at, name)
      expect(encode().length).toBeGreaterThanOrEqual(size)
      add(7, 'c')
      return countSteps(encode)
    }
    expect(stepsAmong(500)).toBeLessThan(2 * stepsAmong(20))
  })
})
