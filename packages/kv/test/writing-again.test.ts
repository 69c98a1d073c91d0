// Tests writes to a deleted key, for types with `writtenAfter`, in every order of arrival.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeFullState, decodePair, encodePair } from '../src/replica/codec.ts'
import { KvStore } from '../src/store/kv-store.ts'
import { asUnixMs } from '../src/types/system.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { type Counter, counter } from '../src/values/counter.ts'
import { type LastWriterMap, lastWriterMap } from '../src/values/last-writer-map.ts'
import { type OrSet, orSet } from '../src/values/or-set.ts'
import { type Register, register } from '../src/values/register.ts'
import { contents, GONE, gossip, mapType, Peer, pushPull, START, stateOf, stickyType } from './machine-peer.ts'
import { unfrozen } from './unfrozen.ts'
import { VirtualSystem } from './virtual-system.ts'

const set = (peer: Peer, name: string, value: unknown = 'v') => peer.write('k', mapType.empty().set(name, value))

const pair = (state: ReturnType<typeof stateOf>, updateTimeMs = 0, deleted = false): Uint8Array =>
  encodePair({
    key: 'k',
    value: mapType.encode(state),
    codecId: mapType.codecId,
    deleted,
    updateTimeMs: asUnixMs(updateTimeMs),
  })

describe('a deleted key', () => {
  it('is recreated by the next write, even in the same millisecond and repeatedly', () => {
    const peers = [new Peer(), new Peer()]
    const [x, y] = peers as [Peer, Peer]
    for (let time = 0; time < 3; time++) {
      set(x, 'a', time)
      set(x, 'a', `${time} again`)
      gossip(peers)
      expect(y.seen('k')).toEqual({ a: `${time} again` })
      const by = peers[time % 2]!
      expect(by.delete('k')).toBe('stored')
      gossip(peers)
      for (const peer of peers) {
        expect(peer.machine.entry('k')).toMatchObject({ deleted: true, isGone: true })
        expect(peer.seen('k')).toEqual({})
      }
    }
  })

  it('keeps a later write by a member that has not received the deletion', () => {
    const [x, y] = [new Peer(), new Peer()]
    set(x, 'a')
    gossip([x, y])
    x.now = 10
    x.delete('k')
    y.now = 20
    set(y, 'b')
    pushPull(x, y)
    pushPull(x, y)
    for (const peer of [x, y]) {
      expect(peer.seen('k')).toEqual({ b: 'v' })
      expect(peer.machine.entry('k')).toMatchObject({ deleted: false, deletedAt: START + 10 })
    }
  })

  it('can be written by two members concurrently, and their values are merged', () => {
    const peers = [new Peer(), new Peer(), new Peer()]
    const [x, y] = peers as [Peer, Peer, Peer]
    set(x, 'a')
    gossip(peers)
    x.delete('k')
    gossip(peers)
    set(x, 'b')
    set(y, 'c')
    gossip(peers)
    for (const peer of peers) expect(peer.seen('k')).toEqual({ b: 'v', c: 'v' })
  })

  it('keeps its old entries deleted on a member that receives only the next write, by gossip or in a full state', () => {
    for (const isWhole of [false, true]) {
      const [x, away] = [new Peer(), new Peer()]
      set(x, 'a')
      gossip([x, away])
      x.now = away.now = 10
      x.delete('k')
      x.takeBroadcasts()
      set(x, 'b')
      if (isWhole) away.receiveState(x.machine.fullState())
      else away.receive(x.takeBroadcasts()[0]!.payload)
      expect(away.seen('k')).toEqual({ b: 'v' })
      expect(
        contents(away.effects.flatMap((each) => (each.kind === 'notify' ? [each.note.change] : [])).at(-1)),
      ).toEqual({ a: GONE, b: 'v' })
    }
  })

  it('loses nothing when a dskit peer forwards the write as deleted, or without the deletion time', () => {
    const x = new Peer()
    set(x, 'a')
    x.now = 10
    x.delete('k')
    // dskit keeps the key deleted until the purge, with the old and the new entry in it.
    expect(x.receive(pair(stateOf({ a: 0, b: 20 }), START + 10, true))).toBe('stored')
    expect(x.seen('k')).toEqual({ b: 'v' })
    expect(x.receive(pair(stateOf({ a: 0, c: 30 })))).toBe('stored')
    expect(x.seen('k')).toEqual({ b: 'v', c: 'v' })
    expect(x.receive(pair(stateOf({ a: 0, b: 20 }), START + 10, true))).toBe('unchanged')
    const stranger = new Peer()
    expect(stranger.receive(pair(stateOf({ a: 0, b: 20 }), START + 10, true))).toBe('stored')
    expect(stranger.seen('k')).toEqual({ b: 'v' })
  })

  it('can be written by a member whose clock is behind, and by one that received only the deletion', () => {
    const [ahead, behind] = [new Peer(), new Peer()]
    ahead.now = 60_000
    set(ahead, 'a')
    ahead.delete('k')
    const deletion = ahead.takeBroadcasts().at(-1)!.payload
    expect(behind.receive(deletion)).toBe('unchanged')
    expect(set(behind, 'b')).toBe('stored')
    gossip([ahead, behind])
    expect([ahead.seen('k'), behind.seen('k')]).toEqual([{ b: 'v' }, { b: 'v' }])
  })

  it('can be deleted by a member whose clock is behind those of the writers', () => {
    const peers = [new Peer(), new Peer()]
    const [ahead, behind] = peers as [Peer, Peer]
    ahead.now = 60_000
    set(ahead, 'a')
    gossip(peers)
    expect(behind.delete('k')).toBe('stored')
    gossip(peers)
    expect(peers.map((peer) => [peer.machine.entry('k')?.deleted, peer.seen('k')])).toEqual([
      [true, {}],
      [true, {}],
    ])
    set(behind, 'a', 'new')
    gossip(peers)
    expect(ahead.seen('k')).toEqual({ a: 'new' })
  })

  it('can be written when only one of two members has purged it', () => {
    const [x, y] = [new Peer({ obsoleteEntriesTimeoutMs: 1000 }), new Peer({ obsoleteEntriesTimeoutMs: 100_000 })]
    set(x, 'a')
    gossip([x, y])
    x.delete('k')
    gossip([x, y])
    for (const peer of [x, y]) peer.advance(3000)
    expect([x.machine.size, y.machine.size]).toEqual([0, 1])
    set(x, 'b')
    pushPull(x, y)
    pushPull(x, y)
    expect([x.seen('k'), y.seen('k')]).toEqual([{ b: 'v' }, { b: 'v' }])
    // The key is not purged, because it was written after the deletion.
    y.advance(300_000)
    expect(y.seen('k')).toEqual({ b: 'v' })
  })

  it('is marked as deleted again when it is emptied, and keeps its tombstones for the usual retention', () => {
    const peer = new Peer({ obsoleteEntriesTimeoutMs: 1000 })
    set(peer, 'a')
    peer.delete('k')
    peer.advance(900)
    set(peer, 'b')
    const { version, visible } = peer.machine.entry('k')!
    peer.advance(600)
    peer.write('k', (visible as LastWriterMap<unknown>).delete('b'), version)
    expect(peer.machine.entry('k')?.deleted).toBe(true)
    peer.advance(600)
    expect(peer.receive(pair(stateOf({ b: 900 })))).toBe('unchanged')
    peer.advance(3000)
    expect(peer.machine.size).toBe(0)
  })

  it('is deleted again when everything in it has expired', () => {
    const peer = new Peer()
    set(peer, 'a')
    peer.delete('k')
    peer.write('k', mapType.empty().set('b', 1, { ttlMs: 500 }))
    expect(peer.machine.entry('k')?.deleted).toBe(false)
    peer.advance(1000)
    expect(peer.machine.entry('k')?.deleted).toBe(true)
  })

  it('survives a snapshot, whether it is still deleted or was written again', () => {
    const peer = new Peer()
    const back = new Peer()
    const pass = (): void => {
      const pairs = decodeFullState(peer.machine.fullState()).pairs
      back.handle({ kind: 'restore', pairs, takenAt: peer.wallNow })
    }
    set(peer, 'a')
    peer.delete('k')
    pass()
    expect(back.machine.entry('k')).toMatchObject({ deleted: true, deletedAt: START })
    expect(back.receive(pair(stateOf({ a: 0 })))).toBe('unchanged')
    set(peer, 'b')
    pass()
    expect(back.seen('k')).toEqual({ b: 'v' })
  })

  it('can be written after a deletion from the far future', () => {
    const peer = new Peer()
    set(peer, 'a')
    expect(peer.receive(pair(stateOf({}), START + 365 * 86_400_000, true))).toBe('unchanged')
    expect(peer.seen('k')).toEqual({ a: 'v' })
  })

  it('is not recreated by a stale copy on a member that received only the deletion', () => {
    const peer = new Peer()
    peer.receive(pair(stateOf({}), START + 5, true))
    peer.now = 10
    expect(peer.receive(pair(stateOf({ a: 0 })))).toBe('stored')
    expect(peer.machine.entry('k')?.deleted).toBe(true)
    expect(decodePair(peer.takeBroadcasts()[0]!.payload)).toMatchObject({ deleted: true, updateTimeMs: START + 5 })
  })
})

describe('every built-in type', () => {
  const cases: [
    type: AnyValueType,
    write: (state: never, value: number) => unknown,
    show: (state: never) => unknown,
  ][] = [
    [register, (state: Register<number>, value) => state.set(value), (state: Register<number>) => [state.value]],
    [
      lastWriterMap,
      (state: LastWriterMap<number>, value) => state.set('a', value),
      (state: LastWriterMap<number>) => Array.from(state, ([, value]) => value),
    ],
    [orSet, (state: OrSet<number>, value) => state.add(value), (state: OrSet<number>) => [...state]],
    [counter, (state: Counter, value) => state.add(value), (state: Counter) => [state.value]],
  ]
  it.each(cases.map((each) => [each[0].codecId, ...each] as const))(
    '%s begins with an empty value after a deletion',
    async (_, type, write, show) => {
      const system = new VirtualSystem()
      const [x, y] = [new KvStore({ system }), new KvStore({ system })]
      const exchange = async (): Promise<void> => {
        for (const [from, to] of [
          [x, y],
          [y, x],
        ] as const)
          to.delegate().mergeRemoteState(from.delegate().localState(false), false, { from: 'peer', channel: 'stream' })
        await system.settle()
      }
      for (const value of [1, 2, 3]) {
        await (value === 2 ? y : x).update('k', type, (state) => write(state as never, value))
        await exchange()
        expect([x, y].map((store) => show(store.get('k') as never))).toEqual([[value], [value]])
        await (value === 1 ? y : x).delete('k')
        await exchange()
        expect([x.get('k'), y.get('k')]).toEqual([undefined, undefined])
      }
    },
  )
})

describe('any order of writes and deletions', () => {
  const step = fc.record({
    who: fc.nat(2),
    does: fc.constantFrom('set', 'set', 'remove', 'delete', 'hear', 'hear'),
    name: fc.constantFrom('a', 'b', 'c'),
    which: fc.nat(30),
    waits: fc.nat(3),
  })

  it("converges to each entry's last write after the last deletion, including through dskit members", async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 40 }),
        fc.array(fc.nat(5), { minLength: 3, maxLength: 3 }),
        fc.boolean(),
        (steps, skews, hasDskit) => {
          const peers = skews.map((_, index) => new Peer({}, [hasDskit && index === 2 ? stickyType : mapType]))
          const said: Uint8Array[] = []
          let now = 0
          const model = new Map<string, { at: number; value: unknown }>()
          let deletedAt = -1
          for (const { who, does, name, which, waits } of steps) {
            now += waits
            const peer = peers[who]!
            peer.now = now + skews[who]!
            if (does === 'set') set(peer, name, now)
            else if (does === 'delete') peer.delete('k')
            else if (does === 'remove') {
              const entry = peer.machine.entry('k')
              if (entry) peer.write('k', unfrozen(entry.visible as LastWriterMap<unknown>).delete(name), entry.version)
            } else if (does === 'hear' && said.length > 0) peer.receive(said[which % said.length]!)
            for (const { payload } of peer.takeBroadcasts()) {
              said.push(payload)
              const { value, updateTimeMs } = decodePair(payload)!
              deletedAt = Math.max(deletedAt, updateTimeMs)
              const json = mapType.toJson(mapType.decode(value)).entries
              for (const [each, { timestampMs = 0, value: written, deleted }] of Object.entries(json)) {
                const before = model.get(each)
                const isLater = before === undefined || timestampMs > before.at
                // If two writes have the same timestamp, a removal wins, and otherwise the greater value.
                const wins = isLater || (timestampMs === before.at && (deleted || rank(written) > rank(before.value)))
                if (wins) model.set(each, { at: timestampMs, value: deleted ? undefined : written })
              }
            }
          }
          for (let round = 0; round < 3; round++)
            for (const [a, b] of [
              [0, 1],
              [1, 2],
              [2, 0],
            ] as const)
              pushPull(peers[a]!, peers[b]!)
          const expected = Object.fromEntries(
            [...model]
              .filter(([, { at, value }]) => at > deletedAt && value !== undefined)
              .map(([name, { value }]) => [name, value]),
          )
          for (const peer of hasDskit ? peers.slice(0, 2) : peers) expect(peer.seen('k') ?? {}).toEqual(expected)
        },
      ),
      { numRuns: runs(2000) },
    )
  })
})

/** Ranks values with equal timestamps. A removal outranks every value. */
const rank = (value: unknown): number => (value === undefined ? Number.POSITIVE_INFINITY : (value as number))
