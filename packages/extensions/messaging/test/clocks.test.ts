import { describe, expect, it } from 'vitest'
import { MAX_CLOCK_PEERS, PeerClocks } from '../src/clocks/peer-clocks.ts'
import { findSkews } from '../src/clocks/skew.ts'
import { encodeFrame, readFrames } from '../src/wire/frames.ts'

const HOUR_MS = 3_600_000

/** Peers p0, p1, … with these wall clocks at monotonic time 0. `undefined` is a peer of an older release. */
function clocksOf(origins: readonly (number | undefined)[], ownOriginMs = 0): PeerClocks {
  const clocks = new PeerClocks()
  for (const [index, originMs] of origins.entries()) {
    clocks.add(`p${index}`, originMs !== undefined, () => true)
    if (originMs !== undefined) clocks.record(`p${index}`, originMs + 11, 10, 12)
  }
  clocks.update(ownOriginMs)
  return clocks
}

describe('the cluster time', () => {
  it('is the median of all clocks, counting a peer of an older release as the local clock even after a step', () => {
    const choices = [undefined, -HOUR_MS, 0, HOUR_MS]
    let lists: (number | undefined)[][] = [[]]
    for (let size = 0; size <= 4; size++) {
      for (const origins of lists)
        for (const own of [-2 * HOUR_MS, 0, 5, 2 * HOUR_MS]) {
          const sorted = [own, ...origins.map((origin) => origin ?? own)].sort((a, b) => a - b)
          expect(clocksOf(origins, 7 * HOUR_MS).clusterOriginMs(own)).toBe(sorted[Math.floor(size / 2)])
        }
      lists = lists.flatMap((list) => choices.map((choice) => [...list, choice]))
    }
  })

  it.each([
    ['the local clock', -HOUR_MS, 0],
    ['the only peer', 0, -HOUR_MS],
  ])('keeps the time that two members agreed on when %s is set back', (_, ownOriginMs, peerOriginMs) => {
    const clocks = clocksOf([0], 0)
    clocks.record('p0', peerOriginMs, 0, 0)
    clocks.update(ownOriginMs)
    expect(clocks.clusterOriginMs(ownOriginMs)).toBe(0)
  })

  it('flags a local clock that is ahead of the majority, unless it matched a peer before the other clocks stepped back', () => {
    const outvoted = (origins: number[]) => {
      const clocks = new PeerClocks()
      return (...next: number[]) => {
        for (const [index, origin] of (next.length > 0 ? next : origins).entries()) {
          clocks.add(`${index}`, true, () => true)
          clocks.record(`${index}`, origin, 0, 0)
        }
        clocks.update(HOUR_MS)
        return clocks.isOutvoted(HOUR_MS)
      }
    }
    expect([outvoted([0, 0])(), outvoted([0])(), outvoted([0, 0, HOUR_MS])()]).toEqual([true, false, false])
    const confirmed = outvoted([HOUR_MS, HOUR_MS])
    expect([confirmed(), confirmed(0, 0)]).toEqual([false, false])
  })

  it.each([
    ['two peers agreed on it', [0, 0], 0],
    ['there was one peer', [0], HOUR_MS],
    ['the peers disagreed', [0, -HOUR_MS], HOUR_MS],
  ])('is kept after the last peer is removed only if two peers agreed on it: %s', (_, origins, expected) => {
    const clocks = clocksOf(origins, HOUR_MS)
    for (const index of origins.keys()) {
      clocks.delete(`p${index}`)
      clocks.update(HOUR_MS)
    }
    expect(clocks.clusterOriginMs(HOUR_MS)).toBe(expected)
  })

  it('uses the first timestamp from a peer before any round trip has completed', () => {
    const clocks = new PeerClocks()
    clocks.add('p', true, () => true)
    clocks.record('p', 1000, undefined, 10)
    clocks.update(HOUR_MS)
    expect(clocks.clusterOriginMs(HOUR_MS)).toBe(990)
  })
})

describe('a peer clock estimate', () => {
  it.each([
    ['survives a slow round trip that is consistent with it', 8100, 8100, 0],
    ['is replaced by a slow round trip that contradicts it', HOUR_MS + 4100, 8100, HOUR_MS],
    ['ignores a round trip of a minute', HOUR_MS, 60_100, 0],
  ])('%s', (_, wallMs, now, expected) => {
    const clocks = clocksOf([0])
    clocks.record('p0', wallMs, 100, now)
    expect(clocks.all.get('p0')!.estimate!.originMs).toBe(expected)
  })

  it('is evicted from a full table for a new peer only if its connection has closed', () => {
    const clocks = clocksOf(Array.from({ length: MAX_CLOCK_PEERS + 1 }, () => 0))
    clocks.add('new', true, (member) => member !== 'p7')
    const isTracked = ['p7', 'new', `p${MAX_CLOCK_PEERS}`].map((member) => clocks.all.has(member))
    expect([clocks.all.size, isTracked]).toEqual([MAX_CLOCK_PEERS, [false, true, false]])
  })

  it.each([
    ['is not reported within its error', 4500, 2000, false, 0],
    ['is reported beyond its error', 5500, 2000, false, 1],
    ['is not reported just below the limit', 2900, 0, false, 0],
    ['stays reported just below the limit', -2900, 0, true, 1],
  ])('%s', (_, originMs, errorMs, isReported, count) => {
    const own = { member: 'own', originMs: 0, errorMs: 0 }
    expect(findSkews(own, [{ member: 'p', originMs, errorMs }], (name) => isReported && name === 'p')).toHaveLength(
      count,
    )
  })
})

describe('a clock frame', () => {
  const frame = { kind: 'clock', replies: 1, wallMs: 1, sentAtMs: 2, echoMs: undefined } as const
  const float = (high: number, next: number): number[] => [high, next, 0, 0, 0, 0, 0, 0]
  const bytes = Uint8Array.of(17, 0, 0, 0, 25, 1, ...float(0x3f, 0xf0), ...float(0x40, 0), ...float(0x7f, 0xf8))

  it('has the documented layout, and is skipped unless it was negotiated', () => {
    expect([...encodeFrame(frame)]).toEqual([...bytes])
    expect(readFrames(bytes, true)).toMatchObject({ clock: frame, unknown: 0 })
    expect(readFrames(bytes)).toMatchObject({ clock: undefined, unknown: 1 })
  })

  it('is malformed if it is truncated or has an invalid time, and its reply count is capped', () => {
    expect(readFrames(Uint8Array.of(17, 0, 0, 0, 1, 0), true)).toBeUndefined()
    expect(readFrames(encodeFrame({ ...frame, wallMs: Number.NaN }), true)).toBeUndefined()
    expect(readFrames(encodeFrame({ ...frame, replies: 255 }), true)?.clock?.replies).toBe(2)
  })
})
